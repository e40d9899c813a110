#include "sim/oracle/history/register_checker.h"

#include <fmt/format.h>

#include <algorithm>

namespace drumlin::sim {
namespace {

std::string register_text(const RegisterChecker::Operation& operation) {
  const bool absent = operation.value == RegisterChecker::kAbsent;
  return fmt::format("{} through node {} at {:.3f} s",
                     absent ? "no value" : fmt::format("value {}", operation.value), operation.node,
                     to_seconds(operation.ended.time_since_epoch()));
}

}  // namespace

RegisterChecker::Value RegisterChecker::begin_write(uint32_t key) {
  writes_.push_back({key, kNever, false});
  return writes_.size() - 1;
}

void RegisterChecker::record(const Operation& operation) {
  Instant& stored_by = writes_.at(operation.value).stored_by;
  stored_by = std::min(stored_by, operation.ended);
  if (operation.began >= last_loss_) operations_[operation.key].push_back(operation);
}

std::string RegisterChecker::check(const Operation& read) {
  const auto wrong = [&read](const std::string& why) {
    return fmt::format("key {} has {}, {}", read.key, register_text(read), why);
  };
  if (read.value >= writes_.size() ||
      (read.value != kAbsent && writes_[read.value].key != read.key))
    return wrong("which nobody has written");
  const Write& write = writes_[read.value];
  if (write.ruled_out) return wrong("which was refused, or sent to a retired machine");
  for (const Operation& other : operations_[read.key]) {
    if (other.value != read.value && write.stored_by < other.began && other.ended < read.began)
      return wrong("which is older than " + register_text(other));
  }
  record(read);
  return {};
}

void RegisterChecker::begin_loss() {
  operations_.clear();
  last_loss_ = kNever;
}

void RegisterChecker::end_loss(Instant now) {
  last_loss_ = std::min(last_loss_, now);
}

}  // namespace drumlin::sim
