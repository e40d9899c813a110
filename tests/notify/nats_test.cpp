// The protocol of NATS as text.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/hash/digest.h"
#include "notify/nats/wire.h"

namespace drumlin::notify::nats {
namespace {

// The operations in pieces that arrive one after the other, each as "kind|subject|headers|text".
std::vector<std::string> operations_in(const std::vector<std::string_view>& pieces) {
  constexpr const char* kNames[] = {"info", "ping", "pong", "ok", "error", "message"};
  std::vector<std::string> out;
  std::string received;
  for (const std::string_view piece : pieces) {
    received += piece;
    std::string_view rest = received;
    while (const auto each = take_operation(rest).value()) {
      out.push_back(fmt::format("{}|{}|{}|{}", kNames[static_cast<size_t>(each->kind)],
                                each->subject, each->headers, each->text));
    }
    received = std::string(rest);
  }
  EXPECT_EQ(received, "");
  return out;
}

TEST(NatsOperations, AreTheSameWhereverTheStreamIsSplit) {
  const std::string_view stream =
      "INFO {\"a\":1} \r\nPING\r\npong\r\n+OK\r\n-ERR 'Stale Connection'\r\n"
      "MSG in.1 1 6\r\nPING\r\n\r\nMSG in.2  1 reply 0\r\n\r\n"
      "HMSG in.3 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\nHMSG in.4 1 reply 12 "
      "14\r\nNATS/1.0\r\n\r\n{}\r\n";
  const std::vector<std::string> expected = {"info|||{\"a\":1}",
                                             "ping|||",
                                             "pong|||",
                                             "ok|||",
                                             "error|||Stale Connection",
                                             "message|in.1||PING\r\n",
                                             "message|in.2||",
                                             "message|in.3|NATS/1.0 503\r\n\r\n|",
                                             "message|in.4|NATS/1.0\r\n\r\n|{}"};
  std::vector<std::string_view> bytes;
  for (size_t at = 0; at < stream.size(); ++at) {
    EXPECT_EQ(operations_in({stream.substr(0, at), stream.substr(at)}), expected) << at;
    bytes.push_back(stream.substr(at, 1));
  }
  EXPECT_EQ(operations_in(bytes), expected);
}

TEST(NatsOperations, MalformedOnesAreCorrupt) {
  for (const char* text : {"\r\n", "HTTP/1.1 400 Bad Request\r\n", "MSG a 1\r\n", "MSG a 1 x\r\n",
                           "MSG a 1 -1\r\n", "MSG a 1 2\r\nabc\r\n", "HMSG a 1 2\r\n",
                           "HMSG a 1 3 2\r\nab\r\n", "MSG a 1 18446744073709551615\r\n"}) {
    std::string_view input = text;
    EXPECT_TRUE(take_operation(input).is(Code::kCorrupt)) << text;
  }
}

TEST(NatsOperations, NoMoreThan64KiBAreAwaited) {
  const auto code_of = [](std::string_view input) { return take_operation(input).status().code(); };
  EXPECT_EQ(code_of(std::string(65'536, 'x')), Code::kOk);
  EXPECT_EQ(code_of(std::string(65'540, 'x')), Code::kCorrupt);
  EXPECT_EQ(code_of("MSG a 1 65536\r\n"), Code::kOk);
  EXPECT_EQ(code_of("MSG a 1 65537\r\n"), Code::kCorrupt);
}

TEST(NatsInfo, SaysWhatTheServerTakes) {
  const ServerInfo some =
      parse_info(R"({"max_payload":1024,"headers":true,"tls_available":true})").value();
  EXPECT_EQ(some.max_payload, 1024U);
  EXPECT_TRUE(some.headers && some.tls_available && !some.tls_required);
  const ServerInfo other =
      parse_info(R"({"max_payload":1,"headers":"true","tls_required":true})").value();
  EXPECT_TRUE(!other.headers && !other.tls_available && other.tls_required);
}

TEST(NatsInfo, NamesTheServersOfItsCluster) {
  const ServerInfo info =
      parse_info(R"({"max_payload":1,"ldm":true,"connect_urls":["a.test:1",7,"x","[::1]:2"]})")
          .value();
  EXPECT_TRUE(info.lame_duck);
  EXPECT_EQ(info.cluster, (std::vector<Endpoint>{{"a.test", 1}, {"::1", 2}}));
}

TEST(NatsInfo, IsCorruptWithoutAPositiveMaxPayload) {
  for (const char* text : {"", "[]", "{}", R"({"max_payload":1)", R"({"max_payload":0})",
                           R"({"max_payload":-1})", R"({"max_payload":"1"})"}) {
    EXPECT_TRUE(parse_info(text).is(Code::kCorrupt)) << text;
  }
}

TEST(NatsConnect, ASecretIsAPasswordWithAUserAndATokenWithout) {
  EXPECT_TRUE(connect_line("", "").ends_with("\"no_responders\":true}\r\n"));
  EXPECT_TRUE(connect_line("", "t").ends_with("true,\"auth_token\":\"t\"}\r\n"));
  EXPECT_TRUE(connect_line("u", "\"\r\n")
                  .ends_with(R"("user":"u","pass":"\"\r\n"})"
                             "\r\n"));
}

TEST(NatsPublications, HaveTheirSizesAndAnIdThatDependsOnTheBody) {
  const std::string headers = fmt::format("NATS/1.0\r\nNats-Msg-Id: 7-{:x}\r\n\r\n", xxh3("{}"));
  const std::string rest =
      fmt::format("{} {}\r\n{}{{}}\r\n", headers.size(), headers.size() + 2, headers);
  std::string out;
  EXPECT_EQ(append_publication(out, "s3", "in.1", {"7", "b/k", "{}"}), headers.size() + 2);
  append_publication(out, "s3", "", {"7", "b/k", "{}"});
  EXPECT_EQ(out, "HPUB s3 in.1 " + rest + "HPUB s3 " + rest);
}

TEST(NatsAcknowledgements, OnlyAStreamsReceiptCounts) {
  const std::pair<const char*, Code> cases[] = {
      {R"({"stream":"S","seq":1})", Code::kOk},
      {R"({"stream":"S","seq":1,"duplicate":true})", Code::kOk},
      {R"({"stream":"S","seq":0,"duplicate":true})", Code::kUnavailable},
      {R"({"error":{"err_code":10054},"stream":"S","seq":0})", Code::kRefused},
      {R"({"error":{"err_code":10077},"stream":"S","seq":0})", Code::kUnavailable},
      {R"({"stream":"S"})", Code::kUnavailable},
      {R"({"stream":"S","seq":1)", Code::kUnavailable},
      {"thanks", Code::kUnavailable},
      {"", Code::kUnavailable},
  };
  for (const auto& [text, code] : cases)
    EXPECT_EQ(check_acknowledgement({Operation::Kind::kMessage, text}).code(), code) << text;
  const Status nobody =
      check_acknowledgement({Operation::Kind::kMessage, "", "in.1", "NATS/1.0 503\r\n\r\n"});
  EXPECT_TRUE(nobody.is(Code::kUnavailable));
  EXPECT_TRUE(nobody.message().starts_with("no stream")) << nobody.message();
}

}  // namespace
}  // namespace drumlin::notify::nats
