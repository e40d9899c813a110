#include "site/staging/body_copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/backoff.h"
#include "base/hash/digest.h"
#include "runtime/fan_out.h"
#include "shard/site/items.h"

namespace drumlin::site {
namespace {

// So many bytes are in flight, which at 100 ms for a round trip allows about 500 MiB per second.
constexpr uint64_t kBytesInFlight = uint64_t{48} << 20U;
constexpr uint64_t kWindows = 3;  // so many large bodies share them
constexpr size_t kRequestsAtOnce = 64;
constexpr size_t kChunksOfWindow = 32;
constexpr Duration kChunkTimeout = 30s;

// A request that waits long for its share of a small budget would time out.
uint64_t bytes_in_flight(uint64_t bytes_per_s) {
  return std::clamp<uint64_t>(bytes_per_s == 0 ? UINT64_MAX : bytes_per_s, kRequestsAtOnce,
                              kBytesInFlight);
}

bool is_missing_at_primary(const Status& failure) {
  return failure.is(Code::kNotFound) || failure.is(Code::kCorrupt);
}

// A failure of the own cluster, which must not be taken for the primary's.
Status as_own(const Status& done) {
  return is_missing_at_primary(done) ? Status(Code::kUnavailable, "a body was given up") : done;
}

// As the primary has labelled it, for tools that read the files of a stopped node.
std::string label_of(const shard::SiteItem& item, const shard::SourcePart& source) {
  std::string out = item.bucket + "/" + shard::VersionName::parse(item.name).key;
  return source.part.number == 0 ? out : out + fmt::format(".part{:05}", source.part.number);
}

}  // namespace

BodyCopier::BodyCopier(Session& session)
    : s_(session),
      in_flight_(bytes_in_flight(session.site.record.bytes_per_s)),
      bytes_(session.c.runtime.scheduler(), session.c.runtime.clock(), in_flight_) {}

Status BodyCopier::copy_missing(uint32_t shard, const std::vector<shard::SiteItem>& items,
                                const std::vector<shard::SourcePart>& uploaded,
                                Status& unreadable) {
  shard::FindCopies find{{}, uploaded};
  for (const shard::SiteItem& item : items) {
    if (!item.parts.empty() && shard::kind_of_item(item.name) == shard::ItemKind::kVersion)
      find.items.push_back(item);
  }
  if (find.items.empty() && uploaded.empty()) return Status();
  DRUMLIN_ASSIGN(const auto missing, s_.c.ask<shard::MissingCopies>(shard, find));
  std::set<uint64_t> lacking(missing.bodies.begin(), missing.bodies.end());
  std::vector<std::pair<const shard::SourcePart*, std::string>> wanted;
  for (const shard::SiteItem& item : find.items) {
    for (const shard::SourcePart& source : item.parts) {
      if (lacking.erase(source.part.body) != 0)
        wanted.emplace_back(&source, label_of(item, source));
    }
  }
  for (const shard::SourcePart& source : uploaded) {
    if (lacking.erase(source.part.body) != 0) wanted.emplace_back(&source, "");
  }
  Status failed;
  fan_out(s_.c.runtime, "site body", wanted.size(), kRequestsAtOnce, [&](size_t i) {
    if (!failed.ok()) return;
    const Status copied = copy(shard, *wanted[i].first, wanted[i].second);
    if (is_missing_at_primary(copied)) {
      unreadable = copied;
    } else if (failed.ok()) {
      failed = copied;
    }
  });
  return failed;
}

Status BodyCopier::copy(uint32_t shard, const shard::SourcePart& source, const std::string& label) {
  if (source.part.chunk_bytes == 0) return Status(Code::kInvalidArgument, "a body without chunks");
  const size_t weight =
      std::clamp(source.stored_bytes, in_flight_ / kRequestsAtOnce, in_flight_ / kWindows);
  DRUMLIN_TRY(bytes_.acquire(weight, kNever, &s_.ended));
  const router::Origin& origin = s_.c.origin;
  router::BodyPins::Lookup lookup = s_.c.pins.begin_lookup(shard);
  const auto begun =
      s_.write(shard, shard::BeginCopy{s_.revision(), origin.node.value(), origin.boot});
  shard::LargeBody body{begun.ok() ? begun->version : 0, 0, source.part.chunk_bytes, {}};
  const store::Pin pin = begun.ok() ? s_.c.pins.pin_draft(lookup, body.number) : nullptr;
  lookup.reset();
  Status copied = begun.ok() ? fill(shard, source, label, body) : begun.status();
  bytes_.release(weight);
  // If this fails, the leader drops the draft later.
  if (begun.ok() && !copied.ok() && !s_.c.stopping.cancelled())
    s_.c.write(shard, shard::DropBody{body.number}).status().ignore();
  return copied;
}

Status BodyCopier::fill(uint32_t shard, const shard::SourcePart& source, const std::string& label,
                        shard::LargeBody& body) {
  Context& c = s_.c;
  const uint64_t chunks = (source.stored_bytes + body.chunk_bytes - 1) / body.chunk_bytes;
  const uint64_t window =
      std::clamp<uint64_t>(in_flight_ / kWindows / body.chunk_bytes, 1, kChunksOfWindow);
  const auto spread = std::make_shared<router::QuorumWriter::Body>();
  for (uint64_t first = 0; first < chunks; first += window) {
    const size_t count = std::min(window, chunks - first);
    auto fetched = results_of(c.runtime, "site chunk", count, count, [&](size_t i) {
      return fetch_chunk(shard, source, static_cast<uint32_t>(first + i));
    });
    for (Result<std::string>& chunk : fetched) {
      DRUMLIN_TRY(chunk.status());
      const Blob bytes(std::move(*chunk));
      const replica::StoreChunk store{{shard, body.number, static_cast<uint32_t>(body.crcs.size())},
                                      bytes.crc32c(),
                                      bytes,
                                      label,
                                      body.chunk_bytes};
      body.crcs.push_back(store.crc);
      body.size += bytes.size();
      DRUMLIN_TRY(as_own(c.chunks.store(spread, c.shards.leader(shard), store, c.deadline())));
    }
  }
  if (shard::digest_of(body) != source.digest || !body.sound())
    return {Code::kCorrupt, "its bytes do not match their checksums"};
  DRUMLIN_TRY(as_own(c.chunks.finish(spread, c.shards.leader(shard), shard, body, c.deadline())));
  DRUMLIN_TRY(
      as_own(s_.write(shard, shard::KeepCopy{s_.revision(), source.part.body, body}).status()));
  c.runtime.probe("site.body_copied");
  return {};
}

// A short interruption of the link must not cost the chunks so far.
Result<std::string> BodyCopier::fetch_chunk(uint32_t shard, const shard::SourcePart& source,
                                            uint32_t number) {
  const uint64_t chunk_bytes = source.part.chunk_bytes;
  const auto size =
      static_cast<uint32_t>(std::min(chunk_bytes, source.stored_bytes - number * chunk_bytes));
  const Instant end = after(s_.c.runtime.clock(), kChunkTimeout);
  for (Backoff backoff(2s);;) {
    auto chunk =
        s_.fetch(ReadChunk{s_.site.record.epoch, shard, source.part.body, number, size}, size);
    if (chunk.ok() && chunk->size() != size) return Status(Code::kCorrupt, "a chunk is too short");
    if (!chunk.is(Code::kUnavailable) || s_.c.runtime.clock().now() >= end ||
        !s_.wait_for(backoff.next())) {
      return chunk;
    }
  }
}

}  // namespace drumlin::site
