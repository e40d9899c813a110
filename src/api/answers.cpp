#include "api/answers.h"

#include <boost/json.hpp>
#include <utility>

#include "observe/log.h"

namespace drumlin::api {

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

void answer(http::Exchange& exchange, int status, std::string_view type, std::string_view body) {
  exchange.respond(head_of(status, type), body).ignore();
}

void answer_with(http::Exchange& exchange, const Result<std::string>& said) {
  if (said.ok()) return answer(exchange, 200, kJson, *said);
  answer_error(exchange, 503, "Unavailable", said.status().message());
}

void answer_error(http::Exchange& exchange, int status, std::string_view code,
                  std::string_view message) {
  answer(exchange, status, kJson, error_json(code, message));
}

void refuse_method(http::Exchange& exchange, const std::string& allowed) {
  http::ResponseHead head = head_of(405, kJson);
  head.headers.append("Allow", allowed);
  exchange.respond(std::move(head), error_json("MethodNotAllowed", "only " + allowed)).ignore();
}

Words words_of(Code code) {
  switch (code) {
    case Code::kNotFound:
      return {404, "NotFound"};
    case Code::kInvalidArgument:
      return {400, "InvalidArgument"};
    case Code::kPermissionDenied:
      return {403, "Forbidden"};
    case Code::kAborted:
      return {409, "ConcurrentChange"};
    case Code::kOutcomeUnknown:
      return {500, "OutcomeUnknown"};
    case Code::kUnsupported:
      return {501, "NotSupportedYet"};
    case Code::kExhausted:
      return {503, "SlowDown"};
    case Code::kNoSpace:
      return {507, "InsufficientStorage"};
    case Code::kUnavailable:
    case Code::kTimeout:
    case Code::kCancelled:
      return {503, "Unavailable"};
    default:
      return {500, "InternalError"};
  }
}

void answer_failure(http::Exchange& exchange, const Status& failed) {
  const Words words =
      failed.is(Reason::kOverQuota) ? Words{403, "QuotaExceeded"} : words_of(failed.code());
  http::ResponseHead head = head_of(words.status, kJson);
  if (failed.is(Code::kOutcomeUnknown)) head.headers.append("x-drumlin-outcome", "unknown");
  exchange.respond(std::move(head), error_json(words.code, failed.message())).ignore();
}

}  // namespace drumlin::api
