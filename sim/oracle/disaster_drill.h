// DisasterDrill: the very last step of some plans with an oracle. It loses committed entries, which
// no other fault may do, and AdvisedOperator must still reach a healthy cluster. Drumlin cannot
// prevent such a loss, but must keep all that is left, and name exactly what is not.
//
// With Plan::lost_disks, that many nodes lose their system drives, the voters of one shard first.
// Sometimes the other replicas have not fetched the body of one object by then.
// With Plan::old_disk, a node of three is off while objects are written. Then the second returns
// with it, on an earlier copy of its disk, and the third only after these two have gone on.
//
// Violations ("disaster"):
//
//   - a bucket, user or key is gone, or an object of which a replica was left;
//   - the accepted cost does not name exactly the shards of which no replica was left;
//   - the accepted cost does not name the unfetched body, which cannot be read (liveness);
//   - the third node does not set aside a shard that has lost its writes;
//   - afterwards the cluster takes no new bucket or object (liveness).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/drill_client.h"
#include "sim/oracle/hardware.h"

namespace drumlin::sim {

class DisasterDrill {
 public:
  DisasterDrill(World& world, const Plan& plan, Cluster& cluster, Oracle& oracle,
                Hardware& hardware)
      : world_(world), plan_(plan), cluster_(cluster), oracle_(oracle), hardware_(hardware) {}

  // Spawns a client that writes, and then causes the disaster. False, and no effect, if the cluster
  // has too few nodes or copies for the plan's. REQUIRES: the cluster has converged.
  bool strike();
  // Spawns a client that compares what is left. `accepted`: the costs that the operator has
  // accepted. REQUIRES: the cluster is healthy.
  void judge(std::string accepted);
  // Spawns a client that waits for the new disks, and deletes the object with the unfetched body,
  // without which the cluster is not healthy. `accepted` is filled meanwhile, and must outlive it.
  void give_up_unfetched(const std::string& accepted);
  const DrillSteps& steps() const { return steps_; }

 private:
  using Objects = std::map<std::string, std::string>;  // by key

  void choose_victims();
  void restart_unobserved(DrillClient& client);
  void outside(DrillClient& client, std::function<void()> action);
  Objects write(DrillClient& client, std::string_view prefix, bool large_ones);
  std::set<std::string> read_catalogue(DrillClient& client);
  std::set<uint32_t> shards_that_lack(DrillClient& client, const Objects& objects);
  std::set<drives::FileId> copies_of(uint32_t shard) const;
  std::set<drives::FileId> write_unfetched(DrillClient& client);
  void delete_remaining_copies(const std::set<drives::FileId>& files);
  void lose_disks(DrillClient& client);
  void bring_back_an_old_disk(DrillClient& client);
  void await_alarm(DrillClient& client, uint32_t node, const std::set<uint32_t>& shards);
  void compare(DrillClient& client, std::string_view accepted);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Oracle& oracle_;
  Hardware& hardware_;
  DrillSteps steps_{world_, cluster_, "disaster"};
  Rng rng_ = world_.stream("disaster");
  std::vector<uint32_t> members_;
  std::map<uint32_t, bool> victims_;  // true: with its data drives
  std::set<uint32_t> without_copy_;   // shards
  Objects objects_;
  std::string unfetched_;  // "bucket/key"; empty: there is no such object
  std::set<std::string> catalogue_;
};

}  // namespace drumlin::sim
