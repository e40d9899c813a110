// Stored as lines: the names of the webhooks, then a rule on each line in the form of a query
// string.
#include "notify/rules.h"
#include <fmt/format.h>
#include <algorithm>
#include <set>
#include "base/search.h"
#include "base/text/uri.h"
#include "notify/record.h"

namespace drumlin::notify {
namespace {

constexpr std::string_view kEventsThatHappen[] = {"s3:ObjectCreated:Put",
                                                  "s3:ObjectCreated:Post",
                                                  "s3:ObjectCreated:Copy",
                                                  "s3:ObjectCreated:CompleteMultipartUpload",
                                                  "s3:ObjectRemoved:Delete",
                                                  "s3:ObjectRemoved:DeleteMarkerCreated",
                                                  "s3:LifecycleExpiration:Delete",
                                                  "s3:LifecycleExpiration:DeleteMarkerCreated",
                                                  "s3:ObjectTagging:Put",
                                                  "s3:ObjectTagging:Delete",
                                                  "s3:ObjectAcl:Put",
                                                  "s3:LifecycleTransition",
                                                  "s3:ObjectTransition:Complete",
                                                  "s3:ObjectRestore:Post",
                                                  "s3:ObjectRestore:Completed",
                                                  "s3:ObjectRestore:Delete",
                                                  "s3:Replication:OperationFailedReplication",
                                                  "s3:Replication:OperationCompletedReplication"};
// What the events begin with that partitions record only from shard::kNotices on.
constexpr std::string_view kLaterEvents[] = {
    "s3:ObjectTagging:Delete", "s3:LifecycleTransition",
    "s3:ObjectTransition:", "s3:ObjectRestore:", "s3:Replication:"};
// Nothing is stored with less redundancy, and ReplicationTime and Intelligent-Tiering are refused.
constexpr std::string_view kEventsWithoutCause[] = {
    "s3:ReducedRedundancyLostObject", "s3:IntelligentTiering", "s3:Replication:OperationNotTracked",
    "s3:Replication:OperationMissedThreshold", "s3:Replication:OperationReplicatedAfterThreshold"};

}  // namespace

std::string_view Rule::webhook() const {
  std::string_view name = arn;
  if (!name.starts_with("arn:") || std::count(name.begin(), name.end(), ':') < 5) return {};
  if (is_minio()) name = name.substr(0, name.rfind(':'));
  return name.substr(name.rfind(':') + 1);
}

bool Rule::matches(const shard::Event& event) const {
  // Amazon wants filters URL-encoded, and MinIO takes them as they are.
  const auto decoded = [](const std::string& text) {
    return percent_decode(text, /*plus_is_space=*/true).value_or(text);
  };
  const std::string& key = event.key;
  return (key.starts_with(prefix) || key.starts_with(decoded(prefix))) &&
         (key.ends_with(suffix) || key.ends_with(decoded(suffix))) && !name_of(event).empty();
}

std::string_view Rule::name_of(const shard::Event& event) const {
  const std::string_view amazon = event_name(event);
  if (!amazon.empty() && is_wanted(events, amazon)) return amazon;
  const std::string_view minio = minio_event_name(event);
  // A receiver that was written for Amazon takes each event of s3:Replication:* for a failure.
  const bool is_asked_for =
      is_minio() || !amazon.empty() ? is_wanted(events, minio) : contains(events, minio);
  return is_asked_for ? minio : std::string_view();
}

EventSupport support_of(std::string_view name) {
  const std::vector<std::string> wanted{std::string(name)};
  const auto is_named = [&](std::string_view each) { return is_wanted(wanted, each); };
  if (name.starts_with("s3:") && (std::ranges::any_of(kEventsThatHappen, is_named) ||
                                  std::ranges::any_of(kEventsWithoutCause, is_named))) {
    return EventSupport::kSupported;
  }
  // Reads leave no trace in the log, and a move to a tier is tried until it succeeds.
  return name.starts_with("s3:ObjectAccessed:") || name == "s3:ObjectTransition:Failed"
             ? EventSupport::kNeverSent
             : EventSupport::kUnknown;
}

bool needs_notices(std::string_view name) {
  const std::vector<std::string> wanted{std::string(name)};
  bool names_any = false;
  for (const std::string_view event : kEventsThatHappen) {
    if (!is_wanted(wanted, event)) continue;
    const auto is_of_kind = [&](std::string_view kind) { return event.starts_with(kind); };
    if (std::ranges::none_of(kLaterEvents, is_of_kind)) return false;
    names_any = true;
  }
  return names_any;
}

std::string encode_rules(const std::vector<Rule>& rules) {
  std::set<std::string_view> webhooks;
  std::string lines;
  for (const Rule& rule : rules) {
    webhooks.insert(rule.webhook());
    lines += fmt::format("\nkind={}&id={}&arn={}&prefix={}&suffix={}", rule.kind,
                         percent_encode(rule.id), percent_encode(rule.arn),
                         percent_encode(rule.prefix), percent_encode(rule.suffix));
    for (const std::string& event : rule.events)
      lines += "&event=" + percent_encode(event);
  }
  return fmt::format("{}{}", fmt::join(webhooks, " "), lines);
}

std::vector<Rule> decode_rules(std::string_view setting) {
  std::vector<Rule> out;
  for (setting = cut(setting, '\n').second; !setting.empty(); setting = cut(setting, '\n').second) {
    Rule& rule = out.emplace_back();
    for (const auto& [name, value] : parse_query(cut(setting, '\n').first).value_or(Parameters())) {
      if (name == "kind") rule.kind = value;
      if (name == "id") rule.id = value;
      if (name == "arn") rule.arn = value;
      if (name == "prefix") rule.prefix = value;
      if (name == "suffix") rule.suffix = value;
      if (name == "event") rule.events.push_back(value);
    }
  }
  return out;
}

}  // namespace drumlin::notify
