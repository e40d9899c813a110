// Schedules of requests: they pass, their requests succeed, and the races that they have found stay
// fixed.
#include <gtest/gtest.h>

#include <map>
#include <regex>
#include <set>
#include <stdexcept>

#include "sim/rigs/requests/message.h"
#include "sim/rigs/requests/rig.h"

namespace drumlin::sim {
namespace {

// The events. The schedule must pass.
std::vector<std::string> events_of(const Schedule& schedule) {
  std::vector<std::string> out;
  uint64_t checks = 0;
  const auto failure = kRequestsRig.play(
      schedule, checks, {{}, [&](std::string_view line) { out.emplace_back(line); }});
  EXPECT_FALSE(failure) << failure->what << '\n' << ::testing::PrintToString(schedule);
  return out;
}

// Those of the requests that contain `text`, in ascending order.
std::multiset<int> statuses_of(const Schedule& schedule, const std::string& text) {
  std::multiset<int> out;
  for (const std::string& event : events_of(schedule)) {
    const size_t at = event.find(" ms: " + text);
    if (at != std::string::npos) out.insert(std::stoi(event.substr(event.find(": ", at + 5) + 2)));
  }
  return out;
}

// A request that is always refused, perhaps for a typing error, would be compared for nothing.
TEST(RequestsRig, SchedulesHoldAndEveryKindOfRequestSucceeds) {
  const std::regex answered(R"(^\d+ ms: ([A-Z]+ [^&:=]*)[^ ]*: (\d)\d\d)");
  std::map<std::string, bool> succeeded;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    for (const std::string& event : events_of(kRequestsRig.draw(Rng(seed)))) {
      std::smatch found;
      if (event.find(" ms: step") == std::string::npos &&
          std::regex_search(event, found, answered, std::regex_constants::match_continuous))
        succeeded[found[1]] |= found[2] == "2";
    }
  }
  EXPECT_GT(succeeded.size(), 70U);
  for (const auto& [request, ever] : succeeded)
    EXPECT_TRUE(ever) << request;
}

TEST(RequestsRig, ASchedulePlaysTheSameEveryTime) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const Schedule schedule = kRequestsRig.draw(Rng(seed));
    EXPECT_EQ(events_of(schedule), events_of(schedule));
  }
}

TEST(RequestsRig, InvalidCommandsAreRejected) {
  uint64_t checks = 0;
  EXPECT_THROW(kRequestsRig.play({"ask 1 GET /"}, checks, {}), std::invalid_argument);
  for (const char* line : {"", "sing 1", "ask 3 GET /", "ask 1 GET", "ask 1 GET / header",
                           "begin 1 lose entry 0 GET /", "leader 2 1", "end 1"}) {
    EXPECT_THROW(kRequestsRig.play({"requests 2 1", line}, checks, {}), std::invalid_argument)
        << line;
  }
}

TEST(RequestsRig, OnlyDatesAndGeneratedIdsAreLeftOutOfAnAnswer) {
  std::vector<std::string> versions;
  const requests::Answer xml{
      200,
      {},
      "<A><VersionId>7</VersionId><VersionId>null</VersionId><T>2026-01-01T00:00:00Z</"
      "T><U>2101-01-01T00:00:00Z</U></A>"};
  EXPECT_EQ(xml.essence(&versions),
            "200 "
            "<A><VersionId>#</VersionId><VersionId>null</VersionId><T>#</"
            "T><U>2101-01-01T00:00:00Z</U></A>");
  const requests::Answer json{
      200, {}, R"({"keys":[{"version":9,"value":"1","modified":"2026-01-01T00:00:00Z"}]})"};
  EXPECT_EQ(json.essence(&versions), R"(200 {"keys":[{"version":#,"value":"1","modified":#"}]})");
  EXPECT_EQ(versions, (std::vector<std::string>{"7", "null", "9"}));
}

