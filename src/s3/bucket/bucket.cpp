// Operations on a bucket itself: create, head, delete, location.
#include "auth/acl.h"
#include "base/text/text.h"
#include "s3/access/request_context.h"
#include "s3/body/body.h"
#include "s3/config/acl.h"
#include "s3/config/subresources.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/tags.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr uint64_t kMaxConfigurationBytes = 64 << 10;
constexpr std::string_view kClassicRegion = "us-east-1";

Check check_location(std::string_view location, std::string_view region) {
  // The older name of the first region in Europe.
  if (location == "EU") location = "eu-west-1";
  if (location.empty() || region.empty() || location == region) return good();
  return Error(ErrorCode::kInvalidLocationConstraint)
      .with("LocationConstraint", std::string(location));
}

struct NewBucket {
  std::string location;  // empty: none is named
  shard::Pairs tags;
};

// An empty body is a bucket where we are; a location must be `region`, unless that is empty.
Outcome<NewBucket> read_configuration(std::string_view body, std::string_view region) {
  NewBucket out;
  if (body.find_first_not_of(" \t\r\n") == std::string_view::npos) return out;
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(body, "CreateBucketConfiguration"));
  for (const XmlElement& child : root.children) {
    if (child.name == "Tags") {
      DRUMLIN_S3_ASSIGN(out.tags, tags_in(child, kMaxBucketTags));
    } else {
      out.location = trim(child.text, kXmlSpace);
    }
  }
  DRUMLIN_S3_TRY(check_location(out.location, region));
  return out;
}

// What the request says of a new bucket, in the order in which it is set.
Outcome<shard::Pairs> first_settings(const Context& context, const http::Headers& headers,
                                     const shard::Pairs& tags) {
  shard::Pairs out;
  const auto ownership = headers.find("x-amz-object-ownership");
  if (ownership && !auth::ownership_named(*ownership)) {
    return invalid_argument("Invalid x-amz-object-ownership header", "x-amz-object-ownership",
                            *ownership);
  }
  DRUMLIN_S3_ASSIGN(const std::string acl, acl_in_headers(context, headers, true));
  const bool is_private = acl.empty() || acl == "private";
  if (!is_private && ownership && auth::ownership_named(*ownership) == auth::Ownership::kEnforced) {
    return ErrorCode::kInvalidBucketAclWithObjectOwnership;
  }
  if (ownership) out.emplace_back(shard::kOwnershipItem, *ownership);
  if (!is_private) out.emplace_back(shard::kAclItem, acl);
  if (http::iequals(headers.get("x-amz-bucket-object-lock-enabled"), "true")) {
    out.emplace_back(shard::kVersioningItem, shard::kVersioningEnabled);
    out.emplace_back(shard::kObjectLockItem, "Enabled");
  }
  if (!tags.empty()) out.emplace_back(kTaggingItem, tagging_document(tags));
  return out;
}

Response created(const std::string& name) {
  Response response;
  response.headers.append("Location", "/" + name);
  return response;
}

// In Amazon's first region who owns a bucket may create it again, which resets its access control list and
// nothing else.
Outcome<Response> create_again(const Context& context, const Request& request,
                               const shard::Pairs& settings) {
  const std::string& name = request.target.bucket;
  const auto bucket = context.ask(store::GetBucket{name});
  if (bucket.is(Code::kNotFound)) return ErrorCode::kOperationAborted;  // deleted since
  if (!bucket.ok()) return bucket_error(bucket.status(), name);
  std::string acl;
  for (const auto& [item, value] : settings) {
    if (item == shard::kAclItem) {
      acl = value;
    } else if (bucket->setting(item) != value) {
      return Error(ErrorCode::kBucketAlreadyOwnedByYou).with("BucketName", name);
    }
  }
  if (!acl.empty()) DRUMLIN_S3_TRY(check_bucket_acl(context, name, acl));
  // Configure also completes an earlier attempt that has not reached all partitions.
  if (bucket->setting(shard::kAclItem) != acl || bucket->state == shard::BucketState::kReopening) {
    const auto set = context.ask(store::Configure{name, std::string(shard::kAclItem), acl});
    if (!set.ok()) return bucket_error(set.status(), name);
  }
  return created(name);
}

// The bucket exists, so the client must not be told that nothing was done.
Status after_creation(const Status& failure) {
  const bool claims_nothing = failure.is(Code::kUnavailable) || failure.is(Code::kExhausted) ||
                              failure.is(Code::kTimeout) || failure.is(Code::kCancelled) ||
                              failure.is(Code::kNoSpace) || failure.is(Code::kAborted);
  return claims_nothing ? Status(Code::kOutcomeUnknown, failure.message()) : failure;
}

