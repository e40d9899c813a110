// Environment: the variables by which other S3 clients find their proxy and their web identity.
#pragma once

#include <map>
#include <string>

namespace drumlin::transfer {

struct Environment {
  std::string https_proxy;
  std::string http_proxy;
  std::string no_proxy;
  std::string web_identity_token_file;
  std::string sts_url = "https://sts.amazonaws.com";

  static Environment of(const std::map<std::string, std::string>& variables);
};

}  // namespace drumlin::transfer
