#include "http/url.h"

#include <algorithm>

#include "base/text/uri.h"
#include "http/message.h"

namespace drumlin::http {

Result<Url> Url::parse(std::string_view text) {
  Url out;
  const auto [scheme, rest] = cut(cut(text, '#').first, ':');
  out.https = iequals(scheme, "https");
  if ((!out.https && !iequals(scheme, "http")) || !rest.starts_with("//"))
    return Status(Code::kInvalidArgument, "the URL must begin with http:// or https://");
  const size_t path = std::min(rest.size(), rest.find_first_of("/?", 2));
  out.host = rest.substr(2, path - 2);
  out.path = rest.substr(path);
  if (!out.path.starts_with('/')) out.path.insert(0, 1, '/');
  const bool has_port = out.host.find(':') != std::string::npos && !out.host.ends_with(']');
  const auto endpoint =
      Endpoint::parse(has_port ? out.host : out.host + (out.https ? ":443" : ":80"));
  if (!endpoint.ok() || host_kind(endpoint->host) == HostKind::kNeither) {
    return Status(Code::kInvalidArgument,
                  "the URL needs HOST or HOST:PORT, without a user or password");
  }
  out.endpoint = *endpoint;
  return out;
}

}  // namespace drumlin::http
