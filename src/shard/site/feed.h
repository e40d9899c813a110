// The site feed: one row for each entry of a primary's shard that has changed items (types.h).
//
// The row is derived from the rows that the entry has written, whatever its command was. So a new
// command reaches the standby without knowing of it.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "shard/context.h"
#include "shard/site/types.h"

namespace drumlin::shard {

// Stored.
struct SiteFeedRow {
  struct Held {
    uint64_t incarnation = 0;
    BodyId body;
    void fields(auto& a) { a(incarnation, body); }
  };
  std::vector<SiteItem> items;
  std::vector<PreparedAt> prepared;  // these two: as in Event
  uint64_t open = 0;
  std::vector<Held> held;          // bodies that only earlier rows need
  std::vector<uint64_t> uploaded;  // these two: numbers of large bodies, see SitePage
  std::vector<uint64_t> dropped;
  void fields(auto& a) { a(items, prepared, open, held, uploaded, dropped); }
};

// After the command, and before its rows are flushed. Does nothing unless the shard keeps a feed.
Status record_for_site(Context& c);

// Whether a standby may still have to copy the body of this version.
inline bool standby_needs(const ShardSite& site, const ObjectRecord& object) {
  return keeps_feed(site.role) && object.version > site.feed.saved;
}

// For the leader: the command that brings the feed within `max_bytes`, if one is needed.
std::optional<TrimSiteFeed> site_feed_to_trim(const ShardSite& site, uint64_t max_bytes);

}  // namespace drumlin::shard
