// Hardware: the machines and drives of a plan with an oracle: the faults that hide or destroy them,
// and what an operator does with them by hand.
//
// Any number of drives and nodes may be away at once. A drive that dies, or a node that is lost, is
// at first only out of reach. Some seconds later the oracle decides: the drive is destroyed if no
// data needs it, and otherwise turns out to be repairable. The delay keeps a fault from destroying
// a copy that a node has just been shown, which no store could survive.
//
// Violation ("empty"): a node or drive that Drumlin has let go has what a body needs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/oracle/oracle.h"
#include "sim/oracle/quiet_time.h"

namespace drumlin::sim {

class Hardware {
 public:
  // Polls the cluster until the world ends.
  Hardware(World& world, Cluster& cluster, Oracle& oracle, const QuietTime& quiet);

  // False if the fault is of another kind.
  bool strike(const Fault& fault);
  // From now on no drive or node returns by itself.
  void end() { ended_ = true; }
  // The node is lost at once, without the oracle's consent.
  void lose(uint32_t node, bool with_data_drives);

  // Adopts what the faults of a plan without an oracle have left: broken drives are destroyed, and
  // the nodes that are not `present` are off, or lost if their disks are damaged.
  void take_over(Cluster::Nodes present);

  // -- By the operator's hand.

  enum class State : uint8_t { kWorks, kUnclear, kLost };
  // Starts the node, if that is possible.
  State start(uint32_t node);
  bool is_lost(uint32_t node) const;
  // Starts a lost node on an empty system drive, with the data drives that it still has.
  void insert_system_drive(uint32_t node);

  // Mounts or repairs the drive with this id, if that is possible, and says where it is then.
  State recover_drive(uint32_t node, uint64_t id, std::string& path);
  // Sees to it that a working drive is at this path: its own, or an empty one.
  State fill_bay(uint32_t node, const std::string& path);
  // The labelled drive of the bay, even if it is unmounted. Null if the bay has no such drive.
  DevicePtr drive_of(uint32_t node, uint32_t bay) const;
  DevicePtr drive_at(uint32_t node, const std::string& path) const {
    return cluster_.machine(node).drives().at(path);
  }
  // Takes out a drive that its node has given up, and returns the path of the empty one that takes
  // its place, if it had one. `said_to_be_needless`: the command has named no cost.
  std::string retire_drive(uint32_t node, const DevicePtr& device, bool said_to_be_needless);
  // Moves the drives that no node uses any more to this node, and returns their paths.
  std::vector<std::string> mount_former_drives(uint32_t node);
  // A command would label an empty mount point, so no fault unmounts a drive of the node meanwhile.
  void begin_command(uint32_t node) { commands_[node] = Duration::max(); }
  void end_command(uint32_t node);

 private:
  struct Place {
    DevicePtr device;
    uint32_t bay = 0;  // 0: on the shelf
  };
  struct Outage {
    Fault fault;
    Duration since{};  // in quiet time
    bool lost = false;
  };

  bool carry_out(const Fault& fault);
  bool switch_off(const Fault& fault);
  void switch_on(uint32_t node);
  bool unmount(const Fault& fault, const std::vector<uint32_t>& bays);
  bool roll_back(uint32_t node, uint32_t bay, const std::shared_ptr<const Inode>& image);
  bool damage_files(const Fault& fault);
  void later(int64_t after_ms, std::function<void()> action);

  void watch();
  void decide(uint32_t node, Outage& outage);
  void take_away(uint32_t node);
  void mount(uint32_t node, const DevicePtr& device, uint32_t bay);
  void hide_files(uint32_t node, const SimDisk& disk);
  State repair(const DevicePtr& device);
  Place find(uint32_t node, uint64_t id) const;
  DevicePtr in_use(uint32_t node, uint32_t bay) const;
  std::vector<std::pair<DevicePtr, Duration>>::iterator dying(const DevicePtr& device);

  World& world_;
  Cluster& cluster_;
  Oracle& oracle_;
  const QuietTime& quiet_;
  std::map<uint32_t, Outage> outages_;
  std::vector<std::pair<DevicePtr, Duration>> dying_;  // with the quiet time of their faults
  std::map<uint32_t, Duration> commands_;              // by node: until when, in quiet time
  std::set<uint32_t> new_disks_;                       // that the others have not admitted yet
  std::set<uint32_t> taken_away_;
  bool ended_ = false;
};

}  // namespace drumlin::sim
