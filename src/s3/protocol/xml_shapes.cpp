// https://docs.aws.amazon.com/AmazonS3/latest/API/API_Operations_Amazon_Simple_Storage_Service.html
#include "s3/protocol/xml_shapes.h"

#include <algorithm>

#include "base/check.h"
#include "shard/large/types.h"

namespace drumlin::s3 {
namespace {

constexpr XmlContent kTag = {"Tag", "Key Value"};

// Clients add elements of their own here, or the reader refuses the element as a whole.
constexpr XmlContent lenient(std::string_view element, std::string_view once = {}) {
  return {.element = element, .once = once, .skips_others = true};
}

XmlShape access_control_policy() {
  return {{lenient("AccessControlPolicy", "Owner AccessControlList"),
           lenient("Owner", "ID"),
           {"AccessControlList", "", "Grant"},
           lenient("Grant", "Grantee Permission"),
           lenient("Grantee", "ID URI EmailAddress")}};
}

XmlShape complete_multipart_upload() {
  return {.contents = {{"CompleteMultipartUpload", "", "Part", shard::kMaxParts},
                       {"Part", "PartNumber ETag Checksum*", "", 16}},
          .max_elements = (size_t{shard::kMaxParts} * 10) + 8,
          .max_text_bytes = 256};
}

XmlShape cors() {
  return {.contents = {{"CORSConfiguration", "", "CORSRule"},
                       {"CORSRule", "ID MaxAgeSeconds",
                        "AllowedHeader AllowedMethod AllowedOrigin ExposeHeader"}},
          .max_elements = 16 << 10};
}

XmlShape delete_objects_shape() {
  constexpr size_t kObjects = 1000;
  return {.contents = {{"Delete", "Quiet", "Object", kObjects + 1},
                       {"Object", "Key VersionId ETag Size LastModifiedTime"}},
          .max_elements = (kObjects * 6) + 2};
}

XmlShape encryption_shape() {
  return {{{"ServerSideEncryptionConfiguration", "Rule"},
           {"Rule", "ApplyServerSideEncryptionByDefault BucketKeyEnabled BlockedEncryptionTypes"},
           {"ApplyServerSideEncryptionByDefault", "SSEAlgorithm KMSMasterKeyID"},
           {"BlockedEncryptionTypes", "", "EncryptionType"}}};
}

XmlShape lifecycle() {
  return {.contents = {{"LifecycleConfiguration", "", "Rule", 1000},
                       {"Rule",
                        "ID Status Prefix Filter Expiration NoncurrentVersionExpiration "
                        "AbortIncompleteMultipartUpload",
                        "Transition NoncurrentVersionTransition"},
                       {"Filter", "Prefix Tag ObjectSizeGreaterThan ObjectSizeLessThan And"},
                       {"And", "Prefix ObjectSizeGreaterThan ObjectSizeLessThan", "Tag"},
                       kTag,
                       {"Expiration", "Days Date ExpiredObjectDeleteMarker"},
                       {"NoncurrentVersionExpiration", "NoncurrentDays NewerNoncurrentVersions"},
                       {"AbortIncompleteMultipartUpload", "DaysAfterInitiation"},
                       {"Transition", "Days Date StorageClass"},
                       {"NoncurrentVersionTransition",
                        "NoncurrentDays NewerNoncurrentVersions StorageClass"}},
          .max_elements = 40'000};
}

XmlShape logging() {
  return {{{"BucketLoggingStatus", "LoggingEnabled"},
           {"LoggingEnabled", "TargetBucket TargetPrefix TargetGrants TargetObjectKeyFormat"},
           {"TargetGrants", "", "Grant"},
           lenient("Grant"),
           {"TargetObjectKeyFormat", "SimplePrefix PartitionedPrefix"},
           {"PartitionedPrefix", "PartitionDateSource"}}};
}

XmlShape notification() {
  return {.contents = {{"NotificationConfiguration", "EventBridgeConfiguration",
                        "QueueConfiguration TopicConfiguration CloudFunctionConfiguration"},
                       lenient("EventBridgeConfiguration"),
                       {"QueueConfiguration", "Id Queue Filter", "Event"},
                       {"TopicConfiguration", "Id Topic Filter", "Event"},
                       {"CloudFunctionConfiguration", "Id CloudFunction InvocationRole Filter",
                        "Event"},
                       {"Filter", "S3Key"},
                       {"S3Key", "", "FilterRule"},
                       {"FilterRule", "Name Value"}},
          .max_elements = 4096};
}

XmlShape object_lock() {
  return {{{"ObjectLockConfiguration", "ObjectLockEnabled Rule"},
           {"Rule", "DefaultRetention"},
           {"DefaultRetention", "Mode Days Years DefaultEventHold"},
           lenient("DefaultEventHold")}};
}

// DeleteReplication is MinIO's.
XmlShape replication() {
  return {.contents = {{"ReplicationConfiguration", "Role", "Rule", 1001},
                       {"Rule",
                        "ID Priority Prefix Filter Status SourceSelectionCriteria Destination "
                        "ExistingObjectReplication DeleteMarkerReplication DeleteReplication"},
                       {"Filter", "Prefix Tag And"},
                       {"And", "Prefix", "Tag"},
                       kTag,
                       {"SourceSelectionCriteria", "SseKmsEncryptedObjects ReplicaModifications"},
                       {"SseKmsEncryptedObjects", "Status"},
                       {"ReplicaModifications", "Status"},
                       {"ExistingObjectReplication", "Status"},
                       {"DeleteMarkerReplication", "Status"},
                       {"DeleteReplication", "Status"},
                       {"Destination",
                        "Bucket Account StorageClass AccessControlTranslation "
                        "EncryptionConfiguration ReplicationTime Metrics"},
                       lenient("AccessControlTranslation"),
                       {"EncryptionConfiguration", "ReplicaKmsKeyID"},
                       {"ReplicationTime", "Status Time"},
                       {"Time", "Minutes"},
                       {"Metrics", "Status EventThreshold"},
                       {"EventThreshold", "Minutes"}},
          .max_elements = 20'000};
}

XmlShape restore_request() {
  return {{{"RestoreRequest",
            "Days GlacierJobParameters Type Tier Description SelectParameters OutputLocation"},
           {"GlacierJobParameters", "Tier"},
           lenient("SelectParameters"),
           lenient("OutputLocation")}};
}

XmlShape website() {
  return {
      {{"WebsiteConfiguration", "IndexDocument ErrorDocument RedirectAllRequestsTo RoutingRules"},
       {"IndexDocument", "Suffix"},
       {"ErrorDocument", "Key"},
       {"RedirectAllRequestsTo", "HostName Protocol"},
       {"RoutingRules", "", "RoutingRule"},
       {"RoutingRule", "Condition Redirect"},
       {"Condition", "KeyPrefixEquals HttpErrorCodeReturnedEquals"},
       {"Redirect", "HostName Protocol HttpRedirectCode ReplaceKeyPrefixWith ReplaceKeyWith"}}};
}

}  // namespace

const std::vector<XmlShape>& xml_shapes() {
  static const std::vector<XmlShape> kAll = {
      access_control_policy(),
      complete_multipart_upload(),
      cors(),
      delete_objects_shape(),
      encryption_shape(),
      lifecycle(),
      logging(),
      notification(),
      object_lock(),
      replication(),
      restore_request(),
      website(),
      {{lenient("CreateBucketConfiguration", "LocationConstraint Tags"),
        {"Tags", "", "Tag"},
        kTag}},
      {{XmlContent{"LegalHold", "Status"}}},
      {{{"OwnershipControls", "Rule"}, XmlContent{"Rule", "ObjectOwnership"}}},
      {{XmlContent{"PublicAccessBlockConfiguration",
                   "BlockPublicAcls IgnorePublicAcls BlockPublicPolicy RestrictPublicBuckets"}}},
      {{XmlContent{"RequestPaymentConfiguration", "Payer"}}},
      {{{"Retention", "Mode RetainUntilDate EventHold EventHoldDuration"},
        lenient("EventHoldDuration")}},
      {{{"Tagging", "TagSet"}, {"TagSet", "", "Tag"}, kTag}},
      // MinIO's clients for Python and JavaScript write MFADelete.
      {{XmlContent{"VersioningConfiguration", "Status MfaDelete MFADelete ExcludeFolders"}}},
  };
  return kAll;
}

const XmlShape& xml_shape(std::string_view root) {
  const auto found = std::ranges::find(xml_shapes(), root, &XmlShape::root);
  DRUMLIN_CHECK(found != xml_shapes().end(), "no XML shape has the root ", root);
  return *found;
}

}  // namespace drumlin::s3
