// Which versions the rules of bucket replication cover, and what their receipts mean.
#include "shard/replication/rules.h"

#include <gtest/gtest.h>

#include "shard/consumers/types.h"

namespace drumlin::shard::test {
namespace {

struct ReplicationRulesTest : ::testing::Test {
  ReplicationRulesTest() {
    replication.rules.reserve(8);  // tests keep references
    version.receipts = {{.remote = "far"}};
  }
  ReplicationRule& add(const std::string& remote = "far") {
    ReplicationRule& rule = replication.rules.emplace_back();
    rule.enabled = true;
    rule.remote = remote;
    rule.target = 9;
    return rule;
  }
  const ReplicationRule* rule(std::string_view key = "k", bool marker = false) const {
    return replication.rule_for("far", key, version, marker);
  }
  CopyStatus state() const { return replication.state_of("k", version, false); }
  CopyReceipt completed(const std::string& remote = "far") const {
    CopyReceipt out{remote, 9, {"v1"}};
    note_tags_and_lock(out, version);
    return out;
  }

  Replication replication;
  ObjectRecord version;
};

TEST_F(ReplicationRulesTest, TheHighestEnabledRuleOfTheRemoteAndPrefixDecides) {
  ReplicationRule& low = add();
  ReplicationRule& high = add();
  high.priority = 2;
  high.prefix = "logs/";
  add().priority = 1;
  add("other").priority = 3;
  EXPECT_EQ(rule("logs/a"), &high);
  EXPECT_EQ(replication.deciding_rule("far", "logs/a"), &high);
  replication.rules[2].enabled = false;
  EXPECT_EQ(rule("logs"), &low);
  low.enabled = false;
  EXPECT_EQ(rule("logs"), nullptr);
}

TEST_F(ReplicationRulesTest, AllTagsMustMatchExceptForMarkers) {
  ReplicationRule& tagged = add();
  tagged.tags = {{"a", "1"}, {"b", "2"}};
  tagged.markers = true;
  EXPECT_EQ(rule("k", true), &tagged);
  version.attributes.tags = {{"a", "1"}, {"b", "3"}};
  EXPECT_EQ(rule(), nullptr);
  version.attributes.tags = {{"c", "3"}, {"b", "2"}, {"a", "1"}};
  EXPECT_EQ(rule(), &tagged);
}

TEST_F(ReplicationRulesTest, ALowerRuleDoesNotCopyMarkersThatTheHighestLeavesOut) {
  add().markers = true;
  EXPECT_NE(rule("k", true), nullptr);
  add().priority = 1;
  EXPECT_EQ(rule("k", true), nullptr);
}

TEST_F(ReplicationRulesTest, AVersionWithoutAReceiptNeedsARuleForExistingObjects) {
  ReplicationRule& only = add();
  version.receipts = {{.remote = "other"}};
  EXPECT_EQ(state(), CopyStatus::kUncovered);
  only.existing = true;
  EXPECT_EQ(state(), CopyStatus::kMissing);
}

TEST_F(ReplicationRulesTest, ReplicasAndSkippedVersionsAreNeverCovered) {
  add().existing = true;
  version.attributes.headers.emplace_back(kReplicationStatusHeader, "REPLICA");
  EXPECT_EQ(rule(), nullptr);
  forget_replica(version.attributes);
  EXPECT_NE(rule(), nullptr);
  version.receipts[0].skipped = true;
  EXPECT_EQ(rule(), nullptr);
}

TEST_F(ReplicationRulesTest, ACopyIsCompleteOnlyOnTopAtTheSameTarget) {
  add();
  const auto state_after = [&](auto change) {
    version.receipts = {completed()};
    change(version.receipts[0]);
    return state();
  };
  EXPECT_EQ(state_after([](CopyReceipt&) {}), CopyStatus::kCompleted);
  EXPECT_EQ(state_after([](CopyReceipt& it) { it.ids.clear(); }), CopyStatus::kMissing);
  EXPECT_EQ(state_after([](CopyReceipt& it) { it.buried = true; }), CopyStatus::kMissing);
  EXPECT_EQ(state_after([](CopyReceipt& it) { it.target = 8; }), CopyStatus::kMissing);
  EXPECT_EQ(state_after([](CopyReceipt& it) { it.failed = true; }), CopyStatus::kFailed);
  EXPECT_EQ(state_after([](CopyReceipt& it) { it.failed = true, it.target = 8; }),
            CopyStatus::kMissing);
}

TEST_F(ReplicationRulesTest, NewTagsOrANewLockOutdateACopy) {
  add();
  version.receipts = {completed()};
  version.attributes.tags = {{"a", "1"}};
  EXPECT_EQ(state(), CopyStatus::kOtherTagsOrLock);
  version.receipts = {completed()};
  EXPECT_EQ(state(), CopyStatus::kCompleted);
  version.attributes.lock.until += 1s;
  EXPECT_EQ(state(), CopyStatus::kOtherTagsOrLock);
}

TEST_F(ReplicationRulesTest, ClientsSeeTheMostUrgentStateOfAllDestinations) {
  EXPECT_EQ(status_text(state()), "");
  add();
  add("other");
  version.receipts = {completed(), completed("other")};
  EXPECT_EQ(status_text(state()), "COMPLETED");
  version.receipts[1].ids.clear();
  EXPECT_EQ(status_text(state()), "PENDING");
  version.receipts[0].failed = true;
  EXPECT_EQ(status_text(state()), "FAILED");
}

TEST_F(ReplicationRulesTest, TheItemKeepsTheRulesAndDeclaresEachRemoteOnce) {
  add("other").enabled = false;
  add().prefix = "a\nb";
  add();
  replication.document = "<a>\n</a>";
  const std::string item = replication.encode();
  BucketRecord bucket;
  bucket.configuration.emplace_back(kReplicationItem, item);
  EXPECT_EQ(consumers_of(bucket),
            (std::vector<std::string>{"replication:far", "replication:other"}));
  const Replication read = Replication::of(bucket).value();
  EXPECT_EQ(read.rules.at(1).prefix, "a\nb");
  EXPECT_EQ(read.document, replication.document);
  EXPECT_EQ(read.encode(), item);
  for (size_t size = 1; size < item.size(); ++size)
    EXPECT_FALSE(Replication::decode(item.substr(0, size)).ok()) << size;
}

}  // namespace
}  // namespace drumlin::shard::test