TEST(RequestsRig, AnAclAndEnforcedOwnershipAreNotBothAccepted) {
  const std::string acl = "PUT /box?acl x-amz-acl:public-read";
  const std::string enforce =
      "PUT /box?ownershipControls -- <OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced"
      "</ObjectOwnership></Rule></OwnershipControls>";
  for (int skip = 0; skip < 6; ++skip) {
    for (const auto& [held, other] : {std::pair(acl, enforce), std::pair(enforce, acl)}) {
      EXPECT_EQ(statuses_of(
                    {"requests 2 1", "ask 1 PUT /box",
                     "begin 1 hold request " + std::to_string(skip) + " " + held, "ask 2 " + other},
                    "PUT /box?"),
                (std::multiset{200, 400}));
    }
  }
}

// Node 1 first tries with its cached record, under which the ACL says nothing.
TEST(RequestsRig, AnAclSurvivesAnAttemptWithAnOutdatedOwnership) {
  const auto set = [](const std::string& node, const std::string& ownership) {
    return "ask " + node +
           " PUT /box?ownershipControls -- <OwnershipControls><Rule><ObjectOwnership>" + ownership +
           "</ObjectOwnership></Rule></OwnershipControls>";
  };
  EXPECT_EQ(
      statuses_of(
          {"requests 1 1", R"(ask 1 POST /v1/users -- {"name":"alice"})",
           R"(ask 1 POST /v1/users -- {"name":"bob"})",
           R"(ask 1 POST /v1/users/alice/keys -- {"access_key":"ALICE","secret_key":"the-first-secret"})",
           R"(ask 1 POST /v1/users/bob/keys -- {"access_key":"BOB","secret_key":"the-first-secret"})",
           "ask 1 PUT /box As:ALICE x-amz-acl:public-read-write", set("1", "BucketOwnerPreferred"),
           set("2", "ObjectWriter"),
           "ask 1 PUT /box/a As:BOB x-amz-acl:bucket-owner-full-control -- x",
           "ask 1 GET /box/a As:ALICE"},
          "GET"),
      (std::multiset{200}));
}

TEST(RequestsRig, OnlyOneOfTwoCreationsIsToldThatItCreated) {
  const std::string bucket = "PUT /box If-None-Match:*";
  const std::string space = "PUT /v1/kv/n";
  for (int skip = 0; skip < 5; ++skip) {
    const std::string begin = "begin 1 hold reply " + std::to_string(skip) + " ";
    EXPECT_EQ(statuses_of({"requests 2 1", begin + bucket, "ask 2 " + bucket}, "PUT"),
              (std::multiset{200, 409}));
    EXPECT_EQ(statuses_of({"requests 2 1", begin + space, "ask 2 " + space}, "PUT"),
              (std::multiset{200, 201}));
  }
}

TEST(RequestsRig, NoWriteSeesABucketWithoutItsFirstSettings) {
  for (int skip = 0; skip < 10; ++skip) {
    const Schedule schedule = {"requests 2 1", "versions box",
                               "begin 1 hold request " + std::to_string(skip) +
                                   " PUT /box x-amz-bucket-object-lock-enabled:true",
                               "ask 2 PUT /box/a x-amz-object-lock-legal-hold:ON -- x"};
    // 400 says that the bucket has no object lock.
    const std::multiset<int> statuses = statuses_of(schedule, "PUT");
    EXPECT_EQ(statuses.size(), 2U);
    EXPECT_FALSE(statuses.contains(400)) << skip;
  }
}

TEST(RequestsRig, ACreationIsNotDeniedIfTheNamePassesToAnotherUser) {
  for (int skip = 0; skip < 4; ++skip) {
    Schedule schedule = {"requests 2 1"};
    for (const std::string name : {"ALICE", "BOB"}) {
      schedule.push_back(R"(ask 1 POST /v1/users -- {"name":")" + name + R"("})");
      schedule.push_back("ask 1 POST /v1/users/" + name + R"(/keys -- {"access_key":")" + name +
                         R"(","secret_key":"the-first-secret"})");
    }
    schedule.insert(schedule.end(),
                    {"ask 1 PUT /box As:ALICE",
                     "begin 1 hold reply " + std::to_string(skip) + " PUT /box As:ALICE",
                     "ask 2 DELETE /box As:ALICE", "ask 2 PUT /box As:BOB"});
    EXPECT_FALSE(statuses_of(schedule, "PUT").contains(403)) << skip;
  }
}

