#include "placement/survival.h"

#include <algorithm>
#include <set>
#include <string>

#include "placement/slots.h"

namespace drumlin::placement {

Survival survival_of(const Registry& registry) {
  const Nodes active = registry.active();
  const size_t copies = std::max<size_t>(registry.copies(), 1);
  std::set<std::string> zones;
  for (const NodeId node : active)
    zones.insert(registry.nodes.at(node).zone);
  Survival out{(copies - 1) / 2, copies - 1, std::clamp<size_t>(zones.size(), 1, copies) - 1,
               std::clamp<size_t>(registry.active_hosts(), 1, copies) - 1};
  const coding::Scheme scheme = registry.coding.scheme;
  if (scheme.data == 0 || registry.active_hosts() < nodes_needed(scheme)) return out;
  // New bodies have whole copies for a while, so the lower number holds.
  const Tolerance coded = tolerance_of(registry, scheme);
  out.nodes_of_bodies = std::min(out.nodes_of_bodies, coded.nodes);
  out.zones_of_bodies = std::min(out.zones_of_bodies, coded.zones);
  out.hosts_of_bodies = std::min(out.hosts_of_bodies, coded.hosts);
  return out;
}

}  // namespace drumlin::placement
