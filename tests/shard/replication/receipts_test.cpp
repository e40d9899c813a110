// Receipts and removals (shard/replication/types.h), entry by entry.
#include <gtest/gtest.h>

#include "base/format/archive.h"
#include "shard/invariants/check_rows.h"
#include "shard/objects/versions.h"
#include "shard/replication/rules.h"
#include "shard/txn/codec.h"
#include "shard/upkeep.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct ReceiptsTest : ::testing::Test {
  using Ids = std::vector<uint64_t>;
  using Texts = std::vector<std::string>;

  void SetUp() override {
    r.run(RaiseLevel{kNewestLevel, "a name"});
    r.open_row();
    declare({"replication:far", "replication:other"});
  }
  void TearDown() override { EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), ""); }
  void declare(Texts consumers) {
    const ReopenRow reopen{
        {"b", kIncarnation, ++epoch, false, Versioning::kEnabled, {}, {}, std::move(consumers)}};
    ASSERT_EQ(r.run(reopen).code, Code::kOk);
  }
  template <typename Answer>
  Answer ask(const Query& query) const {
    return decode_value<Answer>(r.shard.query(r.kv, encode_query(query)).value(), "answer").value();
  }
  KeyVersions read(const std::string& remote = "far", const std::string& key = "k") const {
    return ask<KeyVersions>(ReadVersions{kIncarnation, key, 0, 100, remote});
  }
  std::vector<Doubt> doubts(const std::string& remote = "far") const {
    return ask<Doubts>(ReadDoubts{kIncarnation, remote, 100}).each;
  }
  static Ids ids_of(const std::vector<VersionRecord>& versions) {
    Ids out;
    for (const VersionRecord& each : versions)
      out.push_back(each.object.id);
    return out;
  }
  // Of the versions of "k", the oldest first.
  Texts receipts(const std::string& remote = "far") const {
    Texts out;
    for (const VersionRecord& each : read().versions) {
      const CopyReceipt* const receipt = receipt_for(each.object, remote);
      if (receipt == nullptr) {
        out.emplace_back("none");
      } else {
        out.emplace_back(receipt->buried ? "buried" : receipt->ids.empty() ? "empty" : "copied");
      }
    }
    return out;
  }

  ObjectRecord write(const std::string& key = "k") {
    EXPECT_EQ(r.run(put(key, "body", kIncarnation, epoch)).code, Code::kOk);
    return r.get(key, kIncarnation, epoch).object.value();
  }
  DeleteIf removal_of(const ObjectRecord& version, const std::string& key = "k") const {
    return {del(key, kIncarnation, epoch), {}, {}, version.id};
  }
  void run_by(Author::Means means, Payload payload) {
    Command command = command_of(std::move(payload));
    command.author.means = means;
    ASSERT_EQ(r.apply(command).code, Code::kOk);
  }
  Reply note(const ObjectRecord& version, bool on_top = true, const std::string& remote = "far") {
    return r.run(
        NoteCopy{"b", kIncarnation, "k", version.id, rank_of(version), {remote, 9, {"v"}}, on_top});
  }

  Replica r;
  uint64_t epoch = 1;
};

TEST_F(ReceiptsTest, AnOutcomeIsANoticeOnceAndOnlyWithAWebhook) {
  using What = Event::What;
  const ObjectRecord first = write();
  note(first);
  declare({"replication:far", "webhook:w"});
  const ObjectRecord second = write();
  NoteCopy failure{"b", kIncarnation, "k", second.id, rank_of(second), {"far", 9}};
  failure.receipt.failed = true;
  for (int repeats = 0; repeats < 2; ++repeats)
    r.run(failure);
  for (int repeats = 0; repeats < 2; ++repeats)
    note(second);
  const ReadConsumers all{"b", kIncarnation, epoch, "replication:far", 100};
  std::vector<What> kinds;
  for (const auto& item : ask<ReadConsumersReply>(all).items)
    kinds.push_back(item.event.what);
  EXPECT_EQ(kinds, (std::vector{What::kWritten, What::kWritten, What::kCopyFailed, What::kCopied}));
  EXPECT_EQ(ask<ReadFeedReply>(ReadFeed{"b", kIncarnation, first.version, 100, {}}).items.size(),
            1U);
}

TEST_F(ReceiptsTest, NewVersionsAndMarkersAwaitACopyAtEachDestination) {
  write();
  declare({"replication:far"});
  r.run(del("k", kIncarnation, epoch));
  EXPECT_EQ(receipts("far"), (Texts{"empty", "empty"}));
  EXPECT_EQ(receipts("other"), (Texts{"empty", "none"}));
  EXPECT_TRUE(read().versions.back().marker);
}

