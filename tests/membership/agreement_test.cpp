// The feature levels that a node assumes of its peers (membership/agreement.h).
#include "membership/agreement.h"

#include <gtest/gtest.h>

#include <deque>
#include "base/codec.h"
#include "replica/transport/wire.h"
#include "tests/node/configs.h"
#include "tests/rpc/peer_fixture.h"

namespace drumlin::membership {
namespace {

using drumlin::node::test::cluster;

// Node 2 as the current release, or as 7975b42, which does not know the request.
struct Settings final : rpc::Handler {
  void on_message(NodeId /*from*/, uint8_t /*kind*/, Buffer /*payload*/) override {}
  Result<Rope> on_request(NodeId /*from*/, uint8_t kind, Buffer /*payload*/) override {
    EXPECT_EQ(kind, GetSettings::kKind.number);
    if (answer.empty()) return Status(Code::kUnsupported, "unknown request kind");
    return Rope(answer);
  }
  std::string answer;
};

struct AgreementTest : rpc::test::PeerTest {
  void start_node_2(std::string answer) {
    settings.answer = std::move(answer);
    ++boot;
    server.reset();  // it closes the endpoint
    server = std::make_unique<rpc::Server>(world, world.observer(), two, theirs, settings,
                                           *world.listen(rpc::test::kThere), server_options);
    server->start();
  }
  void wait() { ASSERT_TRUE(world.sleep_for(10s).ok()); }

  Settings settings;
  uint64_t boot = 0;
};

TEST_F(AgreementTest, APeersLevelFollowsItsCurrentRelease) {
  rpc::Peer node_2(world, world.observer(), one, members, NodeId(2), rpc::test::kThere, options);
  rpc::Nodes nodes(world, NodeId(1));
  nodes.set_peers({{NodeId(2), &node_2}});
  Agreement agreement(world, world.observer(), cluster(2), nodes, [&](NodeId) { return boot; });
  Cancellation stop;
  world.run([&] {
    start_node_2(encode_plain(agreement.ours()));
    node_2.start();
    world.spawn("agreement", [&] { agreement.run(stop); });
    wait();
    EXPECT_EQ(agreement.level_of(NodeId(2)), shard::kNewestLevel);

    server->stop();
    wait();
    EXPECT_EQ(agreement.level_of(NodeId(2)), std::nullopt) << "it may come back as another release";

    start_node_2("");
    wait();
    ASSERT_TRUE(node_2.connected(rpc::Lane::kBulk));
    EXPECT_EQ(agreement.level_of(NodeId(2)), 0u) << "it was taken back to 7975b42";
    stop.cancel();
    node_2.stop();
    server->stop();
  });
}

// Node 1 of three, which has heard what the test says.
struct SecretsTest : AgreementTest {
  SecretsTest() {
    both.new_cluster_secret = after.cluster_secret = "the new secret of the cluster";
    both.new_access_key = after.access_key = "new key";
    both.new_secret_key = after.secret_key = "root's new secret";
    both.first_access_key = after.first_access_key = before.access_key;
  }
  Agreement node(const Config& config) {
    rpc::Nodes& nodes = all.emplace_back(world, NodeId(1));
    nodes.set_peers({{NodeId(2), nullptr}, {NodeId(3), nullptr}});  // they are never called
    return {world, world.observer(), config, nodes, [](NodeId) { return uint64_t{0}; }};
  }
  Agreement among(const Config& own, const Config& second, const Config& third) {
    Agreement out = node(own);
    out.hear(NodeId(2), node(second).ours());
    out.hear(NodeId(3), node(third).ours());
    return out;
  }

