#include "auth/policy_names.h"

#include <algorithm>
#include <array>

#include "auth/canonical.h"

namespace drumlin::auth {
namespace {

using ActsOn = PolicyTarget;

constexpr uint16_t kOldAndNewTags = kKeysOfOldTags | kKeysOfNewTags;

// Behind the first ascending by name, for the search.
constexpr std::array kPolicyActions = {
    PolicyActionRow{"s3:", ActsOn::kAny},
    PolicyActionRow{"kv:ConsumeChanges", ActsOn::kNamespace},
    PolicyActionRow{"kv:CreateNamespace", ActsOn::kNamespace},
    PolicyActionRow{"kv:DeleteNamespace", ActsOn::kNamespace},
    PolicyActionRow{"kv:DeleteValue", ActsOn::kValue},
    PolicyActionRow{"kv:GetNamespace", ActsOn::kNamespace},
    PolicyActionRow{"kv:GetValue", ActsOn::kValue},
    PolicyActionRow{"kv:ListKeys", ActsOn::kNamespace},
    PolicyActionRow{"kv:ListNamespaces", ActsOn::kNamespace},
    PolicyActionRow{"kv:PutIndex", ActsOn::kNamespace},
    PolicyActionRow{"kv:PutValue", ActsOn::kValue},
    PolicyActionRow{"kv:SearchNamespace", ActsOn::kNamespace},
    PolicyActionRow{"kv:WatchNamespace", ActsOn::kNamespace},
    PolicyActionRow{"s3:AbortMultipartUpload", ActsOn::kObject},
    PolicyActionRow{"s3:BypassGovernanceRetention", ActsOn::kObject, kKeysOfLocks},
    PolicyActionRow{"s3:ConsumeChanges", ActsOn::kBucket},
    PolicyActionRow{"s3:CreateBucket", ActsOn::kAccount, kKeysOfAcls | kKeysOfCreation},
    PolicyActionRow{"s3:DeleteBucket", ActsOn::kBucket},
    PolicyActionRow{"s3:DeleteBucketPolicy", ActsOn::kBucket},
    PolicyActionRow{"s3:DeleteBucketWebsite", ActsOn::kBucket},
    PolicyActionRow{"s3:DeleteObject", ActsOn::kObject, kKeysOfMatches},
    PolicyActionRow{"s3:DeleteObjectTagging", ActsOn::kObject, kKeysOfOldTags},
    PolicyActionRow{"s3:DeleteObjectVersion", ActsOn::kObject, kKeysOfVersions},
    PolicyActionRow{"s3:DeleteObjectVersionTagging", ActsOn::kObject,
                    kKeysOfVersions | kKeysOfOldTags},
    PolicyActionRow{"s3:GetAccelerateConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetAnalyticsConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketAbac", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketAcl", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketCORS", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketLocation", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketLogging", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketNotification", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketObjectLockConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketOwnershipControls", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketPolicy", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketPolicyStatus", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketPublicAccessBlock", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketRequestPayment", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketTagging", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketVersioning", ActsOn::kBucket},
    PolicyActionRow{"s3:GetBucketWebsite", ActsOn::kBucket},
    PolicyActionRow{"s3:GetEncryptionConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetIntelligentTieringConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetInventoryConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetLifecycleConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetMetricsConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:GetObject", ActsOn::kObject, kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectAcl", ActsOn::kObject, kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectAttributes", ActsOn::kObject, kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectLegalHold", ActsOn::kObject},
    PolicyActionRow{"s3:GetObjectRetention", ActsOn::kObject},
    PolicyActionRow{"s3:GetObjectTagging", ActsOn::kObject, kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectTorrent", ActsOn::kObject},
    PolicyActionRow{"s3:GetObjectVersion", ActsOn::kObject, kKeysOfVersions | kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectVersionAcl", ActsOn::kObject, kKeysOfVersions | kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectVersionAttributes", ActsOn::kObject,
                    kKeysOfVersions | kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectVersionForReplication", ActsOn::kObject},
    PolicyActionRow{"s3:GetObjectVersionTagging", ActsOn::kObject,
                    kKeysOfVersions | kKeysOfOldTags},
    PolicyActionRow{"s3:GetObjectVersionTorrent", ActsOn::kObject, kKeysOfVersions},
    PolicyActionRow{"s3:GetReplicationConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:InitiateReplication", ActsOn::kObject},
    PolicyActionRow{"s3:ListAllMyBuckets", ActsOn::kAccount},
    PolicyActionRow{"s3:ListBucket", ActsOn::kBucket, kKeysOfLists},
    PolicyActionRow{"s3:ListBucketMultipartUploads", ActsOn::kBucket},
    PolicyActionRow{"s3:ListBucketVersions", ActsOn::kBucket, kKeysOfLists},
    PolicyActionRow{"s3:ListMultipartUploadParts", ActsOn::kObject},
    PolicyActionRow{"s3:ListTagsForResource", ActsOn::kBucket},
    PolicyActionRow{"s3:ListenBucketNotification", ActsOn::kBucket},
    PolicyActionRow{"s3:ObjectOwnerOverrideToBucketOwner", ActsOn::kObject},
    PolicyActionRow{"s3:PutAccelerateConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutAnalyticsConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketAbac", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketAcl", ActsOn::kBucket, kKeysOfAcls},
    PolicyActionRow{"s3:PutBucketCORS", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketIndex", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketLogging", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketNotification", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketObjectLockConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketOwnershipControls", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketPolicy", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketPublicAccessBlock", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketRequestPayment", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketTagging", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketVersioning", ActsOn::kBucket},
    PolicyActionRow{"s3:PutBucketWebsite", ActsOn::kBucket},
    PolicyActionRow{"s3:PutEncryptionConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutIntelligentTieringConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutInventoryConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutLifecycleConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutMetricsConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:PutObject", ActsOn::kObject,
                    kKeysOfWrites | kKeysOfAcls | kKeysOfNewTags | kKeysOfLocks},
    PolicyActionRow{"s3:PutObjectAcl", ActsOn::kObject, kKeysOfAcls | kKeysOfOldTags},
    PolicyActionRow{"s3:PutObjectLegalHold", ActsOn::kObject, kKeysOfLocks},
    PolicyActionRow{"s3:PutObjectRetention", ActsOn::kObject, kKeysOfLocks},
    PolicyActionRow{"s3:PutObjectTagging", ActsOn::kObject, kOldAndNewTags},
    PolicyActionRow{"s3:PutObjectVersionAcl", ActsOn::kObject,
                    kKeysOfVersions | kKeysOfAcls | kKeysOfOldTags},
    PolicyActionRow{"s3:PutObjectVersionTagging", ActsOn::kObject,
                    kKeysOfVersions | kOldAndNewTags},
    PolicyActionRow{"s3:PutReplicationConfiguration", ActsOn::kBucket},
    PolicyActionRow{"s3:ReplicateDelete", ActsOn::kObject},
    PolicyActionRow{"s3:ReplicateObject", ActsOn::kObject, kKeysOfWrites},
    PolicyActionRow{"s3:ReplicateTags", ActsOn::kObject},
    PolicyActionRow{"s3:RestoreObject", ActsOn::kObject},
    PolicyActionRow{"s3:SearchBucket", ActsOn::kBucket},
    PolicyActionRow{"s3:TagResource", ActsOn::kBucket},
    PolicyActionRow{"s3:UntagResource", ActsOn::kBucket},
    PolicyActionRow{"s3:UpdateObjectEncryption", ActsOn::kObject},
};
static_assert(kPolicyActions.size() <= kMaxPolicyActions);
static_assert(std::is_sorted(kPolicyActions.begin() + 1, kPolicyActions.end(),
                             [](const auto& a, const auto& b) { return a.name < b.name; }));

constexpr std::array kPolicyKeys = {
    PolicyKeyRow{"aws:currenttime", PolicyKey::kCurrentTime, kKeysOfAll},
    PolicyKeyRow{"aws:epochtime", PolicyKey::kEpochTime, kKeysOfAll},
    PolicyKeyRow{"aws:principalaccount", PolicyKey::kPrincipalAccount, kKeysOfAll},
    PolicyKeyRow{"aws:principalarn", PolicyKey::kPrincipalArn, kKeysOfAll},
    PolicyKeyRow{"aws:principalisawsservice", PolicyKey::kPrincipalIsService, kKeysOfAll},
    PolicyKeyRow{"aws:principaltag", PolicyKey::kAbsent, kKeysOfAll, true},
    PolicyKeyRow{"aws:principaltype", PolicyKey::kPrincipalType, kKeysOfAll},
    PolicyKeyRow{"aws:referer", PolicyKey::kReferer, kKeysOfAll},
    PolicyKeyRow{"aws:requesttag", PolicyKey::kAbsent, kKeysOfAll, true},
    PolicyKeyRow{"aws:resourceaccount", PolicyKey::kResourceAccount, kKeysOfAll},
    PolicyKeyRow{"aws:resourcetag", PolicyKey::kAbsent, kKeysOfAll, true},
    PolicyKeyRow{"aws:securetransport", PolicyKey::kSecureTransport, kKeysOfAll},
    PolicyKeyRow{"aws:sourceip", PolicyKey::kSourceIp, kKeysOfAll},
    PolicyKeyRow{"aws:useragent", PolicyKey::kUserAgent, kKeysOfAll},
    PolicyKeyRow{"aws:userid", PolicyKey::kUserId, kKeysOfAll},
    PolicyKeyRow{"aws:username", PolicyKey::kUsername, kKeysOfAll},
    PolicyKeyRow{"aws:viaawsservice", PolicyKey::kViaService, kKeysOfAll},
    PolicyKeyRow{"s3:accesspointnetworkorigin", PolicyKey::kAbsent, kKeysOfAll},
    PolicyKeyRow{"s3:authtype", PolicyKey::kAuthType, kKeysOfAll},
    PolicyKeyRow{"s3:dataaccesspointaccount", PolicyKey::kAbsent, kKeysOfAll},
    PolicyKeyRow{"s3:dataaccesspointarn", PolicyKey::kAbsent, kKeysOfAll},
    PolicyKeyRow{"s3:delimiter", PolicyKey::kDelimiter, kKeysOfLists},
    PolicyKeyRow{"s3:existingjoboperation", PolicyKey::kAbsent, kKeysOfJobs},
    PolicyKeyRow{"s3:existingjobpriority", PolicyKey::kAbsent, kKeysOfJobs},
    PolicyKeyRow{"s3:existingobjecttag", PolicyKey::kExistingObjectTag, kKeysOfOldTags, true},
    PolicyKeyRow{"s3:if-match", PolicyKey::kIfMatch, kKeysOfWrites | kKeysOfMatches},
    PolicyKeyRow{"s3:if-none-match", PolicyKey::kIfNoneMatch, kKeysOfWrites},
    PolicyKeyRow{"s3:jobsuspendedcause", PolicyKey::kAbsent, kKeysOfJobs},
    PolicyKeyRow{"s3:locationconstraint", PolicyKey::kLocationConstraint, kKeysOfCreation},
    PolicyKeyRow{"s3:max-keys", PolicyKey::kMaxKeys, kKeysOfLists},
    PolicyKeyRow{"s3:object-lock-legal-hold", PolicyKey::kLegalHold, kKeysOfLocks},
    PolicyKeyRow{"s3:object-lock-mode", PolicyKey::kLockMode, kKeysOfLocks},
    PolicyKeyRow{"s3:object-lock-remaining-retention-days", PolicyKey::kRetentionDays,
                 kKeysOfLocks},
    PolicyKeyRow{"s3:object-lock-retain-until-date", PolicyKey::kRetainUntil, kKeysOfLocks},
    PolicyKeyRow{"s3:objectcreationoperation", PolicyKey::kObjectCreation, kKeysOfWrites},
    PolicyKeyRow{"s3:prefix", PolicyKey::kPrefix, kKeysOfLists},
    PolicyKeyRow{"s3:requestjoboperation", PolicyKey::kAbsent, kKeysOfJobs},
    PolicyKeyRow{"s3:requestjobpriority", PolicyKey::kAbsent, kKeysOfJobs},
    PolicyKeyRow{"s3:requestobjecttag", PolicyKey::kRequestObjectTag, kKeysOfNewTags, true},
    PolicyKeyRow{"s3:requestobjecttagkeys", PolicyKey::kRequestObjectTagKeys, kKeysOfNewTags},
    PolicyKeyRow{"s3:resourceaccount", PolicyKey::kResourceAccount, kKeysOfAll},
    PolicyKeyRow{"s3:signatureage", PolicyKey::kSignatureAge, kKeysOfAll},
    PolicyKeyRow{"s3:signatureversion", PolicyKey::kSignatureVersion, kKeysOfAll},
    PolicyKeyRow{"s3:tlsversion", PolicyKey::kAbsent, kKeysOfAll},
    PolicyKeyRow{"s3:versionid", PolicyKey::kVersionId, kKeysOfVersions},
    PolicyKeyRow{"s3:x-amz-acl", PolicyKey::kAcl, kKeysOfAcls},
    PolicyKeyRow{"s3:x-amz-content-sha256", PolicyKey::kContentSha256, kKeysOfAll},
    PolicyKeyRow{"s3:x-amz-copy-source", PolicyKey::kCopySource, kKeysOfWrites},
    PolicyKeyRow{"s3:x-amz-grant-full-control", PolicyKey::kGrantFullControl, kKeysOfAcls},
    PolicyKeyRow{"s3:x-amz-grant-read", PolicyKey::kGrantRead, kKeysOfAcls},
    PolicyKeyRow{"s3:x-amz-grant-read-acp", PolicyKey::kGrantReadAcp, kKeysOfAcls},
    PolicyKeyRow{"s3:x-amz-grant-write", PolicyKey::kGrantWrite, kKeysOfAcls},
    PolicyKeyRow{"s3:x-amz-grant-write-acp", PolicyKey::kGrantWriteAcp, kKeysOfAcls},
    PolicyKeyRow{"s3:x-amz-metadata-directive", PolicyKey::kMetadataDirective, kKeysOfWrites},
    PolicyKeyRow{"s3:x-amz-object-ownership", PolicyKey::kObjectOwnership, kKeysOfCreation},
    PolicyKeyRow{"s3:x-amz-server-side-encryption", PolicyKey::kServerSideEncryption,
                 kKeysOfWrites},
    PolicyKeyRow{"s3:x-amz-server-side-encryption-aws-kms-key-id", PolicyKey::kKmsKeyId,
                 kKeysOfWrites},
    PolicyKeyRow{"s3:x-amz-server-side-encryption-customer-algorithm",
                 PolicyKey::kCustomerAlgorithm, kKeysOfWrites},
    PolicyKeyRow{"s3:x-amz-storage-class", PolicyKey::kStorageClass, kKeysOfWrites},
    PolicyKeyRow{"s3:x-amz-website-redirect-location", PolicyKey::kRedirectLocation, kKeysOfWrites},
};

}  // namespace

std::span<const PolicyKeyRow> policy_keys() {
  return kPolicyKeys;
}

uint16_t policy_key_group(std::string_view name) {
  const std::string wanted = lower(name.substr(0, name.find('/')));
  const auto row = std::find_if(kPolicyKeys.begin(), kPolicyKeys.end(),
                                [&](const PolicyKeyRow& each) { return each.name == wanted; });
  return row == kPolicyKeys.end() ? uint16_t{kKeysOfAll} : row->group;
}

std::span<const PolicyActionRow> policy_actions() {
  return kPolicyActions;
}

size_t policy_action(std::string_view name) {
  const auto row = std::lower_bound(
      kPolicyActions.begin() + 1, kPolicyActions.end(), name,
      [](const PolicyActionRow& each, std::string_view wanted) { return each.name < wanted; });
  const bool known = row != kPolicyActions.end() && row->name == name;
  return known ? static_cast<size_t>(row - kPolicyActions.begin()) : 0;
}

}  // namespace drumlin::auth
