// Coder: all erasure coding of a node. shard/coding/types.h describes the protocol.
//
//   as a leader    shard_coder.h converts bodies, restores fragments and moves slots;
//                  inspection.h tells other nodes what the holders have
//   as a replica   it tells readers the layout of a body, and holders what is garbage
//   as a holder    holder.h stores fragments, and collector/collector.h deletes them
//
// A few shards are worked on at a time, those with the least redundancy first. Nothing runs in a
// cluster that has never used coding. All calls run on the first reactor.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "replica/coding/holder.h"
#include "replica/coding/shard_coder.h"
#include "replica/transport/requests.h"

namespace drumlin::replica {

class Coder {
 public:
  // All arguments must outlive it. It serves the requests of messages.h. REQUIRES: Services::files.
  Coder(Services& services, const Groups& groups, const Requests& requests, Space& space,
        Chunks& chunks, Collector& collector, Cancellation& stop);

  // Starts the fibers.
  void start();

  // Asks the shard's leader what is missing, for a verification of this node. Yields.
  Result<InspectedShard> inspect(uint32_t shard);
  // Whether each holder has its fragment of a coded body. For a deleted one, this replica's word.
  // Yields.
  std::vector<drives::Testimony> ask_holders(uint32_t shard, uint64_t body);
  // Asks the leader whether every coded body of the shard can be read now. Yields.
  Result<bool> fragments_suffice(uint32_t shard);
  // Asks the holders whether they may have lost fragments, so that the next report is not older
  // than this call. Yields.
  void refresh_epochs();

  // These do not yield.
  // As ShardCoder::lost_bodies(). Empty unless this node leads the shard.
  std::set<uint64_t> lost_bodies(uint32_t shard) const;
  void look_for_strays() { collector_.check_all(); }
  void drives_changed() { holder_.drives_changed(); }
  void fragment_damaged(uint32_t shard) { holder_.fragment_damaged(shard); }
  // Of the shards that this node leads. Its own strays count as slots, so that it is not removed.
  CodingReport report() const;
  // What a stop of that node would do to them: only `shards` and `unreadable_bodies`, which leaves
  // out those that are unreadable already.
  CodingReport without(NodeId node) const;

 private:
  struct Shard {
    AppliedHistory history;
    std::shared_ptr<ShardCoder> coder;  // null: this node does not lead it
    bool busy = false;                  // a worker has it
    Instant due{};
    std::set<NodeId> with_strays;  // nodes that this one, as the leader, has told to keep some
  };
  void tick();
  void poll_holders();
  void work();
  Shard* next_due();
  template <typename... Request>
  void serve(auto& part);
  Result<Verdicts> on(const JudgeFragments& request);
  Result<GotLayout> on(const GetLayout& request);
  Result<Verdicts> on(const ReleaseStrays& request);
  Result<InspectedShard> on(const InspectShard& request);
  Result<InspectedShard> ask_inspection(const InspectShard& request);
  Result<Group*> replica_of(uint32_t shard) const;
  Result<Group*> leader_of(uint32_t shard) const;

  Services& services_;
  const Groups& groups_;
  const Requests& requests_;
  Space& space_;
  Chunks& chunks_;
  Cancellation& stop_;
  rpc::Nodes& nodes_;
  CodedReader reader_;
  Collector& collector_;
  Holder holder_;
  std::map<GroupId, Shard> shards_;
  Rebuilder::Epochs epochs_;
  std::set<NodeId> polling_;
  uint64_t hurried_ = 0;
  WaitQueue ticked_;
};

}  // namespace drumlin::replica
