#include "membership/disks/disk_admission.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/rule.h"

namespace drumlin::membership {

std::string remedy_for_lost_disk(NodeId node) {
  return fmt::format(
      "If that disk is lost for good, tell another node: drumlin admin replace {0}; then start "
      "node {0} with an empty data directory",
      node.value());
}

rpc::Judgement refuse_removed(NodeId node) {
  return {{Code::kRefused,
           fmt::format("node {} was removed from the cluster. To add its machine again, join "
                       "with an empty data directory, and not as a founder of cluster.nodes",
                       node.value())},
          true};
}

rpc::Judgement refuse_retired(NodeId self, NodeId node) {
  return {{Code::kRefused,
           fmt::format("node {0} has been told that this disk of node {1} is lost (drumlin admin "
                       "replace {1}), and goes on without it: start node {1} with an empty data "
                       "directory",
                       self.value(), node.value())},
          true};
}

rpc::Judgement refuse_other_disk(NodeId self, NodeId node, uint64_t known, uint64_t found) {
  return {{Code::kRefused,
           fmt::format("node {0} knows node {1} by another disk (incarnation {2:016x}, not "
                       "{3:016x}): its data directory was wiped or swapped, or two nodes have the "
                       "id {1}. {4}",
                       self.value(), node.value(), known, found, remedy_for_lost_disk(node))},
          false};
}

bool names_other_disk(const placement::Registry& registry, NodeId node, uint64_t incarnation,
                      DiskId disk) {
  const auto found = registry.nodes.find(node);
  return DRUMLIN_RULE("known-disk") && registry.names_disks && found != registry.nodes.end() &&
         (found->second.incarnation != incarnation || found->second.disk != disk);
}

rpc::Judgement judge_disk(const placement::Registry& registry, NodeId self, NodeId node,
                          uint64_t incarnation, const rpc::Standing& standing) {
  DRUMLIN_CHECK(registry.names_disks);
  if (registry.was_removed(node)) return refuse_removed(node);
  if (standing.registry > registry.version) return {};
  const auto found = registry.nodes.find(node);
  if (found == registry.nodes.end())
    return {{Code::kRefused, fmt::format("this cluster has no node {}", node.value())}};
  const uint64_t known = found->second.incarnation;
  if (known == incarnation || !DRUMLIN_RULE("known-disk")) return {};
  const bool is_fresh = standing.disk == rpc::Standing::Disk::kFresh;
  if (is_fresh && known == 0) return {};
  // Only a peer with such a registry has shown the cluster's own id, and so may be told to stop.
  if (!is_fresh && standing.registry != 0) return refuse_retired(self, node);
  if (known != 0) return refuse_other_disk(self, node, known, incarnation);
  return {{Code::kRefused,
           fmt::format("node {0} expects a new disk of node {1}: start node {1} with an empty data "
                       "directory, and with the release and cluster.features of the others",
                       self.value(), node.value())}};
}

}  // namespace drumlin::membership
