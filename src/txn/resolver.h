// Resolver: ends a prepared transaction in one shard, in place of a coordinator that may have
// failed. A pure state machine, like the coordinator.
//
// The anchor is asked first, and aborts the transaction unless it has decided. If the anchor does
// not know the transaction, the prepare command may still be in flight: then the resolver uses up
// the command's sequence number (fence) before this shard aborts. Otherwise the anchor could
// prepare later, and a coordinator with all votes would commit what this shard has discarded.
#pragma once

#include <compare>
#include <cstdint>

#include "txn/coordinator.h"
#include "txn/id.h"

namespace drumlin::txn {

class Resolver {
 public:
  Resolver(const TransactionId& id, uint32_t shard) : anchor_(id.anchor), shard_(shard) {}

  // The anchor's answer to kAsk.
  enum class Answer : uint8_t { kCommitted, kAborted, kMissing };
  // The result of the fence.
  enum class Fenced : uint8_t {
    kNeverPrepared,  // and never will
    kUnclear,        // it had prepared, or the number has expired: ask again
  };

  // Each returns the next step, which is repeated until it is answered; none: the transaction has
  // ended in this shard.
  Sends start() const;
  Sends asked(Answer answer);
  Sends fenced(Fenced fenced);
  // False while the outcome is unknown.
  bool committed() const { return committed_; }

  auto operator<=>(const Resolver&) const = default;

 private:
  Sends finish(bool commit);
  uint32_t anchor_;
  uint32_t shard_;
  bool fenced_ = false;
  bool committed_ = false;
};

}  // namespace drumlin::txn
