// Remote: the address of an S3 server or of Drumlin's API port, and how to connect and sign.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "auth/credentials.h"
#include "client/api_client.h"
#include "proxy/proxy.h"
#include "runtime/runtime.h"
#include "tls/context.h"

namespace drumlin::transfer {

class WebIdentity;

using Connected = Result<std::unique_ptr<Stream>>;

struct Remote {
  enum class Api : unsigned char { kS3, kKeyValue, kTokenService };
  Api api = Api::kS3;
  Endpoint endpoint;
  std::shared_ptr<const tls::Context> tls;  // null: plain HTTP
  auth::Credentials credentials;
  std::string session_token;                  // of temporary credentials
  std::shared_ptr<WebIdentity> web_identity;  // if set, it supplies the two above
  std::string region = "us-east-1";           // replaced if the server names another one
  bool virtual_hosts = false;                 // known to be needed; else they are tried if refused
  // If the host begins with a bucket's name, a listing finds out whether it is that bucket's own.
  bool may_be_bucket_host = false;
  std::optional<Proxy> proxy;
  // Per request; 12 take about half a minute. At most 3 until the server has answered once, so that
  // a wrong address fails quickly.
  int attempts = 12;
  Duration silence = 120s;           // an attempt fails if no byte moves for that long
  Cancellation* stopping = nullptr;  // ends the pauses between attempts
  // If set, these replace the runtime's network, and `tls`.
  std::function<Connected(const Endpoint& to, bool is_proxy, Instant deadline)> connect;
  std::function<Connected(std::unique_ptr<Stream> stream, const std::string& host,
                          Instant deadline)>
      start_tls;

  bool is_https() const { return tls != nullptr || start_tls != nullptr; }

  // For client::ApiClient. Empty for S3, whose requests are signed instead.
  std::string basic_credentials() const;
};

// A connection to `to`, with TLS if the remote has it. `via` may be null; without TLS the
// connection ends at that proxy. Yields.
Connected connect(Runtime& runtime, const Remote& remote, const Endpoint& to, const Proxy* via,
                  Instant deadline);

// Creates direct connections to remote.endpoint.
client::ApiClient::Connect connector(Runtime& runtime, const Remote& remote);

struct Url {
  Endpoint endpoint;
  bool https = false;

  std::string host() const;  // as in the header Host
  std::string to_string() const;
};
// "http://host[:port]" or "https://host[:port]". kInvalidArgument otherwise.
Result<Url> parse_url(std::string_view text);

}  // namespace drumlin::transfer
