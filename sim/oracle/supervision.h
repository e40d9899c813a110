// Supervision: all parts that a run needs if its plan has an oracle, behind one small interface.
//
//   oracle.h            knows where the data lies, limits destruction, and finds losses
//   hardware.h          hides and destroys drives and nodes, and lets the operator mend them
//   advised_operator.h  repairs the cluster by the advice of its nodes
//   claim_checker.h     compares their claims with the truth
//   loss_drill.h        finally loses objects, which must be named exactly
//   disaster_drill.h    and then whole shards, or their last writes
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "drives/body_file.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class DrillSteps;

class Supervision {
 public:
  // The arguments must outlive it, and it the last process.
  Supervision(World& world, const Plan& plan, Cluster& cluster);
  ~Supervision();
  Supervision(const Supervision&) = delete;
  Supervision& operator=(const Supervision&) = delete;

  // The clock phase begins.
  void start();
  // Instead of start(), at the end of a plan without an oracle: see Hardware::take_over().
  void take_over(Cluster::Nodes present);
  // Sees every fault. False if it is for another part to carry it out.
  bool strike(const Fault& fault);
  void held(const Holds::Hold& hold);
  // A node is about to delete this file.
  void before_removal(uint32_t node, const SimDisk& disk, const drives::FileId& id);
  // Whether requests may fail because data is hidden or lost.
  bool hides_data() const;

  // The steps of the end phase run the world, and return false after a violation.
  // The faults end, and the operator must make the cluster healthy, with `commands_done`.
  // `is_in_vain`: asked all the while; true if the other site keeps it from becoming healthy.
  bool repair(
      std::function<bool()> commands_done,
      const std::function<bool()>& is_in_vain = [] { return false; });
  // The checks of a cluster that has converged, and whose history has been judged.
  void conclude(const std::function<bool()>& converge);
  // As Oracle::stop_judging().
  void stop_judging();

 private:
  struct Parts;
  bool wait(const std::string& checker, const std::function<bool()>& done,
            const std::function<std::string()>& why_not);
  bool await(const DrillSteps& steps);
  bool restart_in_order();
  bool lose_objects(const std::function<bool()>& converge);
  void survive_a_disaster();

  std::unique_ptr<Parts> parts_;
};

}  // namespace drumlin::sim
