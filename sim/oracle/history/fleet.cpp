#include "sim/oracle/history/fleet.h"

#include <algorithm>
#include <utility>

#include "wal/superblock.h"

namespace drumlin::sim {
namespace {

constexpr Duration kFirstRestartDelay = 400ms;
constexpr Duration kLongestRestartDelay = 6s;
constexpr Duration kServiceStopTimeout = 8s;
// The world unwinds a dead process after the next event.
constexpr Duration kUnwindTime = 1ms;

}  // namespace

Fleet::Fleet(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster) {
  cluster.on_boot([this](uint32_t node) { configure(node); });
  cluster.on_exit([this](uint32_t node, Exit /*how*/) { exited(node); });
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    Place& place = places_[node];
    place.inserted = place.current = place.observed = std::make_shared<FleetDisk>();
    place.current->expected = place.current->served = place.current->took_part = true;
    start(node);
  }
  cluster.expect_restarts();
}

NodeNumbers Fleet::numbers() const {
  NodeNumbers out;
  for (const auto& [node, place] : places_)
    out.insert(node);
  return out;
}

NodeNumbers Fleet::members() const {
  NodeNumbers out;
  for (const auto& [node, place] : places_) {
    if (place.current && place.current->served && !place.current->leaving) out.insert(node);
  }
  return out;
}

bool Fleet::is_last_member(uint32_t node) const {
  NodeNumbers others = members();
  return others.erase(node) > 0 &&
         std::ranges::none_of(others, [this](uint32_t other) { return current(other)->took_part; });
}

std::vector<uint32_t> Fleet::contacts() const {
  std::vector<uint32_t> connected;
  std::vector<uint32_t> others;
  for (const uint32_t node : members()) {
    if (inserted(node) == current(node) && cluster_.running(node))
      (is_cut_off(node) ? others : connected).push_back(node);
  }
  return connected.empty() ? others : connected;
}

bool Fleet::misses_a_member(uint32_t node) const {
  return std::ranges::any_of(places_.at(node).former, [](const DiskPtr& disk) {
    return disk->took_part && !disk->given_up;
  });
}

bool Fleet::is_blank(uint32_t node) {
  return cluster_.machine(node).disk().cache_read(wal::SuperblockStore::kPath, 0, 1).empty();
}

// -- Processes

// Nodes are held down, so that FaultDriver does not restart them too.
void Fleet::boot(uint32_t node) {
  if (!places_.at(node).on) return;
  cluster_.let_join(node, "");
  cluster_.hold_down(node, false);
  cluster_.boot(node);
  cluster_.hold_down(node, true);
}

void Fleet::configure(uint32_t node) {
  node::Config& config = cluster_.edit_config(node);
  if (catch_up_bytes_per_s_ != 0)
    config.limits.catch_up_bytes_per_s = config.limits.snapshot_bytes_per_s = catch_up_bytes_per_s_;
  if (upgrades_ && inserted(node) == current(node)) config.feature_level = shard::kNewestLevel;
  if (!config.joins) return;
  // Cluster may have chosen an old machine. Without a contact the node calls itself, and fails.
  const std::vector<uint32_t> choice = contacts();
  const uint32_t contact = choice.empty() ? node : rng_.pick(choice);
  config.join = cluster_.config(contact).self().peer.to_string();
}

void Fleet::exited(uint32_t node) {
  Place& place = places_.at(node);
  if (!place.on) return;
  world_.at(world_.now() + place.restart_delay, [this, node] { boot(node); });
  place.restart_delay = std::min(2 * place.restart_delay, kLongestRestartDelay);
}

void Fleet::start(uint32_t node) {
  Place& place = places_.at(node);
  place.on = place.inserted != nullptr;
  place.restart_delay = kFirstRestartDelay;
  boot(node);
}

void Fleet::stop(uint32_t node) {
  places_.at(node).on = false;
  cluster_.stop(node);
  world_.run_until([&] { return !cluster_.running(node); }, world_.now() + kServiceStopTimeout);
  kill(node);
}

void Fleet::kill(uint32_t node) {
  places_.at(node).on = false;
  world_.at(world_.now(), [this, node] { cluster_.machine(node).kill(); });
  world_.run_for(kUnwindTime);
}

void Fleet::cut_power(uint32_t node) {
  cluster_.machine(node).power_off();
  kill(node);
}

void Fleet::finish_upgrade() {
  for (const uint32_t node : numbers()) {
    if (!upgrades_ || cluster_.config(node).feature_level == shard::kNewestLevel) continue;
    stop(node);
    restore(node);
  }
}

void Fleet::restore(uint32_t node) {
  if (std::exchange(places_.at(node).side, 0) != 0) update_network();
  dismiss(node);
  if (!places_.at(node).on) start(node);
}

// -- The network

void Fleet::cut_off(const NodeNumbers& nodes) {
  ++sides_;
  for (const uint32_t node : nodes)
    places_.at(node).side = sides_;
  update_network();
}

void Fleet::slow_down(uint32_t node, uint32_t kib_per_s) {
  bandwidths_[node] = uint64_t{kib_per_s} << 10;
  update_network();
}

void Fleet::heal() {
  bandwidths_.clear();
  for (auto& [node, place] : places_)
    place.side = 0;
  update_network();
}

