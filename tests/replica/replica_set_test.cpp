// The replicas of one node: what it takes in while its disk or its followers are slow. The test
// drives the groups itself; nothing reaches the disk before settle().
#include "replica/replica_set.h"

#include <gtest/gtest.h>

#include "shard/command.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

constexpr size_t kQueueBytes = 1000;

wal::Wal::Options small_queue() {
  wal::Wal::Options options;
  options.queue_bytes = kQueueBytes;
  return options;
}

raft::Message from_leader(raft::MessageType type) {
  raft::Message m;
  m.type = type;
  m.from = NodeId(2);
  m.to = NodeId(1);
  m.term = Term(1);
  return m;
}

raft::Message append_of_one(size_t bytes) {
  raft::Message m = from_leader(raft::MessageType::kAppend);
  m.entries.push_back(
      raft::Entry{Term(1), LogIndex(1), raft::EntryKind::kCommand, Blob(std::string(bytes, 'x'))});
  return m;
}

std::string command_of(size_t bytes) {
  shard::Command command;
  shard::Put put;
  put.bucket = "b";
  put.key = "k";
  const std::string body(bytes, 'x');
  put.body = body;
  command.payload = std::move(put);
  return shard::encode(command);
}

// Node 1 with `groups` shards, in each of which the nodes of `voters` vote.
struct ReplicaSetTest : ::testing::Test {
  void open(uint32_t groups, std::vector<NodeId> voters, Options options = {},
            uint64_t free = uint64_t{1} << 40) {
    options.self = NodeId(1);
    storage = std::make_unique<drumlin::test::Storage>(small_queue(), groups);
    world.its_disk = &storage->disk();
    storage->disk().free_bytes = free;
    services.emplace(storage->services(world, world.observer(), options));
    std::vector<GroupId> ids;
    ReplicaSet::Voters table;
    for (uint32_t shard = 0; shard < groups; ++shard) {
      ids.push_back(GroupId(shard));
      table.emplace(GroupId(shard), voters);
    }
    RecoveredLogs logs(ids, 1u << 20);
    if (before_open) before_open(logs);
    set.emplace(*services, table, std::map<NodeId, rpc::Peer*>{});
    storage->meanwhile(0s, [&] { ASSERT_TRUE(set->open(logs).ok()); });
    set->admit();
  }
  void receive(uint32_t shard, raft::Message message) {
    std::vector<GroupMessage> batch;
    batch.push_back({GroupId(shard), std::move(message)});
    services->nodes.on_message(NodeId(2), kRaftBulk, encode_batch(batch).joined());
  }
  // All turns, and all writes they ask for, until nothing is left.
  void settle() {
    for (int round = 0; round < 8; ++round) {
      pump();
      storage->settle();
    }
    world.run([] {});
  }
  // As at the next interval.
  void look() {
    world.run([&] { ASSERT_TRUE(set->look_at_disk().ok()); });
  }
  void pump() {
    for (const ShardStatus& shard : set->status())
      set->group(shard.shard)->pump(sent);
  }
  void lead(uint32_t shard) {
    set->group(shard)->tick(1);
    settle();
    ASSERT_EQ(set->group(shard)->core().role(), raft::Role::kLeader);
  }
  // The result of a proposal that has ended, or nothing.
  std::shared_ptr<std::optional<Code>> propose(uint32_t shard, size_t bytes) {
    auto out = std::make_shared<std::optional<Code>>();
    world.spawn("proposer", [this, shard, bytes, out] {
      const auto reply = set->propose(shard, command_of(bytes), kNever);
      *out = reply.ok() ? Code::kOk : reply.code();
    });
    world.run([] {});
    return out;
  }

  drumlin::test::World world;
  std::unique_ptr<drumlin::test::Storage> storage;
  std::optional<Services> services;
  std::optional<ReplicaSet> set;
  std::vector<raft::Message> sent;
  std::function<void(RecoveredLogs&)> before_open;
};

TEST_F(ReplicaSetTest, AnEmptyAppendTravelsBehindTheEntriesThatItAsksAbout) {
  open(1, {NodeId(1), NodeId(2)});
  Outbox outbox(*services, {});
  std::vector<raft::Message> messages = {append_of_one(10),
                                         from_leader(raft::MessageType::kAppend)};
  outbox.post(GroupId(0), messages);
  outbox.flush();
  EXPECT_EQ(world.observer().metrics.total("drumlin_raft_frames_sent_total"), 1);
}

