#include "sim/script/script_faults.h"

#include <algorithm>
#include <array>

#include "replica/transport/query_shards.h"
#include "replica/transport/wire.h"

namespace drumlin::sim {
namespace {

// Empty for the messages that a script cannot hold.
std::string_view held_kind_of(MessageKind kind) {
  if (kind.family == MessageKind::Family::kRaft) {
    const bool has_word = kind.number <= std::to_underlying(raft::MessageType::kHeartbeatReply);
    return has_word ? kHeldKinds.at(kind.number - 1U) : "";
  }
  constexpr std::array kCallsToLeaders = {replica::ProposeRequest::kKind.number, rpc::kUnlock,
                                          replica::QueryRequest::kKind.number,
                                          replica::QueryShards::kKind.number};
  if (!std::ranges::contains(kCallsToLeaders, kind.number)) return {};
  return kind.family == MessageKind::Family::kRequest ? "request" : "reply";
}

}  // namespace

ScriptFaults::ScriptFaults(World& world, const ScriptNodes& nodes) : world_(world), nodes_(nodes) {
  for (uint32_t site = 0; site < nodes.sites().size(); ++site) {
    const auto delay = [this, site](NodeId sender, NodeId receiver, MessageKind kind) {
      return delay_of(nodes_.number_of(site, static_cast<uint32_t>(sender.value())),
                      nodes_.number_of(site, static_cast<uint32_t>(receiver.value())), kind);
    };
    world.chaos().set_delays(delay, site);
  }
}

void ScriptFaults::strike(const Action& action) {
  using enum Action::Verb;
  lasts_until_ = std::max(lasts_until_, world_.now() + action.length);
  if (action.verb == kHeal) return heal(action.node, action.other);
  const ScriptNodes::Place place = nodes_.at(action.node);
  const int64_t length_ms = to_ms(action.length);
  switch (action.verb) {
    case kKill:
    case kPower:
      place.cluster().hold_down(place.node, true);
      return action.verb == kKill ? place.machine().kill() : place.machine().power_off();
    case kStart:
      place.cluster().hold_down(place.node, false);
      return place.cluster().boot(place.node);
    case kPause:
      return place.site.faults().strike({0, FaultKind::kPause, place.node, length_ms});
    case kStall:
      return place.site.faults().strike({0, FaultKind::kStall, place.node, length_ms, 1});
    case kCut:
      for (uint32_t other = 1; other <= nodes_.size(); ++other) {
        if (other == action.node || (action.other != 0 && other != action.other)) continue;
        block(action.node, other);
        block(other, action.node);
      }
      return;
    case kMute:
      return block(action.node, action.other);
    case kHold:
      return hold(action);
    default:
      DRUMLIN_UNREACHABLE("an action that is no fault");
  }
}

void ScriptFaults::block(uint32_t from, uint32_t to) {
  if (!blocked_.emplace(from, to).second) return;
  world_.network().block({nodes_.at(from).machine().ip()}, {nodes_.at(to).machine().ip()});
}

// 0 stands for any node.
void ScriptFaults::heal(uint32_t node, uint32_t other) {
  std::erase_if(blocked_, [&](const std::pair<uint32_t, uint32_t>& link) {
    const auto [from, to] = link;
    const auto is_end = [&](uint32_t one) { return one == 0 || one == from || one == to; };
    if (!is_end(node) || !is_end(other)) return false;
    world_.network().unblock({nodes_.at(from).machine().ip()}, {nodes_.at(to).machine().ip()});
    return true;
  });
}

bool ScriptFaults::heal_all() {
  const bool any = !blocked_.empty();
  heal(0, 0);
  return any;
}

void ScriptFaults::hold(const Action& action) {
  holds_.emplace_back(action, world_.now() + action.length);
  const ScriptNodes::Place place = nodes_.at(action.node);
  place.site.faults().liveness().struck(
      {0, FaultKind::kHoldMessages, place.node, 0, to_ms(action.length) + 1});
}

Duration ScriptFaults::delay_of(uint32_t sender, uint32_t receiver, MessageKind kind) const {
  Duration delay{};
  for (const auto& [hold, end] : holds_) {
    if (hold.node == sender && (hold.other == 0 || hold.other == receiver) &&
        kHeldKinds.at(hold.kind) == held_kind_of(kind)) {
      delay = std::max(delay, end - world_.now());
    }
  }
  // For the recorder, which could not tell a held message from a lost one if its sender dies.
  if (delay > Duration(0) && kind.family == MessageKind::Family::kRaft) {
    world_.event(nullptr, "held", (uint64_t{sender} << 32U) | receiver,
                 static_cast<uint64_t>(delay.count()), held_kind_of(kind));
  }
  return delay;
}

}  // namespace drumlin::sim
