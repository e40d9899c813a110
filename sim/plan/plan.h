// Plan: everything that one simulated run does: the cluster, the clients' operations, the faults. A
// seed gives a plan, and a plan gives a run; a plan is text, so that it can be kept, read,
// shortened and run again. Randomness that is not in the plan (latencies, torn sectors) comes from
// `seed`.
//
//   drumlin-plan 1
//   seed 42
//   nodes 3
//   shards 8
//   buckets 2
//   duration_ms 60000
//   op 0 120 2 put 1 7 3000 signed        client, think ms, node, what, bucket, key, size, encoding
//   op 1 80 1 get 0 3
//   fault 12000 crash 2 17 0              at ms: node 2 dies at the completion of its 17th disk I/O
//   fault 14000 restart 2 0 0
//
// Lines may come in any order and any may be left out; `#` begins a comment.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"

namespace drumlin::sim {

enum class OpKind : uint8_t {
  kPut,
  kGet,
  kHead,
  kDelete,
  kList,
  kCreateBucket,  // for the buckets that come and go
  kDeleteBucket,
  kHeadBucket,
  kPutAbsent,     // If-None-Match: *
  kPutMatch,      // If-Match with the last known ETag
  kDeleteMatch,   // the same
  kDeleteMany,    // DeleteObjects: several keys, from `key` on
  kListV1,        // ListObjects, by markers
  kUpload,        // a multipart upload
  kCopy,          // from a chosen key to this one
  kSetTags,       // PutObjectTagging
  kGetTags,       // GetObjectTagging
  kReadIf,        // GET or HEAD with chosen conditions
  kDeleteIf,      // with a size or a date
  kDeleteManyIf,  // as kDeleteMany, with a condition for each key
  kCopyAsIs,      // as kCopy, with the metadata of the source
  kBeginUpload,   // a multipart upload that is left open
  kAbortUpload,   // one of these
  kListUploads,   // ListMultipartUploads
  kListParts,     // of an open upload
  kListBuckets,
  // With users in the plan.
  kIntrude,    // a chosen operation on another user's bucket
  kOldKey,     // a chosen read with a revoked key of the bucket's owner
  kRotateKey,  // of user `key` mod users; the old one is deleted or disabled
};

// How a PUT encodes its body.
enum class Encoding : uint8_t {
  kSigned,          // x-amz-content-sha256 is the hash
  kUnsigned,        // UNSIGNED-PAYLOAD
  kChunked,         // aws-chunked, every chunk signed
  kChunkedTrailer,  // aws-chunked, signed, CRC32 in a signed trailer (boto3 over plain HTTP)
};

struct Op {
  uint32_t client = 0;
  // After the due time of the client's previous operation; at once if that took longer.
  uint32_t think_ms = 0;
  uint32_t node = 1;  // the node that is asked first
  OpKind kind = OpKind::kGet;
  uint32_t bucket = 0;
  uint32_t key = 0;
  uint32_t number = 0;  // its meaning depends on the kind: use one of the functions below
  Encoding encoding = Encoding::kSigned;
  bool operator==(const Op&) const = default;

