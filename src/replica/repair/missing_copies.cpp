#include "replica/repair/missing_copies.h"

#include <map>

#include "replica/chunks/census.h"
#include "replica/repair/check_interval.h"

namespace drumlin::replica {

void find_missing_copies(Services& services, const Groups& groups, Repair& repair,
                         Cancellation& stop) {
  const Clock& clock = services.runtime.clock();
  const Duration min = services.options.fragment_check;
  std::map<GroupId, Instant> due;
  while (services.runtime.sleep_for(min, &stop).ok()) {
    for (const auto& [id, group] : groups) {
      const Instant began = clock.now();
      if (stop.cancelled() || group->life().vacant() || began < due[id]) continue;
      const Result<Census> census = Census::take(services, *group);
      due[id] = clock.now() + check_interval(min, clock.now() - began, groups.size());
      if (!census.ok() || group->life().vacant()) continue;  // ChunkUpkeep deals with errors
      for (const shard::LargeBody& body : census->lacking)
        repair.want(static_cast<uint32_t>(id.value()), body);
    }
  }
}

}  // namespace drumlin::replica
