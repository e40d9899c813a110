// ReplicaSet: all replicas of one node, and the parts around them. A write passes through these
// headers in this order:
//
//   inbox.h        what other nodes send: commands, queries, Raft messages, chunks, snapshots
//   requests.h     whether this node takes a command: does it lead, has it room?
//   receipts.h     a quorum must have the large bodies that it names
//   group.h        one shard's replica: a proposal goes through its Raft core ...
//   group_log.h    ... into the WAL of this node,
//   turns/         ... turn by turn,
//   outbox.h       ... to the other replicas;
//   applier.h      once committed it changes the shard's state in the kv, and has its answer
//
// Maintenance:
//
//   open_groups.h, recovery.h   the start: from the disk to the groups
//   snapshots.h                 a replica that is too far behind for the log
//   chunks.h, chunk_upkeep.h    chunks of large objects: stored here, and removed in the end
//   repair.h, scrub.h           missing or damaged bytes: found, and fetched from other replicas
//   coding/coder.h              large bodies as fragments on any nodes, instead of whole copies
//   packs/packer.h              small bodies in large ones, on the data drives
//   leader_duties.h             what a leader does by itself: moves, feature levels, expiry
//   members/life_cycle.h        how a replica begins and ends
//   auditor.h                   a replica whose state differs from that of the others
//   migrator.h                  data of before a feature level, brought into its form
//   verifier.h                  an operator asks whether all data is there
//   compaction.h                a short log, and the space of removed objects
//   space.h, disk_health.h      a disk that is full or stalls
//   catch_up.h                  a full replica that has missed deletions
//   members/eviction.h          a replica that has moved to another node
//   collector/collector.h       its copies of large bodies, and fragments, go only with proof
//   leader_balancer.h           which node leads a shard
//   cut_participant.h           where the log ended at one instant, for backups and a standby
//   cluster_time.h              what time it is
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drives/relocation.h"
#include "replica/chunks/chunk_upkeep.h"
#include "replica/chunks/chunks.h"
#include "replica/cluster_time.h"
#include "replica/coding/report.h"
#include "replica/collector/collector.h"
#include "replica/disk/catch_up.h"
#include "replica/disk/compaction.h"
#include "replica/disk/disk_health.h"
#include "replica/disk/recovery.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/leader_balancer.h"
#include "replica/local_replicas.h"
#include "replica/members/eviction.h"
#include "replica/packs/report.h"
#include "replica/repair/damage_record.h"
#include "replica/repair/file_checker.h"
#include "replica/repair/repair.h"
#include "replica/repair/scrub.h"
#include "replica/repair/verifier.h"
#include "replica/services.h"
#include "replica/time/time_recorder.h"
#include "replica/transport/inbox.h"
#include "replica/transport/outbox.h"
#include "replica/transport/requests.h"
#include "replica/turns/driver.h"
#include "replica/turns/ticker.h"
#include "rpc/peer.h"

namespace drumlin::replica {

// The state of one shard on this node, for status pages and tests.
struct ShardStatus {
  uint32_t shard = 0;
  raft::Role role = raft::Role::kFollower;
  NodeId leader;
  Term term;
  LogIndex commit;
  LogIndex applied;
  LogIndex durable;
  LogIndex last;
  std::string loss;       // where entries were lost that have not been restored; empty: none
  size_t copies = 0;      // as Raft::copies()
  size_t members = 0;     // voters and learners
  uint32_t level = 0;     // its feature level (shard/features.h)
  std::string migration;  // the unfinished migration (migrator.h)
  bool down = false;      // as Group::is_down()
  bool sound = false;     // as LifeCycle::sound()
};

class Coder;
class Packer;

class ReplicaSet : public LocalReplicas, private Loop {
 public:
  using Voters = replica::Voters;
  // `services` and the peers must outlive it. Peers: every other node of the cluster.
  ReplicaSet(Services& services, Voters voters, Outbox::Peers peers);
  ~ReplicaSet() override;

