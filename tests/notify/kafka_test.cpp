// Kafka's requests and answers as bytes, and SCRAM.
#include <gtest/gtest.h>

#include <functional>

#include "notify/kafka/scram.h"
#include "notify/kafka/wire.h"
#include "tests/notify/kafka_answers.h"

namespace drumlin::notify::kafka {
namespace {

using namespace kafka_test;            // NOLINT(google-build-using-namespace)
using namespace std::string_literals;  // NOLINT(google-build-using-namespace)

TEST(KafkaRequests, AFrameHasItsSizeAndHeader) {
  EXPECT_EQ(frame(kMetadata, 9, "body"),
            i32(21) + i16(3) + i16(7) + i32(9) + sized("drumlin") + "body");
}

TEST(KafkaRequests, ABatchHasItsRecordsUnderOneChecksum) {
  const Message first{"1", "b/k", "{}"};
  const Message second{"2", "b/l", std::string(64, 'x')};  // its size needs two bytes
  std::string checked = i16(0) + i32(1) + i64(1500) + i64(1500) + i64(-1) + i16(-1) + i32(-1);
  checked += i32(2) + "\040\0\0\0\006b/k\004{}\002\004id\0021"s;
  checked += "\236\001\0\0\002\006b/l\200\001"s + second.body + "\002\004id\0022";
  const std::string batch =
      i64(0) + i32(std::ssize(checked) + 9) + i32(-1) + '\2' + i32(crc32c(checked)) + checked;
  EXPECT_EQ(produce_request("t", {{4, {&first, &second}}}, WallTime(1500ms), 3s),
            i16(-1) + i16(-1) + i32(3000) + i32(1) + sized("t") + i32(1) + i32(4) +
                i32(std::ssize(batch)) + batch);
}

// The hashes are those of testMurmur2 in Kafka's UtilsTest.
TEST(KafkaRequests, AKeyGoesToThePartitionThatKafkaWouldChoose) {
  const std::pair<std::string_view, int32_t> cases[] = {
      {"21", -973932308},
      {"abc", 479470107},
      {"foobar", -790332482},
      {"a-little-bit-long-string", -985981536},
      {"a-little-bit-longer-string", -1486304829},
  };
  for (const auto& [key, hash] : cases)
    EXPECT_EQ(partition_of(key, 99'991), (hash & INT32_MAX) % 99'991) << key;
}

TEST(KafkaAnswers, ErrorsSayWhetherTheMessageOrTheBrokerIsAtFault) {
  const std::pair<int16_t, Code> cases[] = {
      {0, Code::kOk},           {3, Code::kNotLeader},    {6, Code::kNotLeader},
      {10, Code::kRefused},     {87, Code::kRefused},     {19, Code::kUnavailable},
      {29, Code::kUnavailable}, {-1, Code::kUnavailable}, {999, Code::kUnavailable},
  };
  for (const auto& [error, code] : cases)
    EXPECT_EQ(status_of(error).code(), code) << error;
}

TEST(KafkaAnswers, TheNewestVersionsOfBothSidesAreUsed) {
  const auto agreed = [](const std::vector<std::array<int, 3>>& apis) {
    const auto versions = parse_api_versions(api_versions(0, apis));
    if (versions.is(Code::kUnsupported)) return std::pair(0, 0);
    return std::pair<int, int>(versions.value().produce.version, versions->metadata.version);
  };
  EXPECT_EQ(agreed({{0, 3, 12}, {3, 0, 13}, {18, 0, 4}}), std::pair(7, 7));
  EXPECT_EQ(agreed({{0, 0, 7}, {3, 0, 5}}), std::pair(7, 5)) << "Azure Event Hubs";
  EXPECT_EQ(agreed({{0, 0, 3}, {3, 0, 4}}), std::pair(3, 4));
  EXPECT_EQ(agreed({{0, 0, 2}, {3, 0, 13}}), std::pair(0, 0));
  EXPECT_EQ(agreed({{0, 3, 12}, {3, 8, 13}}), std::pair(0, 0));
  EXPECT_EQ(agreed({{0, 3, 12}}), std::pair(0, 0));
  EXPECT_TRUE(parse_api_versions(api_versions(35, {})).is(Code::kUnavailable));
}

TEST(KafkaAnswers, AreReadInEachVersion) {
  for (int16_t version = kOldestMetadata; version <= kMetadata.version; ++version) {
    EXPECT_EQ(parse_metadata(metadata(0, {{0, 2}, {1, 1}}, version), version).value().leaders,
              (std::vector<int32_t>{2, 1}));
  }
  for (int16_t version = kOldestProduce; version <= kProduce.version; ++version) {
    EXPECT_EQ(parse_produce(produced({{0, 0}}, version, 1500), version).value().throttle,
              version >= 6 ? 1500ms : 0ms);
  }
}

TEST(KafkaAnswers, SigningInYieldsTheBytesOrTheError) {
  EXPECT_TRUE(check_sasl_handshake(sasl_handshake(0)).ok());
  EXPECT_TRUE(check_sasl_handshake(sasl_handshake(33)).is(Code::kUnavailable));
  EXPECT_EQ(parse_sasl_authenticate(sasl_authenticate(0, "r=x")).value(), "r=x");
  EXPECT_TRUE(parse_sasl_authenticate(sasl_authenticate(58, "")).is(Code::kUnavailable));
}

TEST(KafkaAnswers, MetadataHasLeadersInOrderAndOnlyThoseWithAnAddress) {
  const Metadata found = parse_metadata(metadata(0, {{2, 9}, {0, 2}, {3, -1}, {1, 1}}), 7).value();
  EXPECT_EQ(found.leaders, (std::vector<int32_t>{2, 1, -1, -1}));
  EXPECT_EQ(found.brokers.at(1).to_string(), "one.test:9092");
  EXPECT_EQ(found.brokers.at(2).to_string(), "two.test:65535");
}

TEST(KafkaAnswers, MetadataWithoutAllPartitionsIsRefused) {
  EXPECT_TRUE(parse_metadata(metadata(3, {}), 7).is(Code::kNotLeader));
  EXPECT_TRUE(parse_metadata(metadata(0, {}), 7).is(Code::kCorrupt));
  EXPECT_TRUE(parse_metadata(metadata(0, {{0, 1}, {2, 1}}), 7).is(Code::kCorrupt));
  EXPECT_TRUE(parse_metadata(metadata(0, {{-1, 1}}), 7).is(Code::kCorrupt));
}

TEST(KafkaAnswers, EachPartitionHasItsOwnError) {
  EXPECT_EQ(parse_produce(produced({{4, 0}, {1, 10}}), 7).value().errors,
            (std::map<int32_t, int16_t>{{1, 10}, {4, 0}}));
}

TEST(KafkaAnswers, AreCorruptWithBytesMissingOrLeftOver) {
  using Parser = std::function<Status(std::string_view)>;
  const std::pair<std::string, Parser> cases[] = {
      {api_versions(0, {{0, 3, 12}, {3, 0, 13}}),
       [](auto in) { return parse_api_versions(in).status(); }},
      {sasl_handshake(0), check_sasl_handshake},
      {sasl_authenticate(0, "r=x"), [](auto in) { return parse_sasl_authenticate(in).status(); }},
      {metadata(0, {{0, 1}, {1, 2}}), [](auto in) { return parse_metadata(in, 7).status(); }},
      {produced({{0, 0}, {1, 0}}), [](auto in) { return parse_produce(in, 7).status(); }},
  };
  for (size_t i = 0; i < std::size(cases); ++i) {
    SCOPED_TRACE(i);
    const auto& [whole, parse] = cases[i];
    EXPECT_TRUE(parse(whole).ok());
    for (size_t size = 0; size < whole.size(); ++size)
      EXPECT_TRUE(parse(whole.substr(0, size)).is(Code::kCorrupt)) << size;
    EXPECT_TRUE(parse(whole + '\0').is(Code::kCorrupt));
    EXPECT_TRUE(parse("HTTP/1.1 400 Bad Request\r\n\r\n").is(Code::kCorrupt));
    EXPECT_TRUE(parse(std::string(64, '\x7f')).is(Code::kCorrupt)) << "counts of two billions";
  }
}

Scram scram_of_rfc() {
  return {Scram::hash_of("SCRAM-SHA-256").value(), "user", "pencil", kClientNonce};
}

TEST(KafkaScram, FollowsTheExampleOfRfc7677) {
  Scram scram = scram_of_rfc();
  EXPECT_EQ(scram.first_message(), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(scram.final_message(kChallenge).value(),
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
            "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_TRUE(scram.check_server("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").ok());
}

TEST(KafkaScram, AServerWithoutTheProofIsRefused) {
  Scram scram = scram_of_rfc();
  EXPECT_TRUE(scram.check_server("v=").is(Code::kPermissionDenied)) << "before any challenge";
  ASSERT_TRUE(scram.final_message(kChallenge).ok());
  for (const char* last : {"", "v=", "e=invalid-proof", "v=6rriTRBi23WpRR",
                           "v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="}) {
    EXPECT_TRUE(scram.check_server(last).is(Code::kPermissionDenied)) << last;
  }
}

TEST(KafkaScram, AChallengeNeedsOurNonceASaltAndIterationsInKafkasRange) {
  const std::pair<const char*, Code> cases[] = {
      {"r=abcd,s=c2FsdA==,i=4096", Code::kOk},
      {"r=abcd,s=c2FsdA==,i=16384", Code::kOk},
      {"r=abcd,s=c2FsdA==,i=4095", Code::kCorrupt},
      {"r=abcd,s=c2FsdA==,i=16385", Code::kCorrupt},
      {"r=abcd,s=c2FsdA==,i=4294971392", Code::kCorrupt},  // 4096 in 32 bits
      {"r=abcd,s=c2FsdA==", Code::kCorrupt},
      {"r=abxd,s=c2FsdA==,i=4096", Code::kCorrupt},
      {"s=c2FsdA==,i=4096", Code::kCorrupt},
      {"r=abcd,s=!!!!,i=4096", Code::kCorrupt},
      {"", Code::kCorrupt},
  };
  for (const auto& [challenge, code] : cases) {
    Scram scram(Hasher::Kind::kSha512, "user", "pencil", "abc");
    EXPECT_EQ(scram.final_message(challenge).status().code(), code) << challenge;
  }
}

TEST(KafkaScram, ANameCannotAddAttributes) {
  EXPECT_EQ(Scram(Hasher::Kind::kSha256, "a,r=b", "p", "n").first_message(), "n,,n=a=2Cr=3Db,r=n");
}

}  // namespace
}  // namespace drumlin::notify::kafka
