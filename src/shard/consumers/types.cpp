#include "shard/consumers/types.h"
#include <algorithm>
#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/feed/rows.h"
#include "shard/read_value.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {

bool declares_consumers(std::string_view item) {
  return item == kNotificationItem || item.starts_with(kGroupConsumer) ||
         item.starts_with(kBackupConsumer);
}

std::vector<std::string> consumers_of(const BucketRecord& bucket) {
  std::vector<std::string> out;
  for (const auto& [item, value] : bucket.configuration) {
    if (item != kNotificationItem && declares_consumers(item)) out.push_back(item);
  }
  std::string_view webhooks = cut(bucket.setting(kNotificationItem), '\n').first;
  while (!webhooks.empty()) {
    const auto [name, rest] = cut(webhooks, ' ');
    out.push_back(std::string(kWebhookConsumer).append(name));
    webhooks = rest;
  }
  return out;
}

bool may_record(const BucketRecord& bucket) {
  return std::any_of(
      bucket.configuration.begin(), bucket.configuration.end(),
      [](const auto& item) { return item.first == kFeedItem || declares_consumers(item.first); });
}

GroupSettings GroupSettings::parse(std::string_view value) {
  const auto [attempts, keys] = cut(value, '/');
  return {std::string(keys), static_cast<uint32_t>(parse_unsigned(attempts).value_or(0))};
}

std::string GroupSettings::text() const {
  return (max_attempts == 0 ? "" : std::to_string(max_attempts)) + "/" + prefix;
}

Result<ConsumerList> read_consumers(const kv::View& view, const Keys& keys, uint64_t incarnation) {
  DRUMLIN_ASSIGN(auto list,
                 read_value<ConsumerList>(view, keys.consumers(incarnation), "consumers"));
  return std::move(list).value_or(ConsumerList());
}

Result<ReadConsumersReply> decode_read_consumers_reply(std::string_view bytes) {
  return decode_value<ReadConsumersReply>(bytes, "answer about consumers");
}

std::string encode_event(const Event& event) {
  return encode_value(event);
}

Result<Event> decode_event(std::string_view bytes) {
  return decode_value<Event>(bytes, "event");
}

}  // namespace drumlin::shard
