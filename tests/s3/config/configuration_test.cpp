// What is answered about things that nobody has configured.
#include "tests/s3/harness.h"

namespace drumlin::s3::test {
namespace {

class ConfigurationTest : public S3Test {
 public:
  ConfigurationTest() {
    call("PUT", "/bucket");
    call("PUT", "/bucket/key", "x");
  }
  std::string get(const std::string& target) { return brief(call("GET", target)); }
};

TEST_F(ConfigurationTest, WhatABucketHasNot) {
  const std::pair<const char*, const char*> missing[] = {
      {"policy", "NoSuchBucketPolicy"},
      {"policyStatus", "NoSuchBucketPolicy"},
      {"cors", "NoSuchCORSConfiguration"},
      {"tagging", "NoSuchTagSet"},
      {"lifecycle", "NoSuchLifecycleConfiguration"},
      {"website", "NoSuchWebsiteConfiguration"},
      {"encryption", "ServerSideEncryptionConfigurationNotFoundError"},
      {"replication", "ReplicationConfigurationNotFoundError"},
      {"object-lock", "ObjectLockConfigurationNotFoundError"},
      {"publicAccessBlock", "NoSuchPublicAccessBlockConfiguration"},
      {"ownershipControls", "OwnershipControlsNotFoundError"},
  };
  for (const auto& [name, code] : missing) {
    EXPECT_EQ(get(std::string("/bucket?") + name), std::string("404 ") + code);
    EXPECT_EQ(get(std::string("/nothing?") + name), "404 NoSuchBucket") << name;
  }
  EXPECT_EQ(element(call("GET", "/bucket?policy").body, "Message"),
            "The bucket policy does not exist");
}

TEST_F(ConfigurationTest, WhatIsEmptyOrAsItIsForAll) {
  for (const char* name : {"versioning", "logging", "notification", "accelerate", "requestPayment",
                           "inventory", "analytics", "metrics", "intelligent-tiering", "acl"}) {
    EXPECT_EQ(get(std::string("/bucket?") + name), "200") << name;
  }
  EXPECT_NE(call("GET", "/bucket?versioning")
                .body.find("<VersioningConfiguration "
                           "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"/>"),
            std::string::npos);
  EXPECT_EQ(element(call("GET", "/bucket?requestPayment").body, "Payer"), "BucketOwner");
  EXPECT_EQ(get("/bucket?inventory&id=daily"), "404 NoSuchConfiguration");
}

TEST_F(ConfigurationTest, EndingNotificationsThatNobodyGets) {
  const auto put = [&](const std::string& inner) {
    return brief(call("PUT", "/bucket?notification",
                      "<NotificationConfiguration>" + inner + "</NotificationConfiguration>"));
  };
  EXPECT_EQ(put(""), "200");
  EXPECT_EQ(put("<EventBridgeConfiguration/>"), "501 NotImplemented");
  EXPECT_EQ(brief(call("PUT", "/bucket?notification", "x")), "400 MalformedXML");
}

TEST_F(ConfigurationTest, AListMustBeNamed) {
  EXPECT_EQ(brief(call("PUT", "/bucket?acl")), "400 MissingSecurityHeader");
  EXPECT_EQ(brief(call("PUT", "/bucket/key?acl")), "400 MissingSecurityHeader");
  EXPECT_EQ(brief(call("PUT", "/bucket?acl", "<a/>")), "400 MalformedACLError");
}

TEST_F(ConfigurationTest, ALifecycleRuleSaysForWhichObjects) {
  const auto put = [&](const std::string& which) {
    return brief(call("PUT", "/bucket?lifecycle",
                      "<LifecycleConfiguration><Rule><Status>Enabled</Status>" + which +
                          "<Expiration><Days>1</Days></Expiration></Rule>"
                          "</LifecycleConfiguration>"));
  };
  EXPECT_EQ(put(""), "400 MalformedXML");
  EXPECT_EQ(put("<Prefix/><Filter/>"), "400 MalformedXML");
  EXPECT_EQ(put("<Filter/>"), "200");
  EXPECT_EQ(put("<Prefix/>"), "200");
}

TEST_F(ConfigurationTest, ABucketIsCreatedWithItsTags) {
  const auto create = [&](const std::string& name, const std::string& inner) {
    return brief(call("PUT", "/" + name,
                      "<CreateBucketConfiguration>" + inner + "</CreateBucketConfiguration>"));
  };
  const auto tag = [](const std::string& key) {
    return "<Tag><Key>" + key + "</Key><Value>v</Value></Tag>";
  };
  const std::string here = "<LocationConstraint>us-east-1</LocationConstraint>";
  EXPECT_EQ(create("tagged", here + "<Tags>" + tag("a") + tag("b") + "</Tags>"), "200");
  EXPECT_EQ(element(call("GET", "/tagged?tagging").body, "TagSet"), tag("a") + tag("b"));
  EXPECT_EQ(create("wrong", "<Tags>" + tag("a") + tag("a") + "</Tags>"), "400 InvalidTag");
  EXPECT_EQ(create("wrong", "<LocationConstraint>EU</LocationConstraint>"),
            "400 InvalidLocationConstraint");
  EXPECT_EQ(brief(call("HEAD", "/wrong")), "404");
}

TEST_F(ConfigurationTest, WhoPays) {
  const auto put = [&](const std::string& payer) {
    return brief(call(
        "PUT", "/bucket?requestPayment",
        "<RequestPaymentConfiguration><Payer>" + payer + "</Payer></RequestPaymentConfiguration>"));
  };
  for (const char* payer : {"Requester", "BucketOwner"}) {
    EXPECT_EQ(put(payer), "200");
    EXPECT_EQ(element(call("GET", "/bucket?requestPayment").body, "Payer"), payer);
  }
  EXPECT_EQ(put("Somebody"), "400 MalformedXML");
  EXPECT_EQ(brief(call("GET", "/bucket/key", "", {{"x-amz-request-payer", "requester"}})), "200");
}

TEST_F(ConfigurationTest, EverythingIsTheOwners) {
  for (const char* target : {"/bucket?acl", "/bucket/key?acl"}) {
    const std::string xml = call("GET", target).body;
    EXPECT_EQ(element(xml, "Permission"), "FULL_CONTROL");
    EXPECT_EQ(elements(xml, "ID").size(), 2u);
    EXPECT_NE(xml.find("xsi:type=\"CanonicalUser\""), std::string::npos);
  }
}

TEST_F(ConfigurationTest, OfObjects) {
  EXPECT_EQ(get("/bucket/key?retention"), "400 InvalidRequest");
  EXPECT_EQ(get("/bucket/key?legal-hold"), "400 InvalidRequest");
  EXPECT_EQ(get("/bucket/none?acl"), "404 NoSuchKey");
  EXPECT_EQ(get("/nothing/key?acl"), "404 NoSuchBucket");
}

TEST_F(ConfigurationTest, RemovingWhatIsNotSet) {
  for (const char* name : {"policy", "cors", "tagging", "lifecycle", "website", "encryption",
                           "replication", "publicAccessBlock"}) {
    EXPECT_EQ(brief(call("DELETE", std::string("/bucket?") + name)), "204") << name;
  }
  EXPECT_EQ(brief(call("DELETE", "/nothing?policy")), "404 NoSuchBucket");
  EXPECT_EQ(brief(call("DELETE", "/bucket?versioning")), "501 NotImplemented");
}

TEST_F(ConfigurationTest, ACreationThatFailsAtItsSettingsIsNotCalledUndone) {
  store.partitions_fail = {Code::kUnavailable, "shard 0 has no leader"};
  EXPECT_EQ(brief(call("PUT", "/locked", "", {{"x-amz-bucket-object-lock-enabled", "true"}})),
            "500 InternalError");
  EXPECT_EQ(brief(call("HEAD", "/locked")), "200");
}

// Otherwise a node that has cached the bucket could still obey the removed policy.
TEST_F(ConfigurationTest, ARepeatedRemovalSucceedsOnlyWhenAllPartitionsKnow) {
  store.partitions_fail = {Code::kOutcomeUnknown, "a partition has no leader"};
  EXPECT_EQ(brief(call("DELETE", "/bucket?policy")), "500 InternalError");
  EXPECT_EQ(brief(call("DELETE", "/bucket?policy")), "500 InternalError");
  store.partitions_fail = {};
  EXPECT_EQ(brief(call("DELETE", "/bucket?policy")), "204");
}

}  // namespace
}  // namespace drumlin::s3::test
