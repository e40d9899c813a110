#include "remote/undelivered.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "base/text/utc.h"
#include "shard/buckets/namespaces.h"
#include "store/undelivered.h"

namespace drumlin::remote {
namespace {

using store::kUndelivered;

Status resend(Context& c, const boost::json::object& entry) {
  const auto text = [&](std::string_view name) {
    const auto* const value = entry.if_contains(name);
    return value != nullptr && value->is_string() ? std::string_view(value->get_string())
                                                  : std::string_view();
  };
  if (entry.contains("group")) {
    store::HandleUndelivered one{store::HandleUndelivered::Task::kResend,
                                 std::string(text("bucket")),
                                 std::string(shard::kGroupConsumer).append(text("group"))};
    one.id = text("id");
    DRUMLIN_ASSIGN(const auto resent, c.ask(std::move(one)));
    if (resent.each.empty()) return {Code::kRefused, "the change is gone, or its bucket is"};
    return {};
  }
  const EntryPtr to =
      c.directory.receiver_of(std::string(shard::kWebhookConsumer).append(text("webhook")));
  if (!to || !entry.contains("message")) {
    return {Code::kRefused,
            "this node has no such webhook in notifications.webhooks, and there is no such broker"};
  }
  const notify::Message message{std::string(text("id")),
                                fmt::format("{}/{}", text("bucket"), text("key")),
                                boost::json::serialize(entry.at("message"))};
  return to->publisher->publish({&message, 1}).failure;
}

}  // namespace

observe::Counter& undelivered_messages(observe::Metrics& metrics) {
  return metrics.counter("drumlin_webhook_undelivered_total",
                         "Messages that this node has set aside because a webhook refused them");
}

observe::Counter& missed_changes(observe::Metrics& metrics) {
  return metrics.counter("drumlin_webhook_missed_total",
                         "Changes that were removed for lack of space before a webhook got them");
}

Status set_aside(Context& c, const RefusedMessage& refused) {
  const boost::json::object entry{{"id", refused.message.id},
                                  {"bucket", refused.bucket},
                                  {"webhook", refused.receiver},
                                  {"key", observe::json_safe(refused.event.key)},
                                  {"time", rfc3339(refused.event.time)},
                                  {"error", refused.why.message()},
                                  {"message", boost::json::parse(refused.message.body)}};
  const Status stored = store::keep_undelivered(
      c.router, fmt::format("{}/{}/{}", refused.bucket, refused.receiver, refused.message.id),
      boost::json::serialize(entry), c.call());
  if (!stored.ok()) return stored.with_context("a refused message cannot be set aside");
  undelivered_messages(c.observer.metrics).Increment();
  return {};
}

Result<boost::json::object> handle_undelivered(Context& c, Remotes::Task task,
                                               const std::string& bucket,
                                               const std::string& after) {
  const Instant end = c.runtime.clock().now() + store::kUndeliveredPageTime;
  const std::string prefix = bucket.empty() ? bucket : bucket + "/";
  auto page =
      c.ask(store::ListObjects{kUndelivered, prefix, {}, after, false, store::kUndeliveredPage});
  if (page.is(Code::kNotFound)) page = store::Listing();
  DRUMLIN_TRY(page.status());
  boost::json::array messages;
  size_t done = 0;
  while (done < page->items.size() && (done == 0 || c.runtime.clock().now() < end)) {
    const std::string key(page->items[done++].key);
    DRUMLIN_ASSIGN(const auto got,
                   c.ask(store::GetObject{kUndelivered, key, true, {}, shard::kMaxValueBytes}));
    boost::json::error_code error;
    boost::json::value entry = boost::json::parse(got.body.view(), error);
    if (!entry.is_object()) continue;  // it has expired meanwhile
    const Status sent = task == Remotes::Task::kResend ? resend(c, entry.get_object()) : Status();
    if (task == Remotes::Task::kResend) entry.get_object()["delivered"] = sent.ok();
    if (!sent.ok()) entry.get_object()["error"] = sent.message();
    if (task != Remotes::Task::kList && sent.ok()) {
      DRUMLIN_TRY(c.ask(store::DeleteObject{kUndelivered, key, {}}).status());
    }
    entry.get_object().erase("event");  // of a group, in the encoding of the shards
    messages.push_back(std::move(entry));
  }
  boost::json::object out;
  out["messages"] = std::move(messages);
  if (page->truncated || done < page->items.size()) out["next"] = page->items[done - 1].key;
  return out;
}

}  // namespace drumlin::remote
