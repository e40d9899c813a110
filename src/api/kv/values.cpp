// GET, HEAD, PUT, PATCH and DELETE of one key.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "api/admin/users_json.h"
#include "api/answers.h"
#include "api/caller.h"
#include "api/kv/call.h"
#include "api/request_check.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "http/conditions.h"
#include "http/date.h"
#include "store/request_digest.h"

namespace drumlin::api {
namespace {

// The request headers that are stored with a value.
constexpr std::string_view kStoredHeaders[] = {"Content-Type", "Content-Encoding"};
constexpr std::string_view kDefaultType = "application/octet-stream";
// How often a write is tried if the key changes between the read and the write.
constexpr int kRounds = 16;
constexpr std::string_view kCreatedHeader = "X-Drumlin-Created";
constexpr std::string_view kTtlRange =
    "a duration such as 30s or 1h30m, or a number of milliseconds, from 1 to 3153600000000";
// At this interval a waiting GET checks for a shutdown, and its caller's credential.
constexpr Duration kWaitStep = 1s;

std::string etag_of(uint64_t version) {
  return "\"" + std::to_string(version) + "\"";
}

Status refuse_condition(const KvCall& call) {
  return call.refuse(
      412, "PreconditionFailed",
      call.exchange.head().headers.has(kIfCreatedHeader)
          ? "the key is absent, or not as X-Drumlin-If-Created or another condition demands"
          : "the key is not as If-Match, If-None-Match or If-Unmodified-Since demands");
}

Result<std::optional<uint64_t>> read_if_created(const KvCall& call) {
  const auto text = call.exchange.head().headers.find(kIfCreatedHeader);
  const auto out = text ? parse_unsigned(*text) : std::nullopt;
  if (!text || out.value_or(0) != 0) return out;
  return call.bad_request(
      "X-Drumlin-If-Created is the number that X-Drumlin-Created gave, without quotes");
}

bool has_created(const store::GotObject& got, std::optional<uint64_t> created) {
  return !created || (got.found && shard::created_of(got.object) == *created);
}

Status refuse_key(const KvCall& call) {
  return call.refuse(404, "NoSuchKey",
                     "the namespace \"" + call.name + "\" has no key \"" + call.key + "\"");
}

Response done_response(const KvCall& call, uint64_t version, bool with_etag, bool creates = false) {
  if (with_etag && call.note.wanted) call.note.details.version = std::to_string(version);
  http::ResponseHead head;
  head.status = 204;
  if (with_etag) head.headers.append("ETag", etag_of(version));
  if (creates) head.headers.append(kCreatedHeader, std::to_string(version));
  return {std::move(head)};
}

// The conditional headers of a write, as far as the key's shard can evaluate them.
struct WriteCondition {
  shard::Precondition when;
  // The shard cannot evaluate them: read the key, then write on condition of the version read.
  bool needs_read = false;
};

WriteCondition write_condition_of(const http::Headers& headers) {
  WriteCondition out;
  const bool match = headers.has("If-Match");
  if (headers.has("If-None-Match")) {
    out.when.absent =
        !match && http::entity_tags(headers, "If-None-Match") == std::vector<std::string>{"*"};
    out.needs_read = !out.when.absent;
    return out;
  }
  out.needs_read = !match && headers.has("If-Unmodified-Since");
  if (!match) return out;
  out.when.present = true;
  for (const std::string& tag : http::entity_tags(headers, "If-Match")) {
    if (tag == "*") {
      out.when.versions.clear();
      return out;
    }
    // Tags that are not versions, including weak ones, match nothing.
    if (const auto version = parse_unsigned(tag)) out.when.versions.push_back(*version);
  }
  out.needs_read = out.when.versions.empty();
  return out;
}

// Writes if all conditions hold for the current version. This is atomic although the shard compares
// only versions: if the key changes in between, it is read again.
template <typename Write>
Result<store::Written> read_then_write(const KvCall& call, Write write) {
  http::Headers conditions = call.exchange.head().headers;
  conditions.remove("If-Modified-Since");  // is for GET and HEAD
  const std::optional<uint64_t> created = write.terms.when.created;
  for (int round = 0; round < kRounds; ++round) {
    DRUMLIN_ASSIGN(const auto got, call.ask(store::GetObject{call.bucket, call.key}));
    const bool holds = got.found ? http::evaluate(conditions, std::to_string(got.version),
                                                  got.object.modified) == http::Condition::kHolds
                                 : !conditions.has("If-Match");
    if (!holds || !has_created(got, created))
      return store::Written{store::Written::Outcome::kConditionFailed, got.version};
    write.terms.when = {};
    write.terms.when.absent = !got.found;
    write.terms.when.present = got.found;
    if (got.found) write.terms.when.versions = {got.version};
    DRUMLIN_ASSIGN(const store::Written written, call.ask(write));
    if (written.outcome == store::Written::Outcome::kDone) return written;
  }
  return Status(Code::kExhausted, "others change this key all the time: try again later");
}

// Returns the digest of a request with an id. `content`: all that the write would store.
// `detail`: as in KvCall::bind_id().
Result<shard::RequestDigest> bind_write(const KvCall& call, std::string_view content,
                                        const shard::Precondition& when,
                                        std::string_view detail = {}) {
  const std::string_view id = call.request_id();
  if (id.empty()) return shard::RequestDigest();
  const std::string sender = "user " + std::to_string(call.who.user);
  const shard::RequestDigest out = store::digest_of(
      {sender, id, call.exchange.head().method, call.bucket, call.key, content}, when);
  DRUMLIN_TRY(call.bind_id(out, detail));
  return out;
}

template <typename Write>
Result<Response> run_write(const KvCall& call, Write write, std::string_view content,
                           std::string_view detail = {}) {
  const http::RequestHead& request = call.exchange.head();
  WriteCondition condition = write_condition_of(request.headers);
  DRUMLIN_ASSIGN(condition.when.created, read_if_created(call));
  if (condition.needs_read && !call.request_id().empty()) {
    return call.bad_request(
        "with x-drumlin-request-id a write can have If-Match with versions or \"*\", "
        "or If-None-Match: *, and no other condition");
  }
  write.terms.when = condition.when;
  DRUMLIN_ASSIGN(write.terms.request, bind_write(call, content, condition.when, detail));
  DRUMLIN_ASSIGN(const auto written,
                 condition.needs_read ? read_then_write(call, write) : call.ask(std::move(write)));
  if (written.outcome != store::Written::Outcome::kDone) return refuse_condition(call);
  constexpr bool kPuts = std::is_same_v<Write, store::PutObject>;
  return done_response(call, written.version, kPuts, kPuts && condition.when.absent);
}

// The query parameter "ttl" in milliseconds, 0 without it. nullopt if it is invalid.
std::optional<uint64_t> ttl_in(std::string_view target) {
  const auto text = parameter_of(target, "ttl");
  if (!text) return 0;
  const uint64_t out = parse_duration_ms(*text, 1).value_or(0);
  return out >= 1 && out <= kMaxTtlMs ? std::optional(out) : std::nullopt;
}

Status refuse_size(const KvCall& call) {
  return call.refuse(413, "ValueTooLarge", kValueTooLarge);
}

Result<Response> current_value(const KvCall& call) {
  const bool with_body = call.exchange.head().method == "GET";
  store::GetObject get{call.bucket, call.key, with_body, {}, kMaxValueBytes};
  DRUMLIN_ASSIGN(call.memory, call.take_memory(with_body ? get.max_body : 0));
  auto got = call.ask(get);
  if (got.ok() && with_body && got->body_left_out) {
    // Only a transaction can have written a value this large.
    call.memory.shrink(0);
    get.max_body = kMaxObjectBytes;
    DRUMLIN_ASSIGN(call.memory, call.take_memory(get.max_body));
    got = call.ask(get);
  }
  DRUMLIN_TRY(got.status());
  if (!got->found) return refuse_key(call);
  call.memory.shrink(got->body.size());
  const shard::ObjectRecord& value = got->object;
  const http::Headers& conditions = call.exchange.head().headers;
  const auto holds = http::evaluate(conditions, std::to_string(value.version), value.modified);
  if (holds == http::Condition::kFailed) return refuse_condition(call);
  http::ResponseHead head;
  head.headers.append("ETag", etag_of(value.version));
  head.headers.append("Last-Modified", http::format_date(value.modified));
  head.headers.append(kCreatedHeader, std::to_string(shard::created_of(value)));
  if (value.expires != WallTime()) {
    head.headers.append("X-Drumlin-Expires", rfc3339(value.expires));
  }
  head.headers.append("Cache-Control", "no-cache");  // caches must revalidate
  if (holds == http::Condition::kNotModified) {
    head.status = 304;
    return Response{std::move(head)};
  }
  for (const auto& [name, text] : value.attributes.headers)
    head.headers.append(name, text);
  if (!head.headers.has("Content-Type")) head.headers.append("Content-Type", kDefaultType);
  if (!with_body) head.content_length = value.size;
  return Response{.head = std::move(head), .blob = std::move(got->body)};
}

// Whether a GET would tell the client nothing new: 304, or 404 if it names no version that it has.
Result<bool> is_unchanged(const KvCall& call) {
  const http::Headers& conditions = call.exchange.head().headers;
  DRUMLIN_ASSIGN(const auto got, call.ask(store::GetObject{call.bucket, call.key}));
  if (!got.found) {
    return !conditions.has("If-None-Match") && !conditions.has("If-Modified-Since") &&
           !conditions.has("If-Match");
  }
  return http::evaluate(conditions, std::to_string(got.version), got.object.modified) ==
         http::Condition::kNotModified;
}

// Returns when the key has changed, at `until`, when the node stops, or when the caller's
// credential has ended.
Status await_change(KvCall& call, Instant until) {
  // This read also keeps callers without access from starting the namespace's change feed.
  DRUMLIN_ASSIGN(bool unchanged, is_unchanged(call));
  KeyWaiters::Waiter waiter(call.key_waiters, call.bucket, call.key);
  const Clock& clock = call.runtime.clock();
  while (unchanged && clock.now() < until && !call.exchange.stopping()) {
    const Status armed = waiter.arm();
    DRUMLIN_ASSIGN(unchanged, is_unchanged(call));
    if (!unchanged) break;
    DRUMLIN_TRY(armed);
    while (!waiter.wait(std::min(until, after(clock, kWaitStep)))) {
      if (clock.now() >= until || call.exchange.stopping()) return {};
      if (call.refresh_caller().is(Code::kNotFound)) return {};
    }
  }
  return {};
}

Result<Response> awaited_value(KvCall call, std::string_view wait) {
  const uint64_t ms = parse_duration_ms(wait, 1000).value_or(UINT64_MAX);
  if (ms > kMaxWaitMs)
    return call.bad_request("wait is a duration such as 30s, or a number of seconds, up to 60s");
  if (ms == 0) return current_value(call);
  DRUMLIN_TRY(await_change(call, after(call.runtime.clock(), std::chrono::milliseconds(ms))));
  DRUMLIN_TRY(translate_caller_error(call, call.refresh_caller()));
  return current_value(call);
}

}  // namespace

Result<Response> get_value(const KvCall& call) {
  const auto wait = parameter_of(call.exchange.head().target, "wait");
  return wait ? awaited_value(call, *wait) : current_value(call);
}

Result<Response> put_value(const KvCall& call) {
  const http::RequestHead& request = call.exchange.head();
  if (request.content_length.value_or(0) > kMaxValueBytes) return refuse_size(call);
  const auto ttl = ttl_in(request.target);
  if (!ttl) return call.bad_request("ttl is " + std::string(kTtlRange));
  // Before the client sends the value.
  DRUMLIN_TRY(call.ask(store::CheckBucket{call.bucket, call.key}).status());
  DRUMLIN_ASSIGN(call.memory, call.take_memory(request.content_length.value_or(kMaxValueBytes)));
  auto body = read_body(call.exchange, kMaxValueBytes);
  if (body.is(Code::kTooLarge)) return refuse_size(call);
  if (!body.ok()) return call.bad_request(body.status().message());
  store::PutObject put{call.bucket, call.key, {}, {}, {}};
  put.attributes.ttl_ms = *ttl;
  std::string content;
  for (const std::string_view name : kStoredHeaders) {
    const std::string_view value = request.headers.get(name);
    if (!value.empty()) put.attributes.headers.emplace_back(name, value);
    content.append(value).append("\n");
  }
  if (*ttl != 0) content.append(std::to_string(*ttl)).append("\n");
  if (request.headers.has(store::kRequestIdHeader)) content.append(*body);
  put.body = Blob(std::move(*body));
  // The content does not show whether a number is the time to live or begins the body. It cannot
  // change, since a retry may reach an earlier release.
  return run_write(call, std::move(put), content, *ttl != 0 ? "ttl" : "no ttl");
}

Result<Response> delete_value(const KvCall& call) {
  return run_write(call, store::DeleteObject{call.bucket, call.key, {}}, {});
}

Result<Response> change_ttl(const KvCall& call) {
  const http::RequestHead& request = call.exchange.head();
  const bool removes = parameter_of(request.target, "ttl") == "none";
  const uint64_t ttl = ttl_in(request.target).value_or(0);
  if (ttl == 0 && !removes)
    return call.bad_request("wanted: ?ttl=none, or ?ttl= with " + std::string(kTtlRange));
  DRUMLIN_ASSIGN(const std::optional<uint64_t> created, read_if_created(call));
  http::Headers conditions = request.headers;
  conditions.remove("If-Modified-Since");  // is for GET and HEAD
  std::string content = std::to_string(ttl);
  for (const std::string_view name : {"If-Match", "If-None-Match", "If-Unmodified-Since"}) {
    content += "\n";
    for (const std::string_view value : conditions.all(name))
      content.append(value).append(",");
  }
  if (created) content.append("\n").append(std::to_string(*created));
  DRUMLIN_ASSIGN(const shard::RequestDigest digest, bind_write(call, content, {}));
  // The holder of a lock gets the same answer whether the lock has expired or is another's now.
  const auto refuse_absent = created ? refuse_condition : refuse_key;
  for (int round = 0; round < kRounds; ++round) {
    DRUMLIN_ASSIGN(auto got, call.ask(store::GetObject{call.bucket, call.key}));
    const bool fails =
        got.found && (!has_created(got, created) ||
                      http::evaluate(conditions, std::to_string(got.version),
                                     got.object.modified) != http::Condition::kHolds);
    if (!digest && !got.found) return refuse_absent(call);
    if (!digest && fails) return refuse_condition(call);
    // With an id the refusal must come from the shard, which replays or stores the outcome.
    store::WriteTerms terms{{}, digest};
    terms.when.present = true;
    terms.when.absent = fails;
    terms.when.created = created;
    got.object.attributes.ttl_ms = ttl;
    DRUMLIN_ASSIGN(const auto written,
                   call.ask(store::ReplaceMetadata{call.bucket, call.key, got.object.attributes,
                                                   got.found ? got.version : 0, terms}));
    using Outcome = store::Written::Outcome;
    if (written.outcome == Outcome::kDone) return done_response(call, written.version, true);
    if (written.outcome == Outcome::kNothingToMatch) return refuse_absent(call);
    if (written.outcome == Outcome::kConditionFailed) return refuse_condition(call);
  }
  return Status(Code::kExhausted, "others change this key all the time: try again later");
}

}  // namespace drumlin::api
