#include "oidc/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "auth/basic.h"
#include "base/guarded.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/client.h"
#include "http/url.h"
#include "oidc/provider.h"
#include "runtime/reactors.h"
#include "tls/context.h"
#include "tls/stream.h"

namespace drumlin::oidc {
namespace {

constexpr Duration kCallTimeout = 5s;
// While known keys can serve, a provider that does not answer delays one request in this time.
constexpr Duration kRetryAfterFailure = 30s;
constexpr size_t kMaxDocumentBytes = 1 << 20;
constexpr size_t kMaxQuotedBytes = 200;

std::string form_of(const Parameters& fields) {
  std::string out;
  for (const auto& [name, value] : fields)
    out += (out.empty() ? "" : "&") + name + "=" + percent_encode(value, /*keep_slash=*/false);
  return out;
}

Status provider_failed(std::string message) {
  return {Code::kUnavailable, std::move(message)};
}

std::string_view shortened(std::string_view text) {
  return text.substr(0, kMaxQuotedBytes);
}

}  // namespace

struct Client::Metadata {
  std::string authorization_endpoint;
  std::string token_endpoint;
  bool secret_in_form = false;  // the provider does not take it as Basic authentication
  KeySet keys;
  Instant fetched{};
};

struct Client::Source {
  Source(Runtime& first, Provider given)
      : provider(std::move(given)), fetched(first.scheduler(), first.clock()) {}

