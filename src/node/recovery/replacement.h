// Replacement: `drumlin admin replace`, which gives up the lost disks of some nodes.
//
//   1. weigh    the other nodes say what is left. Nothing changes unless the cost is accepted
//   2. retire   the registry loses the disks (placement/disks.h), so all nodes refuse them
//   3. restart  shards without a majority go on on a remaining replica (shard_recovery.h)
//
// The rest needs no command. Leaders remove the retired disks from their shards. The controller
// enters the next fresh disk of each node, and leaders add that as a learner.
//
// Step 2 needs only shard 0. Step 3 needs every node that has a disk, as any may have the newest
// copy, and all must refuse the lost disks before their logs are compared.
#pragma once

#include <map>
#include <vector>

#include "node/recovery/older_levels/replacement.h"

namespace drumlin::node {

// The shards that a node leads, each with its number of complete copies.
struct LedCopies {
  std::vector<std::pair<uint32_t, uint32_t>> shards;
  void fields(auto& a) { a.rest(shards); }
};
struct CountCopies {
  static constexpr rpc::Kind kKind{.number = 15,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = LedCopies;
};

struct CopyCounts {
  // Number of shards by their number of complete copies, up to Registry::copies(). Key 0: shards
  // without a reachable leader.
  std::map<size_t, size_t> shards;
  size_t incomplete = 0;  // shards with fewer than Registry::copies_of()
};

class Replacement {
 public:
  struct Parts : LocalNode {
    membership::RegistryUpdater& registry;
    const replica::ReplicaSet& replicas;
    const DiskViews& disk_views;
    ShardRecovery& recovery;
    OlderReplacement& older;
  };
  explicit Replacement(const Parts& parts);

  // Declares the disks of these nodes lost. Yields. kInvalidArgument: no such nodes.
  // kFailedPrecondition: one of them still runs, or acknowledged writes may be lost and
  // `accept_loss` is not set. kUnavailable: a needed node does not answer; repeat the call, as the
  // disks may be retired already. With `dry_run` it changes nothing, and reports a loss instead of
  // refusing it.
  Result<Replaced> replace(const std::vector<NodeId>& nodes, bool accept_loss,
                           bool dry_run = false);

  // Yields.
  CopyCounts copies();

 private:
  Status check_named(const std::vector<NodeId>& nodes) const;
  Result<ShardRecovery::Plan> weigh(const DiskSurvey& survey, Replaced& out);
  Status retire(const std::vector<NodeId>& nodes, const placement::Registry& weighed, bool forked);
  Status restart_shards(const std::vector<NodeId>& nodes, bool accept_loss, Replaced& out);
  LedCopies led() const;

  const Parts parts_;
};

}  // namespace drumlin::node
