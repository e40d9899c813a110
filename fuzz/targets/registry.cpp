// The registry of a cluster's nodes, as peers send it and the superblock keeps it.
#include "placement/registry.h"

#include "base/check.h"
#include "placement/moves.h"
#include "targets.h"

namespace drumlin::fuzz {

// Whatever is accepted must survive a round trip, and a round of the planner.
void registry(std::string_view input) {
  auto decoded = placement::Registry::decode(input);
  DRUMLIN_CHECK(decoded.ok() || is_verdict(decoded.status()));
  if (!decoded.ok()) return;
  DRUMLIN_CHECK(placement::Registry::decode(decoded->encode()).value() == *decoded);
  placement::Load load;
  for (const auto& [id, node] : decoded->nodes)
    load.nodes[id] = {true, false, uint64_t{1} << 40, uint64_t{1} << 39};
  load.shards.assign(decoded->shards.size(), {true, 1 << 20});
  placement::begin_moves(*decoded, load, placement::plan_moves(*decoded, load));
  DRUMLIN_CHECK(placement::Registry::decode(decoded->encode()).ok());
}

}  // namespace drumlin::fuzz
