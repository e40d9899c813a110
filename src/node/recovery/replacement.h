// Replacement: replaces the lost disk of a node by an empty one.
//
// An operator tells any other node that the disk is lost: replace(). All other nodes then retire
// the disk durably: they refuse it, and accept the next disk with the node's id in its place.
//
// The new disk does not know the votes and acknowledgements of the lost one. So before it takes
// part, it asks all others what these can have been (lost_disk_bounds()), and starts again as a
// replica that has lost everything (take_over()):
//   - its boot counter continues after that of the lost disk, because shards identify a node's
//     commands by it;
//   - its term in each shard is the highest of the others, and its vote in that term is used up.
//     The lost disk may have voted in any term that another voter has entered, and in no later one;
//   - each shard is marked as lost (raft::Damage). Leaders ignore its earlier acknowledgements and
//     fill it; until that is done, its vote counts only if every voter agrees.
// Others answer only after they have retired the old disk, and the new disk asks only nodes that
// have recorded it, so no action of the old disk is missed.
//
// Shards whose remaining voters are no majority do not wait for new disks: see shard_recovery.h.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/config.h"
#include "node/membership/local_registry.h"
#include "node/peer_set.h"
#include "node/recovery/peer_disks.h"
#include "node/recovery/shard_recovery.h"
#include "node/request_dispatcher.h"
#include "replica/replica_set.h"
#include "rpc/peer.h"

namespace drumlin::node {

// Reason of the loss in shards that a new disk has not restored yet: see wal::Loss.
inline constexpr const char* kDiskWasReplaced = "the node's disk was replaced";

// Upper bounds of the boot counter and the terms that the lost disk of a node can have used.
struct LostDiskBounds {
  uint64_t boot = 0;  // the highest boot counter that any node has seen
  std::map<GroupId, Term> terms;
};

// The effect of a replacement on the shards.
struct Replaced {
  size_t shards = 0;    // shards with replicas on the replaced nodes
  size_t one_copy = 0;  // how many of these have one complete copy left
  size_t no_copy = 0;
  size_t restarted = 0;   // shards without a majority that go on on the remaining nodes
  std::string loss = {};  // what is given up, in lines for people
};

struct CopyCounts {
  // Number of shards by their number of complete copies, up to Registry::copies(). Key 0: shards
  // without a reachable leader.
  std::map<size_t, size_t> shards;
  size_t incomplete = 0;  // shards with fewer than Registry::copies_of()
};

class Replacement {
 public:
  // All arguments must outlive it.
  Replacement(Runtime& runtime, observe::Observer observer, const Config& config,
              LocalRegistry& registry, PeerDisks& peer_disks, replica::ReplicaSet& replicas,
              const PeerSet& peers, ShardRecovery& recovery)
      : runtime_(runtime),
        observer_(observer),
        config_(config),
        registry_(registry),
        peer_disks_(peer_disks),
        replicas_(replicas),
        peers_(peers),
        recovery_(recovery) {}

  // Declares the disks of these nodes lost. Yields. kInvalidArgument: no such nodes.
  // kFailedPrecondition: one of them still runs, or acknowledged writes may be lost and
  // `accept_loss` is not set. kUnavailable: another node does not answer; repeat the call, as some
  // nodes may have retired the disks already. With `dry_run` it changes nothing, and reports a loss
  // instead of refusing it.
  Result<Replaced> replace(const std::vector<NodeId>& nodes, bool accept_loss,
                           bool dry_run = false);

  // For a fresh disk that all others have recorded. Yields until all have answered. Empty: it does
  // not replace a lost disk, or `stop` was cancelled.
  std::optional<LostDiskBounds> lost_disk_bounds(Cancellation& stop);

  // Yields.
  CopyCounts copies();

  // Registers the handlers for the requests that this class sends to other nodes.
  void register_handlers(RequestDispatcher& dispatcher);

 private:
  struct View;
  View view(const std::vector<NodeId>& nodes) const;
  Result<std::string> ask(rpc::Peer& peer, uint8_t kind, std::string payload);
  Result<std::map<NodeId, View>> ask_others(const std::vector<NodeId>& nodes);
  size_t count(const std::vector<NodeId>& nodes, const std::map<NodeId, View>& views,
               Replaced& out) const;
  Result<ShardRecovery::Plan> weigh(const std::vector<NodeId>& nodes,
                                    const std::map<NodeId, View>& views, bool accept_loss,
                                    Replaced& out);
  Status retire(const std::map<NodeId, std::vector<uint64_t>>& lost);
  std::string encode_bounds_of(NodeId node) const;
  std::string led() const;

  Runtime& runtime_;
  observe::Observer observer_;
  const Config& config_;
  LocalRegistry& registry_;
  PeerDisks& peer_disks_;
  replica::ReplicaSet& replicas_;
  const PeerSet& peers_;
  ShardRecovery& recovery_;
};

// Turns the fresh disk of a stopped node into that of a replica that has lost everything.
// `hard_states` must have the new terms, and be closed. Durable on return; yields.
Status take_over(wal::SuperblockStore& superblock, const LostDiskBounds& lost_disk,
                 const std::vector<GroupId>& groups);

}  // namespace drumlin::node