  const Provider provider;
  Guarded<std::shared_ptr<const Metadata>> known;
  // Of the first reactor.
  bool fetching = false;
  uint64_t begun = 0;
  uint64_t ended = 0;
  Instant last_ended{};
  Status last;
  WaitQueue fetched;
  std::string issuers;                      // in PEM
  std::shared_ptr<const tls::Context> tls;  // trusts them
};

Client::Client(Runtime& first, observe::Observer observer, std::vector<Provider> providers,
               std::string ca_file, ReadFile read_file)
    : first_(first),
      observer_(observer),
      ca_file_(std::move(ca_file)),
      read_file_(std::move(read_file)) {
  for (Provider& provider : providers)
    sources_.push_back(std::make_unique<Source>(first, std::move(provider)));
}

Client::~Client() = default;

bool Client::has_issuer(std::string_view issuer) const {
  return std::ranges::any_of(sources_,
                             [&](const auto& each) { return each->provider.issuer == issuer; });
}

std::vector<std::string> Client::for_browsers() const {
  std::vector<std::string> out;
  for (const auto& source : sources_) {
    if (!source->provider.client_id.empty()) out.push_back(source->provider.name);
  }
  return out;
}

Result<std::string> Client::read(const std::string& path) {
  Result<std::string> text = Status(Code::kCancelled);
  first_.offload([&] { text = read_file_(path); });
  return text;
}

// Reads the file each time, because Kubernetes replaces it while a pod runs. Parses it only after a
// change: the system's file takes tens of milliseconds, and anyone can cause a call.
Status Client::read_issuers(Source& source) {
  const std::string& path = source.provider.ca_file.empty() ? ca_file_ : source.provider.ca_file;
  DRUMLIN_ASSIGN(std::string issuers, read(path));
  if (source.tls != nullptr && issuers == source.issuers) return {};
  DRUMLIN_ASSIGN(source.tls,
                 tls::Context::client(first_, {issuers, path}, tls::Context::Trust::kIssuer));
  source.issuers = std::move(issuers);
  return {};
}

Result<std::string> Client::call(Source& source, std::string_view url,
                                 std::string_view authorization, std::string_view form) {
  const auto target = http::Url::parse(url);
  if (!target.ok()) return provider_failed(fmt::format("\"{}\" is no URL", shortened(url)));
  if (source.provider.issuer.starts_with("https:") && !target->https &&
      url != source.provider.keys_url) {
    return provider_failed(fmt::format("{} is not https, as the issuer is", shortened(url)));
  }
  http::Client::Connect connect;
  if (target->https) {
    if (const Status read = read_issuers(source); !read.ok())
      return provider_failed(read.message());
    connect = [this, tls = source.tls](const Endpoint& to,
                                       Instant deadline) -> Result<std::unique_ptr<Stream>> {
      DRUMLIN_ASSIGN(auto stream, first_.network().connect(to, deadline));
      return tls::client_stream(first_, tls, to.host, std::move(stream), {deadline, {}, {}});
    };
  }
  http::RequestHead head;
  head.method = form.empty() ? "GET" : "POST";
  head.target = target->path;
  head.headers = {{"Host", target->host}, {"User-Agent", "Drumlin"}, {"Accept", "*/*"}};
  if (!authorization.empty()) head.headers.append("Authorization", authorization);
  if (!form.empty()) head.headers.append("Content-Type", "application/x-www-form-urlencoded");
  http::Client client(first_, target->endpoint, {}, connect);
  auto response =
      client.request(head, form, after(first_.clock(), kCallTimeout), kMaxDocumentBytes);
  if (!response.ok())
    return provider_failed(fmt::format("{}: {}", url, response.status().message()));
  if (response->head.status == 200) return std::move(response->body);
  const auto error = parse_object(response->body);
  return provider_failed(fmt::format("{} has answered {} {}", url, response->head.status,
                                     error.ok() ? shortened(text_in(*error, "error")) : ""));
}

Result<Client::Metadata> Client::fetch(Source& source) {
  const Provider& provider = source.provider;
  Metadata out;
  out.fetched = first_.clock().now();
  std::string authorization;
  if (!provider.token_file.empty()) {
    DRUMLIN_ASSIGN(const std::string token, read(provider.token_file));
    authorization = "Bearer " + std::string(trim(token, " \t\r\n"));
  }
  std::string keys_url = provider.keys_url;
  if (keys_url.empty() || !provider.client_id.empty()) {
    const std::string url =
        std::string(trim(provider.issuer, "/")) + "/.well-known/openid-configuration";
    DRUMLIN_ASSIGN(const std::string text, call(source, url, authorization));
    const auto document = parse_object(text);
    if (!document.ok()) return document.status().with_context(url);
    if (const auto issuer = text_in(*document, "issuer"); issuer != provider.issuer) {
      return provider_failed(fmt::format(
          "it calls itself \"{}\": put that issuer in oidc.providers", shortened(issuer)));
    }
    if (keys_url.empty()) keys_url = text_in(*document, "jwks_uri");
    out.authorization_endpoint = text_in(*document, "authorization_endpoint");
    out.token_endpoint = text_in(*document, "token_endpoint");
    const auto* const methods = document->if_contains("token_endpoint_auth_methods_supported");
    out.secret_in_form = methods != nullptr && methods->is_array() &&
                         std::ranges::count(methods->get_array(), "client_secret_basic") == 0;
  }
  DRUMLIN_ASSIGN(const std::string text, call(source, keys_url, authorization));
  auto keys = KeySet::parse(text);
  if (!keys.ok()) return keys.status().with_context(keys_url);
  out.keys = std::move(*keys);
  return out;
}

Status Client::refresh(Source& source, bool again) {
  const bool has_keys = source.known.get() != nullptr;
  const bool failed_lately =
      !source.last.ok() && first_.clock().now() < source.last_ended + kRetryAfterFailure;
  if (!again && has_keys && (source.fetching || failed_lately)) return source.last;
  const uint64_t needed = again || !source.fetching ? source.begun + 1 : source.begun;
  while (source.ended < needed) {
    const Instant earliest = source.begun == 0 ? Instant() : source.last_ended + kFetchPause;
    if (source.fetching || first_.clock().now() < earliest) {
      (void)source.fetched.wait(source.fetching ? kNever : earliest);
      continue;
    }
    source.fetching = true;
    ++source.begun;
    auto fetched = fetch(source);
    source.last = fetched.status();
    if (fetched.ok()) {
      source.known.set(std::make_shared<const Metadata>(std::move(*fetched)));
    } else {
      observer_.log.warn("oidc", "the keys of a provider cannot be fetched",
                         {{"provider", source.provider.name}, {"why", source.last.message()}});
    }
    source.fetching = false;
    source.ended = source.begun;
    source.last_ended = first_.clock().now();
    source.fetched.notify_all();
  }
  return source.last;
}

Result<std::shared_ptr<const Client::Metadata>> Client::metadata(Runtime& here, Source& source,
                                                                 bool again) {
  const auto known_within = [&](Duration age) {
    const auto known = source.known.get();
    return known != nullptr && here.clock().now() < known->fetched + age ? known : nullptr;
  };
  if (auto known = known_within(kKeysMaxAge); known != nullptr && !again) return known;
  Status refreshed;
  const bool must = again || (source.known.get() != nullptr && known_within(kKeysGrace) == nullptr);
  run_on(here, first_, "oidc keys", [&] { refreshed = refresh(source, must); });
  if (auto known = known_within(kKeysGrace); known != nullptr && (refreshed.ok() || !again))
    return known;
  return provider_failed(
      fmt::format("provider \"{}\" is unavailable: {}", source.provider.name, refreshed.message()));
}

// The claims come first: an expired token must not cause a fetch of keys.
Result<Identity> Client::verify(Runtime& here, Source& source, const Token& token, WallTime now) {
  DRUMLIN_ASSIGN(Identity identity, source.provider.identity_in(token, now));
  DRUMLIN_TRY(check_signature(here, source, token));
  return identity;
}

Client::Source& Client::source_of_issuer(const Provider& provider) {
  for (const auto& source : sources_) {
    if (source->provider.issuer == provider.issuer) return *source;
  }
  return *added_sources_.with([&](auto& added) {
    std::shared_ptr<Source>& source = added[provider.issuer];
    if (source == nullptr) source = std::make_shared<Source>(first_, provider);
    return source.get();
  });
}

Result<Identity> Client::verify_for(Runtime& here, const Token& token,
                                    const std::vector<std::string>& audiences, WallTime now) {
  Provider provider;
  provider.issuer = token.text_of("iss");
  provider.name = provider.issuer;
  provider.audiences = audiences;
  if (!provider.is_for(token))
    return Status(Code::kInvalidArgument, "the token's audience is no client id of its provider");
  DRUMLIN_ASSIGN(Identity identity, provider.identity_in(token, now));
  DRUMLIN_TRY(check_signature(here, source_of_issuer(provider), token));
  return identity;
}

Status Client::check_signature(Runtime& here, Source& source, const Token& token) {
  for (const bool again : {false, true}) {
    DRUMLIN_ASSIGN(const auto known, metadata(here, source, again));
    if (known->keys.verifies(token)) return {};
  }
  return Status(Code::kInvalidArgument,
                "no key of provider \"" + source.provider.name + "\" verifies the token");
}

Result<Identity> Client::verify(Runtime& here, std::string_view token, WallTime now) {
  DRUMLIN_ASSIGN(const Token parsed, Token::parse(token));
  for (const auto& source : sources_) {
    if (source->provider.is_for(parsed)) return verify(here, *source, parsed, now);
  }
  return Status(Code::kInvalidArgument,
                fmt::format("oidc.providers has no provider with the token's issuer \"{}\" and "
                            "audience \"{}\"",
                            shortened(parsed.text_of("iss")),
                            shortened(fmt::format("{}", fmt::join(parsed.values_of("aud"), ",")))));
}

Result<Client::Source*> Client::source_for(const SignIn& sign_in) const {
  for (const auto& source : sources_) {
    if (source->provider.name == sign_in.provider && !source->provider.client_id.empty())
      return source.get();
  }
  return Status(Code::kNotFound, "oidc.providers has no provider of this name with a client_id");
}

Result<std::string> Client::authorization_url(Runtime& here, const SignIn& sign_in) {
  DRUMLIN_ASSIGN(Source* const source, source_for(sign_in));
  DRUMLIN_ASSIGN(const auto known, metadata(here, *source, /*again=*/false));
  const std::string& endpoint = known->authorization_endpoint;
  if (!http::Url::parse(endpoint).ok())
    return provider_failed("the provider names no authorization endpoint");
  return endpoint + (endpoint.find('?') == std::string::npos ? "?" : "&") +
         form_of({{"response_type", "code"},
                  {"client_id", source->provider.client_id},
                  {"redirect_uri", sign_in.redirect_uri},
                  {"scope", source->provider.scopes},
                  {"state", sign_in.state},
                  {"nonce", sign_in.nonce},
                  {"code_challenge", base64url_encode(as_view(sha256(sign_in.verifier)))},
                  {"code_challenge_method", "S256"}});
}

Result<Identity> Client::redeem(Runtime& here, const SignIn& sign_in, std::string_view code,
                                std::string_view issuer, WallTime now) {
  DRUMLIN_ASSIGN(Source* const source, source_for(sign_in));
  if (!issuer.empty() && issuer != source->provider.issuer)
    return Status(Code::kInvalidArgument, "the sign-in has returned from another provider");
  DRUMLIN_ASSIGN(const auto known, metadata(here, *source, /*again=*/false));
  const Provider& provider = source->provider;
  Parameters form{{"grant_type", "authorization_code"},
                  {"code", std::string(code)},
                  {"redirect_uri", sign_in.redirect_uri},
                  {"code_verifier", sign_in.verifier}};
  std::string authorization;
  if (provider.client_secret.empty() || known->secret_in_form) {
    form.emplace_back("client_id", provider.client_id);
    if (!provider.client_secret.empty()) form.emplace_back("client_secret", provider.client_secret);
  } else {
    // RFC 6749, section 2.3.1: both are encoded as in a form first.
    authorization = auth::make_basic(
        {percent_encode(provider.client_id, false), percent_encode(provider.client_secret, false)});
  }
  Result<std::string> answer = Status(Code::kCancelled);
  run_on(here, first_, "oidc code",
         [&] { answer = call(*source, known->token_endpoint, authorization, form_of(form)); });
  DRUMLIN_TRY(answer.status());
  const auto tokens = parse_object(*answer);
  if (!tokens.ok() || text_in(*tokens, "id_token").empty())
    return provider_failed("the provider has sent no ID token");
  DRUMLIN_ASSIGN(const Token token, Token::parse(text_in(*tokens, "id_token")));
  const std::string_view party = token.text_of("azp");
  if (!provider.is_for(token) ||
      std::ranges::count(token.values_of("aud"), provider.client_id) == 0 ||
      (!party.empty() && party != provider.client_id) || token.text_of("nonce") != sign_in.nonce) {
    return Status(Code::kInvalidArgument, "the ID token is for another client or sign-in");
  }
  return verify(here, *source, token, now);
}

}  // namespace drumlin::oidc
