#include "sim/faults/uneven/addresses.h"

#include <algorithm>
#include <utility>

#include "node/parts.h"

namespace drumlin::sim {
namespace {

constexpr Duration kTimeToNotice = 5s;

}  // namespace

AddressFaults::AddressFaults(World& world, const Plan& plan, Cluster& cluster,
                             std::function<void(uint32_t)> join)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      join_(std::move(join)),
      fate_(world.stream("addresses")) {
  cluster.on_boot([this](uint32_t node) { choose_contact(node); });
  cluster.on_exit([this](uint32_t node, Exit /*how*/) {
    if (!moved_ || !cluster_.was_removed(node)) return;
    world_.at(world_.now() + kTimeToNotice, [this, node] { replace_contact(node); });
  });
}

// A node that has not finished its join is known only by its address.
bool AddressFaults::is_member(uint32_t node) const {
  if (node <= plan_.founders()) return !cluster_.was_removed(node);
  const auto& records = cluster_.registry().nodes;
  const auto record = records.find(NodeId(node));
  return record != records.end() && record->second.state != placement::NodeRecord::State::kJoining;
}

void AddressFaults::readdress(const Fault& fault) {
  world_.counters().injected("readdress");
  Numbers nodes;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    if (Cluster::holds(fault.a, node) && is_member(node)) nodes.push_back(node);
  }
  if (nodes.empty() || !down_.empty()) return;
  take_down(nodes, fault.b, [this, nodes, rotates = fault.c != 0 && nodes.size() > 1] {
    for (const uint32_t node : nodes) {
      if (!rotates) {
        cluster_.machine(node).move(/*refuses=*/fate_.chance(1, 2));
      } else if (node != nodes.front()) {
        exchange(node, nodes.front());
      }
    }
    for (const uint32_t node : nodes)
      correct_settings(node);
    world_.counters().effective("readdress");
  });
}

void AddressFaults::displace(const Fault& fault) {
  world_.counters().injected("displace");
  const auto spare = static_cast<uint32_t>(fault.b);
  const auto is_unused = [this, spare] { return cluster_.machine(spare).boots() == 0; };
  if (!is_member(fault.a) || !is_unused() || !down_.empty()) return join_(spare);
  take_down({fault.a}, fault.c, [this, node = fault.a, spare, is_unused] {
    if (!is_unused()) return;
    exchange(node, spare);
    correct_settings(node);
    correct_settings(spare);
    world_.counters().effective("displace");
    join_(spare);
  });
}

void AddressFaults::take_down(const Numbers& nodes, int64_t down_ms, std::function<void()> move) {
  down_ = nodes;
  for (const uint32_t node : nodes) {
    cluster_.hold_down(node, true);
    cluster_.machine(node).kill();
  }
  // A killed process is removed after this event.
  world_.at(world_.now() + 1ms, [this, down_ms, then = std::move(move)] {
    if (down_.empty()) return;
    then();
    world_.at(world_.now() + std::chrono::milliseconds(down_ms), [this] { start_again(); });
  });
}

void AddressFaults::exchange(uint32_t one, uint32_t other) {
  world_.chaos().reached("sim.address_reused");
  cluster_.machine(one).exchange_addresses(cluster_.machine(other));
}

void AddressFaults::correct_settings(uint32_t node) {
  moved_ = true;
  const std::string& host = cluster_.machine(node).ip();
  cluster_.edit_config(node).listen = host;
  for (uint32_t other = 1; other <= cluster_.nodes(); ++other) {
    for (node::Member& member : cluster_.edit_config(other).members) {
      if (member.id != NodeId(node)) continue;
      member.peer.host = member.s3.host = member.api.host = host;
      lists_changed_ = lists_changed_ || other != node;
    }
  }
}

void AddressFaults::start_again() {
  Numbers nodes = std::exchange(down_, {});
  const bool restarts_founders = std::exchange(lists_changed_, false);
  for (uint32_t node = 1; node <= plan_.founders() && restarts_founders; ++node) {
    if (!cluster_.running(node)) continue;
    cluster_.machine(node).kill();
    nodes.push_back(node);
  }
  for (const uint32_t node : nodes) {
    cluster_.hold_down(node, false);
    world_.at(world_.now() + fate_.duration_between(1ms, 100ms),
              [this, node] { cluster_.boot(node); });
  }
}

void AddressFaults::end() {
  start_again();
}

// All nodes get the same one, so that they cannot form two groups that know only each other.
void AddressFaults::choose_contact(uint32_t node) {
  if (!moved_ || plan_.joiners == 0 || !is_member(node)) return;
  for (uint32_t other = 1; other <= cluster_.nodes(); ++other) {
    if (other == node || !is_member(other)) continue;
    cluster_.edit_config(node).join = cluster_.config(other).self().peer.to_string();
    return;
  }
}

// A node that has not heard of the removal may know no other address. A restart chooses a new one.
void AddressFaults::replace_contact(uint32_t removed) {
  const std::string address = cluster_.config(removed).self().peer.to_string();
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    node::Node* const running = cluster_.node(node);
    if (running == nullptr || !is_member(node) || cluster_.config(node).join != address) continue;
    const auto& registry = running->parts().registry;  // null while the node starts
    if (registry != nullptr && registry->get().was_removed(NodeId(removed))) continue;
    cluster_.machine(node).kill();
    world_.at(world_.now() + 1ms, [this, node] { cluster_.boot(node); });
  }
}

}  // namespace drumlin::sim
