#include "s3/access_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>
#include <vector>

#include "auth/policy/context.h"
#include "auth/sigv2.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "http/date.h"
#include "s3/protocol/uri.h"
#include "s3/routes.h"

namespace drumlin::s3 {

// The fields that differ between the lines of one request.
struct LogLine {
  std::string operation;
  std::string_view key;
  std::string_view version_id;
  int status = 0;
  std::string_view error = {};
  bool is_request = false;  // false for a step of a request: no URI, bytes or client headers
};

namespace {

constexpr Duration kFlushInterval = 60s;        // from an object's first line until it is written
constexpr Duration kTargetCacheTtl = 5s;        // for a bucket's logging setting
constexpr size_t kMaxCachedTargets = 10'000;    // buckets
constexpr size_t kFullObject = 512 << 10;       // bytes
constexpr size_t kMaxBufferedBytes = 16 << 20;  // bytes, of all buckets
constexpr int kAttempts = 5;
constexpr Duration kRetryDelay = 5s;
constexpr Duration kAttemptTimeout = 10s;
constexpr std::string_view kEmptyField = "-";

// Formats the day and the time for the keys of log objects.
struct Timestamp {
  explicit Timestamp(WallTime time) : text(rfc3339(time)) {}
  std::string day() const { return text.substr(0, 10); }
  std::string time() const {
    return text.substr(11, 2) + "-" + text.substr(14, 2) + "-" + text.substr(17, 2);
  }
  std::string text;
};

// "[21/Dec/2026:19:35:42 +0000]" of "Mon, 21 Dec 2026 19:35:42 GMT".
std::string bracketed(WallTime time) {
  const std::string date = http::format_date(time);
  return fmt::format("[{}/{}/{}:{} +0000]", date.substr(5, 2), date.substr(8, 3),
                     date.substr(12, 4), date.substr(17, 8));
}

// Quotes a field. Percent-encodes non-ASCII bytes and those that could end the field or line.
std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  if (text.empty()) out += kEmptyField;
  for (const char c : text) {
    if (c >= ' ' && c <= '~' && c != '"') {
      out += c;
    } else {
      out += percent_encode({&c, 1});
    }
  }
  return out + '"';
}

// Readers of the log must not be able to reuse a presigned URL.
std::string without_secrets(std::string_view target) {
  static constexpr std::array<std::string_view, 3> kSecrets = {"X-Amz-Signature", "Signature",
                                                               "X-Amz-Security-Token"};
  auto [path, query] = cut(target, '?');
  std::string out(path);
  for (char mark = '?'; !query.empty(); mark = '&') {
    const auto [parameter, rest] = cut(query, '&');
    const std::string_view name = cut(parameter, '=').first;
    const bool secret = std::any_of(kSecrets.begin(), kSecrets.end(), [&](std::string_view each) {
      return http::iequals(name, each);
    });
    out.append(1, mark).append(secret ? name : parameter);
    if (secret) out += "=omitted";
    query = rest;
  }
  return out;
}

// Returns the last part of an operation's name in the log: "OBJECT" of "REST.GET.OBJECT".
std::string resource_of(Operation operation, const Target& target) {
  const Route& route = route_of(operation);
  if (route.setting_action != nullptr) return std::string(requested_setting(target).log_name);
  if (!route.log_name.empty()) return std::string(route.log_name);
  return target.key.empty() ? "BUCKET" : "OBJECT";
}

std::vector<LogLine> lines_of(const AccessLogEntry& entry, const Target& target) {
  const std::string method = route_of(entry.operation).copies() ? "COPY" : entry.head.method;
  std::vector<LogLine> out = {{"REST." + method + "." + resource_of(entry.operation, target),
                               entry.form_key.empty() ? target.key : entry.form_key,
                               target.query.get("versionId"), entry.status, entry.error,
                               /*is_request=*/true}};
  for (const DeletedKey& each : entry.deleted) {
    out.push_back({"BATCH.DELETE.OBJECT", each.key, each.version_id,
                   each.error ? info(*each.error).status : 204,
                   each.error ? info(*each.error).name : std::string_view()});
  }
  return out;
}

// The colon before a port stays.
std::string host_of(const http::Headers& headers) {
  std::string out;
  for (const char c : headers.get("Host"))
    out += c == ':' ? ":" : percent_encode({&c, 1});
  return out;
}

struct HowSigned {
  std::string_view version = kEmptyField;
  std::string_view by = kEmptyField;
};
HowSigned how_signed(const http::RequestHead& head, const Target& target) {
  if (const auto authorization = head.headers.find("Authorization"))
    return {auth::is_header_v2(*authorization) ? "SigV2" : "SigV4", "AuthHeader"};
  if (target.query.has("X-Amz-Signature")) return {"SigV4", "QueryString"};
  if (target.query.has("AWSAccessKeyId")) return {"SigV2", "QueryString"};
  return {};
}

std::string number(std::optional<uint64_t> value) {
  return value ? std::to_string(*value) : std::string(kEmptyField);
}

std::string requester_of(const AccessLogEntry& entry) {
  using Kind = auth::Principal::Kind;
  const bool known = entry.kind == Kind::kUser || entry.kind == Kind::kRoot;
  if (!known) return std::string(kEmptyField);
  const bool user = entry.kind == Kind::kUser;
  return auth::PolicyCaller{
      user ? auth::PolicyCaller::Kind::kUser : auth::PolicyCaller::Kind::kRoot,
      std::string(user ? entry.user : ""),
      {}}
      .arn();
}

// `target`: the bucket that is logged, and the query of the request.
std::string text_of(const LogLine& line, const AccessLogEntry& entry, const Target& target,
                    std::string_view owner, WallTime now) {
  const http::Headers& headers = entry.head.headers;
  const HowSigned how = how_signed(entry.head, target);
  const auto or_dash = [](std::string_view text) { return text.empty() ? kEmptyField : text; };
  std::string uri(kEmptyField);
  std::string exchange = "- - - - - -";
  if (line.is_request) {
    uri = in_quotes(fmt::format("{} {} HTTP/{}.{}", entry.head.method,
                                without_secrets(entry.head.target), entry.head.version / 10,
                                entry.head.version % 10));
    exchange = fmt::format("{} {} {} - {} {}",
                           number(entry.sent > 0 ? std::optional(entry.sent) : std::nullopt),
                           number(entry.object_size), to_ms(entry.took),
                           in_quotes(headers.get("Referer")), in_quotes(headers.get("User-Agent")));
  }
  return fmt::format("{} {} {} {} {} {} {} {} {} {} {} {} {} {} {} - {} {} - - -\n", owner,
                     target.bucket, bracketed(now), or_dash(entry.from), requester_of(entry),
                     entry.request_id, line.operation, or_dash(percent_encode(line.key)), uri,
                     line.status, or_dash(line.error), exchange,
                     or_dash(percent_encode(line.version_id)), entry.host_id, how.version, how.by,
                     or_dash(host_of(headers)));
}

}  // namespace

