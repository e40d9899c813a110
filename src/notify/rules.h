// The notification configuration of a bucket: which events go to which webhook.
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketNotificationConfiguration.html
#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "shard/feed/types.h"

namespace drumlin::notify {

struct Rule {
  std::string kind;  // as in the document: "Queue", "Topic" or "CloudFunction"
  std::string id;
  std::string arn;
  std::vector<std::string> events;
  std::string prefix;
  std::string suffix;
  bool operator==(const Rule&) const = default;

  // The name of the webhook: "arn:minio:sqs:REGION:NAME:webhook", or the last part of another ARN.
  // Empty: `arn` is no ARN.
  std::string_view webhook() const;
  // Receivers that were written for MinIO expect its form of the message.
  bool is_minio() const { return arn.starts_with("arn:minio:"); }
  bool matches(const shard::Event& event) const;
  // The name under which the rule asks for the event, whatever its key. Empty: it does not.
  std::string_view name_of(const shard::Event& event) const;
};

enum class EventSupport : unsigned char {
  kUnknown,
  kSupported,  // it is sent, or Amazon would not send it for such a bucket either
  kNeverSent,  // MinIO would send it
};
// `name` may end with "*".
EventSupport support_of(std::string_view name);
// Whether its events are sent, but none of them below the feature level shard::kNotices.
bool needs_notices(std::string_view name);

// For shard::kNotificationItem. Empty if there are no rules.
std::string encode_rules(const std::vector<Rule>& rules);
std::vector<Rule> decode_rules(std::string_view setting);

}  // namespace drumlin::notify
