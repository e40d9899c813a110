// Chunks of large bodies on one node, and the gate between them and its log. As in
// replica_set_test.cpp the test drives the groups itself; nothing of the log reaches the disk
// before settle().
#include "replica/chunks/chunks.h"

#include <gtest/gtest.h>

#include "base/hash/digest.h"
#include "bodies/kv/kv_body_store.h"
#include "replica/chunks/census.h"
#include "replica/replica_set.h"
#include "shard/command.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

constexpr uint32_t kChunk = 10;

std::string entry_of(shard::Payload payload) {
  return shard::encode(shard::command_of(std::move(payload)));
}

struct Bodies final : bodies::BodyStore {
  Status put(const bodies::BodyKey& id, const Blob& bytes, kv::Batch& batch) override {
    return store.put(id, bytes, batch);
  }
  Status drop(const bodies::BodyKey& id, uint64_t size, kv::Batch& batch) override {
    return store.drop(id, size, batch);
  }
  Result<bool> has(const bodies::BodyKey& id, const kv::View& view) const override {
    return store.has(id, view);
  }
  Result<Blob> read(const bodies::BodyKey& id, uint64_t first, uint64_t count,
                    const kv::View& view) const override {
    ++reads;
    return store.read(id, first, count, view);
  }
  Result<Blob> collect(const bodies::BodyKey& id, const Candidates& candidates) const override {
    return store.collect(id, candidates);
  }
  bodies::KvBodyStore store;
  mutable size_t reads = 0;
};

// The replicas of node 1, and the channels to nodes 2 and 3.
struct Replicas final : ReplicaSet {
  struct Other final : rpc::Channel {
    Other(Replicas& of, NodeId to) : set(of), node(to) {}
    bool connected(rpc::Lane /*lane*/) const override { return true; }
    Result<Blob> call(rpc::Kind /*kind*/, Rope /*payload*/, Instant /*deadline*/) override {
      ++set.calls;
      set.asked.push_back(node);
      if (node == set.lacking) return Status(Code::kFailedPrecondition, "not here");
      if (!set.others.ok()) return set.others.status();
      return Blob(*set.others);
    }
    Replicas& set;
    NodeId node;
  };
  using ReplicaSet::ReplicaSet;
  Other second{*this, NodeId(2)};
  Other third{*this, NodeId(3)};
  Result<std::string> others = Status(Code::kUnavailable, "there are none");  // what they say
  NodeId lacking;  // does not have what `others` says
  size_t calls = 0;
  std::vector<NodeId> asked;
};

struct ChunksTest : ::testing::Test {
  ~ChunksTest() override { world.scheduler().kill(world.domain()); }

  // Node 1 with shard 0, in which `voters` vote.
  void open(std::vector<NodeId> voters, uint32_t known_level = Options().known_level) {
    Options options;
    options.self = NodeId(1);
    options.alone = voters.size() == 1;
    options.reader_patience = 60s;
    options.known_level = known_level;
    storage = std::make_unique<drumlin::test::Storage>(wal::Wal::Options{}, 1);
    world.its_disk = &storage->disk();
    storage->disk().free_bytes = uint64_t{1} << 40;
    Services made = storage->services(world, world.observer(), options);
    services.emplace(Services{made.runtime, made.observer, made.wal, made.hard_states, made.kv,
                              bodies, nullptr, made.superblock, made.nodes, made.cluster, options});
    RecoveredLogs logs({GroupId(0)}, 1u << 20);
    set.emplace(*services, ReplicaSet::Voters{{GroupId(0), std::move(voters)}},
                std::map<NodeId, rpc::Peer*>{});
    if (!options.alone) made.nodes.set_peers({{NodeId(2), &set->second}, {NodeId(3), &set->third}});
    world.run([&] { ASSERT_TRUE(set->open(logs).ok()); });
    set->admit();
  }
  void settle() {
    for (int round = 0; round < 8; ++round) {
      set->group(0)->pump(sent);
      storage->settle();
    }
    world.run([] {});
  }
  void lead() {
    set->group(0)->tick(1);
    settle();
    ASSERT_EQ(set->group(0)->core().role(), raft::Role::kLeader);
    write(shard::InstallRow{"b", 1, 1});
  }
  // What the shard answers.
  shard::Reply write(shard::Payload payload) {
    const auto out = std::make_shared<Result<std::string>>(Status(Code::kCancelled));
    world.spawn("proposer", [this, out, command = entry_of(std::move(payload))] {
      *out = set->propose(0, command, kNever);
    });
    world.run([] {});
    settle();
    EXPECT_TRUE(out->ok()) << out->status().to_string();
    return shard::decode_reply(out->value()).value();
  }
  uint64_t begin() { return write(shard::BeginBody{"b", 1, 1, 1, 1}).version; }

