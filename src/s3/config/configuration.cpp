// Configurations of buckets and objects. About what is not set, or cannot be, the answer is Amazon's for
// a bucket or object without it: clients ask for many of these on their way (s3cmd info, rclone,
// Terraform).
#include <fmt/format.h>

#include "s3/body/body.h"
#include "s3/config/acl.h"
#include "s3/config/notification.h"
#include "s3/config/subresources.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"
#include "shard/consumers/types.h"

namespace drumlin::s3 {

namespace {

// Each concurrent change of the bucket can cost one.
constexpr int kMaxAttempts = 64;

// Some settings exclude each other, such as an ACL and BucketOwnerEnforced. So a document that is
// checked against the bucket is checked again if the bucket changes meanwhile.
Outcome<Result<shard::BucketRecord>> configure(const Context& context, const Request& request,
                                               const BucketSetting& setting,
                                               std::string_view document) {
  store::Configure change{request.target.bucket, std::string(setting.name), {}};
  if (setting.read != nullptr) {
    DRUMLIN_S3_ASSIGN(change.value, setting.read(document));
    return context.ask(std::move(change));
  }
  const Instant deadline = context.deadline();
  for (int attempt = 1;; ++attempt) {
    const auto bucket = context.ask(store::GetBucket{change.bucket});
    DRUMLIN_S3_ASSIGN(change.value, setting.read_for(context, request, document));
    if (!bucket.ok()) return bucket;
    change.checked_against = {bucket->incarnation, bucket->epoch};
    change.needs_notices = change.item == shard::kNotificationItem &&
                           adds_rule_for_notices(bucket->setting(change.item), change.value);
    auto done = context.ask(change);
    if (!done.is(Code::kAborted) || attempt == kMaxAttempts ||
        context.runtime.clock().now() >= deadline)
      return done;
  }
}

}  // namespace

Outcome<Response> get_configuration(Context& context, const Request& request) {
  const auto bucket = context.ask(store::GetBucket{request.target.bucket});
  if (!bucket.ok()) return bucket_error(bucket.status(), request.target.bucket);
  const BucketSetting& setting = requested_setting(request.target);
  if (setting.unset_error == ErrorCode::kNoSuchBucketPolicy) {
    return show_bucket_policy(*bucket, setting.name == "policyStatus");
  }
  if (setting.name == shard::kAclItem) return show_bucket_acl(context, *bucket);
  Response response;
  response.headers.append("Content-Type", "application/xml");
  if (!bucket->setting(setting.name).empty()) {
    const std::string_view kept = bucket->setting(setting.name);
    response.text = setting.show(kept);
    if (setting.add_headers != nullptr) setting.add_headers(kept, response.headers);
    return response;
  }
  if (setting.unset_error)
    return Error(*setting.unset_error).with("BucketName", request.target.bucket);
  // Configurations that are addressed by an id cannot be stored, so no id exists.
  if (request.target.query.has("id")) return ErrorCode::kNoSuchConfiguration;
  const BucketSetting::Default& unset = setting.unset;
  XmlDocument document(unset.root, kNamespace);
  const XmlNode root = document.root();
  if (!unset.child.empty()) root.text(unset.child, unset.text);
  response.text = document.to_string();
  return response;
}

Outcome<Response> delete_configuration(Context& context, const Request& request) {
  const std::string& name = request.target.bucket;
  const std::string item(requested_setting(request.target).name);
  // Also if the record lacks the item: an earlier attempt may not have reached all partitions.
  const auto done = context.ask(store::Configure{name, item, {}});
  if (!done.ok()) return bucket_error(done.status(), name);
  Response response;
  // minio-go takes nothing else for a success here.
  const bool wants_200 = item == shard::kReplicationItem &&
                         request.head.headers.get("User-Agent").starts_with("MinIO ");
  response.status = wants_200 ? 200 : 204;
  return response;
}

Outcome<Response> put_configuration(Context& context, const Request& request) {
  const BucketSetting& setting = requested_setting(request.target);
  // An access control list may be in the headers alone.
  const bool has_body = setting.name != shard::kAclItem;
  auto planned = plan_body(request, setting.max_bytes, has_body);
  if (!planned.ok() && planned.error().code == ErrorCode::kEntityTooLarge) {
    Error error = std::move(planned).error();
    error.message = fmt::format(
        "The {} configuration of a bucket has at most {} KiB. Use fewer or shorter entries.",
        setting.name, setting.max_bytes >> 10);
    return error;
  }
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, std::move(planned));
  DRUMLIN_S3_ASSIGN(const auto memory, acquire_body_bytes(context, plan.size, context.deadline()));
  DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
  DRUMLIN_S3_ASSIGN(const auto done, configure(context, request, setting, body.bytes));
  if (done.is(Code::kFailedPrecondition) && setting.name == shard::kReplicationItem) {
    return Error(ErrorCode::kInvalidRequest,
                 "Versioning must be 'Enabled' on the bucket to apply a replication configuration");
  }
  if (done.is(Code::kFailedPrecondition)) {
    return Error(ErrorCode::kInvalidBucketState,
                 "Object Lock needs versioning, and neither can be taken back. Replication needs "
                 "versioning too.");
  }
  if (!done.ok()) return bucket_error(done.status(), request.target.bucket);
  Response response;
  response.status = setting.put_status;
  if (setting.name == shard::kPolicyItem) add_policy_warnings(*done, response.headers);
  if (setting.add_headers != nullptr) {
    setting.add_headers(done->setting(setting.name), response.headers);
  }
  return response;
}

}  // namespace drumlin::s3
