// Shared by the replicas of a node: options, the disk, and the interface to the parts around them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "bodies/api/body_store.h"
#include "kv/api/kv.h"
#include "observe/observer.h"
#include "raft/raft.h"
#include "replica/cluster_view.h"
#include "replica/observer.h"
#include "replica/time/time_bounds.h"
#include "replica/transport/rate_limiter.h"
#include "rpc/nodes.h"
#include "runtime/runtime.h"
#include "runtime/sync.h"
#include "shard/features.h"
#include "shard/feed/types.h"
#include "shard/packs/limits.h"
#include "wal/hardstate.h"
#include "wal/superblock.h"
#include "wal/wal.h"

namespace drumlin::drives {
class BodyFiles;
}  // namespace drumlin::drives

namespace drumlin::replica {

class PackReader;
class PackTransport;

// The groups of the cluster, with the founders of each: they vote until its log says otherwise.
using Voters = std::map<GroupId, std::vector<NodeId>>;

struct Options {
  NodeId self;
  DiskId disk;  // of this node
  Duration tick = 50ms;
  uint32_t heartbeat_ticks = 2;
  uint32_t election_ticks_min = 8;
  uint32_t election_ticks_max = 16;
  uint32_t disk_stall_ticks = 4;         // a longer write of the log counts as a stall; 0: never
  size_t uncommitted_bytes = 64u << 20;  // per group
  size_t uncommitted_bytes_total = 512u << 20;  // all groups of the node
  size_t append_bytes = 1u << 20;
  size_t append_inflight_bytes = 32u << 20;
  size_t append_inflight_messages = 256;
  Duration request_timeout = 10s;             // upper limit for the time a peer may ask us to wait
  uint64_t kv_flush_wal_bytes = 64u << 20;    // flush the kv after so many bytes of log
  size_t snapshot_part_bytes = 1u << 20;      // one row may exceed it
  uint64_t snapshot_bytes_per_s = 64u << 20;  // for all transfers together; 0: no limit
  // Old entries read from the log, in addition to the rate of new ones; 0: no limit.
  uint64_t catch_up_bytes_per_s = 12u << 20;
  // The newest files stay, although the kv has their entries.
  uint64_t wal_retain_bytes = 128u << 20;
  uint64_t wal_max_bytes = 1u << 30;  // upper limit, for followers that are behind
  size_t log_cache_bytes = 0;         // per group, once the node has peers
  bool reset_members = false;         // this node becomes the only member, at the start
  bool alone = true;                  // no other node has what this one's kv holds
  uint64_t reserve_bytes = 0;         // disk space: see Space. 0: by the size of the disk
  // Its end may be lost, but not what the kv has: see wal::SyncPolicy.
  bool log_may_be_short = false;
  // How long a shard's preferred leader must have been healthy before it takes over; 0: never.
  Duration leader_balance = 30s;
  Duration audit = 60s;  // interval of audits; 0: none
  // How long the pins of a silent node are waited for: on deleted versions, and on drafts.
  Duration reader_patience = 60s;
  Duration draft_patience = 1h;
  Duration leftovers = 30s;      // interval at which unfinished work of clients is removed
  shard::FeedLimits feeds = {};  // what is kept of the changes of followed buckets
  Duration scrub = 24h * 7;      // interval of scrubs; 0: none
  uint64_t scrub_bytes_per_s = 32u << 20;
  bool copies_in_files = false;    // else the kv gets the whole copies of large bodies
  Duration coding_age = 10min;     // of a body before it is coded
  uint64_t uncoded_bytes = 0;      // bodies up to this size keep their whole copies
  Duration fragment_check = 1min;  // between comparisons of files and rows: see check_interval.h
  // For coding, and for rebuilding and moving fragments and files; 0: no limit.
  uint64_t coding_bytes_per_s = 256u << 20;
  shard::PackLimits packs = {};
  uint32_t chunk_bytes = 1U << 20U;  // of packs
  TimeBounds::Options clock_steps = {};
  uint32_t known_level = shard::kNewestLevel;  // the highest feature level that this node supports
};

struct Services {
  Runtime& runtime;
  observe::Observer observer;
  wal::Wal& wal;
  wal::HardStateStore& hard_states;
  kv::Kv& kv;
  bodies::BodyStore& bodies;
  ReplicaObserver* watch;  // simulation only; may be null
  wal::SuperblockStore& superblock;
  rpc::Nodes& nodes;
  const ClusterView& cluster;
  Options options;
  size_t uncommitted_bytes = 0;      // total of all groups that lead; updated by Group
  RateLimiter snapshots{};           // for snapshots, and chunks that no client waits for
  size_t snapshots_in_transfer = 0;  // of all groups; updated by Snapshots
  RateLimiter read_back{};  // limits reads of old log entries for followers that are behind
  RateMeter proposed{};     // rate of proposals to all groups that lead
  // There are new events of a feed in a shard whose leader this node had asked (shard::ReadFeed::tell).
  std::function<void(uint32_t shard)> on_news{};
  // LifeCycle::known_commit() of some group has changed. May be empty.
  std::function<void()> on_commit{};
  // Reads a whole body from stores that were set aside as damaged; may be empty. Blocks. kNotFound.
  std::function<Result<Blob>(const bodies::BodyKey&)> former_body{};
  drives::BodyFiles* files = nullptr;  // null if the kv is in memory, and in tests
  // While this is set, the state may lack rows (node/recovery/completeness.h). So no file is deleted
  // only because no row refers to it.
  bool protects_files = false;
  RateLimiter coding_rate{};
  // Reads an inline body or a chunk from the other site; may be empty. Yields. kUnavailable: that
  // site may have it, but does not answer. Any other failure: no other site has it.
  std::function<Result<Blob>(const bodies::BodyKey&, Instant deadline)> from_other_site{};
  PackTransport* pack_transport = nullptr;  // null in tests
  // Until then packing is about to make room on the system drive; updated by Packer.
  Instant room_expected_until{};
};

// Halts this node because its kv failed. Log and other replicas have the correct data: the next
// start sets a damaged kv aside and rebuilds it.
[[noreturn]] void kv_is_broken(Services& services, const Status& why);
// Whether no other node may have the data in this node's kv. Then damage costs only the damaged
// rows, and the kv is never rebuilt.
bool has_last_copy(const Services& services);
// Whether the damage is limited: a single value, which other replicas may have, or rows of a kv
// that cannot be rebuilt.
bool can_go_on(const Services& services, const Status& why);

// Removes all rows in [first, end) in small batches, so that other writes do not wait long. Blocks.
Status erase(kv::Kv& kv, std::string_view first, std::string_view end);

class ChunkTracker;
class ClusterTime;

// Interface between a group and the parts around it (ReplicaSet). A call yields only if it says so.
class Loop {
 public:
  virtual ~Loop() = default;
  // Schedules a turn of the group.
  virtual void wake(GroupId group) = 0;
  // The same for an entry that no client waits for: the turn may wait briefly for other entries.
  virtual void wake_soon(GroupId group) { wake(group); }
  virtual ChunkTracker* bodies() { return nullptr; }             // null in tests
  virtual PackReader* packs() { return nullptr; }                // null in tests
  virtual const ClusterTime* clocks() const { return nullptr; }  // null in tests
  // Whether this node could do without the other replicas of the group.
  virtual bool has_all_bodies(GroupId /*group*/) const { return true; }
  // As MissingBodies::lacks_from().
  virtual LogIndex lacks_from(GroupId /*group*/) const { return {}; }
  // For calls that wait long: cancelled when the node stops. Null in tests.
  virtual Cancellation* stopping() { return nullptr; }
  // Limits the number of snapshots sent at once, as each pins a view of the kv. Each peer has its
  // own turns: those to a dead peer last until their timeouts, and a live one may be needed for a
  // majority.
  virtual Semaphore& snapshot_turns(NodeId peer) = 0;
  // Sends a message to another node, on the control lane. It may be lost.
  virtual void tell(NodeId to, uint8_t kind, std::string payload) = 0;
  // `append` of the group lies in the WAL at `lsn`; Group::appended() follows once that is durable.
  virtual void await_append(GroupId group, Lsn lsn, uint64_t append, LogIndex last, Term term) = 0;
};

}  // namespace drumlin::replica
