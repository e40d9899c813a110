#include "site/figures.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "base/text/utc.h"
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

boost::json::value json_of(WallTime time) {
  return time == WallTime() ? boost::json::value() : boost::json::value(rfc3339(time));
}
boost::json::value json_of(std::optional<uint64_t> number) {
  return number ? boost::json::value(*number) : boost::json::value();
}
boost::json::value json_of(std::string_view text) {
  return text.empty() ? boost::json::value() : boost::json::value(observe::json_safe(text));
}

// As in all answers of the API, what has no value is left out.
boost::json::object without_nulls(const boost::json::object& members) {
  boost::json::object out;
  for (const auto& member : members) {
    if (!member.value().is_null()) out.insert(member);
  }
  return out;
}

boost::json::value json_of(const shard::Unreadable& unreadable) {
  if (unreadable.count == 0) return {};
  boost::json::array names;
  for (const std::string& each : unreadable.names)
    names.push_back(json_of(each));
  return boost::json::object{{"count", unreadable.count}, {"examples", std::move(names)}};
}

boost::json::value json_of(const shard::Verification& last, uint64_t asked) {
  if (asked == 0) return {};
  // The standby may not have begun yet.
  const shard::Verification shown = last.number == asked ? last : shard::Verification();
  boost::json::array examples;
  for (const std::string& each : shown.examples)
    examples.push_back(json_of(each));
  return without_nulls({{"number", asked},
                        {"ended", json_of(shown.ended)},
                        {"items", shown.items},
                        {"differences", shown.differences},
                        {"examples", std::move(examples)},
                        {"unreadable", json_of(shown.unreadable)}});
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

boost::json::object to_json(const shard::SiteView& site, WallTime now) {
  const shard::SiteRecord& record = site.record;
  const Figures figures = figures_of(site, now);
  const bool has_peer = figures.role != "none";
  boost::json::array peer;
  for (const std::string& url : has_peer ? record.peer : std::vector<std::string>())
    peer.push_back(json_of(url));
  const bool is_standby = figures.role == "standby";
  const boost::json::object out{
      {"role", figures.role},
      {"step", json_of(figures.step)},
      {"epoch", record.epoch},
      {"paired", figures.paired},
      {"takes_writes", takes_writes(record.role) && !figures.stops_writes},
      {"peer", std::move(peer)},
      {"as_of", json_of(site.moment.time)},
      {"lag_s", figures.lag ? boost::json::value(to_seconds(*figures.lag)) : boost::json::value()},
      {"last_contact", json_of(site.contact)},
      {"measured", json_of(site.report.feed.time)},
      {"waiting_bytes", json_of(figures.waiting_bytes)},
      {"waiting_changes", json_of(figures.waiting_changes)},
      {"feed_room_bytes", json_of(figures.feed_room)},
      {"feed_limit_bytes", figures.feed_limit},
      {"feed_overflowed", figures.overflowed},
      {"comparing_shards", site.report.comparing},
      {"received_bytes", site.report.received},
      {"max_lag_s", has_peer ? to_seconds(record.max_lag) : 0},
      {"bytes_per_s", has_peer ? record.bytes_per_s : 0},
      {"problem", json_of(site.report.problem)},
      {"unreadable_at_other_site", json_of(figures.other.unreadable)},
      {"last_failure", json_of(record.failure)},
      {"verification",
       is_standby ? json_of(site.report.verification, record.verify) : boost::json::value()}};
  return without_nulls(out);
}

}  // namespace drumlin::site
