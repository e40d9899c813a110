// The addresses, topics and keys of brokers. Nothing here opens a connection.
#include "notify/broker.h"

#include <gtest/gtest.h>

namespace drumlin::notify {
namespace {

constexpr auto kKafka = shard::Remote::Kind::kKafka;
constexpr auto kNats = shard::Remote::Kind::kNats;

std::string addresses_in(shard::Remote::Kind kind, std::vector<std::string> urls) {
  const auto parsed = parse_broker_urls({.name = "r", .kind = kind, .urls = std::move(urls)});
  if (parsed.is(Code::kInvalidArgument)) return "invalid";
  std::string out;
  for (const BrokerUrl& url : parsed.value())
    out += (out.empty() ? "" : " ") + url.endpoint.to_string() + (url.tls ? "+tls" : "");
  return out;
}

TEST(BrokerUrls, HaveTheUsualPortUnlessTheyNameOne) {
  EXPECT_EQ(addresses_in(kKafka, {"kafka://a.test", "KAFKA://b.test:1/"}), "a.test:9092 b.test:1");
  EXPECT_EQ(addresses_in(kKafka, {"kafka+tls://[::1]"}), "[::1]:9092+tls");
  EXPECT_EQ(addresses_in(kNats, {"nats://127.0.0.1", "nats://[::1]:5"}), "127.0.0.1:4222 [::1]:5");
  EXPECT_EQ(addresses_in(kNats, {"nats+tls://a.test"}), "a.test:4222+tls");
}

TEST(BrokerUrls, HaveOnlyASchemeAHostAndAPort) {
  for (const char* url : {"", "kafka", "a.test:9092", "kafka://", "nats://a.test", "https://a.test",
                          "kafka://u:p@a.test", "kafka://u@a.test:1", "kafka://a.test/topic",
                          "kafka://a.test:65536", "kafka://a.test:x", "kafka://a.test,b.test"}) {
    EXPECT_EQ(addresses_in(kKafka, {url}), "invalid") << url;
  }
  EXPECT_EQ(addresses_in(kKafka, {}), "invalid");
}

TEST(BrokerUrls, UseTlsAllOrNone) {
  EXPECT_EQ(addresses_in(kNats, {"nats+tls://a.test", "nats://b.test"}), "invalid");
  EXPECT_EQ(addresses_in(kNats, {"nats://a.test", "nats+tls://b.test"}), "invalid");
}

TEST(Brokers, NeedAPossibleTopicAndAWholeWayOfSigningIn) {
  struct Case {
    bool valid;
    shard::Remote::Kind kind;
    std::string topic;
    std::string user = {};
    std::string secret = {};
    std::string sasl = {};
  };
  const Case cases[] = {
      {true, kKafka, "S3.events_1-a"},
      {true, kKafka, std::string(249, 't')},
      {false, kKafka, std::string(250, 't')},
      {false, kKafka, ""},
      {false, kKafka, "a/b"},
      {true, kKafka, "t", "u", "s", "PLAIN"},
      {true, kKafka, "t", "u", "s", "SCRAM-SHA-256"},
      {true, kKafka, "t", "u", "s", "SCRAM-SHA-512"},
      {false, kKafka, "t", "u", "s", "GSSAPI"},
      {false, kKafka, "t", "u", "s", ""},
      {false, kKafka, "t", "u", "", "PLAIN"},
      {false, kKafka, "t", "", "", "PLAIN"},
      {true, kNats, "s3.events/a"},
      {false, kNats, ""},
      {false, kNats, "s3.*"},
      {false, kNats, "s3.>"},
      {false, kNats, "s3..a"},
      {false, kNats, "s3."},
      {false, kNats, "s3 a"},
      {false, kNats, "s3\r\nPING"},
      {true, kNats, "t", "u", "s"},
      {true, kNats, "t", "", "token"},
      {false, kNats, "t", "u", ""},
  };
  for (const Case& each : cases) {
    const shard::Remote remote{.name = "r",
                               .kind = each.kind,
                               .urls = {std::string(name_of(each.kind)) + "://a.test"},
                               .user = each.user,
                               .secret = each.secret,
                               .topic = each.topic,
                               .sasl = each.sasl};
    EXPECT_EQ(check_broker(remote).code(), each.valid ? Code::kOk : Code::kInvalidArgument)
        << "case " << &each - cases;
  }
}

}  // namespace
}  // namespace drumlin::notify