TEST_F(ReceiptsTest, AReplicaAwaitsNoCopyAndLeavesNoRemoval) {
  Put replica = put("k", "body", kIncarnation, epoch);
  replica.attributes.headers.emplace_back(kReplicationStatusHeader, "REPLICA");
  r.run(replica);
  EXPECT_EQ(receipts(), Texts{"none"});
  ASSERT_EQ(r.run(removal_of(read().versions.at(0).object)).code, Code::kOk);
  EXPECT_EQ(ids_of(read().removals), Ids{});
}

TEST_F(ReceiptsTest, DeletesOfLifecycleRulesAndOfReplicationAreNotPassedOn) {
  for (const Author::Means means : {Author::Means::kRule, Author::Means::kReplica}) {
    const ObjectRecord version = write();
    run_by(means, del("k", kIncarnation, epoch));
    EXPECT_TRUE(read().versions.back().object.receipts.at(0).skipped);
    run_by(means, removal_of(version));
    EXPECT_EQ(ids_of(read().removals), Ids{});
  }
}

TEST_F(ReceiptsTest, ANoteChangesOnlyTheReceiptOfItsRemote) {
  ObjectRecord version = write();
  EXPECT_EQ(note(version).detail, Detail::kNone);
  EXPECT_TRUE(r.applied.changes.empty());
  version.receipts.at(0) = {"far", 9, {"v"}};
  EXPECT_EQ(r.get("k", kIncarnation, epoch).object, version);
}

TEST_F(ReceiptsTest, ANoteOfAnotherRankIsRefused) {
  const ObjectRecord version = write();
  const NoteCopy other{"b", kIncarnation, "k", version.id, rank_of(version) + 1, {"far", 9, {"v"}}};
  EXPECT_EQ(r.run(other).code, Code::kNotFound);
  EXPECT_EQ(receipts(), Texts{"empty"});
}

TEST_F(ReceiptsTest, ACopyOnTopBuriesTheCopiesOfLaterVersionsAtItsRemote) {
  const std::vector<ObjectRecord> versions = {write(), write(), write(), write(), write()};
  for (const size_t i : {0U, 2U, 4U}) {
    EXPECT_EQ(note(versions[i]).detail, Detail::kNone);
    note(versions[i], true, "other");
  }
  EXPECT_EQ(note(versions[0], false).detail, Detail::kNone) << "only its tags were sent";
  EXPECT_EQ(note(versions[1]).detail, Detail::kCut);
  EXPECT_EQ(receipts(), (Texts{"copied", "copied", "buried", "empty", "buried"}));
  EXPECT_EQ(receipts("other"), (Texts{"copied", "empty", "copied", "empty", "copied"}));
  EXPECT_EQ(note(versions[2]).detail, Detail::kNone) << "the last one is buried already";
  EXPECT_EQ(receipts(), (Texts{"copied", "copied", "copied", "empty", "buried"}));
}

TEST_F(ReceiptsTest, ADeletedVersionLeavesItsReceiptToEachDestinationUntilThatForgetsIt) {
  const ObjectRecord version = write();
  note(version);
  r.run(removal_of(version));
  EXPECT_EQ(read().removals.at(0).object.receipts, (std::vector<CopyReceipt>{{"far", 9, {"v"}}}));
  r.run(ForgetRemovals{kIncarnation, "far", "k", {version.id}});
  EXPECT_EQ(ids_of(read().removals), Ids{});
  EXPECT_EQ(ids_of(read("other").removals), Ids{version.id});
  EXPECT_EQ(note(version).code, Code::kNotFound);
}

TEST_F(ReceiptsTest, TheCopyOfAVersionThatWasDeletedMeanwhileIsNotedInItsRemoval) {
  const ObjectRecord version = write();
  note(write());
  r.run(removal_of(version));
  EXPECT_EQ(note(version).detail, Detail::kCut);
  EXPECT_EQ(read().removals.at(0).object.receipts.at(0).ids, Texts{"v"});
  EXPECT_EQ(receipts(), Texts{"buried"});
}

TEST_F(ReceiptsTest, OnlyTheRemovalsOfAFormerDestinationAreForgottenAtOnce) {
  const ObjectRecord version = write();
  r.run(removal_of(version));
  declare({"replication:other"});
  const auto upkeep = upkeep_of(r.kv, r.shard.keys(), r.shard.site(), {}, {});
  for (const Payload& each : upkeep.value())
    r.run(each);
  EXPECT_EQ(ids_of(read().removals), Ids{});
  EXPECT_TRUE(doubts().empty());
  r.run(ForgetRemovals{kIncarnation, "other"});
  EXPECT_EQ(ids_of(read("other").removals), Ids{version.id});
}

