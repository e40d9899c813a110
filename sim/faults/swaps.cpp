#include "sim/faults/swaps.h"

#include <fmt/format.h>

namespace drumlin::sim {
namespace {

constexpr Duration kAskAgain = 1500ms;
constexpr uint32_t kPatience = 12;  // attempts

std::string_view name_of(FaultKind kind) {
  return kind == FaultKind::kRollback  ? "rollback"
         : kind == FaultKind::kReplace ? "replace"
                                       : "new_disk";
}

}  // namespace

DiskSwaps::DiskSwaps(World& world, Cluster& cluster) : world_(world), cluster_(cluster) {
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    if (ended_ || event.what != ReplicaEvent::What::kReceived || event.node != NodeId(rolled_back_))
      return;
    cluster_.verdict().safety(
        "admission", fmt::format("node {} has accepted the old copy of the disk of node {}",
                                 event.peer.value(), rolled_back_));
  });
}

bool DiskSwaps::strike(const Fault& fault) {
  const bool valid = fault.a >= 1 && fault.a <= cluster_.nodes();
  switch (fault.kind) {
    case FaultKind::kImage:
      if (valid) take_image(fault.a);
      return true;
    case FaultKind::kRollback:
    case FaultKind::kReplace:
    case FaultKind::kNewDisk:
      if (valid) take_down(fault);
      return true;
    default:
      return false;
  }
}

void DiskSwaps::end() {
  ended_ = true;
}

// Only for a node that takes part, as before that it has no promises to forget.
void DiskSwaps::take_image(uint32_t node) {
  const auto life = cluster_.life(node);
  if (!life) return;
  images_[node] = {cluster_.machine(node).disk().image(), *life};
  world_.event(nullptr, "image", node, life->boot, std::to_string(life->lsn));
}

std::string DiskSwaps::why_not(const Fault& fault) const {
  if (struck_ != 0 && struck_ != fault.a)
    return fmt::format("node {} has lost its disk, and a second loss may not be survived", struck_);
  // Other nodes would accept the fresh disk of a node that not all of them have met.
  if (fault.kind == FaultKind::kReplace && !cluster_.life(fault.a))
    return "the node was down, damaged, or not yet admitted";
  if (fault.kind == FaultKind::kNewDisk && cluster_.nodes() == 1)
    return "it has the only copy, which no cluster could survive";
  if (fault.kind == FaultKind::kNewDisk && !cluster_.takes_part(fault.a))
    return "the node was down, or not yet admitted";
  if (fault.kind == FaultKind::kRollback && !images_.contains(fault.a))
    return "no fault `image` had copied the disk";
  return {};
}

void DiskSwaps::take_down(const Fault& fault) {
  world_.counters().injected(name_of(fault.kind));
  if (const std::string why = why_not(fault); !why.empty()) {
    skipped_.push_back(fmt::format("`{}` of node {}: {}", name_of(fault.kind), fault.a, why));
    return;
  }
  cluster_.machine(fault.a).kill();
  const auto down = std::chrono::milliseconds(std::max<int64_t>(1, fault.b));
  world_.at(world_.now() + down, [this, node = fault.a, kind = fault.kind] { swap(node, kind); });
}

void DiskSwaps::swap(uint32_t node, FaultKind kind) {
  if (ended_) return;
  cluster_.machine(node).kill();  // another fault may have restarted it
  // A killed process is removed after this event.
  world_.at(world_.now() + std::chrono::milliseconds(1),
            [this, node, kind] { plug_in(node, kind); });
}

void DiskSwaps::plug_in(uint32_t node, FaultKind kind) {
  if (ended_) return;
  Machine& machine = cluster_.machine(node);
  if (!machine.running() && may_swap(node, kind)) {
    struck_ = node;
    rolled_back_ = kind == FaultKind::kRollback ? node : 0;
    if (kind == FaultKind::kRollback) {
      machine.disk().replace(images_.at(node).disk);
      cluster_.verdict().evaluated("admission");
    } else {
      cluster_.insert_new_disk(node);
    }
    if (kind != FaultKind::kNewDisk) world_.counters().effective(name_of(kind));
    world_.event(nullptr, name_of(kind), node);
    cluster_.damaged(node);
    cluster_.raft().swapped(NodeId(node));
    ordered_ = false;
    if (kind == FaultKind::kNewDisk) order_replacement(node, 0);
  } else if (struck_ != 0 && struck_ != node) {
    skipped_.push_back(fmt::format("`{}` of node {}: {}", name_of(kind), node,
                                   why_not({.kind = kind, .a = node})));
  }
  cluster_.boot(node);
}

// Repeats the command until the new disk takes part, even after all other faults have ended. An
// operator who does not know whether the others have agreed repeats it, which may retire the new
// disk; so after a while another disk is inserted.
void DiskSwaps::order_replacement(uint32_t node, uint32_t attempt) {
  world_.at(world_.now() + kAskAgain, [this, node, attempt] {
    if (cluster_.takes_part(node)) {
      world_.counters().effective("new_disk");
      cluster_.raft().let_in(NodeId(node));
      return;
    }
    if (attempt % kPatience == kPatience - 1) {
      cluster_.machine(node).kill();
      world_.at(world_.now() + std::chrono::milliseconds(1), [this, node] {
        if (cluster_.machine(node).running()) return;
        cluster_.insert_new_disk(node);
        cluster_.raft().swapped(NodeId(node));
        ordered_ = false;
        cluster_.boot(node);
      });
    } else if (!ordered_) {
      cluster_.order_replacement(node, attempt, [this] { ordered_ = true; });
    }
    order_replacement(node, attempt + 1);
  });
}

bool DiskSwaps::may_swap(uint32_t node, FaultKind kind) const {
  if (struck_ != 0 && struck_ != node) return false;
  if (kind != FaultKind::kRollback) return true;
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    if (n != node && !cluster_.knows_later(n, node, images_.at(node).life)) return false;
  }
  return true;
}

}  // namespace drumlin::sim
