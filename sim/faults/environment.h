// EnvironmentFaults: the faults of a plan that affect running nodes from outside: clocks,
// processors, disks and networks. All of them end by themselves or with clear(), and only rot()
// damages synced data.
#pragma once

#include <array>
#include <map>
#include <set>

#include "sim/check/hang_checker.h"
#include "sim/cluster/cluster.h"
#include "sim/faults/file_loss.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class EnvironmentFaults {
 public:
  EnvironmentFaults(World& world, const Plan& plan, Cluster& cluster);

  // False if the fault is of another kind.
  bool strike(const Fault& fault);
  // Ends all faults. Wrong clocks are corrected in half of the runs; in the others a small error
  // remains, below the allowed difference between node and client.
  void clear();
  // Whether clocks were wrong and have been corrected.
  bool clocks_corrected() const { return clocks_corrected_; }
  SimNetwork::Hosts clients() const;

 private:
  // The number of disk calls that succeed before one fails; 0: none fails.
  struct Trap {
    std::array<uint64_t, 4> left{};  // reads, writes, syncs, opens
    ReadErrorForm of_opens = ReadErrorForm::kIo;
  };
  bool strike_machine(const Fault& fault, Machine& machine);
  bool strike_disk(const Fault& fault, Machine& machine);
  bool strike_network(const Fault& fault);
  void set_trap(uint32_t node, size_t kind, int64_t calls);
  Status meet_trap(uint32_t node, const IoCall& call);
  void slow_down(Machine& machine, const Fault& fault);
  void rot(Machine& machine, const Fault& fault);
  void rot_one(Machine& machine, uint32_t node, Rng& rng, std::vector<std::string> directories);
  void blow(const Fault& fault, int64_t for_ms);
  void apply_winds();
  // Runs the action after this time, unless clear() comes first.
  void in(int64_t ms, std::function<void()> action);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  FileLoss file_loss_{world_, plan_, cluster_};
  HangChecker hangs_{world_, plan_, cluster_};
  bool rotten_twins_ = false;  // a file with two copies, or with copies inside, was hit
  Rng clocks_;
  bool clocks_corrected_ = false;
  std::map<uint32_t, Trap> traps_;
  std::map<uint64_t, Fault> winds_;  // network faults in progress
  uint64_t next_wind_ = 0;
  // By node: number of active faults of a kind, so that the end of one does not end another.
  std::map<std::pair<uint32_t, FaultKind>, uint32_t> overlapping_;
  uint64_t season_ = 0;  // number of calls of clear()
};

}  // namespace drumlin::sim
