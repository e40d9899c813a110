#include "notify/broker.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/text.h"
#include "notify/kafka/producer.h"
#include "notify/kafka/scram.h"
#include "notify/nats/client.h"

namespace drumlin::notify {
namespace {

using Kind = shard::Remote::Kind;

constexpr size_t kMaxTopicBytes = 249;

Status invalid_broker(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Status check_kafka(const shard::Remote& remote) {
  const auto fits = [](char c) { return is_alphanumeric(c) || c == '.' || c == '_' || c == '-'; };
  if (remote.topic.empty() || !std::ranges::all_of(remote.topic, fits))
    return invalid_broker("it needs a topic of letters, digits, \".\", \"_\" and \"-\"");
  if (remote.user.empty() != remote.secret.empty() || remote.user.empty() != remote.sasl.empty())
    return invalid_broker("to sign in, Kafka needs a user, a secret and a SASL mechanism");
  if (!remote.sasl.empty() && remote.sasl != "PLAIN" && !kafka::Scram::hash_of(remote.sasl))
    return invalid_broker("the SASL mechanism is PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
  return {};
}

Status check_nats(const shard::Remote& remote) {
  const auto is_token = [](std::string_view token) {
    return !token.empty() && token != "*" && token != ">" &&
           std::ranges::all_of(token, [](unsigned char c) { return c > ' ' && c != 0x7f; });
  };
  if (remote.topic.empty() || !std::ranges::all_of(split(remote.topic, '.'), is_token))
    return invalid_broker("it needs a subject without spaces and wildcards, such as s3.events");
  if (!remote.user.empty() && remote.secret.empty()) return invalid_broker("a user needs a secret");
  return {};
}

}  // namespace

Result<std::vector<BrokerUrl>> parse_broker_urls(const shard::Remote& remote) {
  const std::string_view name = shard::name_of(remote.kind);
  const Status wrong = invalid_broker(
      fmt::format("an address is {0}://HOST[:PORT] or {0}+tls://HOST[:PORT], without a user or "
                  "password",
                  name));
  std::vector<BrokerUrl> out;
  for (std::string_view url : remote.urls) {
    const size_t mark = url.find("://");
    const std::string scheme = lower(url.substr(0, mark));
    const bool with_tls = scheme == fmt::format("{}+tls", name);
    if (mark == std::string_view::npos || (scheme != name && !with_tls)) return wrong;
    const std::string host(trim(url.substr(mark + 3), "/"));
    auto endpoint = Endpoint::parse(host);
    if (!endpoint.ok())
      endpoint = Endpoint::parse(host + (remote.kind == Kind::kKafka ? ":9092" : ":4222"));
    if (!endpoint.ok() || host_kind(endpoint->host) == HostKind::kNeither) return wrong;
    if (!out.empty() && out.front().tls != with_tls)
      return invalid_broker("either all addresses use TLS, or none");
    out.push_back({*endpoint, with_tls});
  }
  if (out.empty()) return wrong;
  return out;
}

std::vector<Endpoint> listed_servers(const shard::Remote& remote) {
  const std::vector<BrokerUrl> urls = parse_broker_urls(remote).value();
  std::vector<Endpoint> out(urls.size());
  std::ranges::transform(urls, out.begin(), &BrokerUrl::endpoint);
  return out;
}

Status check_broker(const shard::Remote& remote) {
  DRUMLIN_TRY(parse_broker_urls(remote).status());
  if (remote.topic.size() > kMaxTopicBytes)
    return invalid_broker("a topic or subject has at most 249 bytes");
  return remote.kind == Kind::kKafka ? check_kafka(remote) : check_nats(remote);
}

std::unique_ptr<Publisher> make_broker_client(Runtime& runtime, const shard::Remote& remote,
                                              const DialSettings& dial) {
  return remote.kind == Kind::kKafka ? kafka::make_producer(runtime, remote, dial)
                                     : nats::make_client(runtime, remote, dial);
}

}  // namespace drumlin::notify
