// Audits: the book of one replica, and three replicas of which one holds something else.
#include "replica/repair/audit.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "replica/group.h"
#include "tests/support/channels.h"
#include "tests/support/no_watch.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::replica {
namespace {

using Finding = Audit::Finding;
const NodeId kOne{1};
const NodeId kTwo{2};
const NodeId kThree{3};

TEST(Audit, AgreedWhenAllHaveSaidTheSame) {
  Audit audit;
  audit.ask(LogIndex(5), 3);
  EXPECT_EQ(audit.hear(kOne, LogIndex(5), 7), Finding::kNothing);
  EXPECT_EQ(audit.verdict().index, 0u) << "one is no majority, not even the leader";
  EXPECT_EQ(audit.hear(kTwo, LogIndex(5), 7), Finding::kNothing);
  EXPECT_EQ(audit.verdict().index, 5u);
  EXPECT_EQ(audit.verdict().hash, 7u);
  EXPECT_EQ(audit.hear(kThree, LogIndex(5), 7), Finding::kAgreed);
  EXPECT_EQ(audit.hear(kThree, LogIndex(5), 7), Finding::kNothing) << "told once";
}

TEST(Audit, AnswersToOtherQuestionsDoNotCount) {
  Audit audit;
  EXPECT_EQ(audit.hear(kOne, LogIndex(), 7), Finding::kNothing);
  audit.ask(LogIndex(5), 2);
  audit.hear(kOne, LogIndex(5), 7);
  EXPECT_EQ(audit.hear(kTwo, LogIndex(4), 7), Finding::kNothing);
  EXPECT_FALSE(audit.has_heard(kTwo));
  audit.resign();
  EXPECT_EQ(audit.hear(kTwo, LogIndex(5), 7), Finding::kNothing);
}

TEST(Audit, TheMajorityIsRightWhoeverLeads) {
  Audit audit;
  audit.ask(LogIndex(5), 3);
  audit.hear(kOne, LogIndex(5), 666);
  EXPECT_EQ(audit.hear(kTwo, LogIndex(5), 7), Finding::kNothing);
  EXPECT_EQ(audit.hear(kThree, LogIndex(5), 7), Finding::kDiffer);
  EXPECT_TRUE(audit.differ());
  EXPECT_EQ(audit.verdict().hash, 7u);
}

TEST(Audit, WithoutAMajorityNothingIsSaid) {
  Audit two;
  two.ask(LogIndex(5), 2);
  two.hear(kOne, LogIndex(5), 1);
  EXPECT_EQ(two.hear(kTwo, LogIndex(5), 2), Finding::kUndecided);
  EXPECT_EQ(two.verdict().index, 0u);
  Audit three;
  three.ask(LogIndex(5), 3);
  three.hear(kOne, LogIndex(5), 1);
  EXPECT_EQ(three.hear(kTwo, LogIndex(5), 2), Finding::kNothing) << "the third decides";
  EXPECT_EQ(three.hear(kThree, LogIndex(5), 3), Finding::kUndecided);
  EXPECT_EQ(three.verdict().index, 0u);
}

TEST(Audit, OnlyAnotherHashAtTheSameEntryContradicts) {
  Audit audit;
  audit.note(LogIndex(5), 7);
  audit.note(LogIndex(9), 8);
  EXPECT_FALSE(audit.contradicting({5, 7}));
  EXPECT_EQ(audit.contradicting({5, 6}), 7u);
  EXPECT_FALSE(audit.contradicting({6, 6})) << "not noted";
  EXPECT_FALSE(audit.contradicting({})) << "nothing is said";
  audit.forget_notes();
  EXPECT_FALSE(audit.contradicting({5, 6}));
}

// One node of three (or two), which is also its own loop.
class Node final : public Loop, public drumlin::test::NoWatch {
 public:
  Node(drumlin::test::World& world, std::map<NodeId, std::unique_ptr<Node>>& all, NodeId self,
       std::vector<NodeId> voters)
      : metrics(world.observer().metrics),
        all_(all),
        self_(self),
        turns_(world.scheduler(), world.clock(), 2),
        services_(storage.services(world, world.observer(), options_of(self))) {
    services_.watch = this;
    services_.nodes.serve<SnapshotPart>([this](const SnapshotPart& part) -> Result<SnapshotReply> {
      if (!takes_parts) return Status(Code::kUnavailable, "not now");
      if (++parts == 1 && before_first_part) before_first_part();
      receives_ = true;
      auto reply = group->life().receive_snapshot(part);
      receives_ = false;
      return reply;
    });
    for (const auto& [id, other] : all) {
      connect_to(*other);
      other->connect_to(*this);
    }
    services_.wal.set_on_durable([this](Lsn lsn) {
      while (!pending_.empty() && pending_.front().lsn <= lsn) {
        const Pending done = pending_.front();
        pending_.pop_front();
        group->appended(done.append, done.last, done.term);
      }
    });
    services_.hard_states.set_on_durable([this](GroupId /*group*/, wal::HardStateStore::Slot slot) {
      group->voted(slot.term, slot.vote);
    });
    raft::Raft::Config config;
    config.self = self;
    config.voters = std::move(voters);
    config.rng = Rng(self.value());
    auto core =
        std::make_unique<raft::Raft>(config, raft::HardState(), raft::Log(1u << 20), LogIndex());
    group = std::make_unique<Group>(services_, *this, GroupId(0), std::move(core),
                                    *Applier::open(services_, 0));
  }
  void connect_to(Node& other) {
    peers_[other.self_] = &channels_.emplace_back(self_, other.services_.nodes);
    services_.nodes.set_peers(peers_);
  }
  static Options options_of(NodeId self) {
    Options options;
    options.self = self;
    options.alone = false;
    options.audit = 1s;
    return options;
  }

