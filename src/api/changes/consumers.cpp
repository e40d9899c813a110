#include "api/changes/consumers.h"
#include <algorithm>
#include "api/admin/users_json.h"
#include "api/answers.h"
#include "api/bucket_query.h"
#include "api/changes/change_json.h"
#include "base/codec.h"
#include "feed/position.h"
#include "observe/log.h"

namespace drumlin::api {
namespace {

constexpr uint32_t kDefaultLeaseSeconds = 30;
constexpr uint32_t kMaxLeaseSeconds = 3600;
constexpr uint32_t kMaxWaitSeconds = 60;
// A waiting pull notices expired leases, and a shutdown of the node, within this time.
constexpr Duration kPullStep = 1s;

std::string consumer_named(std::string_view group) {
  return std::string(shard::kGroupConsumer).append(group);
}

std::string_view prefix_of(const shard::BucketRecord& bucket, const std::string& consumer) {
  return cut(bucket.setting(consumer), '/').second;
}

void refuse_consumer(const KvCall& call, const BucketQuery& query, const Status& why) {
  if (why.is(Code::kFailedPrecondition)) {
    return answer_error(call.exchange, 404, "NoSuchGroup",
                        "there is no such group, or the receipt is of another one: PUT "
                        "/v1/consumers/GROUP creates a group");
  }
  refuse_for_bucket(call, query.bucket(), why, "consume the changes of");
}

std::string receipt_text(const store::AckChanges& ack) {
  std::string bytes;
  Writer out(bytes);
  out.u64(ack.incarnation);
  for (const store::Receipt& each : ack.receipts) {
    out.u32(each.partition);
    for (const uint64_t number : {each.id, each.lease, each.through.index, each.through.serial})
      out.u64(number);
  }
  return feed::to_token(std::move(bytes));
}

bool read_receipt(std::string_view text, store::AckChanges& ack) {
  const std::string bytes = feed::from_token(text).value_or("");
  Reader in(bytes);
  ack.incarnation = in.u64();
  while (in.ok() && !in.done())
    ack.receipts.push_back({in.u32(), in.u64(), in.u64(), {in.u64(), in.u64()}});
  return in.ok();
}

void add_consumers(const store::ConsumerListing& listing, bool for_root, boost::json::array& out) {
  const std::string_view bucket = listing.bucket.name;
  const bool is_namespace = shard::is_namespace(bucket);
  for (const store::ConsumerState& each : listing.each) {
    const auto [kind, name] = cut(each.name, ':');
    boost::json::object one{{is_namespace ? "namespace" : "bucket",
                             is_namespace ? shard::namespace_of_bucket(bucket) : bucket},
                            {"kind", kind},
                            {"name", name},
                            {"prefix", observe::json_safe(prefix_of(listing.bucket, each.name))},
                            {"lag", each.lag},
                            {"lag_ms", to_ms(each.age)},
                            {"partitions", listing.bucket.partitions},
                            {"leased", each.leased}};
    // Errors name addresses of the operator's network.
    if (!each.error.empty())
      one["error"] = for_root ? observe::json_safe(each.error) : "the last attempt has failed";
    out.push_back(std::move(one));
  }
}

void declare_group(const KvCall& call, bool exists) {
  const auto query = BucketQuery::of(call);
  if (!query) return;
  const std::string prefix = query->text("prefix");
  if (prefix.size() > kMaxKeyBytes)
    return answer_error(call.exchange, 400, "BadRequest", "a prefix has at most 1024 bytes");
  const auto done = call.store.ask(
      store::Configure{query->bucket(), consumer_named(call.names[0]), exists ? "/" + prefix : ""},
      query->store_call());
  if (!done.ok()) return refuse_consumer(call, *query, done.status());
  answer(call.exchange, 204, kJson, "");
}

}  // namespace

bool check_group(KvCall& call) {
  return check_name(call, call.names[0]);
}

void list_consumers(const KvCall& call) {
  boost::json::array out;
  constexpr auth::Action kOfAll = "admin:ManageEvents";
  if (cut(call.exchange.head().target, '?').second.empty() &&
      auth::authorize(call.as(kOfAll).access, {}).ok()) {
    const auto found = call.ask(kOfAll, store::FindConsumed{});
    if (!found.ok()) return answer_failure(call.exchange, found.status());
    for (const shard::BucketRecord& bucket : found->buckets) {
      const auto listing = call.ask(kOfAll, store::ListConsumers{bucket.name});
      if (listing.is(Code::kNotFound)) continue;
      if (!listing.ok()) return answer_failure(call.exchange, listing.status());
      add_consumers(*listing, true, out);
    }
  } else {
    const auto query = BucketQuery::of(call);
    if (!query) return;
    const auto listing = call.store.ask(store::ListConsumers{query->bucket()}, query->store_call());
    if (!listing.ok()) return refuse_consumer(call, *query, listing.status());
    add_consumers(*listing, call.who.is_root(), out);
  }
  answer(call.exchange, 200, kJson, line(boost::json::object{{"consumers", std::move(out)}}));
}

void put_consumer(const KvCall& call) {
  declare_group(call, /*exists=*/true);
}

void delete_consumer(const KvCall& call) {
  declare_group(call, /*exists=*/false);
}

void pull_group(const KvCall& call) {
  const auto query = BucketQuery::of(call);
  const auto limit =
      query ? query->number("limit", shard::kMaxEvents, 1, shard::kMaxEvents) : std::nullopt;
  const auto wait = limit ? query->number("wait", 0, 0, kMaxWaitSeconds) : std::nullopt;
  const auto lease =
      wait ? query->number("lease", kDefaultLeaseSeconds, 1, kMaxLeaseSeconds) : std::nullopt;
  if (!lease) return;
  const bool before = query->text("before") == "true";
  if (!before && parameter_of(call.exchange.head().target, "before").value_or("false") != "false")
    return answer_error(call.exchange, 400, "BadRequest", "before is true or false");
  const Instant deadline = after(call.runtime.clock(), std::chrono::seconds(*wait));
  store::PullChanges request{query->bucket(), consumer_named(call.names[0]), *limit,
                             std::chrono::seconds(*lease)};
  for (;;) {
    request.wait = std::clamp(deadline - call.runtime.clock().now(), Duration(0), kPullStep);
    store::Call as = query->store_call();
    as.deadline += request.wait;
    const auto pulled = call.store.ask(request, as);
    if (!pulled.ok()) return refuse_consumer(call, *query, pulled.status());
    if (pulled->each.empty() && call.runtime.clock().now() < deadline && !call.exchange.stopping())
      continue;
    const std::string_view prefix = prefix_of(pulled->bucket, request.consumer);
    store::AckChanges ack{{}, {}, pulled->bucket.incarnation, {}};
    std::string lines;
    uint64_t missed = 0;
    for (const store::Delivery& delivery : pulled->each) {
      ack.receipts.push_back(delivery.receipt);
      missed += delivery.missed;
      for (const feed::Change& change : delivery.changes) {
        if (change.event->key.starts_with(prefix))
          lines += line(change_json(request.bucket, change, before));
      }
    }
    boost::json::object last{{"receipt", receipt_text(ack)}};
    if (missed > 0) last["missed"] = missed;
    return answer(call.exchange, 200, "application/jsonl", lines + line(last));
  }
}

void ack_group(const KvCall& call) {
  const auto query = BucketQuery::of(call);
  if (!query) return;
  store::AckChanges ack{query->bucket(), consumer_named(call.names[0]), 0, {}};
  if (!read_receipt(query->text("receipt"), ack)) {
    return answer_error(call.exchange, 400, "InvalidReceipt",
                        "wanted: receipt=R, from the last line of the answer to a pull");
  }
  const auto done = call.store.ask(std::move(ack), query->store_call());
  if (!done.ok()) return refuse_consumer(call, *query, done.status());
  answer(call.exchange, 204, kJson, "");
}

}  // namespace drumlin::api
