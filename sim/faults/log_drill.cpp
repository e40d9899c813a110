#include "sim/faults/log_drill.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/parts.h"
#include "shard/command.h"
#include "sim/plan/survival.h"
#include "wal/format.h"
#include "wal/salvage.h"

namespace drumlin::sim {
namespace {

// A step of the preparation that takes too long ends the drill, and is no violation.
class LogDrill {
 public:
  LogDrill(World& world, Cluster& cluster, FaultDriver& faults)
      : world_(world), cluster_(cluster), faults_(faults), rng_(world.stream("log drill")) {}

  void zero_after_stop(bool to_the_end) {
    const auto node = static_cast<uint32_t>(rng_.between(1, cluster_.nodes()));
    if (!cluster_.takes_part(node)) return;
    faults_.stop_in_order(1U << (node - 1));
    const bool has_stopped = await([&] { return !cluster_.running(node); });
    const auto block = wal::SuperblockStore::decode(read(node, wal::SuperblockStore::kPath));
    // Otherwise a single node cannot know what it has lost.
    const bool strikes =
        has_stopped && block.ok() && (cluster_.nodes() > 1 ? block->clean : block->all_applied);
    if (strikes) zero_newest_file(node, to_the_end);
    faults_.start(1U << (node - 1));
    if (!strikes || !await_return(node) || cluster_.nodes() > 1) return;
    if (!cluster_.node(node)->parts().data->superblock->get().losses.empty())
      cluster_.verdict().safety("damage", "a node reports lost entries that its store has");
  }

  // A deposed leader gets a snapshot from the middle of its uncommitted entries, then an entry.
  void lose_record_of_snapshot() {
    shard_ = static_cast<uint32_t>(rng_.below(cluster_.shards()));
    const uint32_t victim = leader_besides(0);
    if (victim == 0 || cluster_.replicas_of(shard_).size() < 3) return;
    faults_.strike({0, FaultKind::kPartition, 1U << (victim - 1)});
    constexpr int kUncommitted = 12;  // more than the next leader appends by itself
    for (int i = 0; i < kUncommitted; ++i)
      propose(victim);
    uint32_t leader = 0;
    const bool has_successor = await([&] { return (leader = leader_besides(victim)) != 0; });
    const LogIndex start = has_successor ? truncate_log(leader) : LogIndex();
    faults_.strike({0, FaultKind::kHeal});
    if (!await([&] { return group(victim).applied() >= start && leader_besides(0) != 0; })) return;
    propose(leader_besides(0));
    const raft::Raft& core = group(victim).core();
    if (!await([&] { return core.durable() > core.log().start(); })) return;
    faults_.keep_down(1U << (victim - 1));
    faults_.cut_power(1U << (victim - 1));
    world_.run_for(100ms);
    flip_last_restart(victim);
    faults_.start(1U << (victim - 1));
    (void)await_return(victim);
  }

 private:
  bool await(const std::function<bool()>& done) {
    const auto ended = [&] { return cluster_.verdict().violated() || done(); };
    return world_.run_until(ended, world_.now() + 20s) && !cluster_.verdict().violated();
  }
  // The other checkers excuse a damaged node that refuses to start.
  bool await_return(uint32_t node) {
    if (await([&] { return cluster_.takes_part(node); })) return true;
    if (!cluster_.verdict().violated())
      cluster_.verdict().safety("damage", "a node does not return after damage to its log");
    return false;
  }
  std::string read(uint32_t node, const std::string& path) {
    return cluster_.machine(node).disk().cache_read(path, 0, UINT32_MAX);
  }
  replica::Group& group(uint32_t node) {
    return *cluster_.node(node)->parts().replicas->group(shard_);
  }

  // Returns a leader of the shard that has applied an entry of its own term, or 0.
  uint32_t leader_besides(uint32_t other) {
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      if (node == other || !cluster_.takes_part(node)) continue;
      const raft::Raft& core = group(node).core();
      if (core.role() == raft::Role::kLeader && group(node).applier().applied_term() == core.term())
        return node;
    }
    return 0;
  }

  // A command that a leader may append at any time.
  void propose(uint32_t node) {
    Runtime& runtime = cluster_.machine(node).runtime();
    runtime.spawn("log drill", [&runtime, &led = group(node)] {
      shard::Command command;
      command.payload = shard::ExpireObjects();
      led.propose(shard::encode(command), after(runtime.clock(), 200ms)).status().ignore();
    });
  }

  // As the node does when its log is over its limit. Returns the new start.
  LogIndex truncate_log(uint32_t node) {
    node::Node::Parts& parts = cluster_.node(node)->parts();
    replica::Group& led = group(node);
    const LogIndex applied = led.applied();
    parts.runtime.spawn("log drill", [&parts, &led, applied] {
      if (parts.runtime.offload([&] { return parts.data->kv->flush(); }).ok())
        led.compact(applied, /*pressed=*/true);
    });
    (void)await([&] { return led.core().log().start() >= applied; });
    return applied;
  }

