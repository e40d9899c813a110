// Writes of several objects at once, and transactions over several shards.
//
// A Batch needs one entry. If several shards take part, each gets a Prepare: the shard evaluates
// the conditions, locks the keys and stores the writes, bodies included. Decide commits the writes
// in the anchor, and Finish in the other shards, or in all if the transaction is staged.
// txn/coordinator.h describes the protocol.
//
//   Prepare --> prepared --+--> Decide, Finish --> written, unlocked
//                          +--> Finish(abort)  --> unlocked
//
// An object gets the version of the entry that prepared it, so the client can be answered before
// the other shards have written. Its key is locked until then, so no other write gets a version in
// between.
//
// A transaction has the date of its last Prepare, however late a shard finishes it (decision 75).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "shard/features.h"
#include "shard/large/types.h"
#include "shard/types.h"
#include "txn/id.h"

namespace drumlin::shard {

// A draft that the operation turns into a large body of its object. A draft that the command has
// named before counts as gone: kNoBody.
struct LargePiece {
  uint32_t number = 0;  // of the part that it was; 0: the object came in one piece
  Pairs checksums;      // of the part
  LargeBody body;
  uint64_t sealed_as = 0;  // as ObjectPart::sealed_as
  bool operator==(const LargePiece&) const = default;
  void fields(auto& a) {
    a(number, checksums, body);
    a.added(1, sealed_as, kCapture);
  }
};

// A version from a backup, which keeps its id. The versions of a key are restored oldest first.
struct RestoredVersion {
  uint64_t rank = 0;  // also its id, unless it is the "null" version
  bool null = false;
  std::string source_id = {};  // these two: as in ObjectRecord
  bool source_date = false;
  std::vector<std::string> skipped_at = {};  // of a marker: remotes, see CopyReceipt::skipped
  bool operator==(const RestoredVersion&) const = default;
  void fields(auto& a) {
    a(rank, null);
    a.added(1, source_id, kImports);
    a.added(2, source_date, kImports);
    a.added(3, skipped_at, kRestoredSkips);
  }
};

// Makes a kPut add to the decimal number that the key has; an absent key counts as 0.
struct Addition {
  std::string amount;
  // The key's value at `known_version`, for a value that is stored apart from its record.
  uint64_t known_version = 0;
  std::string known = {};
  bool operator==(const Addition&) const = default;
  void fields(auto& a) { a(amount, known_version, known); }
};

struct Operation {
  enum class Kind : uint8_t {
    kCheck = 0,  // only the condition counts
    kPut = 1,
    kDelete = 2,
    kDescribe = 3,  // new attributes for an existing object; the body stays
  };
  Kind kind = Kind::kCheck;
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  Precondition when;
  ObjectAttributes attributes;         // kPut, kDescribe
  std::string_view body;               // kPut; not owned
  std::vector<LargePiece> large = {};  // kPut: instead of `body`
  // kPut: the object keeps this date. A value in a transaction only keeps the expiry that follows
  // from it, from level kDatedMoves on.
  std::optional<WallTime> modified = std::nullopt;
  // In a Batch: kPut, or kDelete for a delete marker. Does nothing if the key has that version.
  std::optional<RestoredVersion> restored = {};
  std::optional<Addition> add = {};  // kPut: instead of `body`
  // Only in a Prepare, instead of `key`. kCheck locks these keys, present or not, against writers.
  // kDelete locks them against all, and at the commit deletes those that the transaction does not
  // write. The coordinator reads the range under the lock, and so bounds that work.
  std::optional<KeyRange> range = {};
  // With `restored`: the parts of the present object, which must have this rank, precede `large`.
  std::optional<uint64_t> extends = {};
  void fields(auto& a) {
    a(kind, bucket, incarnation, epoch, key, when, attributes, body, large, modified);
    a.added(1, restored, kCapture);
    a.required(128, "add", add, kKeyPrimitives);
    a.required(129, "range", range, kKeyPrimitives);
    a.required(130, "appended parts", extends, kAppends);
  }
};

// The result of one operation.
struct OperationResult {
  Code code = Code::kOk;          // kFailedPrecondition and kNotFound with kCondition, kAborted
  Detail detail = Detail::kNone;  // also kRetained
  uint64_t version = 0;           // as Reply::version
  std::optional<NamedVersion> named = {};  // as Reply::named
  std::string sum = {};                    // of an Addition
  // Set only by coordinators: the transaction was refused before this operation's shard had voted.
  bool skipped = false;
  bool operator==(const OperationResult&) const = default;
  void fields(auto& a) {
    a(code, detail, version);
    a.added(1, named, kConfiguration);
    a.added(2, sum, kKeyPrimitives);
    a.added(3, skipped);
  }
};

// The answer that is stored under a client's request id. Shards treat it as opaque bytes.
struct NamedAnswer {
  std::vector<OperationResult> results;
  std::string note = {};    // of the sender; empty in answers from releases before level 11
  std::string ranges = {};  // store::encode() of the results of ranges
  void fields(auto& a) {
    a(results);
    a.added(1, note);
    a.added(2, ranges);
  }
};
std::string encode(const NamedAnswer& answer);
Result<NamedAnswer> decode_named_answer(std::string_view bytes);

// Several operations in one entry. With `together` they are atomic, and all conditions are
// evaluated before the first write; so a second write of a key is refused, with kInvalidArgument.
// Otherwise they run in order, each under its own condition.
struct Batch {
  // It grows unless it only deletes: see takes_space().
  static constexpr CommandTraits kTraits{"Batch",          kTransactions,      Locking::kOperations,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNamed};
  std::vector<Operation> operations;
  bool together = false;
  RequestDigest request;
  void fields(auto& a) {
    bool any_large = false;
    large_bodies(a, operations, any_large);
    a(operations, together, request);
  }
};

// This shard's part of a transaction. kConflict: a key is locked. kCondition: see the results. As
// in an atomic Batch, a key is written once. Only Decide or Finish ends a prepared transaction.
struct Prepare {
  static constexpr CommandTraits kTraits{"Prepare",        kTransactions,      Locking::kOperations,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNamed};
  txn::TransactionId id;
  // For the anchor: the other participants. For those: the anchor if `staged`, else none.
  std::vector<uint32_t> others;
  std::vector<Operation> operations;
  bool waits = false;     // for locked keys: only if the transaction takes its shards in order
  RequestDigest request;  // for the anchor: the client's request id. kAnswered
  bool staged = false;    // the transaction is committed once all participants have prepared
  std::vector<uint64_t> numbers = {};  // staged, for the anchor: of the Prepare of each in `others`
};

// The entry with which a shard has prepared a transaction.
struct PreparedAt {
  uint32_t shard = 0;
  uint64_t index = 0;
  bool operator==(const PreparedAt&) const = default;
  void fields(auto& a) { a(shard, index); }
};

// The date of a transaction, from those of two of its Prepares. A shard below kCommitTimes tells
// none, and would refuse a command that has one; then the transaction has none.
inline WallTime later_date(WallTime a, WallTime b) {
  return a == WallTime() || b == WallTime() ? WallTime() : std::max(a, b);
}

// Sent to the anchor. With `commit`, the coordinator has all votes. Without it, the sender asks for
// the outcome, and an undecided transaction is aborted. kOk: committed. kAborted: it will never
// commit. kNotFound: the anchor is not prepared, but its Prepare may still arrive. With `request`
// and `answer`, retries of that request get the answer from now on, with kAnswered; without
// `commit` its code is kFailedPrecondition. If the request has an answer already, that is the
// reply, and nothing changes.
//
// A staged transaction may be committed already, so a question does not abort it. The reply is then
// kStaged with the index of the Prepare, and any participant may be asked.
struct Decide {
  static constexpr CommandTraits kTraits{"Decide",        kTransactions,      Locking::kSelfManaged,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  txn::TransactionId id;
  bool commit = false;
  RequestDigest request;
  std::string answer;                     // returned to retries with the same `request`
  std::vector<PreparedAt> prepared = {};  // commit: by all participants
  bool withdraws = false;                 // without `commit`: aborts a staged transaction, too
  WallTime date = {};                     // commit: of the transaction, if it has one

  static Decide to_commit(txn::TransactionId id, std::vector<PreparedAt> prepared, WallTime date,
                          RequestDigest request = {}, std::string answer = {}) {
    return {id, true, request, std::move(answer), std::move(prepared), false, date};
  }
  static Decide to_ask(txn::TransactionId id) { return {id, false, {}, {}}; }
  static Decide to_withdraw(txn::TransactionId id, std::vector<PreparedAt> prepared = {}) {
    return {id, false, {}, {}, std::move(prepared), true};
  }
  // Stores the answer under the name, without any transaction.
  static Decide to_remember(RequestDigest request, std::string answer) {
    return {{}, false, request, std::move(answer)};
  }
  void fields(auto& a) {
    a(id, commit, request, answer, prepared);
    a.required(128, "withdraws", withdraws, kKeyPrimitives);
    a.added(1, date, kCommitTimes);
  }
};

// Tells a participant the outcome. Has no effect if the transaction is not prepared there. A shard
// remembers that a staged transaction has committed, as the anchor may not know it yet.
struct Finish {
  static constexpr CommandTraits kTraits{"Finish",        kTransactions,      Locking::kSelfManaged,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  txn::TransactionId id;
  bool commit = false;
  std::vector<PreparedAt> prepared = {};  // commit: by all participants
  WallTime date = {};                     // as in Decide
  void fields(auto& a) {
    a(id, commit, prepared);
    a.added(1, date, kCommitTimes);
  }
};

// To the shards that remember a commit: all participants have finished.
struct Forget {
  static constexpr CommandTraits kTraits{"Forget",        kTransactions,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::vector<txn::TransactionId> ids;
  void fields(auto& a) { a(ids); }
};

// Only uses up its session number: a later Prepare with that number gets this command's reply,
// kAborted.
struct Fence {
  static constexpr CommandTraits kTraits{"Fence",         kTransactions,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
};

// A lock that a command needs: exclusive to write the key, or shared to keep it unchanged.
struct Claim {
  std::string name;  // see lock_name()
  bool exclusive = true;
  bool all = false;      // `name` is a prefix of keys
  std::string end = {};  // if not empty, the claim is on the names from `name` up to this one
  bool operator==(const Claim&) const = default;

