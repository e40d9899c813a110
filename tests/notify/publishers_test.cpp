// The clients of webhooks, Kafka and NATS against scripted servers, in memory and in virtual time.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>

#include "base/codec.h"
#include "base/text/text.h"
#include "http/retry_after.h"
#include "notify/broker.h"
#include "notify/kafka/wire.h"
#include "notify/sender.h"
#include "notify/server_list.h"
#include "tests/notify/kafka_answers.h"
#include "tests/support/world.h"

namespace drumlin::notify {
namespace {

using kafka_test::i16;
using kafka_test::i32;
using kafka_test::sized;
using Texts = std::vector<std::string>;

class Publishers : public ::testing::Test {
 protected:
  // Returns the answer to what one write of the client has sent.
  using Answer = std::function<std::string(const std::string& request)>;

  // A firewall before it silently drops connections that were idle for a minute.
  void serve(const Endpoint& address, const Answer& answer, const std::string& greeting = {}) {
    const std::shared_ptr<Listener> listener = world_.listen(address).value();
    const auto talk = [this, address, answer, greeting](Stream& stream) -> Status {
      if (!greeting.empty() && !hung_.contains(address)) DRUMLIN_TRY(stream.write_all(greeting));
      bool dropped = false;
      for (std::string input(1U << 16U, '\0');;) {
        const Instant idle_since = now();
        DRUMLIN_ASSIGN(const size_t got, stream.read_some(input));
        if (got == 0) return {};
        dropped = dropped || now() - idle_since > 1min || hung_.contains(address);
        const std::string text = dropped ? "" : answer(input.substr(0, got));
        if (!text.empty()) DRUMLIN_TRY(stream.write_all(text));
      }
    };
    world_.spawn("server", [this, listener, talk] {
      for (auto next = listener->accept(); next.ok(); next = listener->accept()) {
        world_.spawn("connection", [talk, stream = std::shared_ptr<Stream>(std::move(*next))] {
          talk(*stream).ignore();
        });
      }
    });
  }

  // Each of the two partitions has its own broker.
  std::unique_ptr<Publisher> start_kafka() {
    for (const int broker : {0, 1}) {
      serve(server(broker), [this, broker](const std::string& request) {
        const std::string answer = request.substr(8, 4) + kafka_answer(request, broker);
        return i32(std::ssize(answer)) + answer;
      });
    }
    return client_of(shard::Remote::Kind::kKafka);
  }

  std::string kafka_answer(const std::string& request, int broker) {
    const uint16_t key = Reader(std::string_view(request).substr(4)).u16_be();
    if (key == kafka::kApiVersions.key) return kafka_test::api_versions(0, {{0, 0, 7}, {3, 0, 5}});
    if (key == kafka::kMetadata.key) {
      std::string out = i32(0) + i32(2);
      for (const int each : {0, 1})
        out += i32(each) + sized(server(each).host) + i32(server(each).port) + i16(-1);
      out += i16(-1) + i32(0) + i32(1) + i16(0) + sized("events") + '\0' + i32(2);
      for (const int each : {0, 1})
        out += i16(0) + i32(each) + i32(hung_.empty() ? each : 1) + i32(0) + i32(0) + i32(0);
      return out;
    }
    std::vector<std::pair<int, int>> errors;
    for (const Message& message : messages_) {
      if (request.find(message.body) == std::string::npos) continue;
      errors.emplace_back(kafka::partition_of(message.key, 2), store(message, broker) ? 0 : 19);
    }
    return kafka_test::produced(errors, 7, std::exchange(throttle_ms_, 0));
  }