  std::vector<std::string> log_files(uint32_t node) {
    std::vector<std::string> out;
    const std::vector<DirEntry> entries = cluster_.machine(node).disk().list("wal").value();
    for (const DirEntry& entry : entries) {
      if (entry.name.starts_with("wal-")) out.push_back("wal/" + entry.name);
    }
    std::ranges::sort(out);
    return out;
  }

  void note_damage(uint32_t node, const std::string& path, size_t offset) {
    cluster_.damaged(node);
    world_.counters().both("rot");
    world_.chaos().reached("sim.log_damaged");
    world_.event(nullptr, "rot", cluster_.machine(node).id().value(), offset, path);
  }

  void flip_last_restart(uint32_t node) {
    std::optional<std::pair<std::string, size_t>> place;
    for (const std::string& path : log_files(node)) {
      wal::each_intact_record(read(node, path), [&](const wal::Record& record, size_t offset) {
        if (record.group == GroupId(shard_) && record.kind == wal::kRestart) place = {path, offset};
      }).ignore();
    }
    if (place && cluster_.machine(node).disk().flip_bit(place->first, place->second, 0))
      note_damage(node, place->first, place->second);
  }

  // Either the last entries and all after them, or the header of a batch and its first record.
  void zero_newest_file(uint32_t node, bool to_the_end) {
    SimDisk& disk = cluster_.machine(node).disk();
    const std::string path = log_files(node).back();
    const auto holds_bodies = [&](const DirEntry& entry) {
      return disk.same_file(path, "segments/" + entry.name);
    };
    const auto segments = disk.list("segments");
    const std::string bytes = read(node, path);
    const auto file = wal::decode_file_header(bytes);
    if (!file.ok() || (segments.ok() && std::ranges::any_of(*segments, holds_bodies))) return;
    std::vector<std::pair<size_t, size_t>> batches;  // offsets of header and first record
    for (size_t at = wal::kFileHeaderBytes; at < bytes.size();) {
      const auto batch = wal::decode_batch_header(std::string_view(bytes).substr(at), file->salt);
      if (!batch.ok()) break;
      if (batch->records != 0) batches.emplace_back(at, at + batch->header_bytes());
      at += batch->length;
    }
    // An orderly stop ends the log with marks, whose loss is harmless.
    size_t last_entry = 0;
    wal::each_intact_record(bytes, [&](const wal::Record& each, size_t offset) {
      if (each.kind != wal::kMark && each.kind != wal::kRestart) last_entry = offset;
    }).ignore();
    std::erase_if(batches, [&](const auto& batch) { return batch.first > last_entry; });
    if (batches.empty()) return;
    // Behind the last batch no entry shows how far a shard's log went.
    const bool takes_last = to_the_end || rng_.chance(2, 3);
    const auto [header, record] = takes_last ? batches.back() : rng_.pick(batches);
    const size_t first = to_the_end ? record : header;
    const size_t end = to_the_end ? bytes.size() : record + wal::kRecordFixedBytes;
    const auto inode = disk.open(path, OpenMode::kRead).value();
    DRUMLIN_CHECK_OK(disk.write(*inode, first, std::string(end - first, '\0')));
    inode->file.make_durable(inode->file.mark());
    note_damage(node, path, first);
  }

  World& world_;
  Cluster& cluster_;
  FaultDriver& faults_;
  Rng rng_;
  uint32_t shard_ = 0;
};

}  // namespace

bool run_log_drill(World& world, const Plan& plan, Cluster& cluster, FaultDriver& faults) {
  // Earlier damage may still be hidden on another node, and later trials count on sound disks.
  const bool has_other_losses =
      std::ranges::any_of(plan.faults, &Fault::damages_system_drive) ||
      plan.has(FaultKind::kDiverge) || plan.sync != LogSync::kAlways || !plan.history.empty() ||
      plan.oracle + plan.final_repair + plan.damaged_bits + plan.survivor != 0;
  const bool is_plain = plan.kv != KvEngine::kMemory && plan.old_nodes + plan.older_levels == 0 &&
                        !plan.has_site_clients();
  if (plan.damaged_log == 0 || has_other_losses || !is_plain) return false;
  const bool is_alone = cluster.nodes() == 1;
  for (uint32_t shard = 0; shard < cluster.shards() && !is_alone; ++shard) {
    if (cluster.replicas_of(shard).size() < 3) return false;
  }
  LogDrill drill(world, cluster, faults);
  if (plan.damaged_log == 3 && !is_alone) {
    drill.lose_record_of_snapshot();
  } else {
    drill.zero_after_stop(/*to_the_end=*/plan.damaged_log == 1);
  }
  return true;
}

}  // namespace drumlin::sim
