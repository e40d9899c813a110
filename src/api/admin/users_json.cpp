#include "api/admin/users_json.h"

#include <algorithm>
#include <boost/json.hpp>

#include "api/answers.h"
#include "api/json_reader.h"

namespace drumlin::api {

Result<std::string> read_body(http::Exchange& exchange, size_t max_bytes) {
  std::string body;
  body.reserve(std::min<uint64_t>(exchange.head().content_length.value_or(0), max_bytes));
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

Result<std::string> read_name(std::string_view body) {
  constexpr size_t kMaxBytes = 4096;  // the shard validates the name
  static constexpr JsonField kFields[] = {{"name", JsonField::Type::kString, kMaxBytes}};
  const auto request = read_json(body, {kFields});
  if (request.ok() && request->contains("name")) return std::string(string_in(*request, "name"));
  return Status(Code::kInvalidArgument,
                "the body must be {\"name\": \"...\"}" +
                    (request.ok() ? "" : ": " + request.status().message()));
}

Status translate_change_error(const RouteCall& call, const Status& outcome,
                              std::string_view in_use) {
  return call.translate(outcome, {{Code::kAlreadyExists, 409, "AlreadyExists"},
                                  {Code::kFailedPrecondition, 409, in_use},
                                  {Code::kTooLarge, 409, "LimitReached"}});
}

Status try_change(const AdminCall& request, std::string_view what, std::string_view of,
                  store::ChangeUsers change) {
  const bool of_user = holds_alternative<shard::DeleteUser>(change.change);
  const Status done = request.ask(std::move(change)).status();
  if (done.ok()) request.services.observer.log.info("users", what, {{"of", of}});
  return translate_change_error(request, done, of_user ? "UserOwnsBuckets" : "InUse");
}

Result<Response> change_users(const AdminCall& request, std::string_view what, std::string_view of,
                              store::ChangeUsers change) {
  DRUMLIN_TRY(try_change(request, what, of, std::move(change)));
  return no_content();
}

}  // namespace drumlin::api
