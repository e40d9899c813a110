// Three simulated nodes grow to a hundred, which is more than a plan can have.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "node/parts.h"
#include "sim/rocksdb/rocksdb.h"
#include "sim/runtime/world.h"

// The nodes have 80,000 fibers, whose stacks fit into the kernel's limit of mappings only without
// their guard pages.
extern "C" int mprotect(void* /*address*/, size_t /*bytes*/, int /*protection*/) noexcept {
  return 0;
}

namespace drumlin::sim {
namespace {

constexpr uint32_t kFounders = 3;
constexpr uint32_t kNodes = 100;

node::Config config_of(uint32_t number) {
  node::Config config;
  config.listen = fmt::format("10.0.0.{}", number);
  config.cluster_secret = "between us";
  config.access_key = "SIMULATOR";
  config.secret_key = "simulated-secret";
  config.kv_engine = "rocksdb";
  config.kv_path = "kv";
  config.wal_grow_bytes = 0;
  config.peer_tls = false;
  config.zone = fmt::format("zone-{}", number % 5);
  config.timers.leader_balance = 1s;
  config.joins = number > kFounders;
  config.id = NodeId(config.joins ? 0 : number);
  config.join = fmt::format("10.0.0.{}:{}", 1 + (number % kFounders), config.peer_port);
  for (uint32_t n = 1; n <= kFounders && !config.joins; ++n) {
    const std::string host = fmt::format("10.0.0.{}", n);
    config.members.push_back(
        {NodeId(n), {host, config.peer_port}, {host, config.s3_port}, {host, config.api_port}});
  }
  DRUMLIN_CHECK_OK(config.validate());
  return config;
}

// Whether the node has its share of the replicas and leaders, and nothing else.
bool has_its_share(node::Node* node) {
  if (node == nullptr || node->parts().replicas == nullptr) return false;
  const placement::Registry& registry = node->parts().registry->get();
  if (registry.active().size() != kNodes || registry.backlog.moves > 0) return false;
  size_t replicas = 0;
  size_t leads = 0;
  for (const auto& [id, group] : node->parts().replicas->groups()) {
    if (group->life().vacant()) continue;
    const size_t copies = id == GroupId(0) ? 5 : 3;  // the catalogue has more
    if (group->core().leader() == NodeId() || group->core().members().all().size() != copies)
      return false;
    ++replicas;
    leads += group->core().role() == raft::Role::kLeader ? 1 : 0;
  }
  return (replicas == 7 || replicas == 8) && (leads == 2 || leads == 3);
}

TEST(Growth, AHundredNodesConverge) {
  std::vector<node::Node*> nodes(kNodes);
  World::Options large;
  large.fibers.max_fibers = 1 << 20;
  World world(1, large);
  for (uint32_t number = 1; number <= kNodes; ++number) {
    world.add_machine(NodeId(number)).boot([number, &nodes](Runtime& runtime) {
      node::Hooks hooks;
      hooks.open_rocksdb = [&runtime](const kv::RocksOptions& options) {
        return open_rocksdb(runtime, options);
      };
      node::Node node(runtime, config_of(number), std::move(hooks));
      nodes[number - 1] = &node;
      Cancellation stop;
      ADD_FAILURE() << "node " << number << " has stopped: " << node.run(stop).to_string();
      nodes[number - 1] = nullptr;
    });
  }
  int seconds = 0;
  for (; seconds < 120 && !std::ranges::all_of(nodes, has_its_share) && !HasFailure(); ++seconds)
    world.run_for(1s);
  EXPECT_EQ(std::ranges::count_if(nodes, has_its_share), kNodes);
  RecordProperty("simulated_seconds", seconds);
}

}  // namespace
}  // namespace drumlin::sim
