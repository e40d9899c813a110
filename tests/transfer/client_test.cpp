#include <gtest/gtest.h>

#include <deque>

#include "base/hash/digest.h"
#include "tests/http/server_fixture.h"
#include "transfer/listing.h"
#include "transfer/mirror/etag_check.h"
#include "transfer/mirror/kms_keys.h"
#include "transfer/mirror/not_copied.h"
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
      remote.api = api;
      remote.attempts = 4;
      Client client(world, remote);
      use(client);
    });
  }

  static Upload three_bytes(uint64_t part_bytes) { return {"b", "k", {3, "", 0, part_bytes, {}}}; }

  Remote::Api api = Remote::Api::kS3;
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

TEST_F(S3Client, repeats_a_write_that_met_a_concurrent_one) {
  play({{409, "<Error><Code>ConditionalRequestConflict</Code></Error>"},
        {409, "<Error><Code>OperationAborted</Code></Error>"},
        {200},
        {409, "<Error><Code>BucketNotEmpty</Code></Error>"}},
       [](Client& client) {
         EXPECT_TRUE(client.send({"PUT", "b", "k"}).ok());
         EXPECT_TRUE(client.send({"DELETE", "b"}).is(Code::kAlreadyExists));
       });
  EXPECT_EQ(requests.size(), 4u);
}

TEST_F(S3Client, a_redirect_to_another_domain_or_protocol_is_reported) {
  play({{301, "<Error><Endpoint>b.north.example</Endpoint></Error>"},
        {307, "", {{"Location", "https://10.0.0.1/b"}}},
        {301}},
       [](Client& client) {
         for (const char* place : {"http://north.example", "https://10.0.0.1/b", "a place that"}) {
           const std::string message = client.send({"GET", "b"}).status().message();
           EXPECT_NE(message.find(std::string("redirects to ") + place), std::string::npos)
               << message;
         }
       });
  EXPECT_EQ(requests.size(), 3U);
}

TEST(S3Route, a_redirect_leads_to_the_endpoint_of_the_region) {
  const auto host_after = [](const std::string& host, const std::string& named) {
    const Refusal moved{{}, {}, "eu-west-1", named, /*is_redirect=*/true};
    return route_after({{host, 443}, "us-east-1"}, /*https=*/true, "b", moved).endpoint.host;
  };
  for (const char* const named : {"", "b.s3.cloud.test", "b.s3.eu-west-1.cloud.test"})
    EXPECT_EQ(host_after("s3.cloud.test", named), "s3.eu-west-1.cloud.test") << named;
  EXPECT_EQ(host_after("s3.us-east-2.cloud.test", ""), "s3.eu-west-1.cloud.test");
  EXPECT_EQ(host_after("10.0.0.1", ""), "10.0.0.1");
}

TEST(S3Route, keys_follow_only_to_another_region_of_the_same_name) {
  const auto follows = [](const char* named, const char* to) {
    return may_follow({named, 443}, {{to, 444}, "north"});
  };
  for (const char* const to :
       {"S3.eu-west-1.Cloud.test", "s3-eu-west-1.cloud.test", "s3.north.cloud.test"}) {
    EXPECT_TRUE(follows("s3.cloud.test", to)) << to;
    EXPECT_TRUE(follows("s3.us-east-1.cloud.test", to)) << to;
  }
  EXPECT_TRUE(follows("10.0.0.1", "10.0.0.1"));
  EXPECT_FALSE(follows("10.0.0.1", "11.0.0.1"));
  EXPECT_FALSE(follows("s3.cloud.test", "s3.othercloud.test"));
  EXPECT_FALSE(follows("s3.cloud.test", "machine.cloud.test"));
  EXPECT_FALSE(follows("s3.company.co.test", "stranger.co.test"));
  EXPECT_FALSE(follows("s3.company.co.test", "s3.stranger-1.co.test"));
  EXPECT_FALSE(follows("minio", "other.minio"));
}

TEST_F(S3Client, waits_as_long_as_the_server_asks_and_does_not_count_those_attempts) {
  const Answer slow{503, "<Error><Code>SlowDown</Code></Error>", {{"Retry-After", "20"}}};
  play({slow, slow, slow, slow, slow, {200}}, [](Client& client) {
    const Instant began = client.runtime().clock().now();
    EXPECT_TRUE(client.send({}).ok());
    EXPECT_GE(client.runtime().clock().now() - began, 100s);
  });
}

TEST_F(S3Client, an_abort_that_has_failed_is_sent_before_the_next_upload) {
  play({{200, kUploadCreated}, {403}, {503}, {503}, {503}, {503}, {204}, {403}},
       [](Client& client) {
         for (int turn = 0; turn < 2; ++turn)
           EXPECT_FALSE(upload(client, three_bytes(3), body_of("abc")).ok());
       });
  ASSERT_EQ(requests.size(), 8U);
  EXPECT_EQ(requests[6].method + " " + requests[6].target, "DELETE /b/k?uploadId=u");
}

