#include "node/membership/controller.h"

#include <algorithm>
#include "node/parts.h"
#include "placement/changes.h"

namespace drumlin::node {
namespace {

using NodeState = placement::NodeRecord::State;

constexpr Duration kBusyRound = 200ms;
constexpr Duration kIdleRound = 1s;
constexpr Duration kRoundTimeout = 5s;
// A node that restarts keeps what it has received, so a move waits this long for it.
constexpr Duration kMovePatience = 5min;

// So many silent nodes suggest a network failure, after which all that was copied would be in vain.
bool needs_an_operator(const placement::Registry& registry, const placement::Nodes& silent) {
  std::map<std::string, std::pair<size_t, size_t>> zones;  // nodes, and silent ones
  for (const auto& [id, node] : registry.nodes) {
    ++zones[node.zone].first;
    zones[node.zone].second += silent.count(id);
  }
  return 3 * silent.size() > registry.nodes.size() ||
         std::ranges::any_of(zones, [](const auto& zone) {
           return zone.second.first > 1 && zone.second.first == zone.second.second;
         });
}

}  // namespace

uint64_t expected_bytes_per_s(const Config& config) {
  constexpr uint64_t kWithoutLimit = 256 << 20;
  const uint64_t limit = config.limits.snapshot_bytes_per_s;
  return limit == 0 ? kWithoutLimit : limit;
}

void Controller::run(Cancellation& stop) {
  Instant due{};
  uint64_t version = 0;
  while (parts_.runtime.sleep_for(kBusyRound, &stop).ok()) {
    const placement::Registry& registry = parts_.registry->get();
    if (registry.version == 0 || parts_.replicas->leader(0) != parts_.config.id) {
      heard_.clear();
      sizes_.clear();
      continue;
    }
    const bool busy = registry.backlog.moves > 0 || registry.version != version;
    if (!busy && parts_.runtime.clock().now() < due) continue;
    version = registry.version;
    round();
    due = after(parts_.runtime.clock(), kIdleRound);
  }
}

// A node that only this one cannot reach is not dead.
void Controller::note_signs_of_life(const Survey& survey) {
  const Instant now = parts_.runtime.clock().now();
  for (const auto& [id, node] : parts_.registry->get().nodes)
    heard_.try_emplace(id, now);
  for (const auto& [id, report] : survey.nodes) {
    heard_[id] = now;
    for (const NodeId other : report.hears)
      heard_[other] = now;
  }
}

Duration Controller::silence_of(NodeId node) const {
  const auto heard = heard_.find(node);
  return heard == heard_.end() ? Duration(0) : parts_.runtime.clock().now() - heard->second;
}

void Controller::update_nodes(placement::Registry& registry, const Survey& survey) const {
  const Duration dead_after = parts_.config.dead_after;
  placement::Nodes silent;
  for (auto& [id, node] : registry.nodes) {
    const auto report = survey.nodes.find(id);
    if (report == survey.nodes.end()) {
      const bool counts = node.state == NodeState::kActive || node.state == NodeState::kDead;
      if (counts && silence_of(id) > dead_after / 2) silent.insert(id);
    } else if (node.state == NodeState::kJoining) {
      placement::confirm_join(registry, id, report->second.incarnation);
    } else if (node.state == NodeState::kDead) {
      node.state = NodeState::kActive;
    }
  }
  if (dead_after == Duration(0) || needs_an_operator(registry, silent)) return;
  for (const NodeId id : silent) {
    if (silence_of(id) > dead_after) registry.nodes.at(id).state = NodeState::kDead;
  }
}

placement::Load Controller::load_of(const placement::Registry& registry, const Survey& survey) {
  placement::Load load = survey.load(registry.shards.size());
  for (uint32_t number = 0; number < load.shards.size(); ++number) {
    placement::ShardLoad& shard = load.shards[number];
    if (shard.led) sizes_[number] = shard.bytes;
    shard.bytes = sizes_[number];
  }
  for (const auto& [id, node] : registry.nodes) {
    if (silence_of(id) > kMovePatience) load.nodes[id].unusable = true;
  }
  return load;
}

void Controller::round() {
  const Survey survey = parts_.reports->survey();
  note_signs_of_life(survey);
  const std::map<NodeId, placement::NodeRecord> before = parts_.registry->get().nodes;
  const auto edit = [&](placement::Registry& registry) {
    const placement::Registry unchanged = registry;
    update_nodes(registry, survey);
    const auto leaders = survey.leaders(registry.shards.size());
    for (uint32_t number = 0; number < leaders.size(); ++number) {
      const auto& [leader, shard] = leaders[number];
      if (shard == nullptr) continue;
      // A leader with an older registry may still be on its way to an older target.
      const bool informed = survey.nodes.at(leader).version == registry.version;
      placement::observe(registry, number, shard->members, shard->settled && informed);
    }
    placement::remove_displaced(registry, survey.holdings(registry));
    const placement::Load load = load_of(registry, survey);
    const std::vector<placement::Move> moves = placement::plan_moves(registry, load);
    const placement::Backlog backlog =
        placement::backlog_of(registry, load, moves, expected_bytes_per_s(parts_.config));
    placement::begin_moves(registry, load, moves);
    // Sizes change all the time, and are not worth a write by themselves.
    if (registry != unchanged || backlog.moves != registry.backlog.moves)
      registry.backlog = backlog;
    return Status();
  };
  const Status done = parts_.registry->change(edit, after(parts_.runtime.clock(), kRoundTimeout));
  if (!done.ok()) parts_.log.debug("membership", "a round failed", {{"why", done.to_string()}});
  for (const auto& [id, node] : before) {
    if (!parts_.registry->get().nodes.contains(id))
      parts_.log.warn("membership", "a node was removed", {{"peer", id}});
  }
  for (const auto& [id, node] : parts_.registry->get().nodes) {
    if (!before.contains(id) || before.at(id).state == node.state) continue;
    const bool dead = node.state == NodeState::kDead;
    if (dead) parts_.runtime.probe("membership.node_dead");
    parts_.log.write(dead ? observe::Level::kWarn : observe::Level::kInfo, "membership",
                     "the state of a node has changed",
                     {{"peer", id}, {"state", std::string(name_of(node.state))}});
  }
}

}  // namespace drumlin::node
