// What a shard stores and answers about, as plain values. Their byte forms are in shard/codec.h.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/strong_id.h"
#include "base/time.h"
#include "shard/command_traits.h"
#include "shard/features.h"

namespace drumlin::shard {

// Where the bytes of an object are.
enum class BodyKind : uint8_t {
  kInline = 0,  // they came with entry `index`
  kLarge = 1,   // a large body (shard/large/types.h), whose number is `index`
  kParts = 2,   // several large bodies: entry `index` has made a list of them
};

// Names the bytes of an object apart from its metadata. Never used twice.
struct BodyId {
  uint32_t shard = 0;
  uint64_t index = 0;
  BodyKind kind = BodyKind::kInline;
  uint32_t ordinal = 0;  // among the bodies of this kind that the entry has made, from 0
  auto operator<=>(const BodyId&) const = default;
};

enum class Detail : uint8_t {
  kNone = 0,
  kStaleBucket = 1,  // the partition knows another (incarnation, epoch): ask the catalogue
  kRowClosed = 2,    // the bucket is being deleted
  kSession = 3,      // refused by the session
  // The condition does not hold. kFailedPrecondition, or kNotFound: a put that wants to match found
  // nothing. The version is that of the object that was found, without one that of the last delete.
  kCondition = 4,
  kCut = 5,  // a listing ended at a bound of the shard: there may be more after its last item
  // With kAborted: another try may do.
  kNoBody = 6,       // the large body that was named is no draft (any more)
  kPartChanged = 7,  // a part, or the object, is not the one that the sender saw
  // With kFailedPrecondition.
  kNoUpload = 8,  // the upload has ended, or never was
  // With kAborted: a transaction has locked the key.
  kLocked =
      9,  // nothing was done, and the command may be proposed again: see replica/lock_wait_queue.h
  kConflict = 10,  // for a transaction that does not wait: it is refused for good
  // The client's name of a transaction is taken: the message has the answer that it was given.
  kAnswered = 11,
  // With kAborted. The bucket keeps the version that would be changed: write a new one instead.
  kKeptVersion = 12,
  kRetained = 13,  // with kPermissionDenied: an object lock forbids it
  // With kInvalidArgument: the value of a counter is no number, or the sum is too long.
  kNotANumber = 14,
  // With kAborted: the value of a counter is not in its record. Send it as Addition::known.
  kValueApart = 15,
  kStaged = 16,  // with kUnavailable: see Decide
  // With kFailedPrecondition: see Append.
  kWrongOffset = 17,
  kTooManyParts = 18,
};

// Header-like pairs, in the order in which they came.
using Pairs = std::vector<std::pair<std::string, std::string>>;

// Keeps a version from being deleted: see object_lock.h.
struct ObjectLock {
  enum class Mode : uint8_t { kNone = 0, kGovernance = 1, kCompliance = 2 };
  Mode mode = Mode::kNone;
  WallTime until{};           // with a mode
  bool hold = false;          // for as long as it is true
  bool hold_was_set = false;  // to either, by a request for that
  bool operator==(const ObjectLock&) const = default;
};
// What new objects of a bucket get that come without a mode of their own.
struct Retention {
  ObjectLock::Mode mode = ObjectLock::Mode::kNone;
  uint32_t days = 0;  // 365 for each year
  // If set, they count instead, by the calendar. A row has them from the level kCalendarYears on.
  uint32_t years = 0;
  bool operator==(const Retention&) const = default;

