// RunObserver: is notified of a run's progress, from its first event to its verdict. It must not
// suspend or change the run.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/rigs/raft/cluster.h"
#include "sim/runtime/world.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {

class RunObserver {
 public:
  virtual ~RunObserver() = default;
  // Called before the first event. Both arguments stay valid until the last call.
  virtual void on_begin(World& world, Cluster& cluster) = 0;
  // The phases are described in run.h.
  virtual void on_phase(std::string_view phase) = 0;
  virtual void on_fault(const Fault& fault) = 0;
  virtual void on_hold(const Holds::Hold& /*hold*/) {}
  // Each client has at most one request in flight.
  virtual void on_request(uint32_t client, const Op& op, uint32_t node) = 0;
  virtual void on_response(uint32_t client, const S3Answer& answer) = 0;
  // The simulator does something that no line of the plan names, as in Report::own_steps.
  virtual void on_own_step(std::string_view /*words*/) {}
  // A plan with a script (sim/plan/script.h) calls these instead of the four above, and on_begin()
  // for each site. Nodes have the script's numbers. Requests are numbered from 0.
  virtual void on_action(std::string_view /*verb*/, uint32_t /*node*/, Duration /*length*/,
                         std::string_view /*words*/) {}
  virtual void on_script_request(uint32_t /*node*/, std::string_view /*words*/) {}
  // `status`: 0 without an answer. `wrong`: why no correct store could give it; mostly empty.
  virtual void on_script_answer(size_t /*request*/, int /*status*/, std::string_view /*words*/,
                                std::string_view /*wrong*/) {}
  // A plan with a schedule (sim/rigs/rig.h) calls these instead of the above: with its Raft cores,
  // if any, with each command before it runs, and with each effect of the command.
  virtual void on_raft_cluster(raft::sim::Cluster& /*cores*/) {}
  virtual void on_command(std::string_view /*line*/) {}
  virtual void on_event(std::string_view /*line*/) {}
  // A checker has found the run's first violation.
  virtual void on_violation() = 0;
};

}  // namespace drumlin::sim
