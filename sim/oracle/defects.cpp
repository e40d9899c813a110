#include "sim/oracle/defects.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "node/parts.h"

namespace drumlin::sim {

std::string Defect::to_string() const {
  switch (kind) {
    case Kind::kNodeDown:
      return fmt::format("node {} does not run", node);
    case Kind::kFirewalled:
      return fmt::format("node {} cannot connect to any other", node);
    case Kind::kCatalogueDown:
      return "no majority of shard 0 runs";
    case Kind::kDriveAway:
      return fmt::format("the drive {:016x} of node {} is away", number, node);
    case Kind::kLogBehind:
      return fmt::format("node {} lacks committed entries of shard {}", node, file.shard);
    case Kind::kFileMissing:
      return fmt::format("node {} lacks {}", node, file.path());
    case Kind::kDamageKnown:
      return fmt::format("node {} has found {} damaged", node, file.path());
  }
  DRUMLIN_UNREACHABLE("kind of defect");
}

bool is_short_fragment(const ShardBodies& bodies, const drives::FileId& id, uint64_t bytes) {
  const auto content = id.is_copy() ? std::nullopt : bodies.content_of(id);
  return content && bytes < drives::file_bytes(content->size, content->chunk_bytes);
}

bool is_in_use(Cluster& cluster, uint32_t node, const SimDisk& disk) {
  if (!cluster.running(node) || !cluster.takes_part(node)) return false;
  const auto label = label_on(disk);
  const auto is_it = [id = label ? label->id : 0](const drives::DrivePtr& drive) {
    return drive->usable() && drive->id == id;
  };
  return std::ranges::any_of(cluster.node(node)->parts().data->drives->all(), is_it);
}

void Defects::note(const Defect& defect) {
  const auto known = before_.find(defect);
  found_[defect] =
      known != before_.end()
          ? known->second
          : Age{world_.now(), quiet_.now(), cluster_.raft().committed(GroupId(defect.file.shard))};
}

void Defects::look() {
  if (!cluster_.is_observed()) return;
  before_ = std::exchange(found_, {});
  in_use_.clear();
  const auto former = std::exchange(in_use_by_id_, {});
  for (const Storage& storage : oracle_.storages()) {
    if (!storage.mounted || !is_in_use(cluster_, storage.node, *storage.disk)) continue;
    in_use_.push_back(storage.disk);
    in_use_by_id_.emplace_back(storage.node, label_on(*storage.disk).value_or(drives::Label()).id);
  }
  if (former != in_use_by_id_) drives_changed_ = quiet_.now();
  // Between two looks, a missing file may have been fetched onto a drive that has then gone.
  for (const auto& [node, id] : former) {
    const auto is_it = [id](const SimDisk* disk) {
      return label_on(*disk).value_or(drives::Label()).id == id;
    };
    if (std::ranges::any_of(disks_of(cluster_.machine(node)), is_it)) continue;
    std::erase_if(before_, [node](const auto& each) {
      return each.first.kind == Defect::Kind::kFileMissing && each.first.node == node;
    });
  }
  for (const auto& [id, record] : cluster_.registry().nodes)
    look_at_node(static_cast<uint32_t>(id.value()));
  const auto runs = [this](NodeId id) {
    return cluster_.running(static_cast<uint32_t>(id.value()));
  };
  const auto may_decide = [&](const raft::Nodes& voters) {
    return 2 * static_cast<size_t>(std::ranges::count_if(voters, runs)) > voters.size();
  };
  // A majority may have run between two looks. A commit shows that.
  if (const auto down = before_.find({Defect::Kind::kCatalogueDown});
      down != before_.end() && cluster_.raft().committed(GroupId(0)) > down->second.committed) {
    before_.erase(down);
  }
  if (std::ranges::none_of(cluster_.raft().deciding(GroupId(0)), may_decide))
    note({Defect::Kind::kCatalogueDown});
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    look_at_logs(shard);
    look_at_files(shard);
  }
}

void Defects::look_at_node(uint32_t node) {
  const Machine& machine = cluster_.machine(node);
  if (!machine.running()) return note({Defect::Kind::kNodeDown, node, machine.boots()});
  if (machine.host().firewalled_until > world_.now() && cluster_.registry().nodes.size() > 1)
    note({Defect::Kind::kFirewalled, node});
  const auto table =
      drives::decode_table(machine.disk().cache_read(drives::kTableFile, 0, SIZE_MAX));
  if (!table.ok()) return;
  std::set<uint64_t> present;
  for (const DevicePtr& device : machine.drives().working()) {
    if (const auto label = label_on(device->disk)) present.insert(label->id);
  }
  for (const drives::TableRow& row : *table) {
    if (!present.contains(row.id)) note({Defect::Kind::kDriveAway, node, row.id});
  }
}