TEST_F(ReceiptsTest, ADeletedVersionLeavesADoubtThatOutlastsItsRemoval) {
  const ObjectRecord version = write();
  r.run(removal_of(version));
  r.run(ForgetRemovals{kIncarnation, "far", "k", {version.id}});
  ASSERT_EQ(doubts().size(), 1U);
  EXPECT_EQ(doubts()[0].change.key, "k");
  EXPECT_EQ(doubts()[0].change.size, version.size);
  EXPECT_FALSE(doubts()[0].must_check);
  r.run(ChangeDoubts{kIncarnation, "far", {}, doubts()});
  EXPECT_TRUE(doubts().empty());
  EXPECT_EQ(doubts("other").size(), 1U);
}

TEST_F(ReceiptsTest, AnExpiredVersionLeavesADoubtOnlyWhereItHasACopy) {
  const ObjectRecord version = write();
  note(version);
  run_by(Author::Means::kRule, removal_of(version));
  EXPECT_EQ(doubts().at(0).change.by.means, Author::Means::kRule);
  EXPECT_TRUE(doubts("other").empty());
}

TEST_F(ReceiptsTest, AChangeThatAFormerPrimaryHasGivenUpOutlastsAGap) {
  Event lost;
  lost.key = "lost";
  ASSERT_EQ(r.run(ResendEvent{"b", kIncarnation, "replication:far", lost}).code, Code::kOk);
  r.run(TrimFeed{"b", kIncarnation, {}, 1, 1});
  ASSERT_EQ(doubts().size(), 1U);
  EXPECT_EQ(doubts()[0].change.key, "lost");
  EXPECT_TRUE(doubts()[0].must_check);
  EXPECT_TRUE(doubts("other").empty());
}

TEST_F(ReceiptsTest, ABucketWaitsForItsRemovalsButNotForItsDoubts) {
  const ObjectRecord version = write();
  r.run(removal_of(version));
  CloseRowIfEmpty close{{"b", kIncarnation, epoch}};
  close.awaited = {"far"};
  EXPECT_EQ(r.run(close).code, Code::kFailedPrecondition);
  r.run(ForgetRemovals{kIncarnation, "far", "k", {version.id}});
  EXPECT_EQ(r.run(close).code, Code::kOk);
}

TEST_F(ReceiptsTest, VersionsAreReadInPagesOrFromTheNewestCopy) {
  const std::vector<ObjectRecord> all = {write(), write(), write(), write()};
  const auto page = ask<KeyVersions>(ReadVersions{kIncarnation, "k", 0, 2, "far"});
  EXPECT_EQ(ids_of(page.versions), (Ids{all[0].id, all[1].id}));
  EXPECT_TRUE(page.more);
  const auto last = ask<KeyVersions>(ReadVersions{kIncarnation, "k", rank_of(all[2]), 2, "far"});
  EXPECT_EQ(ids_of(last.versions), (Ids{all[2].id, all[3].id}));
  EXPECT_FALSE(last.more);

  const ReadVersions since_copy{kIncarnation, "k", rank_of(all[3]), 10, "far", true};
  EXPECT_EQ(ask<KeyVersions>(since_copy).versions.size(), 4U);
  note(all[1]);
  EXPECT_EQ(ids_of(ask<KeyVersions>(since_copy).versions), (Ids{all[1].id, all[2].id, all[3].id}));
}

TEST_F(ReceiptsTest, AScanFindsEachKeyWithVersionsOrRemovalsOnce) {
  for (const char* key : {"a", "a", "a\1", "marked"})
    write(key);
  r.run(del("marked", kIncarnation, epoch));
  r.run(removal_of(write("gone"), "gone"));
  const auto scan = [&](const std::string& remote, const std::string& after, uint32_t limit) {
    return ask<ScannedKeys>(ScanKeys{kIncarnation, remote, after, limit}).keys;
  };
  EXPECT_EQ(scan("far", "", 10), (Texts{"a", "a\1", "gone", "marked"}));
  EXPECT_EQ(scan("far", "a", 2), (Texts{"a\1", "gone"}));
  EXPECT_EQ(scan("fa", "a\1", 10), Texts{"marked"});
  EXPECT_EQ(scan("far", "marked", 10), Texts{});
}

}  // namespace
}  // namespace drumlin::shard::test
