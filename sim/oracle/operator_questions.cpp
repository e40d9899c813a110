// The questions of AdvisedOperator, whose answers are claims.
#include <fmt/format.h>

#include <boost/json.hpp>

#include "node/health/verification.h"
#include "sim/oracle/advised_operator.h"

namespace drumlin::sim {

void AdvisedOperator::watch(ApiClient& client) {
  while (!repaired_) {
    const auto node = static_cast<uint32_t>(client.rng.between(1, plan_.nodes));
    const uint64_t roll = client.rng.below(10);
    if (!cluster_.running(node)) {
      // The question would only wait for its timeout.
    } else if (roll < 3) {
      ask_whether_stoppable(client, node,
                            static_cast<uint32_t>(client.rng.between(1, plan_.nodes)));
    } else if (roll < 7) {
      ask_whether_ready(client, node);
    } else if (roll < 9) {
      ask_doctor(client, node);
    } else if (may_end_ == nullptr) {
      AdminCommand command{"verify", {}, {}};
      if (client.rng.chance(1, 2)) command.flags.insert("--deep");
      begin_verification(client, node, command);
    }
    poll_verifications(client);
    client.runtime.sleep_for(client.rng.duration_between(20ms, 400ms)).ignore();
  }
}

std::optional<node::health::Conditions> AdvisedOperator::ask_doctor(ApiClient& client,
                                                                    uint32_t node) {
  const ClaimChecker::Question question = claims_.question();
  const Answer answer = ask(client, node, "GET", "/v1/health");
  if (!client.expect("operator", answer, {200})) return std::nullopt;
  const boost::json::value health = boost::json::parse(answer.body);
  if (health.at("healthy").as_bool()) claims_.healthy(question, node);
  return node::health::conditions_from_json(health.at("conditions")).value();
}

void AdvisedOperator::ask_whether_ready(ApiClient& client, uint32_t node) {
  const ClaimChecker::Question question = claims_.question();
  if (ask(client, node, "GET", "/health/ready").status == 200) claims_.ready(question, node);
}

// As a rollout does, it asks for the next node as soon as one is back.
void AdvisedOperator::roll_on(ApiClient& client, uint32_t started) {
  Duration pause = 5ms;
  const Instant limit = world_.now() + 2s;
  while (!cluster_.takes_part(started) && world_.now() < limit)
    client.runtime.sleep_for(pause).ignore();
  auto next = static_cast<uint32_t>(client.rng.between(1, plan_.nodes));
  for (; cluster_.takes_part(started) && pause < 200ms; pause *= 2) {
    next = 1 + (next % plan_.nodes);
    if (next == started) next = 1 + (next % plan_.nodes);
    if (cluster_.running(next)) ask_whether_stoppable(client, next, next);
    client.runtime.sleep_for(pause).ignore();
  }
  rolling_.erase(started);
}

void AdvisedOperator::ask_whether_stoppable(ApiClient& client, uint32_t node, uint32_t other) {
  const ClaimChecker::Question question = claims_.question();
  const Answer answer = ask(client, node, "GET", fmt::format("/v1/can-stop?node={}", other));
  if (!client.expect("operator", answer, {200, 400}) || answer.status != 200) return;
  if (!boost::json::parse(answer.body).at("can_stop").as_bool()) return;
  claims_.can_stop(question, node, other);
  if (may_end_ == nullptr && plan_.has(FaultKind::kStop) && client.rng.chance(1, 8))
    world_.at(world_.now(), [this, other] { cluster_.stop(other); });
}

void AdvisedOperator::begin_verification(ApiClient& client, uint32_t node,
                                         const AdminCommand& command) {
  if (verifications_.contains(node) || !asking_.insert(node).second) return;
  ClaimChecker::Verification begun = claims_.verification(node, command.flags.contains("--deep"));
  if (run(client, node, command).status == 202) verifications_[node] = std::move(begun);
  asking_.erase(node);
}

// After a restart a node reports an empty verification, which the command knows by its boot.
void AdvisedOperator::poll_verifications(ApiClient& client) {
  for (const auto& [node, begun] : std::map(verifications_)) {
    const Answer answer = ask(client, node, "GET", "/v1/verify");
    const bool is_same = cluster_.running(node) && cluster_.machine(node).boots() == begun.boots;
    if (!is_same) verifications_.erase(node);
    if (!is_same || answer.status != 200) continue;
    const boost::json::value report = boost::json::parse(answer.body);
    if (report.at("running").as_bool()) continue;
    verifications_.erase(node);
    // Another client has begun a verification since.
    if (begun.deep && !report.at("deep").as_bool()) continue;
    if (!node::health::judge_verification(
             schema::parse<schema::Verification>(boost::json::serialize(report)).value())
             .empty()) {
      last_refusal_ = fmt::format("node {} verifies: {}", node, answer.body);
      continue;
    }
    claims_.verified(begun, node);
    if (begun.deep && begun.begun.at >= finishing_since_) verified_.insert(node);
  }
}

void AdvisedOperator::ask_for_tolerance() {
  spawn([this](ApiClient& client) {
    const Answer answer = client.retry_until_answered("GET", "/v1/coding", "", false);
    if (answer.status != 200) return;
    const boost::json::object coding = boost::json::parse(answer.body).as_object();
    const auto number = [&](std::string_view field) {
      return coding.at(field).to_number<uint64_t>();
    };
    if (coding.contains("survives_nodes") && coding.at("warnings").as_array().empty() &&
        number("backlog_bodies") + number("moving_slots") + number("uncounted_shards") == 0) {
      claims_.survives(number("survives_nodes"), number("survives_zones"));
    }
  });
}

}  // namespace drumlin::sim
