// The messages between the coordinator of a transaction and the shards, for clients that ask for an
// explanation.
#pragma once

#include <cstdint>

#include "base/time.h"
#include "shard/txn/types.h"

namespace drumlin::store {

struct TransactionStep {
  enum class What : uint8_t {
    kWrite,  // the only step if all keys are in one shard
    kPrepare,
    kDecide,
    kFinish,
    kFence,  // after an unanswered kPrepare, so that a late one has no effect
    kForget,
  };
  enum class Answer : uint8_t {
    kYes,
    kLocked,     // another transaction has locked a key
    kCondition,  // a condition does not hold
    kGivenUp,    // a resolver has aborted the transaction
    kAlready,    // done earlier: under the same name, or before the kFence
    kRefused,    // for a reason that has nothing to do with transactions
    kSilence,
  };
  What what = What::kPrepare;
  uint32_t shard = 0;
  txn::TransactionId id;  // of this attempt; not of kWrite
  uint32_t attempt = 0;   // from 1 on
  bool in_order = false;  // the attempt prepares shards in order, and may wait for locks
  bool commit = true;     // what kDecide and kFinish say
  bool staged = false;    // the attempt is committed once all shards have prepared
  Answer answer = Answer::kSilence;
  uint64_t entry = 0;   // of the shard's log; 0: none, or not known
  Duration sent{};      // since the client's request
  Duration answered{};  // since the client's request, too
  Duration in_line{};   // time spent waiting for locks
};

}  // namespace drumlin::store
