// The fields of the values in types.h, as base/format/archive.h encodes them. For this room, and for backups,
// which store its records.
//
// An added field that a command can bring takes a feature level (features.h) as its last argument:
// only shards of that level take a command with the field, because all replicas must store it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/format/archive.h"
#include "base/status.h"
#include "shard/features.h"
#include "shard/types.h"

namespace drumlin::shard {

// Whether a byte is an enumerator.
constexpr bool is_valid(BucketState s) {
  return s >= BucketState::kCreating && s <= BucketState::kReopening;
}
constexpr bool is_valid(RowState s) {
  return s >= RowState::kOpen && s <= RowState::kTombstone;
}
constexpr bool is_valid(Detail d) {
  return d <= Detail::kTooManyParts;
}
constexpr bool is_valid(ObjectLock::Mode m) {
  return m <= ObjectLock::Mode::kCompliance;
}
constexpr bool is_valid(Author::Means m) {
  return m <= Author::Means::kReplica;
}
constexpr bool is_valid(Versioning v) {
  return v <= Versioning::kSuspended;
}

// Kind and ordinal share 32 bits: the first release had the kind alone.
template <typename A>
void fields(A& a, BodyId& v) {
  constexpr uint32_t kKindBits = 8;
  uint32_t both = static_cast<uint32_t>(v.kind) | v.ordinal << kKindBits;
  a(v.shard, v.index, both);
  v.kind = static_cast<BodyKind>(both & 0xffU);
  v.ordinal = both >> kKindBits;
  if (v.kind > BodyKind::kParts) a.fail();
}
template <typename A>
void fields(A& a, ObjectLock& v) {
  a(v.mode, v.until, v.hold);
  a.added(1, v.hold_was_set, kChangeFeeds);
}
template <typename A>
void fields(A& a, Retention& v) {
  a(v.mode, v.days);
  // Without a level, because changes must not wait for one. Below kCalendarYears apply drops it.
  a.added(1, v.years);
}
template <typename A>
void fields(A& a, ObjectAttributes& v) {
  a(v.etag, v.headers, v.user, v.checksums);
  a.added(1, v.tags, kObjectTags);
  a.added(2, v.lock, kConfiguration);
  a.added(3, v.owner, kAccessLists);
  a.added(4, v.acl, kAccessLists);
  a.added(5, v.seal, kAccessLists);
  a.added(6, v.ttl_ms, kChangeFeeds);
  a.added(7, v.terms, kCapture);
}
template <typename A>
void fields(A& a, ObjectRecord& v) {
  a(v.attributes, v.size, v.version, v.modified, v.body);
  a.added(1, v.id, kConfiguration);
  a.added(2, v.expires, kChangeFeeds);
  a.added(3, v.rank, kCapture);
  a.added(4, v.source_id, kImports);
  a.added(5, v.source_date, kImports);
  a.added(6, v.created, kKeyPrimitives);
  a.added(7, v.value, kKeyPrimitives);
  a.added(8, v.receipts, kRemotes);
  a.added(9, v.label, kRemotes);
}
template <typename A>
void fields(A& a, KeyRange& v) {
  a(v.first, v.end);
}
template <typename A>
void fields(A& a, SourceVersion& v) {
  a(v.modified, v.id, v.null);
}
// What listings need of the two records above, as views of their bytes. Only for decoding.
struct ObjectRecordView {
  struct Attributes {
    std::string_view etag;
    std::vector<std::pair<std::string_view, std::string_view>> headers, user, checksums;
    std::optional<uint64_t> owner;
  };
  Attributes attributes;
  uint64_t size = 0;
  uint64_t version = 0;
  WallTime modified{};
  BodyId body;
  bool source_date = false;
  uint64_t created = 0;
  std::string_view value;
  TierLabel label;

