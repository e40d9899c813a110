#include "router/objects/body_reader.h"

#include "router/ask_shard.h"
#include "shard/large/codec.h"

namespace drumlin::router {
namespace {

constexpr Duration kRelocationsKept = 10s;
constexpr size_t kMaxRelocationsKept = 256;

bool is_not_there(const Status& failure) {
  return failure.is(Code::kNotFound) || failure.is(Code::kCorrupt);
}

}  // namespace

// Null: the body has not left its place.
Result<BodyReader::Moved> BodyReader::find_moved(const replica::ChunkId& id, Instant deadline) {
  const auto bytes =
      ask_shard(shards_, id.shard, shard::ReadRelocations{id.body, id.body}, deadline);
  if (bytes.is(Code::kUnsupported)) return Moved();  // by a release without tiers
  DRUMLIN_TRY(bytes.status());
  DRUMLIN_ASSIGN(auto found, decode_value<shard::Relocations>(*bytes, "relocations"));
  if (found.each.empty()) return Moved();
  shard::Relocation& row = found.each.front();
  if (!row.stored && row.local == id.body) return Moved();
  return std::make_shared<const shard::Relocation>(std::move(row));
}

Result<Blob> BodyReader::read_moved(const shard::Relocation& moved, replica::ReadChunk wanted,
                                    Instant deadline, uint64_t whole) {
  const uint32_t shard = wanted.id.shard;
  if (moved.local != 0 && moved.local != wanted.id.body) {
    wanted.id.body = moved.local;
    Result<Blob> bytes = chunks_.read(shards_.leader(shard), wanted, deadline, whole);
    if (!moved.stored || !is_not_there(bytes.status())) return bytes;
  }
  if (wanted.id.number >= moved.body.crcs.size())
    return Status(Code::kInvalidArgument, "the body has no such chunk");
  if (remotes_.service() == nullptr) return Status(Code::kUnavailable, "the node is starting");
  DRUMLIN_ASSIGN(const Blob chunk,
                 remotes_.service()->read_from_tier(
                     moved, {shard, wanted.id.number, wanted.first + whole, deadline}));
  runtime_.probe("tier.read");
  return chunk.share(chunk.view().substr(std::min(wanted.first, chunk.size()), wanted.count));
}

Result<Blob> BodyReader::read(const replica::ReadChunk& wanted, Instant deadline, uint64_t whole) {
  const std::pair name(wanted.id.shard, wanted.id.body);
  if (!recent_.empty() && runtime_.clock().now() >= recent_until_) recent_.clear();
  const auto known = recent_.find(name);
  Moved tried = known == recent_.end() ? nullptr : known->second;
  // The body may move on between the look at its row and the read.
  for (;;) {
    Result<Blob> bytes = tried ? read_moved(*tried, wanted, deadline, whole)
                               : chunks_.read(shards_.leader(name.first), wanted, deadline, whole);
    if (bytes.ok() || (!tried && !is_not_there(bytes.status()))) return bytes;
    recent_.erase(name);
    if (runtime_.clock().now() >= deadline) return bytes;
    DRUMLIN_ASSIGN(const Moved moved, find_moved(wanted.id, deadline));
    if (!moved && tried) return Status(Code::kNotFound, "the object was deleted");
    if (!moved || (tried && moved->local == tried->local && moved->stored == tried->stored))
      return bytes;
    if (recent_.size() >= kMaxRelocationsKept) recent_.clear();
    if (recent_.empty()) recent_until_ = after(runtime_.clock(), kRelocationsKept);
    tried = recent_[name] = moved;
  }
}

}  // namespace drumlin::router
