#include "api/changes/consumers.h"
#include <fmt/format.h>
#include <algorithm>
#include "api/answers.h"
#include "api/bucket_query.h"
#include "api/caller.h"
#include "api/changes/change_json.h"
#include "api/changes/change_page.h"
#include "api/changes/change_values.h"
#include "base/codec.h"
#include "base/text/duration.h"
#include "feed/position.h"
#include "observe/log.h"

namespace drumlin::api {
namespace {

// A bare number counts seconds.
struct DurationParameter {
  std::string_view name;
  Duration fallback;
  Duration min;
  Duration max;
};
constexpr DurationParameter kLeaseParameter{"lease", 30s, 1s, 1h};
constexpr DurationParameter kWaitParameter{"wait", 0s, 0s, 60s};
constexpr DurationParameter kDelayParameter{"delay", 0s, 0s, 1h};
constexpr uint32_t kMaxGroupAttempts = 1000;
constexpr size_t kMaxErrorBytes = 1024;
// A waiting pull notices expired leases, and a shutdown of the node, within this time.
constexpr Duration kPullStep = 1s;
// After this long, a pull checks that its worker is still there to take the changes.
constexpr Duration kLongWait = 50ms;

std::string consumer_named(std::string_view group) {
  return std::string(shard::kGroupConsumer).append(group);
}

shard::GroupSettings settings_of(const shard::BucketRecord& bucket, const std::string& consumer) {
  return shard::GroupSettings::parse(bucket.setting(consumer));
}

Result<Duration> read_duration(const KvCall& call, const BucketQuery& query,
                               const DurationParameter& parameter) {
  const std::string text = query.text(parameter.name);
  if (text.empty()) return parameter.fallback;
  const auto min = static_cast<uint64_t>(to_ms(parameter.min));
  const auto max = static_cast<uint64_t>(to_ms(parameter.max));
  const auto ms = parse_duration_ms(text, 1000);
  if (ms && *ms >= min && *ms <= max) return Duration(std::chrono::milliseconds(*ms));
  return call.bad_request(
      fmt::format("{} is a duration from {} to {}, such as 30s; a bare number is seconds",
                  parameter.name, format_duration_ms(min), format_duration_ms(max)));
}

// The optional parts of each change in a response.
struct ChangeParts {
  bool before = false;
  bool values = false;
};

Result<ChangeParts> read_parts(const KvCall& call, const BucketQuery& query) {
  for (const auto& [name, value] : query.all()) {
    if ((name != "before" && name != "values") || value == "true" || value == "false") continue;
    return call.bad_request(name + " is true or false");
  }
  const ChangeParts out{query.text("before") == "true", query.text("values") == "true"};
  if (!out.values || shard::is_namespace(query.bucket())) return out;
  return call.bad_request(kValuesNeedNamespace);
}

Status translate_for_group(const KvCall& call, const BucketQuery& query, const Status& why) {
  if (why.is(Code::kFailedPrecondition)) {
    return call.refuse(404, "NoSuchGroup",
                       "there is no such group, or the receipt is of another one: PUT "
                       "/v1/consumers/GROUP creates a group");
  }
  return translate_for_bucket(call, query.bucket(), why, "consume the changes of");
}

template <typename T>
Result<typename T::Answer> ask_for_group(const KvCall& call, const BucketQuery& query, T request) {
  auto out = call.store.ask(std::move(request), query.store_call());
  DRUMLIN_TRY(translate_for_group(call, query, out.status()));
  return out;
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

Result<store::AckChanges> read_receipt(const KvCall& call, const BucketQuery& query) {
  store::AckChanges ack{query.bucket(), consumer_named(call.names[0]), 0, {}};
  const std::string bytes = feed::from_token(query.text("receipt")).value_or("");
  Reader in(bytes);
  ack.incarnation = in.u64();
  while (in.ok() && !in.done())
    ack.receipts.push_back({in.u32(), in.u64(), in.u64(), {in.u64(), in.u64()}});
  if (in.ok()) return ack;
  return call.refuse(400, "InvalidReceipt",
                     "wanted: receipt=R, from the last line of the answer to a pull");
}

// `if_late`: what has happened instead, if the lease was lost.
Result<Response> end_lease(const KvCall& call, const BucketQuery& query, store::AckChanges ack,
                           std::string_view if_late) {
  DRUMLIN_ASSIGN(const auto done, ask_for_group(call, query, std::move(ack)));
  if (!done.lost) return no_content();
  const std::string message =
      fmt::format("{}: pull with a longer lease, or extend it before it ends", if_late);
  return json_response({{"late", true}, {"message", message}});
}

// Leaves in `pulled` only the changes that the group wants.
Status add_deliveries(const KvCall& call, const std::string& consumer, ChangeParts parts,
                      store::Deliveries& pulled, ChangePage& page) {
  const shard::BucketRecord& bucket = pulled.bucket;
  const shard::GroupSettings group = settings_of(bucket, consumer);
  for (store::Delivery& delivery : pulled.each) {
    std::erase_if(delivery.changes,
                  [&](const feed::Change& change) { return !group.wants(*change.event); });
    if (parts.values)
      DRUMLIN_TRY(may_read_values(call, bucket.name, bucket.owner, delivery.changes));
  }
  for (const store::Delivery& delivery : pulled.each) {
    for (size_t i = 0; i < delivery.changes.size(); ++i) {
      const shard::Event& event = *delivery.changes[i].event;
      schema::Change one = describe_change(bucket.name, delivery.changes[i], parts.before);
      one.attempt = delivery.attempts.of(event.serial);
      one.resent = event.resent.has_value();
      if (parts.values) DRUMLIN_TRY(add_value(call, bucket.name, delivery.changes, i, one));
      DRUMLIN_TRY(page.add(to_json(one).as_object()));
    }
  }
  return {};
}

store::AckChanges ack_of(const KvCall& call, const BucketQuery& query,
                         const store::Deliveries& pulled) {
  store::AckChanges ack{
      query.bucket(), consumer_named(call.names[0]), pulled.bucket.incarnation, {}};
  for (const store::Delivery& delivery : pulled.each)
    ack.receipts.push_back(delivery.receipt);
  return ack;
}

// For leases whose worker gets no receipt. Unless it has seen a part of the page, this was no
// attempt. If this fails, the leases expire.
void give_back(const KvCall& call, const BucketQuery& query, store::Deliveries& pulled) {
  store::AckChanges ack = ack_of(call, query, pulled);
  for (size_t i = 0; i < ack.receipts.size(); ++i) {
    ack.receipts[i].through = {};
    ack.receipts[i].unused = !call.exchange.responded() && !pulled.each[i].attempts.ranges.empty();
  }
  if (!ack.receipts.empty()) (void)call.store.ask(std::move(ack), query.store_call());
  pulled.each.clear();
}

Result<Response> answer_pull(const KvCall& call, const BucketQuery& query, ChangeParts parts,
                             store::Deliveries& pulled) {
  const store::AckChanges ack = ack_of(call, query, pulled);
  ChangePage page(call.exchange);
  const Status added = add_deliveries(call, ack.consumer, parts, pulled, page);
  if (!added.ok()) {
    give_back(call, query, pulled);
    return added;
  }
  uint64_t missed = 0;
  for (const store::Delivery& delivery : pulled.each)
    missed += delivery.missed;
  boost::json::object last{{"receipt", receipt_text(ack)}};
  if (missed > 0) last["missed"] = missed;
  page.finish(last);
  return already_sent();
}

Result<schema::Change> describe_set_aside(const KvCall& call, const shard::BucketRecord& bucket,
                                          const store::UndeliveredChange& each, ChangeParts parts) {
  schema::Change out = describe_change(bucket.name, each.change, parts.before);
  out.id = each.id;
  out.attempts = each.attempts;
  out.error = each.error;
  if (parts.values) {
    DRUMLIN_TRY(may_read_values(call, bucket.name, bucket.owner, {&each.change, 1}));
    DRUMLIN_TRY(add_value(call, bucket.name, {&each.change, 1}, 0, out));
  }
  return out;
}

void add_consumers(const store::ConsumerListing& listing, bool for_root,
                   schema::ConsumerList& out) {
  for (const store::ConsumerState& each : listing.each) {
    const auto [kind, name] = cut(each.name, ':');
    const shard::GroupSettings group = settings_of(listing.bucket, each.name);
    schema::Consumer one{.kind = std::string(kind),
                         .name = std::string(name),
                         .prefix = group.prefix,
                         .lag = each.lag,
                         .lag_ms = to_ms(each.age),
                         .partitions = listing.bucket.partitions,
                         .leased = each.leased,
                         .max_attempts = group.max_attempts};
    shard::name_bucket(listing.bucket.name, one);
    // The errors of webhooks name addresses of the operator's network.
    const bool shown = for_root || each.name.starts_with(shard::kGroupConsumer);
    if (!each.error.empty()) one.error = shown ? each.error : "the last attempt has failed";
    out.consumers.push_back(std::move(one));
  }
}

}  // namespace

Status check_group(KvCall& call) {
  return check_name(call, call.names[0]);
}

Result<Response> list_consumers(const KvCall& call) {
  schema::ConsumerList out;
  constexpr auth::Action kOfAll = "admin:ManageEvents";
  if (cut(call.exchange.head().target, '?').second.empty() &&
      auth::authorize(call.as(kOfAll).access, {}).ok()) {
    DRUMLIN_ASSIGN(const auto found, call.ask(kOfAll, store::FindConsumed{}));
    for (const shard::BucketRecord& bucket : found.buckets) {
      const auto listing = call.ask(kOfAll, store::ListConsumers{bucket.name});
      if (listing.is(Code::kNotFound)) continue;
      DRUMLIN_TRY(listing.status());
      add_consumers(*listing, true, out);
    }
  } else {
    DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
    DRUMLIN_ASSIGN(const auto listing,
                   ask_for_group(call, query, store::ListConsumers{query.bucket()}));
    add_consumers(listing, call.who.is_root(), out);
  }
  return respond_with(out);
}

Result<Response> pull_group(const KvCall& original) {
  KvCall call = original;  // refresh_caller() updates it
  DRUMLIN_TRY(check_page_format(call));
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  DRUMLIN_ASSIGN(const auto limit, query.number("limit", shard::kMaxEvents, 1, shard::kMaxEvents));
  DRUMLIN_ASSIGN(const Duration wait, read_duration(call, query, kWaitParameter));
  DRUMLIN_ASSIGN(const Duration lease, read_duration(call, query, kLeaseParameter));
  DRUMLIN_ASSIGN(const ChangeParts parts, read_parts(call, query));
  const Instant deadline = after(call.runtime.clock(), wait);
  store::PullChanges request{query.bucket(), consumer_named(call.names[0]), limit, lease};
  for (;;) {
    request.wait = std::clamp(deadline - call.runtime.clock().now(), Duration(0), kPullStep);
    store::Call as = query.store_call();
    as.deadline += request.wait;
    auto pulled = call.store.ask(request, as);
    DRUMLIN_TRY(translate_for_group(call, query, pulled.status()));
    // Nothing must reach a caller who has lost access while waiting.
    const Status valid = wait > Duration(0) ? call.refresh_caller() : Status();
    const Instant now = call.runtime.clock().now();
    const bool waited = wait > Duration(0) && now - call.exchange.started() >= kLongWait;
    const bool gone = waited && call.exchange.client_gone();
    if (gone || !valid.ok()) give_back(call, query, *pulled);
    DRUMLIN_TRY(translate_caller_error(call, valid));
    if (gone || !pulled->each.empty() || now >= deadline || call.exchange.stopping())
      return answer_pull(call, query, parts, *pulled);
  }
}

Result<Response> ack_group(const KvCall& call) {
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  DRUMLIN_ASSIGN(store::AckChanges ack, read_receipt(call, query));
  return end_lease(
      call, query, std::move(ack),
      "the changes are acknowledged, but the lease had ended, so another worker may have "
      "processed them too, or they were set aside");
}

Result<Response> extend_lease(const KvCall& call) {
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  DRUMLIN_ASSIGN(const Duration lease, read_duration(call, query, kLeaseParameter));
  DRUMLIN_ASSIGN(store::AckChanges ack, read_receipt(call, query));
  DRUMLIN_ASSIGN(const auto done,
                 ask_for_group(call, query, store::ExtendLeases{std::move(ack), lease}));
  if (!done.lost) return no_content();
  return call.refuse(
      409, "LeaseLost",
      "the lease has ended, and another worker may have the changes: stop processing "
      "them, release the receipt, and pull again");
}

Result<Response> release_lease(const KvCall& call) {
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  DRUMLIN_ASSIGN(const Duration delay, read_duration(call, query, kDelayParameter));
  DRUMLIN_ASSIGN(store::AckChanges ack, read_receipt(call, query));
  const std::string error = query.text("error");
  if (error.size() > kMaxErrorBytes) return call.bad_request("an error has at most 1024 bytes");
  for (store::Receipt& receipt : ack.receipts) {
    receipt.through = {};
    receipt.hold = delay;
    receipt.error = error;
  }
  return end_lease(
      call, query, std::move(ack),
      "the lease had ended, so the changes may have been delivered again without the delay, "
      "or set aside");
}

Result<Response> change_consumer(const KvCall& call) {
  const bool exists = call.exchange.head().method == "PUT";
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  const std::string prefix = query.text("prefix");
  if (prefix.size() > kMaxKeyBytes) return call.bad_request("a prefix has at most 1024 bytes");
  DRUMLIN_ASSIGN(const auto max_attempts, query.number("max_attempts", 0, 1, kMaxGroupAttempts));
  const std::string value = exists ? shard::GroupSettings{prefix, max_attempts}.text() : "";
  DRUMLIN_TRY(ask_for_group(call, query,
                            store::Configure{query.bucket(), consumer_named(call.names[0]), value})
                  .status());
  return no_content();
}

Result<Response> handle_set_aside(const KvCall& call, SetAsideTask task) {
  constexpr size_t kMaxPageBytes = 4 << 20;  // reached only with values
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  DRUMLIN_ASSIGN(const ChangeParts parts, read_parts(call, query));
  const store::HandleUndelivered request{task, query.bucket(), consumer_named(call.names[0]),
                                         query.text("after"), query.text("id")};
  // An empty id must not select all changes.
  if (parameter_of(call.exchange.head().target, "id") &&
      (request.id.empty() || !request.after.empty())) {
    return call.bad_request("wanted: id=ID for one change, or after=NEXT for the next page");
  }
  DRUMLIN_ASSIGN(const auto page, ask_for_group(call, query, request));
  if (!request.id.empty() && page.each.empty()) {
    return call.refuse(404, "NoSuchChange",
                       "the group has no such change set aside: it was resent or discarded, or "
                       "is older than 14 days");
  }
  schema::SetAsidePage out{.next = page.next};
  uint64_t bytes = 0;
  for (const store::UndeliveredChange& each : page.each) {
    DRUMLIN_ASSIGN(auto one, describe_set_aside(call, page.bucket, each, parts));
    out.changes.push_back(std::move(one));
    if (parts.values) bytes += each.change.event->size;
    if (bytes < kMaxPageBytes) continue;
    out.next = each.id;
    break;
  }
  return respond_with(out);
}

}  // namespace drumlin::api
