#include "backup/partition_writer.h"
#include <fmt/format.h>
#include <span>
#include "base/hash/digest.h"

namespace drumlin::backup {
namespace {

constexpr size_t kRestoredAtOnce = 100;        // versions in one entry of the log
constexpr uint64_t kRestoredBytes = 1u << 20;  // of their bodies, unless it is one version
constexpr int kDraftAttempts = 3;              // a node that restarts drops its drafts

}  // namespace

Status PartitionWriter::add(SavedVersion saved) {
  // No list of parts is saved for an empty object. Its ETag says how many there were.
  const shard::ObjectRecord& object = saved.version.object;
  if (object.body.kind == shard::BodyKind::kParts && object.size == 0)
    saved.version.parts.emplace_back().number = 1;
  const bool large = !saved.version.parts.empty();
  const uint64_t size = saved.version.object.size;
  if (large || small_.size() == kRestoredAtOnce || bytes_ + size > kRestoredBytes)
    DRUMLIN_TRY(flush());
  if (!large) {
    bytes_ += size;
    small_.push_back(std::move(saved));
    return {};
  }
  Written beginning;
  if (saved.version.extends) {
    beginning = {shard::rank_of(last_large_.version.object), last_large_.version.parts.size(),
                 last_large_.bytes.size()};
    join_parts(std::move(last_large_), saved);
  }
  last_large_ = std::move(saved);
  // This fails in a cluster of an earlier release, or if a client has written the key meanwhile.
  if (beginning.rank && write_large(last_large_, beginning).ok()) return {};
  Status written = write_large(last_large_, {});
  for (int attempt = 1; attempt < kDraftAttempts && written.is(Code::kAborted); ++attempt)
    written = write_large(last_large_, {});
  return written;
}

Status PartitionWriter::flush() {
  if (small_.empty()) return {};
  std::vector<Extent> extents;
  for (const SavedVersion& saved : small_) {
    if (!saved.bytes.empty()) extents.push_back(saved.bytes.front());
  }
  DRUMLIN_ASSIGN(auto bodies, read_extents(medium_, extents));
  WriteVersions request{to_, {}};
  size_t next = 0;
  for (SavedVersion& saved : std::exchange(small_, {})) {
    if (!saved.bytes.empty()) saved.version.body = std::move(bodies[next++]);
    request.items.push_back({std::move(saved.version), {}});
  }
  bytes_ = 0;
  return node_.ask(std::move(request)).status();
}

Status PartitionWriter::write_large(const SavedVersion& saved, const Written& written) {
  const Version& version = saved.version;
  WriteVersions::Item item{{version.what, version.key, version.object}, {}, written.rank};
  const bool sealed = !version.object.attributes.seal.empty();
  size_t extent = written.extents;
  for (const shard::ObjectPart& part : std::span(version.parts).subspan(written.parts)) {
    DRUMLIN_ASSIGN(shard::LargeBody body, write_part(saved, part, extent));
    item.large.push_back({part.number, part.checksums, std::move(body), sealed ? part.nonce() : 0});
  }
  return node_.ask(WriteVersions{to_, {std::move(item)}}).status();
}

// Keeps the original chunk boundaries, because each encrypted chunk ends with its tag. `extent` is
// the index of the next extent of `saved`.
Result<shard::LargeBody> PartitionWriter::write_part(const SavedVersion& saved,
                                                     const shard::ObjectPart& part,
                                                     size_t& extent) {
  if (part.size == 0) return shard::LargeBody();
  DRUMLIN_ASSIGN(const Draft draft, node_.ask(BeginDraft{to_}));
  shard::LargeBody body{draft.body, 0, part.chunk_bytes, {}};
  std::string label = to_.bucket + "/" + saved.version.key;
  if (part.number != 0) label += fmt::format(".part{:05}", part.number);
  for (const uint64_t size : chunk_sizes(part, !saved.version.object.attributes.seal.empty())) {
    if (extent == saved.bytes.size() || saved.bytes[extent].size != size) {
      return Status(Code::kCorrupt, "the backup lacks a chunk of " + label);
    }
    DRUMLIN_ASSIGN(auto bytes, read_extents(medium_, {saved.bytes[extent++]}));
    const auto number = static_cast<uint32_t>(body.crcs.size());
    body.size += size;
    body.crcs.push_back(crc32c(bytes.front()));
    DRUMLIN_TRY(node_
                    .ask(WriteChunk{to_, body.number, number, label, std::move(bytes.front()),
                                    body.chunk_bytes})
                    .status());
  }
  DRUMLIN_TRY(node_.ask(FinishDraft{to_, body}).status());
  return body;
}

}  // namespace drumlin::backup
