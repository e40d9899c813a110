// The step from which on the registry names disks: at the end of a cluster's first start, or of its
// upgrade from a release up to 0.2.0. Pure.
//
// Until then each node accepts the disks that it has recorded itself (older_levels/). Those that
// all nodes accept become the first members.
#pragma once

#include "membership/survey.h"

namespace drumlin::membership {

// Whether every node has answered from a disk that takes part, and is connected to all others. An
// unfinished join does not count.
bool agree_on_disks(const placement::Registry& registry, const Survey& survey);

// Whether some founder takes part for the first time, so that this is no upgrade.
bool is_new_cluster(const placement::Registry& registry, const Survey& survey);

// Enters the disks. A new cluster balances itself; an upgraded one moves no more than it did.
// `moves`: as Config::moves_replicas. REQUIRES: agree_on_disks().
void name_first_disks(placement::Registry& registry, const Survey& survey, bool moves);

}  // namespace drumlin::membership
