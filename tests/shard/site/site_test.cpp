// One shard of a primary, and the same shard of its standby (shard/site/types.h).
#include <gtest/gtest.h>

#include "shard/invariants/row_owners.h"
#include "shard/site/items.h"
#include "shard/site/roles.h"
#include "shard/txn/codec.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

constexpr uint64_t kFirstEpoch = 1;
constexpr uint64_t kRevision = 10;

class TwoSites : public testing::Test {
 protected:
  void SetUp() override {
    for (Replica* const each : {&primary_, &standby_})
      each->run(RaiseLevel{kNewestLevel, "newest"});
    primary_.run(SetSite{kRevision, SiteRole::kPrimary, kFirstEpoch, 0});
    standby_.run(SetSite{kRevision, SiteRole::kStandby, kFirstEpoch, 1});
    began_ = end_of_log();
    primary_.open_row();
  }

  LogMark end_of_log() const { return primary_.shard.position().at; }
  SitePage read_feed(LogMark after, LogMark until, SiteReader reader = {kFirstEpoch, {}}) const {
    const Query query = ReadSiteFeed{reader, after.index, until, {}, UINT64_MAX};
    return decode_value<SitePage>(primary_.shard.query(primary_.kv, encode_query(query)).value(),
                                  "")
        .value();
  }
  Reply stage(LogMark until, uint64_t revision = kRevision) {
    return standby_.run(Stage{revision,
                              read_feed(began_, until).items,
                              {},
                              {{}, until, until},
                              false,
                              standby_.shard.site().copy.steps});
  }
  void publish(uint32_t rows = 100) {
    while (standby_.run(Publish{kRevision, {}, false, rows}).detail == Detail::kCut) {
    }
  }
  static auto items_of(const Replica& replica) {
    return list_items(replica.kv, replica.shard.keys(), std::nullopt, {}, {}, 100)->hashes;
  }

  static ReadConsumersReply awaited(const Replica& site) {
    const Query query = ReadConsumers{"b", kIncarnation, 2, "g", 100};
    return decode_read_consumers_reply(site.shard.query(site.kv, encode_query(query)).value())
        .value();
  }
  // Each site has its own serial numbers.
  static std::vector<Event> awaited_events(const Replica& site) {
    std::vector<Event> out;
    for (const ReadFeedReply::Item& item : awaited(site).items)
      out.emplace_back(item.event).serial = 0;
    return out;
  }
  // The first is acknowledged. The others leave no trace in the rows of objects.
  void record_three_events() {
    primary_.run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kNever, {}, {}, {"g"}}});
    primary_.run(put("a", "", kIncarnation, 2));
    const ReadConsumersReply first = awaited(primary_);
    Command copy = command_of(put("b", "", kIncarnation, 2));
    copy.author = {"ann", Author::Means::kCopy};
    primary_.apply(copy);
    primary_.run(del("b", kIncarnation, 2));
    primary_.run(
        AckFeed{"b", kIncarnation, "g", first.consumers.at(0).consumer.id, 0, first.through});
    ASSERT_EQ(awaited_events(primary_).size(), 2U);
  }
  // The standby gives up its own history, and compares itself with the primary. Returns the number
  // of entries that the publication has taken.
  size_t fail_back(uint32_t rows = 1) {
    standby_.run(SetSite{kRevision + 2, SiteRole::kStandby, kFirstEpoch, 2});
    CompareItems compare{{kFirstEpoch, {}}, {}, {}, {}, {}, /*max_bytes=*/1, /*with_events=*/true};
    for (uint64_t step = 0; step == 0 || !compare.after.empty(); ++step) {
      DRUMLIN_CHECK(step < 10);
      const std::string bytes = primary_.shard.query(primary_.kv, encode_query(compare)).value();
      SitePage page = decode_value<SitePage>(bytes, "").value();
      for (SiteItem& item : page.items)
        item.announced = page.announced;
      standby_.run(Stage{kRevision + 2, page.items, {}, {page.last}, false, step});
      compare.after = page.last;
    }
    size_t entries = 1;
    while (standby_.run(Publish{kRevision + 2, {}, true, rows}).detail == Detail::kCut)
      ++entries;
    return entries;
  }
  static uint64_t write_in_new_term(Replica& site, WallTime time) {
    site.term = site.term + 1;
    site.run(put("a", ""), {}, time);
    return site.get("a").object->version;
  }

  Replica primary_;
  Replica standby_;
  LogMark began_;
};