  uint32_t body_bytes() const { return number; }                  // puts and uploads
  uint32_t range_bytes() const { return number; }                 // kGet; 0: the whole object
  uint32_t max_keys() const { return number; }                    // listings
  uint32_t keys() const { return number; }                        // kDeleteMany, kDeleteManyIf
  uint32_t choice(uint32_t ways) const { return number % ways; }  // others: one of several
};

enum class FaultKind : uint8_t {
  // Processes. a: node
  kCrash,     // b: at the completion of its b-th disk I/O from now. The page cache survives
  kPower,     // as kCrash, but unsynced writes are lost, kept or torn, each on its own
  kPowerAll,  // as kPower, and all other nodes lose power at the same moment
  kStop,      // orderly stop, as by SIGTERM; the node restarts by itself
  kUpgrade,   // as kStop, and from its next start it runs the present release; see Plan::old_nodes
  kRestart,   // no effect if the node runs
  kPause,     // b: ms during which the process stands still
  kSlowCpu,   // b: us that each of its events takes, c: duration in ms
  kClock,     // b: error of its wall clock in ms, c: drift in ppm
  kKillAll,   // all processes die at once, and start again after b ms
  // An operator changes the cluster's secret (sim/faults/secret_change.h), beginning with node a.
  kChangeSecret,  // b: ms between two restarts
  // Disks. a: node
  kReadError,   // its b-th read (write, sync) from now fails: EIO. c: a ReadErrorForm
  kWriteError,  // some of the bytes may be written
  kSyncError,   // unsynced pieces are each lost or kept, and the page cache shows all as clean
  kFull,        // b: KiB that it still accepts, c: duration in ms; d: 1: it runs out of inodes
  kSlowDisk,    // b: factor by which calls take longer, c: duration in ms
  kStall,       // b: ms during which no call ends; c: 1: reads go on
  kRot,         // a bit of stored data flips; b: which
  kImage,       // a copy of the disk is made, as it is now
  kRollback,    // the node dies; b ms later it starts on the last copy, if the others can tell
  kReplace,     // the node dies; b ms later it starts on an empty disk
  kNewDisk,     // as kReplace, and an operator tells the other nodes to accept the disk
  // Machines (sim/oracle/hardware.h). a: node. Only in plans with an oracle
  kNodeOff,   // it has no power for b ms; 0: until the operator starts it
  kLoseNode,  // its system drive is lost; b: 1: its data drives too; c: 1: even with a majority
  kFirewall,  // b: ms during which it cannot connect to other nodes, which still connect to it
  // Networks. b of the first two: if not 0, packets of up to so many bytes still pass.
  kPartition,   // a: bit set of nodes cut off from the others, both ways
  kOneWay,      // a: bit set of nodes whose messages to the others do not arrive
  kHeal,        // ends all partitions
  kCut,         // a, b: every connection between the two nodes is reset
  kCutClients,  // a: node; every connection between it and the clients is reset
  kHalfOpen,   // a, b: existing connections between the two go silent for good; b = 0: with clients
  kRefuse,     // a: node that refuses new connections, b: duration in ms; c: 1: it has no sockets
  kLatency,    // a: ms added to every message, b: duration in ms
  kReset,      // a: packets in a million that reset their connection, b: duration in ms
  kCorrupt,    // a: packets between nodes in a million with a flipped bit, b: duration in ms
  kPartialIo,  // a: reads and writes in 1024 that are short, b: duration in ms
  kClog,       // a: node whose links carry only b KiB/s, c: duration in ms
  // What node a sends takes d ms longer, for c ms (sim/faults/delays.h)
  kSlowLink,      // b: the receiving node; 0: all clients
  kHoldMessages,  // b: the kind of message, such as kHeldReplies + 3
  // Names. a: node. Only in plans with names
  kNameLost,  // the name does not resolve for b ms; c: 1: no answer, 0: no such name
  kNameSlow,  // b: ms by which lookups take longer, c: duration in ms
  kMove,      // the node dies and starts b ms later at another address; the old one stays c ms more
  // Replicas. a: node
  kDiverge,  // b: shard whose state on this node differs from its next entry on
  // Addresses (sim/faults/uneven/addresses.h). Only in plans without names
  kReaddress,  // a: bit set of nodes that die, and start b ms later at new addresses; c: 1 swaps
  kDisplace,  // a: node that dies; node b joins at its address, and c ms later it returns elsewhere
  // Key-value stores (sim/faults/uneven/stores.h). a: node
  kStoreStall,  // b: ms during which no flush ends; c: 1: no write either
  kStoreError,  // its b-th write from now fails; c: 1: its b-th flush
  // Others of sim/faults/uneven. a: node
  kDrivesFull,  // b: ms during which none of its drives has room for large bodies
  kRecreate,    // a bucket and a user are deleted and made again while it is paused; b: 1: cut off
  // Data drives (sim/faults/drive_faults.h). a: node, b: number of the drive, from 1
  kDriveDies,      // all its calls fail; c ms later an operator inserts an empty one; 0: never
  kDriveError,     // its c-th write or sync from now fails; an operator adds it again. d: below
  kDriveStall,     // c: ms during which no job ends; see kLongStallMs
  kDriveFull,      // c: duration in ms
  kUnmount,        // c: ms during which its mount point is empty
  kSwapDrives,     // as kUnmount with its neighbour, and each returns in the other's place
  kDriveRollback,  // c ms later it has its present content again
  kRotFiles,       // c bits flip in body files on any drive; b: which
  kDeleteFiles,    // as kRotFiles, but c files are deleted. Only in plans with an oracle
  kAddDrive,       // an operator adds an empty drive, unless a working one has this number
  kRemoveDrive,    // an operator removes it; c: 1 without emptying it first
  kCoding,         // a: the node that is asked, b: data cells, 4 or 8, or 0 for off, c: 1 for --now
  kPacking,  // a: the node that is asked, b: 1 for on, 0 for off, c: 1 for --now, 2 for a compaction
  // Commands of an operator, which the cluster may refuse (sim/faults/membership.h). a: node
  kJoin,         // the node starts for the first time; b: 1 with a token, 0 with the secret
  kDrain,        // b: 1 to remove it as soon as it is empty
  kResume,       // ends its drain
  kReplicas,     // a: the node that is asked, b: the number of copies
  kMoveReplica,  // b: the node that gets its replica, c: of this shard
};

// Kinds of message in a fault: the kind of a request (replica/transport/wire.h), that plus
// kHeldReplies for its reply, or a raft::MessageType plus kHeldRaft.
inline constexpr int64_t kHeldReplies = 100;
inline constexpr int64_t kHeldRaft = 200;

// A node gives up the files of a drive that stalls so long. Such a stall outlasts the other faults.
inline constexpr int64_t kLongStallMs = 30'000;

// The word for it in a plan.
std::string_view word_of(OpKind kind);
std::string_view word_of(FaultKind kind);

// The number d of FaultKind::kRot. Other forms than the first strike c files of segments/ or bodies/.
enum class RotForm : uint8_t {
  kFlipBits,
  kRemove,
  kTruncate,
  kMoveAway,  // segments return when the node has run without them, and is down again
  kForbid,    // the node may not open them, nor those of large/, for some seconds
};

// The number c of FaultKind::kReadError. The other forms count the calls that open something.
enum class ReadErrorForm : uint8_t { kIo, kNoDescriptor, kForbidden };

// The number d of FaultKind::kDriveError.
enum class DriveErrorForm : uint8_t {
  kOnce,
  kReadOnly,       // all further changes fail too, for some seconds
  kNoDescriptors,  // instead a call that needs a descriptor gets none, and the drive is sound
};

struct Fault {
  uint32_t at_ms = 0;
  FaultKind kind = FaultKind::kHeal;
  uint32_t a = 0;
  int64_t b = 0;
  int64_t c = 0;
  int64_t d = 0;  // few kinds have it
  bool operator==(const Fault&) const = default;

