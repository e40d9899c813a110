#include "router/objects/body_reader.h"

#include <algorithm>
#include <set>

#include "router/ask_shard.h"
#include "shard/large/codec.h"

namespace drumlin::router {
namespace {

constexpr Duration kRelocationsKept = 10s;
constexpr size_t kMaxRelocationsKept = 256;
constexpr Duration kUnreadKept = 60s;
constexpr Duration kLookupTime = 2s;  // by which a download may begin later
constexpr size_t kMaxExpectedBytes = 32U << 20U;

bool is_not_there(const Status& failure) {
  return failure.is(Code::kNotFound) || failure.is(Code::kCorrupt);
}

bool has_left_its_place(const shard::Relocation& row) {
  return row.stored || row.local != row.body.number;
}

bool is_same_place(const shard::Relocation& one, const shard::Relocation& other) {
  return one.local == other.local && one.stored == other.stored;
}

size_t memory_of(const shard::Relocation& row) {
  return sizeof(row) + row.owner.size() + (row.stored ? row.stored->name.size() : 0) +
         row.body.crcs.size() * sizeof(uint32_t);
}

}  // namespace

Result<shard::Relocations> BodyReader::read_rows(uint32_t shard,
                                                 const shard::ReadRelocations& query,
                                                 Instant deadline) {
  const auto bytes = ask_shard(shards_, shard, query, deadline);
  if (bytes.is(Code::kUnsupported)) return shard::Relocations();  // by a release without tiers
  DRUMLIN_TRY(bytes.status());
  return decode_value<shard::Relocations>(*bytes, "relocations");
}

// Null: the body has not left its place, or is deleted.
Result<BodyReader::Moved> BodyReader::find_moved(const replica::ChunkId& id, Instant deadline) {
  DRUMLIN_ASSIGN(auto found, read_rows(id.shard, {id.body, id.body}, deadline));
  if (found.each.empty() || !has_left_its_place(found.each.front())) return Moved();
  return std::make_shared<const shard::Relocation>(std::move(found.each.front()));
}

void BodyReader::expect(uint32_t shard, const shard::BodyId& object,
                        const std::vector<shard::ObjectPart>& parts, Instant deadline) {
  forget_old();
  deadline = std::min(deadline, after(runtime_.clock(), kLookupTime));
  const Name owner(shard, object.index);
  std::set<uint64_t> unknown;
  for (const shard::ObjectPart& part : parts) {
    if (part.body != 0 && !note_read({shard, part.body})) unknown.insert(part.body);
  }
  while (!unknown.empty() && expected_bytes_ < kMaxExpectedBytes &&
         runtime_.clock().now() < deadline) {
    const shard::ReadRelocations query{*unknown.begin(), *unknown.rbegin(),
                                       static_cast<uint32_t>(unknown.size())};
    auto rows = read_rows(shard, query, deadline);
    if (!rows.ok() || rows->each.empty()) return;
    const uint64_t last = rows->each.back().body.number;
    // The rows of other objects lie in between.
    for (shard::Relocation& row : rows->each) {
      const Name body(shard, row.body.number);
      if (!unknown.contains(body.second) || !has_left_its_place(row) || expected_.contains(body))
        continue;
      expected_bytes_ += memory_of(row);
      expected_[body] = {std::make_shared<const shard::Relocation>(std::move(row)), owner};
      read_at_[owner] = runtime_.clock().now();
    }
    unknown.erase(unknown.begin(), unknown.upper_bound(last));
  }
}

// Returns the relocation that is kept for the body, if any.
BodyReader::Moved BodyReader::note_read(const Name& body) {
  const auto found = expected_.find(body);
  if (found == expected_.end()) return nullptr;
  read_at_[found->second.object] = runtime_.clock().now();
  return found->second.moved;
}

void BodyReader::forget_old() {
  const Instant now = runtime_.clock().now();
  if (now < forget_at_) return;
  forget_at_ = now + kRelocationsKept;
  recent_.clear();
  std::erase_if(read_at_, [&](const auto& each) { return now - each.second > kUnreadKept; });
  std::erase_if(expected_, [&](const auto& each) {
    if (read_at_.contains(each.second.object)) return false;
    expected_bytes_ -= memory_of(*each.second.moved);
    return true;
  });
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
  const Moved expected = note_read(name);
  const auto known = recent_.find(name);
  Moved tried = known == recent_.end() ? nullptr : known->second;
  // The body may move on between the look at its row and the read.
  for (;;) {
    Result<Blob> bytes = tried ? read_moved(*tried, wanted, deadline, whole, in_part)
                               : chunks_.read(shards_.leader(name.first), wanted, deadline, whole);
    if (bytes.ok() || (!tried && !is_not_there(bytes.status()))) return bytes;
    recent_.erase(name);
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
