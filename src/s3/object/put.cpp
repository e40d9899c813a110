// PutObject.
#include "s3/body/body.h"
#include "s3/body/large_body.h"
#include "s3/config/acl.h"
#include "s3/config/encryption.h"
#include "s3/config/lifecycle.h"
#include "s3/config/lock.h"
#include "s3/config/replication.h"
#include "s3/object/append.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {
namespace {

// All that is known of the object but its bytes; and the headers that tell of it.
void add_digests(Digests digests, shard::ObjectAttributes& attributes, http::Headers& headers) {
  headers.append("ETag", "\"" + digests.md5_hex + "\"");
  attributes.etag = std::move(digests.md5_hex);
  if (!digests.checksum.has_value()) return;
  const Checksum& checksum = *digests.checksum;
  attributes.checksums.emplace_back(checksum_name(checksum.kind), checksum.base64);
  headers.append(checksum_header(checksum.kind), checksum.base64);
  headers.append("x-amz-checksum-type", "FULL_OBJECT");
}

struct Putting {
  Context& context;
  const Request& request;
  const BodyPlan& plan;
  shard::ObjectAttributes attributes;
  store::WriteTerms terms;
  encryption::EncryptionRequest encryption;
  http::Headers headers;

  void describe(Digests digests) {
    add_digests(std::move(digests), attributes, headers);
    terms.request = request_digest(
        request, request.target.key, terms.when,
        content_of(attributes, encryption) + source_version_text(request.head.headers));
  }

  Outcome<Result<store::Written>> whole() {
    const Instant deadline = context.deadline();
    const auto backlog = context.intake.backlogs.of(context.caller.user(), plan.size);
    WriteBacklog::Entry entry(*backlog, plan.size);
    if (!entry.await_room(context.runtime, deadline).ok()) {
      return from_store({Code::kExhausted, "too many large writes wait to be stored"});
    }
    DRUMLIN_S3_ASSIGN(const auto memory, acquire_body_bytes(context, plan.size, deadline));
    DRUMLIN_S3_ASSIGN(Body body, read_body(context, request, plan));
    describe(std::move(body.digests));
    entry.arrived();
    return context.ask(store::PutObject{request.target.bucket, request.target.key,
                                        std::move(attributes), std::move(body.blob), terms,
                                        encryption});
  }

  Outcome<Result<store::Written>> in_chunks() {
    DRUMLIN_S3_ASSIGN(const auto memory, acquire_chunks(context, plan.size, context.deadline()));
    auto begun = DraftWriter::begin(
        context, {request.target.bucket, request.target.key, 0, encryption}, plan.size);
    if (!begun.ok() && may_be_retry(request, terms, begun.error())) {
      DRUMLIN_S3_ASSIGN(Digests digests, discard_body(context, request, plan));
      describe(std::move(digests));
      return answer_to_retry(context, request, terms, begun.error());
    }
    DRUMLIN_S3_ASSIGN(const auto writer, std::move(begun));
    BodyReader reader(context, request, plan);
    DRUMLIN_S3_ASSIGN(Digests digests, writer->take(reader, plan.size));
    describe(std::move(digests));
    return context.ask(store::PutLarge{request.target.bucket, request.target.key,
                                       std::move(attributes), writer->draft(), terms});
  }
};

}  // namespace

Outcome<Response> put_object(Context& context, const Request& request) {
  if (request.head.headers.has(kWriteOffsetHeader)) return append_object(context, request);
  // All that the headers can tell is judged before the body is read, or even asked for.
  DRUMLIN_S3_ASSIGN(shard::ObjectAttributes attributes, attributes_of(request.head.headers));
  DRUMLIN_S3_TRY(mark_replica(context, request, attributes));
  DRUMLIN_S3_ASSIGN(attributes.tags, tags_of(request.head.headers));
  DRUMLIN_S3_ASSIGN(attributes.lock, lock_of(context, request));
  DRUMLIN_S3_ASSIGN(attributes.acl, acl_of_new_object(context, request));
  store::WriteTerms terms;
  if (request.form != nullptr) terms.means = shard::Author::Means::kForm;
  DRUMLIN_S3_ASSIGN(terms.when, put_condition(request.head.headers));
  DRUMLIN_S3_ASSIGN(terms.source, source_version_of(context, request));
  const uint64_t most = context.settings.large_bodies ? context.settings.max_put_bytes
                                                      : context.settings.max_body_bytes;
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, plan_body(request, most, true));
  DRUMLIN_S3_ASSIGN(encryption::EncryptionRequest encryption, encryption_of(request.head.headers));
  Putting putting{
      context, request, plan, std::move(attributes), std::move(terms), std::move(encryption), {}};
  const bool large = context.settings.large_bodies && plan.size > context.settings.inline_bytes;
  DRUMLIN_S3_ASSIGN(const auto written, large ? putting.in_chunks() : putting.whole());
  if (!written.ok()) return bucket_error(written.status(), request.target.bucket);
  if (written->outcome == store::Written::Outcome::kRetained) return locked_error();
  if (written->outcome != store::Written::Outcome::kDone) {
    return refused(*written, request.target.key, condition_name(putting.terms));
  }
  Response response;
  response.headers = std::move(putting.headers);
  response.headers.append(kVersionHeader, std::to_string(written->version));
  add_new_version(written->named, response.headers);
  add_new_encryption(written->seal, response.headers);
  add_expiry(written->expiry, response.headers);
  return response;
}

}  // namespace drumlin::s3
