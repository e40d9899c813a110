#include "site/staging/publication.h"

#include <gtest/gtest.h>

#include <vector>

namespace drumlin::site {
namespace {

// Each of its two shards has its newest change at entry 5.
shard::Cut cut_at(Duration time) {
  const shard::Cut::Shard each{.at = {.index = 8}, .newest = 5};
  return {WallTime(time), {each, each}};
}

shard::CopyProgress staged_to(uint64_t entry) {
  return {.cursor = {.index = entry}};
}

TEST(Publication, NeedsTheRowsOfTheCutInEveryShard) {
  const Staging whole{true, staged_to(5)};
  const struct {
    const char* name;
    std::vector<Staging> shards;
    bool may_publish;
  } kCases[] = {
      {"all are staged", {whole, {true, staged_to(8)}}, true},
      {"one has left a version out", {whole, {false, staged_to(8)}}, false},
      {"one lacks the newest change", {{true, staged_to(4)}, whole}, false},
      {"one still compares", {whole, {true, {.scan = "k", .cursor = {.index = 8}}}}, false},
      {"one was not asked", {whole}, false},
  };
  for (const auto& each : kCases)
    EXPECT_EQ(StagedCut::of(cut_at(1s), each.shards).has_value(), each.may_publish) << each.name;
}

TEST(Publication, TheMomentChangesOnlyAtItsEndAndIgnoresSmallStepsBack) {
  const std::vector<Staging> shards(2, {true, staged_to(5)});
  for (const Duration time : {Duration(5s), Duration(20s)}) {
    SiteView site;
    site.moment.time = WallTime(10s);
    apply_change(site, begin_publication(site, StagedCut::of(cut_at(time), shards).value(),
                                         WallTime(31s), WallTime(30s)));
    EXPECT_TRUE(site.moment.publishing);
    EXPECT_EQ(site.moment.serial, 1U);
    EXPECT_EQ(site.moment.time, WallTime(10s));
    const shard::SiteMoment ended = end_publication(site);
    EXPECT_FALSE(ended.publishing);
    EXPECT_EQ(ended.time, WallTime(std::max<Duration>(time, 10s)));
    EXPECT_EQ(ended.local, WallTime(30s));
  }
}

TEST(Publication, TheMomentFollowsACorrectionOfThePrimarysClocks) {
  SiteView site;
  site.moment.time = WallTime(24h);
  const shard::Cut unchanged{WallTime(20s), {}};
  apply_change(site, begin_publication(site, StagedCut::of(unchanged, {}).value(), WallTime(31s),
                                       WallTime(30s)));
  EXPECT_EQ(site.moment.time, WallTime(20s));
}

TEST(Publication, APromotionWaitsOnlyForTheTimeThatMayNotHavePassed) {
  SiteView site;
  site.record.max_lag = 60s;
  site.moment.published = WallTime(24h);
  EXPECT_EQ(wait_before_promotion(site, WallTime(24h + 10s)), 64s) << "it may be a small step";
  EXPECT_EQ(wait_before_promotion(site, WallTime(24h + 40s)), 34s);
  EXPECT_EQ(wait_before_promotion(site, WallTime(25h)), 0s);
  EXPECT_EQ(wait_before_promotion(site, WallTime(1h)), 64s) << "the clocks were ahead";
}

TEST(Publication, StagedRowsCountAsTheCutOnlyWhileItIsBeingPublished) {
  const struct {
    bool publishing;
    uint64_t staged;
    uint64_t shown;
    bool lost;
  } kCases[] = {{false, 5, 5, false}, {false, 5, 4, true}, {true, 5, 4, false}, {true, 4, 4, true}};
  for (const auto& each : kCases) {
    SiteView site;
    site.cut = cut_at(1s);
    site.moment = {.time = WallTime(1s), .publishing = each.publishing};
    const std::vector<shard::CopyState> shards = {
        {.shown = 5}, {.progress = staged_to(each.staged), .shown = each.shown}};
    EXPECT_EQ(has_lost_cut(site, shards), each.lost) << each.staged << " " << each.shown;
  }
}

}  // namespace
}  // namespace drumlin::site
