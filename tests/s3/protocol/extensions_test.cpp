// What MinIO's clients add to requests, and headers that mean nothing for their operation.
#include "tests/s3/harness.h"

namespace drumlin::s3::test {
namespace {

struct ExtensionsTest : S3Test {
  ExtensionsTest() {
    call("PUT", "/bucket");
    call("PUT", "/bucket/k", "body",
         {{"x-amz-meta-camera-model", "<1>"}, {"x-amz-tagging", "a=b"}});
  }
  static void expect_refused(const Answer& answer, std::string_view status,
                             const std::string& name) {
    EXPECT_EQ(brief(answer), status) << name;
    EXPECT_NE(element(answer.body, "Message").find(name + " is MinIO's extension"),
              std::string::npos)
        << answer.body;
  }
};

TEST_F(ExtensionsTest, HeadersThatWouldBeDroppedAreRefused) {
  for (const auto& [method, target, name] : std::vector<std::array<std::string, 3>>{
           {"POST", "/bucket/new?uploads", "x-amz-meta-snowball-auto-extract"},
           {"PUT", "/bucket/new", "X-Minio-Source-Mtime"},
           {"PUT", "/bucket/new", "x-minio-something-new"},
           {"GET", "/bucket/k", "x-minio-extract"},
           {"GET", "/bucket?list-type=2", "x-minio-extract"},
           {"DELETE", "/bucket/k", "x-minio-force-delete"}}) {
    expect_refused(call(method, target, "", {{name, "true"}}), "501 NotImplemented", name);
  }
  EXPECT_EQ(store.peek("bucket", "new"), nullptr);
  EXPECT_NE(store.peek("bucket", "k"), nullptr);
}

TEST_F(ExtensionsTest, HarmlessHeadersChangeNothing) {
  EXPECT_EQ(brief(call("PUT", "/bucket/tar", "", {{"x-amz-meta-snowball-auto-extract", "false"}})),
            "200");
  EXPECT_EQ(brief(call("GET", "/bucket/k", "", {{"X-Minio-Source-Proxy-Request", "true"}})), "200");
  EXPECT_EQ(brief(call("PUT", "/other", "", {{"x-minio-force-create", "true"}})), "200");
  EXPECT_EQ(brief(call("DELETE", "/other", "", {{"x-minio-force-delete", "true"}})), "204");
  EXPECT_EQ(brief(call("DELETE", "/bucket", "", {{"x-minio-force-delete", "true"}})),
            "409 BucketNotEmpty");
}

TEST_F(ExtensionsTest, ParametersDoNotLeadToAnotherOperation) {
  for (const auto& [target, name] :
       std::vector<std::array<std::string, 2>>{{"/bucket?replication-check", "replication-check"},
                                               {"/bucket?qos-metrics", "qos-metrics"},
                                               {"/bucket/k?lambdaArn=arn", "lambdaArn"}}) {
    expect_refused(call("GET", target), "501 NotImplemented", name);
  }
  EXPECT_EQ(brief(call("GET", "/bucket?list-type=2&unsorted=true")), "200");
}

TEST_F(ExtensionsTest, ElementsAreNamed) {
  const auto put_rule = [&](const std::string& action) {
    return call("PUT", "/bucket?lifecycle",
                "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>" + action +
                    "</Rule></LifecycleConfiguration>");
  };
  const auto put_versioning = [&](const std::string& more) {
    return call(
        "PUT", "/bucket?versioning",
        "<VersioningConfiguration><Status>Enabled</Status>" + more + "</VersioningConfiguration>");
  };
  constexpr std::string_view kMalformed = "400 MalformedXML";
  expect_refused(put_rule("<Expiration><Days>1</Days><ExpiredObjectAllVersions>true"
                          "</ExpiredObjectAllVersions></Expiration>"),
                 kMalformed, "ExpiredObjectAllVersions");
  expect_refused(put_rule("<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>"), kMalformed,
                 "DelMarkerExpiration");
  expect_refused(put_versioning("<ExcludeFolders>true</ExcludeFolders>"), kMalformed,
                 "ExcludeFolders");
  expect_refused(put_versioning("<ExcludedPrefixes><Prefix>a</Prefix></ExcludedPrefixes>"),
                 kMalformed, "ExcludedPrefixes");
  EXPECT_EQ(brief(put_versioning("<MFADelete>Enabled</MFADelete>")), "501 NotImplemented");
  EXPECT_EQ(brief(put_versioning("<MFADelete>Disabled</MFADelete>"
                                 "<ExcludeFolders>false</ExcludeFolders>")),
            "200");
}

TEST_F(ExtensionsTest, MetadataAndTagsComeIfTheyAreAskedFor) {
  const Answer plain = call("GET", "/bucket?list-type=2");
  EXPECT_EQ(element(plain.body, "UserMetadata") + element(plain.body, "UserTags"), "(none)(none)");
  const Answer listed = call("GET", "/bucket?list-type=2&metadata=true");
  EXPECT_EQ(element(element(listed.body, "UserMetadata"), "X-Amz-Meta-Camera-Model"), "&lt;1&gt;");
  EXPECT_EQ(element(listed.body, "UserTags"), "a=b");
  EXPECT_FALSE(call("GET", "/bucket/k").head.headers.has("x-amz-tagging"));
  const Answer got = call("GET", "/bucket/k", "", {{"X-Amz-Tagging-Directive", "ACCESS"}});
  EXPECT_EQ(got.body, "body");
  EXPECT_EQ(got.head.headers.get("x-amz-tagging"), "a=b");
}

TEST_F(ExtensionsTest, RequestsThatStoreNothingIgnoreHeadersOfWrites) {
  const http::Headers headers = {
      {"x-amz-tagging-directive", "anything"},  {"x-amz-tagging", "c=d"},
      {"x-amz-grant-read", "id=nobody"},        {"x-amz-object-lock-mode", "COMPLIANCE"},
      {"x-amz-checksum-type", "COMPOSITE"},     {"x-amz-copy-source", "/other/k"},
      {"x-amz-website-redirect-location", "/x"}};
  EXPECT_EQ(call("GET", "/bucket/k", "", headers).body, "body");
  EXPECT_EQ(brief(call("HEAD", "/bucket/k", "", headers)), "200");
  EXPECT_EQ(brief(call("GET", "/bucket", "", headers)), "200");
  EXPECT_EQ(brief(call("GET", "/bucket", "", {{"x-amz-server-side-encryption", "AES256"}})), "200");
  EXPECT_EQ(brief(call("PUT", "/bucket/k?tagging", "", headers)), "501 NotImplemented")
      << "a write would not do what they say";
  EXPECT_EQ(brief(call("DELETE", "/bucket/k", "", headers)), "204");
}

TEST_F(ExtensionsTest, APartCannotChooseItsEncryption) {
  for (const char* name :
       {"x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id"}) {
    http::Headers headers = {{name, "aws:kms"}};
    const std::string part = "/bucket/k?partNumber=1&uploadId=1";
    EXPECT_EQ(brief(call("PUT", part, "", headers)), "400 InvalidArgument");
    headers.set("x-amz-copy-source", "/bucket/k");
    EXPECT_EQ(brief(call("PUT", part, "", headers)), "400 InvalidArgument");
  }
}

}  // namespace
}  // namespace drumlin::s3::test
