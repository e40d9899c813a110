// The operations of the S3 API that exist, one function each, and the choice among them. Each
// function yields and returns what to answer. Internal to the room.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "s3/protocol/request.h"

namespace drumlin::s3 {

enum class Operation : unsigned char {
  kListBuckets,
  kCreateBucket,
  kHeadBucket,
  kDeleteBucket,
  kGetBucketLocation,
  kListObjects,
  kListObjectsV2,
  kListObjectVersions,
  kListenBucketNotification,  // MinIO's: an answer without an end
  kListenNotification,        // the same for all buckets
  kDeleteObjects,
  kGetConfiguration,     // of a bucket or an object: policy, cors, acl, ...
  kDeleteConfiguration,  // the same
  kPutConfiguration,     // of a bucket
  kPutObject,
  kPostObject,  // an upload by POST form
  kGetObject,
  kHeadObject,
  kGetObjectAttributes,
  kDeleteObject,
  kGetObjectTagging,
  kPutObjectTagging,
  kDeleteObjectTagging,
  kGetObjectAcl,
  kPutObjectAcl,
  kGetObjectRetention,
  kPutObjectRetention,
  kGetObjectLegalHold,
  kPutObjectLegalHold,
  kRestoreObject,
  kGetReplicationMetrics,  // these three are MinIO's
  kResetReplication,
  kGetReplicationReset,
  kRenameObject,
  kCopyObject,
  kCreateUpload,
  kUploadPart,
  kUploadPartCopy,
  kCompleteUpload,
  kAbortUpload,
  kListParts,
  kListUploads,
  kPreflight,      // OPTIONS: asks whether the rules of the bucket allow a request
  kSecurityToken,  // a form that is posted to no bucket: see s3/access/sts.h
  kNone,           // refused before one was chosen
};
inline constexpr size_t kOperations = static_cast<size_t>(Operation::kNone) + 1;
std::string_view operation_name(Operation operation);

// By method and target. Subresources that do not exist here are kNotImplemented, never ignored: a
// client that asked for ?tagging must not get the object. Parameters that change nothing (x-id) are
// ignored.
Outcome<Operation> route(std::string_view method, const Target& target);

// A PUT is a copy if it names a source.
Operation with_source(Operation operation, const http::Headers& headers);

// A request that stores nothing, without the headers that describe what is to be stored: clients send
// one set of headers with all their requests. They are removed so that they cannot satisfy a policy
// either. Nothing if there are none.
std::optional<http::RequestHead> without_meaningless_headers(Operation operation,
                                                             const http::RequestHead& head);

// Refuses headers that would change what the operation means and are not built, kNotImplemented.
Check refuse_unbuilt_headers(Operation operation, const http::Headers& headers);

Outcome<Response> run(Operation operation, Context& context, const Request& request);

Outcome<Response> list_buckets(Context& context, const Request& request);   // service.cpp
Outcome<Response> create_bucket(Context& context, const Request& request);  // bucket.cpp
Outcome<Response> head_bucket(Context& context, const Request& request);
Outcome<Response> delete_bucket(Context& context, const Request& request);
Outcome<Response> get_bucket_location(Context& context, const Request& request);
Outcome<Response> list_objects(Context& context, const Request& request);  // list.cpp
Outcome<Response> list_objects_v2(Context& context, const Request& request);
Outcome<Response> listen_notification(Context& context, const Request& request);
Outcome<Response> list_object_versions(Context& context, const Request& request);
Outcome<Response> put_object(Context& context, const Request& request);   // s3/object/put.cpp
Outcome<Response> post_object(Context& context, const Request& request);  // s3/object/post.cpp
Outcome<Response> get_object(Context& context, const Request& request);   // s3/object/get.cpp
Outcome<Response> head_object(Context& context, const Request& request);
Outcome<Response> get_object_attributes(Context& context,
                                        const Request& request);  // s3/object/attributes.cpp
Outcome<Response> delete_object(Context& context, const Request& request);  // s3/object/delete.cpp
Outcome<Response> get_object_tagging(Context& context,
                                     const Request& request);  // s3/object/tags.cpp
Outcome<Response> put_object_tagging(Context& context, const Request& request);
Outcome<Response> delete_object_tagging(Context& context, const Request& request);
Outcome<Response> get_object_acl(Context& context, const Request& request);  // acl.cpp
Outcome<Response> put_object_acl(Context& context, const Request& request);
Outcome<Response> get_object_retention(Context& context,
                                       const Request& request);  // s3/config/lock.cpp
Outcome<Response> put_object_retention(Context& context, const Request& request);
Outcome<Response> get_object_legal_hold(Context& context, const Request& request);
Outcome<Response> put_object_legal_hold(Context& context, const Request& request);
Outcome<Response> delete_objects(Context& context,
                                 const Request& request);  // s3/object/delete_many.cpp
Outcome<Response> restore_object(Context& context, const Request& request);  // s3/object/tiers.cpp
// s3/vendor/replication_state.cpp
Outcome<Response> get_replication_metrics(Context& context, const Request& request);
Outcome<Response> reset_replication(Context& context, const Request& request);
Outcome<Response> get_replication_reset(Context& context, const Request& request);
Outcome<Response> rename_object(Context& context, const Request& request);  // rename.cpp
Outcome<Response> copy_object(Context& context, const Request& request);    // copy.cpp
Outcome<Response> upload_part_copy(Context& context, const Request& request);
Outcome<Response> create_upload(Context& context, const Request& request);  // upload.cpp
Outcome<Response> abort_upload(Context& context, const Request& request);
Outcome<Response> list_parts(Context& context, const Request& request);
Outcome<Response> list_uploads(Context& context, const Request& request);
Outcome<Response> upload_part(Context& context, const Request& request);  // s3/multipart/part.cpp
Outcome<Response> complete_upload(Context& context,
                                  const Request& request);  // s3/multipart/complete.cpp
Outcome<Response> get_configuration(Context& context, const Request& request);  // configuration.cpp
Outcome<Response> delete_configuration(Context& context, const Request& request);
Outcome<Response> put_configuration(Context& context, const Request& request);

// The policy of a bucket, or whether it is public. kNoSuchBucketPolicy. s3/config/policy.cpp
Outcome<Response> show_bucket_policy(const shard::BucketRecord& bucket, bool status);
void add_policy_warnings(const shard::BucketRecord& bucket, http::Headers& headers);
// What is kept of a policy that is to be set: all of it, as it came. kMalformedPolicy.
Outcome<std::string> read_bucket_policy(const Context& context, const Request& request,
                                        std::string_view document);

// Of the bytes of a body. kNotFound says that a large one is gone, so another try finds another.
Error stored_body_error(const Status& status);

// From the store, for an operation on an existing bucket: kNotFound names it.
Error bucket_error(const Status& status, std::string_view bucket);

inline constexpr std::string_view kVersionHeader = "x-drumlin-version";

// A range of 0..limit for max-keys, max-buckets; `limit` if it is not there, and above.
Outcome<size_t> parse_limit(const Query& query, std::string_view name, size_t limit);
Outcome<size_t> parse_limit(std::optional<std::string_view> text, std::string_view name,
                            size_t limit);

}  // namespace drumlin::s3
