// A shard's state on its way from a leader to a follower that is too far behind.
#include "replica/snapshots/snapshots.h"

#include <gtest/gtest.h>

#include "shard/command.h"
#include "tests/support/channels.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

constexpr uint32_t kCopied = 0;
const NodeId kLeader{1};
const NodeId kFollower{2};

std::string bytes_of(shard::Payload payload, shard::Session session = {}) {
  shard::Command command;
  command.session = session;
  command.payload = std::move(payload);
  return shard::encode(command);
}

raft::Raft::Config config_of(NodeId self) {
  raft::Raft::Config config;
  config.self = self;
  config.voters = {kLeader, kFollower};
  return config;
}

// Calls reach whoever `far` is, or do not.
class Wire final : public Loop {
 public:
  explicit Wire(Runtime& runtime)
      : turns_(runtime.scheduler(), runtime.clock(), 2),
        other_turns_(runtime.scheduler(), runtime.clock(), 2) {}
  void wake(GroupId /*group*/) override {}
  void await_append(GroupId /*group*/, Lsn /*lsn*/, uint64_t /*append*/, LogIndex /*last*/,
                    Term /*term*/) override {}
  Semaphore& snapshot_turns(NodeId peer) override {
    return peer == kFollower ? turns_ : other_turns_;
  }
  void tell(NodeId /*to*/, uint8_t /*kind*/, std::string /*payload*/) override {}
  std::function<Result<SnapshotReply>(SnapshotPart)> far;

 private:
  Semaphore turns_;
  Semaphore other_turns_;
};

struct Side {
  Side(drumlin::test::World& world, Wire& wire, NodeId self)
      : services(storage.services(world, world.observer(), options_of(self))),
        core(config_of(self), {}, raft::Log(1u << 20), LogIndex()) {
    open();
    snapshots.emplace(services, wire, GroupId(kCopied), core, *applier,
                      [this](LogIndex index, Term term) {
                        installed.emplace_back(index, term);
                        core.install_snapshot(index, term);
                      });
  }
  static Options options_of(NodeId self) {
    Options options;
    options.self = self;
    options.snapshot_part_bytes = 600;
    return options;
  }
  void open() { applier = *Applier::open(services, kCopied); }
  void apply(uint64_t index, const std::string& command) {
    std::string reply;
    ASSERT_TRUE(applier
                    ->try_apply(raft::Entry{Term(1), LogIndex(index), raft::EntryKind::kCommand,
                                            Blob(command)},
                                reply)
                    .ok());
  }
  std::vector<std::string> rows_of_generation(uint32_t generation) {
    std::vector<std::string> out;
    const std::string prefix = shard::Keys(kCopied, generation).all();
    for (const auto& [key, value] : storage.kv.state()) {
      if (key.starts_with(prefix)) out.push_back(key);
    }
    return out;
  }
  drumlin::test::Storage storage;
  Services services;
  raft::Raft core;
  std::unique_ptr<Applier> applier;
  std::optional<Snapshots> snapshots;
  std::vector<std::pair<LogIndex, Term>> installed;
};

struct SnapshotsTest : ::testing::Test {
  SnapshotsTest() : wire(world), leader(world, wire, kLeader), follower(world, wire, kFollower) {
    wire.far = [this](SnapshotPart part) { return deliver(std::move(part)); };
    follower.services.nodes.serve<SnapshotPart>(
        [this](const SnapshotPart& part) { return wire.far(part); });
    leader.services.nodes.set_peers({{kFollower, &channel}});
    lead();
    for (uint64_t i = 2; i <= kLast; ++i) {
      shard::Put put;
      put.bucket = "b";
      put.incarnation = 1;
      put.epoch = 1;
      put.key = "key " + std::to_string(i);
      leader.apply(i, i == 2 ? bytes_of(shard::InstallRow{"b", 1, 1})
                             : bytes_of(std::move(put), {7, 1, i, 3}));
    }
  }
  // Of term 1, whose no-op is the first entry.
  void lead() {
    raft::Raft& core = leader.core;
    while (core.role() != raft::Role::kPreCandidate)
      core.tick();
    raft::Message grant;
    grant.type = raft::MessageType::kPreVoteReply;
    grant.from = kFollower;
    grant.to = kLeader;
    grant.term = Term(1);
    core.step(grant);
    core.hard_state_persisted(*core.take_output().hard_state);
    grant.type = raft::MessageType::kVoteReply;
    core.step(grant);
    ASSERT_EQ(core.role(), raft::Role::kLeader);
    for (uint64_t i = 2; i <= kLast; ++i)
      ASSERT_TRUE(core.propose(Blob("x")).ok());
    leader.apply(1, "");
  }
  Result<SnapshotReply> deliver(SnapshotPart part) {
    ++parts;
    return follower.snapshots->receive(part);
  }
  void send() {
    world.run([this] { leader.snapshots->send({kFollower, Term(1)}); });
  }
  void expect_the_same() {
    EXPECT_EQ(follower.applier->applied(), LogIndex(kLast));
    EXPECT_EQ(follower.applier->digest().value(), leader.applier->digest().value());
    using Installed = std::vector<std::pair<LogIndex, Term>>;
    EXPECT_EQ(follower.installed, (Installed{{LogIndex(kLast), Term(1)}}));
    EXPECT_EQ(leader.core.progress().at(kFollower).match, LogIndex(kLast));
  }

