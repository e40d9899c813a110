// Client: a node's client of its OpenID Connect providers. It verifies their tokens, and signs
// browsers in by the authorization code flow with PKCE (RFC 7636).
//
// It fetches a provider's keys when they are first needed, when they are kKeysMaxAge old, and when
// no key verifies a token, but at most once in kFetchPause. While the provider does not answer,
// known keys serve for kKeysGrace. The endpoints for browsers are kept in the same way, but apart,
// so that tokens do not depend on them.
//
// All reactors may call it, each with its own runtime. Its requests run on the first reactor.
//
// Errors: kInvalidArgument (the token or code is not accepted), kFailedPrecondition (the token has
// expired), kUnavailable (the provider does not answer as it should).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/concurrency/guarded.h"
#include "observe/observer.h"
#include "oidc/identity.h"
#include "proxy/proxy.h"
#include "runtime/runtime.h"

namespace drumlin::oidc {

struct Locations;
struct Provider;
struct Token;

// What must be the same at both ends of one sign-in.
struct SignIn {
  std::string provider;
  std::string redirect_uri;
  std::string state;
  std::string nonce;
  std::string verifier;
};

class Client {
 public:
  static constexpr Duration kKeysMaxAge = 5min;
  static constexpr Duration kKeysGrace = 1h;
  static constexpr Duration kFetchPause = 1s;

  using ReadFile = std::function<Result<std::string>(const std::string& path)>;  // may block
  // `ca_file`: for providers without their own. `proxy`: for https. References must outlive it.
  Client(Runtime& first, observe::Observer observer, std::vector<Provider> providers,
         std::string ca_file, ReadFile read_file, std::optional<Proxy> proxy = std::nullopt);
  ~Client();

  // Whether oidc.providers has any entry, and one with this issuer.
  bool has_providers() const { return !sources_.empty(); }
  bool has_issuer(std::string_view issuer) const;
  // The names of those with which browsers can sign in.
  std::vector<std::string> for_browsers() const;

  // All of these yield.
  Result<Identity> verify(Runtime& here, std::string_view token, WallTime now);
  // As holder_of(), for a provider that need not be configured. If it is, its entry tells how to
  // fetch the keys. REQUIRES: an administrator of the cluster has approved the token's issuer.
  Result<Identity> verify_for(Runtime& here, const Token& token,
                              const std::vector<std::string>& audiences, WallTime now);
  // Where to send the browser. kNotFound: no such provider for browsers.
  Result<std::string> authorization_url(Runtime& here, const SignIn& sign_in);
  // `issuer`: as the redirect names it (RFC 9207), or empty.
  Result<Identity> redeem(Runtime& here, const SignIn& sign_in, std::string_view code,
                          std::string_view issuer, WallTime now);

 private:
  struct Metadata;
  struct Cache;
  struct Source;

  Result<Source*> source_for(const SignIn& sign_in) const;
  Source& source_of_issuer(std::string_view issuer);
  Result<Identity> verify(Runtime& here, Source& source, const Token& token, WallTime now);
  Status check_signature(Runtime& here, Source& source, const Token& token);
  // `again`: from a fetch that begins after this call.
  Result<std::shared_ptr<const Metadata>> metadata(Runtime& here, Cache& cache, bool again);
  // These run on the first reactor.
  Status refresh(Cache& cache, bool again);
  Result<Metadata> fetch(const Cache& cache);
  Result<Locations> discover(Source& source, std::string_view authorization);
  // A POST if there is a form, else a GET. Follows redirects, and returns the body of a 200.
  Result<std::string> call(Source& source, std::string_view url, std::string_view authorization,
                           std::string_view form = {});
  Result<std::unique_ptr<Stream>> connect_with_tls(Source& source, const Endpoint& to,
                                                   Instant deadline);
  Status read_issuers(Source& source);
  Result<std::string> read(const std::string& path);

  Runtime& first_;
  observe::Observer observer_;
  const std::string ca_file_;
  const ReadFile read_file_;
  const std::optional<Proxy> proxy_;
  std::vector<std::unique_ptr<Source>> sources_;
  Guarded<std::map<std::string, std::shared_ptr<Source>>> added_sources_;  // by issuer; only grows
};

}  // namespace drumlin::oidc
