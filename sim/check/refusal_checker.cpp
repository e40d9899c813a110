#include "sim/check/refusal_checker.h"

#include <fmt/format.h>

#include "sim/workload/tolerances.h"

namespace drumlin::sim {

void RefusalChecker::on_begin(World& /*world*/, Cluster& cluster) {
  cluster_ = &cluster;
}

void RefusalChecker::on_phase(std::string_view phase) {
  if (next_ != nullptr) next_->on_phase(phase);
}

void RefusalChecker::on_fault(const Fault& fault) {
  if (next_ != nullptr) next_->on_fault(fault);
}

void RefusalChecker::on_violation() {
  if (next_ != nullptr) next_->on_violation();
}

void RefusalChecker::on_request(uint32_t client, const Op& op, uint32_t node) {
  questions_[client] = {node, world_.now()};
  if (next_ != nullptr) next_->on_request(client, op, node);
}

void RefusalChecker::on_response(uint32_t client, const S3Answer& answer) {
  if (next_ != nullptr) next_->on_response(client, answer);
  const Question& question = questions_[client];
  check_internal_error(*cluster_, answer.status, answer.headers, answer.body);
  if (answer.status == 0) return;  // the client may have chosen an absent node
  const Instant calm = liveness_.calm_since();
  if (question.at < calm) return;
  verdict_.evaluated("refusal");
  // 501 is for features that an old node lacks (docs/COMPATIBILITY.md), which "answer" checks.
  if (answer.status < 500 || answer.status == 501) return;
  if (answer.status == 503 && cluster_->was_overloaded(question.at)) return;
  verdict_.liveness(
      "refusal",
      fmt::format(
          "node {} was asked at {:.2f} s and answered {} {}, although nothing was lacking from "
          "{:.2f} s on: {}",
          question.node, to_seconds(question.at.time_since_epoch()), answer.status, answer.code,
          to_seconds(calm.time_since_epoch()), answer.body));
}

}  // namespace drumlin::sim
