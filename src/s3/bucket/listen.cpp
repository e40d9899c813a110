// ListenBucketNotification and ListenNotification, which MinIO's clients use for `mc watch`: an
// endless response with a line of JSON for each change after the request.
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "auth/principal.h"
#include "auth/session_token.h"
#include "base/blob.h"
#include "base/text/text.h"
#include "notify/record.h"
#include "runtime/fan_out.h"
#include "s3/access/caller.h"
#include "s3/protocol/operations.h"

namespace drumlin::s3 {
namespace {

namespace json = boost::json;

constexpr Duration kListenStep = 1s;
constexpr Duration kDefaultPing = 10s;
constexpr Duration kMaxPing = 60s;
// The answer to a caller with temporary credentials ends after this, and the client asks again.
constexpr Duration kTemporary = 60s;
constexpr int kMaxListenFailures = 30;  // steps that may fail in a row
constexpr size_t kMaxListenedBuckets = 256;

// REQUIRES: the caller's access has a context for policies.
class Listener final : public BodyStream {
 public:
  Listener(Context& context, const Request& request, std::vector<std::string> events, Duration ping)
      : runtime_(context.runtime),
        store_(context.store),
        timeout_(context.settings.request_timeout),
        access_(context.caller.access),
        authenticator_(context.authenticator),
        is_temporary_(!access_.who.credential || access_.who.credential->session),
        suffix_(request.target.query.get("suffix")),
        events_(std::move(events)),
        bucket_(request.target.bucket),
        prefix_(request.target.query.get("prefix")),
        settings_(context.settings),
        ping_(ping),
        begun_(runtime_.clock().now()),
        sent_(begun_) {}

  // Finds the first positions, and checks that the caller may listen.
  Status begin() { return read_changes().status(); }

  // Empty: nothing has happened.
  Result<Blob> next() override {
    if (is_temporary_ && runtime_.clock().now() - begun_ >= kTemporary)
      return Status(Code::kClosed, "the client must show its credentials again");
    auto read = read_as_present_caller();
    if (!read.ok()) {
      if (is_final(read.status()) || ++failures_ > kMaxListenFailures) return read.status();
      (void)runtime_.sleep_for(kListenStep / 4);
      return Blob();
    }
    failures_ = 0;
    std::string lines = std::exchange(lines_, "");
    // Without a bucket nothing has waited.
    if (*read == 0) (void)runtime_.sleep_for(kListenStep);
    const Instant now = runtime_.clock().now();
    if (lines.empty() && now - sent_ < ping_) return Blob();
    sent_ = now;
    return Blob(lines.empty() ? std::string("{\"Records\":[]}\n") : std::move(lines));
  }

 private:
  static bool is_final(const Status& status) {
    return status.is(Code::kNotFound) || status.is(Code::kPermissionDenied) ||
           status.is(Code::kInvalidArgument);
  }

  Result<std::vector<std::string>> buckets() {
    if (!bucket_.empty()) return std::vector{bucket_};
    auth::Access listing = access_;
    listing.action = "s3:ListAllMyBuckets";
    DRUMLIN_ASSIGN(const store::BucketListing page,
                   store_.ask(store::ListBuckets{"", "", kMaxListenedBuckets},
                              {after(runtime_.clock(), timeout_), listing}));
    if (page.truncated) {
      return Status(Code::kInvalidArgument, "You have more than " +
                                                std::to_string(kMaxListenedBuckets) +
                                                " buckets. Listen to one bucket at a time");
    }
    std::vector<std::string> out;
    for (const shard::BucketRecord& each : page.buckets)
      out.push_back(each.name);
    return out;
  }

