#include "s3/trace.h"

#include "base/text/uri.h"
#include "s3/access/sts.h"
#include "s3/config/lock.h"
#include "s3/routes.h"

namespace drumlin::s3 {
namespace {

// "BUCKET/KEY", and of the query only the version: the rest may hold a signature.
std::string resource_of(std::string_view target, bool plus_is_space = false) {
  auto [path, query] = cut(target, '?');
  if (path.starts_with('/')) path.remove_prefix(1);
  std::string out = percent_decode(path, plus_is_space).value_or(std::string(path));
  for (const auto& [name, value] : parse_query(query).value_or(Parameters())) {
    if (name == "versionId") out.append("?versionId=").append(value);
  }
  return out;
}

// Decoded as the operation does it, or the log would name another object.
std::string source_resource(Operation operation, std::string_view header) {
  if (operation != Operation::kRenameObject) return resource_of(header, /*plus_is_space=*/true);
  if (header.starts_with('/')) header.remove_prefix(1);
  return percent_decode(header, /*plus_is_space=*/false).value_or(std::string(header));
}

std::string_view source_in(const http::Headers& headers) {
  return headers.find("x-amz-rename-source").value_or(headers.get("x-amz-copy-source"));
}

// Empty if the action reads no policy. It ignores other parameters, which may hold any text.
std::string_view policy_parameter_of(std::string_view action) {
  if (action.starts_with("sts:")) return "Policy";
  if (action == "iam:CreateRole") return "AssumeRolePolicyDocument";
  for (const std::string_view each :
       {"iam:CreatePolicy", "iam:CreatePolicyVersion", "iam:PutUserPolicy", "iam:PutGroupPolicy",
        "iam:PutRolePolicy", "iam:UpdateAssumeRolePolicy"}) {
    if (action == each) return "PolicyDocument";
  }
  return {};
}

}  // namespace

void note_headers(const http::Headers& headers, Trace& trace) {
  trace.source = source_in(headers);
  trace.details.bypasses_governance =
      route_of(trace.operation).accepts(HeaderSet::kGovernanceBypass) &&
      bypasses_governance(headers);
}

void note_policies(const http::RequestHead& request, std::string_view form, Trace& trace) {
  const std::string_view wanted = policy_parameter_of(trace.sts_action);
  if (wanted.empty()) return;
  for (const std::string_view part : {cut(request.target, '?').second, form}) {
    for (auto& [name, value] : parse_query(part).value_or(Parameters())) {
      if (name != wanted) continue;
      trace.details.policies = {std::move(value)};
      return;  // the action reads only the first, too
    }
  }
}

bool is_change(const http::RequestHead& request) {
  if (Sts::is_for(request)) return true;  // STS also issues credentials for a GET
  return request.method != "GET" && request.method != "HEAD" && request.method != "OPTIONS";
}

RequestSummary summary_of(const http::RequestHead& request, const Trace& trace) {
  return {trace.operation == Operation::kNone
              ? "S3"
              : "S3 " + std::string(operation_name(trace.operation)),
          {{"aws.request_id", trace.request_id},
           {"user.name", trace.user},
           {"error.type", std::string(trace.error)},
           {"url.path", request.target.substr(0, request.target.find('?'))}}};
}

void add_to_audit_log(audit::Log& log, const http::RequestHead& request, const Trace& trace,
                      WallTime now) {
  // Some failures of authentication have the status 400.
  const bool refused = trace.over_rate || (trace.user.empty() && trace.status == 400);
  const bool changes =
      trace.changes.value_or(is_change(request)) || !trace.details.token.created_user.empty();
  if (!log.wants(changes || refused, trace.status)) return;
  std::string resource = trace.resource.empty() ? resource_of(request.target) : trace.resource;
  if (!trace.form_key.empty())
    resource.append(resource.ends_with('/') ? "" : "/") += trace.form_key;
  std::vector<std::string> keys = trace.related;
  audit::Details details = trace.details;
  for (const DeletedKey& each : trace.deleted) {
    details.results.push_back(audit::outcome_of(each.error ? info(*each.error).status : 200));
    details.versions.push_back(each.affected);
    keys.push_back(each.key + (each.version_id.empty() ? "" : "?versionId=" + each.version_id) +
                   (each.error ? " (" + std::string(info(*each.error).name) + ")" : ""));
  }
  const std::string source = source_resource(
      trace.operation, trace.source.empty() ? source_in(request.headers) : trace.source);
  using Kind = auth::Principal::Kind;
  const auto user = trace.kind == Kind::kAnonymous ? std::string_view() : trace.user;
  log.add({now, trace.on_api_port ? "api" : "s3", trace.request_id, user, trace.access_key,
           trace.from, request.method, trace.sts_action.empty() ? trace.action : trace.sts_action,
           resource, trace.status, trace.error, source, keys, refused, trace.kind == Kind::kRoot,
           &details});
}

}  // namespace drumlin::s3
