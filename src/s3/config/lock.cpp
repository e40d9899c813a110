#include "s3/config/lock.h"

#include <fmt/format.h>

#include <charconv>
#include <cmath>

#include "auth/policy/values.h"
#include "base/text/utc.h"
#include "observe/log.h"
#include "s3/access/request_context.h"
#include "s3/body/body.h"
#include "s3/object/get.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

using Mode = shard::ObjectLock::Mode;

// Event holds are refused: to ignore one would leave an object without the protection that was
// asked for.
constexpr std::string_view kEventHoldPrefix = "x-amz-object-lock-event-hold";
constexpr std::string_view kGovernance = "GOVERNANCE";
constexpr std::string_view kCompliance = "COMPLIANCE";
constexpr uint64_t kMaxLockDocument = 64 << 10;
constexpr uint32_t kMaxDays = 36500;
constexpr uint32_t kMaxYears = 100;
constexpr double kLastSecond = 9e9;  // in March 2255, some years before WallTime ends

std::optional<Mode> mode_in(std::string_view text) {
  if (text == kGovernance) return Mode::kGovernance;
  if (text == kCompliance) return Mode::kCompliance;
  return std::nullopt;
}

// Validates the retention that a request asks for.
Outcome<WallTime> until_in(Context& context, std::string_view text) {
  const auto until = retention_date(text);
  if (!until && auth::policy_date(text) > kLastSecond) {
    return invalid_argument("The retain until date must be before the year 2255", kUntilHeader,
                            text);
  }
  if (!until) {
    return invalid_argument("The retain until date must be provided in ISO 8601 format",
                            kUntilHeader, text);
  }
  const auto now = context.ask(store::GetTime{});
  if (!now.ok()) return from_store(now.status());
  if (*until <= *now) {
    return invalid_argument("The retain until date must be in the future!", kUntilHeader, text);
  }
  return *until;
}

// Rounded up, so that a client that sends the date back does not ask for a shorter retention.
std::string time_text(WallTime time) {
  return rfc3339(WallTime(std::chrono::ceil<std::chrono::milliseconds>(time.time_since_epoch())));
}

Check must_have_lock(Context& context, const Request& request) {
  const auto bucket = context.ask(store::GetBucket{request.target.bucket});
  if (!bucket.ok()) return bucket_error(bucket.status(), request.target.bucket);
  if (!bucket->setting(shard::kObjectLockItem).empty()) return good();
  return Error(ErrorCode::kInvalidRequest, "Bucket is missing Object Lock Configuration");
}

Outcome<XmlElement> read_lock_document(Context& context, const Request& request,
                                       std::string_view root) {
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, plan_body(request, kMaxLockDocument, true));
  DRUMLIN_S3_ASSIGN(const auto memory, acquire_body_bytes(context, plan.size, context.deadline()));
  DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
  return read_xml(body.bytes, root);
}

// Returns the caller with the condition keys of the lock in the request's body. Callers::admit()
// could not authorize it for the object, because the body had not been read.
Outcome<Caller> admit_lock(const Context& context, const Target& target, bool of_hold,
                           const shard::ObjectLock& lock) {
  const auto now = context.ask(store::GetTime{});
  if (!now.ok()) return from_store(now.status());
  Caller out = context.caller;
  auto& keys = out.access.in.context;
  keys = of_hold ? with_value(keys, auth::PolicyKey::kLegalHold, lock.hold ? "ON" : "OFF")
                 : with_retention(keys, lock, *now);
  const auto may = context.store.ask(store::CheckBucket{target.bucket, target.key},
                                     {context.deadline(), out.access});
  if (!may.ok()) return bucket_error(may.status(), target.bucket);
  return out;
}

Outcome<Response> set_lock(const Context& before, const Request& request, bool of_hold,
                           const shard::ObjectLock& lock) {
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(const Caller caller, admit_lock(before, target, of_hold, lock));
  Context context = before.as(caller);
  DRUMLIN_S3_TRY(must_have_lock(context, request));
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  const auto written = context.ask(store::SetLock{target.bucket, target.key, version, of_hold, lock,
                                                  bypasses_governance(request.head.headers)});
  if (!written.ok()) return bucket_error(written.status(), target.bucket);
  if (written->outcome == store::Written::Outcome::kRetained) return locked_error();
  if (written->outcome != store::Written::Outcome::kDone) {
    const auto got =
        context.ask(store::GetObject{target.bucket, target.key, false, {}, 0, version});
    if (!got.ok()) return no_such_key(request, written->version);
    return got->found ? missing_before_read(request, written->version) : missing(request, *got);
  }
  Response response;
  add_version(request, written->named, response.headers);
  return response;
}

