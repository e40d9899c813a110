// BankWorkload: clients that transfer money between accounts, in transactions across the shards of
// a namespace. Under any faults, each transaction that reads all accounts finds the same sum; a
// lookup of a transfer by name returns the outcome that its client got; and another transaction
// with that name is refused. Further clients move keys (KeyMover).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sim/check/verdict.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/api_client.h"
#include "sim/workload/key_mover.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class BankWorkload final : public Workload {
 public:
  BankWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict);

  // Creates the accounts, then runs until the plan's `transfers` have been tried. Does nothing in a
  // cluster with nodes of an older release.
  void start() override;
  // Checks the sum and the outcome of every transfer.
  void read_back() override;

 private:
  struct Account {
    int64_t money = 0;
    uint64_t version = 0;
  };
  enum class Outcome : uint8_t { kNothing, kCommitted, kAborted };

  void spawn(uint32_t number, void (BankWorkload::*body)(ApiClient&));
  void open(ApiClient& client);
  void trade(ApiClient& client);
  void verify_all(ApiClient& client);
  void repeat(Runtime& runtime, const std::string& name, const std::string& body);
  void note(ApiClient& client, const std::string& name, const ApiClient::Answer& answer);
  bool names_may_expire() const;
  std::optional<std::map<std::string, Account>> read(ApiClient& client, uint32_t first,
                                                     uint32_t count);
  bool audit(ApiClient& client);
  void transfer(ApiClient& client);
  void watch_coins(ApiClient& client);
  bool check_name(ApiClient& client, const std::string& name);
  void reuse_name(ApiClient& client, const std::string& name);
  void check_versions(ApiClient& client, uint32_t from, const std::string& answer);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Verdict& verdict_;
  std::map<std::string, Outcome> outcomes_;  // by the name of the transfer
  bool opened_ = false;
  KeyMover key_mover_;
  uint32_t transfers_ = 0;
};

}  // namespace drumlin::sim