  bool swaps_a_disk() const {
    return kind == FaultKind::kRollback || kind == FaultKind::kReplace ||
           kind == FaultKind::kNewDisk;
  }
  bool damages_system_drive() const { return kind == FaultKind::kRot || swaps_a_disk(); }
};

// Moments in the life of a replica.
enum class Moment : uint8_t {
  kElected,       // it becomes leader
  kProposed,      // as leader, it has put an entry into its log, and not sent it yet
  kCommitted,     // as leader, it has learnt that a majority has an entry
  kOverwritten,   // entries of its log are replaced by others
  kVoted,         // its vote is on the disk, and not sent yet
  kInstalled,     // it has taken a snapshot
  kStarted,       // its node has read its log
  kCoding,        // as kProposed, for a command of erasure coding, and in any shard
  kAcknowledged,  // its node has acknowledged a client's transaction, of any shards
  kPacking,       // as kCoding, for a command of packs
};

// A fault that strikes the node of a replica at a moment (sim/faults/triggered_faults.h).
struct Aim {
  Moment when = Moment::kElected;
  uint32_t shard = 0;
  uint32_t every = 1;  // every n-th time
  uint32_t times = 1;  // at most
  uint32_t after_ms = 0;
  // crash, power: at the node's b-th disk call; pause, stall; partition, one_way: from all others
  // but `b`; kill_all.
  FaultKind kind = FaultKind::kPartition;
  int64_t b = 0;
  uint32_t lasts_ms = 0;
  bool operator==(const Aim&) const = default;
};

// Holds fibers at some sites of the product's code (sim/runtime/holds.h), during the clock phase.
struct HoldRule {
  // What happens while the fiber is held.
  enum class Then : uint8_t {
    kNothing,
    kCrash,      // its node dies
    kPower,      // its node loses power
    kPartition,  // its node is cut off from the other nodes
    kDepose,     // the leader that last proposed an entry is cut off, so that another is elected
  };
  std::string sites = "*";  // the beginning of their names; "*": any
  uint32_t percent = 100;   // of those sites,
  uint32_t salt = 0;        // selected by this number
  uint32_t every_ms = 0;    // mean time between two holds at one site; 0: every fiber is held
  uint32_t longest_ms = 0;
  Then then = Then::kNothing;
  bool operator==(const HoldRule&) const = default;
};

// A node with a host, or whose zone and data drives are not those of Plan::zones and Plan::drives.
struct NodeSetup {
  uint32_t node = 1;
  uint32_t zone = 0;  // from 1; 0: as Plan::zones says
  uint32_t drives = 0;
  // The room of its first drive beyond the reserve; each further one has twice as much. 0: plenty.
  uint32_t drive_kib = 0;
  uint32_t host = 0;  // from 1; 0: the node names none. Either all nodes have one, or none
  bool operator==(const NodeSetup&) const = default;
};

inline constexpr uint32_t kKeysPerBucket = 12;
inline constexpr uint32_t kMaxReactors = 16;
inline constexpr uint32_t kMaxDrives = 4;

enum class KvEngine : uint8_t { kRocksDb, kMemory, kSegment, kFile };
inline constexpr uint32_t kCompressions = 3;  // as bodies::Codec

// As wal::SyncPolicy.
enum class LogSync : uint8_t { kAlways, kInterval, kNever };

struct Plan {
  uint64_t seed = 0;
  uint32_t nodes = 3;
  uint32_t shards = 8;
  uint32_t buckets = 2;  // created before the clock phase
  uint32_t clients = 8;
  uint32_t duration_ms = 60000;
  uint32_t wal_segment_kib = 1024;
  uint32_t wal_grow_kib = 0;  // limit of the log's preallocation
  // If it is not `always`, a node that loses power or whose sync fails loses its last acknowledged
  // writes. So this happens only to one node of the plan (weak()); the others are killed instead.
  LogSync sync = LogSync::kAlways;
  uint32_t wal_spares = 0;  // limit of old log files that are kept and overwritten
  // Bodies in entries of this size stay in the log's file (0: none), if such entries are this
  // percentage of the recent log.
  uint32_t write_once_bytes = 0;
  uint32_t write_once_percent = 0;
  uint32_t log_cache_kib = 64;  // small, so that entries must be read back from the log
  uint32_t append_kib = 64;
  // Unwritten log, separately for own proposals and entries from other leaders. If it is small,
  // both are refused.
  uint32_t wal_queue_kib = 64u << 10;
  uint32_t early = 0;                // 1: faults begin with the first start, not with the clients
  uint32_t users = 0;                // owners of the buckets in turn; 0: root owns all
  uint32_t buckets_per_user = 0;     // limit for each owner; 0: the node's default
  uint32_t inflight_messages = 256;  // limit of unacknowledged appends to a follower
  KvEngine kv = KvEngine::kRocksDb;
  // Sizes for RocksDB. Small, so that it flushes and compacts, answers come from its files, and a
  // start begins in the middle of the log.
  uint32_t kv_buffer_kib = 256;  // of a write buffer; RocksDB needs at least 64
  uint32_t kv_cache_kib = 256;
  uint32_t segment_kib = 256;
  uint32_t compression = 0;          // of bodies in segments: as bodies::Codec
  uint32_t kv_flush_kib = 1024;      // log written between two flushes of the kv
  uint32_t inline_bytes = 1u << 20;  // larger bodies are stored in chunks,
  uint32_t chunk_bytes = 1u << 20;   // which have this size
  uint32_t reserve_kib = 4096;       // disk space: see replica/disk/space.h
  uint32_t scrub_kib = 32u << 10;    // read per second to find damage
  uint32_t audit_ms = 2000;          // interval of audits; 0: none
  uint32_t balance_ms = 0;           // until a preferred leader takes over; 0: never
  uint32_t slow_clients = 0;  // clients with little bandwidth; then sockets have small buffers
  uint32_t transfers = 0;     // transactions of the bank (sim/workload/bank.h); 0: no bank
  uint32_t encrypted = 0;     // 1: all objects are, unless a client says otherwise
  uint32_t revisions =
      0;               // operations on a bucket with versions (sim/workload/versioning.h); 0: none
  uint32_t tight = 0;  // 1: limits of memory and rates as small as nodes allow
  uint32_t reactors = 1;       // of each node; each has a front
  uint32_t buggify = 0;        // percentage of buggify points that are active
  uint32_t names = 0;          // 1: nodes and clients know the nodes by name, 0: by address
  uint32_t client_skew_s = 0;  // largest error of the clients' clocks, in either direction
  uint32_t odd_keys = 0;       // 1: keys with spaces, slashes, percent signs, other alphabets ...
  // 1: only nodes outside the core lose synced bytes, so that progress is required at the end. 0:
  // any node may, and none is required.
  uint32_t budget = 1;
  // 1: faults may hide any data, an oracle limits what they destroy, and an operator repairs the
  // cluster by its advice (sim/oracle). The operator only watches until `advice_ms`.
  uint32_t oracle = 0;
  uint32_t advice_ms = 0;
  // 1: without an oracle, that operator takes over at the very end, and repairs the cluster.
  uint32_t final_repair = 0;
  uint32_t lost_objects = 0;  // at the very end, with an oracle: see sim/oracle/loss_drill.h
  // After that (sim/oracle/disaster_drill.h), this many nodes lose their disks, whatever they hold;
  // or, with 1, a disk goes back in time while the only other copy of its last writes is away.
  uint32_t lost_disks = 0;
  uint32_t old_disk = 0;
  // Losses, replacements and returns of machines under load: see sim/oracle/history/steps.h.
  std::vector<std::string> history;
  // Bit set: the nodes that run at the end, with a majority of the voters of every shard. The
  // others stay dead or isolated. 0: all but one drawn from the seed, if there are three or more,
  // no fault destroys data, and the members stay the same. A refused disk is never in the core.
  uint32_t core = 0;
  uint32_t comeback = 1;  // 1: the others return after that, and progress is required again
  // The only node that keeps its disk at the very end: it creates a new cluster with the others
  // (node/recovery/new_cluster.h), or alone (sim/oracle/survivor_drill.h). 0: none. At most three
  // nodes.
  uint32_t survivor = 0;
  // Bits that are flipped in the key-value store of each node at the very end, before an operator
  // salvages the nodes (sim/faults/salvage_drill.h). At most 100.
  uint32_t damaged_bits = 0;
  // What one node loses of its log at the very end (sim/faults/log_drill.h). 1: the last batch,
  // 2: a batch's header and a record, 3: the record of a snapshot.
  uint32_t damaged_log = 0;
  uint32_t ledger_steps = 0;  // see sim/workload/ledger/ledger_workload.h
  // Bit set: nodes that support only the feature level of an earlier release until they are
  // upgraded (old_release.h).
  uint32_t old_nodes = 0;
  uint32_t curator_steps = 0;        // see sim/workload/bucket_config.h
  uint32_t model_steps = 0;          // see sim/workload/model/model_workload.h
  uint32_t operator_steps = 0;       // see sim/workload/operator.h
  uint32_t tenant_steps = 0;         // see sim/workload/tenants/tenant_workload.h
  uint32_t serial_steps = 0;         // see sim/workload/serial/serial_workload.h
  uint32_t reactions = 0;            // see sim/workload/serial/reactions.h
  uint32_t key_steps = 0;            // see sim/workload/own_keys/own_keys.h
  uint32_t appenders = 0;            // see sim/workload/append/append_workload.h
  uint32_t races = 0;                // see sim/workload/races.h
  uint32_t listed_milliseconds = 0;  // 1: as the nodes' setting
  uint32_t older_levels = 0;         // 1: all nodes begin below the level of named disks
  uint32_t joiners = 0;              // the last nodes are no founders, but join in their order
  uint32_t zones = 0;                // node n is in zone n mod this; 0: there are none
  uint32_t dead_after_ms = 0;        // until a silent node is emptied; 0: never
  uint32_t peer_tls = 0;             // 1: the connections between nodes are encrypted
  uint32_t drives = 0;               // data drives of each node at its first start
  // The most data drives that die together at the end, on any nodes, provided that all bodies stay
  // readable. Not with a survivor or damaged bits.
  uint32_t dead_drives = 0;
  // At the very end (sim/faults/uneven/space_drill.h), a client fills disks that have this much room
  // beyond their reserve; or it writes while the data drives of this node are full. 0: neither.
  uint32_t fill_kib = 0;
  uint32_t full_node = 0;
  std::vector<NodeSetup> setups;
  uint32_t coding_age_ms = 1000;
  uint32_t fragment_check_ms = 3'600'000;
  uint32_t coding_kib = 0;          // per second; 0: no limit
  uint32_t pack_from_bytes = 8192;  // smaller bodies are not packed
  uint32_t pack_bodies = 1024;      // of a full pack; bodies wait until they have 8 KiB for each
  // At the very end of a plan that packs (sim/oracle/packs/pack_drill.h), a client has objects
  // packed and reads them. 2: the system drives are full meanwhile. `lost_objects` then has a pack.
  uint32_t pack_drill = 0;
  std::vector<Op> ops;
  std::vector<Fault> faults;
  std::vector<Aim> aims;
  std::vector<HoldRule> holds;
  // At most one: a second cluster, site 1, with its own nodes, settings and faults. It has no
  // clients of its own, and shares some settings with the first: see standby_of().
  std::vector<Plan> standby;
  uint32_t cut_ms = 1000;          // site.cut_ms
  uint32_t feed_bytes = 0;         // site.feed_bytes; 0: its default
  uint32_t link_ms = 1;            // latency between the sites, one way
  uint32_t max_lag_ms = 0;         // the flags of `site follow`; 0: no limit
  uint32_t copy_bytes_per_s = 0;   // the same
  uint32_t remotes = 0;            // 1: see sim/sites/remotes/workload.h
  uint32_t gaps = 0;               // 1: the remotes miss changes that they do not take at once
  std::vector<std::string> steps;  // with the standby and the remotes: see site_steps.h
  // Schedules of single parts, played first (sim/rigs/rig.h): this many drawn from the seed for
  // Raft cores, and fewer for other parts, and the one with these commands for this part.
  uint32_t schedules = 0;
  // Settings of earlier releases. Each is the number of generated plans with a standby, remotes or
  // hosts that run before this plan (old_schedules.h).
  uint32_t site_schedules = 0;
  uint32_t remote_schedules = 0;
  uint32_t host_schedules = 0;
  std::string rig;
  std::vector<std::string> schedule;
  // The "at" lines without that word: see script.h. They take the place of operations and faults.
  std::vector<std::string> script;
  std::string without;  // the rule of rules.h that is switched off; empty: none
  bool operator==(const Plan&) const = default;

