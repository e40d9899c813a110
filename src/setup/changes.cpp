#include "setup/changes.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "base/text/uri.h"
#include "client/documents.h"
#include "xml/element.h"

namespace drumlin::setup {
namespace {

constexpr Duration kAnswerTimeout = 30s;
constexpr size_t kMaxAnswerBytes = size_t{64} << 20;

// Of either API.
Status refusal_in(const http::Client::Response& response) {
  client::ErrorDocument error;
  if (const auto document = client::parse_error_document(response.body)) {
    error = *document;
  } else if (const auto root = parse_xml(response.body, "Error"); root.ok()) {
    error = {root->get("Code"), root->get("Message")};
  }
  const int status = response.head.status;
  // A conflict may come from another node that makes the same change, and 501 from a new cluster
  // that has not reached its feature level.
  const bool transient = status >= 500 || status == 409;
  return {transient ? Code::kUnavailable : Code::kFailedPrecondition,
          fmt::format("{} ({} {})", error.message, status, error.name)};
}

}  // namespace

std::string segment(std::string_view name) {
  return percent_encode(name, /*keep_slash=*/false);
}

std::string text_in(const boost::json::value& object, std::string_view name) {
  const auto* const found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

boost::json::array items_in(const boost::json::object& object, std::string_view name) {
  const auto* const found = object.if_contains(name);
  return found != nullptr && found->is_array() ? found->get_array() : boost::json::array();
}

bool same_json(std::string_view a, std::string_view b) {
  const auto first = client::parse_json_object(a);
  const auto second = client::parse_json_object(b);
  return first.ok() && second.ok() ? *first == *second : a == b;
}

Result<http::Client::Response> Changes::send(std::string_view method, const std::string& target,
                                             std::string_view body, const http::Headers& headers) {
  http::RequestHead head;
  head.method = method;
  head.target = target;
  head.headers = headers;
  DRUMLIN_ASSIGN(auto sent, api_.send(std::move(head), body, kAnswerTimeout, kMaxAnswerBytes));
  if (sent.response.ok()) return std::move(*sent.response);
  return Status(Code::kUnavailable,
                sent.endpoint.to_string() + ": " + sent.response.status().message());
}

Result<std::optional<std::string>> Changes::read(const std::string& target, std::string_view method,
                                                 std::string_view body) {
  DRUMLIN_ASSIGN(auto response, send(method, target, body, {}));
  if (response.head.status == 404) return std::optional<std::string>();
  if (response.head.status == 200) return std::optional(std::move(response.body));
  return refusal_in(response).with_context(fmt::format("{} {}", method, target));
}

Result<std::optional<boost::json::object>> Changes::read_object(const std::string& target) {
  DRUMLIN_ASSIGN(const auto text, read(target));
  if (!text) return std::optional<boost::json::object>();
  DRUMLIN_ASSIGN(auto object, client::parse_json_object(*text));
  return std::optional(std::move(object));
}

Status Changes::make(const std::string& what, std::string_view method, const std::string& target,
                     std::string_view body, const http::Headers& headers) {
  if (!options_.dry_run) {
    const auto response = send(method, target, body, headers);
    if (!response.ok()) return response.status().with_context(what);
    if (response->head.status / 100 != 2) return refusal_in(*response).with_context(what);
  }
  if (options_.report) options_.report(what);
  return {};
}

Result<Quota> Changes::quota_of(const std::string& kind, const std::string& name) {
  if (!usage_) {
    DRUMLIN_ASSIGN(const auto usage, read_object("/v1/usage"));
    usage_ = usage.value_or(boost::json::object());
  }
  Quota out;
  for (const boost::json::value& row : items_in(*usage_, kind + "s")) {
    if (text_in(row, "name") != name) continue;
    const auto* const quota = row.get_object().if_contains("quota");
    if (quota == nullptr || !quota->is_object()) break;
    for (const auto& limit : quota->get_object()) {
      boost::json::error_code ignored;
      out[std::string(limit.key())] = limit.value().to_number<uint64_t>(ignored);
    }
  }
  return out;
}

Status Changes::set_quota(const std::string& kind, const std::string& name,
                          const std::optional<Quota>& wanted) {
  if (!wanted) return {};
  DRUMLIN_ASSIGN(const Quota present, quota_of(kind, name));
  if (present == *wanted) return {};
  std::string target = fmt::format("/v1/quotas?{}={}", kind, segment(name));
  for (const auto& [limit, value] : *wanted)
    target += fmt::format("&{}={}", limit, value);
  for (const auto& [limit, value] : present) {
    if (!wanted->contains(limit)) target += fmt::format("&{}=none", limit);
  }
  return make(fmt::format("set the quota of {} {}", kind, name), "PUT", target);
}

// Older nodes lack the route, and below the feature level it is refused.
Result<bool> Changes::keeps_details() {
  DRUMLIN_ASSIGN(const auto response, send("GET", "/v1/policies/readonly/translation", {}, {}));
  const int status = response.head.status;
  if (status == 200 || status == 404 || status == 501) return status == 200;
  return refusal_in(response);
}

Result<bool> keeps_details(client::ApiClient& api) {
  const ApplyOptions options;
  return Changes(api, options).keeps_details();
}

// Without a check, because a remote that is down must not keep a node from becoming ready. Only the
// node can compare the secret.
Status apply_remotes(Changes& changes, const Declaration& wanted) {
  for (const auto& [name, settings] : wanted.remotes) {
    const std::string target = "/v1/remotes/" + segment(name) + "?no-check";
    DRUMLIN_ASSIGN(const auto answer, changes.read(target + "&dry-run", "PUT", settings));
    if (!answer) return {Code::kUnavailable, "the node runs a release without remotes"};
    DRUMLIN_ASSIGN(const auto tried, client::parse_json_object(*answer));
    const std::string outcome = text_in(tried, "outcome");
    if (outcome == "unchanged") continue;
    const char* const verb = outcome == "created" ? "create" : "change";
    DRUMLIN_TRY(changes.make(fmt::format("{} remote {}", verb, name), "PUT", target, settings));
  }
  return {};
}

// Buckets come last, because their settings may name users and remotes.
Status apply(client::ApiClient& api, const Declaration& wanted, const ApplyOptions& options) {
  Changes changes(api, options);
  DRUMLIN_TRY(apply_identities(changes, wanted));
  DRUMLIN_TRY(apply_remotes(changes, wanted));
  return apply_buckets(changes, wanted);
}

}  // namespace drumlin::setup
