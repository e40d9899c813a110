#include "sim/check/file_census.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "node/parts.h"
#include "sim/check/parity.h"

namespace drumlin::sim {
namespace {

// A node gives a partial file up after a minute without writes, and looks once a minute.
constexpr Duration kPartialLifetime = 125s;

bool has_complete_files(const SimDisk& disk) {
  return !std::ranges::all_of(body_files_on(disk), &StoredFile::partial);
}

// Whether the fragment is a stray that must stay, because its body has a holder that is away.
bool waits_for_holder(const ShardBodies& bodies, const drives::FileId& id, Cluster::Nodes set) {
  const auto body = bodies.live.find(id.body);
  if (id.is_copy() || body == bodies.live.end() || body->second.coding.attempt != id.attempt)
    return false;
  return std::ranges::any_of(bodies.set_of(body->second).slots, [set](const shard::Slot& slot) {
    return !Cluster::holds(set, static_cast<uint32_t>(slot.holder.node));
  });
}

}  // namespace

FileCensus::FileCensus(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster) {
  if (plan.uses_capacity())
    cluster.add_condition([this](Cluster::Nodes set) { return count(set); });
}

std::string FileCensus::count(Cluster::Nodes set) {
  cluster_.verdict().evaluated("files");
  std::map<uint32_t, ShardBodies> shards;
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    auto bodies = ShardBodies::of(cluster_, shard);
    if (!bodies) continue;
    std::string why = unfinished(*bodies, set);
    for (const auto& [number, body] : bodies->live) {
      if (why.empty() && body.coded()) why = missing_fragment(*bodies, body, set);
    }
    if (!why.empty()) return fmt::format("shard {}: {}", shard, why);
    shards.emplace(shard, std::move(*bodies));
  }
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    if (!Cluster::holds(set, node)) continue;
    std::string why = unused_drive(node);
    if (why.empty()) why = wrong_file(node, shards, set);
    if (why.empty() && can_finish(set)) why = false_alarm(node);
    if (!why.empty()) return fmt::format("node {} {}", node, why);
  }
  return {};
}

std::string FileCensus::unused_drive(uint32_t node) const {
  using State = drives::TableRow::State;
  const Machine& machine = cluster_.machine(node);
  const std::string text = machine.disk().cache_read(drives::kTableFile, 0, SIZE_MAX);
  const auto table = text.empty() ? std::vector<drives::TableRow>() : drives::decode_table(text);
  if (!table.ok()) return {};  // damage from `rot`, which the next start repairs
  uint64_t max_room = 0;       // of a data drive that takes files
  for (const DevicePtr& device : machine.drives().working()) {
    if (device->stalled_until > world_.now()) return "has a drive that still stalls";
    const auto label = label_on(device->disk);
    if (!label) continue;
    const auto row = std::ranges::find(*table, label->id, &drives::TableRow::id);
    // It keeps its label if it was away then, and only `drive add --adopt` must bring it back.
    if (row == table->end() && cluster_.is_given_up_drive(label->id)) continue;
    if (row == table->end() || row->state == State::kFailed) return "does not use a working drive";
    if (row->state == State::kDraining && has_complete_files(device->disk))
      return "does not empty a drive that is being removed";
    if (row->state == State::kActive) max_room = std::max(max_room, device->disk.free_bytes());
  }
  const auto could_move = [&](const StoredFile& file) {
    return !file.partial && max_room >= cluster_.config(node).reserve_bytes + file.bytes;
  };
  if (std::ranges::any_of(body_files_on(machine.disk()), could_move))
    return "keeps body files on its system drive";
  return {};
}

// A slow scrub may not reach the damage during a run.
bool FileCensus::may_hide_damage(uint32_t node) const {
  return plan_.scrub_kib != Plan().scrub_kib && cluster_.may_have_lost(node, "");
}

std::string FileCensus::wrong_file(uint32_t node, const std::map<uint32_t, ShardBodies>& shards,
                                   Cluster::Nodes set) {
  std::set<drives::FileId> seen;
  for (const SimDisk* disk : disks_of(cluster_.machine(node))) {
    for (const StoredFile& file : body_files_on(*disk)) {
      if (file.partial) {
        if (std::string why = old_partial(node, file); !why.empty()) return why;
        continue;
      }
      if (!seen.insert(file.id).second) return "has two files " + file.path;
      const auto bodies = shards.find(file.id.shard);
      if (bodies == shards.end()) continue;
      const auto content = bodies->second.content_of(file.id);
      const bool needed = content && (!file.id.is_copy() ||
                                      cluster_.replicas_of(file.id.shard).contains(NodeId(node)));
      if (!needed && !waits_for_holder(bodies->second, file.id, set))
        return "keeps the garbage " + file.path;
      if (needed && !read_intact(*disk, file.id, *content) && !may_hide_damage(node))
        return "does not repair " + file.path;
    }
  }
  return {};
}

