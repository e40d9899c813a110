// Builds the policy context (the condition keys) of an S3 request. Internal to the room.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "auth/policy/context.h"
#include "s3/protocol/operations.h"

namespace drumlin::s3 {

// A request that is to be admitted.
struct AdmissionRequest {
  Operation operation;
  const Target& target;
  const http::Headers& headers;
  const auth::Verified& verified;
  std::string_view from;  // the address of the client
  WallTime now;
  std::string_view tls_version = {};  // as Stream::tls_version()
  std::optional<bool> forwarded_tls = {};
};

// UploadPart, UploadPartCopy and CompleteMultipartUpload.
bool continues_upload(Operation operation);

// Copies the headers that policies read about the client to an internal request on its behalf.
void copy_client_headers(const http::Headers& from, http::Headers& to);

std::shared_ptr<const auth::PolicyContext> policy_context(const AdmissionRequest& asking,
                                                          const auth::Principal& who,
                                                          const Settings& settings);

// Returns a copy of the context with object tags from a request's body or a copy's source.
std::shared_ptr<const auth::PolicyContext> with_new_tags(
    const std::shared_ptr<const auth::PolicyContext>& context, const shard::Pairs& tags);

// Returns a copy with the retention of `lock`, if it has one.
std::shared_ptr<const auth::PolicyContext> with_retention(
    const std::shared_ptr<const auth::PolicyContext>& context, const shard::ObjectLock& lock,
    WallTime now);

// Returns a copy with the encryption, canned ACL and lock of the upload that the request continues.
// Keys that the request sets itself keep their values.
std::shared_ptr<const auth::PolicyContext> with_upload(const auth::PolicyContext& context,
                                                       const shard::ObjectAttributes& upload,
                                                       WallTime now);

// Returns a copy with one more value.
std::shared_ptr<const auth::PolicyContext> with_value(
    const std::shared_ptr<const auth::PolicyContext>& context, auth::PolicyKey key,
    std::string_view value);

// Returns a copy for one object of a batch, or for the source of a copy. `id` is nullopt if no
// version is named.
std::shared_ptr<const auth::PolicyContext> with_version(
    const std::shared_ptr<const auth::PolicyContext>& context, std::optional<std::string_view> id);

}  // namespace drumlin::s3