  Retention without_years() const { return {mode, days}; }
};

// What a client sends with an object, besides its bytes.
struct ObjectAttributes {
  std::string etag;  // lower-case hex MD5, without quotes
  Pairs headers;     // Content-Type, Cache-Control, ... as to be sent back
  Pairs user;        // x-amz-meta-*, without the prefix, lower case
  Pairs checksums;   // "crc32" -> base64 as sent
  Pairs tags = {};
  ObjectLock lock = {};
  // A user who wrote it into the bucket of another, and owns it. Nothing: the bucket's owner does.
  std::optional<uint64_t> owner = {};
  std::string acl = {};  // access control list (auth/acl.h). Empty: private
  // How its bytes are encrypted (encryption/api/encryption.h). Empty: they are not.
  std::string seal = {};
  uint64_t ttl_ms = 0;  // after which it is deleted; 0: never
  // Indexed fields of a JSON value, by JSON pointer (shard/indexes/types.h). They belong to the bytes.
  Pairs terms = {};
  bool operator==(const ObjectAttributes&) const = default;
};

// Among the headers of an object the one that listings show, too. It is not there for STANDARD.
inline constexpr std::string_view kStorageClassHeader = "x-amz-storage-class";
template <typename Attributes>
std::string_view storage_class(const Attributes& attributes) {
  for (const auto& [name, value] : attributes.headers) {
    if (name == kStorageClassHeader) return value;
  }
  return {};
}

// This header marks a copy that bucket replication has made. Such a version is never passed on.
inline constexpr std::string_view kReplicationStatusHeader = "x-amz-replication-status";
// With this one, Drumlin's replication asks for that mark. Other servers ignore it. Signatures
// must cover such a name, so the holder of a presigned URL cannot exempt a write from replication.
inline constexpr std::string_view kReplicaHeader = "x-amz-drumlin-replica";
bool is_replica(const ObjectAttributes& attributes);
// For the attributes of a new version that are taken from another.
void forget_replica(ObjectAttributes& attributes);

// What one destination of bucket replication has of a version (replication/types.h). A new version
// gets an empty receipt for each destination of its bucket.
struct CopyReceipt {
  std::string remote;
  uint64_t target = 0;  // Remote::id: a name can be used again
  std::vector<std::string> ids =
      {};             // of its copies there, the newest last; "": it has no versions
  uint32_t tags = 0;  // these two: digests of what the newest copy has
  uint32_t lock = 0;
  bool buried = false;  // an older version was copied after it, or its metadata is outdated
  bool failed = false;
  bool skipped = false;  // a delete marker of a lifecycle rule, or of the destination
  // Of the newest copy, if that is large enough to be the beginning of a later one. The id alone
  // proves nothing, because a destination that is set up again may use it for other bytes.
  std::string etag = {};
  bool operator==(const CopyReceipt&) const = default;
  void fields(auto& a) {
    a(remote, target, ids, tags, lock, buried, failed, skipped);
    a.added(1, etag, kSharedParts);
  }
};

// Where the bytes of a version belong (tiers/types.h).
struct TierLabel {
  std::string tier;           // empty: in this cluster
  WallTime restored_until{};  // the cluster keeps a copy until then
  bool operator==(const TierLabel&) const = default;
  void fields(auto& a) { a(tier, restored_until); }
};

// An object of the present. version = that of the entry that wrote it (eras.h); modified = its
// date (log_time.h).
struct ObjectRecord {
  ObjectAttributes attributes;
  uint64_t size = 0;
  uint64_t version = 0;
  WallTime modified{};
  BodyId body;
  // Names this version among those of its key (versions.h). 0: it is the "null" version.
  uint64_t id = 0;
  WallTime expires{};  // by LogTime::instant; the beginning of time: never
  uint64_t rank = 0;   // of a "null" version, if it is not `version`: see rank_of()
  // Of an imported version (SourceVersion): the id that clients use in place of `id`, and whether
  // `modified` is the source's.
  std::string source_id = {};
  bool source_date = false;
  uint64_t created = 0;  // of a value, if it is not `version`: see created_of()
  // A small value of a namespace. Then `body` is only a name, and no body is stored under it.
  // Answers to queries leave it out.
  std::string value = {};
  // These two change without a new `version`, and without an event.
  std::vector<CopyReceipt> receipts = {};
  TierLabel label = {};
  bool operator==(const ObjectRecord&) const = default;

  bool has_value() const { return value.size() == size; }
  uint64_t body_bytes() const { return size - value.size(); }  // that are stored under `body`
};

// As clients see it. Empty: STANDARD.
template <typename Record>
std::string_view storage_class_of(const Record& object) {
  return object.label.tier.empty() ? storage_class(object.attributes) : object.label.tier;
}

inline constexpr size_t kMaxValueInRecord = 2 << 10;

// The version at which a key of a namespace was created. Later writes keep it, so it is a fencing
// token for the holder of a lock.
template <typename Record>
uint64_t created_of(const Record& value) {
  return value.created != 0 ? value.created : value.version;
}

// The keys from `first` up to, but without, `end`. An empty `end` is no bound.
struct KeyRange {
  std::string first;
  std::string end;
  bool operator==(const KeyRange&) const = default;

  bool contains(std::string_view key) const { return key >= first && (end.empty() || key < end); }
};

// Versions of a key come in descending order of it. The present object has the one that it will be kept
// with, so a list can go on behind it whatever has become of it.
inline uint64_t rank_of(const ObjectRecord& object) {
  if (object.id != 0) return object.id;
  return object.rank != 0 ? object.rank : object.version;
}

// What a new object or delete marker keeps of its original on another server. A write with an id
// fails its condition unless versioning is enabled and the key has no version with that id.
struct SourceVersion {
  std::optional<WallTime> modified = {};
  std::string id = {};  // empty: it gets a new one
  bool null = false;    // it is the "null" version, and replaces the key's unless that is locked
  bool operator==(const SourceVersion&) const = default;

