// Several objects at once, over one shard and over many.
#include "router/txn/transactions.h"

#include <gtest/gtest.h>

#include "router/txn/recovery.h"
#include "shard/placement.h"
#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

using store::Operation;

struct TransactionsTest : ::testing::Test {
  void run(const std::function<void()>& body) {
    c.run([&] {
      router = c.router();
      router->start();
      ASSERT_TRUE(router->create_bucket("b", c.in(5s)).ok());
      body();
      ASSERT_TRUE(c.world.sleep_for(1s).ok());  // anchors are told to forget at intervals
      router->stop();
      for (uint32_t s = 0; s < kShards; ++s)
        EXPECT_EQ(c.transactions(s), 0u) << "shard " << s;
    });
  }
  // A key that lies in the shard.
  static std::string key_in(uint32_t shard) {
    for (int i = 0;; ++i) {
      std::string key = "key" + std::to_string(i);
      if (shard::shard_of("b", key, kShards, kShards) == shard) return key;
    }
  }
  static Operation write(std::string key, std::string body) {
    Operation out;
    out.kind = Operation::Kind::kPut;
    out.bucket = "b";
    out.key = std::move(key);
    out.body = Blob(std::move(body));
    return out;
  }
  static Operation absent(std::string key) {
    Operation out;
    out.bucket = "b";
    out.key = std::move(key);
    out.when.absent = true;
    return out;
  }
  Result<store::Transacted> transact(std::vector<Operation> operations) {
    return router->ask(store::Transact{std::move(operations)}, c.in(5s));
  }
  std::string get(const std::string& key) {
    const auto got = router->get_object("b", key, true, {}, UINT64_MAX, c.in(5s));
    return got->found ? std::string(got->body.view()) : "none";
  }

  Cluster c;
  std::unique_ptr<Router> router;
};

TEST_F(TransactionsTest, OneShardTakesOneEntry) {
  run([&] {
    const uint64_t before = c.proposals;
    ASSERT_TRUE(transact({write(key_in(3), "2")}).ok());
    EXPECT_EQ(c.proposals, before + 1);
    EXPECT_EQ(get(key_in(3)), "2");
  });
}

TEST_F(TransactionsTest, AMoveReadsTheExpiryAgainIfTheClocksJumpMeanwhile) {
  run([&] {
    raise_all(c);
    Operation source = write(key_in(1), "1");
    source.attributes.ttl_ms = 48 * 3'600'000;  // outlasts the jump
    ASSERT_TRUE(transact({source}).ok());
    int reads = 0;
    c.before_query = [&](const shard::Query& query) {
      const auto* const asked = get_if<shard::GetObject>(&query);
      if (asked == nullptr || asked->key != source.key) return;
      ++reads;
      c.world.clock().wall_ahead = 24h;
    };
    Operation move = write(key_in(4), "");
    move.from = Operation::Source{"b", source.key, 0, /*moves=*/true};
    const auto moved = transact({move});
    c.before_query = nullptr;
    ASSERT_TRUE(moved.ok()) << moved.status().to_string();
    EXPECT_EQ(moved->outcome, Code::kOk);
    ASSERT_TRUE(c.world.sleep_for(100ms).ok());  // these shards' reads do not wait for locks
    EXPECT_EQ(get(key_in(1)), "none");
    EXPECT_EQ(reads, 2);
    EXPECT_EQ(get(key_in(4)), "1");
  });
}

TEST_F(TransactionsTest, SeveralShardsCommitTogether) {
  run([&] {
    const auto done = transact({write(key_in(1), "1"), write(key_in(4), "4"), absent(key_in(6))});
    ASSERT_TRUE(done.ok()) << done.status().to_string();
    EXPECT_EQ(done->outcome, Code::kOk);
    ASSERT_TRUE(c.world.sleep_for(100ms).ok());
    EXPECT_EQ(get(key_in(1)), "1");
    EXPECT_EQ(get(key_in(4)), "4");
    const auto got = router->get_object("b", key_in(4), false, {}, 0, c.in(5s));
    EXPECT_EQ(got->version, done->results[1].version) << "the client was told";
  });
}

TEST_F(TransactionsTest, OneFailedConditionAbortsAllShards) {
  run([&] {
    ASSERT_TRUE(transact({write(key_in(6), "6")}).ok());
    const auto done = transact({write(key_in(1), "1"), write(key_in(4), "4"), absent(key_in(6))});
    ASSERT_TRUE(done.ok()) << done.status().to_string();
    EXPECT_EQ(done->outcome, Code::kFailedPrecondition);
    EXPECT_EQ(done->results[2].code, Code::kFailedPrecondition);
    EXPECT_EQ(get(key_in(1)), "none");
    EXPECT_EQ(get(key_in(4)), "none");
  });
}