TEST_F(ReplicaSetTest, ALargeWriteGetsMoreTimeBeforeItCountsAsAStall) {
  open(2, {NodeId(1), NodeId(2)});
  Groups none;
  Outbox outbox(*services, {});
  Space space(*services);
  Compaction compaction(*services, none, space);
  const auto ticks_until_stall = [&](uint32_t shard, size_t bytes) {
    bool stalled = false;
    observe::Log log(world.clock(), NodeId(1), observe::Level::kWarn,
                     [&](observe::Level, std::string_view line) {
                       stalled = stalled || line.contains("WAL write stalled");
                     });
    Services logged = storage->services(world, {log, world.observer().metrics});
    DiskHealth health(logged, none, outbox, space, compaction);
    receive(shard, append_of_one(bytes));
    pump();
    uint32_t ticks = 0;
    const auto yield = storage->disk().yield;
    storage->disk().yield = [&] {
      for (; storage->wal().writing_since() && !stalled && ticks < 100; ++ticks)
        health.tick({});
      yield();
    };
    settle();
    storage->disk().yield = yield;
    return ticks;
  };
  EXPECT_EQ(ticks_until_stall(0, 10), 5u);
  EXPECT_EQ(ticks_until_stall(1, 4u << 20), 13u);
}

TEST_F(ReplicaSetTest, TidyingThatFailedIsRetriedAfterTheNextFlush) {
  open(1, {NodeId(1)});
  Groups none;
  const Space space(*services);
  Compaction compaction(*services, none, space);
  storage->kv.tidyings = {Status(Code::kNoSpace, "full"), Status()};
  Cancellation stop;
  world.spawn("compaction", [&] { compaction.run(stop); });
  settle();
  EXPECT_EQ(storage->kv.tidyings.size(), 1u);
  world.run([&] { compaction.press(); });
  settle();
  EXPECT_EQ(storage->kv.tidyings.size(), 0u);
  world.run([&] { stop.cancel(); });
}

// The replica may have acknowledged every entry up to the later end.
TEST_F(ReplicaSetTest, AfterTwoLossesTheLaterEndOfTheLogCounts) {
  for (const uint64_t first_end : {2u, 9u}) {
    before_open = [&](RecoveredLogs& logs) {
      storage->meanwhile(0s, [&] {
        const auto record_loss = [&](wal::Superblock& block) {
          block.boot_counter = 2;  // the mark of the second loss
          block.losses[GroupId(0)] = {1, wal::Loss::Cause::kHole, Term(1), LogIndex(first_end),
                                      "wal/x"};
        };
        ASSERT_TRUE(storage->superblock().change(record_loss).ok());
      });
      const auto nothing = [](GroupId, LogIndex, LogIndex) {
        return Result<std::vector<wal::Record>>(std::vector<wal::Record>());
      };
      const wal::Hole hole{"wal/y", 64, "damaged", {}, /*any_group=*/true, false};
      ASSERT_TRUE(logs.hole(hole, nothing).ok());
      const raft::Entry fifth{Term(1), LogIndex(5), raft::EntryKind::kNoop, Blob()};
      ASSERT_TRUE(logs.visit(record_of(GroupId(0), fifth)).ok());
      ASSERT_TRUE(logs.finish().ok());
    };
    set.reset();
    open(1, {NodeId(1), NodeId(2)});
    EXPECT_EQ(storage->superblock().get().losses.at(GroupId(0)).known_index,
              LogIndex(std::max<uint64_t>(first_end, 5)));
  }
}

TEST_F(ReplicaSetTest, ALogThatWasTornBeforeTheStateBeginsThereWithACertainLoss) {
  before_open = [&](RecoveredLogs& logs) {
    const raft::Entry entry{Term(1), LogIndex(1), raft::EntryKind::kCommand, Blob(command_of(1))};
    std::string reply;
    ASSERT_TRUE(Applier::open(*services, 0).value()->try_apply(entry, reply).ok());
    const std::map<GroupId, RecoveredLogs::Base> bases{{GroupId(0), {entry.index, entry.term}}};
    logs = RecoveredLogs(bases, 1u << 20);
    ASSERT_TRUE(logs.finish().ok());
    storage->meanwhile(0s, [&] {
      const auto record_torn_end = [](wal::Superblock& block) {
        block.boot_counter = block.losses[GroupId(0)].mark = 1;
      };
      ASSERT_TRUE(storage->superblock().change(record_torn_end).ok());
    });
  };
  ASSERT_NO_FATAL_FAILURE(open(1, {NodeId(1), NodeId(2)}));
  EXPECT_EQ(set->group(0)->core().log().start(), LogIndex(1));
  EXPECT_TRUE(set->group(0)->core().damage().certain());
}

