// GetObjectTagging, PutObjectTagging, DeleteObjectTagging.
#include "s3/protocol/tags.h"
#include "s3/access/request_context.h"
#include "s3/body/body.h"
#include "s3/object/get.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {
namespace {

constexpr uint64_t kMaxDocument = 64 << 10;

Response done(const Request& request, int status, uint64_t version,
              const std::optional<shard::NamedVersion>& named) {
  Response response;
  response.status = status;
  response.headers.append(kVersionHeader, std::to_string(version));
  add_version(request, named, response.headers);
  return response;
}

// The object, or that version of it, whose tags are meant.
Outcome<store::GotObject> find_tagged(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  auto got = context.ask(
      store::GetObject{request.target.bucket, request.target.key, false, {}, 0, version});
  if (!got.ok()) return bucket_error(got.status(), request.target.bucket);
  if (!got->found) return missing(request, *got);
  return std::move(*got);
}

Outcome<Response> set_tags(Context& context, const Request& request, shard::Pairs tags,
                           int status) {
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  store::Call call = context.call();
  call.access.in.context = with_new_tags(call.access.in.context, tags);
  const auto written =
      context.store.ask(store::SetTags{target.bucket, target.key, std::move(tags), version}, call);
  if (!written.ok()) return bucket_error(written.status(), target.bucket);
  if (written->outcome != store::Written::Outcome::kDone) {
    DRUMLIN_S3_ASSIGN(const auto there, find_tagged(context, request));  // yields the precise error
    return missing_before_read(request, there.version);
  }
  return done(request, status, written->version, written->named);
}

}  // namespace

Outcome<Response> get_object_tagging(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const store::GotObject got, find_tagged(context, request));
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.headers.append(kVersionHeader, std::to_string(got.version));
  response.text = tagging_document(got.object.attributes.tags);
  add_version(request, got.named, response.headers);
  return response;
}

Outcome<Response> put_object_tagging(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, plan_body(request, kMaxDocument, true));
  DRUMLIN_S3_ASSIGN(const auto memory, acquire_body_bytes(context, plan.size, context.deadline()));
  DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
  DRUMLIN_S3_ASSIGN(shard::Pairs tags, tags_in(body.bytes));
  return set_tags(context, request, std::move(tags), 200);
}

// Without tags there is nothing to write, which every release and a full disk allow.
Outcome<Response> delete_object_tagging(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const store::GotObject got, find_tagged(context, request));
  if (got.object.attributes.tags.empty()) return done(request, 204, got.version, got.named);
  return set_tags(context, request, {}, 204);
}

}  // namespace drumlin::s3
