// Queries: reads of one shard's state, and their answers, as bytes. A query is answered from the
// state that is applied when it runs; making that linearizable is the replica's affair.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/arena.h"
#include "base/one_of.h"
#include "base/status.h"
#include "shard/command.h"
#include "shard/feed/types.h"
#include "shard/replication/types.h"
#include "shard/tiers/types.h"
#include "shard/types.h"

namespace drumlin::shard {

struct GetObject {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  std::optional<uint64_t> id = {};  // that version; else the present object
  std::optional<BodyId> held =
      {};  // if this body is held (shard/backups/types.h), the answer is about it
  // If set, the answer has only `named`: the version with this ObjectRecord::source_id, if any.
  std::string source_id = {};
  std::optional<Duration> max_ahead = {};  // see with_max_ahead()
};
struct GetObjectReply {
  Code code = Code::kOk;  // kAborted with kStaleBucket
  Detail detail = Detail::kNone;
  uint64_t version = 0;  // without an object: of the last delete in this shard
  std::optional<ObjectRecord> object;
  std::vector<ObjectPart> parts;  // if its body is a large one, or several: see with_parts()
  // If the bucket has versions: the one that was found. A marker has no object, but a date.
  std::optional<NamedVersion> named = {};
  std::optional<WallTime> marked = {};
};

// Items in key order that begin with `prefix` and come after `after`. Keys that have the delimiter
// behind the prefix are one item, cut behind it. At most `limit` items, and whatever it says no
// more than kMaxListedKeys, nor after the item that takes them past kMaxListedBytes: then the
// answer is kCut.
inline constexpr uint32_t kMaxListedKeys =
    1001;  // a page of S3 and the item that tells there is more
inline constexpr size_t kMaxListedBytes = 512 << 10;
struct ListPartition {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string prefix;
  std::string delimiter;
  std::string after;
  bool after_is_prefix = false;  // then no key that begins with `after` is listed either
  uint32_t limit = 1000;
  // All versions of each key, markers too, the latest first.
  struct Versions {
    // Goes on within the key `after`, behind the version of this rank, or of this id.
    std::optional<uint64_t> after_rank;
    std::optional<uint64_t> after_id;
    bool operator==(const Versions&) const = default;
  };
  std::optional<Versions> versions = {};
  // The objects that lie in all of these ranges, in the order of the first. Then `after` and the keys
  // of items are entries of that index. To bound the work, every 100th entry that does not match is
  // an item too, with `common_prefix`. kFailedPrecondition: an index is not ready.
  std::vector<IndexRange> search = {};

  // The rest does not go with `versions` or `search`.
  std::string before = {};  // the list ends before this key. Earlier releases ignore it
  bool descending = false;  // `after` and `before` follow this order, too
  // The size limit of the answer's body, which has the values. A value that does not fit is left
  // out, and the values may end early: see take_values(). Earlier releases send none.
  uint64_t value_bytes = 0;
  bool locked = false;  // the asker's transaction holds the range, so no writer is waited for

