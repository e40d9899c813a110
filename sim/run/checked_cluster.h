// CheckedCluster: one cluster of a run, with its faults, the checkers that need no client, and what
// is known of the progress that it owes once its faults have ended.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/check/bodies/pack_checker.h"
#include "sim/check/body_retention_checker.h"
#include "sim/check/boot_checker.h"
#include "sim/check/file_census.h"
#include "sim/check/flush_checker.h"
#include "sim/check/fragment_checker.h"
#include "sim/check/freshness_checker.h"
#include "sim/check/host_checker.h"
#include "sim/check/known_disks_checker.h"
#include "sim/check/pin_checker.h"
#include "sim/check/registry_checker.h"
#include "sim/check/state_probes.h"
#include "sim/check/two_phase_checker.h"
#include "sim/check/vote_checker.h"
#include "sim/faults/faults.h"
#include "sim/oracle/supervision.h"

namespace drumlin::sim {

class CheckedCluster {
 public:
  // The world must be destroyed first, because its fibers use this.
  CheckedCluster(World& world, Plan plan, const Verdict& verdict, const observe::LogSink& log,
                 uint32_t site);

  const Plan& plan() const { return plan_; }
  Cluster& cluster() { return cluster_; }
  FaultDriver& faults() { return faults_; }
  // Null without an oracle, until supervise().
  Supervision* supervision() { return supervision_ ? &*supervision_ : nullptr; }
  Supervision& supervise();
  // Null without hosts.
  HostChecker* hosts() { return hosts_ ? &*hosts_ : nullptr; }

  // A fiber of this cluster is about to be held.
  void held(const Holds::Hold& hold, HoldRule::Then then);

  // Ends the faults, and lets the plan's core run.
  void heal();
  // That core is too small to make progress, so it is stuck() from the start.
  bool lacks_majority() const { return lacks_majority_; }
  // The nodes that run since then: the core, or all.
  Cluster::Nodes present() const { return present_; }
  bool is_complete() const { return present_ == cluster_.everybody(); }
  // Whether the nodes outside the core are to return, and would be admitted.
  bool may_come_back() const { return plan_.comeback != 0 && refused() == 0; }
  void bring_back();
  // Call it often after heal(). It brings the other nodes back if the core needs them.
  void watch_core();
  // Whether only an operator could decide how to go on, so that no progress is required.
  bool stuck() const { return world_.now() >= stuck_from_; }
  // Whether a move is to fill a node that stays away, and is never declared dead.
  bool move_awaits_absent_node() const;

 private:
  Cluster::Nodes refused() const;
  Cluster::Nodes core() const;
  bool is_present(NodeId node) const;
  bool awaits_first_admission();
  void look_for_witnesses();

  World& world_;
  const Plan plan_;
  Verdict verdict_;
  Cluster cluster_;
  FaultDriver faults_{world_, plan_, cluster_};
  StateProbes states_;
  AppliedCommands commands_{cluster_};
  BodyRetentionChecker retention_{cluster_};
  PinChecker pins_{plan_, cluster_, commands_};
  TwoPhaseChecker two_phase_{commands_, verdict_};
  RegistryChecker registry_{world_, plan_, cluster_, commands_};
  FragmentChecker fragments_{world_, plan_, cluster_, commands_};
  PackChecker packs_{plan_, cluster_, commands_};
  VoteChecker votes_{world_, cluster_};
  BootChecker boots_{cluster_};
  KnownDisksChecker known_disks_{plan_, cluster_};
  FlushChecker flushes_{cluster_};
  FreshnessChecker freshness_{world_, plan_, cluster_};
  FileCensus files_{world_, plan_, cluster_};
  std::optional<HostChecker> hosts_;
  std::optional<Supervision> supervision_;
  Cluster::Nodes present_ = 0;
  bool lacks_majority_ = false;
  Instant next_look_{};
  Instant witnesses_lost_since_ = kNever;
  Instant stuck_from_ = kNever;
};

}  // namespace drumlin::sim
