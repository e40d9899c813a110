#include "transfer/requests/connections.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin::transfer {
namespace {

constexpr Duration kMaxIdleTime = 30s;
// A write that dies on a connection may have been applied, so it takes only one that no server is
// likely to have closed. Many do after 5 s.
constexpr Duration kMaxIdleTimeForWrites = 4s;
constexpr Duration kMinSilenceIfReused = 2s;

// An error page of the proxy itself, such as 407, or 502 for a name that it cannot resolve.
bool is_from_proxy(const http::Client::Response& response) {
  return response.head.status >= 400 && response.head.status != 404 &&
         !response.head.headers.has("x-amz-request-id") &&
         response.body.find("<Error") == std::string::npos;
}

}  // namespace

const Proxy* Connections::proxy_for(const Endpoint& to) const {
  return remote_.proxy && !avoids_proxy_ && remote_.proxy->serves(to) ? &*remote_.proxy : nullptr;
}

// Proxies open tunnels only for TLS. Other requests name the whole URL (RFC 9112, 3.2.2).
void Connections::address_to_proxy(const Proxy* via, http::RequestHead& head) const {
  if (via == nullptr || remote_.is_https()) return;
  head.target = fmt::format("http://{}{}", head.headers.get("Host"), head.target);
  if (!via->authorization.empty()) head.headers.set("Proxy-Authorization", via->authorization);
}

std::unique_ptr<http::Client> Connections::take(const Endpoint& to, const Proxy* via, bool reads) {
  const Instant now = runtime_.clock().now();
  for (auto& [endpoint, idle] : idle_)
    std::erase_if(idle, [&](const Idle& each) { return now - each.since > kMaxIdleTime; });
  std::erase_if(idle_, [](const auto& each) { return each.second.empty(); });
  const auto found = idle_.find(to);
  if (found != idle_.end()) {
    Idle last = std::move(found->second.back());
    found->second.pop_back();
    if (reads || now - last.since <= kMaxIdleTimeForWrites) return std::move(last.client);
  }
  return std::make_unique<http::Client>(runtime_, to, http::ClientLimits{},
                                        [this, via](const Endpoint& server, Instant deadline) {
                                          return connect(runtime_, remote_, server, via, deadline);
                                        });
}

Result<http::Client::Response> Connections::send(const Endpoint& to, http::RequestHead head,
                                                 std::string_view body,
                                                 http::Client::Options options) {
  const Proxy* const via = proxy_for(to);
  const bool reads = head.method == "GET" || head.method == "HEAD";
  address_to_proxy(via, head);
  // The second attempt needs time too.
  const Duration left = options.head_deadline - runtime_.clock().now();
  options.silence_if_reused =
      std::min({std::max(kMinSilenceIfReused, 3 * usual_wait_), options.silence, left / 2 + 1ms});
  std::unique_ptr<http::Client> connection = take(to, via, reads);
  auto response = connection->request(head, body, options);
  if (response.ok() && via != nullptr && !remote_.is_https() && is_from_proxy(*response) &&
      (response->head.status == 407 || !proxy_has_worked_)) {
    response = Status(Code::kUnavailable, fmt::format("it answers {}", response->head.status));
  }
  if (!response.ok()) {
    idle_.clear();  // the idle connections have probably failed too
    if (remote_.proxy && remote_.proxy->is_optional) avoids_proxy_ = via != nullptr;
    if (via == nullptr || remote_.is_https()) return response;
    return response.status().with_context("through the proxy " + via->endpoint.to_string());
  }
  has_answered_ = true;
  if (via != nullptr) proxy_has_worked_ = true;
  if (reads) usual_wait_ = std::max(response->waited, usual_wait_ * 7 / 8);
  // After a 5xx status, a new connection may reach another node of the server.
  if (response->head.status < 500 && via == proxy_for(to))
    idle_[to].push_back({std::move(connection), runtime_.clock().now()});
  return response;
}

Connected Connections::open(const Endpoint& to, http::RequestHead head) {
  const Proxy* const via = proxy_for(to);
  address_to_proxy(via, head);
  const Instant deadline = after(runtime_.clock(), http::ClientLimits{}.connect_timeout);
  DRUMLIN_ASSIGN(std::unique_ptr<Stream> stream, connect(runtime_, remote_, to, via, deadline));
  std::string text = fmt::format("{} {} HTTP/1.1\r\n", head.method, head.target);
  http::append_headers(text, head.headers);
  stream->set_write_deadline(deadline);
  DRUMLIN_TRY(stream->write_all(text + "\r\n"));
  return stream;
}

}  // namespace drumlin::transfer