  // The log has a scheduler of its own, so the receiver of a snapshot could not wait for its mark.
  void wake(GroupId /*group*/) override {
    if (receives_) storage.settle();
  }
  Semaphore& snapshot_turns(NodeId) override { return turns_; }
  void tell(NodeId to, uint8_t kind, std::string payload) override {
    EXPECT_EQ(kind, kAudited);
    const Audited audited = decode_audited(payload).value();
    all_.at(to)->group->auditor().hear(self_, audited.index, audited.hash);
  }
  void await_append(GroupId /*group*/, Lsn lsn, uint64_t append, LogIndex last,
                    Term term) override {
    pending_.push_back({lsn, append, last, term});
  }
  void applying(GroupId /*group*/, LogIndex index, std::string_view rows,
                kv::Batch& batch) override {
    if (index == spoiled_at) batch.put(std::string(rows) + "\x7f", "stray");
  }
  void applied(GroupId /*group*/, LogIndex index, Term /*term*/, std::string_view /*command*/,
               std::string_view /*reply*/) override {
    if (index == spoiled_at) spoiled_at = LogIndex();  // once: not when the log is applied again
  }
  void diverged(GroupId /*group*/, LogIndex /*index*/, uint64_t /*hash*/) override {
    ++states_given_up;
  }

  observe::Metrics& metrics;
  drumlin::test::Storage storage;
  std::unique_ptr<Group> group;
  uint64_t ticks = 0;
  LogIndex spoiled_at;
  int states_given_up = 0;
  int parts = 0;  // of snapshots
  bool takes_parts = true;
  std::function<void()> before_first_part;

