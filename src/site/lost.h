// What only a fenced site has: the changes that are not in the cut that its successor has kept.
#pragma once

#include <string>

#include "schema/schema.h"
#include "site/context.h"
#include "site/protocol.h"

namespace drumlin::site {

// As GET /v1/site/lost answers. Returns at least `limit` changes, unless they end. Yields.
// kInvalidArgument: `after` is no cursor. REQUIRES: the site is fenced, and `site` has its cut.
Result<schema::LostChanges> list_lost(const Context& c, const shard::SiteView& site,
                                      std::string_view after, uint32_t limit);

// Tells the new primary which replicated keys have lost changes, before this site forgets them.
// Yields. REQUIRES: as list_lost().
Status report_lost_keys(const Context& c, const shard::SiteView& site, Link& successor);
// The new primary's side: it queues the keys for the bucket's destinations. Yields.
Status queue_lost_keys(const Context& c, const GiveUpChanges& request);

}  // namespace drumlin::site
