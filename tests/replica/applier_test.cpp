// The applier: entries to kv and bodies in one batch, on the reactor or off it, and queries in
// between.
#include "replica/applier.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "replica/packs/packed_reads.h"
#include "shard/query.h"
#include "tests/support/no_watch.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

constexpr uint32_t kShard = 3;

template <typename T>
raft::Entry entry(uint64_t index, T payload) {
  shard::Command command;
  command.payload = std::move(payload);
  return {Term(1), LogIndex(index), raft::EntryKind::kCommand, Blob(shard::encode(command))};
}
raft::Entry noop(uint64_t index) {
  return {Term(1), LogIndex(index), raft::EntryKind::kNoop, Blob()};
}
raft::Entry open_row() {
  return entry(1, shard::InstallRow{"b", 1, 1});
}
raft::Entry put(uint64_t index, std::string key, std::string_view body) {
  shard::Put out;
  out.bucket = "b";
  out.incarnation = out.epoch = 1;
  out.key = std::move(key);
  out.body = body;
  return entry(index, std::move(out));
}
QueryRequest get(std::string key, ByteRange range = {}) {
  QueryRequest out;
  out.shard = kShard;
  out.query = shard::encode_query(shard::GetObject{"b", 1, 1, std::move(key)});
  out.want_body = true;
  out.range = range;
  return out;
}

// Where the applier stood when each effect was told.
class Watch final : public drumlin::test::NoWatch {
 public:
  void applied(GroupId group, LogIndex index, Term term, std::string_view command,
               std::string_view reply) override {
    EXPECT_EQ(group, GroupId(kShard));
    EXPECT_EQ(term, Term(1));
    EXPECT_FALSE(command.empty());
    EXPECT_FALSE(reply.empty());
    told.emplace_back(index, applier->applied());
  }

  const Applier* applier = nullptr;
  std::vector<std::pair<LogIndex, LogIndex>> told;
};

struct ApplierTest : ::testing::Test {
  ApplierTest() : services(storage.services(world, world.observer())) { open(); }
  void open() { applier = *Applier::open(services, kShard); }
  void apply(const raft::Entry& e) { ASSERT_TRUE(applier->try_apply(e, reply).ok()); }
  Result<QueryReply> ask(const QueryRequest& request, Instant deadline) {
    PackedReads none;
    return applier->query(request, deadline, none);
  }
  QueryReply query(const QueryRequest& request) {
    Result<QueryReply> out = Status(Code::kCancelled);
    world.run([&] { out = ask(request, kNever); });
    return out.value();
  }
  std::string body(const QueryRequest& request) { return std::string(query(request).body.view()); }

  drumlin::test::World world;
  drumlin::test::Storage storage;
  Services services;
  std::unique_ptr<Applier> applier;
  std::string reply;
};

TEST_F(ApplierTest, EffectsAndAppliedIndexAreOneBatch) {
  apply(open_row());
  apply(put(2, "k", "hello"));
  EXPECT_EQ(shard::decode_reply(reply)->version, 2u);
  EXPECT_EQ(applier->applied(), LogIndex(2));
  const std::string body_key = drumlin::test::MapBodies::key({kShard, 1, 2, 0});
  EXPECT_EQ(storage.kv.state().at(body_key), "hello");
  apply(put(3, "k", "x"));
  EXPECT_FALSE(storage.kv.state().contains(body_key)) << "dropped with the record that named it";
  EXPECT_EQ(body(get("k")), "x");
}

// A crash between the write and the end of the job must not hide what came of the entry.
TEST_F(ApplierTest, EffectsAreToldAtOnce) {
  Watch watch;
  services.watch = &watch;
  watch.applier = applier.get();
  apply(open_row());
  world.run([&] { ASSERT_TRUE(applier->apply(put(2, "k", "hello"), reply).ok()); });
  using Told = std::pair<LogIndex, LogIndex>;
  EXPECT_EQ(watch.told,
            (std::vector<Told>{{LogIndex(1), LogIndex(0)}, {LogIndex(2), LogIndex(1)}}));
}

