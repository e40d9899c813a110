#include "node/admin/shard_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "schema/schema.h"

namespace drumlin::node {
namespace {

// Entries hold bodies, and the console asks every second.
constexpr size_t kMaxLogBytesRead = 16U << 20U;
constexpr Duration kShardLogTimeout = 2s;

std::string_view role_name(const raft::Raft& core) {
  if (core.role() == raft::Role::kLeader) return "leader";
  if (core.role() != raft::Role::kFollower) return "candidate";
  return core.is_voter() ? "follower" : "learner";
}

std::string_view entry_kind(const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::kCommand) return shard::kind_name(entry.data.view());
  return entry.kind == raft::EntryKind::kMembership ? "membership" : "noop";
}

// The log may be cut while this reads. Then fewer entries are shown.
std::vector<schema::LogEntry> newest_entries(replica::Group& group, uint32_t limit) {
  std::vector<schema::LogEntry> out;
  size_t bytes = 0;
  for (LogIndex index = group.core().durable();
       index > group.core().log().start() && out.size() < limit && bytes < kMaxLogBytesRead;
       index = LogIndex(index.value() - 1)) {
    const auto read = group.log().read(index, index, kMaxLogBytesRead);
    if (!read.ok() || read->empty()) break;
    const raft::Entry& entry = read->front();
    bytes += entry.data.size();
    out.push_back({entry.index.value(), entry.term.value(), std::string(entry_kind(entry)),
                   entry.data.size()});
  }
  std::reverse(out.begin(), out.end());
  return out;
}

// Nodes send it as one JSON object.
struct ReplicaLog {
  schema::Replica replica;
  std::vector<schema::LogEntry> entries;
};

// What those of `nodes` say that answer.
std::map<NodeId, ReplicaLog> ask_replicas(const LocalNode& parts, const placement::Nodes& nodes,
                                          uint32_t shard, uint32_t limit) {
  std::vector<NodeId> asked = parts.nodes.connected_peers();
  std::erase_if(asked, [&](NodeId node) { return !nodes.contains(node); });
  const ReadShardLog request{shard, limit};
  auto answers =
      parts.nodes.call_all(asked, request, after(parts.runtime.clock(), kShardLogTimeout));
  const NodeId self = parts.nodes.self();
  if (nodes.contains(self)) answers.emplace(self, parts.nodes.call(self, request, kNever));
  std::map<NodeId, ReplicaLog> out;
  for (const auto& [node, text] : answers) {
    boost::json::value parsed = schema::parse_or_null(text.ok() ? *text : "");
    ReplicaLog log;
    if (from_json(parsed, log.replica).ok() &&
        from_json(parsed.as_object()["entries"], log.entries).ok())
      out.emplace(node, std::move(log));
  }
  return out;
}

Result<std::string> answer_shard_log(const ShardLogs::Parts& parts, const ReadShardLog& request) {
  replica::Group* const group = parts.replicas.group(request.shard);
  if (group == nullptr || group->life().vacant()) return Status(Code::kNotFound);
  const std::vector<schema::LogEntry> entries = newest_entries(*group, request.limit);
  const raft::Raft& core = group->core();
  boost::json::value out = to_json(
      schema::Replica{parts.config.id.value(), std::string(role_name(core)), core.term().value(),
                      core.last_index().value(), core.commit().value(), group->applied().value()});
  out.as_object()["entries"] = to_json(entries);
  return schema::text_of(out);
}

}  // namespace

ShardLogs::ShardLogs(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<ReadShardLog>(std::bind_front(answer_shard_log, parts));
}

Result<schema::ShardLog> ShardLogs::on(const api::GetShardLog& request) const {
  const auto [shard, limit] = request;
  const auto& shards = parts_.registry.get().shards;
  if (shard >= shards.size())
    return Status(Code::kNotFound, fmt::format("the shards are 0 to {}", shards.size() - 1));
  const placement::Nodes holders = shards[shard].holders;
  auto states = ask_replicas(parts_, holders, shard, 0);
  if (states.empty())
    return Status(Code::kUnavailable, fmt::format("no replica of shard {} answers", shard));
  const auto leader =
      std::ranges::find_if(states, [](auto& each) { return each.second.replica.role == "leader"; });
  const NodeId shown = (leader != states.end() ? leader : states.begin())->first;
  for (auto& [node, state] : ask_replicas(parts_, {shown}, shard, limit))
    states[node] = std::move(state);
  schema::ShardLog out{shard, shown.value(), std::move(states[shown].entries)};
  for (const NodeId node : holders)
    out.replicas.push_back(states.contains(node) ? states[node].replica
                                                 : schema::Replica{node.value(), "down"});
  return out;
}

}  // namespace drumlin::node