  static constexpr uint64_t kLast = 40;
  drumlin::test::World world;
  Wire wire;
  Side leader;
  Side follower;
  drumlin::test::DirectChannel channel{kLeader, follower.services.nodes};
  size_t parts = 0;
};

TEST_F(SnapshotsTest, WhatArrivesIsTheState) {
  send();
  EXPECT_GT(parts, 3u);
  expect_the_same();
  // Sessions too: a retry hears its first answer.
  leader.apply(kLast + 1, bytes_of(shard::Delete{"b", 1, 1, "key 9"}, {7, 1, 9, 3}));
  follower.apply(kLast + 1, bytes_of(shard::Delete{"b", 1, 1, "key 9"}, {7, 1, 9, 3}));
  EXPECT_EQ(follower.applier->digest().value(), leader.applier->digest().value());
}

TEST_F(SnapshotsTest, ItOutlivesARestartAndNothingElseIsLeft) {
  follower.apply(1, "");
  follower.apply(2, bytes_of(shard::InstallRow{"old", 1, 1}));
  send();
  EXPECT_TRUE(follower.rows_of_generation(1).empty());
  EXPECT_FALSE(follower.rows_of_generation(2).empty());
  EXPECT_GT(follower.storage.kv.flushes, 0);
  const shard::Digest digest = follower.applier->digest().value();
  follower.open();
  EXPECT_EQ(follower.applier->applied(), LogIndex(kLast));
  EXPECT_EQ(follower.applier->installed(), LogIndex(kLast));
  EXPECT_EQ(follower.applier->installed_term(), Term(1));
  EXPECT_EQ(follower.applier->digest().value(), digest);
}

TEST_F(SnapshotsTest, LostRequestsAndLostAnswersCostARetry) {
  wire.far = [this](SnapshotPart part) -> Result<SnapshotReply> {
    if (parts % 5 == 1) {
      ++parts;
      return Status(Code::kUnavailable, "lost on its way there");
    }
    auto reply = deliver(std::move(part));
    if (parts % 5 == 3) return Status(Code::kOutcomeUnknown, "lost on its way back");
    return reply;
  };
  send();
  expect_the_same();
}

TEST_F(SnapshotsTest, PartsAreSentAtTheRate) {
  for (const uint64_t rate : {0U, 100U, 1000U}) {
    leader.services.options.snapshot_bytes_per_s = rate;
    std::vector<Instant> arrivals;
    size_t bytes = 0;
    wire.far = [&](const SnapshotPart& part) -> Result<SnapshotReply> {
      arrivals.push_back(world.clock().now());
      if (part.last) return SnapshotReply{0, part.index};
      for (const SnapshotPart::Row& row : part.rows)
        bytes += row.key.size() + row.value.size() + 16;  // with its framing
      return SnapshotReply{part.offset + part.rows.size(), LogIndex()};
    };
    send();
    ASSERT_GT(arrivals.size(), 3u);
    EXPECT_NEAR(to_seconds(arrivals.back() - arrivals.front()),
                rate == 0 ? 0 : static_cast<double>(bytes) / static_cast<double>(rate), 0.01);
  }
}

TEST_F(SnapshotsTest, RowsThatDoNotMatchTheirHashAreNotTaken) {
  wire.far = [this](SnapshotPart part) {
    if (parts == 2) part.rows.at(0).value += "!";
    return deliver(std::move(part));
  };
  send();
  EXPECT_TRUE(follower.installed.empty());
  EXPECT_EQ(follower.applier->applied(), LogIndex());
  EXPECT_EQ(leader.core.progress().at(kFollower).match, LogIndex());
  wire.far = [this](SnapshotPart part) { return deliver(std::move(part)); };
  send();
  expect_the_same();
}

TEST_F(SnapshotsTest, ARowThatCannotBeReadDoesNotPassForTheEnd) {
  leader.storage.kv.bad = leader.rows_of_generation(1).back();
  wire.far = [this](SnapshotPart part) {
    EXPECT_FALSE(part.last);
    return deliver(std::move(part));
  };
  send();
  EXPECT_TRUE(follower.installed.empty());
}

