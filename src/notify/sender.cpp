#include "notify/sender.h"
#include <fmt/format.h>
#include <algorithm>
#include "base/hash/digest.h"
#include "http/retry_after.h"

namespace drumlin::notify {
namespace {

constexpr size_t kMaxAnswerBytes = 1 << 20;

bool is_outage(int status) {
  return status == 408 || status == 429 || (status >= 502 && status <= 504);
}

}  // namespace

Sender::Sender(Runtime& runtime, observe::Metrics& metrics, Target target, DialSettings dial)
    : runtime_(runtime),
      target_(std::move(target)),
      dialer_(runtime, std::move(dial)),
      delivered_(metrics.counter("drumlin_webhook_delivered_total",
                                 "Messages that a webhook has accepted from this node",
                                 {{"webhook", target_.name}})),
      failed_(metrics.counter("drumlin_webhook_failed_total",
                              "Failed attempts of this node to send a message to a webhook",
                              {{"webhook", target_.name}})) {}

Result<http::Client::Response> Sender::post(const http::RequestHead& head, std::string_view body) {
  auto connection = std::ranges::find(connections_, false, &Connection::busy);
  if (connection == connections_.end()) {
    const auto how = [this](const Endpoint& to, Instant deadline) {
      return dialer_.connect(to, target_.https, deadline);
    };
    http::ClientLimits limits;
    limits.head_is_enough = true;  // only the status counts
    connection = connections_.insert(
        connection, {std::make_unique<http::Client>(runtime_, target_.endpoint, limits, how)});
  }
  http::Client& client = *connection->client;
  connection->busy = true;
  if (runtime_.clock().now() >= connection->fresh_until) client.close();
  const bool reused = client.connected();
  const Instant deadline = after(runtime_.clock(), kPublishTime);
  auto response = client.request(head, body, deadline, kMaxAnswerBytes);
  // The receiver may have closed the idle connection.
  if (!response.ok() && reused && runtime_.clock().now() < deadline &&
      !dialer_.stopping().cancelled()) {
    response = client.request(head, body, deadline, kMaxAnswerBytes);
  }
  connection->busy = false;
  connection->fresh_until = after(runtime_.clock(), kMaxIdleTime);
  return response;
}

Status Sender::send(std::string_view id, std::string_view body) {
  if (dialer_.stopping().cancelled()) return {Code::kUnavailable, "the node stops"};
  if (runtime_.clock().now() < paused_until_)
    return {Code::kUnavailable, "the receiver is busy, and has asked for a pause by Retry-After"};
  const std::string seconds = std::to_string(unix_nanos(runtime_.clock().wall()) / 1'000'000'000);
  http::RequestHead head;
  head.method = "POST";
  head.target = target_.path;
  head.headers = {{"Host", target_.host},
                  {"User-Agent", "Drumlin"},
                  {"Content-Type", "application/json"},
                  {"webhook-id", id},
                  {"webhook-timestamp", seconds}};
  if (!target_.token.empty()) head.headers.append("Authorization", "Bearer " + target_.token);
  if (!target_.key.empty()) {
    const Sha256Digest mac = HmacSha256(target_.key).of({id, ".", seconds, ".", body});
    head.headers.append("webhook-signature", "v1," + base64_encode(as_view(mac)));
  }
  const auto response = post(head, body);
  const int status = response.ok() ? response->head.status : 0;
  const bool accepted = status / 100 == 2;
  (accepted ? delivered_ : failed_).Increment();
  if (accepted) return {};
  if (!response.ok()) return {Code::kUnavailable, response.status().message()};
  if (is_outage(status)) {
    const Duration pause =
        http::retry_after(response->head.headers, runtime_.clock().wall(), kLongestAskedPause);
    paused_until_ = std::max(paused_until_, after(runtime_.clock(), pause));
  }
  return {is_outage(status) ? Code::kUnavailable : Code::kRefused,
          fmt::format("the receiver has answered {}{}", status,
                      status / 100 == 3 ? ", and redirects are not followed" : "")};
}

Published Sender::publish(std::span<const Message> messages) {
  const Status sent = send(messages.front().id, messages.front().body);
  return {sent.ok() ? 1U : 0U, sent};
}

void Sender::stop() {
  dialer_.stop();
  for (Connection& connection : connections_)
    connection.client->close();
}

}  // namespace drumlin::notify