TEST_F(ReplicaSetTest, EntriesOfOthersAreDroppedWhileTheLogsQueueIsFull) {
  open(2, {NodeId(1), NodeId(2)});
  receive(0, append_of_one(kQueueBytes));
  pump();
  ASSERT_TRUE(storage->wal().overloaded(wal::Wal::Source::kPeer));

  receive(1, append_of_one(10));
  EXPECT_EQ(set->group(1)->core().last_index(), LogIndex());
  EXPECT_EQ(set->group(1)->core().term(), Term());
  receive(1, from_leader(raft::MessageType::kHeartbeat));
  EXPECT_EQ(set->group(1)->core().leader(), NodeId(2)) << "what carries no entries passes";
  EXPECT_EQ(storage->wal().last_index(GroupId(1)), LogIndex());
  EXPECT_FALSE(storage->wal().overloaded(wal::Wal::Source::kOwn)) << "our own may still come";

  settle();
  receive(1, append_of_one(10));
  settle();
  EXPECT_EQ(set->group(1)->core().durable(), LogIndex(1));
}

TEST_F(ReplicaSetTest, TheEndOfATransactionWaitsBrieflyForAnotherEntry) {
  open(2, {NodeId(1)});
  lead(0);
  lead(1);
  // The last entry of shard 0 in the node's log, `wait` after the proposal.
  const auto logged = [&](uint32_t shard, shard::Payload payload, Duration wait) {
    shard::Command command;
    command.payload = std::move(payload);
    world.spawn("proposer", [this, shard, bytes = shard::encode(command)] {
      (void)set->group(shard)->propose(std::string(bytes), kNever);
    });
    EXPECT_TRUE(world.sleep_for(wait).ok());
    return storage->wal().last_index(GroupId(0)).value();
  };
  world.run([&] {
    set->start();
    EXPECT_TRUE(world.sleep_for(1ms).ok());
    EXPECT_EQ(logged(0, shard::Finish(), 400us), 1u);
    EXPECT_EQ(logged(0, shard::Forget(), 400us), 1u);
    EXPECT_EQ(logged(1, shard::Fence(), 1us), 3u) << "with an entry of another shard";
    EXPECT_EQ(logged(0, shard::Finish(), 900us), 3u);
    EXPECT_EQ(logged(1, shard::Finish(), 200us), 4u) << "after a millisecond";
    set->stop();
  });
}

