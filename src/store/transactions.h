// Requests about several objects at once, in any buckets and namespaces. Bodies in a request must
// fit one message each; larger ones are drafts, or are copied from existing objects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "shard/txn/types.h"
#include "store/call.h"
#include "store/objects.h"
#include "store/ranges.h"
#include "store/transaction_steps.h"
#include "store/uploads.h"

namespace drumlin::store {

// A finished draft as the body of an object, or as one of its parts: see shard::LargePiece.
struct LargePiece {
  uint32_t number = 0;
  shard::Pairs checksums;
  std::optional<Draft> draft;  // nullopt: no bytes
};

struct Operation {
  using Kind = shard::Operation::Kind;
  // Where the bytes, parts and attributes of a new object come from.
  struct Source {
    std::string bucket;
    std::string key;
    uint64_t version = 0;  // the required version; 0: any
    bool moves = false;    // the source is deleted; in a bucket the object keeps its date
  };
  Kind kind = Kind::kCheck;
  std::string bucket;
  std::string key;
  shard::Precondition when;
  shard::ObjectAttributes attributes;  // kPut, kDescribe
  Blob body;                           // kPut has one of `body`, `large` and `from`
  std::vector<LargePiece> large = {};
  std::optional<Source> from = std::nullopt;
  // With a source, and for kDescribe, `attributes` overrides the object's headers of the same name.
  // If this is set, it also replaces all metadata.
  bool replaces_metadata = false;
  std::optional<WallTime> modified = std::nullopt;  // kPut: the object's date, if it is older
  encryption::EncryptionRequest encryption = {};    // kPut
  bool from_other_bucket = false;  // kPut: it is moved, but gets a new owner, as a copy does
  std::string add = {};            // kPut of a value, instead of `body`: shard::Addition::amount

  // False for a move within a bucket and for kDescribe: the object keeps its owner and ACL.
  bool adds_object() const { return kind == Kind::kPut && (!modified || from_other_bucket); }
  bool brings_tags() const { return adds_object() && !attributes.tags.empty(); }
};

// Copies and indexed fields make a command larger than its request. It becomes one entry of a log,
// which must fit into a frame between nodes (64 MiB).
inline constexpr size_t kMaxWrittenBytes = 48u << 20;
Status writes_too_much();

struct Transacted {
  // kOk: all was done. kFailedPrecondition: nothing was, as `results` say.
  Code outcome = Code::kOk;
  // One per operation. A refused one has kFailedPrecondition, or kNotFound if its condition
  // required an object, and the current version. Others may then be `skipped`.
  std::vector<shard::OperationResult> results;
  std::vector<TransactionStep> steps;  // in the order of their answers, if they were asked for
  std::string note = {};               // under a name: Transact::note of the first transaction
  size_t indexed_bytes = 0;  // RunBatch::only_check: what indexes would take from the values
  std::vector<RangeResult> ranges = {};  // one for each of Transact::ranges
};

// Applies all operations or none. No reader sees only some, and all conditions hold at the same
// moment. A key may be written once, and also checked. If the source of an operation is missing or
// has another version than required, the operation's result reports the current one. kAborted: a
// bucket is being deleted; kUnavailable: nothing was done.
//
// `name`: the client's name for the transaction, if any. For some minutes every transaction with
// the same name gets the answer of the first, whatever its operations are. Callers compare `note`
// to detect a different transaction. Whoever gets that answer needs the permissions for it now.
struct Transact {
  using Answer = Transacted;
  std::vector<Operation> operations;
  shard::RequestDigest name = {};
  bool explain = false;   // the answer has the steps, and comes after the last of them
  std::string note = {};  // is kept with the answer under the name
  // The number of operations at the end that validate the caller's reads. If one fails, no answer
  // is stored under the name, so that the caller can read again and retry.
  size_t read_checks = 0;
  // Ranges are locked and then read, as they are before the writes. kTooLarge: deletions have more
  // than kMaxRangeKeys keys.
  std::vector<RangeOperation> ranges = {};
  // If not OK, nothing is done: the answer is the one that the name has already, or else this.
  Status refusal = {};
  // kUnsupported if a node is below this feature level, and so would misread the note.
  uint32_t note_level = 0;
};

// Stores a text under a name for some minutes, unless the name already has one. Returns the stored
// text. An empty text only reads. There is no access check, so the name must be derived from the
// user. It must not be the name of a transaction.
struct Remember {
  using Answer = Blob;
  shard::RequestDigest name;
  std::string text;
};

// The state of the transaction with that name. There is no access check.
struct FoundTransaction {
  enum class State : uint8_t { kUnknown, kPending, kEnded };
  State state = State::kUnknown;
  Transacted transacted;  // kEnded
};
struct FindTransaction {
  using Answer = FoundTransaction;
  shard::RequestDigest name;
};

// Applies operations independently, each with its own result; those of one shard in order. A shard
// that does not answer fails the whole request, with kOutcomeUnknown if other shards have applied
// their part. A retry with the same `request` applies only the rest.
struct RunBatch {
  using Answer = Transacted;
  std::vector<Operation> operations;
  shard::RequestDigest request = {};  // of the client's id and these operations
  bool only_check = false;            // only check that the buckets exist, and access
};

struct GotObjects {
  // `found`, `version`, `object`, and `body` or `body_left_out`.
  std::vector<GotObject> objects;
};
// Reads each object as GetObject does; the reads are not one snapshot. Large bodies are left out.
struct GetObjects {
  using Answer = GotObjects;
  struct Name {
    std::string bucket;
    std::string key;
  };
  std::vector<Name> names;
  bool with_bodies = true;
  bool locked = false;  // as in shard::ListPartition
};

// The permissions needed for one operation of a multi-object request, or for reading one object:
// the same as for a single request.
auth::Access access_of(const Operation& operation, const auth::Access& of_all);
auth::Access reading(std::string_view bucket, const auth::Access& of_all);

}  // namespace drumlin::store