TEST_F(TransactionsTest, AnExplanationHasEveryStep) {
  run([&] {
    const auto steps_of = [&](std::vector<Operation> operations) {
      store::Transact wanted{std::move(operations)};
      wanted.explain = true;
      const auto done = router->ask(std::move(wanted), c.in(5s));
      std::string out;
      for (const store::TransactionStep& each : done->steps) {
        static constexpr const char* kNames[] = {"write",  "prepare", "decide",
                                                 "finish", "fence",   "forget"};
        EXPECT_LE(each.sent, each.answered);
        out += std::string(kNames[static_cast<size_t>(each.what)]) + " " +
               std::to_string(each.shard) + " ";
        if (each.answer != store::TransactionStep::Answer::kYes) out += "no ";
      }
      return out;
    };
    EXPECT_EQ(steps_of({write(key_in(1), "1"), write(key_in(5), "5")}),
              "prepare 1 prepare 5 decide 1 finish 5 forget 1 ");
    EXPECT_EQ(steps_of({write(key_in(3), "3")}), "write 3 ");
    EXPECT_EQ(steps_of({write(key_in(1), "2"), absent(key_in(5))}),
              "prepare 1 prepare 5 no finish 1 ");
    EXPECT_TRUE(transact({write(key_in(1), "3"), write(key_in(5), "3")})->steps.empty());
  });
}

TEST_F(TransactionsTest, NodesWithoutAnAnswerAreNamed) {
  run([&] {
    const auto open = router->ask(store::ListTransactions{}, c.in(5s));
    ASSERT_TRUE(open.ok()) << open.status().to_string();
    ASSERT_EQ(open->silent.size(), 2u);  // the nodes of this test do not know the question
    EXPECT_EQ(open->silent[0].node, 2u);
    EXPECT_FALSE(open->silent[0].why.empty());
  });
}

TEST_F(TransactionsTest, LostAnswersChangeNothing) {
  run([&] {
    for (uint64_t lost = 1; lost < 8; ++lost) {
      c.lost_replies = lost;
      const std::string value = std::to_string(lost);
      const auto done = transact({write(key_in(1), value), write(key_in(4), value)});
      ASSERT_TRUE(done.ok()) << done.status().to_string();
      EXPECT_EQ(done->outcome, Code::kOk);
      ASSERT_TRUE(c.world.sleep_for(500ms).ok());
      EXPECT_EQ(get(key_in(1)), value);
      EXPECT_EQ(get(key_in(4)), value);
    }
  });
}

TEST_F(TransactionsTest, ARetryWithTheSameNameGetsTheFirstAnswer) {
  run([&] {
    const shard::RequestDigest name{3, 5};
    const auto named = [&](Router& through, std::string value) {
      return through.ask(
          store::Transact{{write(key_in(1), std::move(value)), absent(key_in(4))}, name}, c.in(5s));
    };
    const auto find = [&] { return *router->ask(store::FindTransaction{name}, c.in(5s)); };
    EXPECT_EQ(find().state, store::FoundTransaction::State::kUnknown);
    const auto first = named(*router, "1");
    ASSERT_TRUE(first.ok()) << first.status().to_string();
    EXPECT_EQ(first->outcome, Code::kOk);
    const auto other = c.router();
    other->start();
    const auto again = named(*other, "2");
    ASSERT_TRUE(again.ok()) << again.status().to_string();
    EXPECT_EQ(again->results, first->results);
    EXPECT_EQ(get(key_in(1)), "1");
    EXPECT_EQ(find().transacted.results, first->results);
    ASSERT_TRUE(c.world.sleep_for(1s).ok());
    other->stop();
  });
}

TEST_F(TransactionsTest, ANamedRefusalIsStored) {
  run([&] {
    const shard::RequestDigest name{3, 6};
    ASSERT_TRUE(transact({write(key_in(4), "4")}).ok());
    const store::Transact wanted{{write(key_in(1), "1"), absent(key_in(4))}, name};
    EXPECT_EQ(router->ask(wanted, c.in(5s))->outcome, Code::kFailedPrecondition);
    ASSERT_TRUE(router->delete_object("b", key_in(4), {}, c.in(5s)).ok());
    EXPECT_EQ(router->ask(wanted, c.in(5s))->outcome, Code::kFailedPrecondition);
    EXPECT_EQ(get(key_in(1)), "none");
  });
}

