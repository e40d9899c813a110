// StorageOperator: the operator's commands about drives, coding and packs. It also does what the
// product leaves to an operator, and nothing else: it adds new and failed drives, and removes those
// that are gone for good. A drive that only was missing must return by itself.
//
// Commands are given inside the node, as its API would, and are repeated until they take effect.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "api/admin/node.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

class StorageOperator {
 public:
  StorageOperator(World& world, const Plan& plan, Cluster& cluster);

  // Tries until the cluster agrees, another scheme is chosen, or end() is called.
  void choose_coding(const Fault& fault);
  void choose_packing(const Fault& fault);
  // The node is to use this empty device.
  void add(const DevicePtr& device) { to_add_.push_back(device); }
  // One attempt. False: the node does not use the drive now, or takes no command.
  bool remove(uint32_t node, uint64_t id, bool force);
  // The device is in no bay, but is not given up as long as it exists.
  void wait_for(uint32_t node, const DevicePtr& device) { awaited_.emplace(node, device); }

  void end() {
    ++choices_;
    ++packing_choices_;
  }
  bool is_busy(uint32_t node) const { return !commands_.at(node - 1).expired(); }
  bool done() const;

 private:
  // False: the node is not ready, or is still busy with a command.
  bool command(uint32_t node, std::function<void(node::Node::Parts&)> action);
  bool change_drive(uint32_t node, api::ChangeDrive::Task task, std::string drive);
  void try_coding(const Fault& fault, uint32_t node, uint64_t choice);
  void try_packing(const Fault& fault, uint32_t node, uint64_t choice);
  void look_after_all();
  void look_after(uint32_t node);
  bool still_exists(uint32_t node, uint64_t id) const;

  World& world_;
  Cluster& cluster_;
  std::vector<std::weak_ptr<int>> commands_;  // by node; they expire when their fibers end
  std::vector<DevicePtr> to_add_;
  std::multimap<uint32_t, std::weak_ptr<Device>> awaited_;
  uint64_t choices_ = 0;  // a choice is tried only while this has not changed
  uint64_t packing_choices_ = 0;
};

}  // namespace drumlin::sim