TEST_F(TwoSites, StagedItemsAreHiddenUntilTheyArePublished) {
  primary_.run(put("a", ""));
  EXPECT_EQ(stage(end_of_log()).version, 2U);
  EXPECT_TRUE(items_of(standby_).empty());
  publish(1);
  EXPECT_EQ(items_of(standby_), items_of(primary_));
  EXPECT_EQ(standby_.get("a").object->version, primary_.get("a").object->version);
}

TEST_F(TwoSites, TheFeedEndsExactlyAtTheCut) {
  primary_.run(put("a", ""));
  const LogMark cut = end_of_log();
  const auto wanted = items_of(primary_);
  primary_.run(del("a"));
  stage(cut);
  publish();
  EXPECT_EQ(items_of(standby_), wanted);
}

TEST_F(TwoSites, StagingWhatIsPublishedChangesNothing) {
  primary_.run(put("a", ""));
  primary_.run(put("b", ""));
  primary_.run(del("a"));
  stage(end_of_log());
  publish();
  stage(end_of_log());
  EXPECT_EQ(standby_.shard.site().copy.staged, 0U);
}

TEST_F(TwoSites, ThePrimarysAcknowledgementEndsAnErrorOfTheStandby) {
  uint64_t revision = kRevision;
  const auto copy = [&] {
    stage(end_of_log(), revision);
    standby_.run(Publish{revision, {}, false, 100});
    began_ = end_of_log();
  };
  primary_.run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kNever, {}, {}, {"g"}}});
  copy();
  primary_.run(put("k", "", kIncarnation, 2));
  copy();
  const Consumer failed = awaited(standby_).consumers.at(0).consumer;
  standby_.run(SetSite{++revision, SiteRole::kAlone, kFirstEpoch, 0});
  const uint64_t lease = standby_.run(LeaseFeed{kIncarnation, "g", 1000}).version;
  standby_.run(AckFeed{"b", kIncarnation, "g", failed.id, lease, failed.acked, 0, "refused"});
  standby_.run(SetSite{++revision, SiteRole::kStandby, kFirstEpoch, 1});
  ASSERT_EQ(awaited(standby_).consumers.at(0).consumer.error, "refused");
  primary_.run(AckFeed{"b", kIncarnation, "g", failed.id, 0, awaited(primary_).through}, {},
               primary_.shard.time().date + 1h);
  copy();
  EXPECT_EQ(awaited(standby_).consumers.at(0).lag, 0U);
  EXPECT_EQ(awaited(standby_).consumers.at(0).consumer.error, "");
}

TEST_F(TwoSites, ADeposedDriverIsRefused) {
  standby_.run(SetSite{kRevision + 1, SiteRole::kStandby, kFirstEpoch, 1});
  EXPECT_EQ(stage(end_of_log()).code, Code::kAborted);
  EXPECT_EQ(standby_.run(SetSite{kRevision, SiteRole::kAlone, kFirstEpoch, 1}).code,
            Code::kAborted);
}

TEST_F(TwoSites, AShardThatHasGoneBackRefusesItsDriver) {
  stage(end_of_log());
  EXPECT_EQ(standby_.shard.site().copy.shown, 0U);
  publish();
  EXPECT_EQ(standby_.shard.site().copy.shown, end_of_log().index);
  EXPECT_EQ(standby_.run(Stage{kRevision, {}, {}, {}, false, /*step=*/2}).code, Code::kAborted);
}

