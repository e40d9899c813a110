// Answers the requests of the other site (protocol.h). Any node does, and keeps no state.
#pragma once

#include "site/context.h"

namespace drumlin::site {

// As Site::answer_peer().
Result<std::string> answer_peer(Context& c, std::string_view bytes);

// Makes this site refuse writes for good, because the other one is the primary of `epoch`. Returns
// when all shards do.
Status fence_self(const Context& c, shard::SiteView& site, uint64_t epoch, const shard::Cut& kept);

// Ends the recording of changes, and forgets the standby's key.
Status forget_standby(const Context& c, shard::SiteView& site);

}  // namespace drumlin::site
