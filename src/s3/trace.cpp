#include "s3/trace.h"

#include "base/text/uri.h"

namespace drumlin::s3 {
namespace {

// "BUCKET/KEY", and of the query only the version: the rest may hold a signature.
std::string resource_of(std::string_view target) {
  auto [path, query] = cut(target, '?');
  if (path.starts_with('/')) path.remove_prefix(1);
  std::string out = percent_decode(path, /*plus_is_space=*/false).value_or(std::string(path));
  for (; !query.empty(); query = cut(query, '&').second) {
    if (query.starts_with("versionId=")) out.append("?").append(cut(query, '&').first);
  }
  return out;
}

}  // namespace

bool is_change(const http::RequestHead& request) {
  return request.method != "GET" && request.method != "HEAD" && request.method != "OPTIONS";
}

void add_to_audit_log(audit::Log& log, const http::RequestHead& request, const Trace& trace,
                      WallTime now) {
  // Some failures of authentication have the status 400.
  const bool refused = trace.over_rate || (trace.user.empty() && trace.status == 400);
  if (!log.wants(trace.changes.value_or(is_change(request)) || refused, trace.status)) return;
  std::string resource = trace.resource.empty() ? resource_of(request.target) : trace.resource;
  if (!trace.form_key.empty())
    resource.append(resource.ends_with('/') ? "" : "/") += trace.form_key;
  std::vector<std::string> keys = trace.related;
  for (const DeletedKey& each : trace.deleted) {
    keys.push_back(each.key + (each.version_id.empty() ? "" : "?versionId=" + each.version_id) +
                   (each.error ? " (" + std::string(info(*each.error).name) + ")" : ""));
  }
  std::string source;
  for (const std::string_view header : {"x-amz-copy-source", "x-amz-rename-source"}) {
    if (const auto named = request.headers.find(header)) source = resource_of(*named);
  }
  using Kind = auth::Principal::Kind;
  const auto user = trace.kind == Kind::kAnonymous ? std::string_view() : trace.user;
  log.add({now, trace.on_api_port ? "api" : "s3", trace.request_id, user, trace.access_key,
           trace.from, request.method, trace.sts_action.empty() ? trace.action : trace.sts_action,
           resource, trace.status, trace.error, source, keys, refused, trace.kind == Kind::kRoot});
}

}  // namespace drumlin::s3