  // Whether the clients of sim/sites work. Without `ops` they are the only ones.
  bool has_site_clients() const { return !standby.empty() || remotes != 0; }
  bool has_hosts() const { return setup_of(1).host != 0; }
  // Without hosts each node is one.
  size_t hosts_among(const std::set<NodeId>& ids) const;

  // Buckets that come and go, numbered after the permanent ones. If the number per owner is
  // limited, there are more than an owner may have.
  uint32_t churn_buckets() const { return buckets_per_user == 0 ? 2 : 4; }
  // The most permanent buckets that one user owns.
  uint32_t own_buckets() const { return users == 0 ? buckets : (buckets + users - 1) / users; }

  // The only node that may lose unsynced data: the one whose system drive is damaged anyway, if
  // there is one. 0: none, as too few others would have the data.
  uint32_t weak() const {
    if (nodes < 3 || oracle + survivor + damaged_bits != 0) return 0;
    const auto damage = std::ranges::find_if(faults, &Fault::damages_system_drive);
    return damage != faults.end() ? damage->a : 1 + static_cast<uint32_t>(seed % nodes);
  }

  uint32_t founders() const { return nodes - joiners; }
  bool changes_members() const {
    return joiners > 0 || has_hosts() ||
           std::ranges::any_of(faults, [](const Fault& f) { return f.kind >= FaultKind::kJoin; });
  }
  // Whether it has data drives, or erasure coding.
  bool uses_capacity() const {
    return drives > 0 || std::ranges::any_of(faults, [](const Fault& f) {
             return f.kind >= FaultKind::kDriveDies && f.kind <= FaultKind::kCoding;
           });
  }
  NodeSetup setup_of(uint32_t node) const {
    const auto found = std::ranges::find(setups, node, &NodeSetup::node);
    return found == setups.end() ? NodeSetup{node, 0, drives, 0} : *found;
  }
  // Whether whole copies of large bodies are files, and not rows of the key-value store.
  bool has_copies_in_files() const { return kv == KvEngine::kSegment && compression == 0; }
  // Whether a fault may leave too little room for a write.
  bool may_be_full() const { return has(FaultKind::kFull) || has(FaultKind::kDrivesFull); }
  bool has(FaultKind kind) const {
    return std::any_of(faults.begin(), faults.end(),
                       [kind](const Fault& fault) { return fault.kind == kind; });
  }

