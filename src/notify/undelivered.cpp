// Webhooks: the messages that were set aside (store/undelivered.h).
#include "store/undelivered.h"
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include "notify/webhooks.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::notify {

using store::kUndelivered;

Status Webhooks::set_aside(const std::string& key, const boost::json::object& entry) {
  const Status stored = store::keep_undelivered(store_, key, boost::json::serialize(entry), call());
  if (!stored.ok()) return stored.with_context("a refused message cannot be set aside");
  set_aside_.Increment();
  return {};
}

Status Webhooks::resend(const boost::json::object& entry) {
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
    DRUMLIN_ASSIGN(const auto resent, store_.ask(std::move(one), call()));
    if (resent.each.empty()) return {Code::kRefused, "the change is gone, or its bucket is"};
    return {};
  }
  const auto sender = senders_.find(text("webhook"));
  if (sender == senders_.end() || !entry.contains("message")) {
    return {Code::kRefused, "this node has no such webhook in notifications.webhooks"};
  }
  return sender->second.send(text("id"), boost::json::serialize(entry.at("message")));
}

Result<boost::json::object> Webhooks::undelivered(Task task, const std::string& bucket,
                                                  const std::string& after) {
  const Instant end = runtime_.clock().now() + store::kUndeliveredPageTime;
  const std::string prefix = bucket.empty() ? bucket : bucket + "/";
  auto page = store_.ask(
      store::ListObjects{kUndelivered, prefix, {}, after, false, store::kUndeliveredPage}, call());
  if (page.is(Code::kNotFound)) page = store::Listing();
  DRUMLIN_TRY(page.status());
  boost::json::array messages;
  size_t done = 0;
  while (done < page->items.size() && (done == 0 || runtime_.clock().now() < end)) {
    const std::string key(page->items[done++].key);
    DRUMLIN_ASSIGN(
        const auto got,
        store_.ask(store::GetObject{kUndelivered, key, true, {}, shard::kMaxValueBytes}, call()));
    boost::json::error_code error;
    boost::json::value entry = boost::json::parse(got.body.view(), error);
    if (!entry.is_object()) continue;  // it has expired meanwhile
    const Status sent = task == Task::kResend ? resend(entry.get_object()) : Status();
    if (task == Task::kResend) entry.get_object()["delivered"] = sent.ok();
    if (!sent.ok()) entry.get_object()["error"] = sent.message();
    if (task != Task::kList && sent.ok()) {
      DRUMLIN_TRY(store_.ask(store::DeleteObject{kUndelivered, key, {}}, call()).status());
    }
    entry.get_object().erase("event");  // of a group, in the encoding of the shards
    messages.push_back(std::move(entry));
  }
  boost::json::object out;
  out["messages"] = std::move(messages);
  if (page->truncated || done < page->items.size()) out["next"] = page->items[done - 1].key;
  return out;
}

}  // namespace drumlin::notify