TEST_F(TwoSites, AStandbyThatLostRowsStillNoticesAPrimaryThatHasGoneBack) {
  const LogMark lost{end_of_log().index + 1, end_of_log().base};
  standby_.run(Stage{kRevision, {}, {}, {{}, lost, lost}, false, /*step=*/0});
  ShardSite site = standby_.shard.site();
  site.forget_progress(standby_.shard.position().at.index);
  EXPECT_EQ(read_feed(began_, end_of_log(), {kFirstEpoch, site.copy.progress.horizon}).state,
            SitePage::State::kOtherHistory);
}

TEST_F(TwoSites, ShardsRefuseWritesByThemselves) {
  uint64_t revision = kRevision;
  for (const SiteRole role : {SiteRole::kFrozen, SiteRole::kFenced, SiteRole::kStandby}) {
    primary_.run(SetSite{++revision, role, kFirstEpoch, 0});
    EXPECT_EQ(primary_.run(put("a", "")).code, Code::kReadOnly);
    EXPECT_EQ(primary_.run(del("a")).code, Code::kReadOnly);
  }
}

TEST_F(TwoSites, AStepOfABucketIsRefusedAfterItsSiteHasChangedRoles) {
  primary_.run(put("a", ""));
  primary_.run(SetSite{kRevision + 1, SiteRole::kPrimary, kFirstEpoch + 2, 0});
  // A fail-back has given this creation up, and has brought the former bucket back.
  Command late = command_of(InstallRow{"b", kIncarnation + 1, 1});
  for (const uint64_t epoch : {uint64_t{0}, kFirstEpoch + 1}) {
    late.site_epoch = epoch;
    EXPECT_EQ(primary_.apply(late).code, Code::kUnavailable) << epoch;
    EXPECT_TRUE(primary_.get("a").object) << epoch;
  }
  late.site_epoch = kFirstEpoch + 2;
  EXPECT_EQ(primary_.apply(late).code, Code::kOk);
}

TEST(SiteRoles, AFrozenShardVotesForNoTransactionEvenIfItOnlyChecksThere) {
  Prepare prepare;
  prepare.operations.emplace_back().kind = Operation::Kind::kCheck;
  ShardSite site;
  site.role = SiteRole::kFrozen;
  EXPECT_FALSE(role_admits(site, kNewestLevel, Payload(prepare)));
  site.role = SiteRole::kStandby;
  EXPECT_TRUE(role_admits(site, kNewestLevel, Payload(prepare))) << "it serves reads";
}

TEST_F(TwoSites, ThePrimarySaysWhatItCannotServe) {
  primary_.run(put("a", ""));
  const LogMark end = end_of_log();
  EXPECT_EQ(read_feed(began_, end, {kFirstEpoch + 1, {}}).state, SitePage::State::kNotPrimary);
  EXPECT_EQ(read_feed(began_, end, {kFirstEpoch, {end.index + 1, end.base}}).state,
            SitePage::State::kOtherHistory);
  primary_.run(TrimSiteFeed{0, 0, /*max_bytes=*/1});
  EXPECT_EQ(read_feed(began_, end).state, SitePage::State::kGap);
  EXPECT_EQ(read_feed(end, end).state, SitePage::State::kOk);
}

TEST_F(TwoSites, AFullStandbyStagesDeletions) {
  const auto grows = [](std::vector<SiteItem> items) {
    return takes_space(encode(command_of(Stage{kRevision, std::move(items), {}, {}})));
  };
  EXPECT_FALSE(grows({{"deleted", std::nullopt}}));
  EXPECT_TRUE(grows({{.name = "written", .value = "v", .body = SiteItem::Body::kAttached}}));
}

