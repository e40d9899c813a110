// DriveFaults: the faults of a plan that strike data drives and body files. Each tells the cluster
// which files it may have taken.
//
// Violation ("read_only"): a node with the last copies does not serve those of a read-only drive.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/faults/storage_operator.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class DriveFaults {
 public:
  DriveFaults(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), cluster_(cluster), operator_(world, plan, cluster) {}

  // False if the fault is of another kind.
  bool strike(const Fault& fault);
  // Ends the faults that would end by themselves, except for long stalls.
  void end();
  // Breaks up to `max` data drives of any nodes, as far as every body stays readable by what the
  // disks hold. Returns whether it has broken one. REQUIRES: all nodes have converged.
  bool break_drives(uint32_t max);
  // Whether no command is in progress.
  bool done() const { return operator_.done(); }

 private:
  // These return whether the fault had anything to strike.
  bool strike_drive(const Fault& fault, uint32_t bay, const DevicePtr& device);
  bool take_out(const Fault& fault, const std::vector<uint32_t>& bays);
  bool add(uint32_t node, uint32_t bay);
  bool rot(const Fault& fault);
  bool all_bodies_readable();
  void fail_once(const Fault& fault, const DevicePtr& device);
  void turn_read_only(const Fault& fault, const DevicePtr& device);
  void check_still_served(uint32_t node, const DevicePtr& device);
  void lack_a_descriptor(const Fault& fault, const DevicePtr& device);
  void stall(const Fault& fault, const DevicePtr& device);
  void roll_back(const Fault& fault, uint32_t bay, const DevicePtr& device);
  void insert_empty(uint32_t node, uint32_t bay);
  void lose_files(uint32_t node, const SimDisk& disk);
  void trouble(uint32_t node, int64_t for_ms = 0);
  // Runs the action after this time, or at end() if that comes first.
  void later(int64_t after_ms, std::function<void()> action);

  World& world_;
  Cluster& cluster_;
  StorageOperator operator_;
  std::map<uint64_t, std::function<void()>> pending_;
  uint64_t next_pending_ = 0;
  bool ended_ = false;
};

}  // namespace drumlin::sim