// Otherwise transfers to a dead peer could keep those to all others waiting.
TEST_F(SnapshotsTest, ATransferTakesATurnOfItsOwnPeer) {
  wire.far = [this](SnapshotPart part) {
    EXPECT_EQ(wire.snapshot_turns(kFollower).available(), 1U);
    return deliver(std::move(part));
  };
  send();
  EXPECT_GT(parts, 0U);
}

TEST_F(SnapshotsTest, AnInterruptedTransferReturnsItsTurn) {
  wire.far = [this](SnapshotPart part) {
    leader.snapshots->stop();
    return deliver(std::move(part));
  };
  send();
  EXPECT_EQ(parts, 1u);
  EXPECT_EQ(wire.snapshot_turns(kFollower).available(), 2u);
}

// The receiver has started anew in the middle.
TEST_F(SnapshotsTest, APartWithoutThoseBeforeItIsRefused) {
  wire.far = [this](SnapshotPart part) -> Result<SnapshotReply> {
    if (part.offset == 0) {
      ++parts;
      return SnapshotReply{part.rows.size(), LogIndex()};
    }
    return deliver(std::move(part));
  };
  send();
  EXPECT_EQ(parts, 2u) << "and the transfer is over";
  EXPECT_TRUE(follower.installed.empty());
}

TEST_F(SnapshotsTest, ALeaderOfThePastIsRefused) {
  raft::Message heartbeat;
  heartbeat.type = raft::MessageType::kHeartbeat;
  heartbeat.from = kLeader;
  heartbeat.to = kFollower;
  heartbeat.term = Term(2);
  follower.core.step(heartbeat);
  send();
  EXPECT_EQ(parts, 1u);
  EXPECT_TRUE(follower.installed.empty());
}

TEST_F(SnapshotsTest, WhoHasItAllSaysSoAtOnce) {
  send();
  parts = 0;
  send();
  EXPECT_EQ(parts, 1u);
  EXPECT_EQ(follower.installed.size(), 1u);
  EXPECT_EQ(leader.core.progress().at(kFollower).match, LogIndex(kLast));
}

// What had arrived was for the state that is gone.
TEST_F(SnapshotsTest, ATransferEndsWhenTheStateIsGivenUp) {
  wire.far = [this](SnapshotPart part) {
    if (parts == 3) {
      follower.core.set_state_lost(true);
      follower.snapshots->rebuild();
    }
    return deliver(std::move(part));
  };
  send();
  EXPECT_TRUE(follower.installed.empty());
  EXPECT_TRUE(follower.rows_of_generation(2).empty());
  EXPECT_EQ(follower.applier->applied(), LogIndex());
  wire.far = [this](SnapshotPart part) {
    part.transfer += 2;  // here chance gives all the same number
    return deliver(std::move(part));
  };
  send();
  expect_the_same();
}

TEST_F(SnapshotsTest, WhatDidNotArriveIsRemoved) {
  const auto sweep = [this](bool room) { world.run([&] { follower.snapshots->sweep(room); }); };
  wire.far = [this](SnapshotPart part) -> Result<SnapshotReply> {
    if (parts == 3) return Status(Code::kAborted, "gone");
    return deliver(std::move(part));
  };
  send();
  sweep(true);
  EXPECT_FALSE(follower.rows_of_generation(2).empty()) << "it may go on";
  sweep(false);
  EXPECT_TRUE(follower.rows_of_generation(2).empty());
  parts = 0;
  wire.far = [this](SnapshotPart part) {
    part.transfer += 2;  // here chance gives all the same number
    return deliver(std::move(part));
  };
  send();
  sweep(false);
  expect_the_same();
}

// The log was there first: another leader had it.
TEST_F(SnapshotsTest, WhatTheLogHasOvertakenIsRemoved) {
  wire.far = [this](SnapshotPart part) -> Result<SnapshotReply> {
    if (parts == 3) return Status(Code::kAborted, "gone");
    return deliver(std::move(part));
  };
  send();
  for (uint64_t i = 1; i <= kLast; ++i)
    follower.apply(i, "");
  world.run([&] { follower.snapshots->sweep(true); });
  EXPECT_TRUE(follower.rows_of_generation(2).empty());
  EXPECT_EQ(follower.applier->applied(), LogIndex(kLast));
}