  Status store(uint64_t body, uint32_t number, const std::string& bytes) {
    Status out;
    world.run([&] {
      out = set->chunk_store().store({{0, body, number}, crc32c(bytes), Blob(bytes), {}, kChunk});
    });
    return out;
  }
  Result<Blob> read(uint64_t body, uint32_t number) {
    Result<Blob> out = Status(Code::kCancelled);
    world.run([&] { out = set->chunk_store().read({0, body, number}, 0, UINT64_MAX); });
    return out;
  }
  static shard::LargeBody body_of(uint64_t number, const std::vector<std::string>& chunks) {
    shard::LargeBody out{number, 0, kChunk, {}};
    for (const std::string& chunk : chunks) {
      out.size += chunk.size();
      out.crcs.push_back(crc32c(chunk));
    }
    return out;
  }
  static shard::PutLarge put(shard::LargeBody body) {
    shard::PutLarge out;
    out.bucket = "b";
    out.incarnation = out.epoch = 1;
    out.key = "k";
    out.large = std::move(body);
    return out;
  }
  // As a node does from its start: long enough for all that is left over.
  void tidy_up() {
    Cancellation stop;
    world.spawn("chunks", [&] { set->chunk_upkeep().run(stop); });
    world.spawn("repair", [&] { set->repair().run(stop); });
    world.run([&] {
      world.sleep_for(200s).ignore();
      stop.cancel();
    });
  }
  Census census() {
    const Applier& applier = set->group(0)->applier();
    return Census::count(*storage->kv.snapshot(kv::Access::kBlocking), bodies, applier.keys(),
                         applier.applied(), {})
        .value();
  }

  drumlin::test::World world;
  Bodies bodies;
  std::unique_ptr<drumlin::test::Storage> storage;
  std::optional<Services> services;
  std::optional<Replicas> set;
  std::vector<raft::Message> sent;
  const std::vector<std::string> chunks = {"ten bytes ", "the rest"};
};

TEST_F(ChunksTest, AreDurableBeforeAnEntryNamesThem) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, chunks[0]).ok());
  EXPECT_TRUE(store(n, 1, chunks[1]).ok());
  const shard::LargeBody body = body_of(n, chunks);
  EXPECT_FALSE(set->chunk_store().here(0, body)) << "written, no more";
  const size_t syncs = storage->kv.flushes;
  world.run([&] { EXPECT_TRUE(set->finish_body(0, body, kNever).ok()); });
  EXPECT_EQ(storage->kv.flushes, syncs + 1) << "one for all";
  EXPECT_TRUE(set->chunk_store().here(0, body));
  EXPECT_EQ(write(put(body)).code, Code::kOk);
  EXPECT_EQ(storage->kv.flushes, syncs + 1);
  EXPECT_EQ(read(n, 0)->view(), chunks[0]);
  EXPECT_TRUE(census().lacking.empty());
}

TEST_F(ChunksTest, AReportOfDamageEndsTheTrustInACopy) {
  open({NodeId(1)});
  lead();
  const shard::LargeBody body = body_of(begin(), {chunks[0]});
  ASSERT_TRUE(store(body.number, 0, chunks[0]).ok());
  world.run([&] { EXPECT_TRUE(set->finish_body(0, body, kNever).ok()); });
  EXPECT_TRUE(set->chunk_store().here(0, body));
  set->repair().copy_damaged(0, body.number);
  EXPECT_FALSE(set->chunk_store().here(0, body));
}

