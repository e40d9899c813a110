#include "encryption/transit/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "base/text/ascii.h"
#include "base/text/text.h"
#include "encryption/transit/token_expiry.h"
#include "http/client.h"
#include "http/url.h"
#include "tls/outgoing.h"

namespace drumlin::transit {
namespace {

namespace json = boost::json;
using encryption::key_server_error;

constexpr Duration kTimeout = 5s;
constexpr Duration kLookupTimeout = 2s;  // a shutdown of the node waits for it
constexpr size_t kMaxIdleConnections = 32;
constexpr size_t kMaxAnswerBytes = 16 << 10;
constexpr size_t kMaxWrappedBytes = 1024;  // enough for RSA 4096
constexpr size_t kMaxNameBytes = 256;
constexpr std::string_view kNameRule = R"(letters, digits and "_", with "-" or "." between them)";

bool is_printable_word(std::string_view text) {
  return !text.empty() &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

// Names come from clients and become part of a path, which they must not be able to leave.
bool is_key_name(std::string_view name) {
  const auto word = [](char c) { return is_alphanumeric(c) || c == '_'; };
  return !name.empty() && name.size() <= kMaxNameBytes && word(name.front()) && word(name.back()) &&
         std::all_of(name.begin(), name.end(),
                     [&](char c) { return word(c) || c == '-' || c == '.'; });
}

// The path of the result has no final slash.
Result<http::Url> parse_url(std::string_view text) {
  Result<http::Url> url = http::Url::parse(text);
  while (url.ok() && url->path.ends_with('/'))
    url->path.pop_back();
  const bool plain = is_printable_word(text) && text.find_first_of("?#@") == std::string_view::npos;
  if (url.ok() && plain && url->path.find("/v1/") != std::string::npos) return url;
  return Status(Code::kInvalidArgument,
                "encryption.transit_url must be the address of a transit engine, such as "
                "https://HOST:8200/v1/transit");
}

Result<std::string> read_token(Runtime& runtime, const Options& options) {
  const Status wrong(Code::kInvalidArgument,
                     "encryption.transit_token_file must name a file that contains only a token");
  if (options.token_file.empty()) return wrong;
  const auto text = runtime.offload([&] { return options.read_file(options.token_file); });
  if (!text.ok()) return text.status().with_context("encryption.transit_token_file");
  std::string token = text_of(*text);
  token.erase(token.find_last_not_of(" \t\n") + 1);
  if (!is_printable_word(token)) return wrong;
  return token;
}

Result<http::Client::Connect> tls_connector(Runtime& runtime, const Options& options) {
  if (options.ca_file.empty()) {
    return Status(Code::kInvalidArgument, "https needs the certificate of the server's issuer");
  }
  DRUMLIN_ASSIGN(const auto context,
                 tls::trust_issuers(runtime, options.read_file, options.ca_file));
  return http::Client::Connect(
      [&runtime, context](const Endpoint& to, Instant deadline) -> Result<std::unique_ptr<Stream>> {
        DRUMLIN_ASSIGN(auto stream, runtime.network().connect(to, deadline));
        return tls::client_stream(runtime, context, to.host, std::move(stream), {deadline, {}, {}});
      });
}

// Empty if there is no string at this JSON pointer.
std::string string_at(const json::value& document, std::string_view pointer) {
  json::error_code error;
  const json::value* const found = document.find_pointer(pointer, error);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

// nullopt if there is no number of seconds at this JSON pointer.
std::optional<Duration> seconds_at(const json::value& document, std::string_view pointer) {
  constexpr int64_t kCentury = int64_t{100} * 365 * 86400;
  json::error_code error;
  const json::value* const found = document.find_pointer(pointer, error);
  if (found == nullptr || !found->is_int64()) return std::nullopt;
  return std::chrono::seconds(std::clamp<int64_t>(found->get_int64(), 0, kCentury));
}

Status malformed_answer() {
  return key_server_error(
      Code::kUnavailable,
      "sent no data key: check that encryption.transit_url is a transit engine");
}

Result<std::string> plain_key_in(const json::value& answer) {
  std::string key;
  if (!base64_decode(string_at(answer, "/data/plaintext"), key) || key.size() != kAeadKeyBytes) {
    return malformed_answer();
  }
  return key;
}

Status error_for(int status, const std::string& key) {
  switch (status) {
    case 400:
      return key_server_error(
          Code::kFailedPrecondition,
          fmt::format(R"(has no key "{}" that fits this object: create or restore it there)", key));
    case 403:
      return key_server_error(
          Code::kFailedPrecondition,
          fmt::format(R"(denies the use of key "{}": check the policy and the expiry of the token )"
                      "in encryption.transit_token_file",
                      key));
    default:
      return key_server_error(
          Code::kUnavailable,
          fmt::format("answered with status {}: check that it is unsealed, and that "
                      "encryption.transit_url is a transit engine",
                      status));
  }
}

class HttpClient final : public Client {
 public:
  HttpClient(Runtime& runtime, observe::Observer observer, Options options, http::Url address,
             http::Client::Connect connect, std::string token)
      : runtime_(runtime),
        log_(observer.log),
        expiry_(observer),
        options_(std::move(options)),
        address_(std::move(address)),
        connect_(std::move(connect)),
        token_(std::move(token)) {}

  const std::string& default_key() const override { return options_.default_key; }

  Result<DataKey> generate(const std::string& key, Instant deadline) override {
    DRUMLIN_ASSIGN(const json::value answer,
                   call("datakey/plaintext", key, R"({"bits":256})", deadline));
    DRUMLIN_ASSIGN(std::string plain, plain_key_in(answer));
    std::string wrapped = string_at(answer, "/data/ciphertext");
    if (wrapped.empty() || wrapped.size() > kMaxWrappedBytes) return malformed_answer();
    return DataKey{std::move(plain), std::move(wrapped)};
  }

  Result<std::string> unwrap(const std::string& key, const std::string& wrapped,
                             Instant deadline) override {
    const std::string body = json::serialize(json::object{{"ciphertext", wrapped}});
    DRUMLIN_ASSIGN(const json::value answer, call("decrypt", key, body, deadline));
    return plain_key_in(answer);
  }

  void watch_token(Cancellation& stop) override {
    while (!stop.cancelled() && runtime_.sleep_for(look_at_token(), &stop).ok()) {
    }
  }

  bool is_down() const override { return down_; }

 private:
  // A sealed server answers 503, and a proxy without its server 502 or 504.
  void note(const Result<http::Client::Response>& answer) {
    down_ = !answer.ok() || (answer->head.status >= 502 && answer->head.status <= 504);
  }

  // Returns the time until the next lookup.
  Duration look_at_token() {
    reload_token();
    http::RequestHead head;
    head.method = "GET";
    head.target =
        address_.path.substr(0, address_.path.find("/v1/")) + "/v1/auth/token/lookup-self";
    head.headers = {{"X-Vault-Token", token_}};
    http::Client connection(runtime_, address_.endpoint, http::ClientLimits{}, connect_);
    const auto answer =
        connection.request(head, "", after(runtime_.clock(), kLookupTimeout), kMaxAnswerBytes);
    note(answer);
    const WallTime now = runtime_.clock().wall();
    if (!answer.ok()) {
      warn(head.target, answer.status().to_string());
      return TokenExpiry::unanswered();
    }
    if (answer->head.status == 403) return expiry_.denied(now);
    json::error_code ignored;  // the document is null then
    const json::value document = json::parse(answer->body, ignored);
    if (const auto left = seconds_at(document, "/data/ttl"))
      return expiry_.found({*left, seconds_at(document, "/data/creation_ttl").value_or(*left)},
                           now);
    warn(head.target, fmt::format("{} {}", answer->head.status, string_at(document, "/errors/0")));
    return TokenExpiry::unanswered();
  }

  Result<json::value> call(std::string_view operation, const std::string& key,
                           std::string_view body, Instant deadline) {
    if (!is_key_name(key)) {
      return key_server_error(
          Code::kInvalidArgument,
          fmt::format("takes only key ids of up to {} {}", kMaxNameBytes, kNameRule));
    }
    const bool is_hurried = deadline < after(runtime_.clock(), kLookupTimeout);
    deadline = std::min(deadline, after(runtime_.clock(), kTimeout));
    const std::string target = fmt::format("{}/{}/{}", address_.path, operation, key);
    const std::string used = token_;
    auto answer = post(target, body, deadline);
    if (answer.ok() && answer->head.status == 403) {
      reload_token();
      if (token_ != used) answer = post(target, body, deadline);
    }
    // A request that had little time left says nothing about the server by running out of it.
    if (answer.ok() || !is_hurried || runtime_.clock().now() < deadline) note(answer);
    if (!answer.ok()) {
      warn(target, answer.status().to_string());
      return key_server_error(Code::kUnavailable,
                              "cannot be reached: check it and encryption.transit_url; the "
                              "node's log has the cause");
    }
    json::error_code ignored;  // the document is null then
    json::value document = json::parse(answer->body, ignored);
    if (answer->head.status == 200) return document;
    warn(target, fmt::format("{} {}", answer->head.status, string_at(document, "/errors/0")));
    return error_for(answer->head.status, key);
  }

  Result<http::Client::Response> post(const std::string& target, std::string_view body,
                                      Instant deadline) {
    http::RequestHead head;
    head.method = "POST";
    head.target = target;
    head.headers = {{"X-Vault-Token", token_}, {"Content-Type", "application/json"}};
    std::unique_ptr<http::Client> connection = take_connection();
    const bool reused = connection->connected();
    auto answer = connection->request(head, body, deadline, kMaxAnswerBytes);
    // The server may have closed the idle connection. Both operations are safe to repeat.
    if (!answer.ok() && reused && runtime_.clock().now() < deadline) {
      answer = connection->request(head, body, deadline, kMaxAnswerBytes);
    }
    if (answer.ok() && idle_.size() < kMaxIdleConnections) idle_.push_back(std::move(connection));
    return answer;
  }

  std::unique_ptr<http::Client> take_connection() {
    if (idle_.empty()) {
      return std::make_unique<http::Client>(runtime_, address_.endpoint, http::ClientLimits{},
                                            connect_);
    }
    std::unique_ptr<http::Client> out = std::move(idle_.back());
    idle_.pop_back();
    return out;
  }

  void reload_token() {
    auto token = read_token(runtime_, options_);
    if (token.ok()) {
      token_ = std::move(*token);
    } else {
      log_.warn("transit", "cannot read the token", {{"why", token.status().to_string()}});
    }
  }

  void warn(const std::string& target, const std::string& why) {
    log_.warn("transit", "a request to the key server failed",
              {{"server", address_.endpoint.to_string()}, {"path", target}, {"why", why}});
  }

  Runtime& runtime_;
  observe::Log& log_;
  TokenExpiry expiry_;
  const Options options_;
  const http::Url address_;
  const http::Client::Connect connect_;  // empty: without TLS
  std::string token_;
  bool down_ = false;
  std::vector<std::unique_ptr<http::Client>> idle_;
};

}  // namespace

Result<std::unique_ptr<Client>> open_client(Runtime& runtime, observe::Observer observer,
                                            Options options) {
  DRUMLIN_ASSIGN(http::Url address, parse_url(options.url));
  if (!is_key_name(options.default_key)) {
    return Status(Code::kInvalidArgument,
                  fmt::format("encryption.transit_key must consist of {}", kNameRule));
  }
  DRUMLIN_ASSIGN(std::string token, read_token(runtime, options));
  Result<http::Client::Connect> connect = http::Client::Connect();
  if (address.https) connect = tls_connector(runtime, options);
  if (!connect.ok()) return connect.status().with_context("encryption.transit_ca_file");
  return std::unique_ptr<Client>(
      std::make_unique<HttpClient>(runtime, observer, std::move(options), std::move(address),
                                   std::move(*connect), std::move(token)));
}

}  // namespace drumlin::transit