  bool restores = false;  // items get the state of their restores. Earlier releases ignore it
};
// The keys that a list reads, whatever its limit. nullopt: none.
std::optional<KeyRange> range_of(const ListPartition& list);

// The state of a shard that a partition's answer shows.
struct ListedState {
  uint64_t applied = 0;
  uint64_t base = 0;         // of its era
  uint64_t last_delete = 0;  // as in State
  bool operator==(const ListedState&) const = default;
};
struct ListPartitionReply {
  Code code = Code::kOk;
  Detail detail = Detail::kNone;  // kStaleBucket, kRowClosed; kCut: there is at least one item
  std::vector<ListedKey> items;
  // All transactions that are prepared up to this entry have ended here, as far as they write what was
  // asked for. And what has to be seen of other shards, if this is seen: see Dependencies.
  uint64_t seen = 0;
  std::vector<PreparedAt> needs;
  Arena texts;             // of the items
  ListedState state = {};  // only of namespaces
};

// Points the items to their values in `body`, the body of the answer to `list`.
void take_values(const ListPartition& list, std::string_view body, std::vector<ListedKey>& items);

// Catalogue. Records of every state, for the router to judge.
struct GetBucket {
  std::string name;
};
struct GetBucketReply {
  std::optional<BucketRecord> record;
};
// A page of them, by name: those that begin with `prefix`, come after `after`, and are of `owner`,
// if there is one. At most `limit` records are looked at, and at most kMaxListedBuckets: a page of
// an owner's may have fewer, or none, and yet not be the last. It also ends after kMaxListedBytes.
inline constexpr uint32_t kMaxListedBuckets = 1000;
struct ListBuckets {
  std::string prefix;
  std::string after;
  uint32_t limit = kMaxListedBuckets;
  std::optional<uint64_t> owner;
};
struct ListBucketsReply {
  std::vector<BucketRecord> records;
  bool more = false;  // there is a record after `next`
  std::string next;   // with `more`: the last name that was looked at
};

// While the answer stays the same, so do all bucket records. It may also change without them.
struct GetRecordsStamp {
  void fields(auto& /*a*/) {}
};
struct RecordsStamp {
  uint64_t value = 0;
  void fields(auto& a) { a(value); }
};

// The default retention in a partition's row of the bucket.
struct GetRetention {
  std::string bucket;
  void fields(auto& a) { a(bucket); }
};
struct GetRetentionReply {
  uint32_t level = 0;  // of the shard
  uint32_t years = 0;  // as in Retention
  void fields(auto& a) { a(level, years); }
};

// What this shard holds of the buckets in [first, last], by name: at most kMaxListedBuckets, then
// `more`. Releases before feature level 1 do not know this query.
struct GetUsage {
  std::string first;
  std::string last;
};
struct BucketUsage {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t objects = 0;
  uint64_t bytes = 0;
  uint64_t retained_objects = 0;  // BucketRow::retained
  uint64_t retained_bytes = 0;
  uint64_t metadata_bytes = 0;  // BucketRow::metadata
};
struct GetUsageReply {
  std::vector<BucketUsage> buckets;
  bool more = false;
  bool counted =
      false;  // else some buckets of before the last upgrade are not counted yet, and left out
  bool counts_retained = false;  // the same for what they retain, and for their metadata
};

// Several objects of a bucket, each as GetObject has it. With their bodies asked for, the inline ones
// follow each other in QueryReply::body, from the first object on, as many as fit it.
struct GetObjects {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::vector<std::string> keys;
  bool locked = false;                     // as in ListPartition
  std::optional<Duration> max_ahead = {};  // see with_max_ahead()
};
struct GetObjectsReply {
  struct Item {
    uint64_t version = 0;
    std::optional<ObjectRecord> object;
  };
  Code code = Code::kOk;  // as GetObjectReply's, of all
  Detail detail = Detail::kNone;
  std::vector<Item> items;  // of each key
};

// What a request was told under the client's own name for it, in the shard that remembers it.
struct GetOutcome {
  RequestDigest request;
};
struct GetOutcomeReply {
  enum class State : uint8_t { kUnknown = 0, kUnderWay = 1, kAnswered = 2 };
  State state = State::kUnknown;
  std::string reply;  // kAnswered: encode(Reply)
};

using Query =
    OneOf<GetObject, ListPartition, GetBucket, ListBuckets, GetUsers, ListUploads, ListParts,
          GetUsage, GetObjects, GetOutcome, ReadFeed, ReadConsumers, GetIndexes, GetPosition,
          GetRegistry, GetKeyUses, GetSite, GetShardSite, ReadSiteFeed, CompareItems, FetchBody,
          ListLost, ListItems, FindCopies, ReadVersions, ScanKeys, ReadTierWork, ReadRelocations,
          IsLocal, GetRecordsStamp, ListBacklogs, LocateBodies, FindPart, FindTierObjects,
          ReadDoubts, GetRetention>;

std::string encode_query(const Query& query);
Result<Query> decode_query(std::string_view bytes);

std::string encode(const GetObjectReply& reply);
std::string encode(const GetOutcomeReply& reply);
Result<GetOutcomeReply> decode_get_outcome_reply(std::string_view bytes);
std::string encode(const GetObjectsReply& reply);
Result<GetObjectsReply> decode_get_objects_reply(std::string_view bytes);
std::string encode(const ListPartitionReply& reply);
std::string encode(const GetBucketReply& reply);
std::string encode(const ListBucketsReply& reply);
std::string encode(const GetUsersReply& reply);
std::string encode(const ListUploadsReply& reply);
std::string encode(const ListPartsReply& reply);
std::string encode(const GetUsageReply& reply);
Result<GetUsageReply> decode_get_usage_reply(std::string_view bytes);
Result<GetObjectReply> decode_get_object_reply(std::string_view bytes);
Result<ListPartitionReply> decode_list_partition_reply(std::string_view bytes);
Result<GetBucketReply> decode_get_bucket_reply(std::string_view bytes);
Result<ListBucketsReply> decode_list_buckets_reply(std::string_view bytes);
Result<GetUsersReply> decode_get_users_reply(std::string_view bytes);
Result<GetKeyUsesReply> decode_get_key_uses_reply(std::string_view bytes);
Result<ListUploadsReply> decode_list_uploads_reply(std::string_view bytes);
Result<ListPartsReply> decode_list_parts_reply(std::string_view bytes);
// The answer to `query` as a node can read it that knows feature levels up to `level`: without what
// later levels have brought. Errors as decoding.
Result<std::string> reply_for_level(uint32_t level, std::string_view query, std::string reply);
// The object that an answer to GetObject describes. kCorrupt if the bytes are no such answer.
Result<std::optional<ObjectRecord>> object_in_reply(std::string_view reply);
bool is_for_several(std::string_view query);  // GetObjects
// An answer turns an expiry into a date by LogTime::ahead(), which is that of the last entry. If
// the clocks were corrected since, the date would be too early. So the replica that answers adds
// to the query how far the instant is ahead now. Queries without expiries stay as they are.
std::string with_max_ahead(std::string_view query, Duration ahead);
// The node that wants to be told of the next event: ReadFeed::tell.
std::optional<uint64_t> node_to_tell(std::string_view query);
// GetPosition::pause_ms.
std::optional<Duration> pause_in(std::string_view query);

}  // namespace drumlin::shard
