// Resolver: ends a prepared transaction in one shard, in place of a coordinator that may have
// failed. A pure state machine, like the coordinator.
//
// The anchor is asked first, and aborts the transaction unless it has decided. If the anchor does
// not know the transaction, the prepare command may still be in flight: then the resolver uses up
// the command's sequence number (fence) before this shard aborts. Otherwise the anchor could
// prepare later, and a coordinator with all votes would commit what this shard has discarded.
//
// The outcome of a staged transaction follows from all participants, and the anchor's resolver
// derives it. It asks each in the same way: if all have prepared it commits, and if one never will
// it aborts. The other resolvers wait for that.
#pragma once

#include <compare>
#include <cstdint>
#include <utility>
#include <vector>

#include "txn/coordinator.h"
#include "txn/id.h"

namespace drumlin::txn {

class Resolver {
 public:
  // `unasked`: the other participants, if `shard` is the anchor of a staged transaction.
  Resolver(const TransactionId& id, uint32_t shard, std::vector<uint32_t> unasked = {})
      : anchor_(id.anchor), shard_(shard), unasked_(std::move(unasked)) {}

  // The answer to kAsk. kStaged: the shard has prepared, and does not know the outcome.
  enum class Answer : uint8_t { kCommitted, kAborted, kMissing, kStaged };
  // The result of the fence.
  enum class Fenced : uint8_t {
    kNeverPrepared,  // and never will
    kUnclear,        // it had prepared, or the number has expired: ask again
  };

  // Each returns the next step, which is repeated until it is answered. kFinish and kDecide are
  // last steps. None: the transaction has ended in this shard, or the resolver waits.
  Sends start() const;
  Sends asked(Answer answer);
  Sends fenced(Fenced fenced);
  // False while the outcome is unknown.
  bool committed() const { return committed_; }
  // The anchor has yet to derive the outcome: start another resolver later.
  bool waits() const { return waits_; }

  auto operator<=>(const Resolver&) const = default;

 private:
  uint32_t asked_shard() const { return unasked_.empty() ? anchor_ : unasked_.back(); }
  Sends finish(bool commit);
  uint32_t anchor_;
  uint32_t shard_;
  std::vector<uint32_t> unasked_;
  bool fenced_ = false;
  bool committed_ = false;
  bool waits_ = false;
};

}  // namespace drumlin::txn
