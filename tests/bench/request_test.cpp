#include "bench/client/request.h"

#include <gtest/gtest.h>

#include <set>

#include "auth/sigv4.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "bench/client/keyspace.h"

namespace drumlin::bench {
namespace {

constexpr WallTime kNow = WallTime(std::chrono::seconds(1'700'000'000));
const auth::Credentials kCredentials{"AKID", "secret"};

RequestMaker maker() {
  return {kCredentials, "us-east-1", "127.0.0.1:9000", [] { return kNow; }};
}

auth::VerifyResult verify(const Prepared& request, WallTime now) {
  const std::vector<std::string_view> lines = split(request.head, '\n');
  const std::vector<std::string_view> words = split(lines[0], ' ');
  std::vector<auth::HeaderView> headers;
  for (size_t i = 1; i + 2 < lines.size(); ++i) {
    const size_t colon = lines[i].find(": ");
    headers.push_back(
        {lines[i].substr(0, colon), lines[i].substr(colon + 2, lines[i].size() - colon - 3)});
  }
  const auth::Verifier verifier{"us-east-1", auth::single_key(kCredentials)};
  return verifier.verify({words[0], words[1], headers}, now);
}

bool is_good(const Prepared& request, WallTime now = kNow) {
  return std::holds_alternative<auth::Verified>(verify(request, now));
}

std::string sent_after_head(const Prepared& request) {
  std::string out(request.body);
  for (const Prepared::Piece& piece : request.pieces)
    out.append(piece.text).append(piece.data);
  return out;
}

TEST(RequestMaker, SignaturesAreGood) {
  Bucket bucket(maker(), "bucket", true);
  const std::string bytes(100, 'x');
  for (const Payload payload :
       {Payload::kSigned, Payload::kUnsigned, Payload::kTrailer, Payload::kChunks}) {
    EXPECT_TRUE(is_good(bucket.put(1, Body(bytes, payload))));
  }
  const auth::VerifyResult result = verify(bucket.put(1, Body(bytes, Payload::kSigned)), kNow);
  EXPECT_EQ(std::get<auth::Verified>(result).payload_sha256, hex(sha256(bytes)));
  EXPECT_TRUE(is_good(bucket.create()));
  EXPECT_TRUE(is_good(bucket.list(7)));
  EXPECT_TRUE(is_good(bucket.get_range(1, bytes, 10, 20)));
}

TEST(RequestMaker, SignsWithTheTimeOfEachRequest) {
  WallTime now = kNow;
  RequestMaker moving(kCredentials, "us-east-1", "127.0.0.1:9000", [&] { return now; });
  for (int hour = 0; hour < 30; ++hour, now += 1h)
    EXPECT_TRUE(is_good(moving.make("GET", "/bucket/key"), now)) << hour;
}

TEST(RequestMaker, FramesATrailerInsideTheChunksOfHttp) {
  Bucket bucket(maker(), "bucket", false);
  EXPECT_EQ(sent_after_head(bucket.put(1, Body("123456789", Payload::kTrailer))),
            "e\r\n9\r\n123456789\r\n\r\n"
            "24\r\n0\r\nx-amz-checksum-crc32:y/Q5Jg==\r\n\r\n\r\n0\r\n\r\n");
}

// The sizes are those of the example in AWS's reference.
TEST(RequestMaker, CountsTheFramingOfSignedChunks) {
  Bucket bucket(maker(), "bucket", false);
  const std::string bytes(66560, 'a');
  const Prepared put = bucket.put(1, Body(bytes, Payload::kChunks));
  EXPECT_EQ(sent_after_head(put).size(), 66824u);
  EXPECT_TRUE(put.head.contains("Content-Length: 66824\r\n"));
  EXPECT_EQ(put.data_bytes(), 66560u);
}

TEST(Keyspace, AGetExpectsWhatThePutOfItsKeySent) {
  Bucket bucket(maker(), "bucket", false);
  const Keyspace keys(bucket, 40, 1000);
  const auto fill = keys.fill();
  const auto puts = keys.puts(1, Payload::kUnsigned);
  const auto gets = keys.gets(1);
  std::set<std::string_view> bodies;
  for (size_t i = 0; i < 40; ++i) {
    const std::string_view body = puts->next(0)->body;
    EXPECT_EQ(fill->next(0)->body, body);
    EXPECT_EQ(gets->next(0)->expected, body);
    EXPECT_EQ(body.size(), 1000u);
    bodies.insert(body);
  }
  EXPECT_FALSE(fill->next(0));
  EXPECT_EQ(bodies.size(), 16u);
}

TEST(Keyspace, PagesAreFullWhereTheyCanBe) {
  Bucket bucket(maker(), "bucket", false);
  for (const size_t count : {3000u, 30u}) {
    const Keyspace keys(bucket, count, 1);
    const auto lists = keys.lists(1);
    for (int i = 0; i < 16; ++i)
      EXPECT_EQ(lists->next(0)->marks, std::min(count, kListedKeys));
  }
}

}  // namespace
}  // namespace drumlin::bench