TEST_F(ChunksTest, WhatLacksChunksIsNotProposed) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, chunks[0]).ok());
  Result<std::string> out = std::string();
  world.run(
      [&] { out = set->propose(0, entry_of(put(body_of(n, chunks))), after(world.clock(), 3s)); });
  EXPECT_TRUE(out.is(Code::kUnavailable)) << out.status().to_string();
}

TEST_F(ChunksTest, ThatCameForAnotherAreNotTakenForThem) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, "some other").ok());
  EXPECT_TRUE(store(n, 1, chunks[1]).ok());
  Result<std::string> out = std::string();
  world.run(
      [&] { out = set->propose(0, entry_of(put(body_of(n, chunks))), after(world.clock(), 3s)); });
  EXPECT_FALSE(out.ok());
}

// A body may have gigabytes, and its entry may come again, also in another life of the node.
TEST_F(ChunksTest, AreNotReadForTheirEntry) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  kv::Batch batch;
  for (uint32_t i = 0; i < 2; ++i)
    ASSERT_TRUE(bodies.put({0, 0, n, i}, Blob(chunks[i]), batch).ok());
  ASSERT_TRUE(storage->kv.write(batch, kv::Access::kBlocking).ok());
  for (int time = 0; time < 2; ++time)
    write(put(body_of(n, chunks)));
  EXPECT_EQ(bodies.reads, 0u);
}

TEST_F(ChunksTest, ThatWereDeletedFromOutsideAreMissedBeforeAnotherCopyIsGivenUp) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  for (uint32_t i = 0; i < 2; ++i)
    EXPECT_TRUE(store(n, i, chunks[i]).ok());
  write(put(body_of(n, chunks)));
  set->repair().missing().files().checked = true;  // the fiber that checks them does not run here
  const auto expect_lacking = [&](const std::set<uint64_t>& lacking) {
    world.run([&] {
      EXPECT_EQ(set->copy_proof().answer({}).value().complete, lacking.empty());
      EXPECT_EQ(set->copy_proof().lacking(*set->group(0)).value(), lacking);
    });
  };
  expect_lacking({});
  kv::Batch batch;
  ASSERT_TRUE(bodies.drop({0, 0, n, 1}, chunks[1].size(), batch).ok());
  ASSERT_TRUE(storage->kv.write(batch, kv::Access::kBlocking).ok());
  expect_lacking({n});
}

// Relaxed syncs (wal::SyncPolicy): the log has lost the entry that began a body, and another body
// begins there.
TEST_F(ChunksTest, OfABodyThatTheLogHasLostAreNobodys) {
  open({NodeId(1)});
  lead();
  const uint64_t lost = shard::body_number(set->group(0)->core().last_index() + 1, Term(0));
  for (uint32_t i = 0; i < 2; ++i)
    EXPECT_TRUE(store(lost, i, "some other").ok());
  const uint64_t n = begin();
  EXPECT_EQ(shard::begun_at(n), shard::begun_at(lost));
  EXPECT_TRUE(read(n, 0).is(Code::kFailedPrecondition));
  EXPECT_EQ(census().orphans, std::vector<uint64_t>{lost});
  set->chunk_upkeep().reconcile(0);
  tidy_up();
  EXPECT_TRUE(census().orphans.empty());
}

// What comes behind a damaged block of the kv is read all the same.
TEST_F(ChunksTest, AreAllReadByTheScrub) {
  open({NodeId(1)});
  lead();
  std::vector<uint64_t> numbers;
  for (int i = 0; i < 20; ++i) {
    numbers.push_back(begin());
    EXPECT_TRUE(store(numbers.back(), 0, chunks[0]).ok());
  }
  const auto scrub = [&] {
    Cancellation stop;
    world.spawn("scrub", [&] { set->scrub().run(stop); });
    world.run([&] {
      set->scrub().begin();
      world.sleep_for(10s).ignore();
      stop.cancel();
    });
    return set->scrub().report();
  };
  const Scrub::Report whole = scrub();
  EXPECT_EQ(whole.rows, storage->kv.state().size());
  EXPECT_EQ(whole.damaged, 0u);
  kv::Batch batch;
  ASSERT_TRUE(bodies.put({0, 0, numbers[1], 0}, Blob(chunks[0]), batch).ok());
  storage->kv.bad = batch.changes().front().key;
  const Scrub::Report damaged = scrub();
  EXPECT_GE(damaged.rows, whole.rows - 3) << "it does not know where the damage ends";
  EXPECT_LT(damaged.rows, whole.rows);
  EXPECT_EQ(damaged.damaged, 1u);
  EXPECT_EQ(damaged.repaired, 0u);
  EXPECT_EQ(damaged.number, 2u);
}

