#include "s3/config/subresources.h"

#include <algorithm>
#include <array>

#include "base/search.h"
#include "s3/config/acl.h"
#include "s3/config/cors.h"
#include "s3/config/encryption.h"
#include "s3/config/lifecycle.h"
#include "s3/config/lock.h"
#include "s3/config/logging.h"
#include "s3/config/notification.h"
#include "s3/config/public_access.h"
#include "s3/config/replication.h"
#include "s3/config/website.h"
#include "s3/protocol/extensions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/tags.h"
#include "s3/xml.h"
#include "shard/types.h"

namespace drumlin::s3 {
namespace {

std::string as_it_is(std::string_view kept) {
  return std::string(kept);
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketVersioning.html
Outcome<std::string> read_versioning(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "VersioningConfiguration"));
  std::string status;
  for (const XmlElement& child : root.children) {
    if (http::iequals(child.name, "MfaDelete") && child.text == "Enabled") {
      return not_implemented("MfaDelete");
    }
    if (auto refused = refuse_extension_element(child.name); refused && child.text != "false") {
      return std::move(*refused);
    }
    if (child.name == "Status") status = child.text;
  }
  if (status != shard::kVersioningEnabled && status != shard::kVersioningSuspended) {
    return ErrorCode::kIllegalVersioningConfiguration;
  }
  return status;
}

std::string show_versioning(std::string_view kept) {
  XmlDocument document("VersioningConfiguration", kNamespace);
  document.root().text("Status", kept);
  return document.to_string();
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketTagging.html
Outcome<std::string> read_tags(std::string_view text) {
  DRUMLIN_S3_ASSIGN(const shard::Pairs tags, tags_in(text, kMaxBucketTags));
  return tagging_document(tags);
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketCors.html
Outcome<std::string> read_cors(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const CorsRules rules, CorsRules::parse(document));
  return rules.to_document();
}

Outcome<std::string> read_website(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const WebsiteRules rules, WebsiteRules::parse(document));
  return rules.to_document();
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketRequestPayment.html
// There is no billing. The payer is stored only for clients that read it back.
Outcome<std::string> read_payment(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(document, "RequestPaymentConfiguration"));
  if (root.children.empty()) return malformed_xml("Payer is missing.");
  const std::string& payer = root.children[0].text;
  if (payer != "BucketOwner" && payer != "Requester") return ErrorCode::kMalformedXml;
  return payer;
}

std::string show_payment(std::string_view kept) {
  XmlDocument document("RequestPaymentConfiguration", kNamespace);
  document.root().text("Payer", kept);
  return document.to_string();
}

constexpr uint64_t kMaxLifecycleDocument = 256 << 10;  // for 1,000 rules

constexpr std::array kSettings = {
    BucketSetting{.name = "accelerate",
                  .log_name = "ACCELERATE",
                  .get = "s3:GetAccelerateConfiguration",
                  .unset = {"AccelerateConfiguration"}},
    BucketSetting{.name = shard::kAclItem,
                  .log_name = "ACL",
                  .get = "s3:GetBucketAcl",
                  .put = "s3:PutBucketAcl",
                  .read_for = read_bucket_acl},
    BucketSetting{.name = "analytics",
                  .log_name = "ANALYTICS",
                  .get = "s3:GetAnalyticsConfiguration",
                  .unset = {"ListBucketAnalyticsConfigurationResult", "IsTruncated", "false"}},
    BucketSetting{.name = kCorsItem,
                  .log_name = "CORS",
                  .get = "s3:GetBucketCORS",
                  .put = "s3:PutBucketCORS",
                  .remove = "s3:PutBucketCORS",
                  .unset_error = ErrorCode::kNoSuchCorsConfiguration,
                  .read = read_cors,
                  .show = as_it_is},
    BucketSetting{.name = shard::kEncryptionItem,
                  .log_name = "ENCRYPTION",
                  .get = "s3:GetEncryptionConfiguration",
                  .put = "s3:PutEncryptionConfiguration",
                  .remove = "s3:PutEncryptionConfiguration",
                  .unset_error = ErrorCode::kServerSideEncryptionConfigurationNotFound,
                  .read = read_encryption,
                  .show = show_encryption},
    BucketSetting{
        .name = "intelligent-tiering",
        .log_name = "INTELLIGENT_TIERING",
        .get = "s3:GetIntelligentTieringConfiguration",
        .unset = {"ListBucketIntelligentTieringConfigurationsOutput", "IsTruncated", "false"}},
    BucketSetting{.name = "inventory",
                  .log_name = "INVENTORY",
                  .get = "s3:GetInventoryConfiguration",
                  .unset = {"ListInventoryConfigurationsResult", "IsTruncated", "false"}},
    BucketSetting{.name = shard::kLifecycleItem,
                  .log_name = "LIFECYCLE",
                  .get = "s3:GetLifecycleConfiguration",
                  .put = "s3:PutLifecycleConfiguration",
                  .remove = "s3:PutLifecycleConfiguration",
                  .unset_error = ErrorCode::kNoSuchLifecycleConfiguration,
                  .max_bytes = kMaxLifecycleDocument,
                  .read_for = read_lifecycle,
                  .show = show_lifecycle,
                  .add_headers = add_transition_minimum},
    BucketSetting{.name = kLoggingItem,
                  .log_name = "LOGGING_STATUS",
                  .get = "s3:GetBucketLogging",
                  .put = "s3:PutBucketLogging",
                  .unset = {"BucketLoggingStatus"},
                  .read_for = read_logging,
                  .show = show_logging},
    BucketSetting{.name = "metrics",
                  .log_name = "METRICS",
                  .get = "s3:GetMetricsConfiguration",
                  .unset = {"ListMetricsConfigurationsResult", "IsTruncated", "false"}},
    BucketSetting{.name = shard::kNotificationItem,
                  .log_name = "NOTIFICATION",
                  .get = "s3:GetBucketNotification",
                  .put = "s3:PutBucketNotification",
                  .unset = {"NotificationConfiguration"},
                  .read_for = read_notification,
                  .show = show_notification,
                  .add_headers = add_notification_warning},
    BucketSetting{.name = shard::kObjectLockItem,
                  .log_name = "OBJECT_LOCK",
                  .get = "s3:GetBucketObjectLockConfiguration",
                  .put = "s3:PutBucketObjectLockConfiguration",
                  .unset_error = ErrorCode::kObjectLockConfigurationNotFound,
                  .read = read_lock_configuration,
                  .show = show_lock_configuration},
    BucketSetting{.name = shard::kOwnershipItem,
                  .log_name = "OWNERSHIPCONTROLS",
                  .get = "s3:GetBucketOwnershipControls",
                  .put = "s3:PutBucketOwnershipControls",
                  .remove = "s3:PutBucketOwnershipControls",
                  .unset_error = ErrorCode::kOwnershipControlsNotFound,
                  .read_for = read_ownership,
                  .show = show_ownership},
    BucketSetting{.name = shard::kPolicyItem,
                  .log_name = "BUCKETPOLICY",
                  .get = "s3:GetBucketPolicy",
                  .put = "s3:PutBucketPolicy",
                  .remove = "s3:DeleteBucketPolicy",
                  .unset_error = ErrorCode::kNoSuchBucketPolicy,
                  .put_status = 204,
                  .read_for = read_bucket_policy},
    BucketSetting{.name = "policyStatus",
                  .log_name = "POLICYSTATUS",
                  .get = "s3:GetBucketPolicyStatus",
                  .unset_error = ErrorCode::kNoSuchBucketPolicy},
    BucketSetting{.name = shard::kPublicAccessItem,
                  .log_name = "PUBLICACCESSBLOCK",
                  .get = "s3:GetBucketPublicAccessBlock",
                  .put = "s3:PutBucketPublicAccessBlock",
                  .remove = "s3:PutBucketPublicAccessBlock",
                  .unset_error = ErrorCode::kNoSuchPublicAccessBlockConfiguration,
                  .read = read_public_access,
                  .show = show_public_access},
    BucketSetting{.name = shard::kReplicationItem,
                  .log_name = "REPLICATION",
                  .get = "s3:GetReplicationConfiguration",
                  .put = "s3:PutReplicationConfiguration",
                  .remove = "s3:PutReplicationConfiguration",
                  .unset_error = ErrorCode::kReplicationConfigurationNotFound,
                  .max_bytes = 128 << 10,
                  .read_for = read_replication,
                  .show = show_replication},
    BucketSetting{.name = "requestPayment",
                  .log_name = "REQUESTPAYMENT",
                  .get = "s3:GetBucketRequestPayment",
                  .put = "s3:PutBucketRequestPayment",
                  .unset = {"RequestPaymentConfiguration", "Payer", "BucketOwner"},
                  .read = read_payment,
                  .show = show_payment},
    BucketSetting{.name = kTaggingItem,
                  .log_name = "TAGGING",
                  .get = "s3:GetBucketTagging",
                  .put = "s3:PutBucketTagging",
                  .remove = "s3:PutBucketTagging",
                  .unset_error = ErrorCode::kNoSuchTagSet,
                  .put_status = 204,
                  .read = read_tags,
                  .show = as_it_is},
    BucketSetting{.name = shard::kVersioningItem,
                  .log_name = "VERSIONING",
                  .get = "s3:GetBucketVersioning",
                  .put = "s3:PutBucketVersioning",
                  .unset = {"VersioningConfiguration"},
                  .read = read_versioning,
                  .show = show_versioning},
    BucketSetting{.name = kWebsiteItem,
                  .log_name = "WEBSITE",
                  .get = "s3:GetBucketWebsite",
                  .put = "s3:PutBucketWebsite",
                  .remove = "s3:DeleteBucketWebsite",
                  .unset_error = ErrorCode::kNoSuchWebsiteConfiguration,
                  .read = read_website,
                  .show = as_it_is},
};

}  // namespace

const BucketSetting* bucket_setting(std::string_view name) {
  return find_named(kSettings, name);
}

const BucketSetting& requested_setting(const Target& target) {
  for (const auto& [name, value] : target.query.items()) {
    if (const BucketSetting* setting = bucket_setting(name)) return *setting;
  }
  DRUMLIN_UNREACHABLE("routed here without such a subresource");
}

}  // namespace drumlin::s3
