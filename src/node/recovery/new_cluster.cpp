#include "node/recovery/new_cluster.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/search.h"
#include "drives/file_reader.h"
#include "kv/rocksdb/damaged_store.h"
#include "membership/enrollment.h"
#include "node/identity.h"
#include "node/recovery/offline_drives.h"
#include "placement/cluster_id.h"
#include "placement/disks.h"
#include "replica/chunks/copy_store.h"
#include "salvage/quarantine.h"
#include "shard/coding/rows.h"
#include "shard/coding/types.h"
#include "shard/large/codec.h"
#include "shard/state.h"
#include "wal/superblock.h"

namespace drumlin::node {
namespace {

Status refused(std::string message) {
  return {Code::kFailedPrecondition, std::move(message)};
}

size_t shards_of(const placement::ShardTable& table, NodeId node) {
  return static_cast<size_t>(
      std::count_if(table.replicas.begin(), table.replicas.end(),
                    [&](const auto& voters) { return contains(voters, node); }));
}

Status check_holds_all(size_t held, size_t shards) {
  if (held == shards) return {};
  return refused(fmt::format(
      "this node holds {} of {} shards: it cannot stand for the whole cluster. Start all "
      "remaining nodes instead, and name the lost ones in `drumlin admin replace`",
      held, shards));
}

Status check_holds_next(const Config& given) {
  const placement::ShardTable next = membership::planned_table(given);
  if (shards_of(next, given.id) == next.shards()) return {};
  return refused(
      "in the cluster that cluster.nodes describes this node would not hold every shard, and "
      "no other node has them: name at most three nodes");
}

// Unless the registry names disks, a new one would pass for the lost one. Further nodes must join
// then.
Status check_enrolled(const Config& given, const Config& config) {
  DRUMLIN_ASSIGN(const membership::Enrollment stored,
                 membership::Enrollment::decode(config.enrolled->enrollment));
  if (given.members.size() > 1 && !stored.registry.names_disks) {
    return refused(
        "this cluster has changed since its first start, so the survivor starts alone: remove "
        "cluster.nodes, run this again, and add the other nodes with --join");
  }
  const auto held = std::ranges::count_if(stored.registry.shards, [&](const auto& shard) {
    return (shard.moving ? shard.voters : shard.holders).contains(config.id);
  });
  DRUMLIN_TRY(check_holds_all(static_cast<size_t>(held), config.shards));
  return given.members.size() > 1 ? check_holds_next(given) : Status();
}

// The survivor's next start makes it the only member of every shard. The other nodes of
// cluster.nodes await new disks.
void enroll_survivor(const Config& given, std::string_view random_id, wal::Superblock& block) {
  membership::Enrollment enrollment = membership::Enrollment::decode(block.enrollment).value();
  const placement::Registry old = enrollment.registry;
  std::map<NodeId, placement::NodeRecord> nodes{{block.node, old.nodes.at(block.node)}};
  nodes.at(block.node).state = placement::NodeRecord::State::kActive;
  placement::ShardTable table = placement::plan({block.node}, old.shards.size(), 1);
  if (given.members.size() > 1) table = membership::planned_table(given);
  for (const Member& member : given.members) {
    if (given.members.size() == 1 || member.id == block.node) continue;
    nodes[member.id].address = membership::address_of(member);
    if (old.nodes.contains(member.id))
      nodes[member.id].boot_range = old.nodes.at(member.id).boot_range;
  }
  enrollment.registry = placement::Registry::of_founders(nodes, table);
  enrollment.registry.names_disks = old.names_disks;
  for (const auto& [id, record] : nodes) {
    if (id != block.node) placement::retire_disk(enrollment.registry, id, /*forked=*/true);
  }
  for (placement::ShardRecord& shard : enrollment.registry.shards)
    shard.voters = {block.node};
  if (old.names_disks) enrollment.registry.balance = old.balance;
  enrollment.registry.version = old.version + placement::Registry::kVersionLeap;
  enrollment.registry.cluster_id = old.cluster_id;
  // A founder that starts alone is another cluster, so it leaves the others' directories usable.
  if (nodes.size() == 1 && old.nodes.size() > 1 && !enrollment.settings_id.empty())
    enrollment.registry.cluster_id = placement::descendant_cluster_id(random_id, old.cluster_id);
  block.cluster_id = enrollment.registry.cluster_id;
  enrollment.registry.last_id = std::max(old.last_id, enrollment.registry.last_id);
  enrollment.registry.factor = old.factor;
  // Whole fragments (see ShardCoder::goal()) follow the replicas, so the survivor has them.
  if (old.coding.changes != 0)
    enrollment.registry.coding = {old.coding.changes + 1, {}, old.coding.hurried};
  enrollment.resets_members = true;
  enrollment.settings_id.clear();
  block.others_lack = block.others_lack || nodes.size() > 1;
  block.enrollment = enrollment.encode();
  block.shard_table = table.encode();
  block.peers.clear();
  block.losses.clear();
}

Result<wal::Superblock> read_survivor(Runtime& runtime, const Config& given) {
  DRUMLIN_ASSIGN(const Config config, config_from_disk(runtime, given));
  const std::string root = runtime.disk().root();
  DRUMLIN_ASSIGN(auto block, wal::SuperblockStore::read(runtime));
  if (!block) return Status(Code::kNotFound, fmt::format("there is no node's data in {}", root));
  if (block->node != config.id) {
    return refused(
        fmt::format("data directory {} belongs to node {}, the configuration is of node {}", root,
                    block->node.value(), config.id.value()));
  }
  if (!block->admitted) {
    return refused(fmt::format("the node in {} has never taken part in a cluster", root));
  }
  if (!block->outdated.empty()) {
    return refused(fmt::format("data directory {} is outdated, other nodes have newer data: {}",
                               root, block->outdated));
  }
  if (block->kv_damaged) {
    return refused(fmt::format(
        "the key-value store in {} is damaged: run `drumlin admin salvage` first", root));
  }
  if (block->kv_engine != config.kv_engine) {
    return refused(fmt::format("data directory {} was made with storage.kv = \"{}\", not \"{}\"",
                               root, block->kv_engine, config.kv_engine));
  }
  if (config.enrolled) {
    DRUMLIN_TRY(check_enrolled(given, config));
    return std::move(*block);
  }
  DRUMLIN_ASSIGN(const placement::ShardTable old,
                 placement::ShardTable::decode(block->shard_table));
  if (old.shards() != config.shards) {
    return refused(fmt::format("data directory {} was made with cluster.shards = {}, not {}", root,
                               old.shards(), config.shards));
  }
  DRUMLIN_TRY(check_holds_all(shards_of(old, config.id), old.shards()));
  DRUMLIN_TRY(check_holds_next(config));
  return std::move(*block);
}

// Whether a drive has the file of the copy, or the store has a row of each chunk. Blocks.
Result<bool> has_copy(const kv::DamagedStore& store, const std::vector<BlockingDisk*>& disks,
                      uint32_t shard, const shard::LargeBody& body) {
  const auto has_file = [&](BlockingDisk* disk) {
    return drives::FileReader::open(*disk, replica::file_of_copy(shard, body.number)).ok();
  };
  if (std::ranges::any_of(disks, has_file)) return true;
  for (uint32_t number = 0; number < body.crcs.size(); ++number) {
    const bodies::PieceKey first{replica::key_of_chunk({shard, body.number, number}), 0};
    DRUMLIN_ASSIGN(const auto row, store.get(first.encode()));
    if (!row || !row->value) return false;
  }
  return true;
}

// Reads the store's files without opening it, which would change them. Blocks. `was_filled`: the
// disk came to a running cluster, so it has got each of its shards as a snapshot.
Status count_contents(BlockingDisk& disk, std::vector<BlockingDisk*> drives, bool was_filled,
                      Survivor& out) {
  drives.push_back(&disk);
  DRUMLIN_ASSIGN(const auto store, kv::DamagedStore::open(disk, salvage::kStoreDirectory));
  const auto value_of = [&](const std::string& key) -> Result<std::string> {
    DRUMLIN_ASSIGN(const auto row, store->get(key));
    return row ? row->value.value_or("") : "";
  };
  for (uint32_t number = 0; number < out.shards; ++number) {
    DRUMLIN_ASSIGN(const std::string pointer, value_of(shard::Keys(number, 0).meta()));
    const auto installed = shard::decode_installed(pointer);
    if (was_filled && (!installed.ok() || installed->index == LogIndex()))
      out.unfilled.push_back(number);
    const shard::Keys keys(number, installed.ok() ? installed->generation : 1);
    const std::string rows = keys.row("");
    DRUMLIN_TRY(store->scan(rows, shard::Keys::after_prefix(rows), [&](const auto& each) {
      const auto row = decode_value<shard::BucketRow>(each.value.value_or(""), "row");
      if (row.ok() && row->state != shard::RowState::kTombstone)
        out.objects[each.key.substr(rows.size())] += row->usage.objects;
      return true;
    }));
    const std::string large = keys.large_bodies();
    DRUMLIN_TRY(store->scan(large, shard::Keys::after_prefix(large), [&](const auto& each) {
      const auto body = shard::decode_large_body(each.value.value_or(""));
      if (!body.ok() || body->coded()) return true;
      const Result<bool> here = has_copy(*store, drives, number, *body);
      if (!here.ok() || !*here) ++out.lacking_bodies;
      return true;
    }));
    DRUMLIN_ASSIGN(const std::string stored, value_of(keys.stripes()));
    const auto stripes = decode_value<shard::Stripes>(stored, "stripe sets");
    if (!stripes.ok()) continue;
    for (const shard::StripeSet& set : stripes->sets) {
      const auto is_here = [&](const shard::Slot& slot) {
        return NodeId(slot.holder.node) == out.node;
      };
      if (std::ranges::count_if(set.slots, is_here) < set.scheme.data)
        out.unreadable_bodies += set.bodies;
    }
  }
  return {};
}

}  // namespace

Result<Survivor> examine_survivor(Runtime& runtime, const Config& config) {
  DRUMLIN_ASSIGN(const wal::Superblock block, read_survivor(runtime, config));
  Survivor out;
  out.node = block.node;
  out.shards = placement::ShardTable::decode(block.shard_table)->shards();
  for (const auto& [group, loss] : block.losses) {
    if (loss.cause == wal::Loss::Cause::kSetAside) continue;  // such a copy is whole
    auto& shards = loss.cause == wal::Loss::Cause::kNewDisk ? out.unfilled : out.damaged;
    shards.push_back(static_cast<uint32_t>(group.value()));
  }
  out.end_may_be_lost = block.loose && !block.clean;
  DRUMLIN_ASSIGN(const std::vector<std::string> set_aside,
                 salvage::set_aside_stores(runtime.disk().list(salvage::kStoreDirectory)));
  out.rebuilding = !set_aside.empty();
  bool was_filled = false;
  if (!block.enrollment.empty()) {
    DRUMLIN_ASSIGN(const membership::Enrollment enrollment,
                   membership::Enrollment::decode(block.enrollment));
    out.has_used_coding = enrollment.registry.coding.changes != 0;
    out.has_used_packing = enrollment.registry.packing.changes != 0;
    was_filled = enrollment.registry.nodes.at(block.node).disk != DiskId();
  }
  for (const auto& [node, seen] : block.peers)
    out.others.push_back(node);
  // The counts only inform: a store that cannot be read so may still open.
  const auto files = runtime.disk().list(salvage::kStoreDirectory);
  if (!files.ok() || files->empty()) return out;
  DRUMLIN_ASSIGN(const OfflineDrives drives, OfflineDrives::open(runtime, config));
  out.missing_drives = drives.missing;
  runtime.offload(
      [&] { count_contents(runtime.disk().blocking(), drives.disks, was_filled, out).ignore(); });
  return out;
}

Status found_new_cluster(Runtime& runtime, observe::Observer observer, const Config& config) {
  DRUMLIN_TRY(read_survivor(runtime, config).status());
  DRUMLIN_ASSIGN(const auto store, wal::SuperblockStore::open(runtime, observer));
  if (!store->get().enrollment.empty()) {
    const std::string id = runtime.secure_bytes(sizeof(rpc::ClusterId));
    return store->change([&](wal::Superblock& block) { enroll_survivor(config, id, block); });
  }
  return store->change([&](wal::Superblock& block) {
    for (const auto& [node, seen] : block.peers)
      block.retired[node].push_back({seen.incarnation, seen.boot});
    // Joining nodes must learn that the shards have data: see OlderReplacement::lost_disk_bounds().
    for (const Member& member : config.members) {
      if (member.id != config.id && !block.retired.contains(member.id))
        block.retired[member.id].push_back({});
    }
    block.peers.clear();
    block.losses.clear();
    block.others_lack = config.members.size() > 1;
    block.cluster_id = config.cluster_id();
    block.shard_table = membership::planned_table(config).encode();
  });
}

}  // namespace drumlin::node
