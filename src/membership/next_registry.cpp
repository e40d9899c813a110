#include "membership/next_registry.h"

#include <algorithm>

#include "placement/changes.h"
#include "placement/disks.h"
#include "placement/slots.h"

namespace drumlin::membership {
namespace {

using NodeState = placement::NodeRecord::State;

// A node that restarts keeps what it has received, so a move waits this long for it.
constexpr Duration kMoveTimeout = 5min;

// Many silent hosts suggest a network failure, after which all that was copied would be in vain.
bool needs_an_operator(const placement::Registry& registry, const placement::Nodes& silent) {
  placement::Nodes all;
  placement::Nodes answering;
  for (const auto& [id, node] : registry.nodes) {
    all.insert(id);
    if (node.state == NodeState::kActive && !silent.contains(id)) answering.insert(id);
  }
  const placement::Nodes hosts = registry.one_per_host(all);
  size_t silent_hosts = 0;
  std::map<std::string, std::pair<size_t, size_t>> zones;  // hosts, and silent ones
  for (const NodeId id : hosts) {
    auto& zone = zones[registry.nodes.at(id).zone];
    ++zone.first;
    if (registry.on_host_of(id, silent) == 0 || registry.on_host_of(id, answering) > 0) continue;
    ++zone.second;
    ++silent_hosts;
  }
  return 3 * silent_hosts > hosts.size() || std::ranges::any_of(zones, [](const auto& zone) {
           return zone.second.first > 1 && zone.second.first == zone.second.second;
         });
}

Duration silence_of(const Observations& seen, NodeId node) {
  return seen.silences.contains(node) ? seen.silences.at(node) : Duration(0);
}

void update_nodes(placement::Registry& registry, const Observations& seen, Duration dead_after) {
  // Nodes that fail together are noticed at different times, so the suspects count from halfway.
  placement::Nodes silent;
  for (auto& [id, node] : registry.nodes) {
    const auto report = seen.survey.nodes.find(id);
    if (report == seen.survey.nodes.end()) {
      const bool counts = node.state == NodeState::kActive || node.state == NodeState::kDead;
      if (counts && silence_of(seen, id) > dead_after / 2) silent.insert(id);
      continue;
    }
    const uint64_t incarnation = report->second.incarnation;
    if (registry.names_disks && node.incarnation != incarnation) {
      // The answer may be that of a disk that was retired a moment later.
      const bool is_fresh = report->second.boot != 0 && !report->second.admitted;
      if (node.incarnation != 0 || !is_fresh) continue;
      if (node.state != NodeState::kJoining) placement::enter_disk(registry, id, incarnation);
    }
    if (node.state == NodeState::kJoining) placement::confirm_join(registry, id, incarnation);
    if (node.state == NodeState::kDead) node.state = NodeState::kActive;
  }
  if (registry.is_fixed() || dead_after == Duration(0) || needs_an_operator(registry, silent))
    return;
  for (const NodeId id : silent) {
    if (silence_of(seen, id) > dead_after) registry.nodes.at(id).state = NodeState::kDead;
  }
}

void update_shards(placement::Registry& registry, const Survey& survey) {
  const auto leaders = survey.leaders(registry.shards.size());
  for (uint32_t number = 0; number < leaders.size(); ++number) {
    const auto& [leader, shard] = leaders[number];
    if (shard == nullptr) continue;
    // A leader with an older registry may still be on its way to an older target.
    const bool informed = survey.nodes.at(leader).version == registry.version;
    placement::observe(registry, number, shard->members, shard->settled && informed);
  }
}

placement::Load load_of(const placement::Registry& registry, const Observations& seen) {
  placement::Load load = seen.survey.load(registry.shards.size());
  // A shard that is between two leaders has not become empty.
  for (const auto& [number, last] : seen.sizes) {
    load.shards.at(number).bytes = last.bytes;
    load.shards.at(number).striped_bytes = last.striped_bytes;
    load.shards.at(number).fluctuation = last.fluctuation;
  }
  for (const auto& [id, node] : registry.nodes) {
    // A node that awaits a disk keeps its places until it counts as dead.
    if (silence_of(seen, id) > kMoveTimeout && !placement::awaits_disk(registry, id))
      load.nodes[id].unusable = true;
  }
  return load;
}

}  // namespace

placement::Registry next_registry(const placement::Registry& registry, const Observations& seen,
                                  const ControllerOptions& options) {
  placement::Registry next = registry;
  update_nodes(next, seen, options.dead_after);
  update_shards(next, seen.survey);
  placement::remove_displaced(next, seen.survey.holdings(next));
  const placement::Load load = load_of(next, seen);
  if (seen.weighs_slots) placement::weigh_slots(next, load, seen.slots_settled);
  const std::vector<placement::Move> moves = placement::plan_moves(next, load);
  const placement::Backlog backlog = placement::backlog_of(next, load, moves, options.bytes_per_s);
  placement::begin_moves(next, load, moves);
  // Sizes change all the time, and are not worth a write by themselves.
  if (next != registry || backlog.moves != next.backlog.moves) next.backlog = backlog;
  return next;
}

}  // namespace drumlin::membership
