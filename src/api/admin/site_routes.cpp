#include "api/admin/site_routes.h"

#include "api/admin/users_json.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::api {
namespace {

constexpr uint64_t kUsualLostChanges = 1000;
constexpr uint64_t kMaxLostChanges = 10'000;
constexpr uint64_t kLargestMaxLagMs = uint64_t{365} * 24 * 3600 * 1000;
constexpr size_t kMaxLinkRequestBytes = size_t{4} << 20U;  // a cut of the most shards

Result<Response> ask_about_site(const AdminCall& call, auto request) {
  return call.relay(std::move(request), {{Code::kInvalidArgument, 400, "InvalidArgument"},
                                         {Code::kFailedPrecondition, 409, "Refused"},
                                         {Code::kOutcomeUnknown, 500, "OutcomeUnknown"},
                                         {Code::kUnsupported, 501, "NotSupportedYet"}});
}

}  // namespace

Result<Response> get_site(const AdminCall& call) {
  return ask_about_site(call, GetSite{});
}

Result<Response> follow_site(const AdminCall& call) {
  FollowSite request;
  for (auto& [name, value] : parameters_of(call.exchange.head().target)) {
    if (name == "url") request.primary.push_back(value);
    if (name == "own-url") request.own.push_back(value);
  }
  const auto plain_http = call.flag("plain-http");
  const auto discard_lost = call.flag("discard-lost");
  if (!plain_http || !discard_lost)
    return call.bad_request("plain-http and discard-lost take no value");
  request.plain_http = *plain_http;
  request.discard_lost = *discard_lost;
  if (const auto text = call.parameter("max-lag")) {
    request.max_lag_ms = parse_duration_ms(*text, 1000);
    if (request.max_lag_ms.value_or(UINT64_MAX) > kLargestMaxLagMs)
      return call.bad_request("max-lag is a duration of up to a year, such as 30s; 0: no limit");
  }
  if (const auto text = call.parameter("bytes-per-s")) {
    request.bytes_per_s = parse_unsigned(*text);
    if (!request.bytes_per_s) return call.bad_request("bytes-per-s is a number; 0: no limit");
  }
  return ask_about_site(call, std::move(request));
}

Result<Response> change_site(const AdminCall& call, ChangeSite::Task task) {
  return ask_about_site(call, ChangeSite{task});
}

Result<Response> list_lost_changes(const AdminCall& call) {
  const auto text = call.parameter("limit");
  const uint64_t limit = text ? parse_unsigned(*text).value_or(0) : kUsualLostChanges;
  if (limit == 0 || limit > kMaxLostChanges) return call.bad_request("limit is 1 to 10000");
  return ask_about_site(
      call, ListLostChanges{call.parameter("after").value_or(""), static_cast<uint32_t>(limit)});
}

Result<Response> answer_other_site(const AdminCall& call) {
  auto body = read_body(call.exchange, kMaxLinkRequestBytes);
  if (!body.ok()) return call.bad_request(body.status().message());
  DRUMLIN_ASSIGN(auto answer, call.ask_node(AnswerOtherSite{std::move(*body)},
                                            {{Code::kPermissionDenied, 403, "Forbidden"}}));
  auto& [bytes, change] = answer;
  call.note.important = !change.empty();
  if (!change.empty()) call.note.resource = "/v1/site/link " + std::string(change);
  return text_response(std::move(bytes), 200, "application/octet-stream");
}

}  // namespace drumlin::api
