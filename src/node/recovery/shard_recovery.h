// ShardRecovery: brings back the shards that have lost their majority for good, on the remaining
// nodes and while the other shards serve. Only an operator's command starts it.
//
//   1. (the disks of the lost nodes are retired: replacement.h. No former majority can act again)
//   2. plan()       all remaining nodes say what they have; placement/restarts.h decides
//   3. approve()    no node may have a newer log, or still accept the lost disks
//   4. carry_out()  each host applies its whole log;
//                   if shard 0 is lost, the newest catalogue is reconciled with the partitions;
//                   the registry gets the new targets;
//                   each host restarts its shards (shard/recovery/restart.h), shard 0 first
//
// Each restart is one durable write, and nothing else records the progress. So the command can be
// repeated after any interruption, on any node.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "membership/registry_updater.h"
#include "node/recovery/catalogue_copy.h"
#include "node/recovery/loss_report.h"
#include "placement/restarts.h"

namespace drumlin::node {

// One step of a recovery, on any node. The answer depends on the step. It is patient, because the
// steps of several shards are sent at once, and all must succeed.
struct RecoveryStep {
  static constexpr rpc::Kind kKind{
      .number = 53, .lane = rpc::Lane::kBulk, .prompt = false, .patient = true, .versioned = false};
  using Answer = std::string;
  enum Task : uint8_t {
    kViews = 1,
    kContents,
    kCatalogue,
    kApplyLog,
    kRestart,
    kOwnKey,
    kLacking,
    kLocks
  };
  uint8_t task = 0;  // a later release may have further ones
  uint32_t shard = 0;
  std::string order = {};  // of kRestart; of kLocks, and as its answer: a shard::LockSearch
  void fields(auto& a) {
    a(task, shard);
    a.rest(order);
  }
};

// The answer to RecoveryStep::kViews. A reader must know the number of shards.
struct ReplicaViews {
  std::vector<placement::ReplicaView> shards;
  void fields(auto& a) {
    for (placement::ReplicaView& view : shards) {
      raft::Membership members{view.voters, view.outgoing, {}, view.disks};
      a(view.copy, view.has_state, view.leads, view.term, view.last_term, view.last_index);
      a.encoded(members);
      view.voters = members.voters;
      view.outgoing = members.outgoing;
      view.disks = members.disks;
    }
    for (placement::ReplicaView& view : shards) {
      if (a.more()) a(view.shortened);
    }
  }
};

// The answer to RecoveryStep::kLacking: as CopyProof::lacking(), and the end of the log.
struct LackingBodies {
  uint64_t last_index = 0;
  std::vector<uint64_t> numbers;
  void fields(auto& a) { a(last_index, numbers); }
};

// All calls yield.
class ShardRecovery {
 public:
  struct Parts : LocalNode {
    membership::RegistryUpdater& registry;
    replica::Services& services;
    replica::ReplicaSet& replicas;
    const membership::PeerDisks& peer_disks;
    const CatalogueCopy& catalogue_copy;
    router::Router& router;
  };
  explicit ShardRecovery(const Parts& parts);

  struct Plan {
    placement::Nodes lost;
    placement::Nodes remaining;
    std::vector<NodeId> sources;  // by shard, as placement::best_copy()
    std::vector<placement::ShardRestart> restarts;
    // Whether every remaining node had this node's registry before it said what it has.
    bool fenced = true;
    bool has_absent = false;  // see plan()

    bool restarts_catalogue() const { return !restarts.empty() && restarts.front().shard == 0; }
    bool restarts_shard(uint32_t number) const {
      return std::ranges::count(restarts, number, &placement::ShardRestart::shard) > 0;
    }
  };
  // Changes nothing. kUnavailable: a node that is not `lost` does not answer. kUnsupported: one
  // does not serve the feature level. kFailedPrecondition: as placement::plan_restart().
  // Nodes without a disk count as lost too. The `absent` ones are not asked, and count as intact
  // voters without a state in the shards that they hold.
  Result<Plan> plan(placement::Nodes lost, const placement::Nodes& absent = {});
  // What the plan gives up, in lines for people. Changes nothing. Without `restarts` the shards
  // are to wait for new disks instead, and their catalogue is not reconciled.
  Result<std::string> cost_of(const Plan& plan, bool restarts = true);
  // The part of that cost which needs no restart: the whole copies that only lost disks may have.
  Result<std::string> cost_of_copies(const Plan& plan);
  // As unreadable_bodies(), from the best copies, so it needs no leaders. Changes nothing.
  Result<std::vector<uint64_t>> count_unreadable(const Plan& plan);

  // The proof that a plan may be carried out.
  class Approved {
   public:
    const Plan& plan() const { return plan_; }

   private:
    friend ShardRecovery;
    explicit Approved(Plan plan) : plan_(std::move(plan)) {}
    Plan plan_;
  };
  // Pure. `costs_too_much`: it loses writes, and the operator has not accepted that. kUnavailable.
  // REQUIRES: the disks of the lost nodes were retired before the plan was made.
  static Result<Approved> approve(Plan plan, bool costs_too_much);
  Status carry_out(const Approved& approved);

  // `drumlin admin recover`: lets the shard go on without what this node's replica has lost, or
  // without voters that have left the cluster, or gives up a copy that is set aside. Returns what
  // that costs; `dry_run` changes nothing.
  // kNotFound: this node has no such replica. kFailedPrecondition: it has lost nothing.
  Result<std::string> accept_loss(uint32_t number, bool dry_run);

 private:
  using Views = std::vector<placement::ShardViews>;  // by shard

  Result<std::string> answer(const RecoveryStep& step);
  Result<std::string> ask(NodeId node, const RecoveryStep& step);
  Status add_views(NodeId node, Views& views);
  std::string own_views() const;
  Result<std::string> own_catalogue();
  Result<size_t> count_sole_copies(uint32_t shard, NodeId source,
                                   const placement::Nodes& remaining);
  Result<Remains> gather(const Plan& plan);
  Status find_catalogue(const Plan& plan, Remains& remains);
  Result<std::string> find_own_key(const Plan& plan);
  Status keep_object_locks(const Plan& plan, Remains& remains);
  Status restart(const placement::ShardRestart& restart, const Remains& remains);
  Result<std::string> give_up_copy(uint32_t number, const placement::ShardViews& views,
                                   bool dry_run);
  Result<std::string> restart_without_copy(uint32_t number, bool dry_run);
  Result<std::string> restart_with_loss(uint32_t number, const Plan& planned, bool dry_run);

  const Parts parts_;
};

}  // namespace drumlin::node
