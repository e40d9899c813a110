// SitePair: the clusters of a run as the site clients and their operator see them, and the faults
// of the plan's steps. No such fault destroys data. Without a standby there is only site 0.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kv/api/kv.h"
#include "shard/keys.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/site_steps.h"
#include "sim/workload/s3_workload.h"

namespace drumlin::sim {

class SitePair {
 public:
  struct Place {
    uint32_t site = 0;
    uint32_t node = 0;
  };
  using Visitor = std::function<void(const kv::View&, const shard::Keys&)>;

  // All arguments must outlive the world's fibers.
  SitePair(World& world, const Plan& plan, std::vector<Cluster*> clusters);

  World& world() const { return world_; }
  const Plan& plan() const { return plan_; }
  Verdict& verdict() const { return cluster(0).verdict(); }
  uint32_t sites() const { return static_cast<uint32_t>(clusters_.size()); }
  Cluster& cluster(uint32_t site) const { return *clusters_.at(site); }
  uint32_t nodes(uint32_t site) const { return cluster(site).nodes(); }
  Endpoint api(Place place) const { return cluster(place.site).api(place.node); }
  // A random node that has joined, and was not removed. It may be down.
  uint32_t any_member(uint32_t site, Rng& rng) const;

  // Counts a request of a site client. `status`: 0 if it got no answer.
  void count(int status);
  const OpCounts& counts() const { return counts_; }

  // A fenced site names the moment of the promotion, but shows its own later writes too.
  void note_fenced_read(Place place);
  bool was_fenced_at(uint32_t site, WallTime moment) const {
    return fenced_moments_.contains({site, moment});
  }

  void strike(NodeFault fault, Place place, Duration length);
  void strike(LinkFault fault, Duration length);
  void skew(uint32_t site, Duration error) const;
  // The largest error that a clock has had.
  Duration largest_skew() const;
  // Ends these faults, except wrong clocks.
  void heal();

  // What is still staged, or kept for the other site. Empty: the sites are at rest.
  std::string untidy() const;
  // Shows the rows of each shard, as a replica has them that has applied all entries. Returns
  // whether each shard has such a replica.
  bool each_shard(uint32_t site, const Visitor& visit) const;
  // Shows the rows of each replica of the node at this address, if one runs there.
  void each_replica_at(std::string_view ip, const Visitor& visit) const;

 private:
  // Runs `undo` after this time, or at the next heal().
  void undo_after(Duration length, std::function<void()> undo);
  std::vector<uint32_t> all_nodes(uint32_t site) const;
  SimNetwork::Hosts addresses(uint32_t site, const std::vector<uint32_t>& nodes) const;
  void block(uint32_t site, const std::vector<uint32_t>& from, uint32_t other,
             const std::vector<uint32_t>& to, Duration length);
  void separate(Place place, uint32_t other, Duration length);
  void depose(Place place, Duration length);
  void set_links();
  bool has_all_entries(Place place, uint32_t shard) const;
  void visit_replica(Place place, uint32_t shard, const Visitor& visit) const;

  World& world_;
  const Plan& plan_;
  const std::vector<Cluster*> clusters_;
  std::map<uint64_t, std::function<void()>> undos_;  // of the faults in progress, by number
  uint64_t faults_ = 0;
  uint32_t slow_links_ = 0;
  OpCounts counts_;
  std::set<std::pair<uint32_t, WallTime>> fenced_moments_;  // as precise as a header
};

}  // namespace drumlin::sim
