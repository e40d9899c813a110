// The names and values of items (types.h).
//
//   a version        0x20 | incarnation u64be | key | 0x00 | ~id u64be    VersionItem
//   a bucket's row   0x11 | bucket name                                   BucketItem
//   the catalogue    the row's key from its class on                      the row's value
//   a removal        the same (replication/types.h)
//   a doubt          the same
//   an event         0x28 | incarnation u64be | its origin                Event; never compared
//   consumers        0x2a | incarnation u64be                             AcksItem; never compared
//
// A version has one name whether it is the present object or not. Items are published in the order
// of their names: users before buckets' contents, and a bucket's row before its versions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/api/kv.h"
#include "shard/consumers/types.h"
#include "shard/indexes/types.h"
#include "shard/objects/versions.h"
#include "shard/site/types.h"

namespace drumlin::shard {

enum class ItemKind : uint8_t {
  kMalformed,
  kVersion,
  kBucketRow,
  kBucketRecord,
  kUsers,
  kAcks,
  kEvent,
  kRemoval,
  kDoubt
};
ItemKind kind_of_item(std::string_view name);
// The item of a row of the catalogue, a bucket or consumers.
inline std::string item_of_row(std::string_view key) {
  return std::string(key.substr(Keys::kPrefixBytes));
}

// REQUIRES: the name is of kind kDoubt.
uint64_t incarnation_of_doubt(std::string_view name);
std::string item_of_event(uint64_t incarnation, const EventOrigin& origin);
// Whether it tells of a change, and has no value that both sites keep.
inline bool is_for_consumers(ItemKind kind) {
  return kind == ItemKind::kAcks || kind == ItemKind::kEvent;
}

struct VersionName {
  uint64_t incarnation = 0;
  std::string key;
  uint64_t id = 0;

  // REQUIRES: the name is of kind kVersion.
  static VersionName parse(std::string_view name);
  std::string text() const;
};

struct VersionItem {
  KeptVersion kept;
  bool present = false;

  static VersionItem of(FoundVersion found) {
    return {std::move(found.version), !found.rank.has_value()};
  }
  // kCorrupt: it cannot be the version with that id.
  static Result<VersionItem> decode(std::string_view value, uint64_t id);
  // Whether bytes are stored apart from the record.
  bool has_body() const { return !kept.marker && kept.object.body_bytes() > 0; }
  void fields(auto& a) { a(kept, present); }
};
// Equal for two records of a version that have the same bytes, at either site. It changes with the
// version's date. Values of a namespace have no ETag, so two with one size and date are equal too.
uint64_t content_of(const ObjectRecord& object);

// A tombstone is no item. Backups are left out: each belongs to one cluster.
struct BucketItem {
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  RowState state = RowState::kOpen;
  Versioning versioning = Versioning::kNever;
  Retention retention;
  WallTime feed_until{};
  uint64_t rank_offset = 0;
  std::vector<std::string> consumers;
  std::vector<std::pair<IndexSpec, uint64_t>> indexes;  // with Index::first_id()
  void fields(auto& a) {
    a(incarnation, epoch, state, versioning, retention, feed_until, rank_offset, consumers,
      indexes);
  }
};

// For each consumer a time: it has acknowledged all events before that.
struct AcksItem {
  std::vector<std::pair<std::string, WallTime>> each;
  // For each of them the same as an EventOrigin::version, which is exact. Empty: not known.
  std::vector<uint64_t> origins = {};
  // Scan::rechecks with their consumers, but without ranges, which name entries of one site.
  std::vector<std::pair<std::string, Recheck>> rechecks = {};
  // For each of them, how many of those events it has missed and not been told of. Empty: none.
  std::vector<uint64_t> gaps = {};
  void fields(auto& a) {
    a(each);
    a.added(1, origins);
    a.added(2, rechecks);
    a.added(3, gaps);
  }
};

// Stored: an item that waits for its cut.
struct StagedItem {
  std::optional<std::string> value;  // a version names its body at this site
  bool owns_body = false;            // else the published version with that name does
  WallTime time{};
  bool differs = false;    // see Stage::verifies
  bool announced = false;  // as in SiteItem, for all changes since the last publication
  uint64_t fill = 0;       // of an item for consumers: CopyState::fill when it came; 0: not known
  void fields(auto& a) {
    a(value, owns_body, time, differs);
    a.added(1, announced);
    a.added(2, fill);
  }
};
// Stored: see KeepCopy.
struct CopiedPart {
  uint64_t body = 0;
  uint64_t size = 0;
  void fields(auto& a) { a(body, size); }
};
// The record of the body that a staged row owns, if any. `row`: its key after the class.
Result<std::optional<ObjectRecord>> body_of_staged(std::string_view row, const StagedItem& staged);

// The value that clients can see.
Result<std::optional<std::string>> read_item(const kv::View& view, const Keys& keys,
                                             std::string_view name);
// Equal at both sites for equal items.
Result<uint64_t> hash_of_item(std::string_view name, std::string_view value);
// At most `limit` items in (after, until], with the staged rows of `generation` on top. An empty
// `until` is no bound.
Result<ItemList> list_items(const kv::View& view, const Keys& keys,
                            std::optional<uint64_t> generation, std::string_view after,
                            std::string_view until, size_t limit);

// The names of a shard's buckets. It reads all their rows at the first question.
class BucketNames {
 public:
  BucketNames(const kv::View& view, const Keys& keys) : view_(view), keys_(keys) {}
  // Empty: no row has that incarnation.
  Result<std::string> of(uint64_t incarnation);

 private:
  const kv::View& view_;
  const Keys& keys_;
  std::optional<std::map<uint64_t, std::string>> names_;
};

// For operators. `bucket`: of a version.
std::string describe_item(std::string_view name, std::string_view bucket);

}  // namespace drumlin::shard