  // Reuses the memory of the lists.
  Status read(std::string_view record) {
    attributes.owner.reset();
    source_date = false;
    created = 0;
    value = {};
    label.tier.clear();
    return decode_into(record, "object record", *this);
  }
};
template <typename A>
void fields(A& a, ObjectRecordView::Attributes& v) {
  a(v.etag, v.headers, v.user, v.checksums);
  a.added(3, v.owner, kAccessLists);
}
template <typename A>
void fields(A& a, ObjectRecordView& v) {
  a(v.attributes, v.size, v.version, v.modified, v.body);
  a.added(5, v.source_date, kImports);
  a.added(6, v.created, kKeyPrimitives);
  a.added(7, v.value, kKeyPrimitives);
  a.added(9, v.label, kRemotes);
}
template <typename A>
void fields(A& a, NamedVersion& v) {
  a(v.id, v.marker);
  a.added(1, v.source_id, kImports);
}
template <typename A>
void fields(A& a, Precondition& v) {
  a(v.absent, v.present, v.etags, v.size, v.modified);
  a.required(128, "versions", v.versions, kTransactions);
  a.required(129, "other tags", v.other_than, kAccessLists);
  a.required(130, "created", v.created, kKeyPrimitives);
}
template <typename A>
void fields(A& a, RequestDigest& v) {
  a(v.high, v.low);
}
// The record of a user's bucket has 0x80 in its state, and then the owner behind the other fields.
// Stored records are so; a field of today would be an added one.
template <typename A>
void fields(A& a, BucketRecord& v) {
  constexpr uint8_t kOwned = 0x80;
  auto state = static_cast<uint8_t>(v.state);
  if (v.owner != 0) state |= kOwned;
  a(v.name, v.incarnation, v.partitions, v.epoch, state, v.created);
  const bool owned = (state & kOwned) != 0;
  v.state = static_cast<BucketState>(state & ~kOwned);
  if (owned) a(v.owner);
  // A node that ignored it would let in whom a policy keeps out.
  a.required(128, "configuration", v.configuration, kConfiguration);
  if (!is_valid(v.state) || owned != (v.owner != 0)) a.fail();
}
template <typename A>
void fields(A& a, BucketCount& v) {
  a(v.buckets);
}
template <typename A>
void fields(A& a, Usage& v) {
  a(v.objects, v.bytes, v.since, v.partial);
}
template <typename A>
void fields(A& a, Author& v) {
  a(v.user, v.means);
  // Without a level, because writes must not wait for one. Below kEventDetails apply drops it.
  a.added(1, v.address);
}
template <typename A>
void fields(A& a, FeedState& v) {
  a(v.until, v.since, v.bytes);
}
template <typename A>
void fields(A& a, CaptureState& v) {
  a(v.consumed, v.count, v.backed_up, v.saved);
  a.added(1, v.destinations, kRemotes);
}
template <typename A>
void fields(A& a, BucketRow& v) {
  a(v.incarnation, v.epoch, v.state);
  a.added(1, v.usage);
  a.added(2, v.versioning, kConfiguration);
  a.added(3, v.retention, kConfiguration);
  a.added(4, v.feed, kChangeFeeds);
  a.added(5, v.capture, kCapture);
  a.added(6, v.indexed, kCapture);
  a.added(7, v.rank_offset, kCapture);
  a.added(8, v.retained, kTenants);
  a.added(9, v.metadata, kMetadataUsage);
}
template <typename A>
void fields(A& a, ListedVersion& v) {
  a(v.id, v.rank, v.marker, v.latest);
}
// An item with a storage class has 0x80 in its second field, and then the class behind the others.
template <typename A>
void fields(A& a, ListedKey& v) {
  constexpr uint8_t kPrefix = 1, kClassed = 0x80;
  uint8_t what = v.common_prefix ? kPrefix : 0;
  if (!v.storage_class.empty()) what |= kClassed;
  a(v.key, what, v.size, v.version, v.modified, v.etag);
  v.common_prefix = (what & kPrefix) != 0;
  const bool classed = (what & kClassed) != 0;
  if (classed) a(v.storage_class);
  a.added(1, v.of, kConfiguration);
  a.added(2, v.owner, kAccessLists);
  a.added(3, v.checksum);
  a.added(4, v.replaced);
  a.added(5, v.source_id, kImports);
  a.added(6, v.source_date, kImports);
  a.added(7, v.created, kKeyPrimitives);
  a.added(8, v.value, kKeyPrimitives);
  a.added(9, v.in_tier, kRemotes);
  a.added(10, v.restored_until, kRemotes);
  a.added(11, v.restoring, kRemotes);
  if ((what & ~(kPrefix | kClassed)) != 0 || classed == v.storage_class.empty()) a.fail();
}

}  // namespace drumlin::shard

// The large records that many values contain are compiled once, in codec.cpp.
#define DRUMLIN_FIELDS_OF(linkage, Record)                                                  \
  linkage template void drumlin::shard::fields(drumlin::Encoder&, drumlin::shard::Record&); \
  linkage template void drumlin::shard::fields(drumlin::Decoder&, drumlin::shard::Record&); \
  linkage template void drumlin::shard::fields(drumlin::AddedFields&, drumlin::shard::Record&)
#define DRUMLIN_ROW_CODEC(linkage, Record)                                                         \
  DRUMLIN_FIELDS_OF(linkage, Record);                                                              \
  linkage template std::string drumlin::encode_value(const drumlin::shard::Record&, uint32_t);     \
  linkage template drumlin::Result<drumlin::shard::Record> drumlin::decode_value(std::string_view, \
                                                                                 const char*)
#define DRUMLIN_COMMON_CODECS(linkage)          \
  DRUMLIN_FIELDS_OF(linkage, ObjectAttributes); \
  DRUMLIN_ROW_CODEC(linkage, ObjectRecord);     \
  DRUMLIN_FIELDS_OF(linkage, Precondition);     \
  DRUMLIN_ROW_CODEC(linkage, BucketRecord);     \
  DRUMLIN_ROW_CODEC(linkage, BucketRow);        \
  DRUMLIN_FIELDS_OF(linkage, Author)
DRUMLIN_COMMON_CODECS(extern);
