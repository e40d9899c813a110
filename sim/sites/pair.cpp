#include "sim/sites/pair.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/text/utc.h"
#include "node/parts.h"
#include "router/site_gate.h"
#include "sim/plan/rounds.h"

namespace drumlin::sim {
namespace {

constexpr Duration kSlowLinkLatency = 200ms;
constexpr uint64_t kSlowLinkBytesPerS = 100'000;

bool has_rows(const kv::View& view, const std::string& prefix) {
  return view.cursor(prefix, shard::Keys::after_prefix(prefix))->valid();
}

}  // namespace

SitePair::SitePair(World& world, const Plan& plan, std::vector<Cluster*> clusters)
    : world_(world), plan_(plan), clusters_(std::move(clusters)) {
  set_links();
}

uint32_t SitePair::any_member(uint32_t site, Rng& rng) const {
  std::vector<uint32_t> members = all_nodes(site);
  const Cluster& own = cluster(site);
  // Before any node has started there is no registry.
  if (own.has_joined(1))
    std::erase_if(members,
                  [&](uint32_t node) { return !own.has_joined(node) || own.was_removed(node); });
  return rng.pick(members);
}

void SitePair::count(int status) {
  ++counts_.begun;
  ++(status == 0 || status >= 500 ? counts_.unknown : counts_.answered);
  if (status / 100 == 2) ++counts_.succeeded;
}

void SitePair::note_fenced_read(Place place) {
  const shard::SiteView& site =
      cluster(place.site).node(place.node)->parts().router->site().known();
  verdict().evaluated("chains");
  if (site.record.role != shard::SiteRole::kFenced) {
    verdict().safety("chains", fmt::format("site {}: node {} answers as a fenced site, but is none",
                                           place.site, place.node));
  }
  fenced_moments_.emplace(place.site, parse_rfc3339(rfc3339(site.moment.local)).value());
}

void SitePair::undo_after(Duration length, std::function<void()> undo) {
  undos_.emplace(++faults_, std::move(undo));
  world_.at(world_.now() + length, [this, number = faults_] {
    if (const auto found = undos_.extract(number); !found.empty()) found.mapped()();
  });
}

void SitePair::heal() {
  for (const auto& [number, undo] : std::exchange(undos_, {}))
    undo();
}

std::vector<uint32_t> SitePair::all_nodes(uint32_t site) const {
  std::vector<uint32_t> out(nodes(site));
  std::iota(out.begin(), out.end(), 1U);
  return out;
}

SimNetwork::Hosts SitePair::addresses(uint32_t site, const std::vector<uint32_t>& nodes) const {
  SimNetwork::Hosts out;
  for (const uint32_t node : nodes)
    out.push_back(cluster(site).machine(node).ip());
  return out;
}

// By numbers, as the addresses may change meanwhile.
void SitePair::block(uint32_t site, const std::vector<uint32_t>& from, uint32_t other,
                     const std::vector<uint32_t>& to, Duration length) {
  world_.network().block(addresses(site, from), addresses(other, to));
  undo_after(length,
             [=, this] { world_.network().unblock(addresses(site, from), addresses(other, to)); });
}

void SitePair::separate(Place place, uint32_t other, Duration length) {
  block(place.site, {place.node}, place.site, {other}, length);
  block(place.site, {other}, place.site, {place.node}, length);
}

// When the node wakes up, it still believes that it leads, and another node is taking a cut. That
// one hears of it, but not of all successors.
void SitePair::depose(Place place, Duration length) {
  const uint32_t successor = 1 + (place.node % nodes(place.site));
  if (successor == place.node) return;
  cluster(place.site).machine(place.node).pause(length);
  separate(place, successor, length + 500ms);
  undo_after(length - 300ms, [=, this] { cluster(place.site).machine(successor).pause(600ms); });
}

void SitePair::strike(NodeFault fault, Place place, Duration length) {
  Cluster& own = cluster(place.site);
  if (!own.running(place.node)) return;
  switch (fault) {
    case NodeFault::kIsolate:
      for (const uint32_t other : all_nodes(place.site)) {
        if (other != place.node) separate(place, other, length);
      }
      return;
    case NodeFault::kDepose:
      return depose(place, length);
    case NodeFault::kSuspend:
      return own.machine(place.node).pause(length);
    case NodeFault::kStop:
      return own.stop(place.node);
    case NodeFault::kKill:
    case NodeFault::kPower:
      fault == NodeFault::kKill ? own.machine(place.node).kill() : own.cut_power(place.node);
      return undo_after(length, [&own, place] { own.boot(place.node); });
  }
}

void SitePair::strike(LinkFault fault, Duration length) {
  world_.counters().both("site_link");
  const std::vector<uint32_t> first = all_nodes(0);
  const std::vector<uint32_t> second = all_nodes(1);
  if (fault == LinkFault::kDown || fault == LinkFault::kOneWay) block(0, first, 1, second, length);
  if (fault == LinkFault::kDown) block(1, second, 0, first, length);
  if (fault == LinkFault::kSilent)
    world_.network().vanish(addresses(0, first), addresses(1, second));
  if (fault == LinkFault::kReset) world_.network().cut(addresses(0, first), addresses(1, second));
  if (fault != LinkFault::kSlow) return;
  ++slow_links_;
  set_links();
  undo_after(length, [this] {
    --slow_links_;
    set_links();
  });
}

void SitePair::set_links() {
  const bool is_slow = slow_links_ > 0;
  const Duration latency =
      std::chrono::milliseconds(plan_.link_ms) + (is_slow ? kSlowLinkLatency : Duration(0));
  const auto rule = [=](const Host& from, const Host& to, LinkModel model) {
    const auto leaves = [&](uint32_t site) {
      return is_of_site(from.tag, site) && is_of_site(to.tag, other_site(site));
    };
    if (!leaves(0) && !leaves(1)) return model;
    model.latency_min += latency;
    model.latency_max += latency;
    if (is_slow) model.bytes_per_second = std::min(model.bytes_per_second, kSlowLinkBytesPerS);
    return model;
  };
  // The lower owners are the faults of each site.
  world_.network().set_link_rule(rule, kSites);
}

void SitePair::skew(uint32_t site, Duration error) const {
  for (const uint32_t node : all_nodes(site))
    cluster(site).machine(node).set_clock(error, 0);
}

Duration SitePair::largest_skew() const {
  Duration out{};
  for (Cluster* const own : clusters_) {
    for (uint32_t node = 1; node <= own->nodes(); ++node) {
      const auto [behind, ahead] = own->machine(node).wall_errors(Instant());
      out = std::max({out, -behind, ahead});
    }
  }
  return out;
}

void SitePair::visit_replica(Place place, uint32_t shard, const Visitor& visit) const {
  const node::Node::Parts& parts = cluster(place.site).node(place.node)->parts();
  cluster(place.site).machine(place.node).look([&] {
    visit(*parts.data->kv->snapshot(kv::Access::kBlocking),
          parts.replicas->group(shard)->applier().keys());
  });
}

bool SitePair::has_all_entries(Place place, uint32_t shard) const {
  Cluster& own = cluster(place.site);
  if (!own.running(place.node) || !own.takes_part(place.node)) return false;
  replica::ReplicaSet& replicas = *own.node(place.node)->parts().replicas;
  return replicas.holds(shard) &&
         replicas.group(shard)->applied() >= own.raft().committed(GroupId(shard));
}

bool SitePair::each_shard(uint32_t site, const Visitor& visit) const {
  const std::vector<uint32_t> all = all_nodes(site);
  for (uint32_t shard = 0; shard < plan_.shards; ++shard) {
    const auto node = std::ranges::find_if(all, [&](uint32_t each) {
      return has_all_entries({site, each}, shard);
    });
    if (node == all.end()) return false;
    visit_replica({site, *node}, shard, visit);
  }
  return true;
}

void SitePair::each_replica_at(std::string_view ip, const Visitor& visit) const {
  const Host* const host = world_.network().find(ip);
  if (host == nullptr || !is_of_site(host->tag, site_of_machine(host->tag))) return;
  const Place place{site_of_machine(host->tag), node_on_machine(host->tag)};
  Cluster& own = cluster(place.site);
  if (!own.running(place.node) || !own.takes_part(place.node)) return;
  for (uint32_t shard = 0; shard < plan_.shards; ++shard) {
    if (own.node(place.node)->parts().replicas->holds(shard)) visit_replica(place, shard, visit);
  }
}

std::string SitePair::untidy() const {
  // Backups hold bodies until their next run.
  const bool has_backups = plan_.ledger_steps + plan_.appenders > 0 || round_has_backups(plan_);
  for (uint32_t site = 0; site < sites(); ++site) {
    std::string why;
    const bool has_all = each_shard(site, [&](const kv::View& view, const shard::Keys& keys) {
      const auto look = [&](const std::string& prefix, std::string_view what) {
        if (has_rows(view, prefix)) why = fmt::format("shard {}: {}", keys.shard(), what);
      };
      verdict().evaluated("tidy");
      look(keys.all_site_feed(), "the feed is not trimmed");
      look(keys.all_staged(), "rows are still staged");
      look(keys.all_copied(), "copies of bodies that no item takes");
      if (!has_backups) look(keys.all_held(), "bodies are still held");
    });
    if (!has_all) why = "a shard has no replica with all entries";
    if (!why.empty()) return fmt::format("site {}: {}", site, why);
  }
  return {};
}

}  // namespace drumlin::sim