 private:
  struct Pending {
    Lsn lsn;
    uint64_t append;
    LogIndex last;
    Term term;
  };
  std::map<NodeId, std::unique_ptr<Node>>& all_;
  NodeId self_;
  bool receives_ = false;
  Semaphore turns_;
  Services services_;
  std::deque<drumlin::test::DirectChannel> channels_;
  rpc::Nodes::Channels peers_;
  std::deque<Pending> pending_;
};

struct AuditedShard : ::testing::Test {
  void open(size_t nodes) {
    std::vector<NodeId> voters;
    for (uint64_t id = 1; id <= nodes; ++id)
      voters.emplace_back(id);
    for (const NodeId id : voters)
      all.emplace(id, std::make_unique<Node>(world, all, id, voters));
    while (leader() == nullptr)
      tick(*all.at(kOne));
    write("row", shard::InstallRow{"b", 1, 1});
  }
  ~AuditedShard() override {
    for (auto& [id, node] : all)
      node->group->stop();
    world.run([] {});
  }
  Node* leader() {
    for (auto& [id, node] : all) {
      if (node->group->core().role() == raft::Role::kLeader) return node.get();
    }
    return nullptr;
  }
  Node& follower() { return leader() == all.at(kOne).get() ? *all.at(kTwo) : *all.at(kOne); }
  // Until nobody has anything more to say.
  void settle() {
    for (int round = 0; round < 12; ++round) {
      for (auto& [id, node] : all) {
        std::vector<raft::Message> messages;
        node->group->pump(messages);
        node->storage.settle();
        for (raft::Message& message : messages) {
          Node& receiver = *all.at(message.to);
          if (&receiver != away) receiver.group->step(std::move(message));
        }
      }
      world.run([] {});
    }
  }
  void tick(Node& node) {
    node.group->tick(++node.ticks);
    settle();
  }
  // Followers hear what is committed.
  void beat() {
    for (int i = 0; i < 2 && leader() != nullptr; ++i)
      tick(*leader());
  }
  void write(std::string key, shard::Payload payload) {
    shard::Command command;
    command.payload = std::move(payload);
    bool done = false;
    world.spawn("write " + key, [&, command] {
      done = leader()->group->propose(shard::encode(command), kNever).ok();
    });
    world.run([] {});
    settle();
    beat();
    ASSERT_TRUE(done);
  }
  void put(const std::string& key) {
    shard::Put put;
    put.bucket = "b";
    put.incarnation = put.epoch = 1;
    put.key = key;
    write(key, std::move(put));
  }
  // So many times the interval passes.
  void pass(int intervals) {
    for (int i = 0; i < intervals; ++i) {
      world.run([this] { world.sleep_for(1s).ignore(); });
      for (auto& [id, node] : all) {
        node->group->auditor().tick();
        settle();
        beat();
      }
    }
  }
  void expect_the_same() {
    const Applier& one = all.at(kOne)->group->applier();
    for (auto& [id, node] : all) {
      EXPECT_EQ(node->group->applied(), one.applied()) << id.value();
      EXPECT_EQ(node->group->applier().state_hash(), one.state_hash()) << id.value();
      EXPECT_EQ(node->group->life().loss(), "") << id.value();
    }
  }
  int given_up() {
    int out = 0;
    for (auto& [id, node] : all)
      out += node->states_given_up;
    return out;
  }
  double metric(const std::string& name) {
    return world.observer().metrics.counter(name, "").Value();
  }

