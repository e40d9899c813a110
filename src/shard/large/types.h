// Large bodies and uploads in parts: what the shard knows of bytes that do not ride in its log.
//
// Such bytes come in chunks, which lie with the replicas of the shard (replica/chunks/chunks.h) before an
// entry says whose they are. What is here is the state that says which there are:
//
//   BeginBody --> draft --+--> PutLarge, PutPart --> body --> gone, with its object or part
//                         +--> DropBody          --> gone
//
// A body's number says which entry began it, so it is never used twice: one whose entry is applied,
// and which is neither a draft nor a body, is gone for good. What can be deleted is decided
// without a clock.
//
// An upload is an object that comes in parts, each a large body. Its number is the index of its
// BeginUpload, and from feature level 10 on has the shard's number in the upper bits.
//
// An append adds one part: the new list of parts has only that one, and refers to the object's
// former body for the rest. A kept version or a backup may still own the former body
// too, so its owners are counted. A body is deleted with its last owner.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "shard/types.h"

namespace drumlin::shard {

inline constexpr uint64_t kSealTagBytes = 16;
inline constexpr uint32_t kMaxParts = 10'000;  // their numbers are 1 to this

inline constexpr int kUploadIndexBits = 48;
// The lower bits of the version of the entry that began the upload.
inline uint64_t index_of_upload(uint64_t upload) {
  return upload & ((uint64_t{1} << kUploadIndexBits) - 1);
}

// Of the body that this entry begins: its index, then the lower 16 bits of its term. Logs that lose
// their ends (wal::SyncPolicy) use an index again, though never in the same term, and chunks of the
// former body may lie there still.
uint64_t body_number(LogIndex begun, Term term);
LogIndex begun_at(uint64_t body);
LogIndex entry_that_made(const BodyId& body);
std::string body_name(uint64_t body);  // for people: "<index>.<term>"
std::optional<uint64_t> parse_body_name(std::string_view name);

// Where the fragments of a coded body are (shard/coding/types.h).
struct Coding {
  uint64_t attempt = 0;  // 0: the body is not coded, and each replica has a whole copy
  uint64_t set = 0;
  std::vector<uint32_t> crcs;  // crc32c of each cell, fragment by fragment
  bool operator==(const Coding&) const = default;
};

struct LargeBody {
  uint64_t number = 0;  // 0: an empty one, which has no chunks
  uint64_t size = 0;
  uint32_t chunk_bytes = 0;    // of each chunk but the last
  std::vector<uint32_t> crcs;  // crc32c of each chunk
  Coding coding = {};
  bool operator==(const LargeBody&) const = default;

  bool coded() const { return coding.attempt != 0; }
  uint64_t size_of_chunk(uint32_t n) const {
    return n + 1 < crcs.size() ? chunk_bytes : size - (uint64_t{n} * chunk_bytes);
  }
  // Has it as many chunks as it should?
  bool sound() const;
  // What clients see of `size`. The chunks of an encrypted object end with a tag each.
  uint64_t clear_size(bool sealed) const {
    return sealed ? size - crcs.size() * kSealTagBytes : size;
  }
};

// One of those that an object consists of.
struct ObjectPart {
  uint32_t number = 0;  // of the part that it was; 0: the object came in one piece
  uint64_t body = 0;
  uint64_t size = 0;         // that clients see
  uint32_t chunk_bytes = 0;  // as stored
  Pairs checksums;
  // Of an encrypted part: the number that its nonces were made of, if that is not `body`. A part
  // from a backup keeps that of its original, and an appended one has a random number.
  uint64_t sealed_as = 0;
  // Of an appended part: content_of() the object that it was appended to; 0: unknown. It tells a
  // standby which of its own objects has exactly the bytes before this part.
  uint64_t onto = 0;
  bool operator==(const ObjectPart&) const = default;

  uint64_t nonce() const { return sealed_as != 0 ? sealed_as : body; }
};

// Stored.
struct ObjectParts {
  // Leads to a body further down the chain of `previous`, so that a reader finds an offset in a
  // number of steps that is logarithmic in the appends. See shortcut_after() in parts.h.
  struct Shortcut {
    BodyId body;
    uint32_t steps = 1;  // along `previous`
    uint64_t bytes = 0;  // in the lists that it passes over
    bool operator==(const Shortcut&) const = default;
    void fields(auto& a) { a(body, steps, bytes); }
  };

