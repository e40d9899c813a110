#include "proxy/proxy.h"

#include <fmt/format.h>

#include <algorithm>

#include "auth/basic.h"
#include "auth/policy/values.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/reader.h"
#include "http/url.h"

namespace drumlin {
namespace {

constexpr size_t kMaxProxyHeadBytes = 32 << 10;

bool exception_covers(std::string_view exception, const Endpoint& to) {
  if (exception == "*") return true;
  const auto with_port = Endpoint::parse(exception);
  if (with_port.ok() && with_port->port != to.port) return false;
  const std::string_view name = trim(with_port.ok() ? with_port->host : exception, "*.[]");
  if (const auto address = auth::PolicyNetwork::parse(to.host)) {
    const auto range = auth::PolicyNetwork::parse(name);
    return range && range->contains(*address);
  }
  return !name.empty() && ("." + lower(to.host)).ends_with("." + lower(name));
}

Status open_tunnel(Stream& stream, const Endpoint& to, std::string_view authorization) {
  std::string request = fmt::format("CONNECT {} HTTP/1.1\r\n", to.to_string());
  http::append_header(request, "Host", to.to_string());
  if (!authorization.empty()) http::append_header(request, "Proxy-Authorization", authorization);
  DRUMLIN_TRY(stream.write_all(request + "\r\n"));
  http::MessageReader reader(stream, kMaxProxyHeadBytes);
  http::HeadScanner::Found found = reader.next_head();
  for (; found == http::HeadScanner::Found::kNeedMore; found = reader.next_head()) {
    DRUMLIN_ASSIGN(const size_t bytes, reader.fill());
    if (bytes == 0) return {Code::kClosed, "it has closed the connection"};
  }
  http::ResponseHead head;
  if (found != http::HeadScanner::Found::kHead || reader.take_response(/*to_head=*/true, head))
    return {Code::kInvalidArgument, "its answer is not HTTP"};
  if (head.status / 100 != 2)
    return {Code::kUnavailable, fmt::format("it has answered {} to CONNECT", head.status)};
  // In TLS the client speaks first.
  if (!reader.buffered().empty()) return {Code::kInvalidArgument, "its answer has a body"};
  return {};
}

}  // namespace

Result<Proxy> Proxy::parse(std::string_view url, const std::vector<std::string>& exceptions) {
  constexpr std::string_view kScheme = "http://";
  const Status malformed(Code::kInvalidArgument,
                         "a proxy is http://HOST:PORT or http://USER:PASSWORD@HOST:PORT");
  if (lower(url).starts_with(kScheme)) url.remove_prefix(kScheme.size());
  if (url.find("://") != std::string_view::npos) return malformed;
  Proxy out;
  if (const size_t at = url.rfind('@'); at != std::string_view::npos) {
    const auto [user, password] = cut(url.substr(0, at), ':');
    const auto plain_user = percent_decode(user, /*plus_is_space=*/false);
    const auto plain_password = percent_decode(password, /*plus_is_space=*/false);
    if (!plain_user || !plain_password) return malformed;
    out.authorization = auth::make_basic({*plain_user, *plain_password});
    url.remove_prefix(at + 1);
  }
  const auto parsed = http::Url::parse(std::string(kScheme).append(url));
  if (!parsed.ok() || parsed->path != "/") return malformed;
  out.endpoint = parsed->endpoint;
  for (const std::string& list : exceptions) {
    for (const std::string_view each : split(list, ','))
      out.exceptions.emplace_back(trim(each));
  }
  return out;
}

Result<std::optional<Proxy>> Proxy::choose(std::string_view setting,
                                           std::vector<std::string> exceptions,
                                           std::string_view variable, std::string no_proxy) {
  const bool is_optional = setting.empty();
  if (is_optional ? variable.empty() : setting == "none") return std::optional<Proxy>();
  if (is_optional)
    exceptions.insert(exceptions.end(), {std::move(no_proxy), "localhost", "127.0.0.1", "::1"});
  DRUMLIN_ASSIGN(Proxy out, parse(is_optional ? variable : setting, exceptions));
  out.is_optional = is_optional;
  return std::optional(std::move(out));
}

bool Proxy::serves(const Endpoint& to) const {
  return std::ranges::none_of(exceptions,
                              [&](const std::string& each) { return exception_covers(each, to); });
}

Result<std::unique_ptr<Stream>> Proxy::tunnel(Network& network, const Endpoint& to,
                                              Instant deadline) const {
  return tunnel(network.connect(endpoint, deadline), to, deadline);
}

Result<std::unique_ptr<Stream>> Proxy::tunnel(Result<std::unique_ptr<Stream>> connected,
                                              const Endpoint& to, Instant deadline) const {
  const auto failed = [&](const Status& why) {
    return Status(Code::kUnavailable, "the proxy " + endpoint.to_string() + ": " + why.to_string());
  };
  auto stream = std::move(connected);
  if (!stream.ok()) return failed(stream.status());
  (*stream)->set_read_deadline(deadline);
  (*stream)->set_write_deadline(deadline);
  if (const Status opened = open_tunnel(**stream, to, authorization); !opened.ok())
    return failed(opened);
  (*stream)->set_read_deadline(kNever);
  (*stream)->set_write_deadline(kNever);
  return stream;
}

}  // namespace drumlin
