#include "oidc/jwt.h"

#include <gtest/gtest.h>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "oidc/provider.h"
#include "tests/oidc/tokens.h"

namespace drumlin::oidc {
namespace {

using Names = std::vector<std::string>;

bool verifies(std::string_view text, std::string_view keys = test::kKeys) {
  const auto token = Token::parse(text);
  return token.ok() && KeySet::parse(keys).value().verifies(*token);
}

Result<Token> token_with(std::string_view claims, std::string_view header = R"({"alg":"RS256"})") {
  return Token::parse(base64url_encode(header) + "." + base64url_encode(claims) + ".AAAA");
}

TEST(Jwt, OnlyTheWholeSignatureOfTheseClaimsVerifies) {
  for (const auto& [algorithm, token] : test::kTokens) {
    SCOPED_TRACE(algorithm);
    const std::string text(token);
    const auto parts = split(text, '.');
    EXPECT_TRUE(verifies(text));
    EXPECT_FALSE(verifies(std::string(parts[0]) + ".e30." + std::string(parts[2])));
    EXPECT_FALSE(verifies(text + "AAAA"));
    for (size_t size = text.rfind('.'); size < text.size(); ++size)
      EXPECT_FALSE(verifies(text.substr(0, size))) << size;
  }
}

TEST(Jwt, AKeyServesOnlyItsOwnPurpose) {
  const auto with = [](std::string_view member) {
    std::string keys(test::kKeys);
    return keys.insert(keys.find(R"("kid":"r")"), member);
  };
  const std::string_view rs256 = test::kTokens[0].second;
  EXPECT_TRUE(verifies(rs256, with(R"("alg":"RS256","use":"sig",)")));
  EXPECT_FALSE(verifies(rs256, with(R"("alg":"PS256",)")));
  EXPECT_FALSE(verifies(rs256, with(R"("use":"enc",)")));
  EXPECT_FALSE(verifies(test::kTokenOfShortKey));
}

TEST(Jwt, AKeyMayHavePaddingOnlyAtItsEnd) {
  const auto with_exponent = [](std::string_view text) {
    std::string keys(test::kKeys);
    return keys.replace(keys.find("AQAB"), 4, text);
  };
  EXPECT_TRUE(verifies(test::kTokens[0].second, with_exponent("AAEAAQ==")));
  EXPECT_FALSE(verifies(test::kTokens[0].second, with_exponent("AQABA=AB")));
}

TEST(Jwt, RefusesOtherAlgorithmsAndExtensions) {
  EXPECT_TRUE(token_with("{}").ok());
  for (const char* const header : {R"({"alg":"none"})", R"({"alg":"HS256"})", R"({"alg":"rs256"})",
                                   R"({"alg":"RS256","crit":["b64"]})", "{}", "[]"}) {
    EXPECT_TRUE(token_with("{}", header).is(Code::kInvalidArgument)) << header;
  }
  EXPECT_FALSE(token_with(R"({"a":")" + std::string(kMaxTokenBytes, 'x') + "\"}").ok());
}

TEST(Jwt, TimesHaveALeeway) {
  const Token token = token_with(R"({"nbf":1000,"exp":2000.5})").value();
  EXPECT_TRUE(token.check_time(WallTime(969s)).is(Code::kInvalidArgument));
  EXPECT_TRUE(token.check_time(WallTime(970s)).ok());
  EXPECT_TRUE(token.check_time(WallTime(2029s)).ok());
  EXPECT_TRUE(token.check_time(WallTime(2030s)).is(Code::kFailedPrecondition));
  EXPECT_TRUE(token_with(R"({"exp":1e300})")->check_time(WallTime(1000s)).ok());
  EXPECT_FALSE(token_with(R"({"exp":-1e300})")->check_time(WallTime(1000s)).ok());
}

TEST(Provider, ARuleNeedsAllOfItsPatterns) {
  const auto providers =
      parse_providers({"p https://id.test audience=other audience=app"},
                      {"p k.io.ns=sh* groups=b -> policy=both group=c",
                       "p k.io.ns=shop sub=t -> policy=one", "p absent=* -> policy=none"});
  const Token token = token_with(test::kClaims).value();
  ASSERT_TRUE(providers.value()[0].is_for(token));
  const Identity identity = providers.value()[0].identity_in(token, WallTime(1000s)).value();
  EXPECT_EQ(identity.groups, (Names{"a", "b", "c"}));
  EXPECT_EQ(identity.policies, Names{"both"});
}

}  // namespace
}  // namespace drumlin::oidc
