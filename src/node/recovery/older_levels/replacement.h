// OlderReplacement: replaces the lost disk of a node while the registry names no disks: below
// feature level 24, and with storage.kv = "memory". It is frozen: see ../replacement.h.
//
// The logs know only node numbers then, so the new disk must stand in for the lost one.
//
// An operator tells any other node that the disk is lost: replace(). All other nodes then retire
// the disk durably: they refuse it, and accept the next disk with the node's id in its place.
//
// The new disk does not know the votes and acknowledgements of the lost one. So before it takes
// part, it asks all others what these can have been (lost_disk_bounds()), and starts again as a
// replica that has lost everything (take_over()):
//   - its boot counter leaps beyond any that the lost disk can have had, because shards identify a
//     node's commands by it;
//   - its term in each shard is the highest of the others, and its vote in that term is used up.
//     The lost disk may have voted in any term that another voter has entered, and in no later one;
//   - each shard is marked as lost (raft::Damage). It follows no leader that may count on the
//     lost disk, and votes as if it had all of that term, until a later leader has filled it.
// Others answer only after they have retired the old disk, and the new disk asks only nodes that
// have recorded it, so no action of the old disk is missed.
//
// Shards whose remaining voters are no majority do not wait for new disks: see ../shard_recovery.h.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "membership/older_levels/disk_exchange.h"
#include "node/recovery/disk_views.h"
#include "node/recovery/shard_recovery.h"

namespace drumlin::node {

// Upper bounds of the boot counter and the terms that the lost disk of a node can have used.
struct LostDiskBounds {
  uint64_t boot = 0;
  std::map<GroupId, Term> terms;
  bool stands_in = true;  // false: the registry names disks, and only `boot` matters
};

struct KnownBounds {
  bool retired = false;  // the node knows of a lost disk of the asker
  LostDiskBounds bounds;
  void fields(auto& a) { a(retired, bounds.boot, bounds.terms); }
};
struct GetLostDiskBounds {
  static constexpr rpc::Kind kKind{.number = 14,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = KnownBounds;
};

// As PeerDisks::retire().
struct RetireDisks {
  static constexpr rpc::Kind kKind{.number = 13,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = void;
  NodeId node;
  std::vector<uint64_t> incarnations;
  void fields(auto& a) {
    a(node);
    a.rest(incarnations);
  }
};

// Whether the receiver's shard 0 may have a registry that names disks, in its state or its log.
struct PendingRegistry {
  bool exists = false;
  void fields(auto& a) { a(exists); }
};
struct FindPendingRegistry {
  static constexpr rpc::Kind kKind{
      .number = 99, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = true};
  using Answer = PendingRegistry;
};

class OlderReplacement {
 public:
  struct Parts : LocalNode {
    membership::RegistryUpdater& registry;
    membership::PeerDisks& peer_disks;
    membership::DiskExchange& disk_exchange;
    replica::Services& services;
    const replica::ReplicaSet& replicas;
    const DiskViews& disk_views;
    ShardRecovery& recovery;
  };
  explicit OlderReplacement(const Parts& parts);

  // As Replacement::replace(), but all other nodes must answer. REQUIRES: `nodes` are peers.
  Result<Replaced> replace(const std::vector<NodeId>& nodes, bool accept_loss, bool dry_run);

  // For a fresh disk that all others have recorded. Yields until all have answered. Empty: it does
  // not replace a lost disk, or `stop` was cancelled. The answer is void if the registry names
  // disks afterwards.
  std::optional<LostDiskBounds> lost_disk_bounds(Cancellation& stop);

 private:
  Instant deadline() const;
  Result<DiskSurvey> ask_others(const std::vector<NodeId>& nodes);
  size_t count_in_doubt(const DiskSurvey& survey) const;
  Result<ShardRecovery::Plan> weigh(const DiskSurvey& survey, bool accept_loss, Replaced& out);
  Status retire(const std::map<NodeId, std::vector<uint64_t>>& lost);
  Status restart_shards(const std::vector<NodeId>& nodes, bool accept_loss, Replaced& out);
  Result<PendingRegistry> find_pending_registry() const;
  Result<bool> has_pending_registry(const DiskSurvey& survey) const;
  KnownBounds bounds_of(NodeId node) const;

  const Parts parts_;
};

// Admits the fresh disk of a stopped node, whose replicas of `groups` count as lost.
// `hard_states` must have the new terms, and be closed. Durable on return; yields.
Status take_over(wal::SuperblockStore& superblock, const LostDiskBounds& lost_disk,
                 const std::vector<GroupId>& groups);

}  // namespace drumlin::node
