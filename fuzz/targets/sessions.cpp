// What identifies callers, and what records them: JSON Web Tokens, cookies and the audit log.
#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <vector>

#include "audit/chain.h"
#include "audit/entry.h"
#include "auth/session_token.h"
#include "base/check.h"
#include "base/hash/aead.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "fuzz/targets/source.h"
#include "fuzz/targets/targets.h"
#include "http/cookies.h"
#include "oidc/locations.h"
#include "oidc/provider.h"
#include "proxy/proxy.h"
#include "tests/oidc/tokens.h"

namespace drumlin::fuzz {
namespace {

void check_web_token(std::string_view text, std::string_view key_set) {
  const auto token = oidc::Token::parse(text);
  const auto keys = oidc::KeySet::parse(key_set);
  if (!token.ok() || !keys.ok()) return;
  const auto providers = oidc::parse_providers({"p https://id.test audience=app"},
                                               {"p k.io.ns=s*p groups=? -> policy=ruled"});
  const oidc::Provider& provider = providers.value().front();
  const WallTime now(1000s);
  if (provider.is_for(*token)) {
    const auto identity = provider.identity_in(*token, now);
    DRUMLIN_CHECK(!identity.ok() || (identity->expires > now && !identity->subject.empty()));
  }
  // The private keys are gone, so no other claims can have a valid signature.
  if (keys->verifies(*token) && key_set == oidc::test::kKeys)
    DRUMLIN_CHECK(token->claims == oidc::parse_object(oidc::test::kClaims).value());
}

// The text as a redirect, a discovery document, a rule and a proxy.
void check_provider_texts(std::string_view text) {
  const std::string url = "https://id.test/.well-known/openid-configuration";
  const auto target = oidc::redirect_target(http::Url::parse(url).value(), text);
  DRUMLIN_CHECK(!target.ok() || target->https);
  const auto providers = oidc::parse_providers({"p https://id.test client_id=app"}, {});
  const auto found = oidc::read_discovery(providers.value().front(), url, text);
  DRUMLIN_CHECK(!found.ok() || !(found->keys.starts_with("http://id.test/") ||
                                 found->token.starts_with("http://id.test/")));
  (void)oidc::parse_providers({"p https://id.test audience=app"}, {std::string(text)}).ok();
  const auto proxy = Proxy::parse(text, {std::string(text), "id.test"});
  DRUMLIN_CHECK(!proxy.ok() || !proxy->serves({"id.test", 443}));
}

Result<audit::Position> verify_audit_file(std::string_view file, size_t piece_bytes) {
  audit::Verifier verifier;
  for (size_t at = 0; at < file.size(); at += piece_bytes)
    DRUMLIN_TRY(verifier.read(file.substr(at, piece_bytes)));
  DRUMLIN_TRY(verifier.end_file());
  return verifier.position();
}

}  // namespace

// Mode 0: a token as it was sent. Mode 1: its parts before encoding. Mode 2: a key set.
void web_token(std::string_view input) {
  Source source(input);
  const uint64_t mode = source.below(3);
  if (mode == 0) return check_web_token(source.rest(), oidc::test::kKeys);
  if (mode == 1) {
    const std::string header = base64url_encode(source.text());
    const std::string signature = base64url_encode(source.text());
    return check_web_token(header + "." + base64url_encode(source.rest()) + "." + signature,
                           oidc::test::kKeys);
  }
  const std::string_view key_set = source.rest();
  check_provider_texts(key_set);
  for (const auto& [algorithm, token] : oidc::test::kTokens)
    check_web_token(token, key_set);
}

// Each line is a header Cookie.
void cookies(std::string_view input) {
  using Use = auth::SessionTokens::Use;
  const auth::SessionTokens tokens("secret");
  http::Headers headers;
  for (const std::string_view line : split(input, '\n'))
    headers.append("Cookie", line);
  const auto sent = http::only_cookie(headers, "s");
  DRUMLIN_CHECK(!sent || sent->find(';') == std::string_view::npos);
  DRUMLIN_CHECK(!tokens.open(sent.value_or(input), Use::kCookie));

  auth::Session session;
  session.user = 1;
  session.groups = {std::string(input)};
  const std::string sealed = tokens.seal(session, std::string(kAeadNonceBytes, 'n'), Use::kCookie);
  headers.append("Cookie", "s=" + sealed);
  // Other cookies may hide the session, but never replace it.
  const auto found = http::only_cookie(headers, "s");
  if (!found) return;
  DRUMLIN_CHECK(!sent);
  DRUMLIN_CHECK(tokens.open(*found, Use::kCookie).value().groups == session.groups);
  DRUMLIN_CHECK(!tokens.open(*found, Use::kToken));
}

// The size of pieces, two texts of a client, and a file.
void audit_lines(std::string_view input) {
  Source source(input);
  const size_t piece_bytes = 1 + source.byte();
  const std::vector<std::string> keys = {source.string(), source.string()};
  const std::string_view file = source.rest();
  const auto whole = verify_audit_file(file, file.size());
  const auto in_pieces = verify_audit_file(file, piece_bytes);
  DRUMLIN_CHECK_EQ(whole.status().message(), in_pieces.status().message());
  DRUMLIN_CHECK(whole.ok() ? *whole == *in_pieces : whole.is(Code::kCorrupt));

  audit::Entry entry;
  entry.user = keys[0];
  entry.resource = file;
  entry.keys = keys;
  std::string fields;
  audit::append_fields(fields, entry, 1);
  std::string line;
  audit::Position position;
  audit::append_line(line, fields + audit::previous_field(position), position);
  DRUMLIN_CHECK_EQ(line.find('\n'), line.size() - 1);
  DRUMLIN_CHECK(boost::json::parse(line).at("seq") == 1);
  DRUMLIN_CHECK(verify_audit_file(line, piece_bytes).value() == position);
  line[xxh3(input) % line.size()] ^= 1;
  DRUMLIN_CHECK(!verify_audit_file(line, piece_bytes).ok());
}

}  // namespace drumlin::fuzz
