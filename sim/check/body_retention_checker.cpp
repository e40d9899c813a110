#include "sim/check/body_retention_checker.h"

#include <fmt/format.h>

namespace drumlin::sim {
namespace {

// A replica that first learns of a body treats its last chunk as this old
// (replica/chunks/chunks.cpp).
constexpr Duration kAssumedAge = 1s;

}  // namespace

BodyRetentionChecker::BodyRetentionChecker(World& world, Cluster& cluster,
                                           AppliedCommands& commands)
    : world_(world), cluster_(cluster) {
  commands.listen([this](const AppliedCommands::Entry& entry) { applied(entry); });
  cluster.replica_events().listen_to_bodies([this](const BodyUse& use) { on_event(use); });
}

void BodyRetentionChecker::applied(const AppliedCommands::Entry& entry) {
  const auto& [group, index, command, reply] = entry;
  if (const auto* const begin = get_if<shard::BeginBody>(&command.payload)) {
    begun_[{group, index}] = {static_cast<uint32_t>(begin->node), begin->boot, world_.now()};
  }
  const auto* const drop = get_if<shard::DropBody>(&command.payload);
  // The writer's own commands have a session.
  if (drop == nullptr || command.session.node != 0) return;
  const auto draft = begun_.find({group, shard::begun_at(drop->number)});
  if (draft == begun_.end()) return;
  cluster_.verdict().evaluated("drafts");
  const auto& [node, boot, at] = draft->second;
  const auto life = cluster_.life(node);
  const Duration age = world_.now() - at;
  if (life && life->boot == boot && !cluster_.was_removed(node) &&
      age + kAssumedAge < cluster_.config(node).timers.draft_patience) {
    cluster_.verdict().safety(
        "drafts",
        fmt::format("shard {}, index {}: the leader has removed a draft of node {} after {} ms",
                    group.value(), index.value(), node, to_ms(age)));
  }
}

void BodyRetentionChecker::on_event(const BodyUse& use) {
  const auto node = static_cast<uint32_t>(use.node.value());
  Machine& machine = cluster_.machine(node);
  // A fiber that died in a disk call continues to its next suspension, without any effect.
  if (!machine.running()) return;
  // Use the node's own clock: its timers run on that, and it may drift.
  const Access now{node, machine.boots(), machine.runtime().clock().now()};
  if (use.what == BodyUse::What::kRead) {
    read_[{use.node, use.group, use.body}] = now;
    return;
  }
  const auto read = read_.find({use.node, use.group, use.body});
  if (read == read_.end() || read->second.boot != now.boot) return;
  cluster_.verdict().evaluated("readers");
  const Duration since = now.at - read->second.at;
  if (since >= cluster_.config(node).timers.reader_patience) return;
  cluster_.verdict().safety(
      "readers", fmt::format("node {}, shard {}: removes body {} {} ms after it has served a chunk",
                             node, use.group.value(), use.body, to_ms(since)));
}

}  // namespace drumlin::sim
