// ChunkUpkeep: keeps the chunks on this node in step with the state of its shards.
//
// Only the shard's state decides what can be removed. A body is deleted once the entry with its
// number is applied and it is neither a draft nor has an owner. A body that lacks chunks is passed
// to Repair. Bodies that earlier releases stored as rows move to files.
//
// All calls run on the reactor.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "replica/chunks/chunk_tracker.h"
#include "replica/chunks/chunks.h"
#include "replica/chunks/older_levels/gate.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/pins/leftover_remover.h"
#include "replica/repair/repair.h"
#include "replica/services.h"

namespace drumlin::replica {

class ChunkUpkeep final : public ChunkTracker {
 public:
  // All arguments must outlive it.
  ChunkUpkeep(Services& services, const Groups& groups, const Space& space,
              LeftoverRemover& leftovers, Chunks& chunks, Repair& repair, Gate& gate);

  // Runs until `stop`, in its own fiber. It begins by reconciling all shards.
  void run(Cancellation& stop);

  // The bodies that are still rows of the kv, and should become files.
  size_t bodies_in_rows() const;
  // For a partial file that is idle. Yields.
  void remove_if_gone(uint32_t shard, uint64_t body);
  // Reconciles all shards, because files may have been lost or have returned. Does not yield.
  void drives_changed();

  // The copy of a coded body may be all that is left of it, so the collector judges it. It is told
  // through `listener`, which must not yield, and returns the proofs for copies of one shard.
  using CodedListener = std::function<void(uint32_t shard, const std::vector<uint64_t>& bodies)>;
  void on_coded(CodedListener listener) { on_coded_ = std::move(listener); }
  void remove_coded(const std::vector<drives::DeletionProof>& proofs, Duration delay);

  // ChunkTracker
  void used(uint32_t shard, const shard::LargeBody& body, bool check) override;
  void gone(uint32_t shard, const std::vector<uint64_t>& bodies) override;
  void coded(uint32_t shard, const std::vector<uint64_t>& bodies) override;
  void held(uint32_t shard) override { leftovers_.look_soon(shard); }
  void reconcile(uint32_t shard) override;
  void body_absent(uint32_t shard) override { repair_.look_for_absent(shard); }
  Status await_bodies_of(const SnapshotPart& part) override {
    const Group& group = *groups_.at(GroupId(part.shard));
    return gate_.applies_to(group) ? gate_.await_bodies_of(group, part) : Status();
  }
  size_t restore_damaged(Instant deadline) override { return repair_.restore_damaged(deadline); }

 private:
  // The bodies of one object or of one round. They are removed together, as a reader of one may
  // need the next.
  struct PendingRemoval {
    Instant due;
    uint32_t shard = 0;
    std::vector<uint64_t> bodies;
    bool waits_for_readers = false;
    std::map<uint64_t, drives::DeletionProof> of_holders = {};  // for the coded ones
  };
  void schedule_removal(PendingRemoval removal, Duration delay);
  void schedule_reconcile(uint32_t shard, bool unknown = false);
  void check_lost_ends();
  void make_states_durable(const std::vector<PendingRemoval>& due);
  void reconcile_next();
  void reconcile_postponed();
  void move_to_files(Cancellation& stop);
  void remove_due(const Cancellation& stop);

  Services& services_;
  const Groups& groups_;
  const Space& space_;
  LeftoverRemover& leftovers_;
  Chunks& chunks_;
  Repair& repair_;
  Gate& gate_;
  std::deque<PendingRemoval> removals_;  // by time
  std::set<uint32_t> to_reconcile_;
  std::map<uint32_t, Instant> census_due_;  // by shard
  // Shards whose log has lost its end. Bodies that were begun up to this index may have no owner,
  // which can be decided once the shard has applied that much. 0: not determined yet.
  std::map<uint32_t, LogIndex> lost_ends_;
  std::set<uint32_t> protected_;  // shards whose orphans stay, see Services::protects_files
  std::map<uint32_t, std::vector<uint64_t>> in_rows_;  // by shard, as Census::in_rows
  std::set<uint32_t> without_files_;  // shards whose new bodies became rows at their last census
  std::map<uint32_t, Instant> move_again_;  // shards with a body that could not move to a file
  CodedListener on_coded_;
  WaitQueue wanted_;
};

}  // namespace drumlin::replica
