#include "sim/sites/pair.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/utc.h"
#include "node/parts.h"
#include "replica/chunks/census.h"
#include "router/site_gate.h"
#include "shard/check_rows.h"
#include "sim/check/stored_bodies.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/node_hooks.h"
#include "sim/rocksdb/rocksdb.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kMachinesPerSite = 10;
constexpr Duration kRestartTime = 100ms;
constexpr uint64_t kSlowLinkBytesPerS = 100'000;

uint32_t machine_at(SitePair::Place place) {
  return (place.site * kMachinesPerSite) + place.node;
}

std::string address_at(SitePair::Place place) {
  return fmt::format("10.0.0.{}", machine_at(place));
}

node::Config config_at(const PairOptions& options, SitePair::Place place) {
  constexpr uint64_t kKib = 1024;
  node::Config config;
  config.id = NodeId(place.node);
  config.listen = address_at(place);
  config.cluster_secret = fmt::format("secret of site {}", place.site);
  config.access_key = kAccessKey;
  config.secret_key = kSecretKey;
  config.shards = options.shards;
  config.kv_engine = options.rocksdb && place.site == 1 ? "rocksdb" : "segment";
  config.compression = "none";
  config.kv_path = "kv";
  config.segment_bytes = 256 * kKib;
  config.kv_write_buffer_bytes = config.kv_cache_bytes = 1024 * kKib;
  config.kv_row_cache_bytes = 64 * kKib;
  config.kv_flush_wal_bytes = config.wal_segment_bytes = config.wal_retain_bytes = 512 * kKib;
  config.wal_max_bytes = 2 * config.wal_retain_bytes;
  config.wal_grow_bytes = 64 * kKib;
  config.reserve_bytes = 4096 * kKib;
  // The sites differ, so that neither can rely on its own sizes.
  config.inline_bytes = options.inline_bytes << place.site;
  config.chunk_bytes = 2048U << place.site;
  config.encrypts = options.encrypted;
  if (options.encrypted) config.key_file = file_with("first " + std::string(42, 'k') + "A=");
  config.limits.least_part_bytes = 0;
  config.limits.request_timeout = 4s;
  config.timers.reader_patience = 3s;
  config.timers.draft_patience = 8s;
  config.timers.leftovers = 2s;
  config.timers.coding_age = 500ms;
  config.lifecycle_day = kSimulatedDay;
  config.log_level = "debug";
  config.log_lines_per_s = 0;
  config.site_cut_interval = options.cut_interval;
  config.site_feed_bytes = options.feed_bytes;
  if (options.drops_changes) config.consumer_bytes = 1024;
  config.webhook_retry = 50ms;
  config.tier_delete_delay = 8s;  // longer than a read, or than a request is late
  config.moves_replicas = true;
  if (!options.hosts.empty()) {
    config.host = options.hosts.substr(place.node - 1, 1);
    config.dead_after = 2s;
  }
  const uint32_t founders = options.founders.at(place.site);
  config.joins = place.node > founders;
  if (config.joins)
    config.join = Endpoint{address_at({place.site, 1}), config.peer_port}.to_string();
  for (uint32_t node = 1; node <= founders && !config.joins; ++node) {
    const std::string host = address_at({place.site, node});
    config.members.push_back(
        {NodeId(node), {host, config.peer_port}, {host, config.s3_port}, {host, config.api_port}});
  }
  DRUMLIN_CHECK_OK(config.validate());
  return config;
}

bool has_rows(const kv::View& view, const std::string& prefix) {
  return view.cursor(prefix, shard::Keys::after_prefix(prefix))->valid();
}

}  // namespace

SitePair::SitePair(World& world, Verdict& verdict, const PairOptions& options, observe::LogSink log)
    : world_(world), verdict_(verdict), options_(options), log_(std::move(log)) {
  for (const uint32_t site : {0U, 1U}) {
    for (uint32_t node = 1; node <= options.founders.at(site); ++node)
      install({site, node});
  }
}

Endpoint SitePair::api(Place place) const {
  return {member(place).config.listen, kApiPort};
}

node::Node* SitePair::serving(Place place) const {
  node::Node* const node = member(place).node;
  return node != nullptr && node->parts().fronts != nullptr ? node : nullptr;
}

