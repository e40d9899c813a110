// Controller: on the leader of shard 0, brings the registry up to date and begins moves.
//
// Each round surveys the nodes, records what the shards' leaders report, and sets the targets that
// placement/moves.h plans. The leaders do the moves themselves (replica/members), so moves finish
// without a controller, and a new controller needs nothing from the old one.
#pragma once

#include <map>
#include "membership/next_registry.h"
#include "membership/registry_updater.h"
#include "membership/reports.h"

namespace drumlin::membership {

class Controller {
 public:
  struct Parts : LocalNode {
    RegistryUpdater& registry;
    Reports& reports;
    const replica::ReplicaSet& replicas;
  };
  explicit Controller(const Parts& parts) : parts_(parts) {}

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

 private:
  void name_disks();
  void round();
  void note_signs_of_life(const Survey& survey);
  void note_slots();

  const Parts parts_;
  // Both are of this node's present time as leader.
  std::map<NodeId, Instant> heard_;
  Observations seen_;
  Instant weigh_slots_at_{};
  Term refreshed_in_;  // of shard 0
};

// The rate at which moves are expected to proceed.
uint64_t expected_bytes_per_s(const Config& config);

}  // namespace drumlin::membership
