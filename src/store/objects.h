// Requests about buckets, and about objects that fit one message. Each names its answer. Common
// errors are in store/store.h.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/byte_range.h"
#include "bodies/keys/piece_key.h"
#include "encryption/api/encryption.h"
#include "lifecycle/rules.h"
#include "shard/large/types.h"
#include "shard/query.h"
#include "shard/replication/rules.h"
#include "shard/types.h"
#include "store/call.h"

namespace drumlin::store {

// OK if the caller may use the bucket according to this node's cache, so that a front can refuse
// early. kNotFound, kPermissionDenied (only after the catalogue was asked).
struct CheckBucket {
  using Answer = Done;
  std::string bucket;
  std::string key;  // of the object, if there is one
  // For a new object. kFailedPrecondition: the bucket has ACLs disabled; kPermissionDenied: it
  // blocks public ACLs.
  std::string acl = {};
  // Judges by the present record, and refuses if the answer depends on the object.
  bool conclusive = false;
};

// kAlreadyExists: it exists (ACTIVE) and is the caller's; kFailedPrecondition: another user owns
// it. kAborted: a delete of that name is in progress. kPermissionDenied: the user has been deleted.
// kTooLarge: the user has reached the bucket limit. kUnsupported: it is a namespace
// (shard/buckets/namespaces.h), and not all nodes support these.
struct CreateBucket {
  using Answer = Done;
  std::string bucket;
  // The number of shards for its keys. 0: 16, or all if there are fewer. kInvalidArgument: the
  // cluster has too few.
  uint32_t partitions = 0;
  // Also kAlreadyExists if it only completes the creation that another request has begun.
  bool only_new = false;
  // Items as Configure sets them; no request sees the bucket without them. kUnsupported: not all
  // nodes can do that. kAlreadyExists: also if it completes a creation that has other settings.
  shard::Pairs settings = {};
};

// kNotFound; kFailedPrecondition: not empty; kAborted: a concurrent change.
struct DeleteBucket {
  using Answer = Done;
  std::string bucket;
};

struct GetBucket {
  using Answer = shard::BucketRecord;
  std::string bucket;
};

// Sets an item of the bucket's configuration, or removes it (empty value). After the answer no
// request uses the old value. Errors as GetBucket's, and kFailedPrecondition: object lock requires
// versioning, and neither can be undone; kAborted: a concurrent change; kUnsupported: not all nodes
// support the item.
struct Configure {
  using Answer = shard::BucketRecord;
  std::string bucket;
  std::string item;
  std::string value;
  // Incarnation and epoch of the record that the value was checked against. kAborted: the bucket
  // has changed since.
  std::optional<std::pair<uint64_t, uint64_t>> checked_against = {};
  bool needs_notices = false;  // it asks for events that only feature level shard::kNotices records
};

// Each bucket as it was at some moment of the call; a long list is not a snapshot.
struct BucketListing {
  std::vector<shard::BucketRecord> buckets;  // ascending by name
  bool truncated = false;
};
// The buckets that the caller may list.
struct ListBuckets {
  using Answer = BucketListing;
  std::string prefix;
  std::string after;    // names strictly greater than this
  size_t limit = 1000;  // may be 0
  // True: only namespaces, by the names of their buckets. False: only S3 buckets.
  bool namespaces = false;
};

struct BucketUsage {
  shard::BucketRecord bucket;
  uint64_t objects = 0;
  uint64_t bytes = 0;  // of the objects as clients see them, without incomplete uploads
  // Noncurrent versions and incomplete uploads.
  uint64_t retained_objects = 0;
  uint64_t retained_bytes = 0;
  uint64_t metadata_bytes = 0;  // of all these, and of delete markers
};
struct UsageListing {
  std::vector<BucketUsage> buckets;  // ascending by name
  bool truncated = false;
  // False: objects from before the last upgrade are still being counted, so the figures are lower
  // bounds.
  bool counted = true;
  bool counts_retained = true;  // the same for what the buckets retain
};
// A bucket that uses only a part of a grown cluster.
struct NarrowBucket {
  std::string name;
  uint32_t partitions = 0;
  uint32_t wanted = 0;
};

// ListBuckets, with what each bucket holds. kUnsupported: not all nodes run a release that counts.
struct ListUsage {
  using Answer = UsageListing;
  ListBuckets buckets;
};

// Optional parts of a write of an object.
struct WriteTerms {
  shard::Precondition when;
  // The client's id of the request: for some minutes a retry with it gets the first answer
  // (shard/deduplication/outcomes.h).
  shard::RequestDigest request;
  shard::Author::Means means = shard::Author::Means::kRequest;
  // For an import; the front has authorized it. kUnsupported: not all nodes support it.
  shard::SourceVersion source = {};
};

struct Written {
  enum class Outcome : uint8_t {
    kDone,
    kConditionFailed,
    kNothingToMatch,  // the condition requires an object, and there is none
    kNoUpload,        // the upload has ended, or never existed
    kChanged,         // the version or part differs from what the caller read
    kKept,            // the bucket keeps the version, or encrypts differently: copy it
    kRetained,        // an object lock forbids it
    kWrongOffset,     // these two: see Append
    kTooManyParts,
  };
  Outcome outcome = Outcome::kDone;
  // The version of the write. If it was refused: of the existing object, else of the last delete in
  // its shard.
  uint64_t version = 0;
  std::optional<shard::NamedVersion> named = {};  // if the bucket has versions
  std::string seal = {};  // of a new object that is encrypted: shard::ObjectAttributes::seal
  std::optional<lifecycle::Expiry> expiry = {};  // of the new object
  std::string etag = {};                         // of the object after an Append
};

// kNotFound: no such bucket. kAborted: the bucket is being deleted.
struct PutObject {
  using Answer = Written;
  std::string bucket;
  std::string key;
  shard::ObjectAttributes attributes;
  Blob body;
  WriteTerms terms;
  encryption::EncryptionRequest encryption = {};
};

// Keeps a large body readable for as long as a copy of this exists, also if its object is deleted.
using Pin = std::shared_ptr<const void>;

struct GotObject {
  bool found = false;
  uint64_t version = 0;  // of the object; if not found, of the last delete in its shard (0: none)
  shard::ObjectRecord object;
  // If the body was asked for: bytes [first, first + body.size()) of it. `unsatisfiable`: the range
  // begins past the end.
  bool unsatisfiable = false;
  uint64_t first = 0;
  Blob body;
  // The body exceeds max_body, or is a large body. The other fields are set as usual.
  bool body_left_out = false;
  // For ReadCached, if it was left out for its size, is not encrypted, and this node answered.
  std::optional<bodies::BodyKey> body_here = {};
  // For a requested large body: the parts that hold the range, after one without a body that stands
  // for all earlier bytes. Without a range: all parts, with their checksums. See ReadBody.
  uint32_t shard = 0;
  std::vector<shard::ObjectPart> parts;
  Pin pin = {};  // keep it while reading `parts`
  // If the bucket has versions: the one that was found. A delete marker is not `found`, but has a
  // date.
  std::optional<shard::NamedVersion> named = {};
  std::optional<WallTime> marked = {};
  uint64_t bucket_owner = 0;
  // The object uses SSE-C and the request lacks its key: only the body is missing.
  bool locked = false;
  std::string data_key = {};  // of an encrypted object with `parts`, for ReadBody
  std::optional<lifecycle::Expiry> expiry = {};  // of the current object, if a rule applies
  shard::CopyStatus replication = shard::CopyStatus::kUncovered;
  // Of a version in a tier.
  enum class LocalCopy : uint8_t { kNone, kComing, kThere };
  LocalCopy restored = LocalCopy::kNone;
  bool needs_restore = false;  // clients may not read its bytes now
};
// kNotFound: no such bucket; a missing object is OK with found = false. kFailedPrecondition: the
// object is encrypted, and the node's key ring lacks the key. At most max_body bytes of the body
// are read: the whole requested range, or nothing.
struct GetObject {
  using Answer = GotObject;
  std::string bucket;
  std::string key;
  bool with_body = false;
  ByteRange range = {};
  uint64_t max_body = 0;
  std::optional<uint64_t> id = {};  // of a version: shard::ObjectRecord::id
  std::string customer_key = {};    // encryption::EncryptionRequest::customer_key
  bool only_parts = false;          // `with_body` only lists the parts, which needs no key
};

// Answers with `named` alone, if the key has a version with this shard::ObjectRecord::source_id. It
// is not authorized: the request that uses the id is. kNotFound: no such bucket.
struct FindSourceId {
  using Answer = GotObject;
  std::string bucket;
  std::string key;
  std::string source_id;
};

// Bytes [first, first + count) of a body or chunk, if this node has them in its caches. They are
// read and verified on the caller's reactor, without yielding (decision 42). The bytes of a key
// never change, so no shard is asked. kWouldBlock, also if they are missing or damaged: use
// GetObject or ReadBody, which wait for the disk and know what to do about errors.
struct ReadCached {
  using Answer = Blob;
  bodies::BodyKey body;
  uint64_t first = 0;
  uint64_t count = 0;
};

// Idempotent without a condition. Errors as PutObject's.
struct DeleteObject {
  using Answer = Written;
  std::string bucket;
  std::string key;
  WriteTerms terms;
  std::optional<uint64_t> id = {};  // deletes that version permanently
  bool bypasses = false;            // the caller may bypass governance retention
};

// Replaces all tags. kNothingToMatch: there is no such object. Errors as PutObject's, and
// kUnsupported: not all nodes run a release that has tags.
struct SetTags {
  using Answer = Written;
  std::string bucket;
  std::string key;
  shard::Pairs tags;
  std::optional<uint64_t> id = {};  // of that version
};

// Changes the retention, or the legal hold, of an object or version. kNothingToMatch, kRetained.
struct SetLock {
  using Answer = Written;
  std::string bucket;
  std::string key;
  std::optional<uint64_t> id = {};
  bool of_hold = false;
  shard::ObjectLock lock;
  bool bypasses = false;
};

// Replaces the ACL of an object that the caller has read. kChanged: its version has changed since.
// kNothingToMatch. Errors about the ACL are as CheckBucket's.
struct SetAcl {
  using Answer = Written;
  std::string bucket;
  std::string key;
  std::optional<uint64_t> id = {};
  std::string acl;
  shard::ObjectAttributes seen;
  uint64_t version = 0;
};

struct Listing {
  std::vector<shard::ListedKey> items;  // in the order of their keys' bytes
  bool truncated = false;
  uint64_t owner = 0;  // of the bucket
  Arena texts;         // of the items
  // Of a namespace: its incarnation, and the state of each partition that the items show.
  uint64_t incarnation = 0;
  std::vector<shard::ListedState> states = {};
};
struct ListObjects {
  using Answer = Listing;
  std::string bucket;
  std::string prefix;
  std::string delimiter;
  // Keys (and common prefixes) strictly greater than this, and, if it is a common prefix, than all
  // keys that begin with it.
  std::string after;
  bool after_is_prefix = false;
  size_t limit = 1000;
  // Lists all versions of each key, the latest first; may resume within the key `after`.
  std::optional<shard::ListPartition::Versions> versions = {};
  std::vector<shard::IndexRange> search = {};  // as shard::ListPartition::search

  // The rest is for namespaces.
  std::string before = {};  // these three: as in shard::ListPartition
  bool descending = false;
  bool locked = false;
  // If not 0, all items have their values, and the page ends after the one that exceeds this total.
  uint64_t value_bytes = 0;
  bool consistent = false;  // the page shows all partitions at one moment

  bool restores = false;  // of a bucket: as in shard::ListPartition
};

// The indexes of a bucket. An index is `ready` if it is ready in all partitions. Configure creates
// and deletes them.
struct ListIndexes {
  using Answer = shard::IndexList;
  std::string bucket;
};

}  // namespace drumlin::store
