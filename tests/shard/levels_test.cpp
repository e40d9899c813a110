// Feature levels (shard/features.h), and the changes that entries say they made (shard/change.h).
#include "shard/features.h"

#include <gtest/gtest.h>

#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

RaiseLevel raised_to(uint32_t level = kNewestLevel) {
  return {level, "a name"};
}

TEST(Levels, OnlyRise) {
  Replica r;
  EXPECT_EQ(r.shard.level(), 0u);
  r.run(raised_to());
  EXPECT_EQ(r.shard.level(), kNewestLevel);
  r.run(raised_to(0));
  EXPECT_EQ(r.shard.level(), kNewestLevel);
}

TEST(Levels, AreStored) {
  Replica r;
  r.run(raised_to());
  Shard again(kShard, 1);
  ASSERT_TRUE(again.load(r.kv).ok());
  EXPECT_EQ(again.level(), kNewestLevel);
  EXPECT_EQ(again.state_hash(), r.shard.state_hash());
}

TEST(Levels, AnOlderNodeRefusesTheEntryByName) {
  Replica r;
  Shard older(kShard, 1, kNewestLevel - 1);
  kv::Batch batch;
  const auto refused =
      older.apply(r.kv, batch, LogIndex(1), Term(1), encode(command_of(raised_to(), {}, {})));
  ASSERT_TRUE(refused.is(Code::kUnsupported));
  EXPECT_NE(refused.status().message().find("a name"), std::string::npos);
}

// Logs of 11cb347, which knew no levels.
TEST(Levels, ACorrectionOfTheTimeIsAppliedAtAnyLevel) {
  Replica r;
  r.shard = Shard(kShard, 1, 0);
  EXPECT_EQ(r.run(CorrectTime()).code, Code::kOk);
  EXPECT_EQ(r.shard.level(), 0u);
}

TEST(Levels, AnOlderNodeRefusesTheDataByName) {
  Replica r;
  r.run(raised_to());
  Shard older(kShard, 1, kNewestLevel - 1);
  const Status refused = older.load(r.kv);
  ASSERT_TRUE(refused.is(Code::kUnsupported));
  EXPECT_NE(refused.message().find("a name"), std::string::npos) << refused.message();
}

TEST(Levels, CommandsSayWhatTheyNeed) {
  const auto level = [](Payload payload) {
    return level_of(encode(command_of(std::move(payload))));
  };
  EXPECT_EQ(level(Put()), 0u);
  EXPECT_EQ(level(RaiseLevel()), 0u) << "it is what raises it";
  EXPECT_EQ(level(CorrectTime()), 1u);
  EXPECT_EQ(level(SetTags()), 2u);
  Put tagged;
  tagged.attributes.tags = {{"a", "b"}};
  EXPECT_EQ(level(tagged), 2u) << "by a field";
  PutIf known;
  known.when.versions = {5};
  EXPECT_EQ(level(known), 3u) << "a release that ignored it would overwrite another version";
  EXPECT_EQ(level(CreateBucket{"b", 1}), 0u);
  EXPECT_EQ(level(CreateBucket{"~n", 1, 0, 9, true}), kTransactions);
  EXPECT_EQ(level(InstallRow{"~n", 1, 1, true}), kTransactions);
  std::string later = encode(command_of(Put()));
  later[1] = static_cast<char>(0xff);
  EXPECT_EQ(level_of(later), UINT32_MAX);
}

TEST(Levels, ACommandWithAFieldOfALaterLevelIsRefused) {
  Put tagged;
  tagged.attributes.tags = {{"a", "b"}};
  std::string bytes = encode(command_of(tagged));
  EXPECT_EQ(get<Put>(decode_command(bytes)->payload).attributes.tags, tagged.attributes.tags);
  bytes[0] = static_cast<char>(0x80 | (kNewestLevel + 1));
  const auto refused = decode_command(bytes);
  ASSERT_TRUE(refused.is(Code::kUnsupported));
  EXPECT_NE(refused.status().message().find("feature level " + std::to_string(kNewestLevel + 1)),
            std::string::npos);
}