  bool any() const { return modified || !id.empty() || null; }
};

// Whether a bucket keeps what is overwritten and deleted.
enum class Versioning : uint8_t { kNever = 0, kEnabled = 1, kSuspended = 2 };

// The version that a write has made or a delete has removed, in a bucket that has versions.
struct NamedVersion {
  uint64_t id = 0;      // as ObjectRecord::id
  bool marker = false;  // it is a delete marker
  std::string source_id = {};
  bool operator==(const NamedVersion&) const = default;

  static NamedVersion of(const ObjectRecord& object, bool is_marker) {
    return {object.id, is_marker, object.source_id};
  }
};

// What a conditional write demands of the object that it finds. Judged when the write is applied,
// so exactly one of several writers can be right. All that is set must hold.
struct Precondition {
  bool absent = false;               // If-None-Match: *
  bool present = false;              // If-Match: *
  std::vector<std::string> etags;    // If-Match: one of these
  std::optional<uint64_t> size;      // deletes: x-amz-if-match-size
  std::optional<WallTime> modified;  // deletes: x-amz-if-match-last-modified-time, whole seconds
  std::vector<uint64_t> versions;    // one of these: see ObjectRecord::version
  // If-None-Match: an object with none of these, or no object.
  std::vector<std::string> other_than = {};
  std::optional<uint64_t> created = {};  // the key exists, and created_of() is this

  bool any() const {
    return absent || present || !etags.empty() || size.has_value() || modified.has_value() ||
           !versions.empty() || !other_than.empty() || created.has_value();
  }
  bool operator==(const Precondition&) const = default;
};

// Names a request of a client over all of the client's own retries: a digest of who sent it, the id
// that the client gave it, and all that it asks for. All zero: the client gave it no id.
struct RequestDigest {
  uint64_t high = 0;
  uint64_t low = 0;
  explicit operator bool() const { return high != 0 || low != 0; }
  auto operator<=>(const RequestDigest&) const = default;
};

enum class BucketState : uint8_t {
  kCreating = 1,  // invisible: partitions get their rows
  kActive = 2,
  kDeleting = 3,   // visible: partitions close themselves if they are empty
  kRemoving = 4,   // invisible: decided, rows become tombstones
  kReopening = 5,  // visible: decided, rows open again
};

inline constexpr std::string_view kPolicyItem = "policy";
inline constexpr std::string_view kAclItem = "acl";  // as ObjectAttributes::acl
inline constexpr std::string_view kOwnershipItem = "ownershipControls";
inline constexpr std::string_view kPublicAccessItem = "publicAccessBlock";
// What new objects are encrypted with that come without a wish of their own.
inline constexpr std::string_view kEncryptionItem = "encryption";
inline constexpr std::string_view kLifecycleItem = "lifecycle";  // see lifecycle/rules.h
inline constexpr std::string_view kVersioningItem = "versioning";
inline constexpr std::string_view kVersioningEnabled = "Enabled";
inline constexpr std::string_view kVersioningSuspended = "Suspended";
// Until when changes are recorded (shard/feed/types.h): feed_setting().
inline constexpr std::string_view kFeedItem = "feed";
std::string feed_setting(WallTime until);
// When nothing is set: the beginning of time.
WallTime feed_until(std::string_view setting);
// "Enabled", or with a default retention "Enabled GOVERNANCE 30 Days". Needs versions, and stays.
inline constexpr std::string_view kObjectLockItem = "object-lock";
Retention retention_in(std::string_view setting);

// The record in catalogue shard 0.
struct BucketRecord {
  std::string name;
  uint64_t incarnation = 0;  // index of the create entry in shard 0
  uint32_t partitions = 1;
  uint64_t epoch = 0;
  BucketState state = BucketState::kCreating;
  WallTime created{};
  uint64_t owner = 0;  // a user's id; 0: root. The same for the whole of an incarnation
  // What was set of the bucket, by name: "versioning", "policy", ... Each change is a new epoch.
  Pairs configuration = {};
  // Not encoded. The site's epoch that a router knew before it got this: see Command::site_epoch.
  uint64_t site_epoch = 0;

