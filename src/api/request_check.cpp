#include "api/request_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "api/admin/users_json.h"
#include "api/caller.h"
#include "auth/policy/policy.h"
#include "base/text/edit_distance.h"
#include "store/request_digest.h"

namespace drumlin::api {
namespace {

constexpr std::string_view kOwnHeaders = "x-drumlin-";
constexpr size_t kMaxSmallBodyBytes = auth::kMaxPolicyBytes;
// A write that ignored one of these would do what the client did not want.
constexpr std::string_view kConditionHeaders[] = {"If-Match", "If-None-Match",
                                                  "If-Unmodified-Since"};

// A parameter that has a meaning in this API or in similar ones. Routes that accept
// unknown parameters still refuse these.
struct CommonParameter {
  std::string_view name;
  std::string_view
      synonyms;      // in the form of simplified(); "*" at either end stands for any letters
  bool only_writes;  // reads may use the name to tag logs or bypass caches
  std::string_view advice;
};
constexpr std::string_view kTtlAdvice =
    "a time to live is ?ttl=DURATION of PUT or PATCH of a key, or the field \"ttl\" of a write";
constexpr CommonParameter kCommonParameters[] = {
    {"ttl", "ttl* *ttl expir* timetolive", false, kTtlAdvice},
    {"ttl", "exp ex px maxage lifetime lease", true, kTtlAdvice},
    {"version", "versionid ifversion ifmatch ifnonematch", false,
     "name a version in the header If-Match, or in the field \"version\" of an operation"},
    {"absent", "ifabsent ifexists ifnotexists present nx xx cas etag rev revision prevexist", true,
     "name a condition in the header If-Match or If-None-Match, or in the field \"version\", "
     "\"absent\" or \"present\" of an operation"},
    {"request-id", "xdrumlinrequestid idempotencykey", true,
     "send the header x-drumlin-request-id"},
    {"prefix", "recursive recurse", false, "only lists of keys, buckets and changes have a prefix"},
    {"limit", "after", false, "this answer has no pages"},
    {"wait", "watch", false, "/v1/changes, /v1/watch and a GET of a key wait for changes"},
    {"namespace", "bucket", true, "name it in the path, or in the JSON body"},
    {"name", "explain value contenttype accesskey secretkey", true,
     "send it in the body or as a header, as the manual says"},
    {"dry-run", "force atomic waste deep repair", true, "it has no such option"},
};

// Letters and digits, in lower case.
std::string simplified(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c >= 'A' && c <= 'Z') out += static_cast<char>(c - 'A' + 'a');
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) out += c;
  }
  return out;
}

// `sent` is simplified. With more edits, short words of other meanings would match.
bool resembles(std::string_view sent, std::string_view name) {
  constexpr size_t kLongName = 8;
  const std::string known = simplified(name);
  const size_t edits = known.size() >= kLongName ? 2 : 1;
  return sent.size() <= known.size() + edits && edit_distance(sent, known) <= edits;
}

const CommonParameter* find_common_parameter(std::string_view sent, bool writes) {
  const auto is_synonym = [sent](std::string_view word) {
    if (word.starts_with('*')) return sent.ends_with(word.substr(1));
    return word.ends_with('*') ? sent.starts_with(cut(word, '*').first) : sent == word;
  };
  for (const CommonParameter& each : kCommonParameters) {
    if (each.only_writes && !writes) continue;
    if (resembles(sent, each.name) || std::ranges::any_of(words_in(each.synonyms), is_synonym))
      return &each;
  }
  return nullptr;
}

