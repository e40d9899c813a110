#include "node/identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "node/secrets/record.h"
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

// A change of the secret changes the id of a cluster without a registry. The start before must
// have had the new secret, or this one must still have it.
Result<bool> is_our_cluster(Runtime& runtime, const Config& config, const rpc::ClusterId& id) {
  if (id == config.cluster_id()) return true;
  if (config.enrolled) return false;
  if (id == config.id_of_founders(config.cluster_secrets().back(), config.members)) return true;
  DRUMLIN_ASSIGN(const RotationRecord record, read_rotation_record(runtime));
  return record.next_cluster_id == config.cluster_id();
}

Status refuse_other_nodes(const std::string& root) {
  return refuse(
      fmt::format("data directory {} was made with another cluster.shards or another set of "
                  "cluster.nodes; both are fixed at the first start. To add a node, start it with "
                  "--join",
                  root));
}

Status refuse_other_cluster(const std::string& root) {
  return refuse(
      fmt::format("data directory {} belongs to another cluster (cluster.name and "
                  "cluster.nodes must be those of the first start, and cluster.secret that of "
                  "the last). To change the secret, first start with the old one, and with the "
                  "new one as cluster.new_secret. If this node has already run with the new one "
                  "alone, keep that, and finish the change on the other nodes",
                  root));
}

}  // namespace

std::vector<rpc::ClusterId> other_cluster_ids(const Config& given, const Config& config) {
  std::vector<Member> founders = given.members;
  if (founders.size() < 2) {
    std::set<NodeId> ids;
    if (config.enrolled)
      ids = membership::Enrollment::decode(config.enrolled->enrollment).value().founders;
    for (const std::vector<NodeId>& replicas : membership::planned_table(config).replicas)
      ids.insert(replicas.begin(), replicas.end());
    founders.clear();
    for (const NodeId id : ids)
      founders.push_back({id, {}, {}, {}});
  }
  // A sole founder with an empty disk is a new cluster.
  if (founders.size() < 2) return {};
  std::vector<rpc::ClusterId> out;
  for (const std::string& secret : config.cluster_secrets())
    out.push_back(config.id_of_founders(secret, founders));
  return out;
}

Result<Config> config_from_disk(Runtime& runtime, const Config& given) {
  DRUMLIN_ASSIGN(const auto block, wal::SuperblockStore::read(runtime));
  if (!block) return given;
  const std::string directory = "data directory " + runtime.disk().root();
  Result<Config> config = given;
  const auto stored = membership::Enrollment::decode(block->enrollment);
  const bool has_only_founders =
      block->enrollment.empty() || (stored.ok() && !stored->settings_id.empty());
  if (given.joins && has_only_founders) {
    return Status(Code::kFailedPrecondition,
                  directory + " has the data of a node already: only an empty one can join");
  }
  if (!block->enrollment.empty()) {
    config = membership::enrolled_config(given, block->node, block->shard_table, block->enrollment);
    if (!config.ok()) return config.status().with_context(directory);
  }
  DRUMLIN_TRY(keep_owner_key(runtime, *config));
  return config;
}

Result<InitialDisk> inspect_disk(Runtime& runtime, const Config& config) {
  const std::string root = runtime.disk().root();
  const std::string table = membership::planned_table(config).encode();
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
  if (block->shard_table != table) return refuse_other_nodes(root);
  // A disk that no other node has recorded has no obligations, so a typing error of the first start
  // may be corrected.
  DRUMLIN_ASSIGN(const bool ours, is_our_cluster(runtime, config, block->cluster_id));
  if (!ours && block->admitted) return refuse_other_cluster(root);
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

Status check_founders_settings(Runtime& runtime, const Config& given, const Config& config,
                               const wal::Superblock& block) {
  if (block.enrollment.empty()) return {};
  const std::string stored = membership::Enrollment::decode(block.enrollment)->settings_id;
  if (stored.empty()) return {};
  if (membership::planned_table(given).encode() != block.shard_table)
    return refuse_other_nodes(runtime.disk().root());
  if (!block.admitted) return {};
  const auto is_stored = [&](const std::string& secret) {
    return as_view(given.id_of_founders(secret, given.members)) == stored;
  };
  if (std::ranges::any_of(config.cluster_secrets(), is_stored)) return {};
  DRUMLIN_ASSIGN(const RotationRecord record, read_rotation_record(runtime));
  const auto was_announced = [&](const std::string& secret) {
    return given.id_of_founders(secret, given.members) == record.next_cluster_id;
  };
  if (std::ranges::any_of(config.cluster_secrets(), was_announced)) return {};
  return refuse_other_cluster(runtime.disk().root());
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
    block.clean = block.all_applied = false;
  };
  if (found.fresh) {
    wal::Superblock first = found.block;
    enter(first);
    DRUMLIN_ASSIGN(store, wal::SuperblockStore::format(runtime, observer, std::move(first)));
  } else {
    DRUMLIN_TRY(store->change(enter));
  }
  // Afterwards, because the superblock may have needed the former record until now.
  return record_rotation(runtime, config);
}

}  // namespace drumlin::node
