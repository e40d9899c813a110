// FreshnessChecker: compares what a node takes for recent with what any replica had applied at that
// time. So it finds an outdated state even if no client asks for the key that differs. Violations:
//
//   read    a leader confirms a read at an index before an entry that was applied when it was asked
//   cut     a cut lacks an entry that was applied at its moment, or that its leader had appended
//   access  a request is judged by a table of users that was outdated a second before
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "router/observer.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {

class FreshnessChecker final : public router::RouterObserver {
 public:
  // The arguments must outlive it, and it the last process.
  FreshnessChecker(World& world, const Plan& plan, Cluster& cluster);

  void cut_taken(const shard::Cut& cut, Duration age) override;
  void users_served(uint64_t version, Duration waited) override;

 private:
  // The highest number so far, over time.
  class HighWater {
   public:
    void note(Instant now, uint64_t value);
    uint64_t before(Instant time) const;
    uint64_t newest() const { return steps_.empty() ? 0 : steps_.back().second; }

   private:
    std::vector<std::pair<Instant, uint64_t>> steps_;
  };
  void applied(const ReplicaEvent& event);
  void confirmed(const ReplicaEvent& event);

  World& world_;
  Cluster& cluster_;
  const bool may_lose_rows_;
  std::map<GroupId, HighWater> applied_;
  std::map<std::pair<GroupId, Term>, HighWater> appended_;
  HighWater users_;  // the version of their table
};

}  // namespace drumlin::sim
