#include "sim/script/script_disks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/parts.h"

namespace drumlin::sim {
namespace {

constexpr Duration kTimeToSwapDisk = 100ms;
constexpr Duration kReplaceAgain = 1s;
// After that the operator inserts another disk: a repeated command may have retired this one.
constexpr Duration kAdmissionTimeout = 20s;

}  // namespace

ScriptDisks::ScriptDisks(World& world, CheckedCluster& site,
                         std::function<void(const std::string&)> tell)
    : world_(world), site_(site), tell_(std::move(tell)) {}

void ScriptDisks::take(const Action& action) {
  switch (action.verb) {
    case Action::Verb::kDamage:
      lose(action.node, State::kDamaged);
      return site_.faults().strike({0, FaultKind::kRot, action.node, ++flipped_bits_});
    case Action::Verb::kWipe:
      return wipe(action.node);
    case Action::Verb::kReplace:
      return replace(action.node);
    case Action::Verb::kAdd:
      cluster_.add_node(site_.plan());
      cluster_.let_join(cluster_.nodes(), "");
      return cluster_.boot(cluster_.nodes());
    default:
      DRUMLIN_UNREACHABLE("an action that concerns no disk");
  }
}

bool ScriptDisks::has_caught_up(uint32_t node) const {
  const placement::Registry& registry = cluster_.registry();
  for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
    const bool is_whole = cluster_.raft().members(GroupId(shard)).votes(NodeId(node)) &&
                          cluster_.raft().has_all_committed(NodeId(node), GroupId(shard));
    if (registry.shards[shard].target.all().contains(NodeId(node)) && !is_whole) return false;
  }
  return true;
}

bool ScriptDisks::is_crippled(uint32_t node, uint32_t shard) const {
  node::Node* const running = cluster_.node(node);
  if (running == nullptr || running->parts().replicas == nullptr)
    return cluster_.refuses_to_start(node);
  const replica::Group* const group = running->parts().replicas->group(shard);
  return group != nullptr && !group->life().sound();
}

const Destruction& ScriptDisks::destruction() {
  using enum Destruction::Extent;
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    for (const raft::Nodes& voters : cluster_.raft().deciding(GroupId(shard))) {
      size_t destroyed = 0;
      size_t damaged = 0;
      for (const auto& [node, state] : losses_) {
        if (!voters.contains(NodeId(node))) continue;
        if (state != State::kDamaged && (state != State::kAdmitted || !has_caught_up(node))) {
          ++destroyed;
        } else if (is_crippled(node, shard)) {
          ++damaged;
        }
      }
      auto extent = 2 * (destroyed + damaged) >= voters.size() ? kMajority : kSurvivable;
      if (destroyed == voters.size()) extent = kEveryCopy;
      if (extent <= destruction_.extent) continue;
      destruction_ = {extent, fmt::format("the plan damages or destroys {} of the {} copies of "
                                          "shard {} before they are restored",
                                          destroyed + damaged, voters.size(), shard)};
      tell_("noted that this may be more than can be survived: " + destruction_.words);
    }
  }
  return destruction_;
}

void ScriptDisks::lose(uint32_t node, State state) {
  std::erase_if(losses_, [this](const auto& loss) {
    return loss.second == State::kAdmitted && has_caught_up(loss.first);
  });
  // Damage does not make an empty disk any fuller.
  if (state != State::kDamaged || !losses_.contains(node)) losses_[node] = state;
  destruction();
}

void ScriptDisks::wipe(uint32_t node) {
  lose(node, State::kEmpty);
  cluster_.hold_down(node, true);
  cluster_.machine(node).kill();
  const uint64_t disk = ++disks_[node];
  world_.at(world_.now() + kTimeToSwapDisk, [this, node, disk] {
    if (!is_current(node, disk)) return;
    if (cluster_.running(node)) return wipe(node);  // a line has started it meanwhile
    cluster_.insert_new_disk(node);
    cluster_.damaged(node);
    cluster_.raft().swapped(NodeId(node));
    cluster_.hold_down(node, false);
    cluster_.boot(node);
  });
}

void ScriptDisks::replace(uint32_t node) {
  const auto loss = losses_.find(node);
  if (loss != losses_.end() && loss->second == State::kBeingReplaced) return;
  if (loss == losses_.end() || loss->second != State::kEmpty) wipe(node);
  losses_.at(node) = State::kBeingReplaced;
  runtime_.spawn("operator", [this, node, disk = disks_.at(node)] {
    ApiClient client(runtime_, world_.stream("operator"), cluster_, node, kMaxScriptNodes);
    order_replacement(client, node, disk);
  });
}

void ScriptDisks::order_replacement(ApiClient& client, uint32_t node, uint64_t disk) {
  Instant agreed_at = kNever;
  uint32_t asked = node;
  for (;;) {
    runtime_.sleep_for(kReplaceAgain).ignore();
    if (!is_current(node, disk)) return;
    if (cluster_.takes_part(node)) break;
    if (world_.now() - kAdmissionTimeout > agreed_at) {
      tell_(fmt::format("gave node {} another empty disk, as the last one was not admitted", node));
      return world_.at(world_.now(), [this, node] {
        wipe(node);
        replace(node);
      });
    }
    asked = 1 + (asked % cluster_.nodes());
    if (agreed_at != kNever || asked == node || !cluster_.takes_commands(asked)) continue;
    client.use_node(asked);
    if (client.ask("POST", fmt::format("/v1/replace?nodes={}", node), "").status != 200) continue;
    agreed_at = world_.now();
    tell_(fmt::format("ran `drumlin admin replace {}` at node {}, which agreed", node, asked));
  }
  cluster_.raft().let_in(NodeId(node));
  losses_.at(node) = State::kAdmitted;
}

std::vector<uint32_t> ScriptDisks::abandoned() const {
  std::vector<uint32_t> out;
  for (const auto& [node, state] : losses_) {
    const bool may_be_damaged = state == State::kDamaged || state == State::kAdmitted;
    if (state == State::kEmpty || (may_be_damaged && cluster_.refuses_to_start(node)))
      out.push_back(node);
  }
  return out;
}

}  // namespace drumlin::sim