  // Adds to `lines_`. Returns the number of buckets that were read.
  Result<size_t> read_changes() {
    DRUMLIN_ASSIGN(const std::vector<std::string> names, buckets());
    std::erase_if(positions_,
                  [&](const auto& each) { return std::ranges::count(names, each.first) == 0; });
    access_.action = "s3:ListenBucketNotification";
    const store::Call call{after(runtime_.clock(), kListenStep + timeout_), access_};
    auto answers = results_of(runtime_, "listen", names.size(), names.size(), [&](size_t i) {
      store::ReadChanges read{names[i], prefix_, std::nullopt};
      if (const auto found = positions_.find(names[i]); found != positions_.end()) {
        read.after = found->second;
        read.wait = kListenStep;
      }
      return store_.ask(std::move(read), call);
    });
    size_t read = 0;
    Status failed;
    for (size_t i = 0; i < names.size(); ++i) {
      if (answers[i].ok()) {
        ++read;
        add_lines(names[i], *answers[i]);
        positions_.insert_or_assign(names[i], std::move(answers[i]->position));
      } else if (bucket_.empty() && is_final(answers[i].status())) {
        positions_.erase(names[i]);
      } else {
        failed = answers[i].status();
      }
    }
    DRUMLIN_TRY(failed);
    return read;
  }

  void add_lines(const std::string& bucket, const store::Changes& changes) {
    if (changes.changes.empty()) return;
    const notify::Source source{
        bucket, auth::canonical_user_id(changes.owner, settings_.access_key), settings_.region};
    for (const feed::Change& change : changes.changes) {
      const std::string_view name = notify::event_name(*change.event);
      if (name.empty() || !notify::is_wanted(events_, name)) continue;
      if (!change.event->key.ends_with(suffix_)) continue;
      json::array records{notify::record(source, change, notify::KeyForm::kPlain)};
      lines_ += json::serialize(json::object{{"Records", std::move(records)}}) + "\n";
    }
  }

  Status confirm_caller() {
    auto now = authenticator_.confirm(access_.who, after(runtime_.clock(), timeout_));
    if (now.is(Code::kFailedPrecondition)) return {Code::kPermissionDenied, "the session expired"};
    DRUMLIN_ASSIGN(access_.who, std::move(now));
    // A policy may depend on the date, or on the caller's name.
    access_.in.context = std::make_shared<const auth::PolicyContext>(access_.in.context->renewed(
        auth::policy_caller(access_.who, settings_.access_key), authenticator_.now()));
    return {};
  }

  // Nothing must reach a caller who has lost access while waiting.
  Result<size_t> read_as_present_caller() {
    DRUMLIN_TRY(confirm_caller());
    DRUMLIN_ASSIGN(const size_t read, read_changes());
    if (!lines_.empty()) DRUMLIN_TRY(confirm_caller());
    return read;
  }

  Runtime& runtime_;
  store::Store& store_;
  const Duration timeout_;
  auth::Access access_;
  identity::Authenticator& authenticator_;
  const bool is_temporary_;  // or anonymous
  const std::string suffix_;
  const std::vector<std::string> events_;
  const std::string bucket_;  // empty: all
  const std::string prefix_;
  const Settings& settings_;
  const Duration ping_;
  const Instant begun_;
  Instant sent_;
  int failures_ = 0;
  std::map<std::string, feed::Position> positions_;
  std::string lines_;  // read, and not sent yet
};

}  // namespace

Outcome<Response> listen_notification(Context& context, const Request& request) {
  const Query& query = request.target.query;
  std::vector<std::string> events;
  for (const auto& [name, value] : query.items()) {
    if (name == "events") events.emplace_back(value);
  }
  Duration ping = kDefaultPing;
  if (const std::string_view text = query.get("ping"); !text.empty()) {
    const uint64_t seconds = parse_unsigned(text).value_or(0);
    if (seconds < 1 || seconds > uint64_t{kMaxPing / 1s}) {
      return invalid_argument("ping is a number of seconds, from 1 to 60", "ping", text);
    }
    ping = std::chrono::seconds(seconds);
  }
  auto listener = std::make_unique<Listener>(context, request, std::move(events), ping);
  const Status begun = listener->begin();
  if (!begun.ok()) return bucket_error(begun, request.target.bucket);
  Response response;
  response.headers.append("Content-Type", "text/event-stream");
  response.stream = std::move(listener);
  return response;
}

}  // namespace drumlin::s3
