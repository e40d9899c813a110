#include "sim/check/body_retention_checker.h"

#include <fmt/format.h>

namespace drumlin::sim {

BodyRetentionChecker::BodyRetentionChecker(Cluster& cluster) : cluster_(cluster) {
  cluster.replica_events().listen_to_bodies([this](const BodyUse& use) { on_event(use); });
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
