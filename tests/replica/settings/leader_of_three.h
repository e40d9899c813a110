// LeaderOfThree: the running replicas of a node that leads one shard, in virtual time. Its two
// followers have no state: they agree to everything, and note what reaches them.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "replica/replica_set.h"
#include "shard/command.h"
#include "tests/rpc/peer_fixture.h"
#include "tests/support/storage.h"

namespace drumlin::replica::running {

class Follower final : public rpc::Handler {
 public:
  struct Arrival {
    Instant at;
    raft::Message message;
  };

  Follower(drumlin::test::World& world, rpc::Nodes& leader, uint64_t id)
      : clock_(world.clock()),
        leader_(leader),
        dialer_(rpc::test::identity(leader.self().value(), "secret")),
        self_(rpc::test::identity(id, "secret")),
        server_(world, world.observer(), self_, admission_, *this, *world.listen(endpoint()), {}),
        peer_(world, world.observer(), dialer_, admission_, self_.node, endpoint(), {}) {
    server_.start();
    peer_.start();
  }
  void stop() {
    peer_.stop();
    server_.stop();
  }

  rpc::Peer& peer() { return peer_; }
  LogIndex last() const { return last_; }
  std::vector<Arrival> arrivals_of(raft::MessageType type) const {
    std::vector<Arrival> out = arrivals;
    std::erase_if(out, [&](const Arrival& each) { return each.message.type != type; });
    return out;
  }

  std::vector<Arrival> arrivals;
  bool silent = false;  // it neither keeps nor answers what arrives
  bool can_lead = false;

 private:
  Endpoint endpoint() const { return {"10.0.0." + self_.node.to_string(), 9002}; }

  void on_message(NodeId from, uint8_t kind, Buffer payload) override {
    if (kind != kRaftControl && kind != kRaftBulk) return;
    const auto batch = decode_batch(std::move(payload).into_blob(), from, self_.node);
    for (const GroupMessage& each : batch.value()) {
      arrivals.push_back({clock_.now(), each.message});
      if (!silent) answer(each.group, each.message);
    }
  }
  Result<Rope> on_request(NodeId /*from*/, uint8_t /*kind*/, Buffer /*payload*/) override {
    return Status(Code::kUnavailable, "this follower has no state");
  }

  void answer(GroupId group, const raft::Message& asked) {
    using Type = raft::MessageType;
    raft::Message reply;
    reply.term = asked.term;
    reply.round = asked.round;
    reply.can_lead = can_lead;
    if (asked.type == Type::kPreVote) {
      reply.type = Type::kPreVoteReply;
    } else if (asked.type == Type::kVote) {
      reply.type = Type::kVoteReply;
    } else if (asked.type == Type::kHeartbeat) {
      reply.type = Type::kHeartbeatReply;
    } else if (asked.type == Type::kAppend) {
      reply.type = Type::kAppendReply;
      reply.reject = asked.index > last_;
      if (!reply.reject) last_ = std::max(last_, asked.index + asked.entries.size());
      reply.index = reply.reject ? asked.index : last_;
      reply.hint_index = last_;
      reply.hint_term = asked.term;  // there is only one
    } else {
      return;
    }
    const std::vector<GroupMessage> batch = {{group, reply}};
    leader_.on_message(self_.node, kRaftControl, encode_batch(batch).joined());
  }

  const Clock& clock_;
  rpc::Nodes& leader_;
  const rpc::Identity dialer_;
  const rpc::Identity self_;
  rpc::test::EveryoneIsWelcome admission_;
  rpc::Server server_;
  rpc::Peer peer_;
  LogIndex last_;
};

class LeaderOfThree {
 public:
  static constexpr uint64_t kBoot = 2;   // of every node
  static constexpr uint64_t kEpoch = 2;  // of the bucket

  // Calls `body` in a fiber, once the node leads and the shard is quiet.
  static void run(Options options, const std::function<void(LeaderOfThree&)>& body) {
    LeaderOfThree leader;
    leader.world_.run([&] {
      leader.start(options);
      if (leader.group().core().role() == raft::Role::kLeader) {
        body(leader);
      } else {
        ADD_FAILURE() << "the node was not elected";
      }
      leader.stop();
    });
  }

