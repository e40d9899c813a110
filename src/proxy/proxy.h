// Proxy: an HTTP proxy through which identity providers and S3 servers are reached. TLS runs inside
// a tunnel (RFC 9110, 9.3.6), so the proxy learns only the server's host and port.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "runtime/network.h"

namespace drumlin {

struct Proxy {
  Endpoint endpoint;
  std::string authorization;  // may be empty
  // As in NO_PROXY: "*", domains with their subdomains, addresses and CIDR ranges. Domains and
  // addresses may have a port.
  std::vector<std::string> exceptions;
  // If it opens no tunnel, the node connects directly.
  bool is_optional = false;

  // `url`: "[http://][USER:PASSWORD@]HOST[:PORT]". kInvalidArgument; the message has no secret.
  static Result<Proxy> parse(std::string_view url, const std::vector<std::string>& exceptions);
  // The proxy of a setting, which is "none" or a URL. If that is empty, the one of the variable:
  // it may be meant for other programs, so it is optional, and does not serve this machine.
  static Result<std::optional<Proxy>> choose(std::string_view setting,
                                             std::vector<std::string> exceptions,
                                             std::string_view variable, std::string no_proxy);

  bool serves(const Endpoint& to) const;
  // A stream to `to`. kUnavailable. Yields.
  Result<std::unique_ptr<Stream>> tunnel(Network& network, const Endpoint& to,
                                         Instant deadline) const;
  // The same over `connected`, the outcome of connecting to the proxy.
  Result<std::unique_ptr<Stream>> tunnel(Result<std::unique_ptr<Stream>> connected,
                                         const Endpoint& to, Instant deadline) const;
};

struct Proxies {
  std::optional<Proxy> https = {};
  std::optional<Proxy> http = {};

  const std::optional<Proxy>& of_scheme(bool is_https) const { return is_https ? https : http; }
};

}  // namespace drumlin
