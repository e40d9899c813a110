// Keys: where a shard keeps what in the node's kv.
//
//   shard u16be | generation u32be | class u8 | rest
//     0x00 packs        PackRow u8 | the rest          see packs/types.h
//     0x01 meta         -                              applied index, log time, last delete, hash
//     0x02 remote       RemoteRow u8 | the rest        see replication/types.h and tiers/types.h
//     0x03 reply        node u64be | slot u32be        what the session was told, and its progress
//     0x04 outcome      index u64be                    what a client's own request id was told
//                       or 0xff | kind u8 | the rest   the same, from level 27 (outcomes.cpp)
//     0x05 level        -                              name of the feature level, above level 0
//     0x06 prepared     anchor u32be | node, boot, number u64be     a transaction (shard/txn/types.h)
//     0x07 decided      the same
//     0x08 dependencies incarnation u64be              of a bucket's objects (shard/txn/types.h)
//     0x09 eras         -                              that have ended (eras.h)
//     0x0a members      -                              raft::Membership, once it has changed
//     0x0b stripes      -                              the stripe sets (shard/coding/types.h)
//     0x0c shared body  index u64be | kind u8 | ordinal u32be     (shard/large/types.h)
//     0x0d site feed    index u64be                    for a standby (shard/site/feed.h)
//     0x0e staged       generation u64be | item's name                 at a standby (shard/site/items.h)
//     0x0f copied       primary's body u64be | digest u64be            the same
//     0x10 record       bucket name                    catalogue shard only
//     0x11 row          bucket name                    the partition's copy
//     0x12 user         id u64be                       catalogue only, as the next three
//     0x13 user name    name                           -> id
//     0x14 access key   access key                     -> id of its user
//     0x15 users meta   -                              version of the table, number of users
//     0x16 bucket count owner u64be                    catalogue shard only, as the next two
//     0x17 policy       name                           of users (shard/users/policies.h)
//     0x18 group        name                           of users
//     0x19 registry     -                              catalogue shard only (shard/registry/types.h)
//     0x1a tenant       name                           catalogue shard only (shard/users/tenants.h)
//     0x1b entity       name | 0x00 | kind u8          catalogue shard only (shard/users/entities.h)
//     0x1c journal      slot u64be                     catalogue shard only, as the next two
//     0x1d table bytes  tenant                         what it takes of the table of users
//     0x1e key use      access key                     when it was last used
//     0x1f site         SiteRow u8 [| index u64be]     catalogue shard only (shard/site/record.h)
//     0x20 object       incarnation u64be | key
//     0x21 draft        number u64be                   of a large body (shard/large/types.h)
//     0x22 large body   number u64be
//     0x23 parts        index u64be [| ordinal u32be]  of an object that has several
//     0x24 upload       incarnation u64be | key | 0x00 | number u64be
//     0x25 part         upload u64be | number u32be
//     0x26 version      incarnation u64be | key | 0x00 | ~rank u64be     a kept one (versions.h)
//     0x27 null version incarnation u64be | key        -> rank of that one, if it is kept
//     0x28 event        incarnation u64be | index u64be | number u32be   of a bucket's feed (shard/feed/types.h)
//     0x29 expiry       time u64be | incarnation u64be | key   of an object with a time to live -> bucket
//     0x2a consumers    incarnation u64be              their cursors and leases (shard/consumers/types.h)
//     0x2b indexes      incarnation u64be              their definitions and progress (shard/indexes/types.h)
//     0x2c index entry  incarnation u64be | id u64be | term | key
//     0x2d held body    incarnation u64be | index u64be | kind u8 | ordinal u32be     (shard/backups/types.h)
//     0x2e source id    incarnation u64be | key | 0x00 | source id   -> id of that version
//     0x2f retired      body u64be | attempt u64be     fragments that only readers still need
//     0x30 body         see bodies/keys/piece_key.h
//
// Generation 0 is no state. It has a record 0x01: which generation the shard is now (see
// Installed). And it has the chunks of large bodies, as bodies whose index is the number, and whose
// n is the chunk's: what of them a replica has is its own affair. Rows of generations other than
// the present one are those of a snapshot that is being received, or left over.
//
// Big-endian, so that byte order is the order of numbers, and a shard's keys lie together.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "shard/types.h"
#include "txn/id.h"

namespace drumlin::shard {

class Keys {
 public:
  Keys(uint32_t shard, uint32_t generation);
  bool operator==(const Keys&) const = default;

  static constexpr size_t kPrefixBytes = 6;  // of all(): shard and generation