Status bad_request(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Status check_unknown_parameter(const Route& route, std::string_view name, bool writes) {
  const std::string sent = simplified(name);
  const CommonParameter* const common = find_common_parameter(sent, writes);
  const auto known = route.parameter_names();
  for (const std::string_view each : known) {
    if (resembles(sent, each) || (common != nullptr && common->name == each))
      return bad_request(fmt::format("unknown parameter \"{}\"; did you mean {}?", name, each));
  }
  const std::string start = fmt::format("this request takes no parameter \"{}\"", name);
  if (route.is(Route::kStrict)) {
    return bad_request(known.empty() ? start + ", nor any other"
                                     : fmt::format("{}; known: {}", start, fmt::join(known, ", ")));
  }
  return common == nullptr ? Status() : bad_request(fmt::format("{}: {}", start, common->advice));
}

Status check_parameters(const Route& route, std::string_view target, bool writes) {
  if (route.is(Route::kStrict) && !parse_query(cut(target, '?').second))
    return bad_request("the query has a \"%\" without two hexadecimal digits: write %25 for it");
  std::map<std::string, std::string> seen;
  for (const auto& [name, value] : parameters_of(target)) {
    if (!route.takes(name)) {
      DRUMLIN_TRY(check_unknown_parameter(route, name, writes));
    } else if (seen.emplace(name, value).first->second != value && !route.repeats(name)) {
      return bad_request(fmt::format("the parameter \"{}\" comes twice: send it once", name));
    }
  }
  return {};
}

Status check_own_header(const Route& route, const http::Headers& all, const http::Header& header) {
  if (http::iequals(header.name, kCsrfHeader)) return {};
  const bool takes_id = route.is(Route::kKeepsAnswer | Route::kBindsId);
  if (takes_id && http::iequals(header.name, store::kRequestIdHeader)) {
    if (!header.value.empty() && header.value == all.get(header.name)) return {};
    return bad_request("send x-drumlin-request-id once, and not empty");
  }
  const bool takes_created = route.is(Route::kConditional) && route.is(Route::kBindsId);
  if (takes_created && http::iequals(header.name, kIfCreatedHeader)) {
    if (header.value == all.get(header.name)) return {};
    return bad_request("send X-Drumlin-If-Created once");
  }
  const std::string start = fmt::format("this request takes no header {}", header.name);
  const std::string sent = simplified(header.name.substr(kOwnHeaders.size()));
  if (!takes_id && resembles(sent, "request-id"))
    return bad_request(start + ": an id is for writes of keys, users and configuration");
  if (resembles(sent, "if-created")) {
    return bad_request(start +
                       ": X-Drumlin-If-Created is for PUT, PATCH and DELETE of a key, and "
                       "operations have the field \"created\"");
  }
  const CommonParameter* const common = find_common_parameter(sent, /*writes=*/true);
  if (common != nullptr) return bad_request(fmt::format("{}: {}", start, common->advice));
  return bad_request(start + (takes_id ? "; known: x-drumlin-request-id" : ": remove it"));
}

Status check_headers(const Route& route, const http::Headers& headers, bool writes) {
  for (const http::Header header : headers) {
    if (http::iequals(header.name.substr(0, kOwnHeaders.size()), kOwnHeaders))
      DRUMLIN_TRY(check_own_header(route, headers, header));
  }
  if (!writes) return {};
  if (headers.has("Content-Range"))
    return bad_request("this request takes no Content-Range: send the whole value");
  for (const std::string_view name : kConditionHeaders) {
    if (route.is(Route::kConditional) || !headers.has(name)) continue;
    return bad_request(fmt::format(
        "this request takes no header {}: only writes of one key do, and transactions have "
        "\"conditions\"",
        name));
  }
  return {};
}

// Some clients send "{}" or "null" with every request. Only JSON or form fields are refused.
Status check_unused_body(const http::RequestHead& request, std::string_view body) {
  if (request.method == "PATCH" && body.find_first_not_of("{} \r\n") != std::string_view::npos)
    return bad_request("PATCH changes only the time to live, by ?ttl=: PUT writes a value");
  if (body.find_first_of(":=") == std::string_view::npos) return {};
  return bad_request("this request takes no body: send its parameters in the query");
}

Result<std::string> checked_body(const Route& route, http::Exchange& exchange) {
  const http::RequestHead& request = exchange.head();
  const bool writes = request.method != "GET" && request.method != "HEAD";
  DRUMLIN_TRY(check_headers(route, request.headers, writes));
  if (route.is(Route::kProbe)) return std::string();
  DRUMLIN_TRY(check_parameters(route, request.target, writes));
  if (route.is(Route::kOwnBody) || !request.has_body()) return std::string();
  DRUMLIN_ASSIGN(std::string body, read_body(exchange, kMaxSmallBodyBytes));
  if (route.is(Route::kSmallBody)) return body;
  DRUMLIN_TRY(check_unused_body(request, body));
  return std::string();
}

}  // namespace

Result<CheckedRequest> check_request(const RouteCall& call) {
  const Route* const route = nearest_route(call.exchange.head());
  if (route == nullptr) return CheckedRequest();
  auto body = checked_body(*route, call.exchange);
  if (!body.ok()) return call.bad_request(body.status().message());
  return CheckedRequest{route, std::move(*body)};
}

Parameters parameters_of(std::string_view target) {
  const auto decoded = [](std::string_view text) {
    return percent_decode(text, /*plus_is_space=*/true).value_or(std::string(text));
  };
  Parameters out;
  for (auto rest = cut(target, '?').second; !rest.empty(); rest = cut(rest, '&').second) {
    const std::string_view part = cut(rest, '&').first;
    const auto [name, value] = cut(part, '=');
    if (!part.empty()) out.emplace_back(decoded(name), decoded(value));
  }
  return out;
}

std::optional<std::string> parameter_of(std::string_view target, std::string_view name) {
  for (auto& [each, value] : parameters_of(target)) {
    if (each == name) return std::move(value);
  }
  return std::nullopt;
}

}  // namespace drumlin::api
