// RenameObject: moves an object with its metadata to another key of its bucket, in one transaction.
// Its date is kept. Amazon has this only for directory buckets.
#include <optional>
#include <string>

#include "base/text/uri.h"
#include "s3/config/lock.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {
namespace {

constexpr std::string_view kSource = "x-amz-rename-source";
constexpr std::string_view kToken = "x-amz-client-token";
constexpr size_t kMaxTokenBytes = 64;
constexpr uint64_t kImpossibleVersion = UINT64_MAX;
constexpr int kRenameAttempts = 4;  // both objects may change after their conditions are checked

// As the key in a path is checked.
Outcome<std::string> as_source_key(std::string key, std::string_view header) {
  if (key.empty() || !valid_utf8(key) || key.contains('\0')) {
    return invalid_argument("The source of a rename must be a key: UTF-8 without NUL.", kSource,
                            header);
  }
  if (key.size() > kMaxKeyBytes) return ErrorCode::kKeyTooLong;
  return key;
}

// "/bucket/key" and "bucket/key" as in the source of a copy, and "key", which most clients send.
Outcome<std::string> source_key(const Context& context, const Request& request) {
  const std::string_view text = request.head.headers.get(kSource);
  const auto decoded = percent_decode(text, false);
  if (!decoded.has_value() || decoded->empty()) {
    return invalid_argument("The source of a rename must be a key, encoded for URLs.", kSource,
                            text);
  }
  const std::string bucket = request.target.bucket + "/";
  if (decoded->starts_with(bucket)) {
    Outcome<std::string> rest = as_source_key(decoded->substr(bucket.size()), text);
    if (!as_source_key(*decoded, text).ok()) return rest;
    // A key may begin with the name of its bucket.
    const auto as_key = context.ask(store::GetObject{request.target.bucket, *decoded});
    if (!as_key.ok() && !as_key.is(Code::kPermissionDenied)) {
      return bucket_error(as_key.status(), request.target.bucket);
    }
    if (!as_key.ok() || !as_key->found) return rest;
    return invalid_argument(
        "The source of the rename may be a key, or a bucket and a key: write it as /BUCKET/KEY.",
        kSource, text);
  }
  const bool has_bucket = decoded->starts_with("/" + bucket);
  return as_source_key(decoded->substr(has_bucket ? bucket.size() + 1 : 0), text);
}

// SDKs send a token with each rename, the same with each retry.
Outcome<shard::RequestDigest> name_of(const Request& request, std::string_view source) {
  const http::Headers& headers = request.head.headers;
  std::string_view id = headers.get(kToken);
  if (id.size() > kMaxTokenBytes) {
    return invalid_argument("A client token has at most 64 characters.", kToken, id);
  }
  if (id.empty()) id = headers.get(kRequestIdHeader);
  if (id.empty()) id = headers.get("amz-sdk-invocation-id");
  if (id.empty()) return shard::RequestDigest();
  return request_digest_under(id, request, request.target.key, {}, source);
}

struct Renaming {
  Context& context;
  const Request& request;
  const std::string source;
  const shard::RequestDigest name;

  // The conditions on the new key. Dates are checked here, so the object must then not change.
  Outcome<shard::Precondition> destination() {
    const http::Headers& headers = request.head.headers;
    DRUMLIN_S3_ASSIGN(shard::Precondition when, put_condition(headers));
    if (!headers.has("If-Modified-Since") && !headers.has("If-Unmodified-Since")) return when;
    const auto got = context.ask(store::GetObject{request.target.bucket, request.target.key});
    if (!got.ok()) return bucket_error(got.status(), request.target.bucket);
    if (!got->found) {
      if (headers.has("If-Modified-Since")) return ErrorCode::kPreconditionFailed;
      when.absent = true;
      return when;
    }
    DRUMLIN_S3_TRY(check_dates(headers, got->object));
    when.versions = {got->version};
    return when;
  }

  // Checks what the transaction cannot, and returns the conditions that are left to it.
  Outcome<shard::Precondition> check(const store::GotObject& before) {
    if (!before.found) return no_source();
    DRUMLIN_S3_TRY(check_conditions(request.head.headers, kSource, before.object));
    return destination();
  }

  // A refusal that the first attempt of this very rename may have caused.
  bool may_be_retry(const Error& refusal) const {
    return name && (refusal.code == ErrorCode::kNoSuchKey ||
                    refusal.code == ErrorCode::kPreconditionFailed);
  }

  // Returns nullopt if an object has changed since its conditions were checked.
  Outcome<std::optional<Response>> attempt() {
    const Target& target = request.target;
    const auto before = context.ask(store::GetObject{target.bucket, source});
    if (!before.ok()) return bucket_error(before.status(), target.bucket);
    const auto when = check(*before);
    if (!when.ok() && !may_be_retry(when.error())) return when.error();
    store::Operation put;
    put.kind = store::Operation::Kind::kPut;
    put.bucket = target.bucket;
    put.key = target.key;
    if (when.ok()) put.when = *when;
    // After a refusal the transaction only fetches the first response, and must move nothing.
    put.from = {target.bucket, source, when.ok() ? before->version : kImpossibleVersion,
                /*moves=*/true};
    const auto done = context.ask(store::Transact{{put}, name});
    if (!done.ok()) return bucket_error(done.status(), target.bucket);
    if (done->outcome == Code::kOk) {
      Response response;
      response.headers.append(kVersionHeader, std::to_string(done->results.front().version));
      add_new_version(done->results.front().named, response.headers);
      return std::optional(std::move(response));
    }
    if (!when.ok()) return when.error();
    if (done->results.front().detail == shard::Detail::kRetained) return locked_error();
    const auto now = context.ask(store::GetObject{target.bucket, source});
    if (!now.ok()) return bucket_error(now.status(), target.bucket);
    if (!now->found) return no_source();
    if (now->version != before->version) {
      if (!name) return std::optional<Response>();
      // The refusal is stored under the name, so another attempt would only get it again.
      DRUMLIN_S3_TRY(check_conditions(request.head.headers, kSource, now->object));
      return ErrorCode::kOperationAborted;
    }
    if (!put.when.any()) return ErrorCode::kOperationAborted;
    const auto outcome = done->outcome == Code::kNotFound
                             ? store::Written::Outcome::kNothingToMatch
                             : store::Written::Outcome::kConditionFailed;
    return refused({outcome, done->results.front().version}, target.key, condition_name(put.when));
  }

  Error no_source() const { return Error(ErrorCode::kNoSuchKey).with("Key", source); }
};

}  // namespace

Outcome<Response> rename_object(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const std::string source, source_key(context, request));
  if (source == request.target.key) {
    return Error(ErrorCode::kInvalidRequest, "An object cannot be renamed to the name it has.");
  }
  DRUMLIN_S3_ASSIGN(const shard::RequestDigest name, name_of(request, source));
  Renaming renaming{context, request, source, name};
  for (int round = 0; round < kRenameAttempts; ++round) {
    DRUMLIN_S3_ASSIGN(auto response, renaming.attempt());
    if (response.has_value()) return std::move(*response);
  }
  return ErrorCode::kOperationAborted;
}

}  // namespace drumlin::s3
