// Requests about objects that do not fit one message: large bodies and multipart uploads.
//
// A large body starts as a draft: it is begun, written chunk by chunk, then attached to an object
// or a part. A front that begins a draft must send EndBody, whatever the outcome. Drafts of a
// failed node are removed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/blob.h"
#include "shard/large/types.h"
#include "store/objects.h"

namespace drumlin::store {

// Identifies a draft. Its state stays in the store.
struct Draft {
  uint32_t shard = 0;
  uint64_t body = 0;
  auto operator<=>(const Draft&) const = default;
};

struct BegunBody {
  Draft draft;
  uint32_t chunk_bytes = 0;  // of each chunk but the last
  std::string seal = {};     // if it is encrypted: shard::ObjectAttributes::seal
};
struct BeginBody {
  using Answer = BegunBody;
  std::string bucket;
  std::string key;
  uint32_t part = 0;  // of an upload; 0: of none
  encryption::EncryptionRequest encryption = {};
  // The object's seal, if other parts have begun. Then only the SSE-C key of `encryption` is used.
  std::optional<std::string> seal = {};
  uint64_t size = 0;     // if it is known: a body that exceeds a quota is refused before it is sent
  bool appends = false;  // it is for an Append
};

// Stores a chunk, numbered from 0, on a majority. Several may be in flight. After an error the
// draft is unusable.
struct StoreChunk {
  using Answer = Done;
  Draft draft;
  uint32_t number = 0;
  Blob bytes;
};

// Makes all chunks durable on a majority. Required before the draft is attached.
struct FinishBody {
  using Answer = Done;
  Draft draft;
};

// A notice. Drops the draft unless an object or a part owns it.
struct EndBody {
  Draft draft;
};

// Bytes of a part of an object (GotObject::parts), starting at `first`: at least one, at most
// `count`, which must not be 0. kNotFound: it is deleted, and GotObject::pin was overridden.
struct ReadBody {
  using Answer = Blob;
  uint32_t shard = 0;
  shard::ObjectPart part;
  uint64_t first = 0;
  uint64_t count = 0;
  std::string data_key = {};  // GotObject::data_key
};
// The prefix of that range that lies in one chunk. REQUIRES: the part is not encrypted.
inline ReadCached in_first_chunk(uint32_t shard, const shard::ObjectPart& part, uint64_t first,
                                 uint64_t count) {
  const auto number = static_cast<uint32_t>(first / part.chunk_bytes);
  const uint64_t within = first % part.chunk_bytes;
  return {{shard, bodies::BodyKey::kChunks, part.body, number},
          within,
          std::min({count, part.chunk_bytes - within, part.size - first})};
}

// As PutObject, with a finished draft. With `Draft{}`, for a body that a quota has refused, it only
// gets the answer to an earlier attempt, or else kNoSpace.
struct PutLarge {
  using Answer = Written;
  std::string bucket;
  std::string key;
  shard::ObjectAttributes attributes;
  Draft draft;
  WriteTerms terms;
};

// Adds a finished draft to the end of an object, or creates the object: see shard::Append.
// kWrongOffset, kTooManyParts, kNothingToMatch; kChanged: the object is not `onto`; kKept: the
// bucket encrypts new bytes, and the object is not encrypted. kUnsupported: not all nodes support
// it. Without a draft it only gets the refusal, or the answer to an earlier attempt.
struct Append {
  using Answer = Written;
  std::string bucket;
  std::string key;
  shard::ObjectAttributes attributes;
  std::optional<Draft> draft;
  WriteTerms terms;
  uint64_t offset = 0;
  std::optional<shard::BodyId> onto = {};
};

// Replaces the object's attributes if it still has that version; else kChanged. kKept.
struct ReplaceMetadata {
  using Answer = Written;
  std::string bucket;
  std::string key;
  shard::ObjectAttributes attributes;
  uint64_t version = 0;
  WriteTerms terms;
  std::string seal = {};  // of that version
};

struct BegunUpload {
  uint64_t upload = 0;
  std::string seal = {};                        // if it is encrypted: shard::ObjectAttributes::seal
  std::optional<lifecycle::Expiry> abort = {};  // if a rule says so
};
struct BeginUpload {
  using Answer = BegunUpload;
  std::string bucket;
  std::string key;
  shard::ObjectAttributes attributes;
  std::string checksum;  // stored with the upload, for the caller
  encryption::EncryptionRequest encryption = {};
};

// kNoUpload. A draft without chunks is an empty part.
struct PutPart {
  using Answer = Written;
  std::string bucket;
  std::string key;
  uint64_t upload = 0;
  uint32_t number = 0;
  std::string etag;
  shard::Pairs checksums;
  Draft draft;
};

// kNoUpload; kChanged: a part differs from the one that was named. Only the etag and checksums of
// `attributes` are used.
struct CompleteUpload {
  using Answer = Written;
  std::string bucket;
  std::string key;
  uint64_t upload = 0;
  std::vector<shard::ChosenPart> parts;
  shard::ObjectAttributes attributes;
  WriteTerms terms;
};

// kNoUpload.
struct AbortUpload {
  using Answer = Written;
  std::string bucket;
  std::string key;
  uint64_t upload = 0;
};

struct PartListing {
  bool found = false;  // the upload
  shard::Upload upload;
  std::vector<shard::Part> parts;  // by number
  bool truncated = false;
  uint64_t owner = 0;                           // of the bucket
  std::optional<lifecycle::Expiry> abort = {};  // as BegunUpload::abort
};
struct ListParts {
  using Answer = PartListing;
  std::string bucket;
  std::string key;
  uint64_t upload = 0;
  uint32_t after = 0;
  uint32_t limit = 0;  // 0: is there such an upload?
};

struct UploadListing {
  struct Item {
    std::string key;
    bool common_prefix = false;
    uint64_t upload = 0;
    WallTime begun{};
    std::string storage_class;           // empty: STANDARD
    std::optional<uint64_t> owner = {};  // as shard::ObjectAttributes::owner
    std::string checksum = {};           // as shard::Upload::checksum
  };
  std::vector<Item> items;  // by key, then by age
  bool truncated = false;
  uint64_t owner = 0;  // of the bucket
};
struct ListUploads {
  using Answer = UploadListing;
  std::string bucket;
  std::string prefix;
  std::string delimiter;
  std::string after;          // keys (and common prefixes) greater than this,
  uint64_t after_upload = 0;  // and, if it is not 0, later uploads of that very key
  size_t limit = 1000;
};

}  // namespace drumlin::store
