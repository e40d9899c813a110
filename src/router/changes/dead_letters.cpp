#include "router/changes/dead_letters.h"
#include <fmt/format.h>
#include <boost/json/serialize.hpp>
#include <memory>
#include <utility>
#include "auth/principal.h"
#include "base/hash/digest.h"
#include "schema/schema.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "store/undelivered.h"

namespace drumlin::router {
namespace {

using store::kUndelivered;
using Task = store::HandleUndelivered::Task;

store::Call as_cluster(Instant deadline) {
  return {deadline, {auth::Principal::root(), "drumlin:Notify"}};
}

std::string key_prefix(const shard::BucketRecord& bucket, const std::string& consumer) {
  return fmt::format("{}/{}/", bucket.name, consumer);
}

Result<store::UndeliveredChange> parse_entry(std::string_view text) {
  const boost::json::value stored = schema::parse_or_null(text);
  schema::UndeliveredMessage entry;
  const auto* const encoded =
      from_json(stored, entry).ok() ? stored.get_object().if_contains("event") : nullptr;
  std::string bytes;
  if (encoded == nullptr || !encoded->is_string() || !base64_decode(encoded->get_string(), bytes))
    return Status(Code::kCorrupt, "a change that was set aside cannot be read");
  DRUMLIN_ASSIGN(shard::Event event, shard::decode_event(bytes));
  feed::Change change{0, std::make_shared<const shard::Event>(std::move(event))};
  return store::UndeliveredChange{entry.id, std::move(change),
                                  static_cast<uint32_t>(entry.attempts.value_or(0)), entry.error};
}

}  // namespace

DeadLetters::DeadLetters(Runtime& runtime, observe::Observer observer, ShardClient& shards,
                         store::Store& store)
    : runtime_(runtime),
      observer_(observer),
      shards_(shards),
      store_(store),
      added_(observer.metrics.counter(
          "drumlin_consumer_undelivered_total",
          "Changes that this node has set aside because a group's workers failed at them")) {}

Status DeadLetters::add(const shard::BucketRecord& bucket, const store::Delivery& delivery,
                        const shard::Consumer& group, shard::Event event, Instant deadline) {
  const std::string id = store::change_id(bucket, delivery, event);
  const std::string name = group.name.substr(shard::kGroupConsumer.size());
  event.image.reset();
  event.prepared.clear();
  event.resent.reset();
  boost::json::value entry =
      to_json(schema::UndeliveredMessage{id, bucket.name, /*webhook=*/{}, name, event.key,
                                         event.time, group.attempts.of(event.serial), group.error});
  entry.as_object()["event"] = base64_encode(shard::encode_event(event));
  const Status kept = store::keep_undelivered(store_, key_prefix(bucket, group.name) + id,
                                              boost::json::serialize(entry), as_cluster(deadline));
  // The caller would take the store's own codes for news about `bucket`.
  if (!kept.ok())
    return {Code::kUnavailable, "a failed change cannot be set aside: " + kept.message()};
  added_.Increment();
  runtime_.probe("consumer.set_aside");
  observer_.log.warn("consumers", "a change is set aside: see `drumlin admin undelivered`",
                     {{"bucket", bucket.name}, {"group", name}, {"why", group.error}});
  return {};
}

Status DeadLetters::resend(const shard::BucketRecord& bucket, const std::string& consumer,
                           const shard::Event& event, Instant deadline) {
  const uint32_t shard =
      shard::shard_of(bucket.name, event.key, bucket.partitions, shards_.shards());
  const shard::ResendEvent command{bucket.name, bucket.incarnation, consumer, event};
  DRUMLIN_ASSIGN(const shard::Reply reply, shards_.write(shard, command_of(command), deadline));
  if (reply.code == Code::kNotFound)
    return {Code::kFailedPrecondition, "the bucket has no such consumer"};
  return reply.code == Code::kOk ? Status() : Status(reply.code, reply.message);
}

Result<store::UndeliveredChanges> DeadLetters::handle(const shard::BucketRecord& bucket,
                                                      const store::HandleUndelivered& request,
                                                      Instant deadline) {
  const Instant end = after(runtime_.clock(), store::kUndeliveredPageTime);
  const store::Call call = as_cluster(deadline);
  const std::string of_group = key_prefix(bucket, request.consumer);
  const std::string ids = store::change_id_prefix(bucket);
  store::UndeliveredChanges out{bucket, {}};
  // An earlier bucket of this name may have belonged to another user.
  if (!request.id.empty() && !request.id.starts_with(ids)) return out;
  store::ListObjects list;
  list.bucket = kUndelivered;
  list.prefix = of_group + (request.id.empty() ? ids : request.id);
  if (!request.after.empty()) list.after = of_group + request.after;
  list.limit = request.id.empty() ? store::kUndeliveredPage : 1;
  const auto page = store_.ask(list, call);
  if (page.is(Code::kNotFound)) return out;
  DRUMLIN_TRY(page.status());
  size_t done = 0;
  while (done < page->items.size() && (done == 0 || runtime_.clock().now() < end)) {
    const std::string key(page->items[done++].key);
    if (!request.id.empty() && key != list.prefix) break;
    DRUMLIN_ASSIGN(
        const auto got,
        store_.ask(store::GetObject{kUndelivered, key, true, {}, shard::kMaxValueBytes}, call));
    if (!got.found) continue;  // it has expired, or another request has handled it
    DRUMLIN_ASSIGN(auto entry, parse_entry(got.body.view()));
    if (request.task == Task::kResend)
      DRUMLIN_TRY(resend(bucket, request.consumer, *entry.change.event, deadline));
    if (request.task != Task::kList)
      DRUMLIN_TRY(store_.ask(store::DeleteObject{kUndelivered, key, {}}, call).status());
    out.each.push_back(std::move(entry));
  }
  if (request.id.empty() && (page->truncated || done < page->items.size()))
    out.next = page->items[done - 1].key.substr(of_group.size());
  return out;
}

}  // namespace drumlin::router