TEST_F(ReplicaSetTest, AFullDiskTakesNoEntriesAndIsNoReasonForElections) {
  Options options;
  options.reserve_bytes = 100'000;
  open(2, {NodeId(1), NodeId(2), NodeId(3)}, options, /*free=*/40'000);
  raft::Message committed = append_of_one(10);  // by the other two
  committed.commit = LogIndex(1);
  receive(0, committed);
  EXPECT_EQ(set->group(0)->core().last_index(), LogIndex());
  receive(0, from_leader(raft::MessageType::kHeartbeat));
  EXPECT_EQ(set->group(0)->core().leader(), NodeId(2));

  storage->disk().free_bytes = 1'000'000;
  look();
  receive(0, append_of_one(10));
  settle();
  EXPECT_EQ(set->group(0)->core().durable(), LogIndex(1));
}

TEST_F(ReplicaSetTest, AFullDiskTakesDeletesUpToTheNextWrite) {
  Options options;
  options.reserve_bytes = 100'000;
  open(1, {NodeId(1), NodeId(2), NodeId(3)}, options, /*free=*/45'000);
  const std::string removal = shard::encode(shard::command_of(shard::Delete{"b", 1, 1, "k"}));
  raft::Message message = from_leader(raft::MessageType::kAppend);
  for (const std::string& command : {removal, command_of(10), removal}) {
    message.entries.push_back(raft::Entry{Term(1), LogIndex(message.entries.size() + 1),
                                          raft::EntryKind::kCommand, Blob(std::string(command))});
  }
  const auto durable_after_message = [&] {
    receive(0, message);
    settle();
    return set->group(0)->core().durable();
  };
  message.commit = LogIndex(3);
  EXPECT_EQ(durable_after_message(), LogIndex(1));
  services->nodes.on_message(NodeId(3), kDiskFull, Buffer(std::string()));
  message.commit = LogIndex(1);
  EXPECT_EQ(durable_after_message(), LogIndex(3)) << "no other majority can commit the write";
}

// Else nobody could lead while most disks are full: what a new leader finds must be committed
// before it serves a read.
TEST_F(ReplicaSetTest, AFullDiskTakesWhatAnElectionMustSettle) {
  Options options;
  options.reserve_bytes = 100'000;
  open(1, {NodeId(1), NodeId(2), NodeId(3)}, options, /*free=*/40'000);
  raft::Message left = append_of_one(0);  // by a leader of term 1
  left.entries[0].data = Blob(command_of(1000));
  left.commit = LogIndex(2);
  left.term = Term(2);
  left.entries.push_back(raft::Entry{Term(2), LogIndex(2), raft::EntryKind::kCommand, Blob("new")});
  receive(0, left);
  settle();
  EXPECT_EQ(set->group(0)->core().durable(), LogIndex(1));

  raft::Message noop = from_leader(raft::MessageType::kAppend);
  noop.term = Term(2);
  noop.index = LogIndex(1);
  noop.log_term = Term(1);
  noop.entries.push_back(raft::Entry{Term(2), LogIndex(2), raft::EntryKind::kNoop, Blob()});
  storage->disk().free_bytes = 0;
  look();
  receive(0, noop);
  settle();
  EXPECT_EQ(set->group(0)->core().durable(), LogIndex(2));
}

TEST_F(ReplicaSetTest, ALeaderRefusesWhatItsDiskCannotHoldAndForgetsIt) {
  Options options;
  options.reserve_bytes = 100'000;
  open(1, {NodeId(1)}, options, /*free=*/90'000);
  lead(0);
  const LogIndex last = set->group(0)->core().last_index();
  EXPECT_EQ(last, LogIndex(1)) << "the no-op of its election passes";
  EXPECT_EQ(*propose(0, 10), Code::kNoSpace);
  settle();
  EXPECT_EQ(set->group(0)->core().last_index(), last);

  storage->disk().free_bytes = 1'000'000;
  look();
  const auto taken = propose(0, 10);
  settle();
  EXPECT_EQ(*taken, Code::kOk);
}

TEST_F(ReplicaSetTest, WhoDoesNotLeadHasNoSayAboutSpace) {
  Options options;
  options.reserve_bytes = 100'000;
  open(1, {NodeId(1), NodeId(2)}, options, /*free=*/0);
  EXPECT_EQ(*propose(0, 10), Code::kNotLeader);
}

TEST_F(ReplicaSetTest, ProposalsOfAllGroupsWaitForTheirCommitWithinOneLimit) {
  Options options;
  options.uncommitted_bytes_total = 500;
  open(3, {NodeId(1)}, options);
  for (uint32_t shard = 0; shard < 3; ++shard)
    lead(shard);
  ASSERT_EQ(services->uncommitted_bytes, 0u);

  const auto first = propose(0, 200);
  EXPECT_FALSE(first->has_value());
  const auto second = propose(1, 100);
  EXPECT_FALSE(second->has_value());
  EXPECT_GE(services->uncommitted_bytes, 300u);
  EXPECT_EQ(*propose(2, 200), Code::kExhausted) << "a group that has nothing waiting itself";
  settle();
  EXPECT_EQ(*first, Code::kOk);
  EXPECT_EQ(*second, Code::kOk);
  EXPECT_EQ(services->uncommitted_bytes, 0u);

  const auto large = propose(2, 600);
  settle();
  EXPECT_EQ(*large, Code::kOk) << "one is always taken";
}

TEST_F(ReplicaSetTest, ALeaderWithoutAMajorityConfirmsNoCut) {
  open(1, {NodeId(1)});
  lead(0);
  WritePause pause(world);
  WaitQueue applied(world.scheduler(), world.clock());
  CutParticipant cuts(0, set->group(0)->core(), set->group(0)->applier(), pause, applied,
                      [](Instant) { return not_leader({}); });
  const LogEnd end = cuts.pause(1s).value();
  ASSERT_TRUE(cuts.resume(end));
  world.run([&] { EXPECT_TRUE(cuts.confirm(end, after(world.clock(), 1s)).is(Code::kNotLeader)); });
}

}  // namespace
}  // namespace drumlin::replica
