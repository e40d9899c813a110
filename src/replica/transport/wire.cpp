#include "replica/transport/wire.h"

#include <algorithm>

#include "base/codec.h"
#include "replica/messages.capnp.h"
#include "rpc/capnp.h"
#include "shard/command.h"
#include "shard/large/rows.h"

namespace drumlin::replica {
namespace {

using raft::Entry;
using raft::EntryKind;
using raft::Message;
using raft::MessageType;
using rpc::as_data;
using rpc::bytes_of;

Status malformed(const char* what) {
  return {Code::kCorrupt, std::string("malformed ") + what};
}

uint32_t milliseconds_of(Duration d) {
  const int64_t ms = to_ms(d);
  return ms <= 0 ? 0 : static_cast<uint32_t>(std::min<int64_t>(ms, UINT32_MAX));
}

void fill(rpc::RopeBuilder& builder, wire::RaftMessage::Builder out, const GroupMessage& in) {
  const Message& m = in.message;
  out.setGroup(static_cast<uint32_t>(in.group.value()));
  out.setType(static_cast<uint8_t>(m.type));
  out.setReject(m.reject);
  out.setTerm(m.term.value());
  out.setIndex(m.index.value());
  out.setLogTerm(m.log_term.value());
  out.setCommit(m.commit.value());
  out.setHintIndex(m.hint_index.value());
  out.setHintTerm(m.hint_term.value());
  out.setRound(m.round);
  out.setMark(m.mark);
  out.setNeedsSnapshot(m.needs_snapshot);
  out.setCanLead(m.can_lead);
  out.setLacksFrom(m.lacks_from.value());
  out.setTransfer(m.transfer);
  out.setUsesBounds(!m.from_older_peer);
  out.setHasWholeTerm(m.has_whole_term);
  out.setLoss(static_cast<uint8_t>(m.loss));
  out.setFromDisk(m.from_disk.value());
  out.setToDisk(m.to_disk.value());
  if (!m.witnesses.empty()) {
    auto witnesses = out.initWitnesses(static_cast<uint32_t>(m.witnesses.size()));
    for (uint32_t i = 0; i < witnesses.size(); ++i)
      witnesses.set(i, m.witnesses[i].value());
  }
  if (m.entries.empty()) return;
  auto entries = out.initEntries(static_cast<uint32_t>(m.entries.size()));
  for (uint32_t i = 0; i < entries.size(); ++i) {
    entries[i].setTerm(m.entries[i].term.value());
    entries[i].setKind(static_cast<uint8_t>(m.entries[i].kind));
    entries[i].adoptData(builder.data(m.entries[i].data));
  }
}

constexpr uint32_t kSmallWords = 16;  // size of a request or reply without its bytes

uint32_t words_of(std::string_view bytes) {
  return static_cast<uint32_t>((bytes.size() + sizeof(uint64_t) - 1) / sizeof(uint64_t));
}

uint32_t words_of(const Blob& bytes) {
  return Rope::shares(bytes) ? rpc::RopeBuilder::kWordsOfShared : words_of(bytes.view());
}

// Estimates the size of the batch, so that its builder neither zeroes more than that nor needs a
// second segment: most batches are small, and the library's default is 8 KiB. A low estimate only
// costs time.
uint32_t words_of(std::span<const GroupMessage> batch) {
  constexpr uint32_t kRoot = 3;  // pointer, struct, tag of the list
  constexpr uint32_t kMessage = 14;
  constexpr uint32_t kEntry = 3;
  uint32_t words = kRoot;
  for (const GroupMessage& item : batch) {
    words += kMessage + static_cast<uint32_t>(item.message.witnesses.size());
    if (!item.message.entries.empty()) ++words;
    for (const Entry& entry : item.message.entries)
      words += kEntry + words_of(entry.data);
  }
  return words;
}

// `room`: how many more messages and entries the received bytes can hold. A list of structs without
// content takes no space on the wire, but memory here; each of our structs takes at least a word.
Status read(wire::RaftMessage::Reader in, const Blob& frame, size_t& room, GroupMessage& out) {
  if (in.getType() < static_cast<uint8_t>(MessageType::kPreVote) ||
      in.getType() > static_cast<uint8_t>(MessageType::kTimeoutNow)) {
    return malformed("raft message type");
  }
  out.group = GroupId(in.getGroup());
  Message& m = out.message;
  m.type = static_cast<MessageType>(in.getType());
  m.reject = in.getReject();
  m.term = Term(in.getTerm());
  m.index = LogIndex(in.getIndex());
  m.log_term = Term(in.getLogTerm());
  m.commit = LogIndex(in.getCommit());
  m.hint_index = LogIndex(in.getHintIndex());
  m.hint_term = Term(in.getHintTerm());
  m.round = in.getRound();
  m.mark = in.getMark();
  m.needs_snapshot = in.getNeedsSnapshot();
  m.can_lead = in.getCanLead();
  m.lacks_from = LogIndex(in.getLacksFrom());
  m.transfer = in.getTransfer();
  m.from_older_peer = !in.getUsesBounds();
  m.has_whole_term = in.getHasWholeTerm();
  m.loss = static_cast<raft::LossKind>(in.getLoss());
  if (m.loss > raft::LossKind::kAccepted) return malformed("kind of loss");
  m.from_disk = DiskId(in.getFromDisk());
  m.to_disk = DiskId(in.getToDisk());
  const auto witnesses = in.getWitnesses();
  if (witnesses.size() > room) return malformed("number of witnesses");
  room -= witnesses.size();
  for (const uint64_t node : witnesses)
    m.witnesses.emplace_back(node);
  const auto entries = in.getEntries();
  if (entries.size() > room) return malformed("number of raft entries");
  room -= entries.size();
  m.entries.reserve(entries.size());
  LogIndex index = m.index;
  for (const auto entry : entries) {
    ++index;
    const auto kind = static_cast<EntryKind>(entry.getKind());
    if (kind == EntryKind::kMembership) {
      DRUMLIN_TRY(raft::Membership::decode(bytes_of(entry.getData())).status());
    } else if (kind != EntryKind::kNoop && kind != EntryKind::kCommand) {
      return malformed("raft entry kind");
    }
    m.entries.push_back(
        Entry{Term(entry.getTerm()), index, kind, frame.share(bytes_of(entry.getData()))});
  }
  return {};
}

}  // namespace

size_t entry_bytes(const raft::Entry& entry) {
  return entry.data.size() + 32;
}

size_t entry_bytes(const raft::Message& message) {
  size_t bytes = 0;
  for (const raft::Entry& entry : message.entries)
    bytes += entry_bytes(entry);
  return bytes;
}

Rope encode_batch(std::span<const GroupMessage> batch) {
  DRUMLIN_CHECK_LE(batch.size(), kMaxBatchMessages);
  rpc::RopeBuilder builder(words_of(batch));
  auto root = builder.initRoot<wire::RaftBatch>();
  auto messages = root.initMessages(static_cast<uint32_t>(batch.size()));
  for (uint32_t i = 0; i < messages.size(); ++i)
    fill(builder, messages[i], batch[i]);
  return std::move(builder).finish();
}

std::vector<Rope> encode_batches(std::span<const GroupMessage> messages) {
  std::vector<Rope> out;
  while (!messages.empty()) {
    const size_t n = std::min(messages.size(), kMaxBatchMessages);
    out.push_back(encode_batch(messages.first(n)));
    messages = messages.subspan(n);
  }
  return out;
}

Result<std::vector<GroupMessage>> decode_batch(const Blob& frame, NodeId from, NodeId to) {
  const std::string_view bytes = frame.view();
  std::vector<GroupMessage> out;
  DRUMLIN_TRY(rpc::parse<wire::RaftBatch>(bytes, [&](wire::RaftBatch::Reader root) -> Status {
    size_t room = bytes.size() / sizeof(uint64_t);
    if (root.getMessages().size() > std::min(room, kMaxBatchMessages)) {
      return malformed("number of raft messages");
    }
    room -= root.getMessages().size();
    out.reserve(root.getMessages().size());
    for (const auto message : root.getMessages()) {
      out.emplace_back();
      out.back().message.from = from;
      out.back().message.to = to;
      const Status status = read(message, frame, room, out.back());
      if (!status.ok()) return status;
    }
    return {};
  }));
  return out;
}

Rope encode(ProposeRequest request) {
  const Blob command = std::move(request.command).into_blob();
  rpc::RopeBuilder builder(kSmallWords + words_of(command));
  auto root = builder.initRoot<wire::ProposeRequest>();
  root.setShard(request.shard);
  root.adoptCommand(builder.data(command));
  root.setTimeoutMs(milliseconds_of(request.timeout));
  return std::move(builder).finish();
}

Result<ProposeRequest> ProposeRequest::decode(Buffer frame) {
  ProposeRequest out;
  DRUMLIN_TRY(
      rpc::parse<wire::ProposeRequest>(frame.view(), [&](wire::ProposeRequest::Reader root) {
        out.shard = root.getShard();
        out.timeout = std::chrono::milliseconds(root.getTimeoutMs());
        const std::string_view bytes = bytes_of(root.getCommand());
        out.command = std::move(frame).narrowed(bytes);
        // Once in the log, every replica must apply the command, so it is checked here.
        return shard::decode_command(out.command.view()).status();
      }));
  return out;
}

std::string encode(const QueryRequest& request) {
  rpc::StringBuilder builder(kSmallWords + words_of(request.query));
  auto root = builder.initRoot<wire::QueryRequest>();
  root.setShard(request.shard);
  root.setQuery(as_data(request.query));
  root.setWantBody(request.want_body);
  root.setTerm(request.term.value());
  root.setHasFirst(request.range.first.has_value());
  root.setFirst(request.range.first.value_or(0));
  root.setHasLast(request.range.last.has_value());
  root.setLast(request.range.last.value_or(0));
  root.setTimeoutMs(milliseconds_of(request.timeout));
  root.setMaxBody(request.max_body);
  root.setLevel(request.level);
  root.setApplied(request.applied.value());
  root.setDisk(request.disk.value());
  return std::move(builder).finish();
}

Result<QueryRequest> QueryRequest::decode(std::string_view bytes) {
  QueryRequest out;
  DRUMLIN_TRY(rpc::parse<wire::QueryRequest>(bytes, [&](wire::QueryRequest::Reader root) -> Status {
    out.shard = root.getShard();
    out.query = bytes_of(root.getQuery());
    out.want_body = root.getWantBody();
    out.term = Term(root.getTerm());
    if (root.getHasFirst()) out.range.first = root.getFirst();
    if (root.getHasLast()) out.range.last = root.getLast();
    if (out.range.first && out.range.last && *out.range.last < *out.range.first) {
      return malformed("byte range");
    }
    out.timeout = std::chrono::milliseconds(root.getTimeoutMs());
    out.max_body = root.getMaxBody();
    out.level = root.getLevel();
    out.applied = LogIndex(root.getApplied());
    out.disk = DiskId(root.getDisk());
    return Status();
  }));
  return out;
}

Rope encode(const QueryReply& reply) {
  rpc::RopeBuilder builder(kSmallWords + words_of(reply.reply) + words_of(reply.body));
  auto root = builder.initRoot<wire::QueryReply>();
  root.setReply(as_data(reply.reply));
  root.adoptBody(builder.data(reply.body));
  root.setFirst(reply.first);
  root.setUnsatisfiable(reply.unsatisfiable);
  root.setBodyLeftOut(reply.body_left_out);
  root.setConfirmed(reply.confirmed.value());
  root.setOfStandby(reply.of_standby);
  return std::move(builder).finish();
}

Result<QueryReply> QueryReply::decode(const Blob& frame) {
  QueryReply out;
  DRUMLIN_TRY(rpc::parse<wire::QueryReply>(frame.view(), [&](wire::QueryReply::Reader root) {
    out.reply = bytes_of(root.getReply());
    out.body = frame.share(bytes_of(root.getBody()));
    out.first = root.getFirst();
    out.unsatisfiable = root.getUnsatisfiable();
    out.body_left_out = root.getBodyLeftOut();
    out.confirmed = LogIndex(root.getConfirmed());
    out.of_standby = root.getOfStandby();
    return Status();
  }));
  return out;
}

std::string encode(const SnapshotPart& part) {
  uint32_t words = kSmallWords;
  for (const SnapshotPart::Row& row : part.rows)
    words += 4 + words_of(row.key) + words_of(row.value);
  rpc::StringBuilder builder(words);
  auto root = builder.initRoot<wire::SnapshotPart>();
  root.setShard(part.shard);
  root.setTerm(part.term.value());
  root.setIndex(part.index.value());
  root.setIndexTerm(part.index_term.value());
  root.setTransfer(part.transfer);
  root.setOffset(part.offset);
  root.setLast(part.last);
  root.setHash(part.hash);
  root.setAgain(part.again);
  root.setContinues(part.continues);
  root.setToDisk(part.to_disk.value());
  auto rows = root.initRows(static_cast<uint32_t>(part.rows.size()));
  for (uint32_t i = 0; i < rows.size(); ++i) {
    rows[i].setKey(as_data(part.rows[i].key));
    rows[i].setValue(as_data(part.rows[i].value));
    rows[i].setOffered(part.rows[i].offered);
    rows[i].setHash(part.rows[i].hash);
  }
  return std::move(builder).finish();
}

Result<SnapshotPart> SnapshotPart::decode(std::string_view bytes) {
  SnapshotPart out;
  out.wire_bytes = bytes.size();
  DRUMLIN_TRY(rpc::parse<wire::SnapshotPart>(bytes, [&](wire::SnapshotPart::Reader root) -> Status {
    out.shard = root.getShard();
    out.term = Term(root.getTerm());
    out.index = LogIndex(root.getIndex());
    out.index_term = Term(root.getIndexTerm());
    out.transfer = root.getTransfer();
    out.offset = root.getOffset();
    out.last = root.getLast();
    out.hash = root.getHash();
    out.again = root.getAgain();
    out.continues = root.getContinues();
    out.to_disk = DiskId(root.getToDisk());
    // Each row has a key of at least a word.
    if (root.getRows().size() > bytes.size() / sizeof(uint64_t)) return malformed("number of rows");
    out.rows.reserve(root.getRows().size());
    for (const auto row : root.getRows()) {
      out.rows.push_back({std::string(bytes_of(row.getKey())),
                          std::string(bytes_of(row.getValue())), row.getOffered(), row.getHash()});
      if (out.rows.back().key.empty()) return malformed("row without a key");
    }
    if (out.index == LogIndex() || out.transfer == 0) return malformed("snapshot");
    return {};
  }));
  return out;
}

std::string encode(const SnapshotReply& reply) {
  rpc::StringBuilder builder(kSmallWords);
  auto root = builder.initRoot<wire::SnapshotReply>();
  root.setReceived(reply.received);
  root.setInstalled(reply.installed.value());
  root.setTakesOffers(reply.takes_offers);
  if (!reply.lacking.empty()) root.setLacking({reply.lacking.data(), reply.lacking.size()});
  return std::move(builder).finish();
}

Result<SnapshotReply> SnapshotReply::decode(std::string_view bytes) {
  SnapshotReply out;
  DRUMLIN_TRY(rpc::parse<wire::SnapshotReply>(bytes, [&](wire::SnapshotReply::Reader root) {
    out.received = root.getReceived();
    out.installed = LogIndex(root.getInstalled());
    out.takes_offers = root.getTakesOffers();
    for (const uint32_t position : root.getLacking())
      out.lacking.push_back(position);
    return Status();
  }));
  return out;
}

Rope encode(const StoreChunk& chunk) {
  rpc::RopeBuilder builder(kSmallWords + words_of(chunk.bytes) + words_of(chunk.label));
  auto root = builder.initRoot<wire::StoreChunk>();
  root.setShard(chunk.id.shard);
  root.setBody(chunk.id.body);
  root.setNumber(chunk.id.number);
  root.setCrc(chunk.crc);
  root.adoptBytes(builder.data(chunk.bytes));
  root.setLabel(as_data(chunk.label));
  root.setChunkBytes(chunk.chunk_bytes);
  root.setFreesSpace(chunk.frees_space);
  return std::move(builder).finish();
}

Result<StoreChunk> StoreChunk::decode(const Blob& frame) {
  StoreChunk out;
  DRUMLIN_TRY(
      rpc::parse<wire::StoreChunk>(frame.view(), [&](wire::StoreChunk::Reader root) -> Status {
        out.id = {root.getShard(), root.getBody(), root.getNumber()};
        out.crc = root.getCrc();
        out.bytes = frame.share(bytes_of(root.getBytes()));
        out.label = bytes_of(root.getLabel());
        out.chunk_bytes = root.getChunkBytes();
        out.frees_space = root.getFreesSpace();
        if (out.id.body == 0 || out.bytes.empty()) return malformed("chunk");
        return {};
      }));
  return out;
}

std::string encode(const FinishBody& request) {
  std::string bytes;
  Writer(bytes).u32(request.shard);
  return bytes + shard::encode(request.body);
}

Result<FinishBody> FinishBody::decode(std::string_view bytes) {
  Reader in(bytes);
  const uint32_t shard = in.u32();
  DRUMLIN_ASSIGN(shard::LargeBody body, shard::decode_large_body(in.rest()));
  return FinishBody{shard, std::move(body)};
}

std::string encode(const ReadChunk& request) {
  rpc::StringBuilder builder(kSmallWords);
  auto root = builder.initRoot<wire::ReadChunk>();
  root.setShard(request.id.shard);
  root.setBody(request.id.body);
  root.setNumber(request.id.number);
  root.setFirst(request.first);
  root.setCount(request.count);
  return std::move(builder).finish();
}

Result<ReadChunk> ReadChunk::decode(std::string_view bytes) {
  ReadChunk out;
  DRUMLIN_TRY(rpc::parse<wire::ReadChunk>(bytes, [&](wire::ReadChunk::Reader root) {
    out.id = {root.getShard(), root.getBody(), root.getNumber()};
    out.first = root.getFirst();
    out.count = root.getCount();
    return Status();
  }));
  return out;
}

std::string encode(const RowRequest& request) {
  rpc::StringBuilder builder(kSmallWords + words_of(request.key));
  auto root = builder.initRoot<wire::ReadRow>();
  root.setShard(request.shard);
  root.setChunk(request.chunk);
  root.setKey(as_data(request.key));
  return std::move(builder).finish();
}

Result<RowRequest> RowRequest::decode(std::string_view bytes) {
  RowRequest out;
  DRUMLIN_TRY(rpc::parse<wire::ReadRow>(bytes, [&](wire::ReadRow::Reader root) {
    out.shard = root.getShard();
    out.chunk = root.getChunk();
    out.key = std::string(bytes_of(root.getKey()));
    return Status();
  }));
  return out;
}

std::string encode(const Audited& audited) {
  rpc::StringBuilder builder(kSmallWords);
  auto root = builder.initRoot<wire::Audited>();
  root.setShard(audited.shard);
  root.setIndex(audited.index.value());
  root.setHash(audited.hash);
  return std::move(builder).finish();
}

Result<Audited> decode_audited(std::string_view bytes) {
  Audited out;
  DRUMLIN_TRY(rpc::parse<wire::Audited>(bytes, [&](wire::Audited::Reader root) {
    out.shard = root.getShard();
    out.index = LogIndex(root.getIndex());
    out.hash = root.getHash();
    return Status();
  }));
  return out;
}

std::string encode(const ConfirmedMembers& proof) {
  std::string bytes;
  Writer out(bytes);
  out.u64(proof.term.value());
  out.u64(proof.index.value());
  return bytes + proof.members.encode();
}

Result<ConfirmedMembers> ConfirmedMembers::decode(std::string_view bytes) {
  Reader in(bytes);
  ConfirmedMembers out{{Term(in.u64()), LogIndex(in.u64()), {}}};
  if (!in.ok()) return malformed("members");
  DRUMLIN_ASSIGN(out.members, raft::Membership::decode(in.rest()));
  return out;
}

Status not_leader(NodeId leader) {
  return Status::not_leader(leader.value());
}

NodeId leader_in(const Status& status) {
  return NodeId(status.leader_hint());
}

}  // namespace drumlin::replica
