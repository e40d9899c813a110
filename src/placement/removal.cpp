#include "placement/removal.h"

#include <fmt/format.h>

#include <string>

#include "placement/changes.h"

namespace drumlin::placement {
namespace {

// Empty: nothing speaks against the removal.
std::string why_node_stays(const Registry& registry, const Holdings& holdings, NodeId node) {
  const uint64_t id = node.value();
  const NodeRecord::State state = registry.nodes.at(node).state;
  const size_t held = registry.shards_held_by(node);
  if (held > 0 && state == NodeRecord::State::kDraining) {
    return fmt::format(
        "node {0} is draining and has replicas of {1} shards: `drumlin admin drain {0}` waits "
        "until they have moved",
        id, held);
  }
  if (held > 0 || state == NodeRecord::State::kActive) {
    return fmt::format(
        "node {0} is {1} and has replicas of {2} shards: run `drumlin admin drain {0}` first, and "
        "let it finish",
        id, name_of(state), held);
  }
  const auto reported = holdings.nodes.find(node);
  const Holdings::Node own = reported == holdings.nodes.end() ? Holdings::Node() : reported->second;
  const std::string remedy = fmt::format("let `drumlin admin drain {}` finish", id);
  if (own.replicas > 0)
    return fmt::format("node {} still has {} replicas: {}", id, own.replicas, remedy);
  if (own.slots > 0)
    return fmt::format("node {} still has fragments of {} slots: {}", id, own.slots, remedy);
  if (own.stray_shards > 0) {
    return fmt::format(
        "node {} may still have copies in {} shards whose new holders have not confirmed them: "
        "keep all "
        "nodes running, and make room on full ones. A damaged copy that is the last stays until "
        "its object, which `drumlin "
        "admin verify` names, is deleted",
        id, own.stray_shards);
  }
  if (holdings.uncounted_shards > 0) {
    return fmt::format(
        "{} shards have not said where their fragments are: each needs a leader, and time to count",
        holdings.uncounted_shards);
  }
  // A node that has never answered has never stored anything.
  const bool is_known = own.answered && own.unusable_drives == 0;
  if (is_known || state == NodeRecord::State::kJoining) return {};
  if (holdings.lost_bodies == 0 && holdings.unchecked_shards == 0) return {};
  if (holdings.lost_bodies == 0) {
    return fmt::format(
        "{} shards have not said whether they lack bodies that node {} may have: each "
        "needs a leader, and time to check{}",
        holdings.unchecked_shards, id,
        registry.copies() == 1
            ? ". With one copy, its node reads all data first, unless you start that node"
            : "");
  }
  return fmt::format(
      "some objects cannot be read, and {0} may have their bytes: {1}. Only if that is impossible, "
      "delete the objects that `drumlin admin verify` names",
      fmt::format(fmt::runtime(own.answered ? "a drive that node {} does not use" : "node {}"), id),
      own.answered ? "see `drumlin admin drive list` there"
                   : "start it, or give its drives to another node with `drumlin admin drive add "
                     "--adopt`");
}

}  // namespace

Status check_removal(const Registry& registry, const Holdings& holdings, NodeId node) {
  std::string why = why_node_stays(registry, holdings, node);
  return why.empty() ? Status() : Status(Code::kFailedPrecondition, std::move(why));
}

Status remove(Registry& registry, const Holdings& holdings, NodeId node) {
  if (node != NodeId() && registry.was_removed(node)) return {};
  DRUMLIN_TRY(find_node(registry, node).status());
  DRUMLIN_TRY(check_removal(registry, holdings, node));
  registry.nodes.erase(node);
  return {};
}

NodeId successor_of(const Registry& registry, NodeId node) {
  const NodeRecord& record = registry.nodes.at(node);
  if (record.state != NodeRecord::State::kDraining) return {};
  const NodeId newest = node_at(registry, record.address);
  return newest == node ? NodeId() : newest;
}

void remove_displaced(Registry& registry, const Holdings& holdings) {
  std::erase_if(registry.nodes, [&](const auto& each) {
    return successor_of(registry, each.first) != NodeId() &&
           check_removal(registry, holdings, each.first).ok();
  });
}

}  // namespace drumlin::placement
