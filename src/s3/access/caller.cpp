#include "s3/access/caller.h"

#include <algorithm>
#include <utility>

#include "auth/minio_rules.h"
#include "auth/reach/offers.h"
#include "s3/access/actions.h"
#include "s3/multipart/upload.h"
#include "s3/routes.h"

namespace drumlin::s3 {
namespace {

std::string missing_key(const Error& error, const AdmissionRequest& asking) {
  for (const auto& [element, value] : error.details) {
    if (element == "Key") return value;
  }
  return asking.target.key;
}

// The caller, if its policies allowed all listings.
auth::Principal with_right_to_list(auth::Principal who) {
  auth::Rights rights;
  rights.policies.push_back({"readonly", *auth::built_in_policy("readonly")});
  who.rights = std::make_shared<const auth::Rights>(std::move(rights));
  return who;
}

// With auth.strict, a caller to whom no policy could show a bucket is refused, as at AWS. Otherwise
// its list is just empty.
Status may_list_buckets(store::Store& store, const auth::Principal& who, Instant deadline) {
  if (!who.rights || !who.rights->needs_policy ||
      auth::may_on_some_bucket(who, "s3:ListAllMyBuckets") ||
      auth::may_on_some_bucket(who, "s3:ListBucket") ||
      (auth::has_minio_policy(*who.rights) &&
       auth::may_on_some_bucket(who, "s3:GetBucketLocation"))) {
    return {};
  }
  DRUMLIN_ASSIGN(const auto table, store.ask(store::GetUsers{}, store::for_front(deadline)));
  if (!table->settings().strict) return {};
  return {Code::kPermissionDenied,
          who.name + " may not s3:ListAllMyBuckets: no policy allows it, or s3:ListBucket"};
}

}  // namespace

bool is_anonymous(const http::RequestHead& head) {
  static constexpr std::string_view kOfSignatures[] = {"AWSAccessKeyId",   "Signature",
                                                       "X-Amz-Algorithm",  "X-Amz-Signature",
                                                       "X-Amz-Credential", "X-Amz-Security-Token"};
  if (head.headers.has("Authorization")) return false;
  const auto query = parse_query(cut(head.target, '?').second);
  return query && std::none_of(query->begin(), query->end(), [](const auto& parameter) {
           return std::find(std::begin(kOfSignatures), std::end(kOfSignatures), parameter.first) !=
                  std::end(kOfSignatures);
         });
}

Outcome<auth::Verified> unsigned_request(const http::Headers& headers) {
  auth::Verified out;
  const auto declared = headers.find("x-amz-content-sha256");
  if (!declared) return out;
  if (auto error = auth::read_payload(*declared, out)) {
    return Error(ErrorCode::kInvalidArgument, std::move(error->message));
  }
  const bool signs = out.payload == auth::PayloadKind::kStreamingSigned ||
                     out.payload == auth::PayloadKind::kStreamingSignedTrailer;
  if (!signs) return out;
  return Error(ErrorCode::kAccessDenied, "A request without credentials cannot sign its body.");
}

std::optional<std::string> Callers::secret_of(std::string_view access_key, std::string_view token,
                                              Instant deadline, Found& found) {
  auto key = authenticator_.find_key(access_key, token, deadline);
  if (key.ok()) {
    found.who = std::move(key->who);
    found.access_key = access_key;
    return std::move(key->secret);
  }
  if (key.is(Code::kInvalidArgument)) {
    found.refused = ErrorCode::kInvalidToken;
  } else if (key.is(Code::kFailedPrecondition)) {
    found.refused = ErrorCode::kExpiredToken;
  } else if (!key.is(Code::kNotFound)) {
    found.refused = from_store(key.status());
  }
  return std::nullopt;
}

Outcome<uint64_t> Callers::expected_owner(const Caller& caller, std::string_view id,
                                          Instant deadline) {
  for (const uint64_t known : {caller.user(), shard::kRootUser}) {
    if (id == auth::canonical_user_id(known, settings_.access_key)) return known;
  }
  const auto table = store_.ask(store::GetUsers{}, store::for_front(deadline));
  if (!table.ok()) return from_store(table.status());
  const shard::UserRecord* const user = (*table)->user_with_canonical_id(id);
  return user != nullptr ? user->id : auth::kNoOwner;
}

Outcome<Caller> Callers::admit(auth::Principal principal, const AdmissionRequest& asking,
                               Instant deadline) {
  const Target& target = asking.target;
  principal.address = asking.from;
  Caller caller{access_for(std::move(principal), asking.operation, target, asking.headers)};
  auth::Access& access = caller.access;
  if (const auto expected = asking.headers.find("x-amz-expected-bucket-owner")) {
    DRUMLIN_S3_ASSIGN(access.in.expected_owner, expected_owner(caller, *expected, deadline));
  }
  if (target.bucket.empty() || asking.operation == Operation::kCreateBucket) {
    // The bucket may exist, and have a policy.
    if (access.who.rights || !target.bucket.empty()) {
      access.in.context = policy_context(asking, access.who, settings_);
    }
    Status may = auth::owner_filter(access.who, access.in).status();
    if (may.ok() && target.bucket.empty()) may = may_list_buckets(store_, access.who, deadline);
    return may.ok() ? Outcome<Caller>(std::move(caller)) : from_store(may);
  }
  const auto with_context = [&] {
    access.in.context = policy_context(asking, access.who, settings_);
  };
  // The source may lie in another bucket, which has a policy.
  if (access.who.rights || asking.headers.has("x-amz-copy-source")) with_context();
  // Tags and locks that a policy asks about come with the body. The request is judged when that is read.
  const bool later = asking.operation == Operation::kPutObjectTagging ||
                     asking.operation == Operation::kPutObjectRetention ||
                     asking.operation == Operation::kPutObjectLegalHold;
  const store::CheckBucket check{target.bucket, later ? std::string() : target.key};
  Status may = store_.ask(check, {deadline, access}).status();
  if (may.is(Code::kUnavailable) && !access.in.context) {
    with_context();
    may = store_.ask(check, {deadline, access}).status();
  }
  if (may.is(Code::kPermissionDenied) && asking.operation == Operation::kPutObjectTagging) {
    // The caller may own the object, and have no right in its bucket.
    may = store_.ask(store::CheckBucket{target.bucket, target.key}, {deadline, access}).status();
  }
  if (may.is(Code::kPermissionDenied) && access.in.context && continues_upload(asking.operation)) {
    may = admit_by_upload(std::move(may), asking, deadline, access);
  }
  // One that is not there is the operation's to tell.
  if (!may.ok() && !may.is(Code::kNotFound)) return from_store(may);
  if (may.ok() && asking.operation == Operation::kDeleteObject) {
    // For discreet(). After the delete a failure of this question could not be reported.
    may = may_list(target.bucket, target.key, access, deadline);
    if (!may.ok() && !may.is(Code::kPermissionDenied) && !may.is(Code::kNotFound))
      return from_store(may);
    caller.could_list = may.ok();
  }
  return caller;
}

Status Callers::admit_by_upload(Status denied, const AdmissionRequest& asking, Instant deadline,
                                auth::Access& access) {
  const Target& target = asking.target;
  const auto upload = parse_upload_id(target.query.get("uploadId"));
  if (!upload) return denied;
  // The node reads it for itself: the caller learns nothing but the decision.
  const store::Call own{deadline, {auth::Principal::root(), "drumlin:Serve"}};
  const auto known = store_.ask(store::ListParts{target.bucket, target.key, *upload}, own);
  if (!known.ok()) return known.status();
  if (!known->found) return denied;
  access.in.context = with_upload(*access.in.context, known->upload.attributes, asking.now);
  return store_.ask(store::CheckBucket{target.bucket, target.key}, {deadline, access}).status();
}

Status Callers::may_list(const std::string& bucket, std::string_view key, const auth::Access& of,
                         Instant deadline) {
  store::Call call{deadline, {of.who, "s3:ListBucket", {}, of.in}};
  // MinIO tells all who may make the request. The bucket's tenant and policy still count.
  if (of.who.rights && of.in.context &&
      auth::allowed_by_minio_policy(*of.who.rights, of.action.name(),
                                    bucket + "/" + std::string(key), *of.in.context)) {
    call.access.who = with_right_to_list(of.who);
  }
  Status may = store_.ask(store::CheckBucket{bucket, {}}, call).status();
  if (!may.is(Code::kPermissionDenied) || !of.in.context) return may;
  // A listing with the key as its prefix would show whether the object exists.
  call.access.in.context = with_value(of.in.context, auth::PolicyKey::kPrefix, key);
  return store_.ask(store::CheckBucket{bucket, {}}, call).status();
}

Outcome<Response> Callers::discreet(Outcome<Response> outcome, const Caller& caller,
                                    const AdmissionRequest& asking, Instant deadline) {
  const bool tells = outcome.ok() ? asking.operation == Operation::kDeleteObject
                                  : outcome.error().code == ErrorCode::kNoSuchKey ||
                                        outcome.error().code == ErrorCode::kNoSuchVersion;
  if (!tells) return outcome;
  std::string bucket = asking.target.bucket;
  // It may be the source of a copy or of a rename that is missing.
  const std::string key = outcome.ok() ? asking.target.key : missing_key(outcome.error(), asking);
  auth::Access list = caller.access;
  if (route_of(asking.operation).copies()) {
    const Outcome<Target> from = parse_copy_source(asking.headers.get("x-amz-copy-source"));
    if (from.ok() && from->key == key) {
      bucket = from->bucket;
      const auto version = from->query.find("versionId");
      list.action = read_action(version.has_value());
      list.in = {{}, with_version(list.in.context, version)};
    }
  }
  const Status may = may_list(bucket, key, list, deadline);
  if (may.ok() || (caller.could_list && !may.is(Code::kPermissionDenied))) return outcome;
  if (!outcome.ok()) return from_store(may);
  outcome->headers.remove(kVersionHeader);
  return outcome;
}

}  // namespace drumlin::s3
