// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketNotificationConfiguration.html
#include "s3/config/notification.h"
#include <algorithm>
#include <set>
#include "auth/policy/policy.h"
#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "notify/rules.h"
#include "s3/config/remotes.h"
#include "s3/protocol/operations.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxNotifications = 100;

Outcome<notify::Rule> with_filter(notify::Rule rule, const XmlElement& key) {
  for (const XmlElement& filter : key.children) {
    std::string_view name;
    std::string_view value;
    for (const XmlElement& each : filter.children)
      (each.name == "Name" ? name : value) = each.text;
    const bool of_prefix = http::iequals(name, "prefix");
    std::string& part = of_prefix ? rule.prefix : rule.suffix;
    if ((!of_prefix && !http::iequals(name, "suffix")) || !part.empty()) {
      return invalid_argument("A filter has at most one rule named prefix, and one named suffix",
                              "FilterRule.Name", name);
    }
    part = value;
  }
  return rule;
}

Outcome<notify::Rule> read_notification_rule(const XmlElement& element) {
  if (element.name == "EventBridgeConfiguration") return not_implemented("EventBridge");
  notify::Rule rule;
  for (const char* const kind : {"Queue", "Topic", "CloudFunction"}) {
    if (element.name == std::string(kind) + "Configuration") rule.kind = kind;
  }
  for (const XmlElement& child : element.children) {
    if (child.name == "Id") rule.id = child.text;
    if (child.name == rule.kind) rule.arn = trim(child.text);
    if (child.name == "Event") rule.events.push_back(child.text);
    if (child.name != "Filter") continue;
    for (const XmlElement& key : child.children) {
      DRUMLIN_S3_ASSIGN(rule, with_filter(rule, key));
    }
  }
  if (rule.arn.empty() || rule.events.empty()) return ErrorCode::kMalformedXml;
  if (rule.id.empty()) rule.id = hex(md5(notify::encode_rules({rule})));
  return rule;
}

bool is_sent(const std::string& event) {
  return notify::support_of(event) == notify::EventSupport::kSupported;
}

// Clients change one rule by sending all, so the events of `present` rules are not judged again.
bool is_present(const notify::Rule& rule, const std::vector<notify::Rule>& present) {
  return std::ranges::any_of(present, [&](const notify::Rule& each) {
    return each.arn == rule.arn && each.events == rule.events;
  });
}

// `mc event add` asks for s3:ObjectAccessed:* by default, so among others it only gets a warning.
Check check_events(const notify::Rule& rule, const std::vector<notify::Rule>& present) {
  if (is_present(rule, present)) return good();
  for (const std::string& event : rule.events) {
    if (notify::support_of(event) == notify::EventSupport::kUnknown)
      return invalid_argument("The event is not supported for notifications", "Event", event);
  }
  if (std::ranges::any_of(rule.events, is_sent)) return good();
  return invalid_argument(
      "The rule would never send a message: reads and failed moves to a tier cause no events. Use "
      "access logs for reads, and `drumlin admin tier list` for tiers",
      "Event", rule.events.front());
}

}  // namespace

Outcome<std::string> read_notification(const Context& context, const Request& request,
                                       std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "NotificationConfiguration"));
  if (root.children.size() > kMaxNotifications)
    return Error(ErrorCode::kInvalidArgument, "A bucket has at most 100 notification rules");
  const auto bucket = context.ask(store::GetBucket{request.target.bucket});
  if (!bucket.ok()) return bucket_error(bucket.status(), request.target.bucket);
  const auto present = notify::decode_rules(bucket->setting(shard::kNotificationItem));
  std::vector<std::string> known = context.settings.webhooks;
  std::vector<notify::Rule> rules;
  std::set<std::string> ids;
  for (const XmlElement& element : root.children) {
    DRUMLIN_S3_ASSIGN(notify::Rule rule, read_notification_rule(element));
    DRUMLIN_S3_TRY(check_events(rule, present));
    if (!contains(known, rule.webhook())) {
      DRUMLIN_S3_ASSIGN(const auto usable, usable_remotes(context, request));
      for (const shard::Remote& remote : usable) {
        if (remote.is_broker()) known.push_back(remote.name);
      }
    }
    if (!contains(known, rule.webhook())) {
      return invalid_argument(
          "The destination must be a webhook of the setting notifications.webhooks, or a broker "
          "of `drumlin admin remote add` that you may use, as "
          "arn:aws:sqs:::NAME or arn:minio:sqs::NAME:webhook",
          rule.kind, rule.arn);
    }
    if (!ids.insert(rule.id).second)
      return invalid_argument("Two rules have the same Id, or are equal", "Id", rule.id);
    rules.push_back(std::move(rule));
  }
  return notify::encode_rules(rules);
}

bool adds_rule_for_notices(std::string_view before, std::string_view after) {
  const auto present = notify::decode_rules(before);
  return std::ranges::any_of(notify::decode_rules(after), [&](const notify::Rule& rule) {
    return !is_present(rule, present) && std::ranges::any_of(rule.events, notify::needs_notices);
  });
}

void add_notification_warning(std::string_view kept, http::Headers& headers) {
  std::set<std::string> warnings;
  for (const notify::Rule& rule : notify::decode_rules(kept)) {
    for (const std::string& event : rule.events) {
      if (!is_sent(event))
        warnings.insert("the event " + auth::quoted_for_warning(event) + " is never sent");
    }
  }
  if (warnings.empty()) return;
  headers.append(auth::kWarningHeader,
                 auth::warning_header_value({warnings.begin(), warnings.end()}));
}

std::string show_notification(std::string_view kept) {
  XmlDocument document("NotificationConfiguration", kNamespace);
  for (const notify::Rule& rule : notify::decode_rules(kept)) {
    const XmlNode node = document.root().child(rule.kind + "Configuration");
    node.text("Id", rule.id);
    node.text(rule.kind, rule.arn);
    for (const std::string& event : rule.events)
      node.text("Event", event);
    if (rule.prefix.empty() && rule.suffix.empty()) continue;
    const XmlNode key = node.child("Filter").child("S3Key");
    for (const auto& [name, value] :
         {std::pair("prefix", rule.prefix), std::pair("suffix", rule.suffix)}) {
      if (value.empty()) continue;
      const XmlNode filter = key.child("FilterRule");
      filter.text("Name", name);
      filter.text("Value", value);
    }
  }
  return document.to_string();
}

}  // namespace drumlin::s3