// Each object's body fills a part.
struct BodiesTest : SnapshotsTest {
  BodiesTest() {
    for (int i = 0; i < kBodies; ++i)
      write("body " + std::to_string(i));
    wire.far = [this](SnapshotPart part) -> Result<SnapshotReply> {
      part.transfer += 100 * attempts;  // here chance gives all the same number
      if (part.continues != 0) part.continues += 100 * attempts;
      if (before_part) DRUMLIN_TRY(before_part(part));
      for (const SnapshotPart::Row& row : part.rows)
        bodies_sent += row.value.size() >= kBodyBytes ? 1 : 0;
      return deliver(std::move(part));
    };
  }
  void write(const std::string& key) {
    shard::Put put;
    put.bucket = "b";
    put.incarnation = put.epoch = 1;
    put.key = key;
    ASSERT_TRUE(leader.core.propose(Blob("x")).ok());
    leader.apply(++last, bytes_of(std::move(put)));
    // This storage keeps bodies outside the shard's rows, so the test writes the pieces itself.
    auto& rows = leader.storage.kv.state();
    rows.erase(pieces[key]);
    pieces[key] = bodies::PieceKey{{kCopied, 1, last, 0}, 0}.encode();
    rows[pieces[key]] = std::string(kBodyBytes, static_cast<char>(last));
  }
  void send_half() {
    before_part = [this](const SnapshotPart&) {
      return bodies_sent < kBodies / 2 ? Status() : Status(Code::kAborted, "gone");
    };
    send();
    before_part = nullptr;
    ++attempts;
  }
  void expect_equal_rows() {
    EXPECT_EQ(follower.applier->applied(), LogIndex(last));
    EXPECT_EQ(follower.applier->digest().value(), leader.applier->digest().value());
    EXPECT_EQ(follower.rows_of_generation(2).size(), leader.rows_of_generation(1).size());
  }

  static constexpr int kBodies = 20;
  static constexpr size_t kBodyBytes = 2000;
  uint64_t last = kLast;
  std::map<std::string, std::string> pieces;  // by the key of their object
  uint64_t attempts = 0;
  int bodies_sent = 0;
  std::function<Status(const SnapshotPart&)> before_part;
};

TEST_F(BodiesTest, TheNextTransferSendsOnlyBodiesThatAreMissingOrNew) {
  send_half();
  write("body 0");  // its staged body must go
  send();
  EXPECT_EQ(bodies_sent, kBodies + 1);
  expect_equal_rows();
}

// After force-new-cluster, another body may have been written at the same index.
TEST_F(BodiesTest, AStagedBodyWithOtherBytesIsReplaced) {
  send_half();
  const std::string key = follower.rows_of_generation(2).back();
  ASSERT_TRUE(bodies::PieceKey::is_piece(key));
  const std::string right = follower.storage.kv.state().at(key);
  follower.storage.kv.state().at(key).back() ^= 1;
  send();
  EXPECT_EQ(bodies_sent, kBodies + 1);
  EXPECT_EQ(follower.storage.kv.state().at(key), right);
}

TEST_F(BodiesTest, AnOutdatedViewIsFollowedByANewerOne) {
  leader.services.options.wal_max_bytes = 0;
  before_part = [this](const SnapshotPart& part) {
    if (part.offset == 0 && part.continues == 0) {
      write("body 0");
      raft::Log cut(0);
      cut.reset(LogIndex(1), Term(1));
      leader.services.wal.append({mark_of(GroupId(kCopied), cut)});
      leader.storage.settle();
    }
    return Status();
  };
  send();
  EXPECT_EQ(follower.installed.size(), 1U);
  EXPECT_EQ(bodies_sent, kBodies + 1);
  expect_equal_rows();
}

TEST_F(BodiesTest, ARoundIsRefusedUnlessThePreviousOneIsStaged) {
  send_half();
  SnapshotPart part;
  part.term = part.index_term = Term(1);
  part.index = LogIndex(last);
  part.transfer = 7;
  part.continues = 5;
  world.run([&] { EXPECT_TRUE(follower.snapshots->receive(part).is(Code::kAborted)); });
}

TEST_F(BodiesTest, AnOlderReleaseGetsAllValues) {
  wire.far = [this](SnapshotPart part) -> Result<SnapshotReply> {
    EXPECT_TRUE(std::ranges::none_of(part.rows, &SnapshotPart::Row::offered));
    DRUMLIN_ASSIGN(SnapshotReply reply, follower.snapshots->receive(part));
    reply.takes_offers = false;
    return reply;
  };
  send();
  expect_equal_rows();
}

TEST_F(SnapshotsTest, AnotherTransferBeginsFromTheFront) {
  wire.far = [this](SnapshotPart part) -> Result<SnapshotReply> {
    if (parts == 3) return Status(Code::kAborted, "gone");
    return deliver(std::move(part));
  };
  send();
  EXPECT_FALSE(follower.rows_of_generation(2).empty());
  wire.far = [this](SnapshotPart part) {
    part.transfer += 2;  // here chance gives all the same number
    return deliver(std::move(part));
  };
  send();
  expect_the_same();
}

}  // namespace
}  // namespace drumlin::replica