// Its last cut before a switch is taken before any entry has such a version.
TEST_F(TwoSites, ANewPrimaryCountsAboveAllCopiedVersions) {
  primary_.term = Term(2);
  primary_.run(put("a", ""), {}, at(1'000'000'000'000));
  const uint64_t copied = primary_.get("a").object->version;
  stage(end_of_log());
  publish();
  standby_.run(SetSite{kRevision + 1, SiteRole::kPrimary, kFirstEpoch + 1, 1});
  const uint64_t settled = standby_.shard.position().settled;
  EXPECT_GE(settled, copied);
  standby_.run(put("a", ""));
  EXPECT_GT(standby_.get("a").object->version, settled);
}

TEST_F(TwoSites, APromotedSiteCountsAboveTheWritesThatItNeverGot) {
  stage(end_of_log());
  publish();
  const WallTime disaster = at(0) + 1000h;
  const uint64_t lost = write_in_new_term(primary_, disaster + 1min);  // its clock is ahead
  standby_.run(SetSite{kRevision + 1, SiteRole::kAlone, kFirstEpoch + 1, 1}, {}, disaster);
  standby_.run(put("a", ""), {}, disaster);
  EXPECT_GT(standby_.get("a").object->version, lost);

  const uint64_t before_fencing = write_in_new_term(primary_, disaster + 24h);
  standby_.run(SetSite{kRevision + 2, SiteRole::kAlone, kFirstEpoch + 1, 1}, {}, disaster + 24h);
  standby_.run(put("a", ""), {}, disaster + 24h);
  EXPECT_GT(standby_.get("a").object->version, before_fencing);
}

TEST_F(TwoSites, APromotionRightAfterASwitchCountsAboveTheOtherSite) {
  stage(end_of_log());
  publish();
  const WallTime now = at(0) + 1000h;
  const LogMark start = standby_.shard.position().at;
  primary_.run(SetSite{kRevision + 1, SiteRole::kFrozen, kFirstEpoch, 0}, {}, now);
  primary_.run(SetSite{kRevision + 2, SiteRole::kStandby, kFirstEpoch + 1, 1, start}, {}, now);
  standby_.run(SetSite{kRevision + 1, SiteRole::kPrimary, kFirstEpoch + 1, 1}, {}, now);
  const uint64_t lost = write_in_new_term(standby_, now + 1s);
  primary_.run(SetSite{kRevision + 3, SiteRole::kAlone, kFirstEpoch + 2, 1}, {}, now + 2s);
  primary_.run(put("a", ""), {}, now + 2s);
  EXPECT_GT(primary_.get("a").object->version, lost);
}

TEST_F(TwoSites, ElectionsAfterATakeoverDoNotUseUpTheNextMargin) {
  stage(end_of_log());
  publish();
  WallTime now = at(0) + 1000h;
  standby_.run(SetSite{kRevision + 1, SiteRole::kAlone, kFirstEpoch + 1, 1}, {}, now);
  const uint64_t floor = standby_.shard.site().floor;
  for (int elections = 0; elections < 50; ++elections)
    EXPECT_LT(write_in_new_term(standby_, now += 5s), floor + kSiteVersionMargin);
  EXPECT_EQ(write_in_new_term(standby_, now + 1h), version_by_clock(now + 1h));
}

TEST_F(TwoSites, TheFeedBringsTheEventsAsTheyWereRecorded) {
  record_three_events();
  stage(end_of_log());
  publish(1);
  EXPECT_EQ(awaited_events(standby_), awaited_events(primary_));
}

TEST_F(TwoSites, TheStandbyGetsTheDoubtsOfBucketReplication) {
  primary_.run(ChangeDoubts{kIncarnation, "far", {Doubt()}});
  stage(end_of_log());
  publish();
  EXPECT_EQ(kind_of_item(items_of(standby_).at(0).first), ItemKind::kDoubt);
  EXPECT_EQ(items_of(standby_), items_of(primary_));
}

