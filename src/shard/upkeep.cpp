#include "shard/upkeep.h"
#include "shard/feed/rows.h"
#include "shard/indexes/rows.h"
#include "shard/replication/apply.h"
#include "shard/site/feed.h"

namespace drumlin::shard {

Result<std::vector<Payload>> upkeep_of(const kv::View& view, const Keys& keys,
                                       const ShardSite& site, const FeedLimits& limits,
                                       WallTime now) {
  DRUMLIN_ASSIGN(const auto feeds, feeds_to_trim(view, keys, limits, now));
  DRUMLIN_ASSIGN(const auto held, held_to_release(view, keys, site, limits.held_bytes));
  DRUMLIN_ASSIGN(const auto indexes, indexes_to_drop(view, keys));
  std::vector<Payload> out;
  for (const TrimFeed& each : feeds)
    out.emplace_back(each);
  for (const ReleaseHeld& each : held)
    out.emplace_back(each);
  for (const DropIndex& each : indexes)
    out.emplace_back(each);
  DRUMLIN_ASSIGN(const auto removals, removals_to_forget(view, keys));
  if (takes_writes(site.role)) out.insert(out.end(), removals.begin(), removals.end());
  if (const auto trim = site_feed_to_trim(site, limits.site_bytes)) out.emplace_back(*trim);
  // A switch leaves the parts that were copied ahead for unfinished uploads.
  if (site.revision != 0 && takes_writes(site.role) &&
      view.cursor(keys.all_copied(), Keys::after_prefix(keys.all_copied()))->valid()) {
    out.emplace_back(DropStaged{site.revision});
  }
  return out;
}

}  // namespace drumlin::shard