  std::deque<rpc::Nodes> all;
  Config before = cluster(3);
  Config both = cluster(3);
  Config after = cluster(3);
};

TEST_F(SecretsTest, OtherAccessSettingsAreNamedButKeepNoNodeFromServing) {
  Config strict = before;
  strict.strict = true;
  const Agreement agreement = among(before, strict, before);
  EXPECT_EQ(agreement.with_other_access_settings(), std::set{NodeId(2)});
  EXPECT_EQ(among(strict, before, before).differs(), "");
}

TEST_F(SecretsTest, AnotherKeyRingIsNamedUnlessItsReleaseCannotTell) {
  Agreement agreement = among(before, before, before);
  EXPECT_TRUE(agreement.with_other_key_ring().empty());
  NodeSettings earlier = agreement.ours();
  earlier.reports_key_ring = false;
  agreement.hear(NodeId(3), decode_plain<NodeSettings>(encode_plain(earlier), "settings").value());
  agreement.set_key_ring("a fingerprint");
  agreement.set_own(before);
  EXPECT_EQ(agreement.with_other_key_ring(), std::set{NodeId(2)});
  agreement.hear(NodeId(2),
                 decode_plain<NodeSettings>(encode_plain(agreement.ours()), "settings").value());
  EXPECT_TRUE(agreement.with_other_key_ring().empty());
}

TEST_F(SecretsTest, NodesAtNeighbouringStepsAgree) {
  EXPECT_EQ(among(both, before, before).differs(), "");
  EXPECT_EQ(among(before, both, both).differs(), "");
  EXPECT_EQ(among(after, both, both).differs(), "");
  EXPECT_EQ(among(both, after, after).differs(), "");
  EXPECT_EQ(among(before, after, after).differs(),
            "auth.access_key or auth.secret_key is another here than on nodes 2, 3");
  after.first_access_key = "";
  EXPECT_EQ(among(after, both, both).differs(),
            "root's owner ID (auth.first_access_key) is another here than on nodes 2, 3");
}

TEST_F(SecretsTest, PeersAtDifferentStepsAreAMajorityAgainstAWrongKey) {
  Config wrong = both;
  wrong.secret_key = wrong.new_secret_key = "mistyped";
  EXPECT_EQ(among(wrong, both, after).differs(),
            "auth.access_key or auth.secret_key is another here than on nodes 2, 3");
}

TEST_F(SecretsTest, TheNewKeyIssuesOnceAllNodesAcceptIt) {
  EXPECT_FALSE(node(both).root_key_change().uses_new());
  EXPECT_FALSE(among(both, both, before).root_key_change().uses_new());
  EXPECT_TRUE(among(both, both, both).root_key_change().uses_new());
  Agreement with_one_away = node(both);
  with_one_away.hear(NodeId(2), node(after).ours());
  EXPECT_TRUE(with_one_away.root_key_change().uses_new());
  Config mistyped = both;
  mistyped.new_secret_key += " ";
  EXPECT_FALSE(among(both, both, mistyped).root_key_change().uses_new());
  EXPECT_FALSE(among(after, after, after).root_key_change().in_progress());
}

TEST_F(SecretsTest, SecretsAreConfirmedOnlyWhenAllNodesHaveEndedTheChange) {
  EXPECT_FALSE(node(after).confirms_secrets());
  EXPECT_FALSE(among(after, after, both).confirms_secrets());
  EXPECT_TRUE(among(after, after, after).confirms_secrets());
  Config mistyped = after;
  mistyped.secret_key += " ";
  EXPECT_FALSE(among(mistyped, after, after).confirms_secrets());
}

TEST_F(SecretsTest, AnEarlierReleaseHasOnlyTheOldSecrets) {
  NodeSettings sent = node(before).ours();
  sent.one_secret_only = true;
  const auto earlier = decode_plain<NodeSettings>(encode_plain(sent), "settings").value();
  EXPECT_EQ(earlier.owner, "");
  Agreement agreement = node(both);
  agreement.hear(NodeId(2), earlier);
  agreement.hear(NodeId(3), earlier);
  const std::set<NodeId> others{NodeId(2), NodeId(3)};
  EXPECT_EQ(agreement.differs(), "");
  EXPECT_EQ(agreement.with_one_secret_only(), others);
  EXPECT_EQ(agreement.cluster_secret_change().without_new, others);
  EXPECT_EQ(agreement.root_key_change().without_new, others);
}

}  // namespace
}  // namespace drumlin::membership
