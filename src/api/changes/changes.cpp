#include "api/changes/changes.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <string>
#include <utility>
#include <vector>

#include "api/answers.h"
#include "api/bucket_query.h"
#include "api/caller.h"
#include "api/changes/change_json.h"
#include "api/changes/change_page.h"
#include "api/changes/change_values.h"
#include "api/changes/watch_stream.h"
#include "base/search.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "feed/position.h"
#include "observe/log.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

constexpr size_t kMaxChanges = 1000;
constexpr uint64_t kChangeValueBytes = 4 << 20;  // a page ends once its values have this many
// At this interval a stream checks for a shutdown, and whether the caller may still read.
constexpr Duration kStep = 1s;
constexpr Duration kHeartbeat = 10s;
constexpr int kMaxFailedSteps = 30;  // steps that may fail in a row
constexpr int kValueRetries = 5;     // in a stream; each can take the time of a request
constexpr std::string_view kSharedParameters =
    "known: bucket=B or namespace=N, prefix=P, kinds=written,deleted,described,tagged,acl,locked,"
    "version-deleted, after=CURSOR, before=true and values=true";

// What a client asks to follow.
struct Subscription {
  store::ReadChanges read;
  std::vector<shard::Event::What> kinds;  // empty: all
  bool before = false;
  bool values = false;
  Duration wait{};
};

bool read_kinds(std::string_view text, std::vector<shard::Event::What>& out) {
  while (!text.empty()) {
    const auto [first, rest] = cut(text, ',');
    const auto kind = kind_named(trim(first));
    if (!kind) return false;
    out.push_back(*kind);
    text = rest;
  }
  return true;
}

Status read_cursor(const KvCall& call, std::string_view text, Subscription& out) {
  out.read.after = feed::parse_position(text);
  if (out.read.after) return {};
  return call.refuse(400, "InvalidCursor",
                     "that is no cursor: send what an earlier answer gave, or none to begin now");
}

Result<Subscription> parse_subscription(const KvCall& call, bool pulls) {
  const std::string known = std::string(kSharedParameters) +
                            (pulls ? ", limit=N (1 to 1000) and wait=DURATION (up to 60s)" : "");
  const auto query = parse_query(cut(call.exchange.head().target, '?').second);
  if (!query) {
    return call.bad_request(
        "the query has a \"%\" without two hexadecimal digits: write %25 for it");
  }
  Subscription out;
  out.read.limit = kMaxChanges;
  bool named = false;
  for (const auto& [name, value] : *query) {
    const uint64_t number = parse_unsigned(value).value_or(UINT64_MAX);
    const uint64_t ms = parse_duration_ms(value, 1000).value_or(UINT64_MAX);
    if (name == "bucket" || name == "namespace") {
      if (named || value.empty()) return call.bad_request("wanted: one bucket=B or namespace=N");
      named = true;
      out.read.bucket = name == "bucket" ? value : shard::bucket_of_namespace(value);
    } else if (name == "prefix") {
      out.read.prefix = value;
    } else if (name == "after") {
      DRUMLIN_TRY(read_cursor(call, value, out));
    } else if (name == "format") {
      DRUMLIN_TRY(check_page_format(call));
    } else if (name == "kinds") {
      if (!read_kinds(value, out.kinds)) return call.bad_request(known);
    } else if (name == "before" && (value == "true" || value == "false")) {
      out.before = value == "true";
    } else if (name == "values" && (value == "true" || value == "false")) {
      out.values = value == "true";
    } else if (pulls && name == "limit" && number >= 1 && number <= kMaxChanges) {
      out.read.limit = number;
    } else if (pulls && name == "wait" && ms <= kMaxWaitMs) {
      out.wait = std::chrono::milliseconds(ms);
    } else {
      return call.bad_request(known);
    }
  }
  if (!named) return call.bad_request("wanted: bucket=B or namespace=N. " + known);
  if (out.values && !shard::is_namespace(out.read.bucket))
    return call.bad_request(kValuesNeedNamespace);
  if (out.values) out.read.max_object_bytes = kChangeValueBytes;
  return out;
}

Result<store::Changes> read_changes(const KvCall& call, store::ReadChanges read) {
  store::Call as = call.on(read.bucket);
  as.deadline = as.deadline + read.wait;
  return call.store.ask(std::move(read), as);
}

Result<store::Changes> next(Watchers::Member& watcher, const Subscription& subscription,
                            Duration wait) {
  store::ReadChanges read = subscription.read;
  read.wait = wait;
  return watcher.next(std::move(read));
}

Status translate_for_feed(const KvCall& call, const Subscription& subscription, const Status& why) {
  return translate_for_bucket(call, subscription.read.bucket, why, "follow the changes of");
}

bool wanted(const Subscription& subscription, const feed::Change& change) {
  return subscription.kinds.empty() || contains(subscription.kinds, change.event->what);
}

bool is_transient(const Status& failure) {
  return !failure.is(Code::kNotFound) && !failure.is(Code::kPermissionDenied);
}

// Calls `send(change, json)` for the changes that the subscription wants, until it fails. The read
// of a value is repeated up to `retries` times.
template <typename Send>
Status send_changes(const KvCall& call, const Subscription& subscription, store::Changes& page,
                    int retries, Send send) {
  const std::string& bucket = subscription.read.bucket;
  std::erase_if(page.changes,
                [&](const feed::Change& change) { return !wanted(subscription, change); });
  if (subscription.values) DRUMLIN_TRY(may_read_values(call, bucket, page.owner, page.changes));
  for (size_t i = 0; i < page.changes.size(); ++i) {
    schema::Change line = describe_change(bucket, page.changes[i], subscription.before);
    for (int failures = 0; subscription.values; ++failures) {
      Status added = add_value(call, bucket, page.changes, i, line);
      if (added.ok()) break;
      if (!is_transient(added) || failures == retries || call.exchange.stopping()) return added;
      (void)call.runtime.sleep_for(kStep / 4);
    }
    DRUMLIN_TRY(send(page.changes[i], to_json(line).as_object()));
  }
  return {};
}

