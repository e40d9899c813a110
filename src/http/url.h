// URLs of the services that a node calls.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "runtime/network.h"

namespace drumlin::http {

struct Url {
  bool https = false;
  Endpoint endpoint;
  std::string host;  // for the header
  std::string path;  // with the query

  // kInvalidArgument. The message does not repeat the URL, which may hold a secret.
  static Result<Url> parse(std::string_view text);
  std::string origin() const { return (https ? "https://" : "http://") + host; }
};

}  // namespace drumlin::http