Outcome<Response> create_with(const Context& context, const Request& request,
                              const shard::Pairs& settings, bool is_retry = false) {
  const std::string& name = request.target.bucket;
  const bool only_new = request.head.headers.has("If-None-Match");
  Status status = context.ask(store::CreateBucket{name, 0, only_new, settings}).status();
  // Below the level kFirstSettings they follow one by one.
  const bool in_steps = status.is(Code::kUnsupported) && !settings.empty();
  if (in_steps) status = context.ask(store::CreateBucket{name, 0, only_new}).status();
  if (status.is(Code::kAlreadyExists)) {
    if (context.settings.region != kClassicRegion || only_new)
      return Error(ErrorCode::kBucketAlreadyOwnedByYou).with("BucketName", name);
    Outcome<Response> again = create_again(context, request, settings);
    if (again.ok() || again.error().code != ErrorCode::kAccessDenied || is_retry) return again;
    // The name may have passed to another owner meanwhile, which only the catalogue can tell.
    return create_with(context, request, settings, /*is_retry=*/true);
  }
  if (status.is(Code::kFailedPrecondition)) {
    return Error(ErrorCode::kBucketAlreadyExists).with("BucketName", name);
  }
  if (status.is(Code::kTooLarge)) return ErrorCode::kTooManyBuckets;
  if (!status.ok()) return from_store(status);
  if (!in_steps) return created(name);
  for (const auto& [item, value] : settings) {
    const auto set = context.ask(store::Configure{name, item, value});
    if (!set.ok()) return bucket_error(after_creation(set.status()), name);
  }
  return created(name);
}

}  // namespace

Outcome<Response> create_bucket(Context& context, const Request& request) {
  if (request.head.headers.find("If-None-Match").value_or("*") != "*")
    return header_not_implemented("If-None-Match");
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, plan_body(request, kMaxConfigurationBytes, false));
  DRUMLIN_S3_ASSIGN(const auto memory, acquire_body_bytes(context, plan.size, context.deadline()));
  DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
  DRUMLIN_S3_ASSIGN(
      const NewBucket wanted,
      read_configuration(body.bytes, context.settings.any_region ? "" : context.settings.region));
  Caller caller = context.caller;
  if (!wanted.location.empty()) {
    auto& keys = caller.access.in.context;
    keys = with_value(keys, auth::PolicyKey::kLocationConstraint, wanted.location);
  }
  // No later step may configure a bucket that another user has created under the same name.
  if (!caller.access.in.expected_owner) caller.access.in.expected_owner = caller.access.who.user;
  const Context creator = context.as(caller);
  DRUMLIN_S3_ASSIGN(const auto settings,
                    first_settings(creator, request.head.headers, wanted.tags));
  return create_with(creator, request, settings);
}

Outcome<Response> head_bucket(Context& context, const Request& request) {
  const auto bucket = context.ask(store::GetBucket{request.target.bucket});
  if (!bucket.ok()) return bucket_error(bucket.status(), request.target.bucket);
  Response response;
  response.headers.append("x-amz-bucket-region", context.settings.region);
  response.headers.append("x-amz-access-point-alias", "false");
  response.headers.append("Content-Type", "application/xml");
  return response;
}

Outcome<Response> delete_bucket(Context& context, const Request& request) {
  const std::string& name = request.target.bucket;
  const Status status = context.ask(store::DeleteBucket{name}).status();
  if (status.is(Reason::kDeletesPending))
    return Error(ErrorCode::kBucketNotEmpty, status.message()).with("BucketName", name);
  if (status.is(Code::kFailedPrecondition)) {
    return Error(ErrorCode::kBucketNotEmpty).with("BucketName", name);
  }
  if (!status.ok()) return bucket_error(status, name);
  Response response;
  response.status = 204;
  return response;
}

Outcome<Response> get_bucket_location(Context& context, const Request& request) {
  const auto bucket = context.ask(store::GetBucket{request.target.bucket});
  if (!bucket.ok()) return bucket_error(bucket.status(), request.target.bucket);
  XmlDocument document("LocationConstraint", kNamespace);
  // The first region has no name here, for historical reasons.
  if (context.settings.region != kClassicRegion) document.root().set_text(context.settings.region);
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.text = document.to_string();
  return response;
}

}  // namespace drumlin::s3
