#include "sim/oracle/oracle.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"
#include "replica/chunks/copy_store.h"

namespace drumlin::sim {
namespace {

constexpr Duration kOracleAuditInterval = 1s;

bool any_file(const PlacedFile& /*file*/) {
  return true;
}

std::string name_of_body(uint32_t shard, const shard::LargeBody& body) {
  return fmt::format("the {}body {} of shard {}", body.coded() ? "coded " : "",
                     shard::body_name(body.number), shard);
}

}  // namespace

Oracle::Oracle(World& world, const Plan& plan, Cluster& cluster)
    : world_(world),
      cluster_(cluster),
      keeps_rows_(!plan.has_copies_in_files() || plan.old_nodes != 0) {
  watch();
}

void Oracle::look_for_all_rows() {
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
      look_for_rows(node, shard);
  }
}

bool Oracle::can_see_rows(uint32_t node) const {
  return cluster_.running(node) && cluster_.takes_part(node);
}

// Whether a node whose rows cannot be seen now may have stored the copy since the last look.
bool Oracle::may_be_in_unseen_rows(uint32_t shard, const shard::LargeBody& body,
                                   const FileFilter& gone) const {
  for (uint32_t node = 1; node <= cluster_.nodes() && !body.coded(); ++node) {
    if (!keeps_rows_ && seen_with_files_.contains(node)) continue;
    const Storage system{node, &cluster_.machine(node).disk(), nullptr, true};
    if (cluster_.has_joined(node) && !can_see_rows(node) && !is_system_drive_lost(node) &&
        !gone({system, {shard, body.number}, true})) {
      return true;
    }
  }
  return false;
}

// Whether a replica that runs has counted all its chunks, and lacks none.
bool Oracle::has_whole_rows(uint32_t node, uint32_t shard) const {
  if (!keeps_rows_ || !can_see_rows(node) || !cluster_.replicas_of(shard).contains(NodeId(node)))
    return false;
  replica::ReplicaSet& replicas = *cluster_.node(node)->parts().replicas;
  return replicas.missing_bodies().complete() &&
         replicas.repair().missing().lacks_from(shard) == LogIndex() &&
         cluster_.raft().has_all_committed(NodeId(node), GroupId(shard));
}

void Oracle::look_for_rows(uint32_t node, uint32_t shard) {
  if (!can_see_rows(node)) return;
  cluster_.machine(node).look([&] {
    const auto view = cluster_.node(node)->parts().data->kv->snapshot(kv::Access::kBlocking);
    if (auto bodies = replica::bodies_with_rows(*view, shard); bodies.ok())
      in_rows_[{node, shard}] = std::move(*bodies);
  });
}

bool Oracle::is_in_rows(uint32_t node, const drives::FileId& id) const {
  const auto bodies = in_rows_.find({node, id.shard});
  return id.is_copy() && bodies != in_rows_.end() && bodies->second.contains(id.body);
}

void Oracle::watch() {
  if (!judges_) return;
  for (const auto& [replica, bodies] : in_rows_) {
    if (!bodies.empty()) look_for_rows(replica.first, replica.second);
  }
  std::erase_if(damage_, [this](const auto& each) {
    const drives::FileId& id = each.first.second;
    const auto bodies = ShardBodies::of(cluster_, id.shard);
    const auto content = bodies ? bodies->content_of(id) : std::nullopt;
    return content && read_intact(cluster_.machine(each.first.first), id, *content);
  });
  audit();
  if (seen_with_files_.size() < cluster_.nodes() && cluster_.serves_all_features()) {
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      if (can_see_rows(node)) seen_with_files_.insert(node);
    }
  }
  world_.at(world_.now() + kOracleAuditInterval, [this] { watch(); });
}

std::vector<Storage> Oracle::storages() const {
  std::vector<Storage> out;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    Machine& machine = cluster_.machine(node);
    if (!is_system_drive_lost(node)) out.push_back({node, &machine.disk(), nullptr, true});
    for (uint32_t bay = 1; bay <= DataDrives::kBays; ++bay) {
      const DevicePtr device = machine.drives().in(bay);
      if (device != nullptr && !device->destroyed)
        out.push_back({node, &device->disk, device.get(), !device->broken});
    }
  }
  for (const Shelved& each : shelf_) {
    if (!each.device->destroyed)
      out.push_back({each.node, &each.device->disk, each.device.get(), false});
  }
  return out;
}

std::optional<ShardFiles> Oracle::files_of(uint32_t shard) const {
  auto bodies = ShardBodies::of(cluster_, shard);
  if (!bodies) return std::nullopt;
  ShardFiles out(std::move(*bodies), storages());
  for (const auto& [replica, numbers] : in_rows_) {
    if (replica.second != shard || is_system_drive_lost(replica.first)) continue;
    const Storage system{replica.first, &cluster_.machine(replica.first).disk(), nullptr, true};
    for (const uint64_t number : numbers)
      out.add({system, {shard, number}, true});
  }
  return out;
}

std::string Oracle::body_that_needs(const FileFilter& gone) const {
  const auto stays = [&](const PlacedFile& file) { return !gone(file); };
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const auto files = files_of(shard);
    if (!files) continue;
    for (const auto& [number, body] : files->bodies().live) {
      if (accepted_.contains({shard, number}) || files->suffice_for(body, stays)) continue;
      if (!may_be_in_unseen_rows(shard, body, gone)) return name_of_body(shard, body);
    }
  }
  return {};
}