// On a single node damage costs what is damaged, not the node.
TEST_F(ChunksTest, OfAKvThatIsDamagedAreLeftAlone) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, chunks[0]).ok());
  write(shard::DropBody{n});
  storage->kv.damaged = true;
  set->repair().want(0, body_of(n, chunks));
  tidy_up();
  storage->kv.damaged = false;
  EXPECT_EQ(census().orphans, std::vector<uint64_t>{n});
  set->chunk_upkeep().reconcile(0);
  tidy_up();
  EXPECT_TRUE(census().orphans.empty());
}

TEST_F(ChunksTest, AreRemovedLaterIfTheDiskFailsAtThatMoment) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, chunks[0]).ok());
  write(shard::DropBody{n});
  world.spawn("disk", [&] {
    world.sleep_for(50s).ignore();  // the shard has been looked over by then
    storage->kv.damaged = true;
    world.sleep_for(20s).ignore();
    storage->kv.damaged = false;
  });
  tidy_up();
  EXPECT_TRUE(census().orphans.empty());
}

TEST_F(ChunksTest, AreCheckedOnArrival) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  Status out;
  world.run([&] { out = set->chunk_store().store({{0, n, 0}, 1, Blob(chunks[0]), {}, kChunk}); });
  EXPECT_TRUE(out.is(Code::kInvalidArgument));
  EXPECT_TRUE(read(n, 0).is(Code::kFailedPrecondition));
}

TEST_F(ChunksTest, OfABodyThatIsGoneAreNotTakenAndNotKept) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, chunks[0]).ok());
  write(shard::DropBody{n});
  EXPECT_TRUE(store(n, 1, chunks[1]).is(Code::kNotFound));
  EXPECT_EQ(census().orphans, std::vector<uint64_t>{n});
  EXPECT_EQ(read(n, 0)->view(), chunks[0]) << "somebody may read it still";
  tidy_up();
  EXPECT_TRUE(census().orphans.empty());
  EXPECT_TRUE(read(n, 0).is(Code::kNotFound));
}

TEST_F(ChunksTest, AreReadFromTheCachesWholeOrNotAtAll) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, chunks[0]).ok());
  const auto cached = [&](uint32_t shard, uint32_t number, uint64_t first, uint64_t count) {
    return set->read_cached(world, {shard, drumlin::bodies::BodyKey::kChunks, n, number}, first,
                            count);
  };
  EXPECT_FALSE(set->chunk_store().readers().has_reader(0, n));
  EXPECT_EQ(cached(0, 0, 4, 5)->view(), "bytes");
  EXPECT_TRUE(set->chunk_store().readers().has_reader(0, n));
  EXPECT_TRUE(cached(0, 0, 4, 7).is(Code::kWouldBlock)) << "it is shorter";
  EXPECT_TRUE(cached(0, 1, 0, 1).is(Code::kWouldBlock)) << "it is missing";
  EXPECT_TRUE(cached(1, 0, 0, 1).is(Code::kWouldBlock)) << "not a replica";
}

TEST_F(ChunksTest, AReaderCountsFromItsLatestRead) {
  open({NodeId(1)});
  lead();
  const uint64_t n = begin();
  EXPECT_TRUE(store(n, 0, chunks[0]).ok());
  const auto pass = [&] { world.run([&] { world.sleep_for(40s).ignore(); }); };
  for (int reads = 0; reads < 2; ++reads) {
    EXPECT_TRUE(set->read_cached(world, {0, drumlin::bodies::BodyKey::kChunks, n, 0}, 0, 1).ok());
    pass();
    EXPECT_TRUE(set->chunk_store().readers().has_reader(0, n));
  }
  pass();
  EXPECT_FALSE(set->chunk_store().readers().has_reader(0, n));
}