TEST(Levels, AnEarlierReleaseGetsAnswersThatItCanRead) {
  GetObjectReply got;
  got.object.emplace().attributes.etag = "e";
  const std::string plain = encode(got);
  got.object->attributes.tags = {{"a", "b"}};
  const std::string get = encode_query(GetObject{"b", 5, 6, "k"});
  EXPECT_EQ(reply_for_level(1, get, encode(got)).value(), plain);
  EXPECT_EQ(reply_for_level(kObjectTags, get, encode(got)).value(), encode(got));

  ListPartitionReply listed;
  listed.items.emplace_back().key = "k";
  const std::string without = encode(listed);
  listed.items[0].storage_class = "GLACIER";
  listed.items[0].checksum = "CRC32";  // an added field without a level
  const std::string list = encode_query(ListPartition{"b", 5, 6, "", "", "", false, 9});
  EXPECT_EQ(reply_for_level(0, list, encode(listed)).value(), without);
  EXPECT_EQ(reply_for_level(1, list, encode(listed)).value(), encode(listed));

  ListBucketsReply buckets;
  buckets.records.resize(1);
  buckets.records[0].name = "bucket";
  const std::string without_namespaces = encode(buckets);
  buckets.records.push_back(buckets.records[0]);
  buckets.records[1].name = "~namespace";
  const std::string names = encode_query(ListBuckets{});
  EXPECT_EQ(reply_for_level(2, names, encode(buckets)).value(), without_namespaces);
  EXPECT_EQ(reply_for_level(kTransactions, names, encode(buckets)).value(), encode(buckets));
}

TEST(Levels, TheFirstReleaseGetsRepliesWithoutTheTimesOfTheLeader) {
  const std::string plain = encode(refused(Detail::kStaleBucket));
  std::string timed = plain;
  add_lock_wait(timed, 7);
  add_log_times(timed, {1, 2, 3});
  ASSERT_NE(timed, plain);
  EXPECT_EQ(without_times(timed).value(), plain);
}

TEST(Changes, SayWhatAnEntryDidToAnObject) {
  Replica r;
  r.open_row();
  r.run(put("k", "one"));
  ASSERT_EQ(r.applied.changes.size(), 1u);
  EXPECT_EQ(r.applied.changes[0].what, Change::What::kObjectWritten);
  EXPECT_EQ(r.applied.changes[0].bucket, "b");
  EXPECT_EQ(r.applied.changes[0].key, "k");
  EXPECT_EQ(r.applied.changes[0].version, 2u);
  EXPECT_FALSE(r.applied.changes[0].before);
  EXPECT_EQ(r.applied.changes[0].after->size, 3u);

  r.run(put("k", "four"));
  ASSERT_EQ(r.applied.changes.size(), 1u);
  EXPECT_EQ(r.applied.changes[0].before->version, 2u);
  EXPECT_EQ(r.applied.changes[0].after->version, 3u);

  r.run(del("k"));
  ASSERT_EQ(r.applied.changes.size(), 1u);
  EXPECT_EQ(r.applied.changes[0].what, Change::What::kObjectDeleted);
  EXPECT_EQ(r.applied.changes[0].before->size, 4u);
  EXPECT_FALSE(r.applied.changes[0].after);

  r.run(del("k"));
  EXPECT_TRUE(r.applied.changes.empty()) << "there was nothing to delete";
  r.run(put("k", "x", kIncarnation, 0));
  EXPECT_TRUE(r.applied.changes.empty()) << "refused";
}

TEST(Changes, ARetryChangesNothing) {
  Replica r;
  r.open_row();
  const Session session{2, 3, 4, 3};
  r.run(put("k", "x"), session);
  EXPECT_EQ(r.applied.changes.size(), 1u);
  r.run(put("k", "x"), session);
  EXPECT_TRUE(r.applied.changes.empty());
}

TEST(Changes, BucketsAppearWhenTheyAreActiveAndGoWhenThatIsDecided) {
  Replica r;
  const uint64_t incarnation = r.run(CreateBucket{"b", 4}).bucket->incarnation;
  EXPECT_TRUE(r.applied.changes.empty());
  r.run(ActivateBucket{"b", incarnation});
  ASSERT_EQ(r.applied.changes.size(), 1u);
  EXPECT_EQ(r.applied.changes[0].what, Change::What::kBucketCreated);
  r.run(ActivateBucket{"b", incarnation});
  EXPECT_TRUE(r.applied.changes.empty()) << "it was active";
  r.run(BeginDelete{"b"});
  EXPECT_TRUE(r.applied.changes.empty());
  r.run(DecideDelete{"b", incarnation, 1, true});
  ASSERT_EQ(r.applied.changes.size(), 1u);
  EXPECT_EQ(r.applied.changes[0].what, Change::What::kBucketDeleted);
}

}  // namespace
}  // namespace drumlin::shard::test
