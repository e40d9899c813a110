#include "s3/access/actions.h"

#include <utility>
#include <vector>

#include "s3/config/acl.h"
#include "s3/config/lock.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/version_id.h"
#include "s3/routes.h"

namespace drumlin::s3 {
namespace {

auth::Action action_of(const Route& route, const Target& target) {
  if (route.setting_action != nullptr) return *(requested_setting(target).*route.setting_action);
  if (route.version_action && target.query.has("versionId")) return *route.version_action;
  DRUMLIN_CHECK(route.action.has_value(), route.name, " is not authorized by an action");
  return *route.action;
}

bool changes_objects(auth::Action action) {
  return action == "s3:PutObject" || action == delete_action(false) ||
         action == delete_action(true);
}

// The result of a write with such a condition reveals more than that the object exists.
bool asks_about_object(const http::Headers& headers) {
  return headers.has("If-Match") || headers.has("x-amz-if-match-size") ||
         headers.has("x-amz-if-match-last-modified-time");
}

}  // namespace

auth::Action read_action(bool by_version) {
  return by_version ? auth::Action("s3:GetObjectVersion") : auth::Action("s3:GetObject");
}

auth::Action delete_action(bool by_version) {
  return by_version ? auth::Action("s3:DeleteObjectVersion") : auth::Action("s3:DeleteObject");
}

void add_bucket_creation_actions(const Target& /*target*/, const http::Headers& headers,
                                 std::vector<auth::Action>& also) {
  if (has_acl(headers) && headers.get("x-amz-acl") != "private") also.push_back("s3:PutBucketAcl");
  if (headers.has("x-amz-object-ownership")) also.push_back("s3:PutBucketOwnershipControls");
  if (http::iequals(headers.get("x-amz-bucket-object-lock-enabled"), "true")) {
    also.push_back("s3:PutBucketObjectLockConfiguration");
    also.push_back("s3:PutBucketVersioning");
  }
}

void add_attributes_action(const Target& target, const http::Headers& /*headers*/,
                           std::vector<auth::Action>& also) {
  also.push_back(target.query.has("versionId") ? auth::Action("s3:GetObjectVersionAttributes")
                                               : auth::Action("s3:GetObjectAttributes"));
}

void add_rename_actions(const Target& /*target*/, const http::Headers& /*headers*/,
                        std::vector<auth::Action>& also) {
  also.push_back(delete_action(false));
  also.push_back(read_action(false));
}

auth::Access access_for(auth::Principal who, Operation operation, const Target& target,
                        const http::Headers& headers) {
  const Route& route = route_of(operation);
  auth::Access out{std::move(who), action_of(route, target)};
  if (route.add_actions != nullptr) route.add_actions(target, headers, out.also);
  if (changes_objects(out.action) && asks_about_object(headers)) {
    out.also.push_back(read_action(false));
  }
  if (route.accepts(HeaderSet::kGovernanceBypass) && bypasses_governance(headers)) {
    out.also.push_back("s3:BypassGovernanceRetention");
  }
  const bool writes = out.action == "s3:PutObject" && operation != Operation::kUploadPart &&
                      operation != Operation::kUploadPartCopy;
  if (writes && !headers.get(kTaggingHeader).empty()) out.also.push_back("s3:PutObjectTagging");
  if (writes && has_acl(headers)) out.also.push_back("s3:PutObjectAcl");
  if (writes && headers.has(kModeHeader)) out.also.push_back("s3:PutObjectRetention");
  if (writes && headers.has(kHoldHeader)) out.also.push_back("s3:PutObjectLegalHold");
  if (headers.has(shard::kReplicaHeader)) {
    out.also.push_back(operation == Operation::kDeleteObject ? auth::Action("s3:ReplicateDelete")
                                                             : auth::Action("s3:ReplicateObject"));
  }
  // A date can be evidence, so only those who could also restore a backup may choose it.
  if (headers.has(kSourceDateHeader) || headers.has(kSourceIdHeader))
    out.also.push_back("admin:Backup");
  return out;
}

}  // namespace drumlin::s3