SitePair::Place SitePair::place_of(uint32_t machine) {
  return {machine / kMachinesPerSite, machine % kMachinesPerSite};
}

void SitePair::note_fenced_read(Place place) {
  const shard::SiteView& site = member(place).node->parts().router->site().known();
  verdict_.evaluated("chains");
  if (site.record.role != shard::SiteRole::kFenced)
    verdict_.safety("chains", address_at(place) + " answers as a fenced site, but is none");
  fenced_moments_.emplace(place.site, parse_rfc3339(rfc3339(site.moment.local)).value());
}

void SitePair::install(Place place) {
  Machine& machine = world_.add_machine(NodeId(machine_at(place)));
  Member& added =
      *sites_.at(place.site)
           .emplace_back(std::make_unique<Member>(Member{machine, config_at(options_, place)}));
  machine.on_exit([this, &added](Exit how) {
    if (how == Exit::kHalted)
      verdict_.crash(added.config.listen + " halted: " + added.machine.halt_reason());
    world_.at(std::max(added.down_until, world_.now() + kRestartTime),
              [this, &added] { boot(added); });
  });
  set_links(options_.link_latency, 0);
  boot(added);
}

void SitePair::add_node(uint32_t site) {
  node::Node* const last = sites_.at(site).back()->node;
  if (nodes(site) < kMaxNodesOfSite && last != nullptr && last->parts().replicas != nullptr)
    install({site, nodes(site) + 1});
}

void SitePair::boot(Member& member) {
  if (!member.machine.running())
    member.machine.boot([this, &member](Runtime& runtime) { main(member, runtime); });
}

void SitePair::main(Member& member, Runtime& runtime) {
  node::Hooks hooks;
  if (log_) {
    hooks.log = [this, &member](observe::Level level, std::string_view line) {
      log_(level, fmt::format("{} {}", member.config.listen, line));
    };
  }
  hooks.trace = &member.machine.trace_sink();
  hooks.open_rocksdb = [&runtime](const kv::RocksOptions& options) {
    return open_rocksdb(runtime, options);
  };
  add_daemon_hooks(runtime, member.config, hooks);
  node::Node node(runtime, member.config, std::move(hooks));
  Cancellation stop;
  member.node = &node;
  member.stop = &stop;
  // Also runs when the fiber is unwound.
  const auto forget = [](Member* ended) {
    ended->node = nullptr;
    ended->stop = nullptr;
  };
  const std::unique_ptr<Member, decltype(forget)> running(&member, forget);
  const Status ended = node.run(stop);
  // A join fails while the member that it asks is down.
  if (!stop.cancelled() && !node.parts().config.joins)
    verdict_.crash(member.config.listen + " stopped: " + ended.to_string());
}

SimNetwork::Hosts SitePair::hosts(uint32_t site, uint32_t except) const {
  SimNetwork::Hosts out;
  for (uint32_t node = 1; node <= nodes(site); ++node) {
    if (node != except) out.push_back(address_at({site, node}));
  }
  return out;
}

void SitePair::block(const SimNetwork::Hosts& from, const SimNetwork::Hosts& to, Duration length) {
  world_.network().block(from, to);
  world_.at(world_.now() + length, [=, this, heals = heals_] {
    if (heals == heals_) world_.network().unblock(from, to);
  });
}

void SitePair::separate(Place place, uint32_t other, Duration length) {
  block({address_at(place)}, {address_at({place.site, other})}, length);
  block({address_at({place.site, other})}, {address_at(place)}, length);
}

void SitePair::strike(NodeFault fault, Place place, Duration length) {
  Member& struck = member(place);
  if (fault == NodeFault::kIsolate) {
    for (uint32_t other = 1; other <= nodes(place.site); ++other) {
      if (other != place.node) separate(place, other, length);
    }
    return;
  }
  if (!struck.machine.running()) return;
  if (fault == NodeFault::kSuspend) return struck.machine.pause(length);
  struck.down_until = world_.now() + length;
  if (fault == NodeFault::kKill) struck.machine.kill();
  if (fault == NodeFault::kPower) struck.machine.power_off();
  if (fault == NodeFault::kStop && struck.stop != nullptr)
    struck.machine.runtime().spawn("signal", [&struck] {
      if (struck.stop != nullptr) struck.stop->cancel();
    });
}

