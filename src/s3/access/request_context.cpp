#include "s3/access/request_context.h"

#include <algorithm>
#include <span>
#include <string>

#include "auth/acl.h"
#include "s3/config/encryption.h"
#include "s3/config/lock.h"
#include "s3/config/website.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/tags.h"
#include "store/version_id.h"

namespace drumlin::s3 {
namespace {

using auth::PolicyContext;
using auth::PolicyKey;

constexpr std::string_view kDefaultMaxKeys = "1000";  // for a listing without max-keys

struct OfHeader {
  std::string_view name;
  PolicyKey key;
};
constexpr OfHeader kOfClients[] = {
    {"Referer", PolicyKey::kReferer},
    {"User-Agent", PolicyKey::kUserAgent},
};
constexpr OfHeader kOfHeaders[] = {
    {"If-Match", PolicyKey::kIfMatch},
    {"x-amz-content-sha256", PolicyKey::kContentSha256},
    {"x-amz-metadata-directive", PolicyKey::kMetadataDirective},
};
// Parts, completions and renames tolerate these, but do not act on them.
constexpr OfHeader kOfNewObjects[] = {
    {"x-amz-acl", PolicyKey::kAcl},
    {"x-amz-server-side-encryption", PolicyKey::kServerSideEncryption},
    {"x-amz-storage-class", PolicyKey::kStorageClass},
};

// These are refused with operations that do not act on them.
constexpr OfHeader kOfGrants[] = {
    {"x-amz-grant-full-control", PolicyKey::kGrantFullControl},
    {"x-amz-grant-read", PolicyKey::kGrantRead},
    {"x-amz-grant-read-acp", PolicyKey::kGrantReadAcp},
    {"x-amz-grant-write", PolicyKey::kGrantWrite},
    {"x-amz-grant-write-acp", PolicyKey::kGrantWriteAcp},
};
constexpr OfHeader kOfWrites[] = {
    {kHoldHeader, PolicyKey::kLegalHold},
    {kModeHeader, PolicyKey::kLockMode},
    {kRedirectHeader, PolicyKey::kRedirectLocation},
    {"x-amz-server-side-encryption-aws-kms-key-id", PolicyKey::kKmsKeyId},
    {"x-amz-server-side-encryption-customer-algorithm", PolicyKey::kCustomerAlgorithm},
};
// What the first request of an upload has decided.
constexpr OfHeader kOfEncryption[] = {
    {"x-amz-server-side-encryption", PolicyKey::kServerSideEncryption},
    {"x-amz-server-side-encryption-aws-kms-key-id", PolicyKey::kKmsKeyId},
    {"x-amz-server-side-encryption-customer-algorithm", PolicyKey::kCustomerAlgorithm},
};
constexpr OfHeader kOfNewBuckets[] = {{"x-amz-object-ownership", PolicyKey::kObjectOwnership}};

// An empty header requests nothing, so it must not satisfy a policy that requires the header.
void add_headers(std::span<const OfHeader> table, const http::Headers& headers,
                 PolicyContext& out) {
  for (const OfHeader& each : table) {
    const std::string_view value = headers.get(each.name);
    if (!value.empty()) out.add(each.key, std::string(value));
  }
}

bool writes_object(Operation operation) {
  return operation == Operation::kPutObject || operation == Operation::kPostObject ||
         operation == Operation::kCopyObject || operation == Operation::kCreateUpload ||
         continues_upload(operation);
}

void add_write(const AdmissionRequest& asking, PolicyContext& out) {
  if (asking.operation != Operation::kCompleteUpload) add_headers(kOfWrites, asking.headers, out);
  const bool prepares = asking.operation == Operation::kCreateUpload ||
                        asking.operation == Operation::kUploadPart ||
                        asking.operation == Operation::kUploadPartCopy;
  out.add(PolicyKey::kObjectCreation, prepares ? "false" : "true");
  // With a malformed date the write will be refused.
  if (const auto until = retention_date(asking.headers.get(kUntilHeader))) {
    out.add_retention(*until, asking.now);
  }
}

void add_lock_keys(const shard::ObjectLock& lock, WallTime now, PolicyContext& out) {
  if (lock.mode == shard::ObjectLock::Mode::kNone) return;
  out.add(PolicyKey::kLockMode, std::string(lock_mode_name(lock.mode)));
  out.add_retention(lock.until, now);
}

// ACLs that grant nothing extra are not stored, so such an upload may have begun with either name.
void add_canned_acl(const shard::ObjectAttributes& upload, PolicyContext& out) {
  if (auth::is_canned_acl(upload.acl, false)) out.add(PolicyKey::kAcl, upload.acl);
  if (!upload.acl.empty()) return;
  out.add(PolicyKey::kAcl, "private");
  if (!upload.owner) out.add(PolicyKey::kAcl, "bucket-owner-full-control");
}

void add_list(const AdmissionRequest& asking, PolicyContext& out) {
  const Query& query = asking.target.query;
  if (const auto prefix = query.find("prefix")) out.add(PolicyKey::kPrefix, std::string(*prefix));
  if (const auto delimiter = query.find("delimiter")) {
    out.add(PolicyKey::kDelimiter, std::string(*delimiter));
  }
  const std::string_view limit = query.get("max-keys");
  out.add(PolicyKey::kMaxKeys, std::string(limit.empty() ? kDefaultMaxKeys : limit));
}

// An id is accepted in either case, and a policy must match it in both.
std::string canonical_version(std::string_view text) {
  const std::optional<uint64_t> id = store::parse_version(text);
  return id ? store::version_text(*id) : std::string(text);
}

// https://docs.aws.amazon.com/AmazonS3/latest/API/bucket-policy-s3-sigv4-conditions.html
void add_signature(const AdmissionRequest& asking, PolicyContext& out) {
  const auth::Verified& verified = asking.verified;
  if (verified.access_key.empty()) return;  // nothing was signed
  const bool by_header = asking.headers.has("Authorization");
  out.add(PolicyKey::kAuthType, verified.presigned ? "REST-QUERY-STRING"
                                : by_header        ? "REST-HEADER"
                                                   : "POST");
  out.add(PolicyKey::kSignatureVersion, verified.signature.empty() ? "AWS" : "AWS4-HMAC-SHA256");
  // AWS gives Version 2 the age 0. A form that is dated in the future may have any age, so it must
  // not pass a limit.
  WallTime signed_at = verified.signed_at.value_or(asking.now);
  if (signed_at > asking.now + auth::kMaxClockSkew) signed_at = WallTime();
  const Duration age = std::max(asking.now - signed_at, Duration(0));
  out.add(PolicyKey::kSignatureAge, std::to_string(to_ms(age)));
}

// Adds both spellings: "bucket/key" as in Amazon's examples, and "/bucket/key".
void add_source(std::string_view header, PolicyContext& out) {
  const Outcome<Target> source = parse_copy_source(header);
  if (!source.ok()) return;  // the copy will be refused
  const std::string path = source->bucket + "/" + source->key;
  out.add(PolicyKey::kCopySource, path);
  out.add(PolicyKey::kCopySource, "/" + path);
}

}  // namespace

bool continues_upload(Operation operation) {
  return operation == Operation::kUploadPart || operation == Operation::kUploadPartCopy ||
         operation == Operation::kCompleteUpload;
}

void copy_client_headers(const http::Headers& from, http::Headers& to) {
  for (const OfHeader& each : kOfClients) {
    if (const auto value = from.find(each.name)) to.append(each.name, *value);
  }
}

std::shared_ptr<const PolicyContext> policy_context(const AdmissionRequest& asking,
                                                    const auth::Principal& who,
                                                    const Settings& settings) {
  auto out = std::make_shared<PolicyContext>(auth::policy_caller(who, settings.access_key));
  out->add_time(asking.now);
  out->add(PolicyKey::kSourceIp, std::string(asking.from));
  out->add(PolicyKey::kSecureTransport,
           asking.forwarded_tls.value_or(settings.tls) ? "true" : "false");
  out->add_endpoint(settings.region, asking.tls_version);
  if (who.token_issued) out->add_session(*who.token_issued);
  const auto add_given = [&](std::span<const OfHeader> table) {
    for (const OfHeader& each : table) {
      if (const auto value = asking.headers.find(each.name))
        out->add(each.key, std::string(*value));
    }
  };
  add_given(kOfClients);
  add_given(kOfHeaders);
  if (!continues_upload(asking.operation) && asking.operation != Operation::kRenameObject) {
    add_headers(kOfNewObjects, asking.headers, *out);
  }
  // Amazon accepts only "*", so policies that forbid overwriting only test whether the key has a
  // value. A list of ETags, which Drumlin accepts, must not satisfy them.
  if (asking.headers.get("If-None-Match") == "*") out->add(PolicyKey::kIfNoneMatch, "*");
  add_headers(kOfGrants, asking.headers, *out);
  if (writes_object(asking.operation)) add_write(asking, *out);
  if (asking.operation == Operation::kCreateBucket)
    add_headers(kOfNewBuckets, asking.headers, *out);
  if (const auto source = asking.headers.find("x-amz-copy-source")) add_source(*source, *out);
  if (const auto version = asking.target.query.find("versionId")) {
    out->add(PolicyKey::kVersionId, canonical_version(*version));
  }
  const bool lists = asking.operation == Operation::kListObjects ||
                     asking.operation == Operation::kListObjectsV2 ||
                     asking.operation == Operation::kListObjectVersions;
  if (lists) add_list(asking, *out);
  add_signature(asking, *out);
  // Without REPLACE a copy ignores the tags of its request.
  const bool ignores_tags = asking.operation == Operation::kCopyObject &&
                            asking.headers.get(kTaggingDirective) != "REPLACE";
  if (const auto tags = tags_of(asking.headers); tags.ok() && !ignores_tags) {
    for (const auto& [key, value] : *tags)
      out->add_new_tag(key, value);
  }
  return out;
}

std::shared_ptr<const PolicyContext> with_new_tags(
    const std::shared_ptr<const PolicyContext>& context, const shard::Pairs& tags) {
  if (!context) return context;
  auto out = std::make_shared<PolicyContext>(*context);
  for (const auto& [key, value] : tags)
    out->add_new_tag(key, value);
  return out;
}

std::shared_ptr<const PolicyContext> with_retention(
    const std::shared_ptr<const PolicyContext>& context, const shard::ObjectLock& lock,
    WallTime now) {
  if (!context) return context;
  auto out = std::make_shared<PolicyContext>(*context);
  add_lock_keys(lock, now, *out);
  return out;
}

std::shared_ptr<const PolicyContext> with_upload(const PolicyContext& context,
                                                 const shard::ObjectAttributes& upload,
                                                 WallTime now) {
  auto out = std::make_shared<PolicyContext>(context);
  http::Headers encryption;
  add_encryption(upload.seal, encryption);
  for (const OfHeader& each : kOfEncryption) {
    const auto value = encryption.find(each.name);
    if (value && !context.has(each.key)) out->add(each.key, std::string(*value));
  }
  add_canned_acl(upload, *out);
  out->add(PolicyKey::kStorageClass,
           std::string(shown_storage_class(shard::storage_class(upload))));
  add_lock_keys(upload.lock, now, *out);
  if (upload.lock.hold) out->add(PolicyKey::kLegalHold, "ON");
  return out;
}

std::shared_ptr<const PolicyContext> with_value(const std::shared_ptr<const PolicyContext>& context,
                                                PolicyKey key, std::string_view value) {
  if (!context) return context;
  auto out = std::make_shared<PolicyContext>(*context);
  out->add(key, std::string(value));
  return out;
}

std::shared_ptr<const PolicyContext> with_version(
    const std::shared_ptr<const PolicyContext>& context, std::optional<std::string_view> id) {
  return id ? with_value(context, PolicyKey::kVersionId, canonical_version(*id)) : context;
}

}  // namespace drumlin::s3