  bool is_range() const { return !end.empty(); }
  bool covers(std::string_view other) const {
    if (is_range()) return other >= name && other < end;
    return all ? other.starts_with(name) : other == name;
  }
  bool conflicts_with(const Claim& other) const {
    return (exclusive || other.exclusive) && (covers(other.name) || other.covers(name));
  }
  void fields(auto& a) {
    a(name, exclusive, all);
    a.added(1, end, kKeyPrimitives);
  }
};
std::string lock_name(uint64_t incarnation, std::string_view key);
std::string lock_name(const RequestDigest& request);
// The incarnation and the key. 0 and empty: the lock is on a client's request id.
std::pair<uint64_t, std::string_view> parts_of_lock_name(std::string_view name);

// Stored: what a prepared transaction holds, and will do.
struct PreparedWrite {
  Operation::Kind kind = Operation::Kind::kDelete;
  std::string bucket;
  uint64_t incarnation = 0;
  std::string key;
  ObjectAttributes attributes;
  uint64_t size = 0;  // kPut only, like the next two fields
  BodyId body;
  std::optional<WallTime> modified;
  Versioning versioning = Versioning::kNever;  // of the bucket, as the client was told
  std::string value = {};                      // as in ObjectRecord
  std::optional<KeyRange> range = {};          // as in Operation

