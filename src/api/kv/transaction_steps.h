// The steps of a transaction as JSON, for a client that has asked for them. Internal to the room.
#pragma once

#include <cstdint>
#include <vector>

#include "runtime/runtime.h"
#include "schema/schema.h"
#include "store/transaction_steps.h"

namespace drumlin::api {

// Times and attempts count from the start of the client's request. The store's counts restart with
// each call, and the store is called again whenever a value that the transaction read has changed.
class TransactionSteps {
 public:
  explicit TransactionSteps(const Clock& clock) : clock_(clock), began_(clock.now()) {}
  // Call this before each call to the store.
  void begin_call() {
    call_began_ = clock_.now() - began_;
    earlier_attempts_ = attempts_;
  }
  void add(const std::vector<store::TransactionStep>& steps);
  boost::json::value to_json() const { return schema::to_json(out_); }

 private:
  const Clock& clock_;
  const Instant began_;
  Duration call_began_{};
  uint32_t earlier_attempts_ = 0;
  uint32_t attempts_ = 0;
  std::vector<schema::TransactionStep> out_;
};

}  // namespace drumlin::api
