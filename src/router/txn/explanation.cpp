#include "router/txn/explanation.h"

#include <chrono>

namespace drumlin::router {
namespace {

using store::TransactionStep;

TransactionStep::Answer answer_in(const TransactionStep& step, const shard::Reply& reply) {
  using Answer = TransactionStep::Answer;
  using What = TransactionStep::What;
  // The fence is an empty command, so an OK reply is the stored reply to the Prepare.
  if (step.what == What::kFence) {
    return reply.code == Code::kOk ? Answer::kAlready : Answer::kYes;
  }
  if (step.what == What::kDecide && !step.commit && reply.code == Code::kAborted)
    return Answer::kYes;
  const bool under_name = reply.detail == shard::Detail::kAnswered;
  if (step.what == What::kPrepare && under_name) return Answer::kAlready;
  if (reply.code == Code::kOk) return Answer::kYes;
  if (under_name) return step.commit ? Answer::kAlready : Answer::kYes;
  if (reply.detail == shard::Detail::kConflict) return Answer::kLocked;
  if (reply.detail == shard::Detail::kCondition) return Answer::kCondition;
  if (reply.code == Code::kUnavailable || reply.code == Code::kOutcomeUnknown) {
    return Answer::kSilence;
  }
  const bool ended = reply.code == Code::kAborted || reply.code == Code::kNotFound;
  return ended && reply.detail == shard::Detail::kNone ? Answer::kGivenUp : Answer::kRefused;
}

}  // namespace

void Explanation::add(TransactionStep step, Instant sent, const shard::Reply* answer) {
  step.sent = sent - began_;
  step.answered = runtime_.clock().now() - began_;
  if (answer != nullptr) {
    step.answer = answer_in(step, *answer);
    step.entry = answer->version;
    step.in_line = std::chrono::microseconds(answer->lock_wait_us);
  }
  steps_.push_back(step);
}

}  // namespace drumlin::router