  std::string meta() const { return with_class(0x01); }
  std::string replies() const { return with_class(0x03); }
  std::string reply(uint64_t node, uint32_t slot) const;
  uint32_t shard() const { return shard_; }
  uint32_t generation() const;
  std::string outcomes() const { return with_class(0x04); }
  std::string level() const { return with_class(0x05); }
  std::string outcome(uint64_t index) const;
  std::string outcome_totals() const { return outcomes().append({'\xff', '\x00'}); }
  std::string outcome_age(uint64_t index) const;
  std::string outcome_reply(RequestDigest request) const;
  std::string all_prepared() const { return with_class(0x06); }
  std::string prepared(const txn::TransactionId& id) const { return of(0x06, id); }
  std::string all_decided() const { return with_class(0x07); }
  std::string decided(const txn::TransactionId& id) const { return of(0x07, id); }
  std::string dependencies(uint64_t incarnation) const { return numbered(0x08, incarnation); }
  std::string eras() const { return with_class(0x09); }
  std::string members() const { return with_class(0x0a); }
  std::string stripes() const { return with_class(0x0b); }
  std::string all_shared() const { return with_class(0x0c); }
  std::string shared(const BodyId& body) const;
  std::string all_retired() const { return with_class(0x2f); }
  std::string retired(uint64_t body) const { return numbered(0x2f, body); }
  std::string retired(uint64_t body, uint64_t attempt) const;
  std::string registry() const { return with_class(0x19); }
  std::string records() const { return with_class(0x10); }
  std::string record(std::string_view bucket) const { return records().append(bucket); }
  std::string row(std::string_view bucket) const { return with_class(0x11).append(bucket); }
  std::string users() const { return with_class(0x12); }
  std::string user(uint64_t id) const;
  std::string user_name(std::string_view name) const { return with_class(0x13).append(name); }
  std::string access_key(std::string_view key) const { return with_class(0x14).append(key); }
  std::string users_meta() const { return with_class(0x15); }
  std::string policies() const { return with_class(0x17); }
  std::string policy(std::string_view name) const { return policies().append(name); }
  std::string groups() const { return with_class(0x18); }
  std::string group(std::string_view name) const { return groups().append(name); }
  std::string tenants() const { return with_class(0x1a); }
  std::string tenant(std::string_view name) const { return tenants().append(name); }
  std::string entities() const { return with_class(0x1b); }
  std::string entity(std::string_view name, uint8_t kind) const {
    return entities().append(name).append({'\0', static_cast<char>(kind)});
  }
  std::string users_journal(uint64_t slot) const { return numbered(0x1c, slot); }
  std::string table_bytes(std::string_view tenant) const { return with_class(0x1d).append(tenant); }
  std::string key_use(std::string_view key) const { return with_class(0x1e).append(key); }
  std::string bucket_count(uint64_t owner) const;
  std::string objects(uint64_t incarnation) const;
  std::string object(uint64_t incarnation, std::string_view key) const {
    std::string out = objects(incarnation);
    out.append(key);
    return out;
  }
  std::string drafts() const { return with_class(0x21); }
  std::string draft(uint64_t number) const;
  std::string large_bodies() const { return with_class(0x22); }
  std::string large_body(uint64_t number) const;
  std::string all_parts_of_objects() const { return with_class(0x23); }
  // `id` is of kind kParts.
  std::string parts_of_object(const BodyId& id) const;
  std::string all_objects() const { return with_class(0x20); }
  std::string all_parts() const { return with_class(0x25); }
  std::string uploads(uint64_t incarnation) const;
  std::string all_uploads() const { return with_class(0x24); }
  // In the order of keys: no key has a zero byte.
  std::string upload(uint64_t incarnation, std::string_view key, uint64_t number) const;
  std::string parts(uint64_t upload) const;
  std::string part(uint64_t upload, uint32_t number) const;
  std::string all_versions() const { return with_class(0x26); }
  std::string versions(uint64_t incarnation) const { return numbered(0x26, incarnation); }
  // In the order of keys, the latest version first.
  std::string versions_of(uint64_t incarnation, std::string_view key) const {
    return versions(incarnation).append(key).append(1, '\0');
  }
  std::string version(uint64_t incarnation, std::string_view key, uint64_t rank) const;
  std::string null_version(uint64_t incarnation, std::string_view key) const {
    return numbered(0x27, incarnation).append(key);
  }
  std::string all_source_ids() const { return with_class(0x2e); }
  std::string source_id(uint64_t incarnation, std::string_view key, std::string_view id) const {
    return numbered(0x2e, incarnation).append(key).append(1, '\0').append(id);
  }
  std::string all_events() const { return with_class(0x28); }
  std::string events(uint64_t incarnation) const { return numbered(0x28, incarnation); }
  std::string event(uint64_t incarnation, uint64_t index, uint32_t number) const;
  std::string expiries() const { return with_class(0x29); }
  std::string expiry(WallTime at, uint64_t incarnation, std::string_view key) const;
  std::string consumers(uint64_t incarnation) const { return numbered(0x2a, incarnation); }
  std::string all_indexes() const { return with_class(0x2b); }
  std::string indexes(uint64_t incarnation) const { return numbered(0x2b, incarnation); }
  std::string all_index_entries() const { return with_class(0x2c); }
  std::string index_entries(uint64_t incarnation, uint64_t id) const;
  std::string all_held() const { return with_class(0x2d); }
  std::string held(uint64_t incarnation, const BodyId& body) const;
  std::string all_null_versions() const { return with_class(0x27); }
  std::string all_site_feed() const { return with_class(0x0d); }
  std::string site_feed(uint64_t index) const { return numbered(0x0d, index); }
  std::string all_staged() const { return with_class(0x0e); }
  std::string staged(uint64_t generation) const { return numbered(0x0e, generation); }
  std::string all_copied() const { return with_class(0x0f); }
  std::string copied(uint64_t source) const { return numbered(0x0f, source); }
  std::string copied(uint64_t source, uint64_t digest) const;
  enum class SiteRow : uint8_t {
    kRecord,
    kMoment,
    kReport,
    kContact,
    kCut,
    kKeptCuts,
    kFormers,
    kOther
  };
  std::string site(SiteRow row) const { return with_class(0x1f).append(1, static_cast<char>(row)); }
  enum class RemoteRow : uint8_t { kRemoval, kRelocation, kDueMove, kRetired, kTierUsage };
  std::string remote(RemoteRow row) const {
    return with_class(0x02).append(1, static_cast<char>(row));
  }
  std::string removals(uint64_t incarnation, std::string_view remote_name) const;
  std::string removals_of(uint64_t incarnation, std::string_view remote_name,
                          std::string_view key) const {
    return removals(incarnation, remote_name).append(key).append(1, '\0');
  }
  std::string removal(uint64_t incarnation, std::string_view remote_name, std::string_view key,
                      uint64_t id) const;
  // They lie among the removals, under the empty key, so a standby and the upkeep treat both alike.
  std::string doubts(uint64_t incarnation, std::string_view remote_name) const {
    return removals_of(incarnation, remote_name, "");
  }
  std::string relocation(uint64_t body) const;
  // The rows of one tier, in the order of their times.
  std::string of_tier(RemoteRow row, std::string_view tier) const {
    return remote(row).append(tier).append(1, '\0');
  }
  std::string of_tier(RemoteRow row, std::string_view tier, WallTime time) const;
  std::string due_move(std::string_view tier, WallTime time, uint64_t body) const;
  enum class PackRow : uint8_t { kPacking, kWaiting, kMember, kContents, kUse };
  std::string all_packs() const { return with_class(0x00); }
  std::string packs(PackRow row) const { return all_packs().append(1, static_cast<char>(row)); }
  std::string packing() const { return packs(PackRow::kPacking); }
  std::string waiting_body(uint64_t index, uint32_t ordinal) const {
    return of_inline_body(PackRow::kWaiting, index, ordinal);
  }
  std::string pack_member(uint64_t index, uint32_t ordinal) const {
    return of_inline_body(PackRow::kMember, index, ordinal);
  }
  std::string pack_contents(uint64_t pack) const { return of_pack(PackRow::kContents, pack); }
  std::string pack_use(uint64_t pack) const { return of_pack(PackRow::kUse, pack); }
  const std::string& all() const { return prefix_; }

  // The first key after all that begin with `prefix`; empty if there is none.
  static std::string after_prefix(std::string_view prefix);

 private:
  std::string with_class(uint8_t c) const;
  std::string numbered(uint8_t c, uint64_t number) const;
  std::string of(uint8_t c, const txn::TransactionId& id) const;
  std::string of_pack(PackRow row, uint64_t number) const;
  std::string of_inline_body(PackRow row, uint64_t index, uint32_t ordinal) const;
  static std::string followed_by(std::string prefix, const BodyId& body);
  uint32_t shard_;
  std::string prefix_;
};

}  // namespace drumlin::shard
