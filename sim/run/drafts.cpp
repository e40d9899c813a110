#include "sim/run/drafts.h"

#include <fmt/format.h>

#include "shard/command.h"

namespace drumlin::sim {
namespace {

// A replica that first hears of a body takes its last chunk for this old (replica/chunks.cpp).
constexpr Duration kAssumedAge = 1s;

}  // namespace

Drafts::Drafts(World& world, Cluster& cluster) : world_(world), cluster_(cluster) {
  cluster.happenings().listen([this](const Happening& happening) {
    if (happening.what == Happening::What::kApplied) applied(happening.group, happening.index);
  });
}

void Drafts::applied(GroupId group, LogIndex index) {
  if (index <= judged_[group]) return;
  judged_[group] = index;
  const auto command = shard::decode_command(cluster_.raft().history(group).at(index).command);
  if (!command.ok()) return;  // a no-op
  if (const auto* const begin = std::get_if<shard::BeginBody>(&command->payload)) {
    begun_[{group, index}] = {static_cast<uint32_t>(begin->node), begin->boot, world_.now()};
  }
  const auto* const drop = std::get_if<shard::DropBody>(&command->payload);
  // The writer's own commands have a session.
  if (drop == nullptr || command->session.node != 0) return;
  const auto draft = begun_.find({group, shard::begun_at(drop->number)});
  if (draft == begun_.end()) return;
  cluster_.verdict().evaluated("drafts");
  const auto& [node, boot, at] = draft->second;
  const auto life = cluster_.life(node);
  const Duration age = world_.now() - at;
  if (life && life->boot == boot &&
      age + kAssumedAge < cluster_.config(node).timers.draft_patience) {
    cluster_.verdict().safety(
        "drafts",
        fmt::format("shard {}, index {}: the leader has removed a draft of node {} after {} ms",
                    group.value(), index.value(), node, to_ms(age)));
  }
}

}  // namespace drumlin::sim
