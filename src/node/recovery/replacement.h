// Replacement: replaces the lost disk of a node by an empty one.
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
// Shards whose remaining voters are no majority do not wait for new disks: see shard_recovery.h.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "membership/disks/disk_exchange.h"
#include "node/recovery/shard_recovery.h"

namespace drumlin::node {

// Upper bounds of the boot counter and the terms that the lost disk of a node can have used.
struct LostDiskBounds {
  uint64_t boot = 0;
  std::map<GroupId, Term> terms;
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

// What one node knows about the disks in question and the shards.
struct DiskView {
  struct Disk {
    uint64_t known = 0;  // incarnation of the disk that it knows; 0: none
    bool heard = false;
    std::vector<uint64_t> retired;
    void fields(auto& a) { a(known, heard, retired); }
  };
  bool has_listened = false;
  std::map<NodeId, Disk> disks;
  std::set<uint32_t> whole;  // shards of which it has a complete replica
  std::set<uint32_t> led;
  void fields(auto& a) { a(has_listened, disks, whole, led); }
};
struct ViewDisks {
  static constexpr rpc::Kind kKind{.number = 12,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = DiskView;
  std::vector<NodeId> nodes;
  void fields(auto& a) { a.rest(nodes); }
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

// The effect of a replacement on the shards.
struct Replaced {
  size_t shards = 0;    // shards with replicas on the replaced nodes
  size_t one_copy = 0;  // how many of these have one complete copy left
  size_t no_copy = 0;
  size_t restarted = 0;   // shards without a majority that go on on the remaining nodes
  std::string loss = {};  // what is given up, in lines for people
  // As ShardRecovery::count_unreadable(). May be empty if there are none.
  std::vector<uint64_t> unreadable = {};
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
    membership::PeerDisks& peer_disks;
    membership::DiskExchange& disk_exchange;
    const replica::ReplicaSet& replicas;
    ShardRecovery& recovery;
  };
  explicit Replacement(const Parts& parts);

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

 private:
  using View = DiskView;
  View view(const std::vector<NodeId>& nodes) const;
  Instant deadline() const;
  Result<std::map<NodeId, View>> ask_others(const std::vector<NodeId>& nodes);
  size_t count(const std::vector<NodeId>& nodes, const std::map<NodeId, View>& views,
               Replaced& out) const;
  Result<ShardRecovery::Plan> weigh(const std::vector<NodeId>& nodes,
                                    const std::map<NodeId, View>& views, bool accept_loss,
                                    Replaced& out);
  Status retire(const std::map<NodeId, std::vector<uint64_t>>& lost);
  Status restart_shards(const std::vector<NodeId>& nodes, bool accept_loss, Replaced& out);
  KnownBounds bounds_of(NodeId node) const;
  LedCopies led() const;

  const Parts parts_;
};

// Turns the fresh disk of a stopped node into that of a replica that has lost everything.
// `hard_states` must have the new terms, and be closed. Durable on return; yields.
Status take_over(wal::SuperblockStore& superblock, const LostDiskBounds& lost_disk,
                 const std::vector<GroupId>& groups);

}  // namespace drumlin::node