// A follower that lacks bytes which other replicas have, or have not.
struct RepairTest : ChunksTest {
  void SetUp() override { open({NodeId(1), NodeId(2)}); }
  std::string damage_piece() {
    kv::Batch batch;
    EXPECT_TRUE(bodies.put({0, 1, 7, 0}, Blob(chunks[0]), batch).ok());
    EXPECT_TRUE(storage->kv.write(batch, kv::Access::kBlocking).ok());
    const kv::Batch::Change& piece = batch.changes().front();
    storage->kv.damage_value(piece.key);
    return piece.value->joined();
  }
  size_t restore() {
    size_t whole = 0;
    world.run([&] { whole = set->repair().restore_damaged(after(world.clock(), 5s)); });
    return whole;
  }
  // With the fiber that works through the queue.
  void pass(Duration time) {
    Cancellation stop;
    world.spawn("repair", [&] { set->repair().run(stop); });
    world.run([&] {
      world.sleep_for(time).ignore();
      stop.cancel();
    });
  }
};

TEST_F(RepairTest, ADamagedPieceIsReplacedByThatOfAnotherReplica) {
  const std::string piece = damage_piece();
  set->others = std::string("other bytes");
  EXPECT_EQ(restore(), 0u) << "not what was there";
  EXPECT_EQ(set->repair().tally().given_up, 1u);
  storage->kv.damage_value(storage->kv.state().rbegin()->first);
  set->others = piece;
  EXPECT_EQ(restore(), 1u) << "found once more, so asked for once more";
  EXPECT_EQ(set->repair().tally().restored, 1u);
  EXPECT_EQ(restore(), 0u);
}

TEST_F(RepairTest, APieceThatCannotBeAskedForWaits) {
  const std::string piece = damage_piece();
  EXPECT_EQ(restore(), 0u);
  EXPECT_EQ(set->repair().tally().waiting, 1u);
  EXPECT_TRUE(set->repair().awaits_repair());
  set->others = piece;
  pass(3s);
  EXPECT_FALSE(set->repair().awaits_repair());
  EXPECT_EQ(set->repair().tally().restored, 1u);
}

TEST_F(RepairTest, WhatNoReplicaHasIsAskedForAgainMuchLater) {
  const std::string piece = damage_piece();
  set->others = Status(Code::kNotFound, "not here");
  EXPECT_EQ(restore(), 0u);
  const size_t calls = set->calls;
  pass(500s);
  EXPECT_EQ(set->calls, calls);
  set->others = piece;
  pass(200s);
  EXPECT_EQ(set->repair().tally().restored, 1u);
}

TEST_F(RepairTest, MissingChunksAreFetched) {
  const uint64_t body = shard::body_number(LogIndex(1), Term(1));
  set->others = chunks[0];
  set->repair().want(0, body_of(body, {chunks[0]}));
  pass(3s);
  EXPECT_EQ(read(body, 0)->view(), chunks[0]);
}

// A follower below the feature level of receipts.
struct GateTest : ChunksTest {
  void SetUp() override { open({NodeId(1), NodeId(2)}, shard::kReceipts - 1); }
  void receive(std::vector<std::string> commands) {
    raft::Message m;
    m.type = raft::MessageType::kAppend;
    m.from = NodeId(2);
    m.to = NodeId(1);
    m.term = Term(1);
    m.commit = commit;
    for (std::string& command : commands) {
      m.entries.push_back({Term(1), LogIndex(m.entries.size() + 1), raft::EntryKind::kCommand,
                           Blob(std::move(command))});
    }
    std::vector<GroupMessage> batch;
    batch.push_back({GroupId(0), std::move(m)});
    services->nodes.on_message(NodeId(2), kRaftBulk, encode_batch(batch).joined());
  }
  LogIndex commit;
  LogIndex last() { return set->group(0)->core().last_index(); }
  const uint64_t first = shard::body_number(LogIndex(1), Term(1));  // begun by the first entry
};