void Fleet::update_network() {
  SimNetwork& network = world_.network();
  network.heal();
  for (const auto& [one, here] : places_) {
    for (const auto& [other, there] : places_) {
      if (here.side < there.side)
        network.partition({cluster_.machine(one).ip()}, {cluster_.machine(other).ip()});
    }
  }
  network.set_link_rule([limits = bandwidths_](const Host& from, const Host& to, LinkModel model) {
    if (from.tag <= Cluster::kMaxNodes && limits.contains(to.tag))
      model.bytes_per_second = limits.at(to.tag);
    return model;
  });
}

// -- Disks

void Fleet::take_out(uint32_t node) {
  cut_power(node);
  const DiskPtr disk = std::exchange(places_.at(node).inserted, nullptr);
  if (!disk) return;
  disk->image = cluster_.machine(node).disk().image();
  disk->config = cluster_.config(node);
  // The operator does not let a node join through whatever gets this address next.
  const std::string address = disk->config.self().peer.to_string();
  for (const auto& [other, place] : places_) {
    if (cluster_.config(other).join == address && is_blank(other)) cluster_.machine(other).kill();
  }
}

void Fleet::insert(uint32_t node, const DiskPtr& disk) {
  take_out(node);
  Place& place = places_.at(node);
  if (place.observed && place.observed != disk) {
    // The checkers know one disk of each node, which only an empty one may follow.
    if (disk->image) cluster_.stop_observing();
    cluster_.raft().swapped(NodeId(node));
  }
  place.inserted = place.observed = disk;
  cluster_.raft().set_lost(NodeId(node), disk != place.current);
  cluster_.machine(node).disk().replace(disk->image);
  cluster_.edit_config(node) = disk->config;
  for (const uint32_t each : disk->given_up ? numbers() : NodeNumbers{node})
    update_excuse(each);
  start(node);
}

// A new disk has no registry yet, so it takes the refusal of an old machine for that of a member.
void Fleet::update_excuse(uint32_t node) {
  const DiskPtr disk = inserted(node);
  if (!disk) return;
  const auto is_old_machine = [](const auto& each) {
    return each.second.inserted && each.second.inserted->given_up;
  };
  const bool may_be_misled = !disk->took_part && std::ranges::any_of(places_, is_old_machine);
  cluster_.expect_refusal(node,
                          disk->given_up || disk->leaving || !disk->expected || may_be_misled);
}

void Fleet::join(uint32_t node) {
  if (node <= cluster_.nodes()) return;
  while (cluster_.nodes() < node)
    cluster_.add_node(plan_);
  places_[node].expects_disk = true;
  update_network();
  start_empty(node);
}

void Fleet::lose(uint32_t node) {
  Place& place = places_.at(node);
  if (!place.current || is_last_member(node)) return;
  world_.counters().both("lose_node");
  take_out(node);
  cluster_.raft().damaged(NodeId(node));
  cluster_.raft().set_lost(NodeId(node), true);
  const DiskPtr disk = std::exchange(place.current, nullptr);
  if (disk->served) place.former.push_back(disk);
}

// After `replace`, as the manual says. Without it nobody changes the settings, unless all founders
// would then be empty, and found a second cluster.
bool Fleet::keeps_founders(uint32_t node) const {
  if (node > plan_.founders()) return false;
  for (uint32_t other = 1; other <= plan_.founders(); ++other) {
    if (other == node) continue;
    if (members().contains(other)) return true;
    if (!places_.at(node).expects_disk && !places_.at(other).was_emptied) return true;
  }
  return false;
}

void Fleet::start_empty(uint32_t node) {
  lose(node);
  Place& place = places_.at(node);
  if (place.current) return;
  const auto disk = std::make_shared<FleetDisk>();
  disk->config = cluster_.config(node);
  if (!keeps_founders(node)) {
    disk->config.members.clear();
    disk->config.joins = true;
  }
  disk->expected = std::exchange(place.expects_disk, false);
  place.was_emptied = true;
  place.current = disk;
  insert(node, disk);
}

void Fleet::bring_back(uint32_t node) {
  Place& place = places_.at(node);
  if (place.former.empty()) return;
  const DiskPtr disk = place.former.back();
  world_.counters().both("old_machine");
  if (!disk->given_up) {
    place.current = disk;
    place.former.pop_back();
  }
  place.inserted == disk ? start(node) : insert(node, disk);
}

void Fleet::dismiss(uint32_t node) {
  if (inserted(node) == current(node)) return;
  current(node) ? insert(node, current(node)) : take_out(node);
}

void Fleet::set_leaving(uint32_t node, bool leaving) {
  const Place& place = places_.at(node);
  if (place.current) place.current->leaving = leaving;
  for (const DiskPtr& disk : place.former)
    disk->leaving = leaving;
  update_excuse(node);
}

void Fleet::give_up(uint32_t node) {
  Place& place = places_.at(node);
  if (place.current && !place.current->served) lose(node);
  if (place.current) place.former.push_back(std::exchange(place.current, nullptr));
  for (const DiskPtr& disk : place.former)
    disk->given_up = true;
  place.expects_disk = false;
  cluster_.raft().damaged(NodeId(node));
  cluster_.raft().set_lost(NodeId(node), true);
  update_excuse(node);
}

void Fleet::accept_loss() {
  cluster_.stop_observing();
  for (const auto& [node, place] : places_) {
    for (const DiskPtr& disk : place.former)
      disk->split_off = disk->given_up;
  }
}

void Fleet::replaced(const NodeNumbers& nodes) {
  for (auto& [node, place] : places_) {
    place.expects_disk = place.expects_disk || nodes.contains(node);
    for (const DiskPtr& disk : place.former)
      disk->fenced = disk->split_off;
  }
}

}  // namespace drumlin::sim
