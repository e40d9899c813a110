// Bodies that pass through a node in chunks: what becomes of them when something fails.
#include <gtest/gtest.h>

#include "base/hash/digest.h"
#include "s3/body/checksum.h"
#include "tests/s3/harness.h"

namespace drumlin::s3::test {
namespace {

constexpr uint32_t kChunk = MemoryStore::kChunk;

struct LargeTest : S3Test {
  LargeTest() {
    Settings settings;
    settings.access_key = kKeys.access_key;
    settings.secret_key = kKeys.secret_key;
    settings.large_bodies = true;
    settings.inline_bytes = 200;
    settings.chunk_bytes = kChunk;
    handler = std::make_unique<S3Handler>(world, observer(), store, settings);
    EXPECT_EQ(brief(call("PUT", "/bucket")), "200");
  }
  static std::string body_of(size_t bytes) {
    std::string out;
    for (size_t i = 0; i < bytes; ++i)
      out.push_back(static_cast<char>('a' + i % 23));
    return out;
  }
};

TEST_F(LargeTest, GoesInChunks) {
  const std::string body = body_of(1050);
  const Answer put = call("PUT", "/bucket/k", body);
  EXPECT_EQ(brief(put), "200");
  EXPECT_EQ(put.head.headers.get("ETag"), "\"" + hex(as_view(md5(body))) + "\"");
  EXPECT_EQ(store.bodies.at(1).size(), 11u);
  EXPECT_EQ(store.finished, std::vector<uint64_t>{1});
  EXPECT_TRUE(store.dropped.empty());
  EXPECT_EQ(call("GET", "/bucket/k").body, body);
  const Answer range = call("GET", "/bucket/k", {}, {{"Range", "bytes=95-301"}});
  EXPECT_EQ(range.body, body.substr(95, 207));
  EXPECT_EQ(brief(call("PUT", "/bucket/small", body_of(200))), "200");
  EXPECT_EQ(store.bodies.size(), 1u) << "one that fits does not";
}

// Found by the simulator: chunks after the one that failed went on to be stored, and the last one's
// success counted.
TEST_F(LargeTest, AChunkThatFailsEndsIt) {
  for (const uint32_t bad : {0u, 1u, 5u, 10u}) {
    store.bad_chunk = bad;
    store.dropped.clear();
    EXPECT_EQ(brief(call("PUT", "/bucket/k", body_of(1050))), "507 InsufficientStorage") << bad;
    EXPECT_EQ(store.dropped.size(), 1u);
  }
  EXPECT_TRUE(store.finished.empty());
  EXPECT_EQ(store.peek("bucket", "k"), nullptr);
}

TEST_F(LargeTest, ARefusedPutLeavesNothing) {
  EXPECT_EQ(brief(call("PUT", "/bucket/k", "there")), "200");
  EXPECT_EQ(brief(call("PUT", "/bucket/k", body_of(300), {{"If-None-Match", "*"}})),
            "412 PreconditionFailed");
  EXPECT_EQ(
      brief(call("PUT", "/bucket/k", body_of(300), {{"Content-MD5", "AAAAAAAAAAAAAAAAAAAAAA=="}})),
      "400 BadDigest");
  EXPECT_EQ(store.dropped, (std::vector<uint64_t>{1, 2}));
  EXPECT_EQ(call("GET", "/bucket/k").body, "there");
}

TEST_F(LargeTest, DamageBeforeTheFirstByteIsAnError) {
  EXPECT_EQ(brief(call("PUT", "/bucket/k", body_of(1050))), "200");
  store.bad_chunk = 0;
  const Answer answer = call("GET", "/bucket/k");
  EXPECT_EQ(brief(answer), "500 InternalError");
  EXPECT_NE(answer.body.find("damaged"), std::string::npos);
  EXPECT_EQ(call("GET", "/bucket/k", {}, {{"Range", "bytes=100-"}}).body, body_of(1050).substr(100))
      << "the rest can be read";
}

TEST_F(LargeTest, DamageLaterBreaksTheAnswerOff) {
  EXPECT_EQ(brief(call("PUT", "/bucket/k", body_of(1050))), "200");
  store.bad_chunk = 7;
  http::RequestHead head;
  head.method = "GET";
  head.target = "/bucket/k";
  sign(head, hex(as_view(sha256({}))));
  world.run([&] {
    http::Client client(world, kHere);
    const auto response = client.request(head, {}, after(world.clock(), 60s), 16 << 20);
    EXPECT_FALSE(response.ok()) << "less than was promised must not look whole";
  });
}

TEST_F(LargeTest, IsReadFromTheCachesUntilTwoMissesInARow) {
  const std::string body = body_of(1050);
  EXPECT_EQ(brief(call("PUT", "/bucket/k", body)), "200");
  for (const uint32_t misses : {1u, 2u}) {
    for (const uint32_t miss : {0u, 1u, 10u, 11u}) {
      uint32_t tried = 0;
      store.is_cached = [&](const store::ReadCached& read) {
        ++tried;
        return read.body.n < miss || read.body.n >= miss + misses;
      };
      store.bad_chunk = miss - 1;  // fails if it is asked for a second time
      EXPECT_EQ(call("GET", "/bucket/k", {}, {{"Range", "bytes=7-1040"}}).body,
                body.substr(7, 1034));
      EXPECT_EQ(tried, misses == 1 ? 11u : std::min(miss + 2, 11u));
    }
  }
}

// Parts of 300, 1050 and 0 bytes, as the shard keeps what CompleteMultipartUpload has made.
struct PartsTest : LargeTest {
  PartsTest() {
    one = body_of(300);
    two = body_of(1050);
    call("PUT", "/bucket/k", one);
    call("PUT", "/bucket/other", two);
    const shard::Pairs first = {{"crc32", compute_checksum(ChecksumKind::kCrc32, one)}};
    const shard::Pairs second = {{"crc32", compute_checksum(ChecksumKind::kCrc32, two)}};
    store.large["bucket/k"] = {
        {1, 1, 300, kChunk, first}, {5, 2, 1050, kChunk, second}, {7, 0, 0, 0, {}}};
    shard::ObjectRecord& object = *store.peek("bucket", "k");
    object.body.kind = shard::BodyKind::kParts;
    object.attributes.etag = "0123-3";
    object.attributes.checksums = {{"crc32", "AAAAAA==-3"}};
  }
  Answer part(std::string method, const std::string& number, http::Headers headers = {}) {
    return call(std::move(method), "/bucket/k?partNumber=" + number, {}, std::move(headers));
  }
  std::string one, two;
};

TEST_F(PartsTest, OneOfThem) {
  for (const char* method : {"GET", "HEAD"}) {
    const Answer first = part(method, "1");
    EXPECT_EQ(first.head.status, 206);
    EXPECT_EQ(first.head.content_length, 300u);
    EXPECT_EQ(first.head.headers.get("Content-Range"), "bytes 0-299/1350");
    EXPECT_EQ(first.head.headers.get("ETag"), "\"0123-3\"") << "that of the whole";
    EXPECT_EQ(first.head.headers.get("x-amz-mp-parts-count"), "3");
    const Answer second = part(method, "2", {{"x-amz-checksum-mode", "ENABLED"}});
    EXPECT_EQ(second.head.status, 206);
    EXPECT_EQ(second.head.headers.get("Content-Range"), "bytes 300-1349/1350");
    EXPECT_EQ(second.head.headers.get("x-amz-checksum-crc32"),
              compute_checksum(ChecksumKind::kCrc32, two));
    EXPECT_EQ(second.body, method == std::string("GET") ? two : "");
    const Answer empty = part(method, "3");
    EXPECT_EQ(empty.head.status, 200);
    EXPECT_EQ(empty.head.content_length, 0u);
    EXPECT_EQ(empty.head.headers.get("x-amz-mp-parts-count"), "3");
    EXPECT_EQ(part(method, "4").head.status, 416);
    EXPECT_FALSE(call(method, "/bucket/k").head.headers.has("x-amz-mp-parts-count"));
  }
  EXPECT_EQ(call("GET", "/bucket/k", {}, {{"Range", "bytes=310-319"}}).body, two.substr(10, 10));
  const Answer beyond = part("GET", "4");
  EXPECT_EQ(brief(beyond), "416 InvalidPartNumber");
  EXPECT_EQ(element(beyond.body, "ActualPartCount"), "3");
  EXPECT_EQ(brief(part("GET", "0")), "400 InvalidArgument");
  EXPECT_EQ(brief(part("GET", "10001")), "400 InvalidArgument");
  EXPECT_EQ(brief(part("GET", "")), "400 InvalidArgument");
  EXPECT_EQ(brief(part("GET", "1", {{"Range", "bytes=0-1"}})), "400 InvalidRequest");
  EXPECT_EQ(brief(part("GET", "9", {{"If-None-Match", "\"0123-3\""}})), "304");
  EXPECT_EQ(brief(part("GET", "1", {{"If-Match", "\"e\""}})), "412 PreconditionFailed");
}

TEST_F(PartsTest, WhatCameAtOnceIsItsOwnFirstPart) {
  call("PUT", "/bucket/small", "hello");
  call("PUT", "/bucket/empty");
  for (const auto& [key, body] : {std::pair("small", std::string("hello")), {"other", two}}) {
    const Answer all = call("GET", std::string("/bucket/") + key + "?partNumber=1");
    EXPECT_EQ(all.head.status, 206);
    EXPECT_EQ(all.body, body);
    EXPECT_FALSE(all.head.headers.has("x-amz-mp-parts-count"));
    EXPECT_EQ(call("HEAD", std::string("/bucket/") + key + "?partNumber=2").head.status, 416);
  }
  const Answer empty = call("GET", "/bucket/empty?partNumber=1");
  EXPECT_EQ(empty.head.status, 200);
  EXPECT_FALSE(empty.head.headers.has("Content-Range"));
  EXPECT_EQ(brief(call("GET", "/bucket/none?partNumber=1")), "404 NoSuchKey");
}

TEST_F(PartsTest, Attributes) {
  const auto asked = [&](std::string_view names, http::Headers headers = {}) {
    headers.append("x-amz-object-attributes", names);
    return call("GET", "/bucket/k?attributes", {}, std::move(headers));
  };
  const std::string all = asked("ETag, Checksum,ObjectParts,StorageClass,ObjectSize").body;
  EXPECT_EQ(element(all, "ETag"), "0123-3");
  EXPECT_EQ(elements(all, "ChecksumCRC32").at(0), "AAAAAA==-3");
  EXPECT_EQ(element(all, "ChecksumType"), "COMPOSITE");
  EXPECT_EQ(element(all, "PartsCount"), "3");
  EXPECT_EQ(elements(all, "Size"), (std::vector<std::string>{"300", "1050", "0"}));
  EXPECT_EQ(element(all, "StorageClass"), "STANDARD");
  EXPECT_EQ(element(all, "ObjectSize"), "1350");
  const std::string page =
      asked("ObjectParts", {{"x-amz-max-parts", "1"}, {"x-amz-part-number-marker", "1"}}).body;
  EXPECT_EQ(elements(page, "PartNumber"), std::vector<std::string>{"2"});
  EXPECT_EQ(element(page, "NextPartNumberMarker"), "2");
  EXPECT_EQ(element(page, "IsTruncated"), "true");
  EXPECT_EQ(element(page, "ETag"), "(none)");
  EXPECT_EQ(brief(asked("Colour")), "400 InvalidArgument");
  EXPECT_EQ(brief(call("GET", "/bucket/k?attributes")), "400 InvalidRequest");
  EXPECT_EQ(brief(asked("ETag", {{"If-Match", "\"e\""}})), "412 PreconditionFailed");
}

// It is one piece, and known by the bytes of that.
TEST_F(PartsTest, ACopyHasNone) {
  const Answer copy = call("PUT", "/bucket/copy", {}, {{"x-amz-copy-source", "bucket/k"}});
  EXPECT_EQ(brief(copy), "200");
  const std::string etag = "\"" + hex(as_view(md5(one + two))) + "\"";
  EXPECT_EQ(element(copy.body, "ETag"), etag);
  EXPECT_EQ(element(copy.body, "ChecksumCRC32"), compute_checksum(ChecksumKind::kCrc32, one + two));
  EXPECT_EQ(element(copy.body, "ChecksumType"), "FULL_OBJECT");
  const Answer got = call("GET", "/bucket/copy?partNumber=1");
  EXPECT_EQ(got.body, one + two);
  EXPECT_EQ(got.head.headers.get("ETag"), etag);
  EXPECT_FALSE(got.head.headers.has("x-amz-mp-parts-count"));
}

TEST_F(PartsTest, CopiesHaveTheClassThatIsAskedFor) {
  call("PUT", "/bucket/cold", "x", {{"x-amz-storage-class", "GLACIER"}});
  const auto copied = [&](http::Headers headers) {
    headers.append("x-amz-copy-source", "bucket/cold");
    EXPECT_EQ(brief(call("PUT", "/bucket/copy", {}, std::move(headers))), "200");
    return std::string(call("HEAD", "/bucket/copy").head.headers.get("x-amz-storage-class"));
  };
  EXPECT_EQ(copied({}), "");
  EXPECT_EQ(copied({{"x-amz-storage-class", "STANDARD_IA"}}), "STANDARD_IA");
  EXPECT_EQ(copied({{"x-amz-metadata-directive", "REPLACE"}}), "");
}

// Found by the simulator: the node's own clock was told instead.
TEST_F(LargeTest, ACopyWhoseTimeCannotBeReadTellsNone) {
  call("PUT", "/bucket/k", "hello");
  int reads = 0;
  int last = 0;
  store.on_get = [&](uint64_t) {
    if (++reads == last) store.fail = Status(Code::kUnavailable);
  };
  const auto copy = [&] {
    return call("PUT", "/bucket/copy", {}, {{"x-amz-copy-source", "bucket/k"}});
  };
  EXPECT_NE(element(copy().body, "LastModified"), "(none)");
  last = 2 * reads;
  const Answer answer = copy();
  EXPECT_EQ(brief(answer), "200");
  EXPECT_EQ(element(answer.body, "LastModified"), "(none)");
}

TEST_F(PartsTest, ACopyCanInsistOnTheSourcesOwner) {
  const auto copy = [&](std::string_view owner) {
    return brief(
        call("PUT", "/bucket/copy", {},
             {{"x-amz-copy-source", "bucket/k"}, {"x-amz-source-expected-bucket-owner", owner}}));
  };
  EXPECT_EQ(copy(element(call("GET", "/").body, "ID")), "200");
  EXPECT_EQ(copy(std::string(64, '0')), "403 AccessDenied");
}

TEST(CombinedChecksums, AreThoseOfTheWhole) {
  const std::string all = "the quick brown fox jumps over the lazy dog, and nobody minds";
  for (const ChecksumKind kind :
       {ChecksumKind::kCrc32, ChecksumKind::kCrc32c, ChecksumKind::kCrc64Nvme}) {
    const auto raw = [&](std::string_view bytes) {
      std::string out;
      EXPECT_TRUE(base64_decode(compute_checksum(kind, bytes), out));
      return out;
    };
    for (size_t at = 0; at <= all.size(); ++at) {
      const std::string_view a = std::string_view(all).substr(0, at);
      const std::string_view b = std::string_view(all).substr(at);
      EXPECT_EQ(combine_crcs(kind, raw(a), raw(b), b.size()), raw(all)) << at;
    }
  }
}

}  // namespace
}  // namespace drumlin::s3::test
