#include "api/users_json.h"

#include <boost/json.hpp>

#include "api/answers.h"

namespace drumlin::api {

std::string line(const boost::json::value& value) {
  return boost::json::serialize(value) + "\n";
}

Result<std::string> read_body(http::Exchange& exchange, size_t most) {
  std::string body;
  char piece[16 << 10];
  for (;;) {
    DRUMLIN_ASSIGN(const size_t n, exchange.read_body(piece));
    if (n == 0) return body;
    if (body.size() + n > most) {
      return Status(Code::kTooLarge, "the body has more than " + std::to_string(most) + " bytes");
    }
    body.append(piece, n);
  }
}

std::optional<std::string> read_name(http::Exchange& exchange) {
  constexpr size_t kMaxBytes = 4096;
  const auto body = read_body(exchange, kMaxBytes);
  boost::json::error_code error;
  const boost::json::value value =
      body.ok() ? boost::json::parse(*body, error) : boost::json::value();
  const boost::json::object* const object = error ? nullptr : value.if_object();
  const boost::json::value* const name =
      object != nullptr && object->size() == 1 ? object->if_contains("name") : nullptr;
  if (name != nullptr && name->is_string()) return std::string(name->get_string());
  answer_error(exchange, 400, "InvalidArgument", "the body must be {\"name\": \"...\"}");
  return std::nullopt;
}

void answer_refusal(http::Exchange& exchange, const Status& failed, std::string_view in_use) {
  const std::string& message = failed.message();
  if (failed.is(Code::kAlreadyExists)) {
    return answer_error(exchange, 409, "AlreadyExists", message);
  }
  if (failed.is(Code::kFailedPrecondition)) return answer_error(exchange, 409, in_use, message);
  if (failed.is(Code::kTooLarge)) return answer_error(exchange, 409, "LimitReached", message);
  answer_failure(exchange, failed);
}

}  // namespace drumlin::api