  uint64_t body_bytes() const { return size - value.size(); }
  void fields(auto& a) {
    a(kind, bucket, incarnation, key, attributes, size, body, modified);
    a.added(1, versioning, kConfiguration);
    a.added(2, value, kKeyPrimitives);
    a.added(3, range, kKeyPrimitives);
  }
};
struct Prepared {
  txn::TransactionId id;
  uint64_t index = 0;  // of the entry that prepared it
  std::vector<uint32_t> others;
  std::vector<Claim> claims;
  std::vector<PreparedWrite> writes;
  Author author = {};
  uint64_t base = 0;    // of that entry's era
  bool staged = false;  // these two: as in Prepare
  std::vector<uint64_t> numbers = {};
  WallTime date = {};   // of that entry; none below kCommitTimes
  Duration ahead = {};  // Context::ahead() of that entry

  uint64_t version() const { return index + base; }  // of its writes
  void fields(auto& a) {
    a(id, index, others, claims, writes);
    a.added(1, author, kChangeFeeds);
    a.added(2, base, kVersionsAfterRestore);
    a.added(3, staged, kKeyPrimitives);
    a.added(4, numbers, kKeyPrimitives);
    a.added(5, date, kCommitTimes);
    a.added(6, ahead, kTimeBounds);
  }
};
// Stored until all participants have finished: by the anchor, and by each participant of a staged
// transaction. `others` must have finished before it is forgotten.
struct Decided {
  txn::TransactionId id;
  std::vector<uint32_t> others;
  std::vector<PreparedAt> prepared = {};
  WallTime date = {};  // as in Decide
  bool operator==(const Decided&) const = default;
  void fields(auto& a) {
    a(id, others, prepared);
    a.added(1, date, kCommitTimes);
  }
};
// Stored for each bucket: the entries at which the transactions that are visible here were prepared
// in their shards. A reader of several shards must see the same transactions everywhere, so it
// rereads a shard whose answer is older. The latest entry of each shard is enough.
struct Dependencies {
  std::vector<PreparedAt> each;  // ascending by shard
  void fields(auto& a) { a(each); }
};

}  // namespace drumlin::shard