TEST_F(GateTest, AnEntryWaitsForItsChunksAndThoseBeforeItDoNot) {
  const shard::LargeBody body = body_of(first, chunks);
  receive({entry_of(shard::BeginBody{"b", 1, 1, 1, 1}), entry_of(put(body)),
           entry_of(shard::DropBody{7})});
  EXPECT_EQ(last(), LogIndex(1));
  world.spawn("chunks come", [&] {
    for (uint32_t i = 0; i < 2; ++i)
      EXPECT_TRUE(set->chunk_store()
                      .store({{0, first, i}, body.crcs[i], Blob(chunks[i]), {}, kChunk})
                      .ok());
  });
  const size_t syncs = storage->kv.flushes;
  world.run([&] { world.sleep_for(2s).ignore(); });
  EXPECT_EQ(last(), LogIndex(3));
  EXPECT_GT(storage->kv.flushes, syncs);
}

TEST_F(GateTest, ChunksThatCameBeforeTheirDraftAreNoLeftOvers) {
  EXPECT_TRUE(store(first, 0, chunks[0]).ok());
  EXPECT_TRUE(census().orphans.empty());
  tidy_up();
  EXPECT_EQ(read(first, 0)->view(), chunks[0]);
}

TEST_F(GateTest, WhatIsHereAlreadyPassesAtOnce) {
  const shard::LargeBody body = body_of(first, chunks);
  EXPECT_TRUE(store(first, 0, chunks[0]).ok());
  EXPECT_TRUE(store(first, 1, chunks[1]).ok());
  world.run([&] { EXPECT_TRUE(set->finish_body(0, body, kNever).ok()); });
  receive({entry_of(shard::BeginBody{"b", 1, 1, 1, 1}), entry_of(put(body))});
  EXPECT_EQ(last(), LogIndex(2));
}

// An entry of the leader's, all of whose chunks are gone or lost, must not keep this replica from
// those behind it: the leader may need this very replica to commit it.
TEST_F(GateTest, WhatNobodyHasIsNotWaitedForForEver) {
  const std::vector<std::string> entries = {entry_of(shard::BeginBody{"b", 1, 1, 1, 1}),
                                            entry_of(put(body_of(first, chunks))),
                                            entry_of(shard::DropBody{7})};
  set->others = Status(Code::kFailedPrecondition, "not here");
  receive(entries);
  world.run([&] { world.sleep_for(2s).ignore(); });
  EXPECT_EQ(last(), LogIndex(3));
}

TEST_F(GateTest, AnEntryWhoseChunksDidNotComeIsAcceptedWhenItIsSentAgain) {
  const std::vector<std::string> entries = {entry_of(shard::BeginBody{"b", 1, 1, 1, 1}),
                                            entry_of(put(body_of(first, {chunks[0]})))};
  receive(entries);
  world.run([&] { world.sleep_for(2 * services->options.request_timeout).ignore(); });
  ASSERT_EQ(last(), LogIndex(1));
  set->others = chunks[0];
  receive(entries);
  world.run([&] { world.sleep_for(2s).ignore(); });
  EXPECT_EQ(last(), LogIndex(2));
}

struct GateOfThreeTest : GateTest {
  void SetUp() override { open({NodeId(1), NodeId(3), NodeId(2)}, shard::kReceipts - 1); }
};

// Node 3 may be cut off, and the entries would wait as long as it is asked.
TEST_F(GateOfThreeTest, TheLeaderIsAskedForChunksFirst) {
  set->others = chunks[0];
  receive(
      {entry_of(shard::BeginBody{"b", 1, 1, 1, 1}), entry_of(put(body_of(first, {chunks[0]})))});
  world.run([&] { world.sleep_for(2s).ignore(); });
  EXPECT_EQ(last(), LogIndex(2));
  EXPECT_EQ(set->asked, std::vector<NodeId>{NodeId(2)});
}

TEST_F(GateOfThreeTest, AChunkThatTheLeaderLacksComesFromAnotherReplica) {
  set->others = chunks[0];
  set->lacking = NodeId(2);
  receive(
      {entry_of(shard::BeginBody{"b", 1, 1, 1, 1}), entry_of(put(body_of(first, {chunks[0]})))});
  world.run([&] { world.sleep_for(2s).ignore(); });
  EXPECT_EQ(last(), LogIndex(2));
  EXPECT_TRUE(read(first, 0).ok());
}

