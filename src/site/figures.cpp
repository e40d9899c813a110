#include "site/figures.h"

#include <algorithm>

#include "base/text/text.h"
#include "observe/log.h"

namespace drumlin::site {
namespace {

using shard::SiteRole;
using shard::SiteStep;

std::string_view role_name(const shard::SiteRecord& record) {
  switch (record.role) {
    case SiteRole::kAlone:
      return record.key.empty() ? "none" : "primary";
    case SiteRole::kPrimary:
      return "primary";
    case SiteRole::kFrozen:
      if (record.step == SiteStep::kEnrolling) return "none";
      return record.step == SiteStep::kYielding ? "standby" : "primary";
    case SiteRole::kStandby:
      return "standby";
    case SiteRole::kFenced:
      return "fenced";
  }
  DRUMLIN_UNREACHABLE("role");
}

std::string_view step_name(SiteStep step) {
  switch (step) {
    case SiteStep::kNone:
      return {};
    case SiteStep::kEnrolling:
      return "enrolling";
    case SiteStep::kSwitching:
    case SiteStep::kYielding:
      return "switching";
    case SiteStep::kPromoting:
      return "promoting";
    case SiteStep::kDetaching:
      return "detaching";
    case SiteStep::kFencing:
      return "fencing";
  }
  DRUMLIN_UNREACHABLE("step");
}

std::optional<schema::UnreadableObjects> describe_unreadable(const shard::Unreadable& unreadable) {
  if (unreadable.count == 0) return std::nullopt;
  return schema::UnreadableObjects{unreadable.count, unreadable.names};
}

schema::SiteVerification describe_verification(const shard::Verification& last, uint64_t asked) {
  if (last.number != asked) return {asked};  // the standby has not begun yet
  return {asked,         last.ended,
          last.items,    last.differences,
          last.examples, describe_unreadable(last.unreadable)};
}

}  // namespace

Figures figures_of(const shard::SiteView& site, WallTime now) {
  const shard::SiteRecord& record = site.record;
  const shard::SiteMoment& moment = site.moment;
  const shard::FeedReport& feed = site.report.feed;
  Figures out;
  out.role = role_name(record);
  out.step = step_name(record.step);
  out.paired = record.role != SiteRole::kAlone && record.role != SiteRole::kFenced &&
               record.step != SiteStep::kEnrolling;
  const bool measured = feed.time != WallTime();
  // A promoted site still says how much it knew to be missing.
  if (measured && moment.exists() && record.role != SiteRole::kFenced) {
    out.waiting_bytes = feed.written - std::min(feed.written, moment.written);
    out.waiting_changes = feed.changes - std::min(feed.changes, moment.changes);
  }
  if (!record.key.empty()) out.other = site.other;
  if (!out.paired) return out;
  if (moment.exists()) out.lag = std::max(now - moment.local, Duration(0));
  if (measured) out.feed_room = feed.limit - std::min(feed.limit, feed.fullest);
  out.feed_limit = feed.limit;
  out.overflowed = feed.overflowed;
  out.other_keys = site.report.other_keys;
  out.stops_writes = record.max_lag != Duration(0) && out.lag > record.max_lag;
  return out;
}

std::string in_words(const shard::Unreadable& unreadable) {
  std::vector<std::string> names;
  for (const std::string& each : unreadable.names)
    names.push_back('"' + observe::json_safe(each) + '"');
  if (!names.empty() && names.size() < unreadable.count) names.emplace_back("and more");
  const std::string count = with_noun(unreadable.count, "object");
  return names.empty() ? count : count + " (" + join(names, ", ") + ")";
}

schema::Site describe(const shard::SiteView& site, WallTime now) {
  const shard::SiteRecord& record = site.record;
  const Figures figures = figures_of(site, now);
  const bool has_peer = figures.role != "none";
  schema::Site out{.role = std::string(figures.role),
                   .step = std::string(figures.step),
                   .epoch = record.epoch,
                   .paired = figures.paired,
                   .takes_writes = takes_writes(record.role) && !figures.stops_writes,
                   .peer = has_peer ? record.peer : schema::Strings(),
                   .as_of = site.moment.time,
                   .last_contact = site.contact,
                   .measured = site.report.feed.time,
                   .waiting_bytes = figures.waiting_bytes,
                   .waiting_changes = figures.waiting_changes,
                   .feed_room_bytes = figures.feed_room,
                   .feed_limit_bytes = figures.feed_limit,
                   .feed_overflowed = figures.overflowed,
                   .comparing_shards = site.report.comparing,
                   .received_bytes = site.report.received,
                   .max_lag_s = has_peer ? to_seconds(record.max_lag) : 0,
                   .bytes_per_s = has_peer ? record.bytes_per_s : 0,
                   .problem = site.report.problem,
                   .unreadable_at_other_site = describe_unreadable(figures.other.unreadable),
                   .last_failure = record.failure};
  if (figures.lag) out.lag_s = to_seconds(*figures.lag);
  if (figures.role == "standby" && record.verify != 0)
    out.verification = describe_verification(site.report.verification, record.verify);
  return out;
}

}  // namespace drumlin::site
