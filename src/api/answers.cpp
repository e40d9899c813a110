#include "api/answers.h"

#include <boost/json.hpp>
#include <utility>

#include "base/text/utc.h"
#include "observe/log.h"
#include "store/call.h"

namespace drumlin::api {
namespace {

constexpr ErrorRule kErrorRules[] = {
    {Code::kInvalidArgument, 400, "InvalidArgument"},
    {Code::kPermissionDenied, 403, "Forbidden"},
    {Code::kReadOnly, 403, "SiteIsReadOnly"},
    {Code::kNotFound, 404, "NotFound"},
    {Code::kAborted, 409, "ConcurrentChange"},
    {Code::kOutcomeUnknown, 500, "OutcomeUnknown"},
    {Code::kUnsupported, 501, "NotSupportedYet"},
    {Code::kExhausted, 503, "SlowDown"},
    {Code::kUnavailable, 503, "Unavailable"},
    {Code::kTimeout, 503, "Unavailable"},
    {Code::kCancelled, 503, "Unavailable"},
    {Code::kNoSpace, 507, "InsufficientStorage"},
};

}  // namespace

std::string error_json(std::string_view code, std::string_view message) {
  // Messages say again what stood in the request.
  const std::string safe = observe::json_safe(message);
  return boost::json::serialize(boost::json::object{{"error", code}, {"message", safe}}) + "\n";
}

http::ResponseHead head_of(int status, std::string_view type) {
  http::ResponseHead head;
  head.status = status;
  head.headers.append("Content-Type", type);
  head.headers.append("Cache-Control", "no-store");
  if (status == 401) head.headers.append("WWW-Authenticate", "Basic realm=\"drumlin\"");
  if (status == 503) head.headers.append("Retry-After", "1");
  return head;
}

Response text_response(std::string body, int status, std::string_view type) {
  return {head_of(status, type), std::move(body)};
}

Response json_response(const boost::json::object& body, int status) {
  return text_response(boost::json::serialize(body) + "\n", status);
}

Response no_content() {
  return text_response("", 204);
}

Response already_sent() {
  return {.sent = true};
}

ErrorCode error_code_of(Code code) {
  for (const ErrorRule& rule : kErrorRules) {
    if (rule.when == code) return {rule.status, rule.name};
  }
  return {500, "InternalError"};
}

Status RouteCall::refuse(int status, std::string_view name, std::string_view message) const {
  error.code = {status, name};
  // No caller acts on this code, so none takes the refusal for an error of the store.
  return {Code::kRefused, std::string(message)};
}

Status RouteCall::refuse_method(const std::string& allowed) const {
  error.headers.append("Allow", allowed);
  return refuse(405, "MethodNotAllowed", "only " + allowed);
}

Status RouteCall::translate(const Status& outcome, std::initializer_list<ErrorRule> exceptions,
                            ErrorCode otherwise) const {
  if (outcome.ok() || error.code.status != 0) return outcome;
  const std::string& message = outcome.message();
  for (const ErrorRule& rule : exceptions) {
    if (!outcome.is(rule.when)) continue;
    if (rule.name == "OutcomeUnknown") error.headers.set("x-drumlin-outcome", "unknown");
    return refuse(rule.status, rule.name, message);
  }
  if (otherwise.status != 0 && !outcome.is(Code::kReadOnly))
    return refuse(otherwise.status, otherwise.name, message);
  if (outcome.is(Reason::kOverQuota)) return refuse(403, "QuotaExceeded", message);
  if (outcome.is(Code::kOutcomeUnknown)) error.headers.append("x-drumlin-outcome", "unknown");
  const ErrorCode usual = error_code_of(outcome.code());
  return refuse(usual.status, usual.name, message);
}

void RouteCall::announce_moment() const {
  if (error.as_of != WallTime())
    exchange.add_header(store::kAsOfHeader, rfc3339(std::exchange(error.as_of, {})));
}

void RouteCall::send(Result<Response> result) const {
  if (!result.ok()) {
    const Status failed = translate(result.status());
    result = text_response(error_json(error.code.name, failed.message()), error.code.status);
    for (const http::Header header : error.headers)
      result->head.headers.set(header.name, header.value);
  }
  if (result->sent || exchange.responded()) return;
  announce_moment();
  const std::string_view body = result->blob.empty() ? result->text : result->blob.view();
  exchange.respond(std::move(result->head), body).ignore();
}

}  // namespace drumlin::api
