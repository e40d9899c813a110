#include "s3/object/tiers.h"

#include <fmt/format.h>

#include "base/search.h"
#include "base/text/text.h"
#include "http/date.h"
#include "s3/body/body.h"
#include "s3/object/get.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

using LocalCopy = store::GotObject::LocalCopy;

constexpr uint64_t kMaxRestoreDocument = 16U << 10U;
constexpr uint64_t kMaxRestoreDays = 36'500;

// The speeds of retrieval are accepted, since there is only one.
Outcome<uint32_t> days_of_restore(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, plan_body(request, kMaxRestoreDocument, true));
  DRUMLIN_S3_ASSIGN(const auto memory, acquire_body_bytes(context, plan.size, context.deadline()));
  DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(body.bytes, "RestoreRequest"));
  if (!root.get("Type").empty() || find_named(root.children, "SelectParameters") != nullptr ||
      find_named(root.children, "OutputLocation") != nullptr) {
    return not_implemented("A restore with a query or an output location");
  }
  const uint64_t days = parse_unsigned(root.get("Days")).value_or(0);
  if (days == 0 || days > kMaxRestoreDays)
    return invalid_argument("Days must be from 1 to 36500", "Days", root.get("Days"));
  return static_cast<uint32_t>(days);
}

}  // namespace

void add_tier(const store::GotObject& got, http::Headers& headers) {
  const shard::TierLabel& label = got.object.label;
  if (label.tier.empty()) return;
  headers.set(shard::kStorageClassHeader, label.tier);
  headers.append("x-drumlin-tier", label.tier);
  if (got.restored == LocalCopy::kComing)
    headers.append("x-amz-restore", R"(ongoing-request="true")");
  if (got.restored != LocalCopy::kThere) return;
  headers.append("x-amz-restore", fmt::format(R"(ongoing-request="false", expiry-date="{}")",
                                              http::format_date(label.restored_until)));
}

Check check_restored(const store::GotObject& got) {
  if (!got.needs_restore) return good();
  return Error(ErrorCode::kInvalidObjectState).with("StorageClass", got.object.label.tier);
}

Outcome<Response> restore_object(Context& context, const Request& request) {
  using store::Restoration;
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, target));
  DRUMLIN_S3_ASSIGN(const uint32_t days, days_of_restore(context, request));
  const auto done = context.ask(store::RestoreObject{target.bucket, target.key, version, days});
  if (!done.ok()) return bucket_error(done.status(), target.bucket);
  if (*done == Restoration::kNoObject) return missing(request, {});
  if (*done == Restoration::kInProgress) return ErrorCode::kRestoreAlreadyInProgress;
  if (*done == Restoration::kNotInTier) {
    return Error(ErrorCode::kInvalidObjectState,
                 "Restore is not allowed for the object's current storage class: it is in no tier");
  }
  Response response;
  response.status = *done == Restoration::kBegun ? 202 : 200;
  return response;
}

}  // namespace drumlin::s3
