#include "notify/webhooks.h"
#include <fmt/format.h>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include "auth/principal.h"
#include "base/text/utc.h"
#include "notify/record.h"
#include "runtime/fan_out.h"
#include "store/undelivered.h"

namespace drumlin::notify {
namespace {

constexpr Duration kDiscoverEvery = 1s;
constexpr Duration kPullWait = 1s;
constexpr Duration kStoreTime = 10s;
// No attempt begins later than this after a pull, so that the last one ends within the lease.
constexpr Duration kRoundTime = 3s;
constexpr Duration kWebhookLease = kPullWait + kRoundTime + Sender::kTimeout + 1s;
constexpr uint32_t kMaxDoublings = 6;

boost::json::object message_of(const Rule& rule, const Source& source, const feed::Change& change) {
  boost::json::object one = record(source, change, KeyForm::kEncoded);
  const std::string_view name = event_name(*change.event);
  one["s3"].as_object()["configurationId"] = rule.id;
  boost::json::object out;
  if (rule.is_minio()) {
    out["EventName"] = name;
    out["Key"] = observe::json_safe(source.bucket + "/" + change.event->key);
  } else {
    one["eventName"] = name.substr(name.find(':') + 1);
  }
  out["Records"].emplace_array().push_back(std::move(one));
  return out;
}

}  // namespace

// What the deliveries of one pull share.
struct Webhooks::Round {
  const shard::BucketRecord& bucket;
  const std::string& webhook;
  std::vector<Rule> rules;
  Source source;
  Instant end;
};

Webhooks::Webhooks(Runtime& runtime, observe::Observer observer, store::Store& store,
                   WebhookSettings settings)
    : runtime_(runtime),
      observer_(observer),
      store_(store),
      settings_(std::move(settings)),
      set_aside_(observer.metrics.counter(
          "drumlin_webhook_undelivered_total",
          "Messages that this node has set aside because a webhook refused them")),
      lost_(observer.metrics.counter(
          "drumlin_webhook_missed_total",
          "Changes that were removed for lack of space before a webhook got them")) {
  for (const Target& target : settings_.targets)
    senders_.try_emplace(target.name, runtime, observer.metrics, target, settings_.tls,
                         settings_.private_networks);
}

store::Call Webhooks::call(Duration wait) const {
  return {after(runtime_.clock(), kStoreTime + wait), {auth::Principal::root(), "drumlin:Notify"}};
}

void Webhooks::start() {
  if (!senders_.empty()) runtime_.spawn("webhooks", [this] { discover(); });
}

void Webhooks::stop() {
  stopping_.cancel();
  for (auto& [name, sender] : senders_)
    sender.stop();
}

void Webhooks::discover() {
  while (runtime_.sleep_for(kDiscoverEvery, &stopping_).ok()) {
    const auto found = store_.ask(store::FindConsumed{}, call());
    if (!found.ok()) continue;
    wanted_.clear();
    for (const shard::BucketRecord& bucket : found->buckets) {
      for (const Rule& rule : decode_rules(bucket.setting(shard::kNotificationItem))) {
        const std::pair work{bucket.name, std::string(rule.webhook())};
        wanted_.insert(work);
        if (!senders_.contains(work.second) || !served_.insert(work).second) continue;
        runtime_.spawn("webhook", [this, work] {
          serve(work.first, work.second);
          served_.erase(work);
        });
      }
    }
  }
}

// Returns after any failure of the store: discover() starts it again.
void Webhooks::serve(const std::string& bucket, const std::string& webhook) {
  const std::string consumer = std::string(shard::kWebhookConsumer) + webhook;
  const store::PullChanges pull{bucket,        consumer,  shard::kMaxEvents,
                                kWebhookLease, kPullWait, true};
  while (!stopping_.cancelled() && wanted_.contains({bucket, webhook})) {
    const Instant end = after(runtime_.clock(), kPullWait + kRoundTime);
    const auto pulled = store_.ask(pull, call(kPullWait));
    if (!pulled.ok()) return;
    if (pulled->each.empty()) continue;
    const shard::BucketRecord& record = pulled->bucket;
    const Round round{record,
                      webhook,
                      decode_rules(record.setting(shard::kNotificationItem)),
                      {bucket, auth::canonical_user_id(record.owner, settings_.root_access_key),
                       settings_.region},
                      end};
    fan_out(runtime_, "webhook delivery", pulled->each.size(), pulled->each.size(), [&](size_t i) {
      store::AckChanges ack{
          bucket, consumer, record.incarnation, {deliver(round, pulled->each[i])}};
      // If this fails, the messages are sent again when the lease has expired.
      (void)store_.ask(std::move(ack), call());
    });
  }
}

store::Receipt Webhooks::deliver(const Round& round, const store::Delivery& delivery) {
  if (delivery.missed > 0) {
    lost_.Increment(static_cast<double>(delivery.missed));
    observer_.log.error(
        "webhook", "changes were removed before they were sent: raise changes.consumer_bytes",
        {{"bucket", round.bucket.name}, {"webhook", round.webhook}, {"changes", delivery.missed}});
  }
  store::Receipt receipt = delivery.receipt;
  uint32_t failures = delivery.failures;
  for (const feed::Change& change : delivery.changes) {
    const bool in_time = runtime_.clock().now() < round.end && !stopping_.cancelled();
    const Status sent = in_time ? send(round, delivery, change, failures) : Status();
    if (in_time && sent.ok()) {
      failures = 0;
      continue;
    }
    receipt.through = {change.index, change.event->serial - 1};
    if (!sent.ok()) {
      receipt.error = sent.message();
      receipt.hold = settings_.first_retry * (1 << std::min(failures, kMaxDoublings));
    }
    break;
  }
  return receipt;
}

// OK also if no rule wants the change, or if it was set aside.
Status Webhooks::send(const Round& round, const store::Delivery& delivery,
                      const feed::Change& change, uint32_t failures) {
  const auto rule = std::ranges::find_if(round.rules, [&](const Rule& each) {
    return each.webhook() == round.webhook && each.matches(*change.event);
  });
  if (rule == round.rules.end()) return {};
  const std::string id =
      store::change_id(round.bucket, delivery.receipt.partition, change.event->serial);
  const boost::json::object message = message_of(*rule, round.source, change);
  Status sent = senders_.at(round.webhook).send(id, boost::json::serialize(message));
  if (sent.ok()) return sent;
  const bool gives_up = sent.is(Code::kRefused) && failures + 1 >= settings_.attempts;
  observer_.log.warn(
      "webhook",
      gives_up ? "a message is set aside: see `drumlin admin undelivered`"
               : "a message will be sent again",
      {{"bucket", round.bucket.name}, {"webhook", round.webhook}, {"why", sent.message()}});
  if (!gives_up) return sent;
  return set_aside(fmt::format("{}/{}/{}", round.bucket.name, round.webhook, id),
                   {{"id", id},
                    {"bucket", round.bucket.name},
                    {"webhook", round.webhook},
                    {"key", observe::json_safe(change.event->key)},
                    {"time", rfc3339(change.event->time)},
                    {"error", sent.message()},
                    {"message", message}});
}

}  // namespace drumlin::notify
