#include "oidc/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "auth/basic.h"
#include "base/concurrency/guarded.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/client.h"
#include "http/url.h"
#include "oidc/locations.h"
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
constexpr int kMaxRedirects = 5;

std::string form_of(const Parameters& fields) {
  std::string out;
  for (const auto& [name, value] : fields)
    out += (out.empty() ? "" : "&") + name + "=" + percent_encode(value, /*keep_slash=*/false);
  return out;
}

Status provider_failed(std::string message) {
  return {Code::kUnavailable, std::move(message)};
}

bool is_redirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

http::RequestHead provider_request(const http::Url& target, std::string_view authorization,
                                   bool has_form) {
  http::RequestHead head;
  head.method = has_form ? "POST" : "GET";
  head.target = target.path;
  head.headers = {{"Host", target.host}, {"User-Agent", "Drumlin"}, {"Accept", "*/*"}};
  if (!authorization.empty()) head.headers.append("Authorization", authorization);
  if (has_form) head.headers.append("Content-Type", "application/x-www-form-urlencoded");
  return head;
}

}  // namespace

struct Client::Metadata {
  Locations locations;
  KeySet keys;  // only in Source::keys
  Instant fetched{};
};

struct Client::Cache {
  Cache(Runtime& first, Source& of) : source(of), fetched(first.scheduler(), first.clock()) {}

  Source& source;
  Guarded<std::shared_ptr<const Metadata>> known;
  // Of the first reactor.
  bool fetching = false;
  uint64_t begun = 0;
  uint64_t ended = 0;
  Instant last_ended{};
  Status last;
  WaitQueue fetched;
};

struct Client::Source {
  Source(Runtime& first, Provider given)
      : provider(std::move(given)), keys(first, *this), endpoints(first, *this) {}

  const Provider provider;
  Cache keys;
  Cache endpoints;  // of a browser's sign-in
  // Of the first reactor.
  std::string issuers;                      // in PEM
  std::shared_ptr<const tls::Context> tls;  // trusts them
};

Client::Client(Runtime& first, observe::Observer observer, std::vector<Provider> providers,
               std::string ca_file, ReadFile read_file, std::optional<Proxy> proxy)
    : first_(first),
      observer_(observer),
      ca_file_(std::move(ca_file)),
      read_file_(std::move(read_file)),
      proxy_(std::move(proxy)) {
  for (Provider& provider : providers)
    sources_.push_back(std::make_unique<Source>(first, std::move(provider)));
}

Client::~Client() = default;

bool Client::has_issuer(std::string_view issuer) const {
  return std::ranges::any_of(sources_,
                             [&](const auto& each) { return each->provider.has_issuer(issuer); });
}

std::vector<std::string> Client::for_browsers() const {
  std::vector<std::string> out;
  for (const auto& source : sources_) {
    if (!source->provider.client_id.empty()) out.push_back(source->provider.name);
  }
  return out;
}

Result<std::string> Client::read(const std::string& path) {
  return first_.offload([&] { return read_file_(path); });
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

Result<std::unique_ptr<Stream>> Client::connect_with_tls(Source& source, const Endpoint& to,
                                                         Instant deadline) {
  DRUMLIN_TRY(read_issuers(source));
  const auto secure = [&, context = source.tls](std::unique_ptr<Stream> stream) {
    return tls::client_stream(first_, context, to.host, std::move(stream), {deadline, {}, {}});
  };
  std::string of_proxy;
  if (proxy_ && proxy_->serves(to)) {
    const Instant now = first_.clock().now();
    auto tunnel = proxy_->tunnel(first_.network(), to,
                                 proxy_->is_optional ? now + (deadline - now) / 2 : deadline);
    if (tunnel.ok()) return secure(std::move(*tunnel));
    if (!proxy_->is_optional) return tunnel.status();
    of_proxy = tunnel.status().message() + "; without it: ";
  }
  auto stream = first_.network().connect(to, deadline);
  if (!stream.ok()) return provider_failed(of_proxy + stream.status().to_string());
  return secure(std::move(*stream));
}

Result<std::string> Client::call(Source& source, std::string_view url,
                                 std::string_view authorization, std::string_view form) {
  auto target = http::Url::parse(url);
  if (!target.ok()) return provider_failed(fmt::format("\"{}\" is no URL", shortened(url)));
  const auto failed = [&](std::string_view why) {
    return provider_failed(fmt::format("{}: {}", url, why));
  };
  const Instant deadline = after(first_.clock(), kCallTimeout);
  for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
    http::Client::Connect connect;
    if (target->https)
      connect = [&](const Endpoint& to, Instant by) { return connect_with_tls(source, to, by); };
    http::Client client(first_, target->endpoint, {}, connect);
    auto response = client.request(provider_request(*target, authorization, !form.empty()), form,
                                   deadline, kMaxDocumentBytes);
    if (!response.ok()) return failed(response.status().message());
    const int status = response->head.status;
    if (status == 200) return std::move(response->body);
    if (!is_redirect(status)) {
      const auto error = parse_object(response->body);
      return provider_failed(fmt::format("{} has answered {} {}", url, status,
                                         error.ok() ? shortened(text_in(*error, "error")) : ""));
    }
    auto next = redirect_target(*target, response->head.headers.get("Location"));
    if (!next.ok()) return failed(next.status().message());
    // Secrets stay with the origin that they are meant for. A form has the code of a sign-in.
    const bool leaves = !same_origin(*target, *next);
    if (leaves) authorization = {};
    if (!form.empty() && (leaves || status < 307))
      return failed("it redirects the sign-in's code: put the final URL in token_url=");
    target = std::move(next);
  }
  return failed(fmt::format("it redirects more than {} times", kMaxRedirects));
}