  std::string encode() const;
  static Result<Plan> decode(std::string_view text);  // kInvalidArgument names the line
};

// The settings from which a seed's plan is drawn; a scenario file sets them.
struct Scenario {
  uint32_t nodes_min = 1, nodes_max = 7;
  uint32_t shards_min = 1, shards_max = 64;
  uint32_t ops = 240;
  uint32_t clients = 8;
  uint32_t duration_ms = 12000;
  uint32_t max_body_bytes = 40000;
  uint32_t users = 2;
  uint32_t fault_every_ms = 900;  // on average; 0: none
  // As in Plan; 0: drawn.
  uint32_t wal_segment_kib = 0, log_cache_kib = 0, append_kib = 0, inflight_messages = 0,
           wal_queue_kib = 0, buckets_per_user = 0;
  uint32_t kv_buffer_kib = 0, kv_cache_kib = 0, kv_flush_kib = 0, reserve_kib = 0;
  uint32_t inline_bytes = 0, chunk_bytes = 0, reactors = 0;
  std::optional<KvEngine> kv;   // default: drawn, mostly RocksDB with segments or files
  std::optional<LogSync> sync;  // drawn: mostly always
  uint32_t budget = 1;          // as in Plan
  // Shares of a hundred operations; kDrawn: drawn, sometimes 0 (except for puts).
  static constexpr uint32_t kDrawn = UINT32_MAX;
  uint32_t puts = kDrawn, gets = kDrawn, heads = kDrawn, deletes = kDrawn, listings = kDrawn,
           conditional = kDrawn, bucket_churn = kDrawn;
  uint32_t schedules = 40;  // as in Plan
  // Percentages of the plans with these; kDrawn: some of the default mix, and none of any other.
  uint32_t standbys = kDrawn;
  uint32_t remotes = kDrawn;
  uint32_t hosts = kDrawn;
  uint32_t ledger_steps = 0;  // in every plan; 0: in some
  uint32_t model_steps = 0;   // the same
  uint32_t tenant_steps = 0;  // the same
  uint32_t serial_steps = 0;  // the same
  uint32_t reactions = 0;     // the same
  uint32_t key_steps = 0;     // the same
  uint32_t appenders = 0;     // the same
  uint32_t races = 0;         // the same
  uint32_t bursts = 0;        // 1: all clients work at once, and then pause together
  uint32_t buggify = kDrawn;  // percent of active points
  uint32_t names = kDrawn;    // as in Plan
  uint32_t oracle = kDrawn;   // percentage of the suitable plans that have an oracle
  // Percentage of the suitable plans that have a Plan::history.
  uint32_t histories = kDrawn;
  uint32_t older_levels = 25;  // percentage of the plans that lose disks
  std::string faults =
      "crash,power,power_all,stop,upgrade,pause,slow_cpu,clock,read_error,write_error,sync_error,"
      "full,"
      "slow_disk,stall,rot,rollback,replace,new_disk,survivor,partition,one_way,cut,cut_clients,"
      "half_open,damage_all,"
      "refuse,"
      "latency,reset,corrupt,partial_io,clog,aim,hold,theme,name_lost,name_slow,move,diverge,"
      "slow_link,hold_messages,kill_all,change_secret,"
      "uneven,readdress,displace,store_stall,store_error,drives_full,recreate,fill,full_node,"
      "membership,capacity,coding,packing,drive_dies,drive_error,drive_stall,drive_full,unmount,"
      "swap_drives,drive_rollback,rot_files,add_drive,remove_drive,"
      "node_off,lose_node,firewall,delete_files,lost_disks,old_disk,final_repair";

  // Percentage of seeds that vary a plan of scenarios/edges instead (sim/cli/edge_plans.h).
  uint32_t edge_plans = kDrawn;  // kDrawn: some in the default mix, none in any other
  std::string without;           // as in Plan; it changes nothing else of a seed's plan
  bool operator==(const Scenario&) const = default;

  // One "key = value" of a scenario file or of --set. kInvalidArgument.
  Status set(std::string_view key, std::string_view value);
  // Whether the settings are compatible. kInvalidArgument.
  Status check() const;
  // Decodes a scenario file, which has such lines and comments.
  static Result<Scenario> decode(std::string_view text);
};

Plan generate(uint64_t seed, const Scenario& scenario);

// The plan of site 1, with the settings that both sites must share. REQUIRES: there is one.
Plan standby_of(const Plan& plan);

}  // namespace drumlin::sim