TEST_F(TransactionsTest, ManyObjectsAreReadAtOnce) {
  run([&] {
    std::vector<Operation> writes;
    store::GetObjects wanted;
    for (int i = 0; i < 40; ++i) {
      const std::string key = "key" + std::to_string(i);
      // In some shard the bodies exceed one answer.
      if (i % 4 != 0)
        writes.push_back(write(key, std::string(1 << 20, static_cast<char>('0' + i))));
      wanted.names.push_back({"b", key});
    }
    ASSERT_TRUE(router->ask(store::RunBatch{std::move(writes)}, c.in(5s)).ok());
    const auto got = router->ask(std::move(wanted), c.in(5s));
    ASSERT_TRUE(got.ok()) << got.status().to_string();
    ASSERT_EQ(got->objects.size(), 40u);
    for (int i = 0; i < 40; ++i) {
      const auto& each = got->objects[static_cast<size_t>(i)];
      ASSERT_EQ(each.found, i % 4 != 0) << i;
      if (!each.found) continue;
      EXPECT_EQ(each.body.view()[0], '0' + i);
      EXPECT_EQ(each.body.size(), size_t{1} << 20);
    }
  });
}

TEST_F(TransactionsTest, ARecreatedBucketIsFound) {
  run([&] {
    const auto other = c.router();  // its cached record becomes stale
    other->start();
    ASSERT_TRUE(other->check_bucket("b", c.in(5s)).ok());
    ASSERT_TRUE(router->delete_bucket("b", c.in(5s)).ok());
    ASSERT_TRUE(router->create_bucket("b", c.in(5s)).ok());
    const auto done =
        other->ask(store::Transact{{write(key_in(1), "1"), write(key_in(4), "4")}}, c.in(5s));
    ASSERT_TRUE(done.ok()) << done.status().to_string();
    EXPECT_EQ(done->outcome, Code::kOk);
    const auto batch =
        other->ask(store::RunBatch{{write(key_in(1), "2"), absent(key_in(4))}}, c.in(5s));
    ASSERT_TRUE(batch.ok());
    EXPECT_EQ(batch->results[0].code, Code::kOk);
    EXPECT_EQ(batch->results[1].code, Code::kFailedPrecondition);
    EXPECT_EQ(get(key_in(1)), "2");
    ASSERT_TRUE(c.world.sleep_for(1s).ok());
    other->stop();
  });
}

TEST_F(TransactionsTest, ABatchIsAppliedOnceWhicheverRecordItsAttemptsHaveCached) {
  run([&] {
    ASSERT_TRUE(router->create_bucket("second", c.in(5s)).ok());
    for (const bool several_buckets : {false, true}) {
      const std::string bucket = several_buckets ? "again-2" : "again-1";
      ASSERT_TRUE(router->ask(store::CreateBucket{bucket, 1}, c.in(5s)).ok());
      const auto one = c.router();
      const auto two = c.router();
      ASSERT_TRUE(one->check_bucket(bucket, c.in(5s)).ok());
      ASSERT_TRUE(two->check_bucket(bucket, c.in(5s)).ok());
      ASSERT_TRUE(router->delete_bucket(bucket, c.in(5s)).ok());
      ASSERT_TRUE(router->create_bucket(bucket, c.in(5s)).ok());
      // Deletes, because a put into a bucket reads its record anyway.
      store::RunBatch batch{{}, {7, several_buckets ? 2U : 1U}};
      for (uint32_t i = 0; i < 40; ++i) {
        Operation& op = batch.operations.emplace_back();
        op.kind = Operation::Kind::kDelete;
        op.bucket = several_buckets && i % 2 == 0 ? "second" : bucket;
        op.key = std::to_string(i);
      }
      const auto first = one->ask(batch, c.in(5s));
      ASSERT_TRUE(first.ok()) << first.status().to_string();
      for (Router* const through : {one.get(), two.get(), router.get()})
        EXPECT_EQ(through->ask(batch, c.in(5s)).value().results, first->results) << bucket;
      one->stop();
      two->stop();
      ASSERT_TRUE(c.world.sleep_for(1s).ok());
    }
  });
}