Result<Locations> Client::discover(Source& source, std::string_view authorization) {
  std::string failures;
  for (const std::string& url : discovery_urls(source.provider)) {
    const auto text = call(source, url, authorization);
    auto found = text.ok() ? read_discovery(source.provider, url, *text) : text.status();
    if (found.ok()) return found;
    failures += (text.ok() ? url + ": " : "") + found.status().message() + "; ";
  }
  return provider_failed(failures + "discovery_url= can say where nodes find the provider");
}

Result<Client::Metadata> Client::fetch(const Cache& cache) {
  Source& source = cache.source;
  const Provider& provider = source.provider;
  const bool of_keys = &cache == &source.keys;
  Metadata out;
  out.fetched = first_.clock().now();
  out.locations = {provider.keys_url, provider.authorization_url, provider.token_url};
  std::string authorization;
  if (!provider.token_file.empty()) {
    DRUMLIN_ASSIGN(const std::string token, read(provider.token_file));
    authorization = "Bearer " + std::string(trim(token, " \t\r\n"));
  }
  if (of_keys ? provider.keys_url.empty()
              : provider.authorization_url.empty() || provider.token_url.empty()) {
    DRUMLIN_ASSIGN(out.locations, discover(source, authorization));
  }
  if ((of_keys ? out.locations.keys : out.locations.token).empty()) {
    return provider_failed(
        fmt::format("its discovery document has no {}, or one that is not https as the issuer is",
                    of_keys ? "jwks_uri" : "token_endpoint"));
  }
  if (!of_keys) return out;
  DRUMLIN_ASSIGN(const std::string text, call(source, out.locations.keys, authorization));
  auto keys = KeySet::parse(text);
  if (!keys.ok()) return keys.status().with_context(out.locations.keys);
  out.keys = std::move(*keys);
  return out;
}

Status Client::refresh(Cache& cache, bool again) {
  const bool is_known = cache.known.get() != nullptr;
  const bool failed_lately =
      !cache.last.ok() && first_.clock().now() < cache.last_ended + kRetryAfterFailure;
  if (!again && is_known && (cache.fetching || failed_lately)) return cache.last;
  const uint64_t needed = again || !cache.fetching ? cache.begun + 1 : cache.begun;
  while (cache.ended < needed) {
    const Instant earliest = cache.begun == 0 ? Instant() : cache.last_ended + kFetchPause;
    if (cache.fetching || first_.clock().now() < earliest) {
      (void)cache.fetched.wait(cache.fetching ? kNever : earliest);
      continue;
    }
    cache.fetching = true;
    ++cache.begun;
    auto fetched = fetch(cache);
    cache.last = fetched.status();
    if (fetched.ok()) {
      cache.known.set(std::make_shared<const Metadata>(std::move(*fetched)));
    } else {
      observer_.log.warn("oidc",
                         &cache == &cache.source.keys
                             ? "the keys of a provider cannot be fetched"
                             : "the endpoints of a provider cannot be fetched",
                         {{"provider", cache.source.provider.name}, {"why", cache.last.message()}});
    }
    cache.fetching = false;
    cache.ended = cache.begun;
    cache.last_ended = first_.clock().now();
    cache.fetched.notify_all();
  }
  return cache.last;
}

