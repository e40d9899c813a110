#include "sim/check/boot_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"

namespace drumlin::sim {

BootChecker::BootChecker(Cluster& cluster) : cluster_(cluster) {
  cluster.replica_events().listen([this](const ReplicaEvent& event) {
    if (event.what == ReplicaEvent::What::kSending)
      sends(static_cast<uint32_t>(event.node.value()));
  });
}

void BootChecker::sends(uint32_t node) {
  if (!cluster_.takes_part(node)) return;
  const rpc::Identity& identity = cluster_.node(node)->parts().identity;
  Disks& disks = disks_[node];
  if (disks.incarnations.insert(identity.incarnation).second && disks.incarnations.size() > 1) {
    cluster_.verdict().evaluated("boots");
    if (identity.boot <= disks.highest_boot) {
      cluster_.verdict().safety(
          "boots",
          fmt::format(
              "the new disk of node {} takes part with boot {}, but an earlier one had boot {}",
              node, identity.boot, disks.highest_boot));
    }
  }
  disks.highest_boot = std::max(disks.highest_boot, identity.boot);
}

}  // namespace drumlin::sim
