// The third connection to a peer. The simulator and the tests with real nodes cover its move to
// another reactor.
#include "tests/rpc/peer_fixture.h"

namespace drumlin::rpc::test {
namespace {

struct ChunkLaneTest : PeerTest {
  ChunkLaneTest() { chunks = {kEcho, kSlow}; }
  void wait() { ASSERT_TRUE(world.sleep_for(10ms).ok()); }
};

TEST_F(ChunkLaneTest, IsDialledAtTheFirstCallForIt) {
  run([&] {
    EXPECT_EQ(call(kRefuse, "").code(), Code::kNotLeader);
    wait();
    EXPECT_FALSE(peer->connected(Lane::kChunks));
    EXPECT_EQ(call(kEcho, "first").value(), "1:first");
    wait();
    EXPECT_TRUE(peer->connected(Lane::kChunks));
    EXPECT_EQ(call(kEcho, "second").value(), "1:second");
  });
}

TEST_F(ChunkLaneTest, ItsCallsFailWithItAndItReturnsOnDemand) {
  run([&] {
    ASSERT_TRUE(call(kEcho, "").ok());
    wait();
    world.spawn("stop", [&] {
      wait();
      server->stop();
    });
    EXPECT_EQ(call(kSlow, "").code(), Code::kOutcomeUnknown);
    ASSERT_TRUE(world.sleep_for(5s).ok());
    server.reset();
    serve();
    ASSERT_TRUE(world.sleep_for(5s).ok());
    EXPECT_FALSE(peer->connected(Lane::kChunks));
    ASSERT_TRUE(call(kEcho, "").ok());
    wait();
    EXPECT_TRUE(peer->connected(Lane::kChunks));
  });
}

TEST_F(ChunkLaneTest, APatientRequestOutlastsABusyPeer) {
  server_options.peer_requests = 1;
  patient = kEcho;
  run([&] {
    world.spawn("slow", [&] { EXPECT_TRUE(call(kSlow, "").ok()); });
    ASSERT_TRUE(world.sleep_for(2500ms).ok());
    EXPECT_EQ(call(kRefuse, "").code(), Code::kUnavailable);
    EXPECT_EQ(call(kEcho, "again").value(), "1:again");
  });
}

}  // namespace
}  // namespace drumlin::rpc::test
