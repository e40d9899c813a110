// SitePair: the machines and nodes of two clusters, and their faults. No fault destroys data.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kv/api/kv.h"
#include "node/node.h"
#include "shard/keys.h"
#include "sim/check/verdict.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

inline constexpr uint32_t kMaxNodesOfSite = 6;

constexpr uint32_t other_site(uint32_t site) {
  return 1 - site;
}

struct PairOptions {
  std::array<uint32_t, 2> founders = {1, 1};
  uint32_t shards = 4;
  Duration cut_interval = 1s;
  Duration link_latency{};
  uint64_t feed_bytes = 0;
  uint32_t inline_bytes = 0;
  bool encrypted = false;
  bool rocksdb = false;        // at site 1, whose engine is its own
  bool drops_changes = false;  // consumers miss what they do not take at once
  std::string hosts = {};      // of site 0: a letter for each node; empty: none
};

class SitePair {
 public:
  enum class NodeFault : uint8_t { kKill, kPower, kStop, kSuspend, kIsolate };
  enum class LinkFault : uint8_t { kDown, kOneWay, kSilent, kReset, kSlow };
  struct Place {
    uint32_t site = 0;
    uint32_t node = 0;
  };

  // Starts the founders. The world must be destroyed first, because its fibers use this.
  SitePair(World& world, Verdict& verdict, const PairOptions& options, observe::LogSink log);

  World& world() const { return world_; }
  Verdict& verdict() const { return verdict_; }
  const PairOptions& options() const { return options_; }
  uint32_t nodes(uint32_t site) const { return static_cast<uint32_t>(sites_.at(site).size()); }
  Endpoint api(Place place) const;
  Machine& machine(Place place) const { return member(place).machine; }
  // Null unless it serves.
  node::Node* serving(Place place) const;
  // Of the machine with this number.
  static Place place_of(uint32_t machine);

  // A fenced site names the moment of the promotion, but shows its own later writes too.
  void note_fenced_read(Place place);
  bool was_fenced_at(uint32_t site, WallTime moment) const {
    return fenced_moments_.contains({site, moment});
  }

  // No effect beyond kMaxNodesOfSite, or while the last one has not joined.
  void add_node(uint32_t site);
  void strike(NodeFault fault, Place place, Duration length);
  void strike(LinkFault fault, Duration length);
  // Blocks the packets between two nodes of a site.
  void separate(Place place, uint32_t other, Duration length);
  void skew(uint32_t site, Duration error);
  // The largest error that a clock has had.
  Duration largest_skew() const { return largest_skew_; }
  // Ends all faults, except wrong clocks.
  void heal();

  // Why the nodes are not at rest: something is staged, held, or without an owner. Empty: they are.
  std::string untidy();
  // Shows the rows of each replica of the running node at this address; empty: of all nodes.
  void each_replica(std::string_view host,
                    const std::function<void(const kv::View&, const shard::Keys&)>& visit);

 private:
  struct Member {
    Machine& machine;
    node::Config config;
    node::Node* node = nullptr;  // these two: while it runs
    Cancellation* stop = nullptr;
    Instant down_until{};
  };
  Member& member(Place place) const { return *sites_.at(place.site).at(place.node - 1); }
  void install(Place place);
  void boot(Member& member);
  void main(Member& member, Runtime& runtime);
  SimNetwork::Hosts hosts(uint32_t site, uint32_t except = 0) const;
  void block(const SimNetwork::Hosts& from, const SimNetwork::Hosts& to, Duration length);
  void set_links(Duration latency, uint64_t bytes_per_s);
  std::string untidy(Member& member);

  World& world_;
  Verdict& verdict_;
  const PairOptions options_;
  const observe::LogSink log_;
  std::array<std::vector<std::unique_ptr<Member>>, 2> sites_;
  uint64_t heals_ = 0;  // the end of an earlier fault has no effect
  Duration largest_skew_{};
  std::set<std::pair<uint32_t, WallTime>> fenced_moments_;  // as precise as a header
};

}  // namespace drumlin::sim