  drumlin::test::World world;
  std::map<NodeId, std::unique_ptr<Node>> all;
  const Node* away = nullptr;  // gets no Raft messages
};

TEST_F(AuditedShard, EqualReplicasAreAskedOnceForWhatIsNew) {
  open(3);
  put("k");
  pass(1);
  EXPECT_EQ(metric("drumlin_audit_agreed_total"), 1);
  const LogIndex last = leader()->group->core().last_index();
  pass(5);
  EXPECT_EQ(leader()->group->core().last_index(), last) << "nothing new, no question";
  put("k");
  pass(1);
  EXPECT_EQ(metric("drumlin_audit_agreed_total"), 2);
  EXPECT_EQ(given_up(), 0);
  expect_the_same();
}

TEST_F(AuditedShard, AFollowerThatDiffersAppliesTheLogAgain) {
  open(3);
  Node& spoiled = follower();
  spoiled.spoiled_at = spoiled.group->applied() + 1;
  put("k");
  put("l");
  EXPECT_NE(spoiled.group->applier().state_hash(), leader()->group->applier().state_hash());
  pass(3);
  EXPECT_EQ(spoiled.states_given_up, 1);
  EXPECT_EQ(given_up(), 1);
  EXPECT_EQ(metric("drumlin_audit_diverged_total"), 1);
  expect_the_same();
}

TEST_F(AuditedShard, ALeaderThatDiffersStepsDownAndServesNothing) {
  open(3);
  Node& spoiled = *leader();
  spoiled.spoiled_at = spoiled.group->applied() + 1;
  put("k");
  world.run([this] { world.sleep_for(1s).ignore(); });
  spoiled.group->auditor().tick();
  settle();
  beat();
  EXPECT_EQ(spoiled.states_given_up, 1);
  EXPECT_NE(spoiled.group->core().role(), raft::Role::kLeader);
  EXPECT_NE(spoiled.group->life().loss(), "");
  spoiled.group->auditor().tick();
  settle();
  while (leader() == nullptr)
    tick(*all.at(kTwo));
  put("l");
  pass(2);
  EXPECT_EQ(given_up(), 1);
  expect_the_same();
}

TEST_F(AuditedShard, WithoutTheWholeLogTheLeaderSendsItsState) {
  open(3);
  Node& spoiled = follower();
  for (int i = 0; i < 5; ++i)
    put("k" + std::to_string(i));
  spoiled.spoiled_at = spoiled.group->applied() + 1;
  put("k");
  spoiled.group->compact(spoiled.group->applied() - 1, /*pressed=*/true);
  ASSERT_GT(spoiled.group->core().log().start(), LogIndex());
  pass(4);
  EXPECT_EQ(spoiled.states_given_up, 1);
  EXPECT_GT(spoiled.parts, 0);
  expect_the_same();
}

// It may be the majority that errs, if a leader's wrong state was sent to others before it was
// found. There must be one end.
TEST_F(AuditedShard, WhomTheLogDoesNotCureGetsTheLeadersState) {
  open(3);
  for (auto& [id, node] : all) {
    if (node.get() != &follower()) node->spoiled_at = node->group->applied() + 1;
  }
  follower().takes_parts = false;
  put("k");
  pass(8);
  EXPECT_EQ(given_up(), 2) << "not again and again";
  EXPECT_NE(follower().group->life().loss(), "");
  follower().takes_parts = true;
  pass(2);
  EXPECT_EQ(given_up(), 2);
  expect_the_same();
}

// The log may not be cut by what the state before had applied.
TEST_F(AuditedShard, ARebuiltStateKeepsTheLogThatItNeeds) {
  open(3);
  Node& spoiled = follower();
  spoiled.spoiled_at = spoiled.group->applied() + 1;
  put("k");
  const LogIndex before = spoiled.group->applied();
  world.run([&] { spoiled.group->applier().rebuild(); });
  ASSERT_EQ(spoiled.group->applied(), LogIndex());
  spoiled.group->compact(before, /*pressed=*/true);
  EXPECT_EQ(spoiled.group->core().log().start(), LogIndex());
  put("l");
  expect_the_same();
}

// Otherwise the follower needs another snapshot as soon as it has this one.
TEST_F(AuditedShard, TheLogKeepsTheEntriesAfterASnapshotInTransfer) {
  open(3);
  Group& leading = *leader()->group;
  Node& behind = follower();
  away = &behind;
  put("k");
  const LogIndex snapshot = leading.applied();
  leading.compact(snapshot, /*pressed=*/true);
  WaitQueue released(world.scheduler(), world.clock());
  behind.before_first_part = [&] { (void)released.wait(kNever); };
  away = nullptr;
  for (int round = 0; round < 20 && behind.parts == 0; ++round)
    beat();
  ASSERT_EQ(behind.parts, 1);
  put("l");
  leading.compact(leading.applied(), /*pressed=*/false);
  EXPECT_EQ(leading.core().log().start(), snapshot);
  world.run([&] { released.notify_all(); });
  pass(2);
  expect_the_same();
}

TEST_F(AuditedShard, TwoThatDifferAreAPersonsAffair) {
  open(2);
  follower().spoiled_at = follower().group->applied() + 1;
  put("k");
  pass(3);
  EXPECT_EQ(given_up(), 0);
  EXPECT_EQ(metric("drumlin_audit_undecided_total"), 1)
      << "one question, as nothing was written since";
  EXPECT_NE(all.at(kOne)->group->applier().state_hash(),
            all.at(kTwo)->group->applier().state_hash());
}

}  // namespace
}  // namespace drumlin::replica