  std::unique_ptr<Publisher> start_nats() {
    const std::string info =
        R"(INFO {"headers":true,"max_payload":999,"connect_urls":["127.0.0.2:1","127.0.0.1:1"])";
    for (const int number : {0, 1}) {
      const auto answer = [this, number, info](const std::string& request) {
        std::string out = std::exchange(lame_duck_, false) ? info + ",\"ldm\":true}\r\n" : "";
        std::string_view reply;
        for (const std::string_view line : split(request, '\n')) {
          if (line == "PING\r") out += "PONG\r\n";
          if (line.starts_with("HPUB")) reply = split(line, ' ').at(2);
          const auto message = std::ranges::find(messages_, trim(line, "\r"), &Message::body);
          if (message == messages_.end()) continue;
          const std::string text = store(*message, number) ? R"({"stream":"S","seq":1})" : "{}";
          out += fmt::format("MSG {} 1 {}\r\n{}\r\n", reply, text.size(), text);
        }
        return out;
      };
      serve(server(number), answer, info + "}\r\n");
    }
    return client_of(shard::Remote::Kind::kNats);
  }

  std::unique_ptr<Publisher> start_webhook() {
    serve(server(0), [this](const std::string& /*request*/) {
      stored_.emplace_back("post");
      return fmt::format("HTTP/1.1 {}\r\nContent-Length: 0\r\n\r\n", std::exchange(head_, "200 "));
    });
    return std::make_unique<Sender>(world_, world_.observer().metrics,
                                    parse_target("hook http://127.0.0.1:1/").value(),
                                    DialSettings());
  }

  std::unique_ptr<Publisher> client_of(shard::Remote::Kind kind) {
    const std::string url = fmt::format("{}://{}", name_of(kind), server(0).to_string());
    return make_broker_client(world_, {.name = "r", .kind = kind, .urls = {url}, .topic = "t"}, {});
  }

  bool store(const Message& message, int at) {
    if (message.key == failing_key_) return false;
    stored_.push_back(fmt::format("{} at {}", message.body, at));
    return true;
  }
  static Endpoint server(int number) { return {fmt::format("127.0.0.{}", number + 1), 1}; }
  Instant now() { return world_.clock().now(); }
  void pause(Duration time) { world_.sleep_for(time).ignore(); }
  std::span<const Message> first() { return std::span(messages_).first(1); }