Outcome<shard::ObjectLock> lock_now(Context& context, const Request& request) {
  DRUMLIN_S3_TRY(must_have_lock(context, request));
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  const auto got = context.ask(
      store::GetObject{request.target.bucket, request.target.key, false, {}, 0, version});
  if (!got.ok()) return bucket_error(got.status(), request.target.bucket);
  if (!got->found) return missing(request, *got);
  return got->object.attributes.lock;
}

Outcome<bool> may_also(const Context& context, const Target& target, auth::Action action) {
  store::Call call = context.call();
  call.access.action = action;
  call.access.also.clear();
  const auto may = context.store.ask(store::CheckBucket{target.bucket, target.key}, call);
  if (may.ok() || may.is(Code::kPermissionDenied)) return may.ok();
  return bucket_error(may.status(), target.bucket);
}

Error no_lock() {
  return ErrorCode::kNoSuchObjectLockConfiguration;
}

Response lock_document(const XmlDocument& document) {
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.text = document.to_string();
  return response;
}

}  // namespace

std::string_view lock_mode_name(Mode mode) {
  return mode == Mode::kCompliance ? kCompliance : kGovernance;
}

std::optional<WallTime> retention_date(std::string_view text) {
  const auto seconds = auth::policy_date(text);
  if (!seconds || *seconds < 0 || *seconds > kLastSecond) return std::nullopt;
  // Rounded up to the milliseconds that are shown, ignoring floating-point error.
  constexpr double kErrorMs = 0.002;
  return WallTime(std::chrono::milliseconds(std::llround(std::ceil(*seconds * 1000 - kErrorMs))));
}

Outcome<shard::ObjectLock> lock_of(Context& context, const Request& request) {
  const http::Headers& headers = request.head.headers;
  const auto mode = headers.find(kModeHeader);
  const auto until = headers.find(kUntilHeader);
  const auto hold = headers.find(kHoldHeader);
  for (const http::Header& header : headers) {
    const bool of_event = http::iequals(
        std::string_view(header.name).substr(0, kEventHoldPrefix.size()), kEventHoldPrefix);
    if (of_event && header.value != "OFF") return header_not_implemented(header.name);
  }
  shard::ObjectLock out;
  if (mode.has_value() != until.has_value()) {
    return Error(ErrorCode::kInvalidRequest,
                 "x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be "
                 "supplied");
  }
  if (hold.has_value()) {
    if (*hold != "ON" && *hold != "OFF") {
      return invalid_argument("Legal Hold must be either of 'ON' or 'OFF'", kHoldHeader, *hold);
    }
    out.hold = *hold == "ON";
  }
  if (mode.has_value()) {
    const auto known = mode_in(*mode);
    if (!known) return invalid_argument("Unknown wormMode directive.", kModeHeader, *mode);
    out.mode = *known;
    DRUMLIN_S3_ASSIGN(out.until, until_in(context, *until));
  }
  if (out != shard::ObjectLock()) DRUMLIN_S3_TRY(must_have_lock(context, request));
  return out;
}

Check add_lock(const Context& context, const Target& target, const shard::ObjectLock& lock,
               http::Headers& headers) {
  if (lock.mode != Mode::kNone) {
    DRUMLIN_S3_ASSIGN(const bool may, may_also(context, target, "s3:GetObjectRetention"));
    if (may) {
      headers.append(kModeHeader, lock_mode_name(lock.mode));
      headers.append(kUntilHeader, time_text(lock.until));
    }
  }
  if (lock.hold || lock.hold_was_set) {
    DRUMLIN_S3_ASSIGN(const bool may, may_also(context, target, "s3:GetObjectLegalHold"));
    if (may) headers.append(kHoldHeader, lock.hold ? "ON" : "OFF");
  }
  return good();
}

bool bypasses_governance(const http::Headers& headers) {
  return http::iequals(headers.get(kBypassHeader), "true");
}

Error locked_error() {
  return {ErrorCode::kAccessDenied, "Access Denied because object protected by object lock."};
}

