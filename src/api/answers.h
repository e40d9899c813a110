// Answers of the API: JSON, errors of one shape. Internal to the room.
//
// The function of a route returns a Result<Response>, and RouteCall::send() sends it. A Status
// becomes the error that error_code_of() names, unless refuse() or translate() has chosen another.
#pragma once

#include <boost/json/object.hpp>
#include <initializer_list>
#include <string>
#include <string_view>

#include "base/blob.h"
#include "base/status.h"
#include "http/exchange.h"
#include "schema/schema.h"

namespace drumlin::api {

inline constexpr std::string_view kJson = "application/json";

// {"error": code, "message": message} and a line break.
std::string error_json(std::string_view code, std::string_view message);

// For answers with headers of their own.
http::ResponseHead head_of(int status, std::string_view type);

struct Response {
  http::ResponseHead head = {};
  std::string text = {};  // the body, unless `blob` has it
  Blob blob = {};
  bool sent = false;
};
Response text_response(std::string body, int status = 200, std::string_view type = kJson);
Response json_response(const boost::json::object& body, int status = 200);
template <typename Answer>
Response respond_with(const Answer& answer, int status = 200) {
  return text_response(schema::text_of(answer), status);
}
template <typename Answer>
Result<Response> respond_with(const Result<Answer>& answer, int status = 200) {
  DRUMLIN_TRY(answer.status());
  return respond_with(*answer, status);
}
Response no_content();
// For a function that has written to the exchange itself, or has lost its client.
Response already_sent();

struct ErrorCode {
  int status = 0;
  std::string_view name;  // of a literal
};
ErrorCode error_code_of(Code code);

struct ErrorRule {
  Code when;
  int status;
  std::string_view name;
};

// The parts of a response that a Status cannot carry.
struct ChosenError {
  ErrorCode code;  // status 0: none is chosen
  http::Headers headers;
  WallTime as_of{};  // see store::Call; for successes, too
};

// What AdminCall and KvCall have in common. A choice of an error lasts for the whole request, so
// the caller of refuse(), translate() and their like must return the failure that it gets.
struct RouteCall {
  http::Exchange& exchange;
  ChosenError& error;

  Status refuse(int status, std::string_view name, std::string_view message) const;
  Status bad_request(std::string_view message) const { return refuse(400, "BadRequest", message); }
  // 405, with the header Allow.
  Status refuse_method(const std::string& allowed) const;
  // Chooses the error for `outcome` by `exceptions`, else `otherwise`, else error_code_of(). A
  // success, and an error that is already chosen, stay as they are.
  Status translate(const Status& outcome, std::initializer_list<ErrorRule> exceptions = {},
                   ErrorCode otherwise = {}) const;

  // A response that has begun is broken off by an error. A failed delivery is not reported: the
  // client is gone. Yields.
  void send(Result<Response> result) const;
  // At a standby, adds the header with the moment of what was read. For routes that respond themselves.
  void announce_moment() const;
};

}  // namespace drumlin::api
