// Chooses the route of a request, and renders the routes for the manual.
#include <algorithm>
#include <array>
#include <set>
#include <string>

#include "s3/protocol/extensions.h"
#include "s3/protocol/version_id.h"
#include "s3/routes.h"

namespace drumlin::s3 {
namespace {

bool serves(const Route& route, std::string_view subresource) {
  if (route.setting_action == nullptr) return subresource == route.subresource;
  const BucketSetting* setting = bucket_setting(subresource);
  return setting != nullptr && (setting->*route.setting_action).has_value();
}

// Parameters of the operations that exist, and those that are ignored.
constexpr std::array<std::string_view, 31> kOrdinary = {"bucket-region",
                                                        "continuation-token",
                                                        "delimiter",
                                                        "encoding-type",
                                                        "events",
                                                        "fetch-owner",
                                                        "id",
                                                        "key-marker",
                                                        "list-type",
                                                        "location",
                                                        "marker",
                                                        "max-buckets",
                                                        "max-keys",
                                                        "max-parts",
                                                        "max-uploads",
                                                        "part-number-marker",
                                                        "ping",
                                                        "prefix",
                                                        "response-cache-control",
                                                        "response-content-disposition",
                                                        "response-content-encoding",
                                                        "response-content-language",
                                                        "response-content-type",
                                                        "response-expires",
                                                        "start-after",
                                                        "suffix",
                                                        "upload-id-marker",
                                                        "version-id-marker",
                                                        "versionId",
                                                        "x-id",
                                                        ""};

// All of Amazon's subresources of buckets and objects, and MinIO's for replication.
constexpr std::array<std::string_view, 46> kSubresources = {"abac",
                                                            "accelerate",
                                                            "acl",
                                                            "analytics",
                                                            "annotation",
                                                            "append",
                                                            "attributes",
                                                            "cors",
                                                            "delete",
                                                            "encryption",
                                                            "intelligent-tiering",
                                                            "inventory",
                                                            "legal-hold",
                                                            "lifecycle",
                                                            "logging",
                                                            "metadataAnnotationTable",
                                                            "metadataConfiguration",
                                                            "metadataInventoryTable",
                                                            "metadataJournalTable",
                                                            "metadataTable",
                                                            "metrics",
                                                            "notification",
                                                            "object-lock",
                                                            "ownershipControls",
                                                            "partNumber",
                                                            "policy",
                                                            "policyStatus",
                                                            "publicAccessBlock",
                                                            "renameObject",
                                                            "replication",
                                                            "replication-metrics",
                                                            "replication-reset",
                                                            "replication-reset-status",
                                                            "requestPayment",
                                                            "restore",
                                                            "retention",
                                                            "select",
                                                            "select-type",
                                                            "session",
                                                            "tagging",
                                                            "torrent",
                                                            "uploadId",
                                                            "uploads",
                                                            "versioning",
                                                            "versions",
                                                            "website"};

// The one subresource that the target names, if any.
Outcome<std::string_view> subresource_of(std::string_view method, const Target& target) {
  // Reads may have a partNumber by itself; writes need an uploadId with it.
  const bool reads = method == "GET" || method == "HEAD";
  const bool of_part = reads || target.query.has("uploadId");
  std::string_view found;
  for (const auto& [name, value] : target.query.items()) {
    if (std::ranges::count(kOrdinary, name) != 0 ||
        http::iequals(std::string_view(name).substr(0, 6), "X-Amz-"))
      continue;
    if (name == "partNumber" && of_part) continue;
    // An unknown name without a value is most likely a subresource that Amazon has added since. But
    // pages also read objects with a cache-busting suffix: "style.css?v2".
    if (std::ranges::count(kSubresources, name) == 0) {
      if (value.empty() && !(reads && !target.key.empty())) return parameter_not_implemented(name);
      continue;
    }
    if (!found.empty() && found != name) return parameter_not_implemented(name);
    found = name;
  }
  return found;
}

Check check_version_id(std::string_view method, const Target& target) {
  const auto version = target.query.find("versionId");
  if (!version.has_value()) return good();
  const bool of_tags =
      method == "PUT" && (target.query.has("tagging") || target.query.has("retention") ||
                          target.query.has("legal-hold") || target.query.has("acl"));
  const bool restores = method == "POST" && target.query.has("restore");
  if (method != "GET" && method != "HEAD" && method != "DELETE" && !of_tags && !restores) {
    return invalid_argument("This operation does not accept a version-id.", "versionId", *version);
  }
  if (version->empty()) {
    return invalid_argument("Version id cannot be the empty string", "versionId", *version);
  }
  if (is_version_id(*version)) return good();
  return invalid_argument("Invalid version id specified", "versionId", *version);
}

Scope scope_of(const Target& target) {
  if (!target.key.empty()) return Scope::kObject;
  return target.bucket.empty() ? Scope::kService : Scope::kBucket;
}

Error method_not_allowed(std::string_view method, Scope scope) {
  std::set<std::string_view> methods;
  for (const Route& route : routes()) {
    if (route.scope == scope && route.run != nullptr && serves(route, {}))
      methods.insert(route.method);
  }
  std::string allowed;
  for (const std::string_view each : methods)
    allowed.append(allowed.empty() ? "" : ", ").append(each);
  constexpr std::array kResources = {"SERVICE", "BUCKET", "OBJECT"};
  Error error = Error(ErrorCode::kMethodNotAllowed)
                    .with("Method", std::string(method))
                    .with("ResourceType", kResources[static_cast<size_t>(scope)]);
  error.headers.append("Allow", allowed);
  return error;
}

// For the manual.
std::string requests_of(const Route& route) {
  constexpr std::array kPaths = {" /", " /b", " /b/k"};
  std::string out;
  const auto add = [&](std::string_view name) {
    out.append(out.empty() ? "`" : ", `").append(route.method);
    out.append(kPaths[static_cast<size_t>(route.scope)]);
    out.append(name.empty() ? "" : "?").append(name).append(route.example).append("`");
  };
  if (serves(route, {})) add(route.parameter);
  for (const std::string_view name : kSubresources) {
    if (serves(route, name)) add(name);
  }
  return route.copies() ? out + " with `x-amz-copy-source`" : out;
}

}  // namespace

std::string_view operation_name(Operation operation) {
  return route_of(operation).name;
}

Outcome<Operation> route(std::string_view method, const Target& target) {
  DRUMLIN_S3_TRY(refuse_extension_parameters(target));
  DRUMLIN_S3_TRY(check_version_id(method, target));
  DRUMLIN_S3_ASSIGN(const std::string_view subresource, subresource_of(method, target));
  const Scope scope = scope_of(target);
  for (const Route& each : routes()) {
    if (each.scope != scope || each.run == nullptr || each.copies() || each.method != method)
      continue;
    if (!serves(each, subresource)) continue;
    if (!each.parameter.empty() && !target.query.has(each.parameter)) continue;
    if (each.operation == Operation::kListObjectsV2) {
      const std::string_view type = *target.query.find(each.parameter);
      if (type != "2") {
        return invalid_argument("Invalid List Type specified in Query", each.parameter, type);
      }
    }
    return each.operation;
  }
  if (!subresource.empty()) return parameter_not_implemented(subresource);
  return method_not_allowed(method, scope);
}

Operation with_source(Operation operation, const http::Headers& headers) {
  if (!headers.has("x-amz-copy-source")) return operation;
  const Route& plain = route_of(operation);
  for (const Route& each : routes()) {
    if (each.copies() && each.method == plain.method && each.scope == plain.scope &&
        each.subresource == plain.subresource) {
      return each.operation;
    }
  }
  return operation;
}

Outcome<Response> run(Operation operation, Context& context, const Request& request) {
  const Route& chosen = route_of(operation);
  if (chosen.multipart && !context.settings.large_bodies) {
    return Error(
        ErrorCode::kNotImplemented,
        "A node that keeps its objects in memory (storage.kv = \"memory\") takes no uploads "
        "in parts.");
  }
  if (chosen.run == nullptr) return ErrorCode::kInternalError;
  return chosen.run(context, request);
}

std::string operations_table() {
  std::string out = "| operation | request | answer and parameters |\n|---|---|---|\n";
  for (const Route& each : routes()) {
    out.append("| ").append(each.name).append(" | ").append(requests_of(each));
    out.append(" | ").append(each.about).append(" |\n");
  }
  return out;
}

}  // namespace drumlin::s3
