// What a primary does without being asked: it trims its feeds, measures them, and keeps cuts for a
// standby that is away.
#include <algorithm>

#include "runtime/fan_out.h"
#include "site/session.h"

namespace drumlin::site {
namespace {

using Positions = std::map<uint32_t, shard::ShardPosition>;

// A standby that is this many intervals behind catches up in steps of that length.
constexpr int kIntervalsPerKeptCut = 10;
constexpr Duration kWayBackEvery = 20s;

// Removes what the standby has confirmed, and what exceeds the limit. The shards take turns over
// most of the interval, because all at once would delay the writes of clients.
void trim_feeds(Session& s, const Positions& positions) {
  const std::vector<shard::Cut::Shard>& confirmed = s.site.cut.shards;
  std::vector<std::pair<uint32_t, shard::TrimSiteFeed>> trims;
  for (const auto& [number, position] : positions) {
    shard::TrimSiteFeed trim{.max_bytes = s.c.settings.feed_bytes};
    // A shard that has gone back in time has other entries there.
    if (number < confirmed.size() && position.feed.trimmed < confirmed[number].newest &&
        position.at.version() >= confirmed[number].at.version()) {
      trim.through = confirmed[number].at.index;
      trim.saved = confirmed[number].settled;
    }
    if (position.feed.bytes > (trim.through == 0 ? trim.max_bytes : 0))
      trims.emplace_back(number, trim);
  }
  const Duration interval = s.c.settings.cut_interval;
  const Instant began = s.c.runtime.clock().now();
  fan_out(s.c.runtime, "site trim", trims.size(), kShardsAtOnce, [&](size_t i) {
    const Instant turn =
        began + (interval * 3 / 4 * static_cast<int64_t>(i) / static_cast<int64_t>(trims.size()));
    for (bool more = s.c.runtime.sleep_until(turn, &s.ended).ok(); more && !s.ended.cancelled();) {
      const auto reply = s.c.write(trims[i].first, trims[i].second);
      more = reply.ok() && reply->detail == shard::Detail::kCut;
    }
  });
}

shard::FeedReport measure(const Session& s, const Positions& positions) {
  shard::FeedReport out{
      .time = s.c.now(), .limit = s.c.settings.feed_bytes, .ring = s.c.settings.ring};
  const std::vector<shard::Cut::Shard>& confirmed = s.site.cut.shards;
  for (const auto& [number, position] : positions) {
    out.written += position.feed.written;
    out.changes += position.feed.changes;
    out.fullest = std::max(out.fullest, position.feed.bytes);
    if (number < confirmed.size() && position.feed.since > confirmed[number].at.index)
      out.overflowed = true;
  }
  return out;
}

}  // namespace

Status run_primary(Session& s) {
  Context& c = s.c;
  WallTime kept_at{};
  uint64_t kept_changes = 0;
  std::string problem;
  Instant next_check = after(c.runtime.clock(), 2 * c.settings.cut_interval);
  for (Instant last = c.runtime.clock().now();
       c.runtime.sleep_until(last + c.settings.cut_interval, &s.ended).ok() &&
       !s.ended.cancelled();) {
    last = c.runtime.clock().now();
    DRUMLIN_ASSIGN(shard::SiteView now, c.read_site());
    if (now.record.revision != s.revision()) break;
    s.site = std::move(now);
    // A standby that is away shows as lag.
    if (c.now() - s.site.contact > kShortRequestTime) {
      problem.clear();
    } else if (last >= next_check) {
      problem = s.link.check_way_back().message();
      next_check = after(c.runtime.clock(), kWayBackEvery);
    }
    const Positions positions = c.cuts.survey(after(c.runtime.clock(), 1s));
    shard::ChangeSite change;
    // A sum that lacks a shard would look like progress.
    if (positions.size() == c.shards.shards()) {
      const shard::FeedReport feed = measure(s, positions);
      change.report = shard::SiteReport{.feed = feed, .problem = problem, .verification = {}};
      const shard::SiteMoment& moment = s.site.moment;
      if (moment.exists() && !feed.overflowed &&
          feed.changes > std::max(moment.changes, kept_changes) &&
          feed.time - std::max(moment.time, kept_at) >
              kIntervalsPerKeptCut * c.settings.cut_interval) {
        auto cut = c.cuts.take(after(c.runtime.clock(), c.settings.cut_interval), &s.ended);
        kept_at = feed.time;
        if (cut.ok()) kept_changes = cut->changes;
        if (cut.ok()) change.keep = std::move(*cut);
      }
      DRUMLIN_TRY(s.change(std::move(change)));
    }
    trim_feeds(s, positions);
  }
  return {};
}

}  // namespace drumlin::site
