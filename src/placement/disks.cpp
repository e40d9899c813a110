#include "placement/disks.h"

#include "base/check.h"

namespace drumlin::placement {
namespace {

// More replacements of one disk than can have gone unnoticed by all remaining nodes.
constexpr uint32_t kRangesOfAFork = 100;

}  // namespace

bool awaits_disk(const Registry& registry, NodeId node) {
  const auto found = registry.nodes.find(node);
  return found != registry.nodes.end() && found->second.incarnation == 0 &&
         found->second.boot_range != 0;
}

Nodes nodes_without_disk(const Registry& registry) {
  Nodes out;
  for (const auto& [id, node] : registry.nodes) {
    if (registry.names_disks && node.incarnation == 0) out.insert(id);
  }
  return out;
}

bool is_retired(const Registry& registry, NodeId node, DiskId disk) {
  const auto found = registry.nodes.find(node);
  if (!registry.names_disks || found == registry.nodes.end() || disk.value() > registry.version)
    return false;
  return found->second.incarnation == 0 || found->second.disk != disk;
}

void enter_disk(Registry& registry, NodeId node, uint64_t incarnation) {
  NodeRecord& record = registry.nodes.at(node);
  DRUMLIN_CHECK(registry.names_disks && record.incarnation == 0 && incarnation != 0, node);
  record.incarnation = incarnation;
  record.disk = DiskId(registry.version + 1);
  std::erase_if(registry.tokens, [node](const auto& each) { return each.second.used_by == node; });
}

void retire_disk(Registry& registry, NodeId node, bool forked) {
  DRUMLIN_CHECK(registry.names_disks);
  if (awaits_disk(registry, node) && !forked) return;
  NodeRecord& record = registry.nodes.at(node);
  record.incarnation = 0;
  record.boot_range += forked ? kRangesOfAFork : 1;
  for (ShardRecord& shard : registry.shards)
    shard.moving = shard.moving || shard.holders.contains(node);
}

}  // namespace drumlin::placement
