#include "api/admin/users_json.h"

#include <boost/json.hpp>

#include "api/answers.h"
#include "api/json_reader.h"

namespace drumlin::api {

std::string line(const boost::json::value& value) {
  return boost::json::serialize(value) + "\n";
}

Result<std::string> read_body(http::Exchange& exchange, size_t max_bytes) {
  std::string body;
  char piece[16 << 10];
  for (;;) {
    DRUMLIN_ASSIGN(const size_t n, exchange.read_body(piece));
    if (n == 0) return body;
    if (body.size() + n > max_bytes) {
      return Status(Code::kTooLarge,
                    "the body has more than " + std::to_string(max_bytes) + " bytes");
    }
    body.append(piece, n);
  }
}

std::optional<std::string> read_name(http::Exchange& exchange, std::string_view body) {
  constexpr size_t kMaxBytes = 4096;  // the shard validates the name
  static constexpr JsonField kFields[] = {{"name", JsonField::Type::kString, kMaxBytes}};
  const auto request = read_json(body, {kFields});
  if (request.ok() && request->contains("name")) return std::string(string_in(*request, "name"));
  answer_error(exchange, 400, "InvalidArgument",
               "the body must be {\"name\": \"...\"}" +
                   (request.ok() ? "" : ": " + request.status().message()));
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

bool try_change(const AdminCall& request, std::string_view what, std::string_view of,
                store::ChangeUsers change) {
  const bool of_user = holds_alternative<shard::DeleteUser>(change.change);
  const auto done = request.ask(std::move(change));
  if (done.ok()) {
    request.services.observer.log.info("users", what, {{"of", of}});
  } else {
    answer_refusal(request.exchange, done.status(), of_user ? "UserOwnsBuckets" : "InUse");
  }
  return done.ok();
}

void change_users(const AdminCall& request, std::string_view what, std::string_view of,
                  store::ChangeUsers change) {
  if (try_change(request, what, of, std::move(change))) answer(request.exchange, 204, kJson, "");
}

}  // namespace drumlin::api
