// ScriptClients: sends the requests of a script, and checks their answers. Violations:
//
//   balances     an answer is not strictly serializable (balance_checker.h). A standby may show any
//                earlier state of the primary, and goes on from one of them when it is promoted
//   two_writers  with `max_lag_ms`, the former primary acknowledges a write that began after the
//                promoted standby had acknowledged one
//   answer       an error that the request does not explain
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/run/run_observer.h"
#include "sim/script/balance_checker.h"
#include "sim/script/script_nodes.h"
#include "sim/workload/api_client.h"
#include "sim/workload/s3_workload.h"

namespace drumlin::sim {

// No method blocks: done() says when the requests have ended.
class ScriptClients {
 public:
  // All arguments must outlive the world's fibers.
  ScriptClients(World& world, const Plan& plan, const ScriptNodes& nodes, RunObserver& observer);

  // Creates the keys. With a standby, it also pairs the sites, and waits for the first copy.
  void prepare();
  // A put, get, transfer or promote.
  void send(const Action& action);
  // Reads all keys at the site that takes writes, until that succeeds.
  void read_back();
  bool done() const { return busy_ == 0; }

  const OpCounts& counts() const { return counts_; }
  bool gave_up() const { return checkers_[0].gave_up() || checkers_[1].gave_up(); }

 private:
  // Runs `work` in a new fiber, with a client of that node.
  void spawn(uint32_t node, std::function<void(ApiClient&)> work);
  void pair_sites(ApiClient& client);
  // Returns whether it succeeded.
  bool request(ApiClient& client, const Action& action);
  void promote(ApiClient& client, uint32_t node);
  std::string judge(size_t request, const Action& action, const Balances& seen, Instant began);
  size_t begin(uint32_t node, const std::string& words);

  World& world_;
  const Plan& plan_;
  const ScriptNodes& nodes_;
  RunObserver& observer_;
  Runtime& runtime_ = world_.client_runtime("clients");
  std::array<BalanceChecker, kSites> checkers_;
  OpCounts counts_;
  size_t busy_ = 0;
  std::optional<Instant> standby_writes_from_;  // the first acknowledgement of a write there
};

}  // namespace drumlin::sim
