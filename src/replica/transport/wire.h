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
#include "rpc/kind.h"
#include "shard/features.h"
#include "shard/large/types.h"

namespace drumlin::replica {

// The kinds of messages, which have no answer. All but kRaftBulk take the control lane.
inline constexpr uint8_t kRaftControl = 1;  // votes, heartbeats, acknowledgements
inline constexpr uint8_t kRaftBulk = 2;     // entries
// What room the sender lacks, as disk/disk_health.h defines it. Valid for kDiskFullFor.
inline constexpr uint8_t kDiskFull = 6;
inline constexpr Duration kDiskFullFor = 2s;
inline constexpr uint8_t kAudited = 7;   // an Audited
inline constexpr uint8_t kNews = 18;     // u32 shard: see Services::on_news
inline constexpr uint8_t kReceipt = 98;  // see chunks/receipts.h
inline constexpr uint8_t kRoster = 101;  // see turns/quiet_groups.h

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
  static constexpr rpc::Kind kKind{
      .number = 3, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = false};
  using Answer = std::string;
  uint32_t shard = 0;
  Buffer command;
  Duration timeout{};
  // Also returns the errors of decode_command(): a command that cannot be applied must not enter the
  // log.
  static Result<ProposeRequest> decode(Buffer frame);
};
Rope encode(ProposeRequest request);

struct QueryReply;
struct QueryRequest {
  static constexpr rpc::Kind kKind{
      .number = 4, .lane = rpc::Lane::kBulk, .prompt = false, .patient = false, .versioned = false};
  using Answer = QueryReply;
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
  DiskId disk = {};         // the asker's
  static Result<QueryRequest> decode(std::string_view bytes);
};
std::string encode(const QueryRequest& request);

struct QueryReply {
  std::string reply;  // of shard::Shard::query
  Blob body;
  uint64_t first = 0;          // offset in the object at which the body begins
  bool unsatisfiable = false;  // the range begins past the end of the object
  bool body_left_out = false;  // it is longer than max_body
  LogIndex confirmed = {};     // not 0: instead of an answer; see QueryRequest::applied
  bool of_standby = false;     // the shard had that role: see router/site_gate.h
  // The key of an inline body that was left out. Not encoded: it is valid only on this node.
  std::optional<bodies::BodyKey> body_here = {};
  static Result<QueryReply> decode(const Blob& frame);
};
Rope encode(const QueryReply& reply);

struct SnapshotReply;
// One part of a snapshot: see snapshots.h.
struct SnapshotPart {
  static constexpr rpc::Kind kKind{
      .number = 5, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = SnapshotReply;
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
  size_t wire_bytes = 0;   // not encoded: decode() sets it
  DiskId to_disk = {};     // the disk that the leader's log names
  static Result<SnapshotPart> decode(std::string_view bytes);
};
std::string encode(const SnapshotPart& part);

struct SnapshotReply {
  uint64_t received = 0;
  LogIndex installed;
  bool takes_offers = false;           // false in releases that know neither offers nor rounds
  std::vector<uint32_t> lacking = {};  // positions of offered rows; then the part was not taken
  static Result<SnapshotReply> decode(std::string_view bytes);
};
std::string encode(const SnapshotReply& reply);

// A chunk of a large body (shard/large/types.h).
struct ChunkId {
  uint32_t shard = 0;
  uint64_t body = 0;
  uint32_t number = 0;
  auto operator<=>(const ChunkId&) const = default;
};
struct StoreChunk {
  static constexpr rpc::Kind kKind{.number = 8,
                                   .lane = rpc::Lane::kChunks,
                                   .prompt = true,
                                   .patient = false,
                                   .versioned = false};
  using Answer = void;
  ChunkId id;
  uint32_t crc = 0;
  Blob bytes;
  std::string label;         // see kv::Batch
  uint32_t chunk_bytes = 0;  // as LargeBody::chunk_bytes; 0 from earlier releases
  bool frees_space = false;  // its body replaces larger ones, so it may use some of the reserve
  static Result<StoreChunk> decode(const Blob& frame);
};
Rope encode(const StoreChunk& chunk);
// The answer means that the body is complete and durable. It takes the lane of the chunks: if it
// overtook them, a slow replica would fetch those that are on their way.
struct FinishBody {
  static constexpr rpc::Kind kKind{.number = 10,
                                   .lane = rpc::Lane::kChunks,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = void;
  uint32_t shard = 0;
  shard::LargeBody body;
  static Result<FinishBody> decode(std::string_view bytes);
};
std::string encode(const FinishBody& request);
// The answer of a replica whose body has fragments instead of copies: send it a GetLayout.
inline constexpr Code kCoded = Code::kAborted;
// The answer of a replica that has no copy on its usable drives, but cannot ask another drive.
// Earlier releases take it for a passing error.
inline constexpr Code kOnAbsentDrive = Code::kWouldBlock;
struct ReadChunk {
  static constexpr rpc::Kind kKind{.number = 9,
                                   .lane = rpc::Lane::kChunks,
                                   .prompt = true,
                                   .patient = false,
                                   .versioned = false};
  using Answer = Blob;
  ChunkId id;
  uint64_t first = 0;
  uint64_t count = 0;
  static Result<ReadChunk> decode(std::string_view bytes);
};
std::string encode(const ReadChunk& request);

// Asks for one piece of a body: see Repair::piece().
struct RowRequest {
  static constexpr rpc::Kind kKind{
      .number = 11, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = Blob;
  uint32_t shard = 0;
  bool chunk = false;
  std::string key;  // after shard and generation
  static Result<RowRequest> decode(std::string_view bytes);
};
std::string encode(const RowRequest& request);

// To the leader: the state hash of the sender's replica after the question at `index` (see
// audit.h).
struct Audited {
  uint32_t shard = 0;
  LogIndex index;
  uint64_t hash = 0;
};
std::string encode(const Audited& audited);
Result<Audited> decode_audited(std::string_view bytes);

struct ConfirmedMembers : raft::CommittedMembers {
  static Result<ConfirmedMembers> decode(std::string_view bytes);
};
std::string encode(const ConfirmedMembers& proof);
// Only the shard's leader answers: see members/eviction.h.
struct GetMembers {
  static constexpr rpc::Kind kKind{
      .number = 20, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = ConfirmedMembers;
  uint32_t shard = 0;
  void fields(auto& a) { a(shard); }
};

// The status of a node that is not the leader names the leader, if it is known.
Status not_leader(NodeId leader);
NodeId leader_in(const Status& status);

}  // namespace drumlin::replica
