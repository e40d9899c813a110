#include "router/objects/body_reader.h"

#include <algorithm>

#include "router/ask_shard.h"
#include "shard/large/codec.h"

namespace drumlin::router {
namespace {

constexpr Duration kRelocationsKept = 10s;
constexpr size_t kMaxRelocationsKept = 256;

bool is_not_there(const Status& failure) {
  return failure.is(Code::kNotFound) || failure.is(Code::kCorrupt);
}

bool is_same_place(const shard::Relocation& one, const shard::Relocation& other) {
  return one.local == other.local && one.stored == other.stored;
}

}  // namespace

Result<shard::Relocations> read_relocations(ShardClient& shards, uint32_t shard,
                                            const shard::ReadRelocations& query, Instant deadline) {
  const auto bytes = ask_shard(shards, shard, query, deadline);
  if (bytes.is(Code::kUnsupported)) return shard::Relocations();  // by a release without tiers
  DRUMLIN_TRY(bytes.status());
  return decode_value<shard::Relocations>(*bytes, "relocations");
}

// Null: the body has not left its place, or is deleted.
Result<BodyReader::Moved> BodyReader::find_moved(const replica::ChunkId& id, Instant deadline) {
  DRUMLIN_ASSIGN(auto found, read_relocations(shards_, id.shard, {id.body, id.body}, deadline));
  if (found.each.empty() || !has_left_its_place(found.each.front())) return Moved();
  return std::make_shared<const shard::Relocation>(std::move(found.each.front()));
}

void BodyReader::expect(uint32_t shard, const shard::BodyId& object,
                        const std::vector<shard::ObjectPart>& parts, Instant deadline) {
  forget_old();
  if (!levels_.all_serve(shard::kPins)) kept_.keep(shard, object, parts, deadline);
}

void BodyReader::forget_old() {
  const Instant now = runtime_.clock().now();
  if (now < forget_at_) return;
  forget_at_ = now + kRelocationsKept;
  recent_.clear();
  kept_.forget_old();
}

Result<Blob> BodyReader::read_moved(const shard::Relocation& moved, replica::ReadChunk wanted,
                                    Instant deadline, uint64_t whole, bool in_part) {
  const uint32_t shard = wanted.id.shard;
  if (moved.local != 0 && moved.local != wanted.id.body) {
    wanted.id.body = moved.local;
    Result<Blob> bytes = chunks_.read(shards_.leader(shard), wanted, deadline, whole);
    if (!moved.stored || !is_not_there(bytes.status())) return bytes;
  }
  if (wanted.id.number >= moved.body.crcs.size())
    return Status(Code::kInvalidArgument, "the body has no such chunk");
  if (remotes_.service() == nullptr) return Status(Code::kUnavailable, "the node is starting");
  in_part = in_part || wanted.count < moved.body.size_of_chunk(wanted.id.number);
  DRUMLIN_ASSIGN(const Blob chunk,
                 remotes_.service()->read_from_tier(
                     moved, {shard, wanted.id.number, wanted.first + whole, deadline, in_part}));
  runtime_.probe("tier.read");
  return chunk.share(chunk.view().substr(std::min(wanted.first, chunk.size()), wanted.count));
}

Result<Blob> BodyReader::read(const replica::ReadChunk& wanted, Instant deadline, uint64_t whole,
                              bool in_part) {
  const Name name(wanted.id.shard, wanted.id.body);
  forget_old();
  const Moved expected = kept_.note_read(name.first, name.second);
  const auto known = recent_.find(name);
  Moved tried = known == recent_.end() ? nullptr : known->second;
  // The body may move on between the look at its row and the read.
  for (;;) {
    Result<Blob> bytes = tried ? read_moved(*tried, wanted, deadline, whole, in_part)
                               : chunks_.read(shards_.leader(name.first), wanted, deadline, whole);
    if (bytes.ok() || (!tried && !is_not_there(bytes.status()))) return bytes;
    recent_.erase(name);
    // The replicas say the same of a body that has moved to a tier, so it may well exist.
    if (runtime_.clock().now() >= deadline && bytes.is(Code::kNotFound))
      return Status(Code::kUnavailable, "the object's bytes were not found in time");
    if (runtime_.clock().now() >= deadline) return bytes;
    DRUMLIN_ASSIGN(Moved moved, find_moved(wanted.id, deadline));
    if (!moved && expected &&
        (tried ? !is_same_place(*tried, *expected) : bytes.is(Code::kNotFound)))
      moved = expected;
    if (!moved && tried) return Status(Code::kNotFound, "the object was deleted");
    if (!moved || (tried && is_same_place(*moved, *tried))) return bytes;
    if (recent_.size() >= kMaxRelocationsKept) recent_.clear();
    tried = recent_[name] = moved;
  }
}

}  // namespace drumlin::router
