#include "remote/undelivered.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "router/site_gate.h"
#include "shard/buckets/namespaces.h"
#include "store/undelivered.h"

namespace drumlin::remote {
namespace {

using store::kUndelivered;

Status resend(Context& c, const schema::UndeliveredMessage& entry) {
  if (!entry.group.empty()) {
    store::HandleUndelivered one{store::HandleUndelivered::Task::kResend, entry.bucket,
                                 std::string(shard::kGroupConsumer).append(entry.group)};
    one.id = entry.id;
    DRUMLIN_ASSIGN(const auto resent, c.ask(std::move(one)));
    if (resent.each.empty()) return {Code::kRefused, "the change is gone, or its bucket is"};
    return {};
  }
  const EntryPtr to =
      c.directory.receiver_of(std::string(shard::kWebhookConsumer).append(entry.webhook));
  if (!to || !entry.message) {
    return {Code::kRefused,
            "this node has no such webhook in notifications.webhooks, and there is no such broker"};
  }
  if (!c.may_send_to(*to)) {
    return {Code::kRefused,
            c.router.site().takes_writes()
                ? "the remote is paused: run `drumlin admin remote resume " + entry.webhook + "`"
                : "this site takes no writes now: see `drumlin admin site status`"};
  }
  const notify::Message message{entry.id, entry.bucket + "/" + entry.key,
                                boost::json::serialize(*entry.message)};
  return to->publisher->publish({&message, 1}).failure;
}

// A message must not leave a site that cannot delete it afterwards, and another node may have
// paused its remote just now.
Status prepare_resending(Context& c) {
  const store::Call call = c.call();
  DRUMLIN_TRY(router::SiteGate::Passage(c.router.site(), router::SiteUse::kWrite, call).begin());
  return c.directory.refresh();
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
  const schema::UndeliveredMessage entry{.id = refused.message.id,
                                         .bucket = refused.bucket,
                                         .webhook = refused.receiver,
                                         .key = refused.event.key,
                                         .time = refused.event.time,
                                         .error = refused.why.message(),
                                         .message = boost::json::parse(refused.message.body)};
  const Status stored = store::keep_undelivered(
      c.router, fmt::format("{}/{}/{}", refused.bucket, refused.receiver, refused.message.id),
      boost::json::serialize(to_json(entry)), c.call());
  if (!stored.ok()) return stored.with_context("a refused message cannot be set aside");
  undelivered_messages(c.observer.metrics).Increment();
  return {};
}

Result<schema::UndeliveredPage> handle_undelivered(Context& c, Remotes::Task task,
                                                   const std::string& bucket,
                                                   const std::string& after) {
  if (task == Remotes::Task::kResend) DRUMLIN_TRY(prepare_resending(c));
  const Instant end = c.runtime.clock().now() + store::kUndeliveredPageTime;
  const std::string prefix = bucket.empty() ? bucket : bucket + "/";
  auto page =
      c.ask(store::ListObjects{kUndelivered, prefix, {}, after, false, store::kUndeliveredPage});
  if (page.is(Code::kNotFound)) page = store::Listing();
  DRUMLIN_TRY(page.status());
  schema::UndeliveredPage out;
  size_t done = 0;
  while (done < page->items.size() && (done == 0 || c.runtime.clock().now() < end)) {
    const std::string key(page->items[done++].key);
    DRUMLIN_ASSIGN(const auto got,
                   c.ask(store::GetObject{kUndelivered, key, true, {}, shard::kMaxValueBytes}));
    auto entry = schema::parse<schema::UndeliveredMessage>(got.body.view());
    if (!entry.ok()) continue;  // it has expired meanwhile
    const Status sent = task == Remotes::Task::kResend ? resend(c, *entry) : Status();
    if (task == Remotes::Task::kResend) entry->delivered = sent.ok();
    if (!sent.ok()) entry->error = sent.message();
    if (task != Remotes::Task::kList && sent.ok()) {
      DRUMLIN_TRY(c.ask(store::DeleteObject{kUndelivered, key, {}}).status());
    }
    out.messages.push_back(std::move(*entry));
  }
  if (page->truncated || done < page->items.size()) out.next = page->items[done - 1].key;
  return out;
}

}  // namespace drumlin::remote
