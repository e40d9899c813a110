#include "shard/keys.h"

#include <algorithm>

#include "base/codec.h"

namespace drumlin::shard {

Keys::Keys(uint32_t shard, uint32_t generation) : shard_(shard) {
  Writer writer(prefix_);
  writer.u16_be(static_cast<uint16_t>(shard));
  writer.u32_be(generation);
}

uint32_t Keys::generation() const {
  return Reader(std::string_view(prefix_).substr(sizeof(uint16_t))).u32_be();
}

std::string Keys::with_class(uint8_t c) const {
  std::string out = prefix_;
  Writer(out).u8(c);
  return out;
}

std::string Keys::reply(uint64_t node, uint32_t slot) const {
  std::string out = replies();
  Writer writer(out);
  writer.u64_be(node);
  writer.u32_be(slot);
  return out;
}

std::string Keys::outcome(uint64_t index) const {
  return numbered(0x04, index);
}

std::string Keys::outcome_age(uint64_t index) const {
  std::string out = outcomes().append({'\xff', '\x01'});
  Writer(out).u64_be(index);
  return out;
}

std::string Keys::outcome_reply(RequestDigest request) const {
  std::string out = outcomes().append({'\xff', '\x02'});
  Writer(out).u64_be(request.high);
  Writer(out).u64_be(request.low);
  return out;
}

std::string Keys::numbered(uint8_t c, uint64_t number) const {
  std::string out = with_class(c);
  Writer(out).u64_be(number);
  return out;
}

std::string Keys::of(uint8_t c, const txn::TransactionId& id) const {
  std::string out = with_class(c);
  Writer writer(out);
  writer.u32_be(id.anchor);
  writer.u64_be(id.node);
  writer.u64_be(id.boot);
  writer.u64_be(id.number);
  return out;
}

std::string Keys::user(uint64_t id) const {
  return numbered(0x12, id);
}

std::string Keys::bucket_count(uint64_t owner) const {
  return numbered(0x16, owner);
}

std::string Keys::objects(uint64_t incarnation) const {
  return numbered(0x20, incarnation);
}

std::string Keys::draft(uint64_t number) const {
  return numbered(0x21, number);
}

std::string Keys::large_body(uint64_t number) const {
  return numbered(0x22, number);
}

std::string Keys::retired(uint64_t body, uint64_t attempt) const {
  std::string out = retired(body);
  Writer(out).u64_be(attempt);
  return out;
}

// The first list that an entry makes has the key that it had when an entry made one at most.
std::string Keys::parts_of_object(const BodyId& id) const {
  std::string out = numbered(0x23, id.index);
  if (id.ordinal > 0) Writer(out).u32_be(id.ordinal);
  return out;
}

std::string Keys::event(uint64_t incarnation, uint64_t index, uint32_t number) const {
  std::string out = events(incarnation);
  Writer writer(out);
  writer.u64_be(index);
  writer.u32_be(number);
  return out;
}

std::string Keys::index_entries(uint64_t incarnation, uint64_t id) const {
  std::string out = numbered(0x2c, incarnation);
  Writer(out).u64_be(id);
  return out;
}

std::string Keys::followed_by(std::string prefix, const BodyId& body) {
  Writer writer(prefix);
  writer.u64_be(body.index);
  writer.u8(static_cast<uint8_t>(body.kind));
  writer.u32_be(body.ordinal);
  return prefix;
}

std::string Keys::copied(uint64_t source, uint64_t digest) const {
  std::string out = copied(source);
  Writer(out).u64_be(digest);
  return out;
}

std::string Keys::held(uint64_t incarnation, const BodyId& body) const {
  return followed_by(numbered(0x2d, incarnation), body);
}

std::string Keys::shared(const BodyId& body) const {
  return followed_by(all_shared(), body);
}

std::string Keys::expiry(WallTime at, uint64_t incarnation, std::string_view key) const {
  std::string out = numbered(0x29, static_cast<uint64_t>(unix_nanos(at)));
  Writer(out).u64_be(incarnation);
  return out.append(key);
}

std::string Keys::uploads(uint64_t incarnation) const {
  return numbered(0x24, incarnation);
}

std::string Keys::upload(uint64_t incarnation, std::string_view key, uint64_t number) const {
  std::string out = uploads(incarnation).append(key);
  Writer writer(out);
  writer.u8(0);
  writer.u64_be(number);
  return out;
}

std::string Keys::version(uint64_t incarnation, std::string_view key, uint64_t rank) const {
  std::string out = versions_of(incarnation, key);
  Writer(out).u64_be(~rank);
  return out;
}

std::string Keys::parts(uint64_t upload) const {
  return numbered(0x25, upload);
}

std::string Keys::part(uint64_t upload, uint32_t number) const {
  std::string out = parts(upload);
  Writer(out).u32_be(number);
  return out;
}

std::string Keys::removals(uint64_t incarnation, std::string_view remote_name) const {
  std::string out = remote(RemoteRow::kRemoval);
  Writer(out).u64_be(incarnation);
  return out.append(remote_name).append(1, '\0');
}

std::string Keys::removal(uint64_t incarnation, std::string_view remote_name, std::string_view key,
                          uint64_t id) const {
  std::string out = removals_of(incarnation, remote_name, key);
  Writer(out).u64_be(id);
  return out;
}

std::string Keys::relocation(uint64_t body) const {
  std::string out = remote(RemoteRow::kRelocation);
  Writer(out).u64_be(body);
  return out;
}

std::string Keys::of_tier(RemoteRow row, std::string_view tier, WallTime time) const {
  std::string out = of_tier(row, tier);
  Writer(out).u64_be(static_cast<uint64_t>(std::max<int64_t>(0, unix_nanos(time))));
  return out;
}

std::string Keys::due_move(std::string_view tier, WallTime time, uint64_t body) const {
  std::string out = of_tier(RemoteRow::kDueMove, tier, time);
  Writer(out).u64_be(body);
  return out;
}

std::string Keys::of_pack(PackRow row, uint64_t number) const {
  std::string out = packs(row);
  Writer(out).u64_be(number);
  return out;
}

std::string Keys::of_inline_body(PackRow row, uint64_t index, uint32_t ordinal) const {
  std::string out = of_pack(row, index);
  Writer(out).u32_be(ordinal);
  return out;
}

std::string Keys::after_prefix(std::string_view prefix) {
  std::string out(prefix);
  while (!out.empty() && static_cast<unsigned char>(out.back()) == 0xff)
    out.pop_back();
  if (!out.empty()) out.back() = static_cast<char>(static_cast<unsigned char>(out.back()) + 1);
  return out;
}

}  // namespace drumlin::shard
