#include "identity/trusted_proxies.h"

#include <gtest/gtest.h>

namespace drumlin::identity {
namespace {

http::Forwarded forwarded(const std::string& peer,
                          const std::vector<std::pair<std::string, std::string>>& sent) {
  http::Headers headers;
  for (const auto& [name, value] : sent)
    headers.append(name, value);
  return TrustedProxies::parse({"10.0.0.0/8", "::1"})->read(peer, headers);
}

std::string client_in(const std::string& list) {
  return forwarded("10.0.0.1", {{"x-forwarded-for", list}}).address;
}

TEST(TrustedProxies, OtherPeersChangeNothing) {
  const auto read =
      forwarded("192.0.2.9", {{"X-Forwarded-For", "10.0.0.2"}, {"X-Forwarded-Proto", "https"}});
  EXPECT_EQ(read.address, "");
  EXPECT_FALSE(read.tls.has_value());
}

TEST(TrustedProxies, TheClientIsTheLastAddressThatIsNoProxy) {
  EXPECT_EQ(client_in("192.0.2.1"), "192.0.2.1");
  EXPECT_EQ(client_in("198.51.100.7, 192.0.2.1, 10.0.0.2"), "192.0.2.1");
  EXPECT_EQ(client_in("10.0.0.3,10.0.0.2"), "10.0.0.3");
  EXPECT_EQ(client_in("192.0.2.1:4711"), "192.0.2.1");
  EXPECT_EQ(client_in("[2001:db8::1]:4711"), "2001:db8::1");
  EXPECT_EQ(client_in("2001:db8::1"), "2001:db8::1");
  for (const char* malformed : {"", "[", "192.0.2.1, unknown", "192.0.2.1/32", "192.0.2.1,"})
    EXPECT_EQ(client_in(malformed), "") << malformed;
  EXPECT_EQ(
      forwarded("::1", {{"X-Forwarded-For", "198.51.100.7"}, {"X-Forwarded-For", "192.0.2.1"}})
          .address,
      "192.0.2.1");
  EXPECT_EQ(forwarded("::1", {{"X-Real-IP", "192.0.2.1"}}).address, "192.0.2.1");
}

TEST(TrustedProxies, EveryReportedHopMustUseTls) {
  EXPECT_EQ(forwarded("::1", {{"X-Forwarded-Proto", "HTTPS"}}).tls, true);
  EXPECT_EQ(forwarded("::1", {{"X-Forwarded-Proto", "https, http"}}).tls, false);
  EXPECT_FALSE(forwarded("::1", {}).tls.has_value());
}

}  // namespace
}  // namespace drumlin::identity
