// AdvisedOperator: an operator who knows the cluster only by what its API says, and repairs it only
// as the conditions and refusals advise. The commands are taken from these texts. What is hidden
// stays hidden until some advice names it, so wrong, missing or circular advice leaves the cluster
// unhealthy, which is a violation (liveness, "operator").
//
// Meanwhile the operator asks for each kind of claim, for ClaimChecker, and acts on the answers: by
// stopping nodes that can stop, and throwing away drives that were let go.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/health/condition.h"
#include "sim/oracle/advice.h"
#include "sim/oracle/claim_checker.h"
#include "sim/oracle/hardware.h"
#include "sim/workload/api_client.h"

namespace drumlin::sim {

class AdvisedOperator {
 public:
  AdvisedOperator(World& world, const Plan& plan, Cluster& cluster, Oracle& oracle,
                  Hardware& hardware, ClaimChecker& claims)
      : world_(world),
        plan_(plan),
        cluster_(cluster),
        oracle_(oracle),
        hardware_(hardware),
        claims_(claims) {}

  // Begins to watch, and after the plan's `advice_ms` to repair. Again after a disaster.
  void start();
  // Gives the command of `add_drive` or `remove_drive`. False if the fault is of another kind.
  bool strike(const Fault& fault);
  // Repairs from now on. Ends when `may_end` holds, each node has verified its data, and the
  // cluster is healthy.
  void finish(std::function<bool()> may_end);
  // Asks what the cluster survives. REQUIRES: it has converged.
  void ask_for_tolerance();
  bool done() const { return busy_ == 0; }
  // The conditions that it has seen last, and the last refusal.
  std::string trouble() const;
  // The refusals of `replace` that it has overruled since start().
  const std::string& accepted_costs() const { return accepted_costs_; }

 private:
  using Answer = ApiClient::Answer;
  struct Removal {
    uint32_t node = 0;
    uint64_t id = 0;
    DevicePtr device;
    bool force = false;
    bool accepted = false;     // the command was answered with 200
    bool unanswered = false;   // an earlier attempt may have had an effect
    bool named_a_cost = true;  // or may have, in an answer that was lost
  };
  struct Addition {
    uint32_t node = 0;
    std::string path;
    auto operator<=>(const Addition&) const = default;
  };

  void spawn(std::function<void(ApiClient&)> work);
  Answer ask(ApiClient& client, uint32_t node, std::string_view method, const std::string& target);
  Answer run(ApiClient& client, uint32_t node, const AdminCommand& command);

  // operator_questions.cpp
  void watch(ApiClient& client);
  std::optional<node::health::Conditions> ask_doctor(ApiClient& client, uint32_t node);
  void ask_whether_ready(ApiClient& client, uint32_t node);
  void ask_whether_stoppable(ApiClient& client, uint32_t node, uint32_t other);
  void roll_on(ApiClient& client, uint32_t started);
  void begin_verification(ApiClient& client, uint32_t node, const AdminCommand& command);
  void poll_verifications(ApiClient& client);

  // advised_operator.cpp
  void repair(ApiClient& client);
  void give_up_drains(ApiClient& client, uint32_t asked);
  bool has_verified_all(ApiClient& client);
  void follow(ApiClient& client, uint32_t asked, const node::health::Condition& condition);
  void start_nodes(const node::health::Condition& condition);
  void give_up_joins(const AdminCommand& replace);
  void give_up_nodes(ApiClient& client, uint32_t asked, std::string_view advice);
  void give_up_copies(ApiClient& client, uint32_t node, const AdminCommand& recover);
  void look_after_drive(ApiClient& client, uint32_t node, const node::health::Condition& condition);
  void adopt_if_advised(uint32_t node, std::string_view advice);
  bool continue_removal(ApiClient& client, Removal& removal);
  bool continue_addition(ApiClient& client, const Addition& addition);
  bool is_gone(uint32_t node) const {
    return hardware_.is_lost(node) || cluster_.was_removed(node);
  }

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Oracle& oracle_;
  Hardware& hardware_;
  ClaimChecker& claims_;
  Instant advice_from_ = kNever;
  Instant finishing_since_ = kNever;
  std::function<bool()> may_end_;  // null until finish()
  std::vector<Removal> removals_;
  std::set<Addition> additions_;
  std::map<uint32_t, ClaimChecker::Verification> verifications_;  // that run, by node
  std::set<uint32_t> asking_;    // nodes with a request about their verification under way
  std::set<uint32_t> rolling_;   // nodes that have just started
  std::set<uint32_t> verified_;  // without findings, since finish()
  std::set<std::string> tried_;  // requests of this round
  node::health::Conditions last_conditions_;
  std::string last_refusal_;
  std::string accepted_costs_;
  uint32_t clients_ = 0;
  size_t busy_ = 0;
  bool repaired_ = false;
};

}  // namespace drumlin::sim