// Responds when a change matches the subscription, or the wait is over.
Result<Response> pull(KvCall& call, Watchers::Member& watcher, Subscription subscription) {
  const Instant deadline = after(call.runtime.clock(), subscription.wait);
  ChangePage page(call.exchange);
  for (;;) {
    const Instant now = call.runtime.clock().now();
    const Duration left = std::max(deadline - now, Duration(0));
    auto changes = next(watcher, subscription, std::min(left, kStep));
    DRUMLIN_TRY(translate_for_feed(call, subscription, changes.status()));
    if (subscription.wait > Duration(0))
      DRUMLIN_TRY(translate_caller_error(call, call.refresh_caller()));
    const bool began = !subscription.read.after.has_value();
    subscription.read.after = changes->position;
    const auto add = [&](const feed::Change&, const json::object& line) { return page.add(line); };
    DRUMLIN_TRY(send_changes(call, subscription, *changes, /*retries=*/0, add));
    const bool waits = changes->changes.empty() && !changes->gap && left > Duration(0) &&
                       !call.exchange.stopping() && !began;
    if (waits) continue;
    json::object last{{"next", feed::to_text(changes->position)}};
    if (changes->gap) last["missed"] = true;
    page.finish(last);
    return already_sent();
  }
}

// Adds the page's changes to the stream, which is flushed whenever it has buffered many bytes.
Status stream_changes(const KvCall& call, const Subscription& subscription, store::Changes& page,
                      WatchStream& stream) {
  size_t buffered = 0;
  if (page.gap) stream.add("missed", "{\"missed\":true}");
  // It flushes before an event, since the last one of a page is sent together with the cursor.
  return send_changes(call, subscription, page, kValueRetries,
                      [&](const feed::Change& change, const json::object& line) {
                        if (buffered >= kMaxBufferedChangeBytes) {
                          if (!stream.flush()) return Status(Code::kClosed, "the client is gone");
                          buffered = 0;
                        }
                        const std::string text = json::serialize(line);
                        buffered += text.size();
                        stream.add(kind_name(change.event->what), text);
                        return Status();
                      });
}

Response end_stream(WatchStream& stream, const Status& why, const feed::Position& cursor) {
  const json::object end{{"error", error_code_of(why.code()).name},
                         {"message", observe::json_safe(why.message())}};
  stream.add("end", json::serialize(end));
  stream.add_cursor(feed::to_text(cursor));
  if (stream.flush()) stream.finish();
  return already_sent();
}

Result<Response> watch(KvCall& call, Watchers::Member& watcher, Subscription subscription) {
  const std::string_view last_seen = call.exchange.head().headers.get("Last-Event-ID");
  if (!last_seen.empty()) DRUMLIN_TRY(read_cursor(call, last_seen, subscription));
  auto answer = next(watcher, subscription, Duration(0));
  DRUMLIN_TRY(translate_for_feed(call, subscription, answer.status()));
  DRUMLIN_ASSIGN(const auto stream, WatchStream::open(call));
  if (stream == nullptr) return already_sent();
  std::optional<feed::Position>& cursor = subscription.read.after;
  if (!cursor) cursor = answer->position;
  Instant sent = call.runtime.clock().now() - kHeartbeat;
  int failures = 0;
  for (;;) {
    const Instant now = call.runtime.clock().now();
    if (answer.ok()) {
      failures = 0;
      // A part of the page may have been sent, so repeating it here would send changes twice.
      const Status streamed = stream_changes(call, subscription, *answer, *stream);
      if (!streamed.ok()) return end_stream(*stream, streamed, *cursor);
      cursor = answer->position;
      if (answer->gap || !answer->changes.empty() || now - sent >= kHeartbeat) {
        stream->add_cursor(feed::to_text(*cursor));
        sent = now;
      }
    } else {
      if (!is_transient(answer.status()) || ++failures > kMaxFailedSteps)
        return end_stream(*stream, answer.status(), *cursor);
      (void)call.runtime.sleep_for(kStep / 4);
    }
    if (!stream->flush()) return already_sent();  // the client is gone
    if (call.exchange.stopping()) break;
    Status valid = call.refresh_caller();
    if (valid.ok()) answer = next(watcher, subscription, kStep);
    // Nothing must reach a caller who has lost access while waiting.
    if (valid.ok() && answer.ok() && !answer->changes.empty()) valid = call.refresh_caller();
    if (!is_transient(valid))
      return end_stream(*stream, {Code::kPermissionDenied, "your key is no longer valid"}, *cursor);
    if (!valid.ok()) answer = valid;  // the changes are read again once the caller can be checked
  }
  stream->finish();
  return already_sent();
}

// `call` is a copy, since refresh_caller() updates it.
Result<Response> follow_changes(KvCall call, bool pulls) {
  DRUMLIN_ASSIGN(Subscription subscription, parse_subscription(call, pulls));
  Watchers::Member watcher(
      call.watchers, subscription.read.bucket,
      [&call](store::ReadChanges read) { return read_changes(call, std::move(read)); });
  // The client counts as a watcher until it has its response.
  call.send((pulls ? pull : watch)(call, watcher, std::move(subscription)));
  return already_sent();
}

}  // namespace

Result<Response> get_changes(const KvCall& call) {
  return follow_changes(call, /*pulls=*/true);
}

Result<Response> watch_changes(const KvCall& call) {
  return follow_changes(call, /*pulls=*/false);
}

}  // namespace drumlin::api
