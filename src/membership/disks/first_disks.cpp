#include "membership/disks/first_disks.h"

#include <algorithm>

#include "placement/disks.h"

namespace drumlin::membership {
namespace {

using placement::Registry;

placement::Nodes arrived_nodes(const Registry& registry) {
  placement::Nodes out;
  for (const auto& [id, node] : registry.nodes) {
    if (!registry.is_joining(id)) out.insert(id);
  }
  return out;
}

}  // namespace

bool agree_on_disks(const Registry& registry, const Survey& survey) {
  const placement::Nodes nodes = arrived_nodes(registry);
  return std::ranges::all_of(nodes, [&](NodeId id) {
    const auto report = survey.nodes.find(id);
    if (report == survey.nodes.end() || !report->second.admitted) return false;
    return std::ranges::all_of(
        nodes, [&](NodeId other) { return other == id || report->second.hears.contains(other); });
  });
}

bool is_new_cluster(const Registry& registry, const Survey& survey) {
  return std::ranges::any_of(arrived_nodes(registry), [&](NodeId id) {
    const bool is_founder = registry.nodes.at(id).incarnation == 0;
    return is_founder && survey.nodes.at(id).just_admitted;
  });
}

void name_first_disks(Registry& registry, const Survey& survey, bool moves) {
  DRUMLIN_CHECK(!registry.names_disks && agree_on_disks(registry, survey));
  if (moves && is_new_cluster(registry, survey)) {
    if (registry.balance == Registry::Balance::kUntilFirstChange)
      registry.balance = Registry::Balance::kOn;
  } else if (registry.version == 0 &&
             !(moves && registry.nodes.size() >= Registry::kCatalogueVoters)) {
    registry.balance = Registry::Balance::kFixed;
  }
  for (const NodeId id : arrived_nodes(registry)) {
    const NodeReport& report = survey.nodes.at(id);
    placement::NodeRecord& record = registry.nodes.at(id);
    record.incarnation = report.incarnation;
    record.boot_range = static_cast<uint32_t>(report.boot / placement::kBootsPerDisk);
  }
  registry.names_disks = true;
}

}  // namespace drumlin::membership