// A replica that is always a little behind gets a new age whenever it reaches its former goal.
void Defects::look_at_logs(uint32_t shard) {
  const RaftChecker& raft = cluster_.raft();
  for (const NodeId node : raft.members(GroupId(shard)).voters) {
    const auto& log = raft.log(node, GroupId(shard));
    const LogIndex last = log.empty() ? LogIndex() : log.rbegin()->first;
    const Defect defect{Defect::Kind::kLogBehind, static_cast<uint32_t>(node.value()), 0, {shard}};
    if (const auto known = before_.find(defect);
        known != before_.end() && last >= known->second.committed) {
      before_.erase(known);
    }
    if (last < raft.committed(GroupId(shard))) note(defect);
  }
}

void Defects::look_at_known_damage(const ShardBodies& bodies) {
  for (const auto& [file, since] : oracle_.damage()) {
    const auto& [node, id] = file;
    const auto body = bodies.live.find(id.body);
    if (id.shard != bodies.shard || !id.is_copy() || body == bodies.live.end() ||
        body->second.coded() || !cluster_.takes_part(node) ||
        !cluster_.raft().members(GroupId(id.shard)).votes(NodeId(node))) {
      continue;
    }
    node::Node::Parts& parts = cluster_.node(node)->parts();
    const drives::BodyFiles* const files = parts.services->files;
    if (files != nullptr && files->damaged().contains(id) && parts.replicas->holds(id.shard))
      note({Defect::Kind::kDamageKnown, node, cluster_.machine(node).boots(), id});
  }
}

void Defects::look_at_files(uint32_t shard) {
  const auto bodies = ShardBodies::of(cluster_, shard);
  if (!bodies || bodies->live.empty()) return;
  look_at_known_damage(*bodies);
  std::set<std::pair<uint64_t, drives::FileId>> present;
  std::set<drives::FileId> served;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    const bool is_replica = cluster_.raft().members(GroupId(shard)).contains(NodeId(node));
    for (const SimDisk* disk : disks_of(cluster_.machine(node))) {
      const auto entries = disk->list(drives::directory_of(shard));
      if (!entries.ok()) continue;
      for (const DirEntry& entry : *entries) {
        const auto id = drives::FileId::of_name(shard, entry.name);
        if (!id || is_short_fragment(*bodies, *id, entry.size_bytes)) continue;
        present.emplace(node, *id);
        if (id->is_copy() && is_replica && std::ranges::count(in_use_, disk) > 0 &&
            !oracle_.damage().contains({node, *id})) {
          served.insert(*id);
        }
      }
    }
  }
  std::set<uint32_t> searched;
  const auto expect = [&](uint64_t node, const drives::FileId& id) {
    const Defect defect{Defect::Kind::kFileMissing, static_cast<uint32_t>(node), 0, id};
    if (present.contains({node, id})) return void(without_source_.erase(defect));
    if (id.is_copy() && searched.insert(defect.node).second)
      oracle_.look_for_rows(defect.node, shard);
    if (oracle_.is_in_rows(defect.node, id)) return;
    note(defect);
    if (!served.contains(id) || without_source_.contains(defect))
      found_[defect].had_no_source = true;
  };
  for (const auto& [number, body] : bodies->live) {
    if (body.size == 0) continue;
    if (!body.coded()) {
      for (const NodeId node : cluster_.raft().members(GroupId(shard)).voters)
        expect(node.value(), {shard, number});
      for (const NodeId node : cluster_.raft().members(GroupId(shard)).learners) {
        if (served.contains({shard, number})) break;
        without_source_.insert(
            {Defect::Kind::kFileMissing, static_cast<uint32_t>(node.value()), 0, {shard, number}});
      }
      continue;
    }
    const std::vector<shard::Slot>& slots = bodies->set_of(body).slots;
    for (uint32_t slot = 0; slot < slots.size(); ++slot)
      expect(slots[slot].holder.node, bodies->fragment(body, slot, slots[slot].holder.number));
  }
}

}  // namespace drumlin::sim
