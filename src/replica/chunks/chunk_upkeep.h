// ChunkUpkeep: keeps the chunks on this node in step with the state of its shards.
//
// Only the shard's state decides what can be removed. A body is deleted once the entry with its
// number is applied and it is neither a draft nor has an owner. Its chunks stay for a while for
// clients that still read it. A body that lacks chunks is passed to Repair. Bodies that
// earlier releases stored as rows move to files. The leader also drops drafts that no client writes
// any more.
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
#include "replica/disk/disk_health.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/services.h"

namespace drumlin::replica {

class ChunkUpkeep final : public ChunkTracker {
 public:
  // All arguments must outlive it.
  ChunkUpkeep(Services& services, const Groups& groups, const Space& space,
              const DiskHealth& health, Chunks& chunks, Repair& repair);

  // Runs until `stop`, in its own fiber. Starts by reconciling all shards.
  void run(Cancellation& stop);

  // Whether the chunks of all shards were compared with their states, so that Repair knows of
  // every missing one.
  bool up_to_date() const {
    return began_ && !reconciling_ && to_reconcile_.empty() && retry_at_.empty();
  }

  // The bodies that are still rows of the kv, and should become files.
  size_t bodies_in_rows() const;
  // Reconciles all shards, because files may have been lost or have returned. Does not yield.
  void drives_changed();

  // Whether all coded bodies of a shard can be read. Yields. The copy of a coded body that turns up
  // later, as with a drive that returns, is deleted only then: it may be all that is left.
  using FragmentCheck = std::function<Result<bool>(uint32_t shard)>;
  void set_fragment_check(FragmentCheck check) { fragment_check_ = std::move(check); }
  Result<bool> fragments_suffice(uint32_t shard) const { return fragment_check_(shard); }

  // ChunkTracker
  void used(uint32_t shard, const shard::LargeBody& body, bool check) override;
  void gone(uint32_t shard, const std::vector<uint64_t>& bodies) override;
  void coded(uint32_t shard, const std::vector<uint64_t>& bodies, bool long_ago) override;
  void reconcile(uint32_t shard) override;
  std::vector<shard::LargeBody> incomplete(uint32_t shard,
                                           std::vector<shard::LargeBody> bodies) override {
    return chunks_.incomplete(shard, std::move(bodies));
  }
  Status complete(uint32_t shard, const shard::LargeBody& body, Instant deadline) override {
    return repair_.complete_or_defer(shard, body, deadline, Repair::Rate::kLimited);
  }
  size_t restore_damaged(Instant deadline) override { return repair_.restore_damaged(deadline); }

 private:
  // The bodies of one object or of one round. They are removed together, as a reader of one may
  // need the next.
  struct PendingRemoval {
    Instant due;
    uint32_t shard = 0;
    std::vector<uint64_t> bodies;
    bool coded = false;
  };
  struct CodedCopies {
    Instant due;
    std::vector<uint64_t> bodies;
  };
  void release_coded_copies(const Cancellation& stop);
  void schedule_reconcile(uint32_t shard);
  void check_lost_ends();
  void make_states_durable(const std::vector<PendingRemoval>& due);
  void reconcile_next();
  void reconcile_postponed();
  void move_to_files(Cancellation& stop);
  void remove_due(const Cancellation& stop);
  void end_leftovers(Cancellation& stop);
  void trim(Group& group, const shard::Payload& removal, Cancellation& stop);
  std::vector<uint64_t> abandoned(uint32_t shard, const shard::Leftovers& left);

  Services& services_;
  const Groups& groups_;
  const Space& space_;
  const DiskHealth& health_;
  Chunks& chunks_;
  Repair& repair_;
  std::deque<PendingRemoval> removals_;  // by time
  std::set<uint32_t> to_reconcile_;
  std::map<uint32_t, Instant> retry_at_;  // shards that could not be read, and when to try again
  // Shards whose log has lost its end. Bodies that were begun up to this index may have no owner,
  // which can be decided once the shard has applied that much. 0: not determined yet.
  std::map<uint32_t, LogIndex> lost_ends_;
  std::set<uint32_t> protected_;  // shards whose orphans stay, see Services::protects_files
  std::map<uint32_t, std::vector<uint64_t>> in_rows_;  // by shard, as Census::in_rows
  std::set<uint32_t> without_files_;  // shards whose new bodies became rows at their last census
  std::map<uint32_t, Instant> move_again_;  // shards with a body that could not move to a file
  std::map<uint32_t, CodedCopies> coded_copies_;  // by shard; they wait for the check
  FragmentCheck fragment_check_ = [](uint32_t /*shard*/) { return false; };
  bool began_ = false;
  bool reconciling_ = false;
  WaitQueue wanted_;
};

}  // namespace drumlin::replica