  // Empty: it is not set.
  std::string_view setting(std::string_view item) const {
    for (const auto& [each, value] : configuration) {
      if (each == item) return value;
    }
    return {};
  }
  Versioning versioning() const {
    const std::string_view set = setting(kVersioningItem);
    if (set.empty()) return Versioning::kNever;
    return set == kVersioningEnabled ? Versioning::kEnabled : Versioning::kSuspended;
  }
};

// How many records there are of one owner, in whatever state: it changes with their birth and
// death.
struct BucketCount {
  uint64_t buckets = 0;
};

enum class RowState : uint8_t { kOpen = 1, kClosed = 2, kTombstone = 3 };

// What a partition holds of a bucket (shard/buckets/usage.h).
struct Usage {
  uint64_t objects = 0;
  uint64_t bytes = 0;
  uint64_t since = 0;    // changes count from this entry on; 0: they do not
  bool partial = false;  // objects of before that entry are still to be added
  bool operator==(const Usage&) const = default;

  bool complete() const { return since != 0 && !partial; }
};

// Who has asked for a change, and how.
struct Author {
  enum class Means : uint8_t {
    kRequest = 0,
    kCopy = 1,
    kForm = 2,     // a browser's
    kUpload = 3,   // that has come in parts
    kRule = 4,     // a lifecycle rule of the bucket
    kExpiry = 5,   // its time to live was over
    kReplica = 6,  // a delete by the bucket replication of another cluster
  };
  std::string user;  // its name; empty: not known
  Means means = Means::kRequest;
  std::string address = {};  // of the client; empty: not known
  bool operator==(const Author&) const = default;
};

// What a partition keeps of the changes of a bucket: see shard/feed/types.h.
struct FeedState {
  WallTime until{};    // changes are recorded until then, by LogTime::instant
  uint64_t since = 0;  // what entries after this one have changed can be read
  uint64_t bytes = 0;  // of the events
  bool operator==(const FeedState&) const = default;

  bool records(WallTime instant) const { return until > instant; }
};

// What every write must know about the consumers of a partition: see shard/consumers/types.h.
struct CaptureState {
  bool consumed = false;   // there are consumers, so changes are recorded and numbered
  uint64_t count = 0;      // Event::serial of the latest event
  bool backed_up = false;  // one of the consumers is a backup (shard/backups/types.h)
  uint64_t saved = 0;      // the lowest Consumer::saved of the backups
  std::vector<std::string> destinations = {};  // the remotes of bucket replication
  bool operator==(const CaptureState&) const = default;
};

// A partition's copy, checked by every put.
struct BucketRow {
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  RowState state = RowState::kOpen;
  Usage usage = {};
  Versioning versioning = Versioning::kNever;
  Retention retention = {};
  FeedState feed = {};
  CaptureState capture = {};
  bool indexed = false;  // it has indexes (shard/indexes/types.h)
  // Added to the version of an entry to give the rank of a new version. Versions that were restored
  // from a backup keep the ids of another log, and new ones must rank above them.
  uint64_t rank_offset = 0;
  // What quotas count besides `usage`: noncurrent versions, and unfinished uploads with their parts.
  Usage retained = {};
  // The metadata of both (shard/buckets/metadata_size.h). Only its bytes are counted.
  Usage metadata = {};
  bool operator==(const BucketRow&) const = default;

  bool records(WallTime instant) const { return capture.consumed || feed.records(instant); }
};

// In lists of versions, besides what all items have.
struct ListedVersion {
  uint64_t id = 0;      // as ObjectRecord::id
  uint64_t rank = 0;    // versions of a key come in descending order of it
  bool marker = false;  // a delete marker
  bool latest = false;
  bool operator==(const ListedVersion&) const = default;
};

// One item of a partition's ordered listing. Its texts lie in the arena of the list that it came
// with: allocating and freeing them took a fifth of the time of a listing.
struct ListedKey {
  std::string_view key;
  bool common_prefix = false;  // `key` is a prefix up to and with the delimiter
  uint64_t size = 0;
  uint64_t version = 0;
  WallTime modified{};
  std::string_view etag;
  std::string_view storage_class;  // empty: STANDARD
  std::optional<ListedVersion> of = {};
  std::optional<uint64_t> owner = {};  // as ObjectAttributes::owner
  // The name of the object's first checksum, followed by "-" if it is a checksum of the parts'
  // checksums. Empty if the object has no checksum.
  std::string_view checksum = {};
  WallTime replaced{};              // as KeptVersion::replaced
  std::string_view source_id = {};  // as in ObjectRecord; only with `of`
  bool source_date = false;
  uint64_t created = 0;         // as in ObjectRecord
  std::string_view value = {};  // in a list with values; not in the answers of shards
  // Of a version in a tier, in a list with ListPartition::restores.
  WallTime restored_until{};
  bool restoring = false;  // some of its bytes are still to be fetched
  bool in_tier = false;    // `storage_class` names its tier, and is not just a client's wish

  bool has_value() const { return value.size() == size; }
};

}  // namespace drumlin::shard
