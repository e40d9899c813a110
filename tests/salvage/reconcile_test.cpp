// Rows that have lost others on which they rely. Whole salvages are tested by
// tests/clients/storage/salvage_test.py and in the simulator.
#include "salvage/reconcile.h"

#include <gtest/gtest.h>

#include "salvage/owners.h"
#include "shard/feed/rows.h"
#include "shard/large/codec.h"
#include "shard/site/items.h"

namespace drumlin::salvage {
namespace {

// A standby has staged new attributes for an object with a large body.
struct StagedAttributes : testing::Test {
  static constexpr uint64_t kIncarnation = 3;
  static constexpr uint64_t kBody = 7;

  StagedAttributes() {
    object.size = 10;
    object.body = {1, kBody, shard::BodyKind::kLarge, 0};
    rows.state.site.role = shard::SiteRole::kStandby;
    rows.put(rows.keys.row("b"), shard::BucketRow{kIncarnation});
    rows.put(rows.keys.large_body(kBody), shard::LargeBody{kBody, 10, 10, {0}});
    rows.put(staged, shard::StagedItem{encode_value(shard::VersionItem{{object}, true})});
  }
  std::vector<std::string> owners_after_reconcile() {
    const auto no_chunks = [](uint64_t, uint64_t, bool) { return std::nullopt; };
    EXPECT_TRUE(reconcile(merged, no_chunks, losses).ok());
    const auto owners = owners_in(rows);
    std::vector<std::string> out;
    for (const Owner& owner : owners.value())
      out.push_back(owner.row);
    return out;
  }

  Merged merged{1};
  ShardRows& rows = merged.rows;
  const std::string staged = rows.keys.staged(0) + shard::VersionName{kIncarnation, "k", 0}.text();
  shard::ObjectRecord object;
  Losses losses;
};

TEST_F(StagedAttributes, LeaveTheBodyToThePublishedVersion) {
  const std::string published = rows.keys.object(kIncarnation, "k");
  rows.put(published, object);
  EXPECT_EQ(owners_after_reconcile(), std::vector{published});
  EXPECT_TRUE(rows.has(staged));
}

TEST_F(StagedAttributes, KeepTheBodyIfThePublishedVersionIsLost) {
  EXPECT_EQ(owners_after_reconcile(), std::vector{staged});
  EXPECT_TRUE(rows.has(rows.keys.large_body(kBody)));
}

TEST_F(StagedAttributes, AreReportedAndRemovedIfTheBodyIsLostToo) {
  rows.remove(rows.keys.large_body(kBody));
  EXPECT_TRUE(owners_after_reconcile().empty());
  EXPECT_FALSE(rows.has(staged));
  EXPECT_EQ(losses.objects, std::vector<std::string>{"b/k, of the primary and not published yet"});
}

TEST(SalvagedFeed, HasAGapThatTheOtherSiteHearsOf) {
  Merged merged{1};
  ShardRows& rows = merged.rows;
  rows.state.level = shard::kGapsAtBothSites;
  rows.state.site.revision = 1;
  shard::BucketRow row{3};
  row.capture.consumed = true;
  row.capture.count = 5;
  rows.put(rows.keys.row("b"), row);
  shard::ConsumerList list;
  list.each.emplace_back().name = "group";
  rows.put(rows.keys.consumers(row.incarnation), list);
  const auto no_chunks = [](uint64_t, uint64_t, bool) { return std::nullopt; };
  Losses losses;
  ASSERT_TRUE(reconcile(merged, no_chunks, losses).ok());
  const auto after = shard::read_consumers(rows.view(), rows.keys, row.incarnation);
  ASSERT_TRUE(after.ok());
  EXPECT_GT(after->each.at(0).lag_at(/*last=*/0), 0U);
}

// A bucket with versions, of which no replica has the rows between two others.
struct LostRows : testing::Test {
  static constexpr uint64_t kIncarnation = 3;

  std::string report_of_gap(const std::string& after, const std::string& before) {
    shard::BucketRow row{kIncarnation};
    row.versioning = shard::Versioning::kEnabled;
    merged.rows.put(keys.row("b"), row);
    merged.gaps.push_back(
        {after.substr(shard::Keys::kPrefixBytes), before.substr(shard::Keys::kPrefixBytes), 0});
    const auto no_chunks = [](uint64_t, uint64_t, bool) { return std::nullopt; };
    ShardReport report;
    EXPECT_TRUE(reconcile(merged, no_chunks, report.losses).ok());
    return report.describe_losses();
  }

  Merged merged{1};
  const shard::Keys& keys = merged.rows.keys;
};

TEST_F(LostRows, OfEarlierVersionsAreReportedByTheirKeys) {
  EXPECT_EQ(report_of_gap(keys.version(kIncarnation, "a", 9), keys.version(kIncarnation, "c", 5)),
            "shard 0: some rows were unreadable, and are rebuilt\n"
            "  bucket b, keys from \"a\" to \"c\": versions, their locks and delete markers may be "
            "missing or outdated\n");
}

TEST_F(LostRows, OfUploadsAreReportedByTheirKind) {
  const std::string report =
      report_of_gap(keys.upload(kIncarnation, "a", 1), keys.upload(kIncarnation, "c", 2));
  EXPECT_TRUE(report.contains("incomplete uploads")) << report;
  EXPECT_FALSE(report.contains("bucket b")) << report;
}

}  // namespace
}  // namespace drumlin::salvage
