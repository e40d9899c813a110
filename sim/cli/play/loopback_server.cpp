#include "sim/cli/play/loopback_server.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "sim/cli/children.h"

namespace drumlin::sim {
namespace {

constexpr size_t kMaxHeadBytes = 64 << 10;  // cookies of other programs on localhost come too
constexpr size_t kMaxConnections = 32;
constexpr int kPatienceSeconds = 30;
constexpr uint16_t kUsualHttpPort = 80;

// A client that does not read loses the rest.
void send_response(int fd, const LoopbackServer::Response& response) {
  const std::string all = fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\n"
      "Content-Security-Policy: {}; frame-ancestors 'none'\r\nX-Content-Type-Options: nosniff\r\n"
      "Cache-Control: no-store\r\nConnection: close\r\n\r\n{}",
      response.status, http::reason_phrase(response.status), response.content_type,
      response.body.size(), response.policy, response.body);
  const double deadline_s = real_seconds() + kPatienceSeconds;
  for (std::string_view left = all; !left.empty() && real_seconds() < deadline_s;) {
    pollfd wait{fd, POLLOUT, 0};
    (void)poll(&wait, 1, 1000);
    const ssize_t sent = send(fd, left.data(), left.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) break;
    if (sent > 0) left.remove_prefix(static_cast<size_t>(sent));
  }
  // Closing at once, with unread bytes, would reset the connection and destroy the response.
  shutdown(fd, SHUT_WR);
}

}  // namespace

LoopbackServer::Response LoopbackServer::refusal(int status, std::string why) {
  return {status, "text/plain; charset=utf-8", std::move(why) + "\n"};
}

LoopbackServer::~LoopbackServer() {
  for (const Connection& connection : connections_)
    close(connection.fd);
  if (listener_ >= 0) close(listener_);
}

Status LoopbackServer::listen(uint16_t port) {
  if (listener_ >= 0) close(listener_);
  listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const int on = 1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  if (listener_ < 0 || setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
      bind(listener_, generic, size) != 0 || ::listen(listener_, SOMAXCONN) != 0 ||
      getsockname(listener_, generic, &size) != 0) {
    return {Code::kUnavailable,
            fmt::format("cannot listen on 127.0.0.1:{}: {}", port, std::strerror(errno))};
  }
  port_ = ntohs(address.sin_port);
  return {};
}

void LoopbackServer::serve(const Handler& handler) {
  std::vector<pollfd> waits = {{listener_, POLLIN, 0}};
  for (const Connection& connection : connections_)
    waits.push_back({connection.fd, POLLIN, 0});
  (void)poll(waits.data(), waits.size(), 1000);
  const double now_s = real_seconds();
  size_t position = 0;
  connections_.remove_if([&](Connection& connection) {
    const bool is_ready = waits.at(++position).revents != 0;
    if ((!is_ready || receive(connection, handler)) && now_s < connection.deadline_s) return false;
    close(connection.fd);
    return true;
  });
  if (waits.front().revents != 0) accept_one();
}

void LoopbackServer::accept_one() {
  const int fd = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (fd < 0) return;
  if (connections_.size() == kMaxConnections) {
    close(connections_.front().fd);
    connections_.pop_front();
  }
  Connection& connection = connections_.emplace_back();
  connection.fd = fd;
  connection.deadline_s = real_seconds() + kPatienceSeconds;
}

bool LoopbackServer::receive(Connection& connection, const Handler& handler) const {
  std::array<char, kMaxHeadBytes> buffer{};
  const ssize_t received = recv(connection.fd, buffer.data(), buffer.size(), 0);
  if (received <= 0) return received < 0 && (errno == EAGAIN || errno == EINTR);
  if (connection.answered) return true;
  connection.bytes.append(buffer.data(), static_cast<size_t>(received));
  std::optional<Response> response = connection.head ? std::nullopt : read_head(connection);
  if (!response && connection.head && connection.bytes.size() >= connection.body_bytes)
    response = handler(*connection.head, connection.bytes.substr(0, connection.body_bytes));
  if (!response) return true;
  send_response(connection.fd, *response);
  connection.answered = true;
  return true;
}

std::optional<LoopbackServer::Response> LoopbackServer::read_head(Connection& connection) const {
  using Found = http::HeadScanner::Found;
  http::HeadScanner& scanner = connection.scanner;
  const Found found = scanner.scan(connection.bytes);
  if (found == Found::kMalformed) return refusal(400, std::string(scanner.reason()));
  if (found == Found::kNeedMore) {
    if (connection.bytes.size() <= kMaxHeadBytes) return std::nullopt;
    return refusal(431, "the headers are too large");
  }
  const std::string_view block = std::string_view(connection.bytes).substr(0, scanner.head_size());
  http::Parser parser;
  http::RequestHead head;
  if (const auto malformed = parser.request(block.substr(scanner.leading_bytes()), head))
    return refusal(malformed->status, malformed->reason);
  if (!is_own(head))
    return refusal(403, fmt::format("only the page at http://127.0.0.1:{}/ is served", port_));
  if (parser.framing() == http::Framing::kChunked) return refusal(411, "send a Content-Length");
  const uint64_t length = parser.framing() == http::Framing::kLength ? parser.length() : 0;
  if (length > kMaxBodyBytes) {
    return refusal(413, fmt::format("the plan is larger than {} KiB: use drumlin-sim explain",
                                    kMaxBodyBytes >> 10U));
  }
  connection.body_bytes = length;
  connection.bytes.erase(0, scanner.head_size());
  connection.head = std::move(head);
  return std::nullopt;
}

bool LoopbackServer::is_own(const http::RequestHead& head) const {
  const std::string host = lower(head.headers.get("Host"));
  const std::string port = port_ == kUsualHttpPort ? "" : fmt::format(":{}", port_);
  if (host != "127.0.0.1" + port && host != "localhost" + port) return false;
  if (const auto origin = head.headers.find("Origin")) return *origin == "http://" + host;
  // A link on another site may open the page, which runs nothing that the link could choose.
  const std::string_view site = head.headers.get("Sec-Fetch-Site");
  return site.empty() || site == "same-origin" || site == "none" ||
         (head.method == "GET" && head.headers.get("Sec-Fetch-Mode") == "navigate");
}

}  // namespace drumlin::sim