  // As open_groups(). Yields.
  Status open(RecoveredLogs& logs);
  // Starts the fibers. Until admit() the node sends no votes and no acknowledgements.
  void start();
  void admit();
  // Former peers must still outlive it. Does not yield.
  void set_peers(const Outbox::Peers& peers);
  void set_hosts(ClusterTime::Hosts hosts) { clocks_.set_hosts(std::move(hosts)); }
  // Before an orderly stop: as LeaderBalancer::hand_over_all(). Yields.
  void hand_over() { balancer_.hand_over_all(); }
  // Fails all waiting calls and ends the fibers. Does not yield.
  void stop();

  // LocalReplicas.
  bool admitted() const override { return requests_.admitted(); }
  // For a disk that gets its id after the start. REQUIRES: !admitted().
  void set_disk(DiskId disk);
  DiskId disk() const override { return services_.options.disk; }
  bool holds(uint32_t shard) const override;
  raft::Nodes holders(uint32_t shard) const override {
    return services_.cluster.placement_of(GroupId(shard)).holders;
  }
  NodeId leader(uint32_t shard) const override;
  Term term(uint32_t shard) const override;
  LogIndex applied(uint32_t shard) const override;
  uint32_t shard_level(uint32_t shard) const override {
    return groups_.at(GroupId(shard))->applier().level();
  }
  shard::ShardSite site(uint32_t shard) const override {
    return groups_.at(GroupId(shard))->applier().site();
  }
  std::optional<uint32_t> level_of(NodeId node) const override {
    if (node == services_.options.self) return services_.options.known_level;
    return services_.cluster.level_of(node);
  }
  WallTime cluster_time(const Clock& clock) const override { return clocks_.now(clock).time; }
  TimeRange time_range(const Clock& clock) const override {
    return clocks_.range(clock, cluster_time(clock));
  }
  WallTime time_reached(const Clock& clock) const override {
    return clocks_.reached(clock, cluster_time(clock));
  }
  WallTime time_without_last_step(const Clock& clock) const override {
    return clocks_.without_last_step(clock, cluster_time(clock));
  }
  Result<std::string> propose(uint32_t shard, Buffer command, Instant deadline) override {
    return requests_.propose(shard, std::move(command), deadline);
  }
  Result<QueryReply> query(const QueryRequest& request, Instant deadline) override {
    return requests_.query(request, deadline);
  }
  Status finish_body(uint32_t shard, const shard::LargeBody& body, Instant deadline) override {
    return requests_.finish_body(shard, body, deadline);
  }
  Result<Blob> read_cached(Runtime& runtime, const bodies::BodyKey& body, uint64_t first,
                           uint64_t count) override;
  std::vector<std::pair<uint32_t, shard::Locks::Open>> open_transactions() const override;
  std::vector<std::pair<uint32_t, LockWaitQueue::Wait>> lock_waits() const override;

  // Of the shards that this node holds.
  std::vector<ShardStatus> status() const;
  // The replicas that answer and have all but the newest entries. Empty: this node does not lead
  // the shard, or has only just been elected.
  raft::Nodes complete_replicas(const Group& group) const;
  // Vacant ones too. Null if there is no such shard, or before open().
  Group* group(uint32_t shard);
  const Groups& groups() const { return groups_; }
  // Of all shards: calls that wait in them, and snapshots that this node sends.
  size_t waiting() const;
  size_t snapshots_in_progress() const {
    size_t taken = 0;
    for (const auto& [peer, turns] : snapshot_turns_)
      taken += turns.total() - turns.available();
    return taken;
  }