std::string Oracle::body_lost_without(const FileFilter& gone) {
  if (body_that_needs(gone).empty()) return {};
  look_for_all_rows();
  return body_that_needs(gone);
}

bool Oracle::may_destroy(const FileFilter& gone) {
  if (keeps_rows_) look_for_all_rows();
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const auto files = files_of(shard);
    const auto is_awaited = [&](const auto& each) {
      return gone(each.second) && files->is_pending(each.second.id);
    };
    if (!files || std::ranges::any_of(files->files(), is_awaited)) return false;
  }
  const auto is_unsafe = [&](const PlacedFile& file) {
    const bool is_doubtful = file.in_rows && !has_whole_rows(file.storage.node, file.id.shard);
    return gone(file) || is_doubtful || std::ranges::count(leaving_, file.storage.device) > 0;
  };
  return body_that_needs(is_unsafe).empty();
}

bool Oracle::is_in_place(const ShardBodies& bodies, const PlacedFile& file) const {
  const NodeId node(file.storage.node);
  if (!file.storage.mounted || file.in_rows ||
      std::ranges::count(leaving_, file.storage.device) > 0)
    return false;
  if (file.id.is_copy()) return cluster_.replicas_of(bodies.shard).contains(node);
  const shard::Slot& slot = bodies.set_of(bodies.live.at(file.id.body)).slots.at(file.id.slot);
  return slot.holder == shard::Assignment{node.value(), file.id.assignment};
}

bool Oracle::is_at_rest(const ShardBodies& bodies) const {
  const auto moves = [](const shard::StripeSet& set) {
    return std::ranges::any_of(set.slots,
                               [](const auto& slot) { return slot.successor.node != 0; });
  };
  const placement::Registry& registry = cluster_.registry();
  return bodies.stripes.attempt == 0 && std::ranges::none_of(bodies.stripes.sets, moves) &&
         cluster_.raft().deciding(GroupId(bodies.shard)).size() == 1 && !registry.shards.empty() &&
         !registry.shards.at(bodies.shard).moving;
}

bool Oracle::may_damage(uint32_t node, const drives::FileId& id) const {
  const auto files = files_of(id.shard);
  if (!files || !is_at_rest(files->bodies())) return false;
  const auto body = files->bodies().live.find(id.body);
  return body != files->bodies().live.end() &&
         files->suffice_for(body->second, [&](const PlacedFile& file) {
           return (file.storage.node != node || file.id != id) &&
                  is_in_place(files->bodies(), file);
         });
}

bool Oracle::others_have_the_logs(uint32_t node) const {
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const auto keeps_it = [&](NodeId other) {
      return other != NodeId(node) && !is_system_drive_lost(static_cast<uint32_t>(other.value())) &&
             cluster_.raft().has_all_committed(other, GroupId(shard));
    };
    if (std::ranges::none_of(cluster_.replicas_of(shard), keeps_it)) return false;
  }
  return true;
}

void Oracle::set_system_drive_lost(uint32_t node, bool lost) {
  if (lost) {
    lost_system_drives_.insert(node);
  } else {
    lost_system_drives_.erase(node);
  }
  cluster_.raft().set_lost(NodeId(node), lost);
}

void Oracle::set_leaving(const Device& device, bool leaving) {
  std::erase(leaving_, &device);
  if (leaving) leaving_.push_back(&device);
}

void Oracle::damaged(uint32_t node, const drives::FileId& id) {
  damage_[{node, id}] = world_.now();
  cluster_.lose_file(node, id.path());
}

void Oracle::delete_file(const PlacedFile& file) {
  damaged(file.storage.node, file.id);
  SimDisk& disk = *file.storage.disk;
  DRUMLIN_CHECK_OK(disk.remove(file.id.path()));
  DirImage& directory = disk.directory(drives::directory_of(file.id.shard)).value()->dir;
  directory.make_durable(directory.mark());
}

void Oracle::before_removal(uint32_t node, const SimDisk& disk, const drives::FileId& id) {
  const auto files = files_of(id.shard);
  if (!judges_ || !files || accepted_.contains({id.shard, id.body})) return;
  const auto body = files->bodies().live.find(id.body);
  if (body == files->bodies().live.end()) return;
  cluster_.verdict().evaluated("recoverable");
  const auto stays = [&](const PlacedFile& file) {
    return file.storage.disk != &disk || file.id != id;
  };
  if (files->suffice_for(body->second, stays)) return;
  look_for_all_rows();
  if (files_of(id.shard).value().suffice_for(body->second, stays) ||
      may_be_in_unseen_rows(id.shard, body->second, std::not_fn(any_file))) {
    return;
  }
  cluster_.verdict().safety(
      "recoverable", fmt::format("node {} deletes {}, without which {} is lost", node, id.path(),
                                 name_of_body(id.shard, body->second)));
}

void Oracle::audit() {
  cluster_.verdict().evaluated("recoverable");
  const std::string lost = body_lost_without(std::not_fn(any_file));
  if (!lost.empty()) cluster_.verdict().safety("recoverable", "too few files are left of " + lost);
}

}  // namespace drumlin::sim