std::string FileCensus::old_partial(uint32_t node, const StoredFile& file) {
  const uint64_t boot = cluster_.machine(node).boots();
  const auto directory = file.disk->directory(drives::directory_of(file.id.shard)).value();
  const auto inode = directory->dir.entries().at(file.path.substr(file.path.rfind('/') + 1));
  const auto& [first_boot, since] = partials_.try_emplace(inode, boot, world_.now()).first->second;
  if (first_boot == boot && world_.now() - since < kPartialLifetime) return {};
  return "keeps the partial file " + file.path;
}

std::string FileCensus::missing_fragment(const ShardBodies& bodies, const shard::LargeBody& body,
                                         Cluster::Nodes set) const {
  const shard::StripeSet& stripes = bodies.set_of(body);
  std::vector<std::string> columns(stripes.slots.size());
  for (uint32_t slot = 0; slot < stripes.slots.size(); ++slot) {
    const shard::Assignment& holder = stripes.slots[slot].holder;
    const auto node = static_cast<uint32_t>(holder.node);
    if (cluster_.was_removed(node)) return fmt::format("the removed node {} holds a slot", node);
    if (!Cluster::holds(set, node)) continue;
    const drives::FileId id = bodies.fragment(body, slot, holder.number);
    auto bytes = read_intact(cluster_.machine(node), id, bodies.content_of(id).value());
    if (bytes) columns[stripes.column_of(body.number, slot)] = std::move(*bytes);
    const auto has_file = [&](const SimDisk* disk) {
      return !disk->cache_read(id.path(), 0, 1).empty();
    };
    if (bytes || (may_hide_damage(node) &&
                  std::ranges::any_of(disks_of(cluster_.machine(node)), has_file))) {
      continue;
    }
    return fmt::format("node {} lacks the fragment {}", node, id.path());
  }
  if (std::ranges::any_of(columns, &std::string::empty)) return {};
  const std::string why = why_not_coded(body, stripes.scheme, columns);
  return why.empty() ? why : fmt::format("body {}: {}", shard::body_name(body.number), why);
}

std::string FileCensus::false_alarm(uint32_t node) const {
  const replica::CodingReport report = cluster_.node(node)->parts().replicas->coding_report();
  if (report.backlog_bodies > 0 || report.backlog_bytes > 0) return "reports a backlog";
  if (report.degraded_bodies > 0 || report.fragments_to_restore > 0)
    return "reports lost fragments";
  return report.problem.empty() ? "" : "reports that " + report.problem;
}

// Conversions and moves need all their holders, and enough active nodes.
bool FileCensus::can_finish(Cluster::Nodes set) const {
  const placement::Registry& registry = cluster_.registry();
  const auto is_present = [set](NodeId node) {
    return Cluster::holds(set, static_cast<uint32_t>(node.value()));
  };
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    if (!std::ranges::all_of(cluster_.replicas_of(shard), is_present)) return false;
  }
  const placement::Nodes active = registry.active();
  const coding::Scheme scheme = registry.coding.scheme;
  return std::ranges::all_of(active, is_present) &&
         plan_.hosts_among(active) * scheme.parity >= scheme.slots();
}

std::string FileCensus::unfinished(const ShardBodies& bodies, Cluster::Nodes set) const {
  const placement::Registry& registry = cluster_.registry();
  if (registry.coding.changes == 0) return {};
  if (!bodies.retired.empty()) return "does not forget the fragments of deleted bodies";
  if (bodies.stripes.attempt != 0) return "an attempt stays open";
  if (!can_finish(set)) return {};
  const placement::Nodes active = registry.active();
  const raft::Nodes replicas = cluster_.replicas_of(bodies.shard);
  const bool off = registry.coding.scheme.data == 0;
  const coding::Scheme wanted =
      off ? coding::Scheme{1, static_cast<uint8_t>(replicas.size() - 1)} : registry.coding.scheme;
  for (const auto& [number, body] : bodies.live) {
    const bool is_small = body.size <= plan_.inline_bytes;
    if (body.coded() && is_small)
      return fmt::format("the small body {} is coded", shard::body_name(number));
    // The drill of full disks raises the limit, and a pack may lie between the two.
    const bool is_large =
        body.size > cluster_.config(static_cast<uint32_t>(replicas.begin()->value())).inline_bytes;
    if (body.coded() ? bodies.set_of(body).scheme != wanted : !off && is_large)
      return fmt::format("body {} is not converted to {}", shard::body_name(number), wanted.name());
  }
  for (const shard::StripeSet& stripes : bodies.stripes.sets) {
    for (const shard::Slot& slot : stripes.slots) {
      if (slot.successor.node != 0) return "a slot is still moving";
      if (!(off ? replicas : active).contains(NodeId(slot.holder.node)))
        return fmt::format("node {} should hold no slot", slot.holder.node);
    }
  }
  return {};
}

}  // namespace drumlin::sim