  // The chunks of large bodies on this node.
  Chunks& chunk_store() { return chunks_; }
  ChunkUpkeep& chunk_upkeep() { return upkeep_; }
  bool uses_coding() const { return services_.cluster.coding().changes != 0; }
  // Of the shards that this node leads.
  CodingReport coding_report() const;
  PackingReport packing_report() const;
  PackingBlockage packing_blockage() const;
  void refresh_coding_report();  // as Coder::refresh_epochs()
  // The shards of which this node may have copies or fragments that their holders lack.
  size_t shards_with_unproven_files() const;
  CodingReport coding_without(NodeId node) const;  // as Coder::without()
  // Whether no body file has to move to another drive.
  bool files_in_place() const { return relocation_ == nullptr || relocation_->done(); }
  CopyProof& copy_proof() { return proof_; }
  const Collector& collector() const { return collector_; }
  MissingBodies::Summary missing_bodies() const { return repair_.missing().summary(); }
  MissingBodies::Summary missing_bodies(uint32_t shard) const {
    return repair_.missing().summary(shard);
  }
  Repair& repair() { return repair_; }
  Scrub& scrub() { return scrub_; }
  const DamageRecord& damage_record() const { return damage_record_; }
  Verifier& verifier() { return verifier_; }
  const ClusterTime* clocks() const override { return &clocks_; }
  const Space& space() const { return space_; }
  const DiskHealth& disk_health() const { return health_; }
  // Also runs at intervals. Yields.
  Status look_at_disk() { return space_.look(); }
  // The kv has work for Compaction, which tidies it. Does not yield.
  void tidy() { compaction_.tidy_now(); }
  bool has_room_to_tidy() const { return compaction_.has_room_to_tidy(); }

 private:
  // Loop: the interface through which groups reach the parts around them.
  void wake(GroupId group) override;
  void wake_soon(GroupId group) override;
  void await_append(GroupId group, Lsn lsn, uint64_t append, LogIndex last, Term term) override {
    driver_.await_append(*groups_.at(group), lsn, append, last, term);
  }
  void tell(NodeId to, uint8_t kind, std::string payload) override {
    outbox_.tell(to, kind, std::move(payload));
  }
  ChunkTracker* bodies() override { return &upkeep_; }
  PackReader* packs() override { return pack_reader_.get(); }
  bool has_all_bodies(GroupId group) const override;
  LogIndex lacks_from(GroupId group) const override {
    return repair_.missing().lacks_from(static_cast<uint32_t>(group.value()));
  }
  Cancellation* stopping() override { return &stopping_; }
  Semaphore& snapshot_turns(NodeId peer) override;

  void start_files();
  void start_packs();
  void wal_durable(Lsn lsn);
  void tick();
  void tick_groups(std::span<Group* const> awake, std::vector<bool>& leads);
  void sweep();

  Services& services_;
  const Voters voters_;
  Groups groups_;
  Cancellation stopping_;
  ClusterTime clocks_;
  TimeRecorder time_recorder_{services_, clocks_};
  Outbox outbox_;
  Driver driver_;
  Ticker ticker_{services_, groups_, outbox_};
  Space space_;
  Compaction compaction_;
  DiskHealth health_;
  CatchUp catch_up_;
  LeaderBalancer balancer_;
  Chunks chunks_;
  Repair repair_;
  LeftoverRemover leftovers_;
  Gate gate_;
  ChunkUpkeep upkeep_;
  CopyProof proof_;
  Collector collector_;
  Eviction eviction_;
  Scrub scrub_;
  DamageRecord damage_record_{services_, repair_, scrub_};
  FileChecker file_checker_;
  Verifier verifier_;
  std::map<NodeId, Semaphore> snapshot_turns_;
  Receipts receipts_;
  Requests requests_;
  Inbox inbox_;
  // Both are null without Services::files.
  std::unique_ptr<Coder> coder_;
  std::unique_ptr<drives::Relocation> relocation_;
  // Both are null without Services::pack_transport.
  std::unique_ptr<PackReader> pack_reader_;
  std::unique_ptr<Packer> packer_;
  observe::Counter& cached_bytes_;
};

}  // namespace drumlin::replica
