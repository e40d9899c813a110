// DeleteObject.
#include "s3/config/lock.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {

Outcome<Response> delete_object(Context& context, const Request& request) {
  const std::string& key = request.target.key;
  store::WriteTerms terms;
  DRUMLIN_S3_ASSIGN(terms.when, delete_condition(request.head.headers));
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  DRUMLIN_S3_ASSIGN(terms.source, source_version_of(context, request));
  if (request.head.headers.has(shard::kReplicaHeader)) terms.means = shard::Author::Means::kReplica;
  const std::string named(request.target.query.get("versionId"));
  terms.request =
      request_digest(request, key, terms.when, named + source_version_text(request.head.headers));
  const auto written = context.ask(store::DeleteObject{request.target.bucket, key, terms, version,
                                                       bypasses_governance(request.head.headers)});
  if (!written.ok()) return bucket_error(written.status(), request.target.bucket);
  if (written->outcome == store::Written::Outcome::kRetained) return locked_error();
  if (written->outcome != store::Written::Outcome::kDone) {
    if (terms.source.any() && !terms.when.any()) return refused(*written, key, kSourceIdHeader);
    return refused_delete(*written, key, named, terms.when);
  }
  Response response;
  response.status = 204;
  response.headers.append(kVersionHeader, std::to_string(written->version));
  add_version(request, written->named, response.headers);
  return response;
}

}  // namespace drumlin::s3