  // Of the partitions 1 and 0.
  const std::vector<Message> messages_ = {{"1", "abc", "<one>"}, {"2", "21", "<two>"}};
  Texts stored_;
  std::set<Endpoint> hung_;
  std::string failing_key_;
  int throttle_ms_ = 0;
  bool lame_duck_ = false;
  std::string head_ = "200 ";
  test::World world_;
};

TEST_F(Publishers, SendOnlyWhatHasFailedAgain) {
  for (const bool is_kafka : {true, false}) {
    const auto publisher = is_kafka ? start_kafka() : start_nats();
    world_.run([&] {
      stored_.clear();
      failing_key_ = messages_[0].key;
      for (int attempt = 0; attempt < 3; ++attempt)
        EXPECT_EQ(publisher->publish(messages_).count, 0U);
      failing_key_.clear();
      EXPECT_EQ(publisher->publish(messages_).count, 2U);
      EXPECT_EQ(stored_, (Texts{"<two> at 0", is_kafka ? "<one> at 1" : "<one> at 0"}));
    });
  }
}

TEST_F(Publishers, UseANamedServerIfTheListedOneHangs) {
  for (const bool is_kafka : {true, false}) {
    const auto publisher = is_kafka ? start_kafka() : start_nats();
    world_.run([&] {
      hung_.clear();
      stored_.clear();
      ASSERT_TRUE(publisher->check().ok());
      hung_.insert(server(0));
      publisher->publish(messages_);
      if (stored_.empty()) publisher->publish(messages_);
      EXPECT_EQ(stored_, (Texts{"<one> at 1", "<two> at 1"}));
    });
  }
}

TEST_F(Publishers, DoNotTrustAConnectionThatWasIdle) {
  for (const int kind : {0, 1, 2}) {
    const auto publisher = kind == 0 ? start_kafka() : (kind == 1 ? start_nats() : start_webhook());
    world_.run([&] {
      EXPECT_EQ(publisher->publish(first()).count, 1U);
      pause(2min);
      EXPECT_EQ(publisher->publish(first()).count, 1U) << kind;
    });
  }
}

TEST_F(Publishers, WaitForTheThrottleTimeOfOneBrokerOfKafka) {
  const auto publisher = start_kafka();
  world_.run([&] {
    throttle_ms_ = 30'000;
    EXPECT_EQ(publisher->publish(first()).count, 1U);
    const Instant end = now() + 30s;
    pause(29s);
    const Published early = publisher->publish(messages_);
    EXPECT_EQ(early.count, 0U);
    EXPECT_EQ(early.resume, end);
    EXPECT_EQ(stored_, (Texts{"<one> at 1", "<two> at 0"}));
    pause(1s);
    EXPECT_EQ(publisher->publish(messages_).count, 2U);
    EXPECT_EQ(stored_.size(), 3U);
  });
}

TEST_F(Publishers, LeaveALameDuckOfNats) {
  const auto publisher = start_nats();
  world_.run([&] {
    for (const bool lame_duck : {false, true, false}) {
      lame_duck_ = lame_duck;
      EXPECT_EQ(publisher->publish(first()).count, 1U);
    }
    EXPECT_EQ(stored_, (Texts{"<one> at 0", "<one> at 0", "<one> at 1"}));
  });
}

TEST_F(Publishers, LeaveAWebhookAloneAfterRetryAfter) {
  const auto publisher = start_webhook();
  world_.run([&] {
    head_ = "429 \r\nRetry-After: 90";
    EXPECT_TRUE(publisher->publish(first()).failure.is(Code::kUnavailable));
    pause(89s);
    EXPECT_TRUE(publisher->publish(first()).failure.is(Code::kUnavailable));
    EXPECT_EQ(stored_.size(), 1U);
    pause(1s);
    EXPECT_EQ(publisher->publish(first()).count, 1U);
  });
}

TEST(RetryAfter, IsSecondsOrADate) {
  const WallTime now(1000h);
  const auto pause_of = [&](const http::Headers& headers) {
    return http::retry_after(headers, now, 1h);
  };
  const std::string soon = http::format_date(now + 40s);
  EXPECT_EQ(pause_of({{"Retry-After", "7"}}), 7s);
  EXPECT_EQ(pause_of({{"Retry-After", "18446744073709551615"}}), 1h);
  EXPECT_EQ(pause_of({{"Retry-After", soon}}), 40s);
  EXPECT_EQ(pause_of({{"Retry-After", soon}, {"Date", http::format_date(now + 30s)}}), 10s);
  EXPECT_EQ(pause_of({{"Retry-After", http::format_date(now + 2h)}}), 1h);
  for (const std::string& none : Texts{"", "-1", "soon", http::format_date(now - 1s)})
    EXPECT_EQ(pause_of({{"Retry-After", none}}), 0s) << none;
}

// Nothing here opens a connection.
TEST(ServerLists, AServerMayNameOnlyPrivateAddressesOfItsOwnNetwork) {
  test::World world;
  const auto may_name = [&](const char* listed, const char* named) {
    const ServerList servers(world.clock(), {{listed, 1}});
    return may_connect(named, servers.with_own_networks({}).private_networks);
  };
  EXPECT_TRUE(may_name("10.0.1.5", "10.0.2.6"));
  EXPECT_TRUE(may_name("fd00:1:2:3::1", "fd00:1:2:4::1"));
  EXPECT_FALSE(may_name("fd00:1:2:3::1", "fd00:9::1"));
  EXPECT_FALSE(may_name("10.0.1.5", "127.0.0.1"));
  EXPECT_FALSE(may_name("10.0.1.5", "192.168.0.1"));
  EXPECT_FALSE(may_name("169.254.0.1", "169.254.0.2"));
  EXPECT_FALSE(may_name("203.0.113.1", "10.0.2.6"));
  EXPECT_FALSE(may_name("broker.test", "10.0.2.6"));
}

}  // namespace
}  // namespace drumlin::notify