std::optional<uint64_t> object_size(Operation operation, const http::RequestHead& asked,
                                    const Response& answer) {
  switch (operation) {
    case Operation::kGetObject:
    case Operation::kHeadObject:
      if (const auto range = answer.headers.find("Content-Range")) {
        return parse_unsigned(range->substr(range->find('/') + 1));
      }
      return answer.status == 200 ? answer.content_length : std::nullopt;
    case Operation::kPutObject:
    case Operation::kUploadPart:
      if (const auto length = asked.headers.find("x-amz-decoded-content-length")) {
        return parse_unsigned(*length);
      }
      return asked.content_length;
    default:
      return std::nullopt;
  }
}

// The buffered lines, shared with the fibers that write them.
class AccessLog::Writer : public std::enable_shared_from_this<Writer> {
 public:
  Writer(Runtime& runtime, observe::Observer observer, store::Store& store, std::string root_key,
         std::string region, size_t full)
      : runtime_(runtime),
        observer_(observer),
        store_(store),
        root_key_(std::move(root_key)),
        region_(std::move(region)),
        full_(full),
        names_(runtime.random().stream("s3.log_names")) {}

  // The bucket and key of a log object, without the time and the unique suffix.
  struct Destination {
    uint64_t owner = 0;
    std::string bucket;
    std::string prefix;
    bool by_day = false;   // each day has a folder
    std::string day = {};  // of the requests; empty: the key has the time of writing