TEST_F(ApplierTest, AnObjectOfManyPartsIsAJobsWork) {
  apply(open_row());
  apply(entry(2, shard::BeginUpload{"b", 1, 1, "k", {}, {}}));
  shard::CompleteUpload complete;
  complete.bucket = "b";
  complete.incarnation = complete.epoch = 1;
  complete.key = "k";
  complete.upload = 2;
  uint64_t index = 3;
  for (uint32_t number = 1; number <= 200; ++number, index += 2) {
    apply(entry(index, shard::BeginBody{"b", 1, 1, 1, 1}));
    const shard::LargeBody body{shard::body_number(LogIndex(index), Term(1)), 5, 10, {1}};
    apply(entry(index + 1, shard::PutPart{"b", 1, 1, "k", 2, number, "etag", {}, body}));
    complete.parts.push_back({number, body.number});
  }
  const raft::Entry last = entry(index, complete);
  EXPECT_TRUE(applier->try_apply(last, reply).is(Code::kWouldBlock));
  world.run([&] { EXPECT_TRUE(applier->apply(last, reply).ok()); });
  EXPECT_EQ(shard::decode_reply(reply)->code, Code::kOk);
}

TEST_F(ApplierTest, TheReactorSeesARunOnlyAtItsEnd) {
  apply(open_row());
  const uint64_t hash = applier->state_hash();
  Applier::Run run = applier->begin_run({{put(2, "k", "a")}, {put(3, "k", "b")}}).value();
  EXPECT_FALSE(applier->begin_run({{put(2, "k", "a")}}));
  applier->apply_run(run);
  EXPECT_TRUE(applier->locked());
  EXPECT_EQ(applier->applied(), LogIndex(1));
  EXPECT_EQ(applier->state_hash(), hash);
  ASSERT_TRUE(applier->end_run(run).ok());
  EXPECT_EQ(applier->applied(), LogIndex(3));
  EXPECT_EQ(shard::decode_reply(run.steps.at(0).reply)->version, 2U);
  EXPECT_EQ(run.steps.at(1).effects.objects_written, 1U);
  EXPECT_EQ(body(get("k")), "b");
}

TEST_F(ApplierTest, ARunEndsAtAnEntryThatWouldBlock) {
  apply(open_row());
  storage.kv.blocked = true;
  Applier::Run run = applier->begin_run({{put(2, "k", "a")}, {put(3, "k", "b")}}).value();
  applier->apply_run(run);
  EXPECT_TRUE(applier->end_run(run).is(Code::kWouldBlock));
  EXPECT_TRUE(run.steps.empty());
  EXPECT_EQ(applier->applied(), LogIndex(1));
  EXPECT_FALSE(applier->locked());
}

TEST_F(ApplierTest, NoopMovesTheIndex) {
  apply(noop(1));
  EXPECT_EQ(applier->applied(), LogIndex(1));
  EXPECT_TRUE(reply.empty());
}

TEST_F(ApplierTest, ReopenedItGoesOnWhereTheKvStands) {
  apply(open_row());
  apply(put(2, "k", "hello"));
  const shard::Digest digest = applier->digest().value();
  open();
  EXPECT_EQ(applier->applied(), LogIndex(2));
  EXPECT_EQ(applier->digest().value(), digest);
  apply(put(3, "k", "again"));
  EXPECT_EQ(body(get("k")), "again");
}

TEST_F(ApplierTest, Ranges) {
  apply(open_row());
  apply(put(2, "k", "0123456789"));
  apply(put(3, "empty", ""));
  EXPECT_EQ(body(get("k")), "0123456789");
  EXPECT_EQ(body(get("k", {2, 4})), "234");
  EXPECT_EQ(query(get("k", {2, 4})).first, 2u);
  EXPECT_EQ(body(get("k", {7, std::nullopt})), "789");
  EXPECT_EQ(body(get("k", {7, 100})), "789");
  EXPECT_EQ(body(get("k", {0, 0})), "0");
  EXPECT_EQ(body(get("k", {std::nullopt, 4})), "6789");
  EXPECT_EQ(query(get("k", {std::nullopt, 4})).first, 6u);
  EXPECT_EQ(body(get("k", {std::nullopt, 100})), "0123456789");
  for (const QueryReply& none : {query(get("k", {10, std::nullopt})), query(get("k", {10, 12})),
                                 query(get("k", {std::nullopt, 0})), query(get("empty", {0, 0})),
                                 query(get("empty", {std::nullopt, 5}))}) {
    EXPECT_TRUE(none.unsatisfiable);
    EXPECT_TRUE(none.body.empty());
  }
  EXPECT_FALSE(query(get("empty")).unsatisfiable);
  QueryRequest head = get("k", {2, 4});
  head.want_body = false;
  EXPECT_TRUE(query(head).body.empty());
  EXPECT_TRUE(query(get("missing", {2, 4})).body.empty());
}

