// A node whose node.listen is a name: resolved when it binds, with an error that an operator can
// act on.
#include "node/node.h"
#include "tests/sim/harness.h"

namespace drumlin::sim::test {
namespace {

struct NodeNames : ::testing::Test {
  static node::Config config(const std::string& listen) {
    node::Config out;
    out.listen = listen;
    out.access_key = "ACCESSKEY";
    out.secret_key = "a secret key";
    out.kv_engine = "memory";
    out.shards = 1;
    out.log_level = "error";
    return out;
  }
  // Returns the exit status of node 1, which is told to stop after `timeout`.
  Status run(node::Config config, Duration timeout, observe::LogSink log = {}) {
    EXPECT_TRUE(config.validate().ok()) << config.validate().to_string();
    Status ended;
    run_on(world, one, [&](Runtime& runtime) {
      Cancellation stop;
      runtime.spawn("signal", [&] {
        (void)runtime.sleep_for(timeout);
        stop.cancel();
      });
      node::Hooks hooks;
      hooks.log = log;
      node::Node node(runtime, config, hooks);
      ended = node.run(stop);
      took = runtime.clock().now();
    });
    return ended;
  }

  World world{1, plain()};
  Machine& one = world.add_machine(NodeId(1));
  Machine& two = world.add_machine(NodeId(2));
  Instant took{};
};

TEST_F(NodeNames, ItsOwnNameIsAsGoodAsItsAddress) {
  for (const char* listen : {"node-1", "localhost", "10.0.0.1"}) {
    EXPECT_EQ(run(config(listen), 10s).to_string(), "ok") << listen;
  }
}

TEST_F(NodeNames, TheNameOfAnotherMachineIsRefusedWithARemedy) {
  EXPECT_EQ(
      run(config("node-2"), 1h).to_string(),
      "invalid_argument: node.listen = node-2: the name stands for 10.0.0.2, which is no "
      "address of this machine; name this machine, or listen on 0.0.0.0, all of its addresses");
}

TEST_F(NodeNames, AnUnknownNameIsRefused) {
  EXPECT_EQ(run(config("nowhere"), 1h).to_string(),
            "not_found: node.listen: the name \"nowhere\" does not resolve: no such name");
}

TEST_F(NodeNames, AStopDoesNotWaitForTheResolver) {
  world.names().lose("node-2", world.now() + 1h, /*silent=*/true);
  const Instant began = world.now();
  EXPECT_TRUE(run(config("node-2"), 1s).is(Code::kCancelled));
  EXPECT_LT(took - began, 1100ms);
}

TEST_F(NodeNames, ANameForALoopbackAddressIsWarnedOfInACluster) {
  // As "127.0.1.1 node-2" in /etc/hosts.
  world.names().keep_former("node-2", "127.0.0.1", /*alone=*/true, world.now() + 1h);
  std::string warnings;
  const auto log = [&](observe::Level, std::string_view line) { warnings += line; };
  node::Config alone = config("node-2");
  alone.log_level = "warn";
  EXPECT_EQ(run(alone, 1s, log).to_string(), "ok");
  EXPECT_EQ(warnings.find("loopback"), std::string::npos) << warnings;

  node::Config cluster = alone;
  cluster.cluster_secret = "between us";
  cluster.members = {{NodeId(1), {"node-1", 9002}, {}, {}}, {NodeId(2), {"node-2", 9002}, {}, {}}};
  (void)run(cluster, 1s, log);
  EXPECT_NE(warnings.find("node.listen stands for a loopback address"), std::string::npos);
}

// A name that passes validation as loopback, without a secret, must resolve to a loopback address.
TEST_F(NodeNames, WithoutASecretLocalhostMustBeLoopback) {
  world.names().add("localhost", *world.network().find(one.ip()));
  node::Config cluster = config("localhost");
  for (const uint64_t id : {1u, 2u}) {
    cluster.members.push_back({NodeId(id), {"node-" + std::to_string(id), 9002}, {}, {}});
  }
  EXPECT_EQ(
      run(cluster, 1h).to_string(),
      "failed_precondition: cluster.secret is needed: node.listen = localhost is 10.0.0.1, not "
      "a loopback address");
}

}  // namespace
}  // namespace drumlin::sim::test