    bool operator<(const Destination& other) const {
      return std::tie(owner, bucket, prefix, by_day, day) <
             std::tie(other.owner, other.bucket, other.prefix, other.by_day, other.day);
    }
  };

  void add(const Destination& destination, std::string_view line) {
    if (bytes_ + line.size() > kMaxBufferedBytes) {
      ++lost_;
      return;
    }
    bytes_ += line.size();
    Buffer& buffer = buffers_[destination];
    if (buffer.lines.empty()) buffer.unique = fmt::format("{:016X}", names_.next());
    buffer.lines.append(line);
    if (buffer.lines.size() >= full_) {
      Buffer full = std::move(buffer);
      buffers_.erase(destination);
      runtime_.spawn("write an access log", [self = shared_from_this(), destination, full] {
        self->write(destination, full);
      });
    }
    if (flush_scheduled_ || buffers_.empty()) return;
    flush_scheduled_ = true;
    runtime_.spawn("gather access logs", [self = shared_from_this()] { self->write_later(); });
  }

  void flush(Instant deadline) {
    last_attempt_ = deadline;
    stopping_.cancel();
    write_all();
  }

 private:
  struct Buffer {
    std::string lines;
    std::string unique;
  };

  void write_later() {
    if (!runtime_.sleep_for(kFlushInterval, &stopping_).ok()) return;  // flush() writes it
    flush_scheduled_ = false;
    write_all();
  }

  void write_all() {
    const std::map<Destination, Buffer> all = std::exchange(buffers_, {});
    if (const size_t lost = std::exchange(lost_, 0); lost > 0) {
      observer_.log.warn("s3", "lines of access logs were dropped", {{"lines", lost}});
    }
    for (const auto& [destination, buffer] : all)
      write(destination, buffer);
  }

  std::string name_of(const Destination& destination, const Buffer& buffer) const {
    const Timestamp now(runtime_.clock().wall());
    const std::string day = destination.day.empty() ? now.day() : destination.day;
    std::string folder = destination.by_day ? day + "/" : std::string();
    std::replace(folder.begin(), folder.end(), '-', '/');
    return fmt::format("{}{}{}-{}-{}", destination.prefix, folder, day,
                       destination.day.empty() ? now.time() : "00-00-00", buffer.unique);
  }

  // Writes as the bucket's owner, and never into another owner's bucket of the same name.
  store::Call call_for(uint64_t owner) const {
    const auth::Principal who =
        owner == shard::kRootUser ? auth::Principal::root() : auth::Principal::of_user(owner, {});
    auto context = std::make_shared<auth::PolicyContext>(auth::policy_caller(who, root_key_));
    context->add_time(runtime_.clock().wall());
    context->add_endpoint(region_, {});
    return {std::min(after(runtime_.clock(), kAttemptTimeout), last_attempt_),
            {who, "s3:PutObject", {}, {owner, std::move(context)}}};
  }

  void write(const Destination& destination, const Buffer& buffer) {
    const std::string name = name_of(destination, buffer);
    Status status;
    for (int attempt = 0; attempt < kAttempts && runtime_.clock().now() < last_attempt_;
         ++attempt) {
      if (attempt > 0) runtime_.sleep_for(kRetryDelay, &stopping_).ignore();
      shard::ObjectAttributes attributes;
      attributes.etag = hex(as_view(md5(buffer.lines)));
      attributes.headers.emplace_back("Content-Type", "text/plain");
      status = store_
                   .ask(store::PutObject{destination.bucket,
                                         name,
                                         std::move(attributes),
                                         Blob(std::string(buffer.lines)),
                                         {}},
                        call_for(destination.owner))
                   .status();
      const bool final = status.ok() || status.is(Code::kNotFound) ||
                         status.is(Code::kPermissionDenied) || status.is(Code::kReadOnly);
      if (final) break;
    }
    bytes_ -= buffer.lines.size();
    if (status.ok()) return;
    observer_.log.warn("s3", "an access log was not written",
                       {{"bucket", destination.bucket}, {"why", status.message()}});
  }

