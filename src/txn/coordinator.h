// Coordinator: the steps of one transaction over several shards, as a pure state machine. Two-phase
// commit over Raft groups: each participant is a whole shard, so none forgets its vote.
//
//   coordinator            anchor                      other participants
//        |--- prepare ------->|                               |
//        |--- prepare ---------------------------------------->|   lock the keys, check conditions
//        |<-- yes ------------|                               |
//        |<-- yes ---------------------------------------------|
//        |--- decide -------->|  the decision, in one entry    |   the client gets "committed" now
//        |--- finish ----------------------------------------->|   write, unlock
//        |--- forget -------->|                               |
//
// If the coordinator fails, a resolver asks the anchor for the outcome. The anchor is prepared (and
// then aborts), or has decided, or does not know the transaction. In the last case the prepare
// command may still be in flight, so the resolver first uses up its sequence number (fence).
//
// A transaction waits while it holds a lock only if it prepares the shards in ascending order, so
// there is no deadlock. The first attempt asks all participants at once, and none waits for a lock.
// After a conflict it is retried in order, and then a shard queues it until the keys are unlocked.
//
// A first attempt is usually *staged*, which saves the round of the decision (decision 65). It is
// committed as soon as all participants have prepared, so the client is answered after the last
// yes, and all participants get "finish". No one may abort it for mere silence any more: a resolver
// must prove that a participant never prepares, and a coordinator that lacks a vote must withdraw
// the transaction at the anchor before it says "aborted".
//
// Invariants:
//   - The outcome is kCommitted only if every participant has voted yes, and never changes.
//   - Once the decision may be in flight, only the anchor's answer ends the transaction.
#pragma once

#include <compare>
#include <cstdint>
#include <set>
#include <vector>

namespace drumlin::txn {

// A message for a shard.
struct Send {
  enum class What : uint8_t {
    kPrepare,  // under the transaction's sequence number for this shard
    kFence,    // under the same number, so that a late prepare is never applied
    // To the anchor: commit, or withdraw a staged transaction. It is always sent under the same
    // sequence number: see start().
    kDecide,
    kFinish,  // the outcome, to each participant that has prepared
    kForget,  // to those that remember the commit: every participant has finished
    kAsk,     // asks for the outcome. See resolver.h
    // Not a message: all participants hold their locks, so the ranges of the transaction can be
    // read.
    kReadRanges,
  };
  What what = What::kPrepare;
  uint32_t shard = 0;
  bool commit = false;
  bool operator==(const Send&) const = default;
};
using Sends = std::vector<Send>;

enum class Vote : uint8_t {
  kYes,      // prepared: the keys are locked until the outcome comes
  kNo,       // final: not prepared, and never will be under this number
  kUnclear,  // no answer: may be prepared, now or later
};

enum class Outcome : uint8_t { kOpen, kCommitted, kAborted };

class Coordinator {
 public:
  // `shards`: all participants including the anchor, ascending. `in_order`: prepare one at a time.
  // `has_ranges`: they are read before the decision. REQUIRES: with `staged` neither of the others.
  Coordinator(std::vector<uint32_t> shards, uint32_t anchor, bool in_order, bool staged = false,
              bool has_ranges = false);

  // Each call returns what to send next. Every step is repeated until it is answered, kDecide
  // always under the same number: once all participants have finished, a resolver may make the
  // anchor forget the decision, and the anchor would answer a new command with "aborted".
  Sends start();
  Sends voted(uint32_t shard, Vote vote);
  // After kReadRanges: whether their conditions hold. If they cannot be read, call give_up().
  Sends ranges_read(bool hold);
  // The anchor's answer to kDecide. False: a resolver has aborted the transaction.
  Sends decided(bool committed);
  // The anchor's answer to a withdrawal. False: a resolver was first, and the votes decide.
  Sends withdrawn(bool aborted);
  // The shard's answer to kFence: whether it had prepared.
  Sends fenced(uint32_t shard, bool prepared);
  Sends finished(uint32_t shard);

  // The deadline has passed: aborts the transaction, unless the decision to commit may be in
  // flight, or the transaction is staged. Then the outcome stays open.
  Sends give_up();

  // The outcome for the client. Both kCommitted and kAborted are final.
  Outcome outcome() const { return outcome_; }
  // No participant holds a lock for the transaction any more, or will take one.
  bool done() const { return outcome_ != Outcome::kOpen && open_.empty(); }

  // Equal coordinators behave alike: the simulator visits each state once.
  auto operator<=>(const Coordinator&) const = default;

 private:
  enum class Withdrawal : uint8_t { kNone, kWanted, kSent, kTooLate };
  static Sends end(uint32_t shard, Vote vote);
  Sends end_aborted();
  Sends continue_staged();

  std::vector<uint32_t> shards_;
  uint32_t anchor_;
  bool in_order_;
  bool staged_;
  bool has_ranges_;
  Withdrawal withdrawal_ = Withdrawal::kNone;
  std::set<uint32_t> open_;   // asked to prepare, and not known to have ended
  std::set<uint32_t> ready_;  // those of them that have voted kYes
  bool deciding_ = false;
  Outcome outcome_ = Outcome::kOpen;
};

}  // namespace drumlin::txn