  // Node 2, which is the preferred leader, and node 3.
  Follower& second() { return *second_; }
  Follower& third() { return *third_; }
  ReplicaSet& replicas() { return *set_; }
  Group& group() { return *set_->group(0); }
  drumlin::test::MapKv& kv() { return kv_; }

  Instant now() { return world_.clock().now(); }
  void wait(Duration length) { world_.sleep_for(length).ignore(); }
  // The seconds until `done`, or an hour.
  double seconds_until(const std::function<bool()>& done) {
    const Instant began = now();
    while (!done() && now() - began < 1h)
      wait(10ms);
    return to_seconds(now() - began);
  }

  // Returns when it is applied.
  void propose(shard::Payload payload) {
    const auto reply =
        group().propose(shard::encode(shard::command_of(std::move(payload))), now() + 10s);
    ASSERT_TRUE(reply.ok()) << reply.status().to_string();
    ASSERT_EQ(shard::decode_reply(*reply).value().code, Code::kOk);
  }
  // Into the bucket "b", whose changes are recorded.
  void put(std::string key, size_t bytes) {
    const std::string body(bytes, 'x');
    propose(shard::Put{"b", 1, kEpoch, std::move(key), {}, body});
  }

 private:
  struct Cluster final : ClusterView {
    Cluster() { placements_.push_back({{NodeId(1), NodeId(2), NodeId(3)}, {}, NodeId(2)}); }
    std::optional<uint32_t> level_of(NodeId /*node*/) const override { return shard::kNewestLevel; }
    uint64_t newest_boot(NodeId /*node*/) const override { return kBoot; }
  };

  void start(Options options) {
    options.self = nodes_.self();
    options.audit = options.scrub = Duration(0);
    world_.its_disk = &disk_;
    const observe::Observer observer = world_.observer();
    wal_ = *wal::Wal::open(world_, observer, {}, [](const auto&, const auto&) { return Status(); });
    hard_states_ = *wal::HardStateStore::open(world_, observer, {}, 1);
    superblock_ = *wal::SuperblockStore::format(world_, observer, {});
    services_.emplace(Services{world_, observer, *wal_, *hard_states_, kv_, bodies_, nullptr,
                               *superblock_, nodes_, cluster_, options});
    second_.emplace(world_, nodes_, 2);
    third_.emplace(world_, nodes_, 3);
    set_.emplace(*services_, Voters{{GroupId(0), {NodeId(1), NodeId(2), NodeId(3)}}},
                 Outbox::Peers{{NodeId(2), &second_->peer()}, {NodeId(3), &third_->peer()}});
    RecoveredLogs logs({GroupId(0)}, options.log_cache_bytes);
    DRUMLIN_CHECK_OK(set_->open(logs));
    set_->start();
    set_->admit();
    wait(5s);
    propose(shard::InstallRow{"b", 1, 1});
    propose(shard::ReopenRow{{"b", 1, kEpoch, false, {}, {}, world_.clock().wall() + 24h}});
    wait(1s);
    second_->arrivals.clear();
    third_->arrivals.clear();
  }
  void stop() {
    set_->stop();
    second_->stop();
    third_->stop();
    EXPECT_TRUE(wal_->close().ok());
    EXPECT_TRUE(hard_states_->close().ok());
  }

  drumlin::test::World world_;
  wal::test::FakeDisk disk_{wal::test::Image()};
  drumlin::test::MapKv kv_;
  drumlin::test::MapBodies bodies_;
  Cluster cluster_;
  rpc::Nodes nodes_{world_, NodeId(1)};
  std::unique_ptr<wal::Wal> wal_;
  std::unique_ptr<wal::HardStateStore> hard_states_;
  std::unique_ptr<wal::SuperblockStore> superblock_;
  std::optional<Services> services_;
  std::optional<Follower> second_;
  std::optional<Follower> third_;
  std::optional<ReplicaSet> set_;
};

}  // namespace drumlin::replica::running