  std::vector<ObjectPart> parts;
  std::optional<BodyId> previous = {};  // the body whose parts come before these; never inline
  uint32_t earlier = 0;                 // how many parts that has
  std::optional<Shortcut> shortcut = {};

  uint32_t count() const { return earlier + static_cast<uint32_t>(parts.size()); }
};
// Only a body with several owners has this row. Lists that refer to it count as owners.
struct SharedBody {
  // A version that belongs in a tier, but must leave these parts here while others share them.
  struct Waiting {
    std::string bucket;
    uint64_t incarnation = 0;
    std::string key;
    uint64_t id = 0;
    bool operator==(const Waiting&) const = default;
    void fields(auto& a) { a(bucket, incarnation, key, id); }
  };
  uint32_t owners = 0;
  std::vector<Waiting> waiting = {};
};
struct Draft {
  uint64_t node = 0;  // whose client sends it; the draft is abandoned if the node restarts
  uint64_t boot = 0;
  WallTime begun{};
};
struct Upload {
  std::string bucket;
  ObjectAttributes attributes;  // of the object to be; etag and checksums come at its end
  std::string checksum;         // what the API wants to know of those of the parts
  WallTime begun{};
};
struct Part {
  uint32_t number = 0;
  std::string etag;
  Pairs checksums;
  uint64_t body = 0;
  uint64_t size = 0;         // that clients see
  uint32_t chunk_bytes = 0;  // as stored
  WallTime modified{};
};

// Commands on a bucket that the sender knows as (incarnation, epoch).
struct BeginBody {
  static constexpr CommandTraits kTraits{"BeginBody",      kFirstRelease,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  uint64_t node = 0;
  uint64_t boot = 0;
};
// If it is still a draft; else nothing.
struct DropBody {
  static constexpr CommandTraits kTraits{"DropBody",      kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t number = 0;
};
struct BeginUpload {
  static constexpr CommandTraits kTraits{"BeginUpload",    kFirstRelease,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  ObjectAttributes attributes;
  std::string checksum;
};
// kNoUpload, kNoBody. Takes the place of an earlier part of that number.
struct PutPart {
  static constexpr CommandTraits kTraits{"PutPart",        kFirstRelease,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNamed};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  uint64_t upload = 0;
  uint32_t part = 0;
  std::string etag;
  Pairs checksums;
  LargeBody body;
  bool encrypted = false;  // not encoded: for the sender's quotas
};
// kNoUpload, kStaleBucket. All that it has is gone. With the epoch 0 it works on what a bucket that
// is gone has left, too.
struct AbortUpload {
  static constexpr CommandTraits kTraits{"AbortUpload",   kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  uint64_t upload = 0;
};
struct ChosenPart {
  uint32_t number = 0;
  uint64_t body = 0;  // as it was when the sender looked
};

// Queries. As ListPartition.
struct ListUploads {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string prefix;
  std::string after;          // keys greater than this,
  uint64_t after_upload = 0;  // and, if it is not 0, later uploads of that very key
  uint32_t limit = 1000;
};
struct ListedUpload {
  std::string key;
  uint64_t upload = 0;
  WallTime begun{};
  std::string storage_class;           // empty: STANDARD
  std::optional<uint64_t> owner = {};  // as ObjectAttributes::owner
  std::string checksum = {};           // as Upload::checksum
};
struct ListUploadsReply {
  Code code = Code::kOk;
  Detail detail = Detail::kNone;
  std::vector<ListedUpload> items;  // by key, then by number
  bool more = false;
};
struct ListParts {
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  uint64_t upload = 0;
  uint32_t after = 0;
  uint32_t limit = 1000;
};
struct ListPartsReply {
  Code code = Code::kOk;  // kNotFound: no such upload
  Detail detail = Detail::kNone;
  Upload upload;
  std::vector<Part> parts;  // by number
  bool more = false;
};

// What may be left over, for the leader to look after.
struct Leftovers {
  struct OpenDraft {
    uint64_t number = 0;
    Draft draft;
  };
  std::vector<OpenDraft> drafts;
  std::vector<AbortUpload> uploads;  // of buckets that are gone
};

}  // namespace drumlin::shard
