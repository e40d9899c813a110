#include "shard/consumers/types.h"
#include <algorithm>
#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/feed/rows.h"
#include "shard/read_value.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {

namespace {

// What the consumers begin with that the item lists. Empty: it is no such list.
std::string_view prefix_of_listed(std::string_view item) {
  if (item == kNotificationItem) return kWebhookConsumer;
  return item == kReplicationItem ? kReplicationConsumer : std::string_view();
}

}  // namespace

bool declares_consumers(std::string_view item) {
  return !prefix_of_listed(item).empty() || item.starts_with(kGroupConsumer) ||
         item.starts_with(kBackupConsumer);
}

std::vector<std::string> consumers_of(const BucketRecord& bucket) {
  std::vector<std::string> out;
  for (const auto& [item, value] : bucket.configuration) {
    if (prefix_of_listed(item).empty() && declares_consumers(item)) out.push_back(item);
  }
  for (const std::string_view item : {kNotificationItem, kReplicationItem}) {
    for (std::string_view names = cut(bucket.setting(item), '\n').first; !names.empty();)
      out.push_back(std::string(prefix_of_listed(item)).append(take_until(names, ' ')));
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
