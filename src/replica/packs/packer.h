// Packer: packs the small bodies (shard/packs/types.h) of the shards that this node leads, a few
// shards at a time.
//
//   shard_packer.h    what one shard does next
//   pack_writer.h     copies bodies into a pack
//   pack_reader.h     fetches packed bodies for queries
//
// A node is pressed if it has data drives, and its system drive is over half full or that of a
// voter is short of space. Then bodies do not wait for their age, and smaller packs are made.
//
// Nothing runs in a cluster that has never packed. All calls run on the first reactor.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "replica/coding/applied_history.h"
#include "replica/packs/shard_packer.h"

namespace drumlin::replica {

class Packer {
 public:
  // The large bodies of a shard that no node has intact. Must not yield.
  using FindLost = std::function<std::set<uint64_t>(uint32_t shard)>;
  // All references must outlive it. REQUIRES: Services::pack_transport.
  Packer(Services& services, const Groups& groups, Requests& requests, const Space& space,
         const DiskHealth& health, FindLost find_lost, Cancellation& stop);

  // Starts the fibers.
  void start();
  // Of the shards that this node leads. These do not yield.
  PackingReport report() const;
  PackingBlockage oldest_blockage() const;

 private:
  struct Shard {
    AppliedHistory history;
    std::shared_ptr<ShardPacker> packer;  // null: this node does not lead it
    bool busy = false;                    // it is in the queue, or a worker has it
  };
  void run_ticks();
  void tick();
  void watch_progress(const shard::PackTotals& totals);
  bool is_pressed() const;
  ShardPacker::Conditions conditions_of(GroupId id) const;
  void work();

  Services& services_;
  const Groups& groups_;
  const ShardPacker::Parts parts_;
  const FindLost find_lost_;
  std::map<GroupId, Shard> shards_;
  std::deque<GroupId> queue_;
  WaitQueue queued_;
  bool has_workers_ = false;
  uint64_t waiting_shards_ = 0;  // replicas of this node that have waiting bodies
  shard::PackTotals last_totals_;
  uint64_t last_changes_ = 0;  // of the policy
};

}  // namespace drumlin::replica
