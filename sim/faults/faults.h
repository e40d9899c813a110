// FaultDriver: causes a plan's faults at their times.
#pragma once

#include <functional>
#include <utility>

#include "sim/check/liveness_tracker.h"
#include "sim/cluster/cluster.h"
#include "sim/faults/delays.h"
#include "sim/faults/drive_faults.h"
#include "sim/faults/environment.h"
#include "sim/faults/membership.h"
#include "sim/faults/names.h"
#include "sim/faults/secret_change.h"
#include "sim/faults/swaps.h"
#include "sim/faults/triggered_faults.h"
#include "sim/faults/uneven/uneven_faults.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class FaultDriver {
 public:
  FaultDriver(World& world, const Plan& plan, Cluster& cluster);

  // Called with each fault when it strikes.
  void on_strike(std::function<void(const Fault&)> callback) { on_strike_ = std::move(callback); }
  // `handler` gets each fault first, and returns whether it has carried it out.
  void intercept(std::function<bool(const Fault&)> handler) { intercept_ = std::move(handler); }
  LivenessTracker& liveness() { return liveness_; }
  // Schedules all faults, counted from now.
  void schedule();
  // Causes one fault now, whatever its time.
  void strike(const Fault& fault);
  // A fiber of this cluster is about to be held.
  void held(const Holds::Hold& hold, HoldRule::Then then);
  // Ends lasting faults: partitions, weather, armed crashes. The core runs again; the other nodes
  // have no power, or are isolated, until bring_back().
  void heal(Cluster::Nodes core);
  void bring_back();
  // The nodes outside the core that heal() has left running.
  Cluster::Nodes isolated() const { return isolated_; }
  // Why swaps of disks were left out, in words.
  const std::vector<std::string>& skipped_swaps() const { return swaps_.skipped(); }
  // Whether the operator has stopped changing the cluster.
  bool commands_done() const { return membership_.done() && drives_.done() && uneven_.done(); }
  // As EnvironmentFaults's.
  bool clocks_corrected() const { return environment_.clocks_corrected(); }
  // As DriveFaults's.
  bool break_drives(uint32_t most) { return drives_.break_drives(most); }
  void cut_power(Cluster::Nodes set);
  // Stops all nodes of the set at once; they stay down until start().
  void stop_in_order(Cluster::Nodes set);
  // Nodes of the set that end are not restarted until start().
  void keep_down(Cluster::Nodes set) { outside_ |= set; }
  void start(Cluster::Nodes set);

 private:
  void carry_out(const Fault& fault);
  void arm(const Fault& fault);
  void exited(uint32_t node, Exit how);
  void power_lost(uint32_t node);
  void boot_in(uint32_t delay_ms, uint32_t node);
  void end_partitions();
  void restart(uint32_t node);
  void kill_all(uint32_t down_ms);
  SimNetwork::Hosts members(uint32_t bits, bool in) const;

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  std::map<uint32_t, FaultKind> armed_;  // nodes with an armed death that has not happened yet
  EnvironmentFaults environment_;
  DiskSwaps swaps_;
  NameFaults names_;
  MessageHolds messages_{world_, cluster_.site()};
  SecretChange secret_{world_, cluster_};
  MembershipFaults membership_;
  DriveFaults drives_;
  TriggeredFaults triggered_;
  UnevenFaults uneven_{world_, plan_, cluster_, [this](const Fault& fault) { strike(fault); }};
  LivenessTracker liveness_;
  Rng back_;  // for the delays of the restarts after power_all
  Rng supervisor_;
  std::map<uint32_t, uint32_t> refused_;  // number of starts that a damaged node has refused
  Cluster::Nodes outside_ = 0;            // nodes that are dead or isolated
  Cluster::Nodes isolated_ = 0;
  bool one_way_ = false;
  uint64_t felt_before_ = 0;  // effective partitions when the last one-way partition began
  bool healed_ = false;
  std::function<void(const Fault&)> on_strike_;
  std::function<bool(const Fault&)> intercept_ = [](const Fault&) { return false; };
};

}  // namespace drumlin::sim
