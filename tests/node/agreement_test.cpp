// The feature levels that a node assumes of its peers (node/agreement.h).
#include "node/agreement.h"

#include <gtest/gtest.h>

#include "replica/transport/wire.h"
#include "tests/node/configs.h"
#include "tests/rpc/peer_fixture.h"

namespace drumlin::node::test {
namespace {

// Node 2 as the current release, or as 7975b42, which does not know the request.
struct Settings final : rpc::Handler {
  void on_message(NodeId /*from*/, uint8_t /*kind*/, Buffer /*payload*/) override {}
  Result<Rope> on_request(NodeId /*from*/, uint8_t kind, Buffer /*payload*/) override {
    EXPECT_EQ(kind, replica::kSettings);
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
  PeerSet peers;
  peers.update({{NodeId(2), rpc::test::kThere, {}, {}}}, NodeId(1), [&](const Member& member) {
    return std::make_unique<rpc::Peer>(world, world.observer(), one, members, member.id,
                                       member.peer, options);
  });
  Agreement agreement(world, world.observer(), cluster(2), peers, [&](NodeId) { return boot; });
  Cancellation stop;
  world.run([&] {
    start_node_2(agreement.ours());
    peers.all()[0]->start();
    world.spawn("agreement", [&] { agreement.run(stop); });
    wait();
    EXPECT_EQ(agreement.level_of(NodeId(2)), shard::kNewestLevel);

    server->stop();
    wait();
    EXPECT_EQ(agreement.level_of(NodeId(2)), std::nullopt) << "it may come back as another release";

    start_node_2("");
    wait();
    ASSERT_TRUE(peers.all()[0]->connected(rpc::Lane::kBulk));
    EXPECT_EQ(agreement.level_of(NodeId(2)), 0u) << "it was taken back to 7975b42";
    stop.cancel();
    peers.all()[0]->stop();
    server->stop();
  });
}

}  // namespace
}  // namespace drumlin::node::test
