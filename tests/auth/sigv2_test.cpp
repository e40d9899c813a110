// auth: URLs and headers of Signature Version 2, as the documentation and as botocore make them.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "auth/sigv4.h"
#include "base/hash/digest.h"

namespace drumlin::auth {
namespace {

const Credentials kSigner{"DRUMLINEXAMPLEKEY", "drumlin/example+secret/of/no/use/anywhere"};
// Made by botocore for an hour: all expire at this second.
constexpr int64_t kExpires = 1797771600;
const std::string kEnd = "&Expires=1797771600";
const std::string kKey = "AWSAccessKeyId=DRUMLINEXAMPLEKEY&Signature=";

WallTime at(int64_t seconds) {
  return WallTime(std::chrono::seconds(seconds));
}

std::string judge(std::string_view method, std::string_view target,
                  const std::vector<HeaderView>& headers = {}, WallTime now = at(kExpires),
                  const Credentials& known = kSigner) {
  const Verifier verifier{"us-east-1", single_key(known)};
  const VerifyResult result = verifier.verify({method, target, headers}, now);
  const auto* verified = std::get_if<Verified>(&result);
  if (verified == nullptr) return std::get<AuthError>(result).message;
  EXPECT_TRUE(verified->presigned);
  EXPECT_EQ(verified->access_key, known.access_key);
  return "good";
}

const std::string kMismatch = signature_mismatch().message;

// https://docs.aws.amazon.com/AmazonS3/latest/API/RESTAuthentication.html
TEST(SigV2, TheExampleOfTheDocumentation) {
  const Credentials example{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  EXPECT_EQ(judge("GET",
                  "/johnsmith/photos/puppy.jpg?AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&"
                  "Signature=NpgCjnDzrM%2BWFzoENXmpNDUsSn8%3D&Expires=1175139620",
                  {}, at(1175139620), example),
            "good");
}

TEST(SigV2, WhatBotocorePresigns) {
  EXPECT_EQ(judge("GET", "/photos/a%20b/%C3%BC%2Bc%26d.jpg?" + kKey +
                             "0OHuipCwuOhPvQfBx5gVqwKvkWw%3D" + kEnd),
            "good");
  EXPECT_EQ(judge("HEAD", "/photos/a?" + kKey + "mSe6NHQ2opxuxCFjrJTwMUoJ6gI%3D" + kEnd), "good");
  EXPECT_EQ(judge("DELETE", "/photos/a?" + kKey + "5qxZKRvwx4QQpdNJgQTDQGXs2sE%3D" + kEnd), "good");
  EXPECT_EQ(judge("GET",
                  "/photos/a?response-content-disposition=attachment%3B%20filename%3D%22a%26b%3Dc."
                  "jpg%22&versionId=null&" +
                      kKey + "LaCGWQvvHo6e9owBEjQAmHLCFvw%3D" + kEnd),
            "good");
  EXPECT_EQ(judge("PUT", "/photos/a?uploadId=u%2B%2F%3D1&partNumber=2&" + kKey +
                             "89%2By51tL42L%2Fi2aspC7PNiIWj8E%3D" + kEnd),
            "good");
  EXPECT_EQ(judge("POST", "/photos/a?uploads&" + kKey + "KzTmb4gENaEE2roHAO%2F1bcLXGDc%3D" + kEnd),
            "good");
  EXPECT_EQ(judge("GET", "/photos?list-type=2&prefix=a%2F&encoding-type=url&" + kKey +
                             "pSwy%2FP%2BlC5Qi5lS1qRDl%2FZLD4aw%3D" + kEnd),
            "good");
  EXPECT_EQ(judge("HEAD", "/photos?" + kKey + "sMjiosj0S9G%2B8nxU%2Fp%2B%2B222z3xY%3D" + kEnd),
            "good");
  EXPECT_EQ(judge("GET", "/?" + kKey + "J14aLflht%2FrXAlAfLJHFzkeTC0w%3D" + kEnd), "good");
}

// Headers that it has moved into the query count, sent again or not.
TEST(SigV2, HeadersInTheQuery) {
  const std::string target = "/photos/a?" + kKey +
                             "1WURPwFxLCs8hZazjU9w0u9HcMk%3D&content-type=text%2Fplain&content-md5="
                             "XUFAKrxLKna5cZ2REBfFkg%3D%3D&x-amz-meta-who=me&x-amz-acl=private" +
                             kEnd;
  EXPECT_EQ(judge("PUT", target), "good");
  EXPECT_EQ(judge("PUT", target, {{"Content-Type", "text/plain"}}), "good");
  EXPECT_EQ(judge("PUT", target, {{"Content-Type", "text/html"}}), kMismatch);
  EXPECT_EQ(judge("PUT", target, {{"x-amz-storage-class", "STANDARD"}}), kMismatch);
  EXPECT_EQ(judge("PUT", target, {{"x-amz-meta-who", "you"}}), kMismatch);
  EXPECT_EQ(judge("PUT", target + "&x-amz-copy-source=b%2Fk"), kMismatch);
  EXPECT_EQ(judge("PUT", target + "&x-amz-meta-b=1%0Ax-amz-meta-c:2"), kMismatch);
}

TEST(SigV2, WhatIsSignedCannotBeChanged) {
  const std::string signature = kKey + "0OHuipCwuOhPvQfBx5gVqwKvkWw%3D" + kEnd;
  const std::string key = "/photos/a%20b/%C3%BC%2Bc%26d.jpg?";
  EXPECT_EQ(judge("GET", "/photos/a b/\xC3\xBC+c&d.jpg?" + signature), "good") << "by a proxy";
  EXPECT_EQ(judge("GET", key + signature + "&x-id=GetObject"), "good") << "means nothing";
  EXPECT_EQ(judge("PUT", key + signature), kMismatch);
  EXPECT_EQ(judge("GET", "/photos/a%2520b/%C3%BC%2Bc%26d.jpg?" + signature), kMismatch);
  for (const char* added : {"acl", "tagging", "uploadId=1", "versionId=null", "retention",
                            "response-content-type=text%2Fhtml", "partNumber=1", "attributes"}) {
    EXPECT_EQ(judge("GET", key + signature + "&" + added), kMismatch) << added;
  }
  EXPECT_EQ(judge("GET", key + kKey + "0OHuipCwuOhPvQfBx5gVqwKvkWw%3D&Expires=1797771601"),
            kMismatch);
}

TEST(SigV2, ErrorsHaveAmazonsMessages) {
  const std::string good = "/photos/a?" + kKey + "mSe6NHQ2opxuxCFjrJTwMUoJ6gI%3D";
  const std::string incomplete =
      "Query-string authentication requires the Signature, Expires and AWSAccessKeyId parameters";
  EXPECT_EQ(judge("HEAD", good), incomplete);
  EXPECT_EQ(judge("HEAD", good + kEnd + kEnd), incomplete);
  EXPECT_EQ(judge("HEAD", "/photos/a?AWSAccessKeyId=DRUMLINEXAMPLEKEY" + kEnd), incomplete);
  EXPECT_EQ(judge("HEAD", "/photos/a?Signature=c2ln" + kEnd), incomplete);
  EXPECT_EQ(judge("HEAD", good + "&Expires=tomorrow"),
            "Invalid date (should be seconds since epoch): tomorrow");
  EXPECT_EQ(judge("HEAD", good + "&Expires=99999999999"),
            "Invalid date (should be seconds since epoch): 99999999999");
  EXPECT_EQ(judge("HEAD", good + kEnd, {}, at(kExpires + 1)), "Request has expired");
  EXPECT_EQ(judge("HEAD", good + kEnd, {}, at(kExpires), {"OTHER", "secret"}),
            unknown_access_key().message);
  EXPECT_EQ(judge("HEAD", good + kEnd, {{"x-amz-content-sha256", kStreamingSignedText}}),
            "Signed chunks need a request that is signed with AWS4-HMAC-SHA256.");
  EXPECT_NE(judge("HEAD", good + kEnd, {{"Authorization", "AWS a:b"}}), "good");
}

// `time`: of the header that dates the request, which the HTTP room parses.
std::string judge_header(const std::vector<HeaderView>& headers,
                         std::optional<WallTime> time = at(kExpires)) {
  const Verifier verifier{"us-east-1", single_key(kSigner), true, HeaderV2::kAccepted};
  const VerifyResult result = verifier.verify({"GET", "/photos/a", headers, time}, at(kExpires));
  const auto* const error = std::get_if<AuthError>(&result);
  return error == nullptr ? "good" : error->message;
}

std::string header_over(const std::string& text) {
  return "AWS DRUMLINEXAMPLEKEY:" + base64_encode(hmac_sha1(kSigner.secret_key, text));
}

TEST(SigV2, AHeaderIsDatedByDateOrAmzDate) {
  const std::string date = "Sun, 20 Dec 2026 13:00:00 GMT";
  const std::string by_date = header_over("GET\n\n\n" + date + "\n/photos/a");
  EXPECT_EQ(judge_header({{"Authorization", by_date}, {"Date", date}}), "good");
  EXPECT_EQ(judge_header({{"Authorization", by_date}, {"Date", date}, {"x-amz-date", date}}),
            kMismatch);
  for (const std::string line : {"", "earlier"}) {
    const std::string by_amz =
        header_over("GET\n\n\n" + line + "\nx-amz-date:" + date + "\n/photos/a");
    EXPECT_EQ(judge_header({{"Authorization", by_amz}, {"Date", "earlier"}, {"x-amz-date", date}}),
              "good");
  }
  const std::string undated = header_over("GET\n\n\n\n/photos/a");
  EXPECT_EQ(judge_header({{"Authorization", undated}, {"Date", date}}), kMismatch);
  EXPECT_EQ(judge_header({{"Authorization", undated}}, std::nullopt),
            "AWS authentication requires a valid Date or x-amz-date header");
}

TEST(SigV2, AHeaderNeedsKeyAndSignature) {
  for (const char* const header : {"AWS key", "AWS key:", "AWS :c2ln"})
    EXPECT_NE(judge_header({{"Authorization", header}}).find("malformed"), std::string::npos);
}

TEST(SigV2, IsTurnedOff) {
  const Verifier verifier{"us-east-1", single_key(kSigner), false};
  const std::string target = "/photos/a?" + kKey + "mSe6NHQ2opxuxCFjrJTwMUoJ6gI%3D" + kEnd;
  const VerifyResult result = verifier.verify({"HEAD", target, {}}, at(kExpires));
  ASSERT_TRUE(std::holds_alternative<AuthError>(result));
  EXPECT_EQ(std::get<AuthError>(result).failure, AuthFailure::kUnsupported);
}

}  // namespace
}  // namespace drumlin::auth
