// SiteWorkload: takes the steps of a plan with a standby or remotes (sim/plan/site_steps.h), with
// the operator of the sites and the clients that follow the primary (chains.h, churn.h, remotes/).
//
// A run goes through stages. Each is take_steps(), then rest(), then compare(). No method blocks:
// done() says when what it began has ended.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/sites/chains.h"
#include "sim/sites/operator.h"
#include "sim/sites/remotes/workload.h"
#include "sim/sites/site_drills.h"

namespace drumlin::sim {

class SiteWorkload {
 public:
  // All arguments must outlive the world's fibers, and so must this.
  SiteWorkload(World& world, const Plan& plan, std::vector<Cluster*> clusters);

  // Creates the buckets and remotes, as soon as all nodes have the features. Steps wait for that.
  void prepare();
  // Clients work, and steps are taken up to the next `settle`.
  void take_steps();
  bool has_steps() const { return next_step_ < steps_.size(); }
  // The faults of the steps end, the clients rest, and the operator pairs the sites.
  void rest();
  // Judges the standby, the remotes and the lost writes. REQUIRES: no other client writes.
  void compare();
  // Begins the next drill, after which no stage can follow. Returns false if none is left.
  bool begin_drill();
  bool done() const;
  // What it waits for, if it is not done.
  std::string activity() const;

  // Why the sites and the tier are not at rest. Empty: they are, or have no reason to be yet.
  std::string untidy();
  const OpCounts& counts() const { return pair_.counts(); }

 private:
  using Work = std::function<void(SiteClient&)>;
  struct Task {
    std::string what;
    Work work;
  };

  void add_client(const std::string& name, Duration longest_pause, const Work& step);
  void start_clients();
  void start_clients_of_remotes();
  void advance(uint64_t stage);
  void take(const SiteStep& step);
  void give_task(const SiteStep& step);
  void strike(const SiteStep& step);
  void promote_at_once();
  void reached(uint32_t machine, std::string_view probe);
  void compare_sites(SiteClient& client);

  World& world_;
  SitePair pair_;
  SiteRoles roles_;
  ChainHistory history_{pair_, roles_};
  ChainClients chains_{pair_, roles_, history_};
  RightsClients rights_{pair_, roles_};
  SiteOperator operator_{pair_, roles_, history_, rights_};
  std::optional<RemoteWorkload> remotes_;
  std::optional<SiteDrills> drills_;
  std::deque<SiteDrill> due_drills_;
  std::array<ChainClients::Writer, kChains> writers_{};
  std::vector<SiteStep> steps_;
  size_t next_step_ = 0;
  uint64_t stage_ = 0;
  Instant awaits_tasks_until_{};
  std::deque<Task> tasks_;      // the first is in progress
  std::vector<SiteStep> aims_;  // that have not struck yet
  bool prepared_ = false;
  bool stepping_ = false;
  bool resting_ = true;
  bool finished_ = false;  // the last comparison is over
  uint32_t working_ = 0;   // clients in a step
  uint32_t hasty_ = 0;
};

}  // namespace drumlin::sim
