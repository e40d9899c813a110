#include "membership/address_book.h"

#include <algorithm>

#include "base/backoff.h"
#include "membership/join.h"

namespace drumlin::membership {
namespace {

constexpr Duration kAnnouncementInterval = 500ms;
constexpr Duration kSearchInterval = 2s;
constexpr Duration kAnnouncementTimeout = 2s;

}  // namespace

AddressBook::AddressBook(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<Addresses>(std::bind_front(&AddressBook::answer, this));
}

bool AddressBook::has_moved() const {
  const placement::Registry& registry = parts_.registry.get();
  const auto own = registry.nodes.find(parts_.config.id);
  const Endpoint now = parts_.given.self().peer;
  return registry.version > 0 && own != registry.nodes.end() && !node::is_wildcard(now.host) &&
         (own->second.address.host != now.host || own->second.address.peer_port != now.port);
}

bool AddressBook::is_current(NodeId node, const Announcement& announcement) const {
  const PeerDisks& disks = parts_.peer_disks;
  if (node == parts_.config.id || !disks.is_member(node)) return false;
  const auto seen = disks.seen().find(node);
  // A fresh disk is in no registry, but a retired one is not among those that are seen either.
  const placement::Registry& registry = parts_.registry.get();
  if (seen == disks.seen().end() && registry.names_disks && !registry.is_joining(node)) {
    return registry.nodes.contains(node) &&
           registry.nodes.at(node).incarnation == announcement.incarnation;
  }
  if (seen == disks.seen().end())
    return std::ranges::count(disks.retired(node), announcement.incarnation,
                              &wal::Retired::incarnation) == 0;
  return seen->second.incarnation == announcement.incarnation &&
         seen->second.boot <= announcement.boot;
}

void AddressBook::correct(std::map<NodeId, placement::NodeRecord>& nodes) const {
  for (const auto& [node, announcement] : announced_) {
    if (nodes.contains(node)) nodes.at(node).address = announcement.address;
  }
}

Addresses AddressBook::known() const {
  std::map<NodeId, Announcement> all = announced_;
  const placement::NodeAddress own = address_of(parts_.given.self());
  if (!node::is_wildcard(own.host))
    all[parts_.config.id] = {parts_.identity.incarnation, parts_.identity.boot, own};
  return {parts_.identity.cluster_id, {all.begin(), all.end()}};
}

Status AddressBook::take(const Addresses& addresses) {
  if (addresses.cluster != parts_.identity.cluster_id)
    return {Code::kFailedPrecondition, "the two nodes belong to different clusters"};
  const std::map<NodeId, Announcement> before = announced_;
  for (const auto& [node, next] : addresses.nodes) {
    const auto last = announced_.find(node);
    const bool newer = last == announced_.end() || last->second.boot < next.boot;
    if (newer && is_current(node, next)) announced_[node] = next;
  }
  if (announced_ != before) parts_.changed();
  return {};
}

Result<Addresses> AddressBook::answer(const Addresses& request) {
  DRUMLIN_TRY(take(request));
  return known();
}

// Whether the node at cluster.join may lead to peers that this one cannot reach.
bool AddressBook::seeks_peers() const {
  const Config& config = parts_.config;
  const auto is_reached = [this](const Member& member) {
    return parts_.nodes.connected(member.id);
  };
  const auto is_at_join = [&](const Member& member) {
    return is_reached(member) && member.peer.to_string() == config.join;
  };
  return parts_.registry.get().version > 0 && !config.join.empty() &&
         !std::ranges::all_of(config.members, is_reached) &&
         std::ranges::none_of(config.members, is_at_join);
}

Status AddressBook::announce_at_join() {
  DRUMLIN_ASSIGN(const Addresses theirs,
                 exchange_addresses(parts_, parts_.encrypt, known(),
                                    after(parts_.runtime.clock(), kAnnouncementTimeout)));
  return take(theirs);
}

void AddressBook::announce() {
  bool misses_peers = false;
  for (const NodeId peer : parts_.nodes.peers()) {
    const auto reply =
        parts_.nodes.call(peer, known(), after(parts_.runtime.clock(), kAnnouncementTimeout));
    if (reply.ok()) take(*reply).ignore();
    misses_peers = misses_peers || reply.is(Code::kUnavailable);
  }
  if (!misses_peers || parts_.config.join.empty() || parts_.failed.cancelled()) return;
  const Status done = announce_at_join();
  if (std::exchange(last_failure_, done.code()) == done.code() || done.ok()) return;
  parts_.observer.log.warn("membership",
                           "cannot announce this node's new address at cluster.join yet",
                           {{"join", parts_.config.join}, {"why", done.message()}});
}

void AddressBook::run(Cancellation& stop) {
  Instant next_search{};
  Backoff search_delay(5 * kSearchInterval, kSearchInterval);
  while (parts_.runtime.sleep_for(kAnnouncementInterval, &stop).ok()) {
    const auto outdated = [this](const auto& each) { return !is_current(each.first, each.second); };
    if (std::erase_if(announced_, outdated) > 0) parts_.changed();
    if (has_moved()) {
      announce();
    } else if (!seeks_peers()) {
      search_delay.reset();
    } else if (parts_.runtime.clock().now() >= next_search) {
      // A majority of shard 0 can correct its own records before any other node has heard of them.
      // Usually the peers are just down, so a failure is not worth a warning.
      announce_at_join().ignore();
      next_search = after(parts_.runtime.clock(), search_delay.next());
    }
  }
}

}  // namespace drumlin::membership
