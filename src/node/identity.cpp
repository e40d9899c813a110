#include "node/identity.h"

#include <fmt/format.h>

#include <algorithm>

#include "wal/wal.h"

namespace drumlin::node {
namespace {

Status refuse(std::string message) {
  return {Code::kFailedPrecondition, std::move(message)};
}

// A random number other than 0, unique for each disk and each run of a process.
uint64_t draw_name(Runtime& runtime) {
  uint64_t name = 0;
  while (name == 0)
    runtime.secure_random({reinterpret_cast<char*>(&name), sizeof(name)});
  return name;
}

}  // namespace

placement::ShardTable planned_table(const Config& config) {
  if (config.enrolled) return placement::ShardTable::decode(config.enrolled->founders).value();
  std::vector<NodeId> nodes;
  for (const Member& member : config.members)
    nodes.push_back(member.id);
  return placement::plan(std::move(nodes), config.shards, config.replication());
}

Result<InitialDisk> inspect_disk(Runtime& runtime, const Config& config) {
  const std::string root = runtime.disk().root();
  const std::string table = planned_table(config).encode();
  DRUMLIN_ASSIGN(const auto block, wal::SuperblockStore::read(runtime));
  if (!block) {
    wal::Superblock first;
    first.cluster_id = config.cluster_id();
    first.node = config.id;
    first.incarnation = draw_name(runtime);
    first.boot_counter = 0;
    first.admitted = false;
    first.shard_table = table;
    first.kv_engine = config.kv_engine;
    if (config.enrolled) first.enrollment = config.enrolled->enrollment;
    return InitialDisk{true, std::move(first)};
  }
  if (block->node != config.id) {
    return refuse(fmt::format("data directory {} belongs to node {}, this is node {}", root,
                              block->node.value(), config.id.value()));
  }
  if (block->shard_table != table) {
    return refuse(fmt::format(
        "data directory {} was made with another cluster.shards or another set of "
        "cluster.nodes; both are fixed at the first start. To add a node, start it with "
        "--join",
        root));
  }
  // A disk that no other node has recorded has no obligations, so a typing error of the first start
  // may be corrected.
  if (block->cluster_id != config.cluster_id() && block->admitted) {
    return refuse(
        fmt::format("data directory {} belongs to another cluster (cluster.name, "
                    "cluster.secret and cluster.nodes must be those of the first start)",
                    root));
  }
  if (block->kv_engine != config.kv_engine) {
    return refuse(fmt::format("data directory {} was made with storage.kv = \"{}\", not \"{}\"",
                              root, block->kv_engine, config.kv_engine));
  }
  if (!block->outdated.empty()) {
    return refuse(
        fmt::format("data directory {} is outdated and must not be used any more. When it was last "
                    "started, {}",
                    root, block->outdated));
  }
  return InitialDisk{false, *block};
}

Status enter_disk(Runtime& runtime, observe::Observer observer, const Config& config,
                  const InitialDisk& found, std::unique_ptr<wal::SuperblockStore>& store) {
  const uint64_t run = draw_name(runtime);
  const auto enter = [&](wal::Superblock& block) {
    block.cluster_id = config.cluster_id();
    block.boot_counter += 1;
    block.boot_id = runtime.boot_id();
    block.runs.insert(block.runs.begin(), run);
    block.runs.resize(std::min(block.runs.size(), wal::Superblock::kRuns));
    // Log entries written under an earlier sync policy are not certainly durable until an orderly
    // stop.
    block.loose =
        config.wal_sync != wal::name_of(wal::SyncPolicy::kAlways) || (block.loose && !block.clean);
    block.clean = false;
  };
  if (!found.fresh) return store->change(enter);
  wal::Superblock first = found.block;
  enter(first);
  DRUMLIN_ASSIGN(store, wal::SuperblockStore::format(runtime, observer, std::move(first)));
  return {};
}

}  // namespace drumlin::node
