// How requests may be signed, through the handler: Version 2 in URLs, the target as a proxy writes
// it, and what a refusal tells. The forms themselves: tests/auth.
#include <gtest/gtest.h>

#include "http/date.h"
#include "s3/routes.h"
#include "tests/s3/harness.h"

namespace drumlin::s3::test {
namespace {

struct SigningTest : S3Test {
  SigningTest() { call("PUT", "/bucket"); }

  // `text`: what Version 2 signs, the expiry left out as "*".
  std::string presign_v2(const std::string& path, const std::string& query, std::string text) {
    const std::string expires = std::to_string(
        std::chrono::floor<std::chrono::seconds>(now().time_since_epoch()).count() + 60);
    text.replace(text.find('*'), 1, expires);
    return path + "?" + query + (query.empty() ? "" : "&") + "AWSAccessKeyId=" + kKeys.access_key +
           "&Expires=" + expires +
           "&Signature=" + percent_encode(base64_encode(hmac_sha1(kKeys.secret_key, text)), false);
  }
  Answer ask(std::string method, std::string target, std::string_view body = {},
             http::Headers headers = {}) {
    http::RequestHead head;
    head.method = std::move(method);
    head.target = std::move(target);
    head.headers = std::move(headers);
    head.headers.set("Host", "drumlin.test");
    return send(head, body);
  }
};

TEST_F(SigningTest, Version2OfAUrl) {
  const std::string put = presign_v2("/bucket/key", "content-type=text%2Fplain&x-amz-meta-who=me",
                                     "PUT\n\ntext/plain\n*\nx-amz-meta-who:me\n/bucket/key");
  EXPECT_EQ(brief(ask("PUT", put, "hello")), "200");
  const Answer got = ask("GET", presign_v2("/bucket/key", "response-expires=never",
                                           "GET\n\n\n*\n/bucket/key?response-expires=never"));
  EXPECT_EQ(got.body, "hello");
  EXPECT_EQ(got.head.headers.get("Content-Type"), "text/plain");
  EXPECT_EQ(got.head.headers.get("x-amz-meta-who"), "me");
  EXPECT_EQ(got.head.headers.get("Expires"), "never");
  EXPECT_EQ(brief(ask("PUT", put, "hello", {{"Content-Type", "text/html"}})),
            "403 SignatureDoesNotMatch");
  // The MD5 that was signed is held to.
  EXPECT_EQ(brief(ask("PUT",
                      presign_v2("/bucket/key", "content-md5=XUFAKrxLKna5cZ2REBfFkg%3D%3D",
                                 "PUT\nXUFAKrxLKna5cZ2REBfFkg==\n\n*\n/bucket/key"),
                      "other")),
            "400 BadDigest");
  const std::string remove = presign_v2("/bucket/key", "", "DELETE\n\n\n*\n/bucket/key");
  EXPECT_EQ(brief(ask("DELETE", remove + "&acl")), "403 SignatureDoesNotMatch");
  EXPECT_EQ(brief(ask("DELETE", remove)), "204");
  EXPECT_EQ(brief(ask("DELETE", "/bucket/key?AWSAccessKeyId=AKIDEXAMPLE&Signature=c2ln")),
            "403 AccessDenied");
  EXPECT_EQ(brief(ask("DELETE", "/bucket/key?AWSAccessKeyId=A&Signature=c2ln&Expires=1")),
            "403 AccessDenied");
  EXPECT_EQ(brief(ask("GET", "/bucket/key", "", {{"Authorization", "AWS AKIDEXAMPLE:c2ln"}})),
            "400 InvalidRequest");
}

TEST_F(SigningTest, NoOperationCanBeAddedToAUrlOfVersion2) {
  const std::string list = presign_v2("/bucket", "", "GET\n\n\n*\n/bucket");
  EXPECT_EQ(brief(ask("GET", list + "&list-type=2")), "200");
  EXPECT_EQ(brief(ask("GET", list + "&metadata=true")), "403 SignatureDoesNotMatch");
  for (const Route& route : routes()) {
    for (const std::string_view name : {route.subresource, route.parameter}) {
      if (name.empty() || name == "list-type") continue;
      EXPECT_EQ(brief(ask("GET", list + "&" + std::string(name) + "=1")),
                "403 SignatureDoesNotMatch")
          << name;
    }
  }
}

TEST_F(SigningTest, TargetsThatAProxyRewrites) {
  http::RequestHead head;
  head.method = "PUT";
  head.target = "/bucket/a%28b%29%3B%20c%2Bd";
  sign(head, auth::kUnsignedPayloadText);
  head.target = "http://drumlin.test/bucket/a(b);%20c+d";
  EXPECT_EQ(brief(send(head, "hello")), "200");
  EXPECT_EQ(call("GET", "/bucket/a%28b%29%3b%20c%2bd").body, "hello");
}

// A signature covers names and values, not their order on the wire.
TEST_F(SigningTest, TheOrderOfParametersDoesNotMatter) {
  call("PUT", "/bucket/a");
  http::RequestHead head;
  head.target = "/bucket?prefix=a&prefix=b";
  sign(head, auth::kUnsignedPayloadText);
  const std::string listed = element(send(head, "").body, "Prefix");
  head.target = "/bucket?prefix=b&prefix=a";
  EXPECT_EQ(element(send(head, "").body, "Prefix"), listed);
}

TEST_F(SigningTest, RefusalsNameTheRegion) {
  const auto region_of = [](const Answer& answer) {
    return brief(answer) + " " + std::string(answer.head.headers.get("x-amz-bucket-region"));
  };
  EXPECT_EQ(region_of(ask("HEAD", "/bucket")), "403 us-east-1");
  EXPECT_EQ(region_of(ask("GET", "/bucket/key")), "403 AccessDenied us-east-1");
  EXPECT_EQ(region_of(ask("GET", "/")), "403 AccessDenied ");
  region = "eu-west-1";
  EXPECT_EQ(region_of(call("HEAD", "/bucket")), "400 us-east-1");
  EXPECT_EQ(region_of(call("GET", "/bucket")), "400 AuthorizationHeaderMalformed us-east-1");
}

TEST_F(SigningTest, DatedByTheDateHeader) {
  const std::string date = http::format_date(now());
  http::RequestHead head;
  head.target = "/bucket";
  sign(head, auth::kUnsignedPayloadText);
  const auth::SigningContext context =
      auth::sign({"GET", "/", {}}, keys, region, now(), auth::kUnsignedPayloadText).context;
  const std::string canonical = "GET\n/bucket\n\ndate:" + date +
                                "\nhost:drumlin.test\nx-amz-content-sha256:UNSIGNED-PAYLOAD\n" +
                                "\ndate;host;x-amz-content-sha256\nUNSIGNED-PAYLOAD";
  const std::string text = "AWS4-HMAC-SHA256\n" + context.amz_date + "\n" + context.scope + "\n" +
                           hex(sha256(canonical));
  head.headers.remove("x-amz-date");
  head.headers.set("Date", date);
  head.headers.set("Authorization", "AWS4-HMAC-SHA256 Credential=" + keys.access_key + "/" +
                                        context.scope +
                                        ",SignedHeaders=date;host;x-amz-content-sha256,Signature=" +
                                        hex(hmac_sha256(context.key, text)));
  EXPECT_EQ(brief(send(head, "")), "200");
}

}  // namespace
}  // namespace drumlin::s3::test
