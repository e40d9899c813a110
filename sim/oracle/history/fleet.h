// Fleet: the machines of a history, with all disks that each node number has had. It starts and
// stops them, and restarts a process that ends, as a service manager does.
//
// An old machine is a disk with its settings. It runs in the simulated machine of its number, so
// never together with its successor. Calls may run the world, and must not come from a fiber.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "sim/cluster/cluster.h"

namespace drumlin::sim {

using NodeNumbers = std::set<uint32_t>;

struct FleetDisk {
  bool expected = false;   // it is its node's first disk, or the first after a `replace`
  bool served = false;     // a client has had an answer through it
  bool took_part = false;  // at such an answer. A disk that is not admitted yet passes reads on too
  bool leaving = false;    // its node may have been removed
  bool given_up = false;   // its node was removed, or named in a `replace`
  // It was given up before a loss was accepted. Such disks may have a majority among themselves,
  // and cannot know that the cluster has gone on without them.
  bool split_off = false;
  bool fenced = false;  // and that command has succeeded
  // While it is not in the machine.
  std::shared_ptr<const Inode> image;
  node::Config config;
};

class Fleet {
 public:
  using DiskPtr = std::shared_ptr<FleetDisk>;

  // REQUIRES: all nodes are members. The world must not run after the fleet is destroyed.
  Fleet(World& world, const Plan& plan, Cluster& cluster);

  NodeNumbers numbers() const;
  // The disk in the node's machine, and the one that belongs there. Either may be null.
  DiskPtr inserted(uint32_t node) const { return places_.at(node).inserted; }
  DiskPtr current(uint32_t node) const { return places_.at(node).current; }
  // The nodes whose current disk has served, and that are not being removed.
  NodeNumbers members() const;
  // Those of them that run on that disk. Nodes that are cut off count only if there are no others.
  std::vector<uint32_t> contacts() const;
  // Whether no other member has taken part, so that nothing of the cluster would be left.
  bool is_last_member(uint32_t node) const;
  bool is_cut_off(uint32_t node) const { return places_.at(node).side != 0; }
  bool is_throttled() const { return catch_up_bytes_per_s_ != 0; }
  // Whether it has lost a disk that has taken part, and that the operator has not given up. Any
  // other has not used up the last replacement.
  bool misses_a_member(uint32_t node) const;
  // Whether it was replaced, and has had no disk since.
  bool expects_disk(uint32_t node) const { return places_.at(node).expects_disk; }
  // Whether its data directory has no superblock.
  bool is_blank(uint32_t node);

  // As the steps in steps.h. REQUIRES, except for join(): the node is one of numbers().
  void join(uint32_t node);
  void start(uint32_t node);
  void stop(uint32_t node);
  void kill(uint32_t node);
  void cut_power(uint32_t node);
  void cut_off(const NodeNumbers& nodes);
  void slow_down(uint32_t node, uint32_t kib_per_s);
  void throttle(uint32_t kib_per_s) { catch_up_bytes_per_s_ = uint64_t{kib_per_s} << 10; }
  void begin_upgrade() { upgrades_ = true; }
  void finish_upgrade();
  void heal();
  void lose(uint32_t node);
  void start_empty(uint32_t node);
  void bring_back(uint32_t node);
  void dismiss(uint32_t node);
  // Reconnects the node, and starts it on its current disk.
  void restore(uint32_t node);

  // The operator is about to remove the node, or has learnt that the cluster refuses that.
  void set_leaving(uint32_t node, bool leaving);
  // None of the node's disks counts any more. One that runs goes on.
  void give_up(uint32_t node);
  // The operator is about to accept a loss.
  void accept_loss();
  // `replace` has succeeded for these nodes.
  void replaced(const NodeNumbers& nodes);

 private:
  struct Place {
    DiskPtr inserted;
    DiskPtr current;
    DiskPtr observed;  // the disk that the checkers of the replicas know
    std::vector<DiskPtr> former;
    bool expects_disk = false;
    bool was_emptied = false;
    bool on = false;
    Duration restart_delay{};
    uint32_t side = 0;  // of the network
  };
  void boot(uint32_t node);
  void configure(uint32_t node);
  void exited(uint32_t node);
  void take_out(uint32_t node);
  void insert(uint32_t node, const DiskPtr& disk);
  bool keeps_founders(uint32_t node) const;
  void update_excuse(uint32_t node);
  void update_network();

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Rng rng_ = world_.stream("fleet");
  std::map<uint32_t, Place> places_;
  std::map<uint32_t, uint64_t> bandwidths_;  // of slow nodes, in bytes per second
  uint64_t catch_up_bytes_per_s_ = 0;        // 0: as the plan says
  uint32_t sides_ = 0;
  bool upgrades_ = false;
};

}  // namespace drumlin::sim