TEST_F(S3Client, asks_again_for_an_object_that_was_compressed_on_the_way) {
  play({{200, "packed", {{"ETag", "W/\"e\""}}}, {200, "plain", {{"ETag", "\"e\""}}}},
       [](Client& client) {
         EXPECT_EQ(read_all(download(client, {"b", "k"})->body).value(), "plain");
       });
  EXPECT_EQ(requests.back().headers.get("Accept-Encoding"), "identity");
}

TEST_F(S3Client, a_kms_key_is_replaced_only_if_the_error_code_refuses_it) {
  play({{400, "<Error><Code>InvalidArgument</Code></Error>"},
        {400, "<Error><Code>KMS.NotFoundException</Code></Error>"},
        {400, "<Error><Code>InvalidRequest</Code><Message>the key server </Message></Error>"}},
       [](Client& client) {
         KmsKeys keys(client, [](const std::string&) {});
         EXPECT_EQ(keys.replacement("b", "arn:aws:kms:gone").value(), "");
         EXPECT_EQ(keys.replacement("b", "arn:aws:kms:other").value(), "arn:aws:kms:other");
       });
  ASSERT_EQ(requests.size(), 3u);
  EXPECT_EQ(requests[1].headers.get(kKmsKeyId), "gone");
}

TEST_F(S3Client, the_key_value_api_gets_basic_credentials_and_its_errors_are_quoted) {
  api = Remote::Api::kKeyValue;
  play({{503}, {404, R"({"error": "NoSuchKey", "message": "no such key"})"}}, [](Client& client) {
    EXPECT_EQ(client.send({"GET", "n", "k"}).status().message(),
              "http://10.0.0.1 answers 404 Not Found: no such key");
  });
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_EQ(requests[1].target, "/v1/kv/n/k");
  EXPECT_EQ(requests[1].headers.get("Authorization"), "Basic a2V5OnNlY3JldA==");
}

// Checks an object "abc" whose first download returned "abX".
Code judge_damaged(Client& client, const std::string& etag, Attributes attributes,
                   std::vector<std::string>& notes) {
  const Download content{{3, etag, 0, 0, std::move(attributes)}, body_of("abX")};
  const Report report = [&](const std::string& line) { notes.push_back(line); };
  EtagCheck check(client, {"b", "k"}, content, report);
  const std::string bytes = read_all(check.body()).value();
  return check.judge(hex(md5(bytes)) + etag.substr(32)).code();
}

TEST_F(S3Client, damaged_bytes_are_found_by_the_etag_unless_it_is_of_sse_kms) {
  play({{500}}, [](Client& client) {
    std::vector<std::string> notes;
    const std::string etag = hex(md5("abc"));
    EXPECT_EQ(judge_damaged(client, etag, {}, notes), Code::kCorrupt);
    EXPECT_EQ(judge_damaged(client, etag, {{kEncryption, "AES256"}}, notes), Code::kCorrupt);
    EXPECT_EQ(judge_damaged(client, etag, {{kEncryption, "aws:kms"}}, notes), Code::kOk);
  });
}

TEST_F(S3Client, a_multipart_object_with_another_etag_is_read_again) {
  const std::string etag = hex(md5("parts")) + "-1";
  play({{200, "abc", {{"ETag", etag}}}, {200}, {200, "abX", {{"ETag", etag}}}},
       [&](Client& client) {
         std::vector<std::string> notes;
         EXPECT_EQ(judge_damaged(client, etag, {}, notes), Code::kCorrupt);
         EXPECT_TRUE(notes.empty());
         EXPECT_EQ(judge_damaged(client, etag, {}, notes), Code::kOk);
         EXPECT_EQ(notes.size(), 1u);
       });
}

TEST_F(S3Client, lists_what_only_minio_has) {
  const http::Headers minio{{"Server", "MinIO"}};
  play({{200},
        {200, "", minio},
        {200, R"(["staff"])", minio},
        {200, R"({"readonly":{},"auditors":{}})", minio},
        {200, R"({"quota":0,"size":0})", minio},
        {200, R"({"quota":0,"size":1000})", minio},
        {403, "", minio}},
       [](Client& client) {
         ASSERT_TRUE(client.send({}).ok());
         const size_t usual = list_not_copied(client, {"a"}, false).size();
         ASSERT_TRUE(client.send({}).ok());
         const auto found = list_not_copied(client, {"a", "b"}, false);
         ASSERT_EQ(found.size(), usual + 3);
         EXPECT_TRUE(found[0].starts_with("users"));
         EXPECT_EQ(found[usual], "the groups staff");
         EXPECT_EQ(found[usual + 1], "the policies auditors");
         EXPECT_TRUE(found[usual + 2].starts_with("the quota of \"b\", 1000 bytes"));
         EXPECT_NE(list_not_copied(client, {}, false).back().find("administrator"),
                   std::string::npos);
       });
  EXPECT_EQ(requests.at(5).target, "/minio/admin/v3/get-bucket-quota?bucket=b");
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