Outcome<std::string> read_lock_configuration(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "ObjectLockConfiguration"));
  std::string out;
  std::string rule;
  for (const XmlElement& child : root.children) {
    if (child.name == "ObjectLockEnabled" && child.text == "Enabled") out = child.text;
    if (child.name == "ObjectLockEnabled") continue;
    if (child.children.empty()) return malformed_xml("The Rule has no DefaultRetention.");
    std::string mode, unit, count;
    for (const XmlElement& field : child.children[0].children) {
      if (field.name == "Mode") {
        mode = field.text;
      } else if (unit.empty() && (field.name == "Days" || field.name == "Years")) {
        unit = field.name;
        count = field.text;
      } else if (field.name == "DefaultEventHold") {
        return not_implemented("The element " + field.name);
      } else {
        return ErrorCode::kMalformedXml;
      }
    }
    int64_t number = 0;
    const auto read = std::from_chars(count.data(), count.data() + count.size(), number);
    const bool whole = read.ec == std::errc() && read.ptr == count.data() + count.size();
    if (!mode_in(mode) || !whole) return ErrorCode::kMalformedXml;
    if (number <= 0) {
      return Error(ErrorCode::kInvalidArgument,
                   "Default retention period must be a positive integer value.");
    }
    if (number > (unit == "Days" ? kMaxDays : kMaxYears)) {
      return Error(ErrorCode::kInvalidArgument, "Default retention period is too large");
    }
    rule = fmt::format(" {} {} {}", mode, number, unit);
  }
  if (out.empty()) return ErrorCode::kMalformedXml;
  return out + rule;
}

std::string show_lock_configuration(std::string_view kept) {
  XmlDocument document("ObjectLockConfiguration", kNamespace);
  const XmlNode root = document.root();
  root.text("ObjectLockEnabled", "Enabled");
  const size_t mode = kept.find(' ');
  if (mode == std::string_view::npos) return document.to_string();
  const size_t count = kept.find(' ', mode + 1);
  const size_t unit = kept.find(' ', count + 1);
  const XmlNode rule = root.child("Rule").child("DefaultRetention");
  rule.text("Mode", kept.substr(mode + 1, count - mode - 1));
  rule.text(kept.substr(unit + 1), kept.substr(count + 1, unit - count - 1));
  return document.to_string();
}

Outcome<Response> put_object_retention(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const auto root, read_lock_document(context, request, "Retention"));
  shard::ObjectLock lock;
  std::optional<std::string> until;
  for (const XmlElement& child : root.children) {
    if (child.name == "Mode") {
      const auto mode = mode_in(child.text);
      if (!mode) return ErrorCode::kMalformedXml;
      lock.mode = *mode;
    } else if (child.name == "RetainUntilDate") {
      until = child.text;
    } else if (child.name.starts_with("EventHold") && child.text != "OFF") {
      return not_implemented("The element " + child.name);
    }
  }
  // An empty document removes the retention.
  if (until.has_value() != (lock.mode != Mode::kNone)) return ErrorCode::kMalformedXml;
  if (until) {
    DRUMLIN_S3_ASSIGN(lock.until, until_in(context, *until));
  }
  return set_lock(context, request, false, lock);
}

Outcome<Response> get_object_retention(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const shard::ObjectLock lock, lock_now(context, request));
  if (lock.mode == Mode::kNone) return no_lock();
  XmlDocument document("Retention", kNamespace);
  document.root().text("Mode", lock_mode_name(lock.mode));
  document.root().text("RetainUntilDate", time_text(lock.until));
  return lock_document(document);
}

Outcome<Response> put_object_legal_hold(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const auto root, read_lock_document(context, request, "LegalHold"));
  if (root.children.empty()) return malformed_xml("Status is missing.");
  const std::string& status = root.children[0].text;
  if (status != "ON" && status != "OFF") return ErrorCode::kMalformedXml;
  return set_lock(context, request, true, {Mode::kNone, {}, status == "ON"});
}

Outcome<Response> get_object_legal_hold(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const shard::ObjectLock lock, lock_now(context, request));
  if (!lock.hold && !lock.hold_was_set) return no_lock();
  XmlDocument document("LegalHold", kNamespace);
  document.root().text("Status", lock.hold ? "ON" : "OFF");
  return lock_document(document);
}

}  // namespace drumlin::s3