void SitePair::strike(LinkFault fault, Duration length) {
  if (fault == LinkFault::kDown || fault == LinkFault::kOneWay) block(hosts(0), hosts(1), length);
  if (fault == LinkFault::kDown) block(hosts(1), hosts(0), length);
  if (fault == LinkFault::kSilent) world_.network().vanish(hosts(0), hosts(1));
  if (fault == LinkFault::kReset) world_.network().cut(hosts(0), hosts(1));
  if (fault != LinkFault::kSlow) return;
  set_links(options_.link_latency + 200ms, kSlowLinkBytesPerS);
  world_.at(world_.now() + length, [this] { set_links(options_.link_latency, 0); });
}

void SitePair::set_links(Duration latency, uint64_t bytes_per_s) {
  LinkModel model = world_.network().model().link;
  model.latency_min += latency;
  model.latency_max += latency;
  if (bytes_per_s != 0) model.bytes_per_second = bytes_per_s;
  for (const std::string& one : hosts(0)) {
    for (const std::string& other : hosts(1)) {
      world_.network().set_link(one, other, model);
      world_.network().set_link(other, one, model);
    }
  }
}

void SitePair::skew(uint32_t site, Duration error) {
  largest_skew_ = std::max(largest_skew_, std::chrono::abs(error));
  for (const auto& each : sites_.at(site))
    each->machine.set_clock(error, 0);
}

void SitePair::heal() {
  ++heals_;
  world_.network().heal();
  world_.holds().end();
  set_links(options_.link_latency, 0);
  for (const auto& site : sites_) {
    for (const auto& each : site) {
      each->down_until = {};
      boot(*each);
    }
  }
}

void SitePair::each_replica(std::string_view host,
                            const std::function<void(const kv::View&, const shard::Keys&)>& visit) {
  for (const auto& site : sites_) {
    for (const auto& each : site) {
      if ((!host.empty() && each->config.listen != host) || each->node == nullptr) continue;
      const node::Node::Parts& parts = each->node->parts();
      if (parts.fronts == nullptr) continue;
      each->machine.look([&] {
        const auto view = parts.data->kv->snapshot(kv::Access::kBlocking);
        for (uint32_t shard = 0; shard < options_.shards; ++shard) {
          if (parts.replicas->holds(shard))
            visit(*view, parts.replicas->group(shard)->applier().keys());
        }
      });
    }
  }
}

std::string SitePair::untidy() {
  std::string why;
  for (const auto& site : sites_) {
    for (const auto& each : site) {
      if (each->node == nullptr || each->node->parts().replicas == nullptr)
        return each->config.listen + " does not run";
      each->machine.look([&] { why = untidy(*each); });
      if (!why.empty()) return each->config.listen + ", " + why;
    }
  }
  return {};
}

std::string SitePair::untidy(Member& member) {
  node::Node::Parts& parts = member.node->parts();
  const auto view = parts.data->kv->snapshot(kv::Access::kBlocking);
  for (uint32_t shard = 0; shard < options_.shards; ++shard) {
    if (!parts.replicas->holds(shard)) continue;
    const replica::Applier& applier = parts.replicas->group(shard)->applier();
    const shard::Keys& keys = applier.keys();
    const auto say = [shard](std::string_view what) {
      return fmt::format("shard {}: {}", shard, what);
    };
    verdict_.evaluated("tidy");
    if (has_rows(*view, keys.all_site_feed())) return say("the feed is not trimmed");
    if (has_rows(*view, keys.all_staged())) return say("rows are still staged");
    if (has_rows(*view, keys.all_copied())) return say("copies of bodies that no item takes");
    if (has_rows(*view, keys.all_held())) return say("bodies are still held");
    if (applier.transactions().size() > 0) return say("transactions are still open");
    const auto census = replica::Census::count(*view, parts.data->bodies, keys, applier.applied(),
                                               copies_on(member.machine, shard));
    if (!census.ok()) return say(census.status().to_string());
    if (!census->lacking.empty()) return say("a body lacks chunks");
    if (!census->orphans.empty()) return say("chunks of a body that is gone");
    if (census->drafts > 0) return say("drafts that are not written any more");
    const auto owners = shard::check_rows(*view, keys);
    if (!owners.ok() || !owners->empty())
      return say(owners.ok() ? *owners : owners.status().to_string());
  }
  return {};
}

}  // namespace drumlin::sim
