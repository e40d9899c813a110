// Wire: the messages that nodes exchange about shards, as bytes (messages.capnp) and as values. No
// call yields; the decoders return kCorrupt for anything that a peer of this version would not
// send. Large bodies are shared with the Rope that is sent, and with the frame that was received.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "base/buffer.h"
#include "base/byte_range.h"
#include "base/rope.h"
#include "base/status.h"
#include "base/time.h"
#include "bodies/keys/piece_key.h"
#include "raft/membership.h"
#include "raft/types.h"
#include "rpc/frame.h"
#include "shard/features.h"

namespace drumlin::replica {

// Kinds of rpc frames. Messages:
inline constexpr uint8_t kRaftControl = 1;  // votes, heartbeats, acknowledgements: the control lane
inline constexpr uint8_t kRaftBulk = 2;     // entries: the bulk lane
// Requests:
inline constexpr uint8_t kPropose = 3;
inline constexpr uint8_t kQuery = 4;
inline constexpr uint8_t kSnapshot = 5;
// A message of the control lane: what room the sender lacks, as disk/disk_health.h defines it.
// Valid for kDiskFullFor.
inline constexpr uint8_t kDiskFull = 6;
inline constexpr Duration kDiskFullFor = 2s;
// A message of the control lane: Audited.
inline constexpr uint8_t kAudited = 7;

inline constexpr uint8_t kStoreChunk = 8;
inline constexpr uint8_t kReadChunk = 9;
// The payload is u32 shard and the large body, as shard::encode(). The answer means that the body
// is complete and durable.
inline constexpr uint8_t kFinishBody = 10;
inline constexpr uint8_t kReadRow = 11;
// Used by node/recovery/replacement.h, which defines the payloads.
inline constexpr uint8_t kViewDisks = 12;
inline constexpr uint8_t kRetireDisk = 13;
inline constexpr uint8_t kLostDiskBounds = 14;
inline constexpr uint8_t kCopies = 15;
// Used by node/agreement.h.
inline constexpr uint8_t kSettings = 16;
// Used by router/txn/open_transactions.cpp.
inline constexpr uint8_t kOpenTransactions = 17;
// A message of the control lane, u32 shard: see Services::on_news.
inline constexpr uint8_t kNews = 18;
// Used by node/recovery/completeness.h.
inline constexpr uint8_t kShardsWithoutState = 19;
// The payload is u32 shard. Its leader answers with raft::CommittedMembers: see eviction.h.
inline constexpr uint8_t kMembers = 20;
// Used by node/membership/local_registry.h.
inline constexpr uint8_t kRegistry = 21;
// Used by node/membership/reports.h.
inline constexpr uint8_t kReport = 22;
// Used by node/views/shard_log.h.
inline constexpr uint8_t kShardLog = 23;
// Used by node/views/history.h.
inline constexpr uint8_t kHistory = 24;
// Of erasure coding: replica/coding/messages.h defines the payloads.
inline constexpr uint8_t kStoreCell = 25;
inline constexpr uint8_t kFinishFragment = 26;
inline constexpr uint8_t kReadCell = 27;
inline constexpr uint8_t kListFragments = 28;
inline constexpr uint8_t kCheckFragments = 29;
inline constexpr uint8_t kHolderEpochs = 30;
inline constexpr uint8_t kJudgeFragments = 31;
inline constexpr uint8_t kLayout = 32;
inline constexpr uint8_t kFindStrays = 60;
inline constexpr uint8_t kReleaseStrays = 61;
inline constexpr uint8_t kInspectShard = 62;
inline constexpr rpc::Kinds kCodingKinds = {
    kStoreCell,      kFinishFragment, kReadCell,   kListFragments, kCheckFragments, kHolderEpochs,
    kJudgeFragments, kLayout,         kFindStrays, kReleaseStrays, kInspectShard};
// Used by replica/copies/proof.h.
inline constexpr uint8_t kAskCopies = 40;
// Used by node/recovery/catalogue_copy.h.
inline constexpr uint8_t kCatalogueCopy = 52;
// Used by node/recovery/shard_recovery.h.
inline constexpr uint8_t kShardRecovery = 53;
// Used by node/membership/address_book.h.
inline constexpr uint8_t kAddresses = 54;
// Used by node/health/doctor.h.
inline constexpr uint8_t kHealth = 56;
// Used by disk/catch_up.h.
inline constexpr uint8_t kSnapshotIfSmaller = 48;
// Requests that wait for no other request: see rpc::PeerOptions::prompt.
inline constexpr rpc::Kinds kPrompt = {kSnapshot, kStoreChunk,   kReadChunk, kReadRow,
                                       kMembers,  kRegistry,     kReport,    kStoreCell,
                                       kReadCell, kHolderEpochs, kLayout,    kHealth};
// A stripe needs many of these at once: see rpc::PeerOptions::patient.
inline constexpr rpc::Kinds kPatient = {kStoreCell, kFinishFragment, kReadCell};
// Requests that carry parts of large bodies: see rpc::PeerOptions::chunks. kFinishBody must not
// overtake them, or a slow replica would fetch the chunks that are on their way.
inline constexpr rpc::Kinds kChunkKinds = {kStoreChunk, kFinishBody, kReadChunk, kStoreCell,
                                           kReadCell};

// The approximate size of an entry on the wire and in the log.
size_t entry_bytes(const raft::Entry& entry);
size_t entry_bytes(const raft::Message& message);

struct GroupMessage {
  GroupId group;
  raft::Message message;
};

// The most messages in a frame, however small they are.
inline constexpr size_t kMaxBatchMessages = 16384;

Rope encode_batch(std::span<const GroupMessage> batch);
// Encodes the messages in order, in as many frames as necessary.
std::vector<Rope> encode_batches(std::span<const GroupMessage> messages);
// Sets `from` and `to`, which are not sent, as the connection determines them.
Result<std::vector<GroupMessage>> decode_batch(const Blob& frame, NodeId from, NodeId to);

// A proposal to the leader of a shard. The reply is the encoded result of shard::Shard::apply.
struct ProposeRequest {
  uint32_t shard = 0;
  Buffer command;
  Duration timeout{};
};
Rope encode(ProposeRequest request);
// Also returns the errors of decode_command(): a command that cannot be applied must not enter the
// log.
Result<ProposeRequest> decode_propose(Buffer frame);

struct QueryRequest {
  uint32_t shard = 0;
  std::string query;
  bool want_body = false;
  ByteRange range;  // of the object's body
  Duration timeout{};
  uint64_t max_body = UINT64_MAX;        // bytes; if the range has more, the body is left out
  uint32_t level = shard::kNewestLevel;  // the newest that the asker's release knows
  Term term = {};     // of the asker's own replica when it sent this; 0: it has none
  NodeId asker = {};  // not encoded: the receiver sets it
  // Not 0: the asker's own replica has applied this entry. If the leader has applied no later one,
  // it only confirms that, and the asker saves the transfer of a large answer.
  LogIndex applied = {};
  LogIndex confirmed = {};  // not encoded: with QueryReply::confirmed, a follower answers
};
std::string encode(const QueryRequest& request);
Result<QueryRequest> decode_query(std::string_view bytes);

struct QueryReply {
  std::string reply;  // of shard::Shard::query
  Blob body;
  uint64_t first = 0;          // offset in the object at which the body begins
  bool unsatisfiable = false;  // the range begins past the end of the object
  bool body_left_out = false;  // it is longer than max_body
  LogIndex confirmed = {};     // not 0: instead of an answer; see QueryRequest::applied
  // The key of an inline body that was left out. Not encoded: it is valid only on this node.
  std::optional<bodies::BodyKey> body_here = {};
};
Rope encode(const QueryReply& reply);
Result<QueryReply> decode_query_reply(const Blob& frame);

// One part of a snapshot: see snapshots.h.
struct SnapshotPart {
  struct Row {
    std::string key;
    std::string value;
    bool offered = false;  // a piece of a body, without its value
    uint64_t hash = 0;     // of an offered value: its XXH3 with the lowest bit set; 0: not given
    bool operator==(const Row&) const = default;
  };
  uint32_t shard = 0;
  Term term;
  LogIndex index;
  Term index_term;
  uint64_t transfer = 0;
  uint64_t offset = 0;
  std::vector<Row> rows;
  bool last = false;
  uint64_t hash = 0;
  bool again = false;      // of the last part: another round follows, so nothing is installed
  uint64_t continues = 0;  // the transfer of the previous round; 0: none
};
std::string encode(const SnapshotPart& part);
Result<SnapshotPart> decode_snapshot_part(std::string_view bytes);

struct SnapshotReply {
  uint64_t received = 0;
  LogIndex installed;
  bool takes_offers = false;           // false in releases that know neither offers nor rounds
  std::vector<uint32_t> lacking = {};  // positions of offered rows; then the part was not taken
};
std::string encode(const SnapshotReply& reply);
Result<SnapshotReply> decode_snapshot_reply(std::string_view bytes);

// A chunk of a large body (shard/large/types.h).
struct ChunkId {
  uint32_t shard = 0;
  uint64_t body = 0;
  uint32_t number = 0;
  auto operator<=>(const ChunkId&) const = default;
};
struct StoreChunk {
  ChunkId id;
  uint32_t crc = 0;
  Blob bytes;
  std::string label;         // see kv::Batch
  uint32_t chunk_bytes = 0;  // as LargeBody::chunk_bytes; 0 from earlier releases
};
Rope encode(const StoreChunk& chunk);
Result<StoreChunk> decode_store_chunk(const Blob& frame);
// The answer of a replica whose body has fragments instead of copies: ask it for the kLayout.
inline constexpr Code kCoded = Code::kAborted;
// The answer of a replica that has no copy on its usable drives, but cannot ask another drive.
// Earlier releases take it for a passing error.
inline constexpr Code kOnAbsentDrive = Code::kWouldBlock;
struct ReadChunk {
  ChunkId id;
  uint64_t first = 0;
  uint64_t count = 0;
};
std::string encode(const ReadChunk& request);
Result<ReadChunk> decode_read_chunk(std::string_view bytes);

// Asks for one piece of a body: see Repair::piece().
struct RowRequest {
  uint32_t shard = 0;
  bool chunk = false;
  std::string key;  // after shard and generation
};
std::string encode(const RowRequest& request);
Result<RowRequest> decode_row_request(std::string_view bytes);

// To the leader: the state hash of the sender's replica after the question at `index` (see
// audit.h).
struct Audited {
  uint32_t shard = 0;
  LogIndex index;
  uint64_t hash = 0;
};
std::string encode(const Audited& audited);
Result<Audited> decode_audited(std::string_view bytes);

std::string encode(const raft::CommittedMembers& proof);
Result<raft::CommittedMembers> decode_committed_members(std::string_view bytes);

// The status of a node that is not the leader names the leader, if it is known.
Status not_leader(NodeId leader);
NodeId leader_in(const Status& status);

}  // namespace drumlin::replica
