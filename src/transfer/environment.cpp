#include "transfer/environment.h"

#include <initializer_list>

namespace drumlin::transfer {

Environment Environment::of(const std::map<std::string, std::string>& variables) {
  const auto first_of = [&](std::initializer_list<const char*> names) {
    for (const char* const name : names) {
      const auto found = variables.find(name);
      if (found != variables.end() && !found->second.empty()) return found->second;
    }
    return std::string();
  };
  Environment out;
  // Lower case wins, as in curl.
  out.https_proxy = first_of({"https_proxy", "HTTPS_PROXY"});
  out.http_proxy = first_of({"http_proxy", "HTTP_PROXY"});
  out.no_proxy = first_of({"no_proxy", "NO_PROXY"});
  out.web_identity_token_file = first_of({"AWS_WEB_IDENTITY_TOKEN_FILE"});
  if (const std::string region = first_of({"AWS_REGION", "AWS_DEFAULT_REGION"}); !region.empty())
    out.sts_url = "https://sts." + region + ".amazonaws.com";
  if (const std::string url = first_of({"AWS_ENDPOINT_URL_STS"}); !url.empty()) out.sts_url = url;
  return out;
}

}  // namespace drumlin::transfer
