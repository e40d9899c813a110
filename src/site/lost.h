// What only a fenced site has: the changes that are not in the cut that its successor has kept.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "site/context.h"

namespace drumlin::site {

// As GET /v1/site/lost answers. Returns at least `limit` changes, unless they end. Yields.
// kInvalidArgument: `after` is no cursor. REQUIRES: the site is fenced, and `site` has its cut.
Result<boost::json::object> list_lost(const Context& c, const shard::SiteView& site,
                                      std::string_view after, uint32_t limit);

}  // namespace drumlin::site
