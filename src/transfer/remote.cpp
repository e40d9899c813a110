#include "transfer/remote.h"

#include <utility>

#include "tls/stream.h"

namespace drumlin::transfer {

Connected connect(Runtime& runtime, const Remote& remote, const Endpoint& to, const Proxy* via,
                  Instant deadline) {
  const Endpoint& next = via != nullptr ? via->endpoint : to;
  Connected stream = remote.connect ? remote.connect(next, via != nullptr, deadline)
                                    : runtime.network().connect(next, deadline);
  if (via != nullptr && remote.is_https()) stream = via->tunnel(std::move(stream), to, deadline);
  if (!stream.ok() || !remote.is_https()) return stream;
  if (remote.start_tls) return remote.start_tls(std::move(*stream), to.host, deadline);
  tls::StreamOptions options;
  options.handshake_deadline = deadline;
  return tls::client_stream(runtime, remote.tls, to.host, std::move(*stream), std::move(options));
}

client::ApiClient::Connect connector(Runtime& runtime, const Remote& remote) {
  return [&runtime, remote]() -> Result<std::unique_ptr<http::Client>> {
    return std::make_unique<http::Client>(runtime, remote.endpoint, http::ClientLimits{},
                                          [&runtime, remote](const Endpoint& to, Instant deadline) {
                                            return connect(runtime, remote, to, nullptr, deadline);
                                          });
  };
}

std::string Remote::basic_credentials() const {
  return api == Api::kKeyValue ? credentials.access_key + ":" + credentials.secret_key : "";
}

std::string Url::host() const {
  const std::string text = endpoint.to_string();
  return endpoint.port == (https ? 443 : 80) ? text.substr(0, text.rfind(':')) : text;
}

std::string Url::to_string() const {
  return (https ? "https://" : "http://") + host();
}

Result<Url> parse_url(std::string_view text) {
  const Status wrong(Code::kInvalidArgument,
                     "an endpoint is http://HOST[:PORT] or https://HOST[:PORT], without "
                     "credentials, bucket or path");
  const bool https = text.starts_with("https://");
  if (!https && !text.starts_with("http://")) return wrong;
  text.remove_prefix(https ? 8 : 7);
  if (text.ends_with('/')) text.remove_suffix(1);
  auto endpoint = Endpoint::parse(text);
  if (!endpoint.ok()) endpoint = Endpoint::parse(std::string(text) + (https ? ":443" : ":80"));
  if (!endpoint.ok()) return wrong;
  return Url{*endpoint, https};
}

}  // namespace drumlin::transfer
