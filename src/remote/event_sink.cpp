// Sends the changes that a bucket's notification rules select to a webhook or broker.
//
// Delivery waits for a receiver that is down. A message that the receiver keeps refusing is set
// aside (undelivered.h), so that later ones get through.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "auth/principal.h"
#include "notify/record.h"
#include "notify/rules.h"
#include "notify/server_list.h"
#include "remote/delivery_loop.h"
#include "remote/named_servers.h"
#include "remote/undelivered.h"
#include "store/undelivered.h"

namespace drumlin::remote {
namespace {

constexpr size_t kBatchBytes = 512U << 10U;  // half of what Kafka and NATS take by default

boost::json::object message_of(const notify::Rule& rule, const notify::Source& source,
                               const feed::Change& change) {
  boost::json::object one = record(source, change, notify::KeyForm::kEncoded);
  const std::string_view name = rule.name_of(*change.event);
  one["s3"].as_object()["configurationId"] = rule.id;
  boost::json::object out;
  if (rule.is_minio()) {
    one["eventName"] = name;
    out["EventName"] = name;
    out["Key"] = observe::json_safe(source.bucket + "/" + change.event->key);
  } else {
    one["eventName"] = name.substr(name.find(':') + 1);
  }
  out["Records"].emplace_array().push_back(std::move(one));
  return out;
}

// The messages of a delivery, made a batch at a time.
class Messages {
 public:
  explicit Messages(const Work& work)
      : work_(work),
        rules_(notify::decode_rules(work.bucket->setting(shard::kNotificationItem))),
        source_{work.bucket->name,
                auth::canonical_user_id(work.bucket->owner, work.c.settings.root_access_key),
                work.c.settings.region} {}

  // Empty at the end.
  std::span<const notify::Message> next() {
    if (sent_ == batch_.size()) make_batch();
    return std::span(batch_).subspan(sent_);
  }
  void skip(size_t count) { sent_ += count; }
  // The number of changes before the next message.
  size_t done() const { return sent_ < places_.size() ? places_[sent_] : read_; }

 private:
  void make_batch() {
    const store::Delivery& delivery = work_.delivery;
    batch_.clear();
    places_.clear();
    sent_ = 0;
    const size_t limit = work_.c.runtime.buggify(
        "remote.small_event_batches", work_.to->publisher->batch_size(), size_t{1}, size_t{1});
    for (size_t bytes = 0;
         read_ < delivery.changes.size() && bytes < kBatchBytes && batch_.size() < limit; ++read_) {
      const feed::Change& change = delivery.changes[read_];
      const auto rule = std::ranges::find_if(rules_, [&](const notify::Rule& each) {
        return each.webhook() == work_.to->record.name && each.matches(*change.event);
      });
      if (rule == rules_.end()) continue;
      batch_.push_back({store::change_id(*work_.bucket, delivery, *change.event),
                        source_.bucket + "/" + change.event->key,
                        boost::json::serialize(message_of(*rule, source_, change))});
      places_.push_back(read_);
      bytes += batch_.back().key.size() + batch_.back().body.size();
    }
  }

  const Work& work_;
  const std::vector<notify::Rule> rules_;
  const notify::Source source_;
  std::vector<notify::Message> batch_;
  std::vector<size_t> places_;  // of their changes
  size_t sent_ = 0;
  size_t read_ = 0;
};

void report_gap(const Work& work) {
  missed_changes(work.c.observer.metrics).Increment(static_cast<double>(work.delivery.missed));
  work.c.observer.log.error(
      "webhook", "changes were removed before they were sent: raise changes.consumer_bytes",
      {{"bucket", work.bucket->name},
       {"webhook", work.to->record.name},
       {"changes", work.delivery.missed}});
}

// For a node that knows no other servers yet, or those that it knows may be out of date.
void recall_servers(const Work& work) {
  notify::ServerList* const servers = work.to->publisher->servers();
  if (servers == nullptr) return;
  if (!std::exchange(servers->recalled, true) || work.delivery.failures > 0)
    recall_named_servers(work.c, *work.to);
}

// The delivery does not wait for it. After a failure, the next one tries again.
void store_servers(const Work& work) {
  const notify::ServerList* const servers = work.to->publisher->servers();
  if (servers == nullptr || !servers->unstored) return;
  work.c.runtime.spawn("named servers", [&c = work.c, to = work.to] {
    if (!to->replaced.cancelled()) store_named_servers(c, *to).ignore();
  });
}

}  // namespace

Progress send_events(Work& work) {
  Context& c = work.c;
  const std::string& name = work.to->record.name;
  if (work.delivery.missed > 0) report_gap(work);
  recall_servers(work);
  Messages messages(work);
  uint32_t failures = work.delivery.failures;
  while (work.has_time() && !messages.next().empty()) {
    const std::span<const notify::Message> batch = messages.next();
    const auto [count, failure, resume] = work.to->publisher->publish(batch);
    store_servers(work);
    messages.skip(count);
    if (count > 0) failures = 0;
    if (work.to->version != 0) {
      size_t bytes = 0;
      for (const notify::Message& each : batch.first(count))
        bytes += each.body.size();
      c.count_sent(name, count, bytes);
    }
    if (resume)
      c.runtime.sleep_until(std::min(*resume, work.round_end), &work.to->replaced).ignore();
    if (failure.ok() || resume) continue;
    const bool gives_up = failure.is(Code::kRefused) && failures + 1 >= c.settings.attempts;
    c.observer.log.warn(
        "webhook",
        gives_up ? "a message is set aside: see `drumlin admin undelivered`"
                 : "a message will be sent again",
        {{"bucket", work.bucket->name}, {"webhook", name}, {"why", failure.message()}});
    if (!gives_up) return {messages.done(), failure};
    const shard::Event& event = *work.delivery.changes[messages.done()].event;
    const Status kept = set_aside(c, {work.bucket->name, name, event, batch[count], failure});
    if (!kept.ok()) return {messages.done(), kept};
    messages.skip(1);
    failures = 0;
  }
  return {messages.done()};
}

}  // namespace drumlin::remote
