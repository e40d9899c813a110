#include <gtest/gtest.h>

#include <deque>

#include "tests/http/server_fixture.h"
#include "transfer/listing.h"
#include "transfer/upload.h"

namespace drumlin::transfer {
namespace {

// A simulated server with prepared answers. The last one is repeated.
class S3Client : public http::test::ServerTest {
 public:
  struct Answer {
    int status = 200;
    std::string body = {};
    http::Headers headers = {};
  };

  void play(std::deque<Answer> answers, const std::function<void(Client&)>& use) {
    serve([&](http::Exchange& exchange) {
      EXPECT_TRUE(read_whole(exchange).ok());
      requests.push_back(exchange.head());
      const Answer answer = answers.front();
      if (answers.size() > 1) answers.pop_front();
      http::ResponseHead head;
      head.status = answer.status;
      head.headers = answer.headers;
      EXPECT_TRUE(exchange.respond(head, answer.body).ok());
    });
    world.run([&] {
      Remote remote;
      remote.endpoint = http::test::kHere;
      remote.credentials = {"key", "secret"};
      remote.attempts = 4;
      Client client(world, remote);
      use(client);
    });
  }

  static Upload three_bytes(uint64_t part_bytes) { return {"b", "k", {3, "", 0, part_bytes, {}}}; }

  std::vector<http::RequestHead> requests;
};

constexpr char kUploadCreated[] =
    "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>";

TEST_F(S3Client, repeats_a_write_with_the_same_request_id) {
  play({{503}, {500}, {200}},
       [](Client& client) { EXPECT_TRUE(upload(client, three_bytes(0), body_of("abc")).ok()); });
  ASSERT_EQ(requests.size(), 3u);
  EXPECT_EQ(requests[0].headers.find("x-drumlin-request-id").value(),
            requests[2].headers.get("x-drumlin-request-id"));
}

TEST_F(S3Client, does_not_repeat_refusals_and_gives_up_in_an_outage) {
  play({{403, "<Error><Code>AccessDenied</Code><Message>no</Message></Error>"}, {503}},
       [](Client& client) {
         EXPECT_EQ(client.send({}).status().message(),
                   "http://10.0.0.1 answers 403 AccessDenied: no");
         EXPECT_TRUE(is_outage(client.send({}).status()));
       });
  EXPECT_EQ(requests.size(), 5u);
}

TEST_F(S3Client, signs_for_the_region_that_the_server_names) {
  play({{400, "<Error><Region>north</Region></Error>"}, {200}},
       [](Client& client) { EXPECT_TRUE(client.send({}).ok()); });
  EXPECT_NE(requests.back().headers.get("Authorization").find("/north/s3/"), std::string::npos);
}

TEST_F(S3Client, an_error_with_status_200_fails_and_aborts_the_upload) {
  play({{200, kUploadCreated}, {200}, {200, "<Error><Code>InternalError</Code></Error>"}},
       [](Client& client) {
         EXPECT_TRUE(upload(client, three_bytes(3), body_of("abc")).is(Code::kIo));
       });
  EXPECT_EQ(requests.back().method + " " + requests.back().target, "DELETE /b/k?uploadId=u");
}

TEST_F(S3Client, a_body_of_the_wrong_size_writes_nothing) {
  play({{200}}, [](Client& client) {
    for (const char* body : {"ab", "abcd"})
      EXPECT_TRUE(upload(client, three_bytes(0), body_of(body)).is(Code::kCorrupt));
  });
  EXPECT_TRUE(requests.empty());
}

TEST_F(S3Client, does_not_mix_the_ranges_of_two_objects) {
  play({{206,
         std::string(kRangeBytes, 'a'),
         {{"ETag", "a"}, {"Content-Range", "bytes 0-8388607/8388609"}}},
        {206, "b", {{"ETag", "b"}, {"Content-Range", "bytes 8388608-8388608/8388609"}}}},
       [](Client& client) {
         EXPECT_TRUE(read_all(download(client, {"b", "k"})->body).is(Code::kFailedPrecondition));
       });
}

TEST_F(S3Client, finds_tags_that_the_server_does_not_announce) {
  play({{200}, {200, tagging_document("a=b")}}, [](Client& client) {
    EXPECT_EQ(stat_object(client, {"b", "k"}, Tags::kAlwaysAsk)->attributes[kTags], "a=b");
  });
}

TEST_F(S3Client, lists_objects_if_the_server_has_no_versions) {
  play({{501},
        {200,
         "<ListBucketResult><Contents><Key>k</Key><Size>4</Size></Contents></ListBucketResult>"}},
       [](Client& client) { EXPECT_EQ(history_of(client, "b", "k")->at(0).size, 4u); });
  EXPECT_TRUE(requests.back().target.starts_with("/b?list-type=2&"));
}

TEST_F(S3Client, a_listing_that_does_not_advance_is_an_error) {
  play({{200,
         "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker></"
         "ListVersionsResult>"}},
       [](Client& client) { EXPECT_TRUE(history_of(client, "b", "k").is(Code::kCorrupt)); });
}

}  // namespace
}  // namespace drumlin::transfer
