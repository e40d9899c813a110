#include "oidc/provider.h"

#include <gtest/gtest.h>

#include "oidc/locations.h"
#include "proxy/proxy.h"

namespace drumlin::oidc {
namespace {

using Texts = std::vector<std::string>;

Provider provider_with(const std::string& options, const Texts& rules = {},
                       const std::string& issuer = "https://id.test") {
  return parse_providers({"p " + issuer + " " + options}, rules).value().front();
}

// Later members replace earlier ones.
Token token_having(const std::string& members) {
  Token out;
  out.claims =
      parse_object(R"({"iss":"https://id.test","aud":"app","sub":"s","exp":2000,)" + members + "}")
          .value();
  return out;
}

Result<Identity> identity_with(const Provider& provider, const std::string& members) {
  return provider.identity_in(token_having(members), WallTime(1000s));
}

TEST(ProviderClaims, IncompleteClaimsGiveNothing) {
  const Provider provider = provider_with("client_id=app", {"p sub=s -> policy=all"});
  for (const char* const members :
       {R"("_claim_names":{"groups":"src1"})", R"("_claim_names":{"policy":"x"},"groups":["a"])",
        R"("_claim_names":"groups")", R"("hasgroups":true)", R"("groups":true)",
        R"("groups":{"a":1})", R"("groups":["a",{"name":"b"}])", R"("groups":[["a"]])",
        R"("policy":["a",null])", R"("groups":[123456789012345678901234567890])"}) {
    const Identity identity = identity_with(provider, members).value();
    EXPECT_NE(identity.unreadable, "") << members;
    EXPECT_TRUE(identity.groups.empty() && identity.policies.empty()) << members;
  }
  for (const char* const members : {R"("_claim_names":{"address":"x"})", R"("hasgroups":false)",
                                    R"("groups":null)", R"("groups":[7])"}) {
    EXPECT_EQ(identity_with(provider, members)->policies, Texts{"all"}) << members;
  }
}

TEST(ProviderClaims, OnlyClaimsThatDecideMustBeComplete) {
  const Provider provider =
      provider_with("client_id=app groups_claim=realm.roles", {"p sub=t groups=x -> group=g"});
  EXPECT_EQ(identity_with(provider, R"("hasgroups":true)")->unreadable, "");
  for (const char* const members :
       {R"("hasgroups":true,"sub":"t")", R"("_claim_names":{"realm":"x"})", R"("realm":"roles")"})
    EXPECT_NE(identity_with(provider, members)->unreadable, "") << members;
}

TEST(ProviderClaims, AnotherClientsTokenNeedsAnAudienceOrItsName) {
  const std::string other = R"("azp":"other")";
  EXPECT_TRUE(identity_with(provider_with("client_id=app"), R"("azp":"app")").ok());
  EXPECT_FALSE(identity_with(provider_with("client_id=app"), other).ok());
  EXPECT_FALSE(identity_with(provider_with("client_id=app"), R"("azp":["other"])").ok());
  EXPECT_FALSE(identity_with(provider_with("client_id=app audience=api"), other).ok());
  EXPECT_TRUE(identity_with(provider_with("client_id=app authorized_party=other"), other).ok());
  EXPECT_TRUE(identity_with(provider_with("audience=app"), other).ok());
  EXPECT_FALSE(identity_with(provider_with("audience=app authorized_party=cli"), other).ok());
  EXPECT_FALSE(holder_of(token_having(other), {"app"}, WallTime(1000s)).ok());
  EXPECT_EQ(holder_of(token_having(other), {"other"}, WallTime(1000s))->audience, "other");
}

TEST(ProviderClaims, RulesMayQuoteValues) {
  const Provider provider = provider_with(
      "client_id=app", {R"(p groups="a -> b"  sub=s -> group="Domain Users" group=/eng/storage)"});
  EXPECT_EQ(identity_with(provider, R"("groups":"a -> b")")->groups,
            (Texts{"a -> b", "Domain Users", "eng/storage"}));
  for (const char* const rule :
       {R"(p sub=s -> group="a)", R"(p sub="a"b -> group=a)", R"(p sub="" -> group=a)"})
    EXPECT_FALSE(parse_providers({"p https://id.test audience=app"}, {rule}).ok()) << rule;
}

TEST(ProviderClaims, EmailIsRequestedIfItIsRead) {
  EXPECT_EQ(provider_with("client_id=app").scope(), "openid profile");
  EXPECT_EQ(provider_with("client_id=app scopes=openid").scope(), "openid");
  EXPECT_EQ(provider_with("client_id=app name_claim=email").scope(), "openid profile email");
  EXPECT_EQ(provider_with("client_id=app scopes=email,groups", {"p email=* -> group=g"}).scope(),
            "openid email groups");
}

TEST(ProviderLocations, OnlyGoogleMayOmitTheScheme) {
  for (const char* const issuer : {"accounts.google.com", "https://accounts.google.com"}) {
    const Provider google = provider_with("client_id=app", {}, issuer);
    EXPECT_TRUE(google.is_for(token_having(R"("iss":"accounts.google.com")")));
    EXPECT_TRUE(google.is_for(token_having(R"("iss":"https://accounts.google.com")")));
    EXPECT_EQ(discovery_urls(google),
              Texts{"https://accounts.google.com/.well-known/openid-configuration"});
  }
  EXPECT_FALSE(provider_with("client_id=app").is_for(token_having(R"("iss":"id.test")")));
}

TEST(ProviderLocations, NodesAndBrowsersEachUseTheirNameOfTheIssuer) {
  const Provider provider =
      provider_with("client_id=app keys_url=http://in.test/r/keys", {}, "http://out.test/r");
  const Texts urls = discovery_urls(provider);
  ASSERT_EQ(urls.size(), 2u);
  for (const std::string base : {"http://out.test/r", "http://in.test/r"}) {
    const auto found =
        read_discovery(provider, urls[1],
                       R"({"issuer":")" + base + R"(","token_endpoint":")" + base +
                           R"(/token","authorization_endpoint":")" + base + "/auth\"}");
    EXPECT_EQ(found.value().token, "http://in.test/r/token");
    EXPECT_EQ(found.value().authorization, "http://out.test/r/auth");
  }
  EXPECT_FALSE(read_discovery(provider, urls[1], R"({"issuer":"http://in.test/other"})").ok());
}

TEST(ProviderLocations, NothingLeadsFromHttpsToHttp) {
  const Provider provider = provider_with("client_id=app keys_url=http://in.test/keys");
  ASSERT_EQ(discovery_urls(provider).size(), 1u);
  const auto found =
      read_discovery(provider, discovery_urls(provider)[0],
                     R"({"issuer":"https://id.test","token_endpoint":"http://id.test/t"})");
  EXPECT_EQ(found.value().token, "");
  const auto leads_to = [](std::string_view location) {
    const auto to = redirect_target(http::Url::parse("https://id.test/a/b?c/d").value(), location);
    return to.ok() ? to->origin() + to->path : "";
  };
  EXPECT_EQ(leads_to("/x"), "https://id.test/x");
  EXPECT_EQ(leads_to("x?y:z"), "https://id.test/a/x?y:z");
  EXPECT_EQ(leads_to("?x"), "https://id.test/a/b?x");
  EXPECT_EQ(leads_to("//other.test/x"), "https://other.test/x");
  for (const char* const location : {"", "http://id.test/x", "file:///x", "https://u@id.test/"})
    EXPECT_EQ(leads_to(location), "") << location;
}

TEST(ProviderProxy, HasExceptionsAsInNoProxy) {
  const Proxy proxy =
      Proxy::parse("proxy.test:3128", {".Corp.test, one.test:8443,", "10.0.0.0/8", "::1"}).value();
  for (const char* const host : {"corp.test", "id.corp.test", "10.1.2.3", "::1"})
    EXPECT_FALSE(proxy.serves({host, 443})) << host;
  for (const char* const host : {"notcorp.test", "one.test", "11.0.0.1"})
    EXPECT_TRUE(proxy.serves({host, 443})) << host;
  EXPECT_FALSE(proxy.serves({"one.test", 8443}));
  EXPECT_FALSE(Proxy::parse("proxy.test", {"*"})->serves({"id.test", 443}));
  for (const char* const url :
       {"", "https://proxy.test", "socks5://u:p@proxy.test", "proxy.test/x"})
    EXPECT_FALSE(Proxy::parse(url, {}).ok()) << url;
}

}  // namespace
}  // namespace drumlin::oidc
