// The requests and answers of the rig of requests, and their form on the wire.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/credentials.h"
#include "base/time.h"
#include "http/message.h"

namespace drumlin::sim::requests {

struct Request {
  // Throws std::invalid_argument unless `text` is a REQUEST of rig.h.
  static Request parse(std::string_view text);
  bool is_for_api() const { return target.starts_with("/v1/"); }
  // With its credentials.
  std::string on_the_wire(const auth::Credentials& root, WallTime now) const;

  std::string method;
  std::string target;
  http::Headers headers = {};
  std::string body = {};
};

struct Answer {
  bool is_refusal() const { return status >= 300 && status != 500 && status != 504; }
  bool has_unknown_outcome() const { return status == 0 || status == 500 || status == 504; }
  // What must be equal whenever and wherever the request is served: without dates, generated ids
  // and the wording of errors. Adds the versions that it names to `versions`, if that is given.
  std::string essence(std::vector<std::string>* versions = nullptr) const;

  int status = 0;  // 0: none
  http::Headers headers = {};
  std::string body = {};
};

// A POST of the form to the IAM API. auth::sign() signs only for the service s3.
http::RequestHead signed_iam_request(std::string_view host, std::string_view form,
                                     const auth::Credentials& keys, WallTime now);

// Extracts the value of an XML element or a JSON member: between("<a>1</a>", "<a>", "<") is "1".
// Empty if the text does not contain `opening`.
std::string_view between(std::string_view text, std::string_view opening, std::string_view closing);

}  // namespace drumlin::sim::requests