Result<std::shared_ptr<const Client::Metadata>> Client::metadata(Runtime& here, Cache& cache,
                                                                 bool again) {
  const auto known_within = [&](Duration age) {
    const auto known = cache.known.get();
    return known != nullptr && here.clock().now() < known->fetched + age ? known : nullptr;
  };
  if (auto known = known_within(kKeysMaxAge); known != nullptr && !again) return known;
  Status refreshed;
  const bool must = again || (cache.known.get() != nullptr && known_within(kKeysGrace) == nullptr);
  run_on(here, first_, "oidc keys", [&] { refreshed = refresh(cache, must); });
  if (auto known = known_within(kKeysGrace); known != nullptr && (refreshed.ok() || !again))
    return known;
  return provider_failed(fmt::format("provider \"{}\" is unavailable: {}",
                                     cache.source.provider.name, refreshed.message()));
}

// The claims come first: an expired token must not cause a fetch of keys.
Result<Identity> Client::verify(Runtime& here, Source& source, const Token& token, WallTime now) {
  DRUMLIN_ASSIGN(Identity identity, source.provider.identity_in(token, now));
  DRUMLIN_TRY(check_signature(here, source, token));
  return identity;
}

Client::Source& Client::source_of_issuer(std::string_view issuer) {
  for (const auto& source : sources_) {
    if (source->provider.has_issuer(issuer)) return *source;
  }
  Provider provider;
  provider.issuer = issuer;
  provider.name = issuer;
  return *added_sources_.with([&](auto& added) {
    std::shared_ptr<Source>& source = added[provider.issuer];
    if (source == nullptr) source = std::make_shared<Source>(first_, provider);
    return source.get();
  });
}

Result<Identity> Client::verify_for(Runtime& here, const Token& token,
                                    const std::vector<std::string>& audiences, WallTime now) {
  DRUMLIN_ASSIGN(Identity identity, holder_of(token, audiences, now));
  DRUMLIN_TRY(check_signature(here, source_of_issuer(token.issuer()), token));
  return identity;
}

Status Client::check_signature(Runtime& here, Source& source, const Token& token) {
  for (const bool again : {false, true}) {
    DRUMLIN_ASSIGN(const auto known, metadata(here, source.keys, again));
    if (known->keys.verifies(token)) return {};
  }
  return Status(Code::kInvalidArgument,
                "no key of provider \"" + source.provider.name + "\" verifies the token");
}

Result<Identity> Client::verify(Runtime& here, std::string_view token, WallTime now) {
  DRUMLIN_ASSIGN(const Token parsed, Token::parse(token));
  // Each spelling of an issuer may have an entry, with users of its own.
  for (const bool exactly : {true, false}) {
    for (const auto& source : sources_) {
      const Provider& provider = source->provider;
      if (provider.is_for(parsed) && (!exactly || provider.issuer == parsed.text_of("iss")))
        return verify(here, *source, parsed, now);
    }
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
  DRUMLIN_ASSIGN(const auto known, metadata(here, source->endpoints, /*again=*/false));
  const std::string& endpoint = known->locations.authorization;
  if (!http::Url::parse(endpoint).ok())
    return provider_failed("the provider names no authorization endpoint");
  return endpoint + (endpoint.find('?') == std::string::npos ? "?" : "&") +
         form_of({{"response_type", "code"},
                  {"client_id", source->provider.client_id},
                  {"redirect_uri", sign_in.redirect_uri},
                  {"scope", source->provider.scope()},
                  {"state", sign_in.state},
                  {"nonce", sign_in.nonce},
                  {"code_challenge", base64url_encode(as_view(sha256(sign_in.verifier)))},
                  {"code_challenge_method", "S256"}});
}

Result<Identity> Client::redeem(Runtime& here, const SignIn& sign_in, std::string_view code,
                                std::string_view issuer, WallTime now) {
  DRUMLIN_ASSIGN(Source* const source, source_for(sign_in));
  if (!issuer.empty() && !source->provider.has_issuer(issuer))
    return Status(Code::kInvalidArgument, "the sign-in has returned from another provider");
  DRUMLIN_ASSIGN(const auto known, metadata(here, source->endpoints, /*again=*/false));
  const Provider& provider = source->provider;
  Parameters form{{"grant_type", "authorization_code"},
                  {"code", std::string(code)},
                  {"redirect_uri", sign_in.redirect_uri},
                  {"code_verifier", sign_in.verifier}};
  std::string authorization;
  if (provider.client_secret.empty() || known->locations.secret_in_form) {
    form.emplace_back("client_id", provider.client_id);
    if (!provider.client_secret.empty()) form.emplace_back("client_secret", provider.client_secret);
  } else {
    // RFC 6749, section 2.3.1: both are encoded as in a form first.
    authorization = auth::make_basic(
        {percent_encode(provider.client_id, false), percent_encode(provider.client_secret, false)});
  }
  Result<std::string> answer = Status(Code::kCancelled);
  run_on(here, first_, "oidc code",
         [&] { answer = call(*source, known->locations.token, authorization, form_of(form)); });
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
