#include "site/staging/publication.h"

#include <algorithm>

#include "base/rule.h"
#include "replica/time/time_bounds.h"

namespace drumlin::site {

using replica::TimeBounds;
using shard::Cut;

std::optional<StagedCut> StagedCut::of(Cut cut, std::span<const Staging> shards) {
  const auto is_staged = [](const Staging& each, const Cut::Shard& goal) {
    return each.exact && !each.progress.scan && each.progress.cursor.index >= goal.newest;
  };
  if (!std::ranges::equal(shards, cut.shards, is_staged)) return std::nullopt;
  return StagedCut(std::move(cut));
}

ChangeSite begin_publication(const SiteView& site, StagedCut staged, WallTime now, WallTime local) {
  shard::SiteMoment moment = site.moment;
  // Shards would otherwise apply the rows of two cuts as one.
  DRUMLIN_CHECK(!moment.publishing);
  moment.published = now;
  moment.next_local = local;
  // The clocks of the primary's nodes differ a little. More than that is a correction, and the
  // primary cannot measure the lag by a moment that stays in the future.
  if (moment.time - staged.cut.time <= TimeBounds::kSmallStep)
    staged.cut.time = std::max(staged.cut.time, moment.time);
  if (staged.cut.shards.empty()) {
    moment.time = staged.cut.time;
    moment.local = local;
    return {.moment = moment};
  }
  ++moment.serial;
  moment.publishing = true;
  return {.moment = moment, .cut = std::move(staged.cut)};
}

shard::SiteMoment end_publication(const SiteView& site) {
  shard::SiteMoment moment = site.moment;
  DRUMLIN_CHECK(moment.publishing);
  moment.time = site.cut.time;
  moment.local = moment.next_local;
  moment.written = site.cut.written;
  moment.changes = site.cut.changes;
  moment.publishing = false;
  return moment;
}

Duration wait_before_promotion(const SiteView& site, WallTime earliest) {
  if (!DRUMLIN_RULE("promotion-waits")) return {};
  // The primary's clocks may be a little slow.
  const Duration whole = site.record.max_lag + (site.record.max_lag / 20) + 1s;
  // Even the earliest time follows a small step at once.
  const Duration passed = earliest - site.moment.published - TimeBounds::kSmallStep;
  return whole - std::clamp(passed, Duration(0), whole);
}

bool has_lost_cut(const SiteView& site, std::span<const shard::CopyState> shards) {
  const auto has_cut = [&](const shard::CopyState& state, const Cut::Shard& cut) {
    const bool is_staged = site.moment.publishing && state.progress.cursor.index >= cut.newest;
    return is_staged || state.shown >= cut.newest;
  };
  return (site.moment.exists() || site.moment.publishing) &&
         !std::ranges::equal(shards, site.cut.shards, has_cut);
}

}  // namespace drumlin::site
