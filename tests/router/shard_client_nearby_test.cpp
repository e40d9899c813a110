// ShardClient: when a read may use this node's own replica.
#include <gtest/gtest.h>

#include "replica/transport/query_shards.h"
#include "router/shard_client.h"
#include "tests/router/cluster.h"

namespace drumlin::router::test {
namespace {

constexpr uint32_t kLedThere = 4;  // by node 2
constexpr uint32_t kLedHere = 5;
constexpr bodies::BodyKey kBody{kLedThere, 3, 10, 0};

// Gives the same answer to each query, and keeps the queries.
struct OwnReplicas final : replica::ReplicaSet {
  using ReplicaSet::ReplicaSet;
  NodeId leader(uint32_t shard) const override { return shard == kLedHere ? self : NodeId(2); }
  Term term(uint32_t /*shard*/) const override { return Term(7); }
  LogIndex applied(uint32_t /*shard*/) const override { return LogIndex(10); }
  std::optional<uint32_t> level_of(NodeId /*node*/) const override { return shard::kNewestLevel; }
  Result<replica::QueryReply> query(const replica::QueryRequest& request,
                                    Instant deadline) override {
    queries.push_back(request);
    last_deadline = deadline;
    replica::QueryReply answer;
    answer.reply = "own";
    answer.body_here = kBody;
    return answer;
  }

  NodeId self;
  std::vector<replica::QueryRequest> queries;
  Instant last_deadline;
};

class ShardClientNearby : public testing::Test {
 protected:
  void run(const std::function<void(ShardClient&)>& body) {
    own.admit();
    cluster.run([&] {
      const auto client = cluster.client(own);
      own.self = NodeId(cluster.last_origin);
      body(*client);
    });
  }
  static replica::QueryReply answer_of_leader(std::string reply) {
    replica::QueryReply answer;
    answer.reply = std::move(reply);
    return answer;
  }

  Cluster cluster;
  replica::Services services = cluster.storage.services(cluster.world, cluster.world.observer());
  OwnReplicas own{services, {}, {}};
};

// A deposed leader has only its own, older term. With it, it would answer from a stale state.
TEST_F(ShardClientNearby, TheTermOfThePeerDecidesWhetherThisNodeStillLeads) {
  cluster.answers[replica::QueryShards::kKind.number] = [] {
    const replica::ShardAnswers answers{{{true, 0, false, "theirs", ""}}, {8}, 42};
    return rpc::encode_message<replica::QueryShards>(answers);
  };
  run([&](ShardClient& client) {
    const auto answers = client.read_nearby({kLedThere, kLedHere}, "query", cluster.in(5s));
    EXPECT_EQ(answers.at(0)->reply, "theirs");
    ASSERT_EQ(own.queries.size(), 1U);
    EXPECT_EQ(own.queries[0].shard, kLedHere);
    EXPECT_EQ(own.queries[0].asker, NodeId(2));
    EXPECT_EQ(own.queries[0].term, Term(8));
    EXPECT_EQ(own.queries[0].disk, DiskId(42));
  });
}

TEST_F(ShardClientNearby, ABodyIsReadHereOnlyIfTheReplicaHasTheObjectThatTheLeaderHas) {
  run([&](ShardClient& client) {
    replica::QueryRequest get;
    get.shard = kLedThere;
    EXPECT_EQ(client.find_body_here(get, answer_of_leader("own"), LogIndex(10)), kBody);
    EXPECT_EQ(own.last_deadline, cluster.world.clock().now());
    EXPECT_FALSE(client.find_body_here(get, answer_of_leader("newer"), LogIndex(10)));
    EXPECT_FALSE(client.find_body_here(get, answer_of_leader("own"), LogIndex(11)));
  });
}

}  // namespace
}  // namespace drumlin::router::test