TEST_F(ApplierTest, MoreThanTheLimitIsLeftOut) {
  apply(open_row());
  apply(put(2, "k", "0123456789"));
  QueryRequest limited = get("k");
  limited.max_body = 4;
  const QueryReply left_out = query(limited);
  EXPECT_TRUE(left_out.body_left_out);
  EXPECT_TRUE(left_out.body.empty());
  EXPECT_EQ(shard::object_in_reply(left_out.reply).value()->size, 10u);
  limited.range = {3, 7};
  EXPECT_TRUE(query(limited).body_left_out);
  limited.range = {3, 6};
  EXPECT_FALSE(query(limited).body_left_out);
  EXPECT_EQ(body(limited), "3456");
  limited.range = {10, std::nullopt};
  EXPECT_TRUE(query(limited).unsatisfiable);
  EXPECT_FALSE(query(limited).body_left_out);
}

TEST_F(ApplierTest, WhatWouldBlockIsRunAgainOffTheReactor) {
  apply(open_row());
  apply(put(2, "k", "hello"));
  storage.kv.blocked = true;
  const auto before = storage.kv.state();
  EXPECT_TRUE(applier->try_apply(put(3, "k", "later"), reply).is(Code::kWouldBlock));
  EXPECT_EQ(applier->applied(), LogIndex(2));
  EXPECT_EQ(storage.kv.state(), before);
  world.run([&] { ASSERT_TRUE(applier->apply(put(3, "k", "later"), reply).ok()); });
  EXPECT_EQ(applier->applied(), LogIndex(3));
  EXPECT_EQ(shard::decode_reply(reply)->version, 3u);
  EXPECT_EQ(body(get("k")), "later");
  EXPECT_FALSE(applier->locked());
}

// Only a few reads that need the disk run at a time; slow ones must not have those behind them run
// for nobody.
TEST_F(ApplierTest, AReadThatHasWaitedTooLongIsNotRun) {
  apply(open_row());
  apply(put(2, "k", "hello"));
  storage.kv.blocked = true;
  world.job_time = 10s;
  const size_t before = world.jobs;
  const Instant start = world.clock().now();
  std::vector<Code> codes;
  std::vector<Duration> patiences(ShardJobs::kMaxReading, 20s);
  patiences.insert(patiences.end(), {5s, 10s, 15s});
  for (const Duration patience : patiences) {
    world.spawn("reader", [this, start, patience, &codes] {
      const auto out = ask(get("k"), start + patience);
      codes.push_back(out.ok() ? Code::kOk : out.code());
    });
  }
  world.run([] {});
  EXPECT_EQ(codes.front(), Code::kTimeout);
  EXPECT_EQ(std::count(codes.begin(), codes.end(), Code::kTimeout), 2);
  EXPECT_EQ(codes.back(), Code::kOk);
  EXPECT_EQ(world.jobs - before, ShardJobs::kMaxReading + 1);
  EXPECT_FALSE(applier->locked());
}

struct ApplierWithJobs : ApplierTest {
  ApplierWithJobs() {
    apply(open_row());
    apply(put(2, "k", "hello"));
    world.job_time = 10s;
  }
  // At that second, with a kv that has nothing in memory or everything.
  void read_at(int second, bool cold) {
    world.spawn("reader", [this, second, cold] {
      (void)world.sleep_for(std::chrono::seconds(second));
      storage.kv.blocked = cold;
      const std::string got(ask(get("k"), kNever)->body.view());
      note(fmt::format("read of {}: {}", second, got));
    });
  }
  void write_at(int second) {
    world.spawn("writer", [this, second] {
      (void)world.sleep_for(std::chrono::seconds(second));
      ASSERT_TRUE(applier->apply(put(3, "k", "later"), reply).ok());
      note("write");
    });
  }
  void note(const std::string& what) {
    ended.push_back(fmt::format("{} at {}", what, (world.clock().now() - start) / 1s));
  }
  const Instant start = world.clock().now();
  std::vector<std::string> ended;
};

TEST_F(ApplierWithJobs, AReadFromTheDiskDelaysNoOtherRead) {
  read_at(1, true);
  read_at(2, true);
  read_at(3, false);
  world.run([] {});
  EXPECT_EQ(ended, (std::vector<std::string>{"read of 3: hello at 3", "read of 1: hello at 11",
                                             "read of 2: hello at 12"}));
}