// A follower of a shard that has the feature level of receipts.
struct CurrentFollowerTest : GateTest {
  void SetUp() override {
    open({NodeId(1), NodeId(2)});
    commit = LogIndex(1);
    receive({entries[0]});
    settle();
    ASSERT_EQ(set->group(0)->applier().level(), shard::kReceipts);
  }
  const uint64_t body = shard::body_number(LogIndex(2), Term(1));
  const std::vector<std::string> entries = {
      entry_of(shard::RaiseLevel{shard::kReceipts, "receipts"}),
      entry_of(shard::BeginBody{"b", 1, 1, 1, 1}), entry_of(put(body_of(body, {chunks[0]})))};
};

TEST_F(CurrentFollowerTest, TakesAnEntryAtOnceAndTellsItsLeaderThatTheBodyIsMissing) {
  receive(entries);
  settle();
  EXPECT_EQ(last(), LogIndex(3));
  EXPECT_EQ(sent.back().index, LogIndex(3));
  EXPECT_EQ(sent.back().lacks_from, LogIndex(3));
  set->others = chunks[0];
  tidy_up();
  EXPECT_EQ(read(body, 0)->view(), chunks[0]);
  receive({});
  settle();
  EXPECT_EQ(sent.back().lacks_from, LogIndex());
}

struct ReceiptsTest : GateOfThreeTest {
  Status await_quorum(Receipts& receipts, Receipts::Needed needed = Receipts::Needed::kQuorum) {
    Status out;
    world.run(
        [&] { out = receipts.await(*set->group(0), body_of(first, chunks), needed, kNever); });
    return out;
  }
};

TEST_F(ReceiptsTest, TheLeadersOwnCopyIsNoQuorum) {
  Outbox outbox(*services, {});
  Receipts receipts(*services, outbox);
  EXPECT_TRUE(await_quorum(receipts).is(Code::kUnavailable));
  set->others = Status(Code::kNoSpace, "full");
  EXPECT_TRUE(await_quorum(receipts).is(Code::kNoSpace));
  set->others = std::string();
  set->lacking = NodeId(2);
  EXPECT_TRUE(await_quorum(receipts).ok());
}

TEST_F(ReceiptsTest, APackNeedsEveryVoter) {
  Outbox outbox(*services, {});
  Receipts receipts(*services, outbox);
  set->others = std::string();
  set->lacking = NodeId(2);
  receipts.take(NodeId(4), receipt_for(GroupId(0), body_of(first, chunks)));
  EXPECT_TRUE(await_quorum(receipts, Receipts::Needed::kAllVoters).is(Code::kUnavailable));
  set->lacking = NodeId();
  EXPECT_TRUE(await_quorum(receipts, Receipts::Needed::kAllVoters).ok());
}

TEST_F(ReceiptsTest, OnlyThoseOfVotersForTheSameBytesCountAndEachOnce) {
  Outbox outbox(*services, {});
  Receipts receipts(*services, outbox);
  receipts.take(NodeId(4), receipt_for(GroupId(0), body_of(first, chunks)));
  receipts.take(NodeId(2), receipt_for(GroupId(0), body_of(first, {chunks[1]})));
  receipts.take(NodeId(3), receipt_for(GroupId(1), body_of(first, chunks)));
  EXPECT_FALSE(await_quorum(receipts).ok());
  receipts.take(NodeId(2), receipt_for(GroupId(0), body_of(first, chunks)));
  const size_t calls = set->calls;
  EXPECT_TRUE(await_quorum(receipts).ok());
  EXPECT_EQ(set->calls, calls);
  EXPECT_FALSE(await_quorum(receipts).ok());
}

// The others that have them may have stopped already.
TEST_F(GateTest, NobodyWaitsForChunksOnceTheNodeStops) {
  Status out;
  world.run([&] {
    world.spawn("signal", [&] {
      world.sleep_for(1s).ignore();
      set->stop();
    });
    out = set->finish_body(0, body_of(first, chunks), after(world.clock(), 60s));
    EXPECT_LT(world.clock().now(), Instant(2s));
  });
  EXPECT_TRUE(out.is(Code::kUnavailable)) << out.to_string();
}

}  // namespace
}  // namespace drumlin::replica