TEST(RequestsRig, DeleteObjectsInABucketThatGoesMeanwhileGetsNoSuchBucket) {
  for (const std::string header : {"", " x-drumlin-atomic:true"}) {
    const Schedule schedule = {"requests 1 4", "ask 1 PUT /box", "ask 2 DELETE /box/a",
                               "begin 2 hold request 1 POST /box?delete" + header +
                                   " -- <Delete><Object><Key>a</Key></Object></Delete>",
                               "ask 2 DELETE /box"};
    EXPECT_EQ(statuses_of(schedule, "POST"), (std::multiset{404})) << header;
  }
}

TEST(RequestsRig, ATransactionChangesMetadataWhileVersioningIsSwitched) {
  const auto switch_to = [](const std::string& status) {
    return "PUT /box?versioning -- <VersioningConfiguration><Status>" + status +
           "</Status></VersioningConfiguration>";
  };
  const std::string describe =
      R"(POST /v1/transactions -- {"writes":[{"bucket":"box","key":"a","metadata":{"m":"5"}}]})";
  const Schedule setup = {"requests 2 4", "ask 1 PUT /box", "ask 1 PUT /box/a -- x"};
  for (int skip = 0; skip < 4; ++skip) {
    const std::string begin = "begin 2 hold request " + std::to_string(skip) + " ";
    Schedule suspends = setup;
    suspends.insert(suspends.end(), {"ask 1 " + switch_to("Enabled"),
                                     begin + switch_to("Suspended"), "ask 2 " + describe});
    EXPECT_EQ(statuses_of(suspends, "POST"), (std::multiset{200})) << skip;
    Schedule enables = setup;
    enables.insert(enables.end(), {begin + describe, "ask 1 " + switch_to("Enabled")});
    EXPECT_EQ(statuses_of(enables, "POST"), (std::multiset{200})) << skip;
  }
}

TEST(RequestsRig, AUserIsNotDeletedWithWhatWasAddedMeanwhile) {
  const std::string deny = R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny",)"
                           R"("Action":"s3:GetObject","Resource":"*"}]})";
  for (const std::string& addition :
       {std::string("IAM AddUserToGroup&UserName=u&GroupName=g"),
        "IAM PutUserPolicy&UserName=u&PolicyName=i&PolicyDocument=" + deny}) {
    for (int skip = 0; skip < 3; ++skip) {
      const Schedule schedule = {
          "requests 2 1", R"(ask 1 POST /v1/users -- {"name":"u"})",
          R"(ask 1 POST /v1/groups -- {"name":"g"})",
          "begin 1 hold request " + std::to_string(skip) + " IAM DeleteUser&UserName=u",
          "ask 2 " + addition};
      EXPECT_EQ(statuses_of(schedule, "IAM").count(200), 1U) << addition << skip;
    }
  }
}

TEST(RequestsRig, ACreationSucceedsIfAnotherRequestCompletesItAndDeletesTheBucket) {
  for (int skip = 0; skip < 8; ++skip) {
    const std::string begin = "begin 1 hold request " + std::to_string(skip) + " ";
    EXPECT_EQ(statuses_of({"requests 2 1", begin + "PUT /box", "ask 2 DELETE /box"}, "PUT"),
              (std::multiset{200}));
    EXPECT_EQ(statuses_of({"requests 2 1", begin + "PUT /v1/kv/n", "ask 2 DELETE /v1/kv/n"}, "PUT"),
              (std::multiset{201}));
  }
}

}  // namespace
}  // namespace drumlin::sim