TEST_F(ApplierWithJobs, AWriteWaitsForEarlierJobsAndRunsAlone) {
  read_at(1, true);
  write_at(2);
  read_at(3, true);    // queues behind the write
  read_at(4, false);   // the write only waits
  read_at(15, false);  // the write runs; afterwards this needs no job
  world.run([] {});
  EXPECT_EQ(ended, (std::vector<std::string>{"read of 4: hello at 4", "read of 1: hello at 11",
                                             "write at 21", "read of 15: later at 21",
                                             "read of 3: later at 31"}));
}

TEST_F(ApplierTest, DamagedBodiesAreErrorsNotBytes) {
  apply(open_row());
  apply(put(2, "k", "hello"));
  const std::string body_key = drumlin::test::MapBodies::key({kShard, 1, 2, 0});
  storage.kv.state()[body_key] = "hell";
  world.run([&] { EXPECT_TRUE(ask(get("k"), kNever).is(Code::kCorrupt)); });
  world.run([&] { EXPECT_TRUE(ask(get("k", {0, 2}), kNever).ok()) << "that part is there"; });
  storage.kv.state().erase(body_key);
  world.run([&] { EXPECT_FALSE(ask(get("k"), kNever).ok()); });
}

TEST_F(ApplierTest, MalformedQueriesAreRefused) {
  QueryRequest bad = get("k");
  bad.query = "x";
  world.run([&] { EXPECT_TRUE(ask(bad, kNever).is(Code::kCorrupt)); });
  // A body of something that is no object.
  bad.query = shard::encode_query(shard::ListBuckets{});
  world.run([&] { EXPECT_FALSE(ask(bad, kNever).ok()); });
}

TEST_F(ApplierTest, AStateThatIsGivenUpIsGoneForGood) {
  apply(open_row());
  apply(put(2, "k", "old"));
  const uint64_t first = applier->state_hash();
  // Of a snapshot that never arrived.
  world.run([&] {
    applier->stage({{}, std::vector<SnapshotPart::Row>{{"\x7f", "left over"}}}, false);
  });
  world.run([&] { applier->rebuild(); });
  EXPECT_EQ(applier->applied(), LogIndex());
  EXPECT_GT(storage.kv.flushes, 0);
  open();
  EXPECT_EQ(applier->applied(), LogIndex()) << "after a restart too";
  EXPECT_EQ(applier->installed(), LogIndex());
  apply(open_row());
  apply(put(2, "k", "old"));
  EXPECT_EQ(applier->state_hash(), first) << "the same entries, the same state";
  EXPECT_EQ(applier->digest()->state, first) << "and nothing else is in it";
  EXPECT_EQ(body(get("k")), "old");
}

TEST_F(ApplierTest, ANodeThatKnowsLessThanTheOthersSaysSo) {
  services.options.known_level = 0;
  services.options.alone = false;
  open();
  const raft::Entry raise = entry(1, shard::RaiseLevel{1, "a name"});
  EXPECT_DEATH((void)applier->try_apply(raise, reply).ok(),
               "shard 3 cannot apply entry 1: .*level 1 .a name.*cluster.features");

  // The same as a snapshot.
  services.options.known_level = 1;
  open();
  apply(raise);
  std::vector<SnapshotPart::Row> rows;
  const std::string prefix = applier->keys().all();
  for (const auto& [key, value] : storage.kv.state()) {
    if (key.starts_with(prefix)) rows.push_back({key.substr(prefix.size()), value});
  }
  storage.kv.state().clear();
  services.options.known_level = 0;
  open();
  world.run([&] {
    applier->stage({{}, rows, true}, false);
    EXPECT_DEATH((void)applier->install(LogIndex(1), Term(1)),
                 "shard 3 cannot take the leader's state: .*a name.*cluster.features");
  });
}

TEST_F(ApplierTest, ADamagedKvHaltsTheNodeWhereOthersCanHelp) {
  apply(open_row());
  apply(put(2, "k", "old"));
  for (auto& [key, value] : storage.kv.state())
    value = "\1damaged";
  EXPECT_TRUE(applier->try_apply(put(3, "k", "x"), reply).is(Code::kCorrupt)) << "nobody can";
  EXPECT_EQ(applier->applied(), LogIndex(2));
  services.options.alone = false;
  EXPECT_DEATH((void)applier->try_apply(put(3, "k", "x"), reply).ok(),
               "key-value store cannot be used");
  EXPECT_FALSE(Applier::open(services, kShard).ok());
}

}  // namespace
}  // namespace drumlin::replica