  Runtime& runtime_;
  observe::Observer observer_;
  store::Store& store_;
  const std::string root_key_;
  const std::string region_;
  const size_t full_;
  Rng names_;
  std::map<Destination, Buffer> buffers_;
  bool flush_scheduled_ = false;  // a fiber will write all buffers
  Instant last_attempt_ = kNever;
  Cancellation stopping_;
  size_t bytes_ = 0;  // of buffers_, and of what is being written
  size_t lost_ = 0;
};

AccessLog::AccessLog(Runtime& runtime, observe::Observer observer, store::Store& store,
                     const Settings& settings)
    : runtime_(runtime),
      store_(store),
      root_key_(settings.access_key),
      region_(settings.region),
      writer_(std::make_shared<Writer>(runtime, observer, store, root_key_, region_,
                                       std::min<size_t>(kFullObject, settings.inline_bytes / 2))) {}

std::optional<LogTarget> AccessLog::target_of(std::string_view name) {
  if (name.empty()) return std::nullopt;
  const auto known = targets_.find(name);
  if (known != targets_.end() && known->second.until > runtime_.clock().now()) {
    return known->second.target;
  }
  const std::string bucket(name);
  const auto item = store_.ask(store::GetBucketItem{bucket, std::string(kLoggingItem)},
                               store::for_front(after(runtime_.clock(), 1s)));
  if (targets_.size() >= kMaxCachedTargets) targets_.clear();
  CachedTarget& cached = targets_[bucket];
  cached.until = after(runtime_.clock(), kTargetCacheTtl);
  cached.target = item.ok() ? LogTarget::decode(item->value) : std::nullopt;
  return cached.target;
}

void AccessLog::flush(Instant deadline) {
  writer_->flush(deadline);
}

// Runs for every request, so it avoids parsing.
void AccessLog::add(const AccessLogEntry& entry) {
  std::string_view path = entry.head.target;
  if (!path.empty()) path.remove_prefix(1);
  const std::string_view bucket = path.substr(0, path.find_first_of("/?"));
  // No name needs an escape, but a request with one is served all the same.
  const auto log = bucket.contains('%') ? target_of(percent_decode(bucket, false).value_or(""))
                                        : target_of(bucket);
  if (!log && !route_of(entry.operation).copies()) return;
  Outcome<Target> asked = parse_target(entry.head.target);
  if (!asked.ok()) return;
  if (log) add(*log, entry, *asked, lines_of(entry, *asked));
  if (!route_of(entry.operation).copies()) return;
  // A presigner may have moved the header into the query.
  constexpr std::string_view kSource = "x-amz-copy-source";
  std::string_view named = entry.head.headers.get(kSource);
  for (const auto& [name, value] : asked->query.items()) {
    if (named.empty() && http::iequals(name, kSource)) named = value;
  }
  const Outcome<Target> source = parse_copy_source(named);
  const auto log_of_source = source.ok() ? target_of(source->bucket) : std::nullopt;
  if (!log_of_source) return;
  const LogLine line{"REST.COPY." + resource_of(entry.operation, *asked) + "_GET", source->key,
                     source->query.get("versionId"), entry.status, entry.error};
  asked->bucket = source->bucket;
  add(*log_of_source, entry, *asked, {&line, 1});
}

void AccessLog::add(const LogTarget& log, const AccessLogEntry& entry, const Target& asked,
                    std::span<const LogLine> lines) {
  const auto agreed = store_.ask(store::GetTime{}, store::for_front(kNever));
  const WallTime now = agreed.ok() ? *agreed : runtime_.clock().wall();
  const std::string owner = auth::canonical_user_id(log.owner, root_key_);
  Writer::Destination destination{log.owner, log.bucket, log.prefix};
  if (log.names != LogTarget::Names::kSimple) {
    destination.prefix += fmt::format("{}/{}/{}/", owner, region_, asked.bucket);
    destination.by_day = true;
  }
  if (log.names == LogTarget::Names::kByEvent) destination.day = Timestamp(now).day();
  for (const LogLine& line : lines)
    writer_->add(destination, text_of(line, entry, asked, owner, now));
}

}  // namespace drumlin::s3