TEST_F(TwoSites, ARefillDropsTheStagedEventsOfTheHistoryThatItGivesUp) {
  record_three_events();
  stage(end_of_log());
  standby_.run(SetSite{kRevision + 1, SiteRole::kStandby, kFirstEpoch, /*fill=*/2});
  standby_.run(Publish{kRevision + 1, {}, true, 100});
  EXPECT_EQ(awaited(standby_).consumers.at(0).lag, 0U);
}

TEST_F(TwoSites, AComparisonLeavesExactlyTheEventsThatThePrimaryAwaits) {
  record_three_events();
  // As a former primary, it has an event of a write that is lost.
  standby_.run(SetSite{kRevision + 1, SiteRole::kAlone, kFirstEpoch, 1});
  standby_.open_row();
  standby_.run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kNever, {}, {}, {"g"}}});
  standby_.run(put("lost", "", kIncarnation, 2));
  ASSERT_EQ(awaited_events(standby_).size(), 1U);
  fail_back();
  EXPECT_EQ(awaited_events(standby_), awaited_events(primary_));
}

TEST_F(TwoSites, AComparisonBringsTheGapOfAConsumer) {
  record_three_events();
  primary_.run(TrimFeed{"b", kIncarnation, {}, 1, /*consumer_bytes=*/1});
  primary_.run(put("kept", "", kIncarnation, 2));
  ASSERT_EQ(awaited(primary_).missed, 2U);
  fail_back();
  standby_.run(SetSite{kRevision + 3, SiteRole::kAlone, kFirstEpoch + 1, 2});
  const auto end_a_lease = [&](FeedCursor through) {
    const uint64_t lease = standby_.run(LeaseFeed{kIncarnation, "g", 1000}).version;
    const uint64_t id = awaited(standby_).consumers.at(0).consumer.id;
    EXPECT_EQ(standby_.run(AckFeed{"b", kIncarnation, "g", id, lease, through}).code, Code::kOk);
  };
  end_a_lease({});
  EXPECT_EQ(awaited(standby_).missed, 2U) << "a release keeps it";
  EXPECT_EQ(awaited(standby_).consumers.at(0).lag, 3U);
  end_a_lease(awaited(standby_).through);
  EXPECT_EQ(awaited(standby_).missed, 0U);
  EXPECT_EQ(awaited(standby_).consumers.at(0).lag, 0U);
}

TEST_F(TwoSites, TheFeedBringsTheGapOfAConsumer) {
  record_three_events();
  primary_.run(TrimFeed{"b", kIncarnation, {}, 1, /*consumer_bytes=*/1});
  stage(end_of_log());
  publish();
  EXPECT_EQ(awaited(standby_).missed, 2U);
  EXPECT_EQ(awaited(standby_).consumers.at(0).lag, 2U);
}

TEST_F(TwoSites, ABucketThatAFailBackRevivesHasNoEventsOfItsEarlierLife) {
  record_three_events();
  standby_.run(SetSite{kRevision + 1, SiteRole::kAlone, kFirstEpoch, 1});
  standby_.open_row();
  standby_.run(ReopenRow{{"b", kIncarnation, 2, false, Versioning::kNever, {}, {}, {"g"}}});
  for (int i = 0; i < 1100; ++i)
    standby_.run(put("lost", "", kIncarnation, 2));
  standby_.run(del("lost", kIncarnation, 2));
  ASSERT_EQ(standby_.run(CloseRowIfEmpty{{"b", kIncarnation, 2}}).code, Code::kOk);
  ASSERT_EQ(standby_.run(RemoveRow{"b", kIncarnation, 2}).code, Code::kOk);
  ASSERT_EQ(standby_.run(InstallRow{"b", kIncarnation + 1, 1}).code, Code::kOk);
  EXPECT_EQ(fail_back(/*rows=*/100), 3U) << "an entry drops at most 500 events";
  EXPECT_EQ(check_row_owners(standby_.kv, standby_.shard.keys()).value(), "");
  EXPECT_EQ(awaited_events(standby_), awaited_events(primary_));
}

}  // namespace
}  // namespace drumlin::shard::test