TEST_F(TransactionsTest, ABatchThatMetARefusedDeletionIsCompletedByItsRetry) {
  run([&] {
    ASSERT_TRUE(transact({write(key_in(1), "old")}).ok());
    const shard::BucketRecord before = *c.record("b");
    const auto client = c.client();
    // The driver of the deletion stalls after it has closed one empty partition.
    ASSERT_TRUE(client->write(0, command_of(shard::BeginDelete{"b"}), c.in(5s)).ok());
    const shard::CloseRowIfEmpty close{{"b", before.incarnation, c.record("b")->epoch}};
    ASSERT_TRUE(client->write(4, command_of(close), c.in(5s)).ok());
    const store::RunBatch batch{{write(key_in(1), "1"), write(key_in(4), "4")}, {7, 1}};
    EXPECT_TRUE(router->ask(batch, c.in(5s)).is(Code::kOutcomeUnknown));
    ASSERT_TRUE(transact({write(key_in(1), "later")}).ok());

    EXPECT_TRUE(router->delete_bucket("b", c.in(5s)).is(Code::kFailedPrecondition));
    const auto retry = router->ask(batch, c.in(5s));
    ASSERT_TRUE(retry.ok()) << retry.status().to_string();
    EXPECT_EQ(get(key_in(1)), "later");
    EXPECT_EQ(get(key_in(4)), "4");
  });
}

TEST_F(TransactionsTest, ANamedRefusalIsStoredIfAnotherShardCannotBeAsked) {
  run([&] {
    ASSERT_TRUE(transact({write(key_in(2), "2")}).ok());
    const store::Transact wanted{{absent(key_in(2)), write(key_in(4), "no room")},
                                 shard::RequestDigest{3, 6}};
    c.stuck_bucket = "no room";
    c.stuck_code = Code::kNoSpace;
    EXPECT_EQ(router->ask(wanted, c.in(5s))->outcome, Code::kFailedPrecondition);
    c.stuck_bucket.clear();
    ASSERT_TRUE(router->delete_object("b", key_in(2), {}, c.in(5s)).ok());
    EXPECT_EQ(router->ask(wanted, c.in(5s))->outcome, Code::kFailedPrecondition);
  });
}

TEST_F(TransactionsTest, AllKeysGetTheSameVersioningWhileItChanges) {
  run([&] {
    raise_all(c);
    const shard::BucketRecord before = *c.record("b");
    const auto client = c.client();
    // The driver of the change dies after the catalogue and one partition.
    const shard::Configure enable{"b", before.incarnation, before.epoch,
                                  std::string(shard::kVersioningItem),
                                  std::string(shard::kVersioningEnabled)};
    ASSERT_TRUE(client->write(0, command_of(enable), c.in(5s)).ok());
    const shard::ReopenRow reopen{
        {"b", before.incarnation, before.epoch + 1, false, shard::Versioning::kEnabled}};
    ASSERT_TRUE(client->write(1, command_of(reopen), c.in(5s)).ok());

    const auto done = transact({write(key_in(1), "1"), write(key_in(4), "4")});
    ASSERT_TRUE(done.ok()) << done.status().to_string();
    EXPECT_TRUE(done->results.at(0).named.has_value());
    EXPECT_TRUE(done->results.at(1).named.has_value());
  });
}

TEST(TransactionRecoveryTest, APrepareThatAFrozenShardHasRefusedEndsTheTransaction) {
  struct Anchor final : replica::ReplicaSet {
    using ReplicaSet::ReplicaSet;
    std::vector<std::pair<uint32_t, shard::Locks::Open>> open_transactions() const override {
      shard::Locks::Open open;
      open.id = {1, 9, 1, 1};
      open.others = {2};
      open.index = 1;
      open.numbers = {1};
      return {{1, open}};
    }
  };
  Cluster c;
  replica::Services services = c.storage.services(c.world, c.world.observer());
  Anchor own(services, {}, {});
  c.run([&] {
    raise_all(c);
    // The session answers a Fence as it has answered the Prepare.
    c.before_apply = [&](uint32_t /*shard*/, const shard::Command& command) {
      shard::Reply refusal;
      refusal.code = Code::kReadOnly;
      const bool is_fence = holds_alternative<shard::Fence>(command.payload);
      c.replace_reply = is_fence ? shard::encode(refusal) : "";
    };
    const auto client = c.client();
    TransactionRecovery recovery(c.world, c.world.observer(), *client, own);
    for (int scan = 0; scan < 2; ++scan) {
      recovery.scan();
      ASSERT_TRUE(c.world.sleep_for(TransactionRecovery::kTimeout).ok());
    }
    EXPECT_EQ(c.world.observer().metrics.total("drumlin_transactions_resolved_total"), 1);
  });
}

}  // namespace
}  // namespace drumlin::router::test
