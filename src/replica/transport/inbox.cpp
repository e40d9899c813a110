#include "replica/transport/inbox.h"

#include <algorithm>

#include "base/codec.h"
#include "base/concurrency/no_yield.h"
#include "replica/transport/unlock.h"
#include "runtime/fan_out.h"
#include "shard/command.h"
#include "shard/query.h"

namespace drumlin::replica {

Inbox::Inbox(const Parts& parts)
    : parts_(parts),
      appends_dropped_(parts.services.observer.metrics.counter(
          "drumlin_raft_appends_dropped_total",
          "Entries of other leaders dropped because our log's queue or our disk was full")) {
  rpc::Nodes& nodes = parts.services.nodes;
  nodes.serve<ProposeRequest>(std::bind_front(&Inbox::propose, this));
  nodes.serve<UnlockRequest>(std::bind_front(&Inbox::propose, this));
  nodes.serve<QueryRequest>(std::bind_front(&Inbox::query, this));
  nodes.serve<QueryShards>(std::bind_front(&Inbox::query_shards, this));
  nodes.serve<SnapshotPart>(std::bind_front(&Inbox::take_snapshot, this));
  nodes.serve<StoreChunk>([this](const StoreChunk& chunk) -> Status {
    DRUMLIN_TRY(parts_.health.admit_chunk_request());
    return parts_.chunks.store(chunk);
  });
  nodes.serve<FinishBody>([this](const FinishBody& request) -> Status {
    DRUMLIN_TRY(parts_.health.admit_chunk_request());
    return parts_.requests.finish_body(request.shard, request.body, deadline());
  });
  nodes.serve<ReadChunk>([this](const ReadChunk& wanted) -> Result<Blob> {
    DRUMLIN_TRY(parts_.health.admit_chunk_request());
    return parts_.chunks.read(wanted.id, wanted.first, wanted.count);
  });
  nodes.serve<RowRequest>([this](const RowRequest& wanted) -> Result<Blob> {
    DRUMLIN_ASSIGN(std::string piece, parts_.repair.piece(wanted.shard, wanted.chunk, wanted.key));
    return Blob(std::move(piece));
  });
  nodes.serve<GetMembers>(
      [this](const GetMembers& request) { return committed_members(request.shard); });
  nodes.serve<SnapshotIfSmaller>(std::bind_front(&CatchUp::answer, &parts.catch_up));
}

Group* Inbox::find(GroupId group) const {
  const auto it = parts_.groups.find(group);
  return it == parts_.groups.end() ? nullptr : it->second.get();
}

void Inbox::on_message(NodeId from, uint8_t kind, Buffer payload) {
  const NoYield no_yield;
  if (!parts_.requests.admitted()) return;
  switch (kind) {
    case kDiskFull:
      parts_.health.hear(from, payload.view());
      return;
    case kAudited:
      take_audited(from, payload.view());
      return;
    case kReceipt:
      parts_.receipts.take(from, payload.view());
      return;
    case kRoster:
      if (const Status heard = parts_.ticker.hear(from, payload.view()); !heard.ok())
        drop_undecodable(from, heard);
      return;
    case kNews:
      if (parts_.services.on_news) parts_.services.on_news(Reader(payload.view()).u32());
      return;
    case kRaftControl:
    case kRaftBulk:
      take_raft(from, std::move(payload).into_blob());
      return;
    default:  // from a later version, which must work without an answer
      return;
  }
}

void Inbox::take_raft(NodeId from, const Blob& payload) {
  const Services& services = parts_.services;
  auto batch = decode_batch(payload, from, services.options.self);
  if (!batch.ok()) {
    drop_undecodable(from, batch.status());
    return;
  }
  const bool overloaded = services.wal.overloaded(wal::Wal::Source::kPeer);
  const bool full = !parts_.space.admits_entries(payload.size());
  for (GroupMessage& message : *batch) {
    Group* const group = find(message.group);
    if (group == nullptr || group->core().is_for_other_disk(message.message)) continue;
    parts_.ticker.touch(message.group);
    const bool entries = !message.message.entries.empty();
    if (entries && full) keep_required_entries(*group, message.message);
    if (entries && (overloaded || message.message.entries.empty())) {
      services.runtime.probe("replica.append_dropped");
      appends_dropped_.Increment();
      continue;
    }
    if (entries) parts_.space.took(entry_bytes(message.message));
    if (group->life().follows(message.message) && group->life().occupy())
      pass_on(*group, std::move(message.message));
  }
}

// The missing bodies are noted first, so that the answer to the leader tells of them.
void Inbox::pass_on(Group& group, raft::Message message) {
  if (!message.entries.empty() && parts_.gate.applies_to(group))
    return parts_.gate.step(group, std::move(message));
  for (const raft::Entry& entry : message.entries) {
    if (entry.index <= group.applied()) continue;
    for (const shard::LargeBody& body : shard::chunks_in(entry.command()))
      parts_.repair.expect(static_cast<uint32_t>(group.id().value()), body, entry.index);
  }
  group.step(std::move(message));
}

void Inbox::keep_required_entries(const Group& group, raft::Message& message) const {
  const bool refused = !parts_.health.majority_has_room(group);
  size_t bytes = 0;
  const auto end =
      std::find_if(message.entries.begin(), message.entries.end(), [&](const raft::Entry& entry) {
        if (entry.kind != raft::EntryKind::kCommand) return false;
        bytes += entry_bytes(entry);
        const bool required =
            entry.term != message.term || (refused && entry.index > message.commit);
        if (required && parts_.space.admits_old_entries(bytes)) return false;
        return !parts_.space.admits_deletes(bytes) || shard::takes_space(entry.command());
      });
  if (end != message.entries.end()) parts_.catch_up.fell_behind(group.id());
  message.entries.erase(end, message.entries.end());
}

void Inbox::take_audited(NodeId from, std::string_view payload) {
  const auto audited = decode_audited(payload);
  if (!audited.ok()) {
    drop_undecodable(from, audited.status());
    return;
  }
  Group* const group = find(GroupId(audited->shard));
  if (group != nullptr) group->auditor().hear(from, audited->index, audited->hash);
}

void Inbox::drop_undecodable(NodeId from, const Status& why) {
  parts_.services.observer.log.error("raft", "undecodable message dropped",
                                     {{"from", from}, {"why", why.message()}});
}

Instant Inbox::deadline(Duration asked) const {
  const Services& services = parts_.services;
  return after(services.runtime.clock(), std::min(asked, services.options.request_timeout));
}

Result<std::string> Inbox::propose(NodeId from, ProposeRequest& request) {
  auto reply =
      parts_.requests.propose(request.shard, std::move(request.command), deadline(request.timeout));
  // The first release takes a reply with an added field for damage, and would repeat the write.
  if (!reply.ok() || parts_.services.cluster.level_of(from).value_or(0) > 0) return reply;
  return shard::without_times(*reply);
}

Result<QueryReply> Inbox::query(NodeId from, QueryRequest& request) {
  request.asker = from;
  DRUMLIN_ASSIGN(QueryReply reply, parts_.requests.query(request, deadline(request.timeout)));
  if (request.level < shard::kNewestLevel && reply.confirmed == LogIndex()) {
    DRUMLIN_ASSIGN(reply.reply,
                   shard::reply_for_level(request.level, request.query, std::move(reply.reply)));
  }
  return reply;
}

Result<ShardAnswers> Inbox::query_shards(NodeId from, const QueryShards& request) {
  // Larger answers are asked for one by one, so that each fits a frame.
  constexpr size_t kMaxAnswerBytes = 4 << 20;
  struct Shared {
    QueryShards request;
    ShardAnswers out;
    size_t bytes = 0;
  };
  if (request.parts.size() > parts_.groups.size())
    return Status(Code::kInvalidArgument, "a query for more shards than there are");
  const auto shared = std::make_shared<Shared>(request);
  shared->out.parts.resize(request.parts.size());
  fan_out_lazily(parts_.services.runtime, "query", request.parts.size(), [=, this](size_t i) {
    if (shared->bytes >= kMaxAnswerBytes) return;
    const QueryShards& all = shared->request;
    QueryRequest one;
    one.shard = all.parts[i].shard;
    one.query = all.query;
    one.timeout = std::chrono::milliseconds(all.timeout_ms);
    one.level = all.level;
    one.term = Term(all.parts[i].term);
    one.applied = LogIndex(all.parts[i].applied);
    one.disk = DiskId(all.disk);
    Result<QueryReply> reply = query(from, one);
    if (!reply.ok()) return;
    shared->bytes += reply->reply.size() + reply->body.size();
    if (shared->bytes > kMaxAnswerBytes) return;
    shared->out.parts[i] = {true, reply->confirmed.value(), reply->of_standby,
                            std::move(reply->reply), std::string(reply->body.view())};
  });
  for (const uint32_t shard : request.led_by_sender)
    shared->out.terms.push_back(parts_.requests.term(shard).value());
  shared->out.disk = parts_.services.options.disk.value();
  return std::move(shared->out);
}

Result<SnapshotReply> Inbox::take_snapshot(NodeId from, const SnapshotPart& part) {
  Group* const group = find(GroupId(part.shard));
  if (part.to_disk != parts_.services.options.disk)
    return Status(Code::kAborted, "the snapshot is for another disk of this node");
  if (group == nullptr || !parts_.requests.admitted() || !group->life().occupy()) {
    return Status(Code::kUnavailable, "not a replica (yet)");
  }
  if (from != group->core().leader() && !group->core().members().contains(from)) {
    return Status(Code::kPermissionDenied, "not a replica of the shard");
  }
  if (!parts_.catch_up.admit_snapshot(group->id(), part.wire_bytes)) {
    return Status(Code::kNoSpace, "no room for a snapshot");
  }
  return group->life().receive_snapshot(part);
}

Result<ConfirmedMembers> Inbox::committed_members(uint32_t shard) const {
  const Group* const group = find(GroupId(shard));
  const auto proof = group == nullptr ? std::nullopt : group->core().committed_members();
  if (!proof) return not_leader({});
  return ConfirmedMembers{*proof};
}

}  // namespace drumlin::replica
