// The faults of Hardware, and the oracle's decisions about them.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/oracle/hardware.h"

namespace drumlin::sim {
namespace {

constexpr Duration kHardwarePoll = 200ms;
// A node looks at its drives each second, and acts on another's answer at once.
constexpr Duration kDecisionDelay = 3s;

}  // namespace

Hardware::Hardware(World& world, Cluster& cluster, Oracle& oracle, const QuietTime& quiet)
    : world_(world), cluster_(cluster), oracle_(oracle), quiet_(quiet) {
  watch();
}

bool Hardware::strike(const Fault& fault) {
  constexpr std::array kKinds = {
      FaultKind::kNodeOff,   FaultKind::kLoseNode,    FaultKind::kFirewall,
      FaultKind::kDriveDies, FaultKind::kUnmount,     FaultKind::kSwapDrives,
      FaultKind::kRotFiles,  FaultKind::kDeleteFiles, FaultKind::kDriveRollback};
  if (std::ranges::count(kKinds, fault.kind) == 0) return false;
  world_.counters().injected(word_of(fault.kind));
  if (taken_away_.contains(fault.a) || is_lost(fault.a) || !carry_out(fault)) return true;
  world_.event(nullptr, word_of(fault.kind), fault.a, static_cast<uint64_t>(fault.b));
  // These count when a connection is dropped, or the oracle has agreed.
  if (fault.kind != FaultKind::kFirewall && fault.kind != FaultKind::kLoseNode &&
      fault.kind != FaultKind::kDriveRollback) {
    world_.counters().effective(word_of(fault.kind));
  }
  return true;
}

bool Hardware::carry_out(const Fault& fault) {
  const uint32_t node = fault.a;
  Machine& machine = cluster_.machine(node);
  if (fault.kind == FaultKind::kNodeOff || fault.kind == FaultKind::kLoseNode)
    return switch_off(fault);
  if (fault.kind == FaultKind::kRotFiles || fault.kind == FaultKind::kDeleteFiles)
    return damage_files(fault);
  if (fault.kind == FaultKind::kFirewall) {
    world_.network().find(machine.ip())->firewalled_until =
        world_.now() + std::chrono::milliseconds(fault.b);
    SimNetwork::Hosts others;
    for (uint32_t other = 1; other <= cluster_.nodes(); ++other) {
      if (other != node) others.push_back(cluster_.machine(other).ip());
    }
    world_.network().cut({machine.ip()}, others);
    return true;
  }
  const auto bay = static_cast<uint32_t>(fault.b);
  const DevicePtr device = in_use(node, bay);
  if (device == nullptr) return false;
  if (fault.kind == FaultKind::kUnmount) return unmount(fault, {bay});
  if (fault.kind == FaultKind::kSwapDrives) {
    const uint32_t other = bay == 1 ? 2 : bay - 1;
    return in_use(node, other) != nullptr && unmount(fault, {bay, other});
  }
  if (fault.kind == FaultKind::kDriveRollback) {
    later(fault.c, [this, node, bay, device, image = device->disk.image()] {
      if (in_use(node, bay) == device && roll_back(node, bay, image))
        world_.counters().effective("drive_rollback");
    });
    return true;
  }
  device->broken = true;
  hide_files(node, device->disk);
  dying_.emplace_back(device, quiet_.now());
  return true;
}

void Hardware::later(int64_t after_ms, std::function<void()> action) {
  if (after_ms == 0) return;
  world_.at(world_.now() + std::chrono::milliseconds(after_ms), [this, act = std::move(action)] {
    if (!ended_) act();
  });
}

DevicePtr Hardware::in_use(uint32_t node, uint32_t bay) const {
  const DevicePtr device = cluster_.machine(node).drives().in(bay);
  return device != nullptr && !device->broken && label_on(device->disk) ? device : nullptr;
}

void Hardware::hide_files(uint32_t node, const SimDisk& disk) {
  cluster_.machine(node).drives().trouble_until(world_.now() + 1s);
  for (const StoredFile& file : body_files_on(disk))
    cluster_.lose_file(node, file.id.path());
}

// The others would accept the empty disk of a node that they have never met.
bool Hardware::switch_off(const Fault& fault) {
  const uint32_t node = fault.a;
  if (outages_.contains(node) || !cluster_.takes_part(node)) return false;
  outages_[node] = {fault, quiet_.now()};
  cluster_.hold_down(node, true);
  cluster_.machine(node).crash_at_io(0, false);
  cluster_.cut_power(node);
  if (fault.kind == FaultKind::kLoseNode) return true;
  later(fault.b, [this, node, at = fault.at_ms] {
    if (outages_.contains(node) && outages_.at(node).fault.at_ms == at) switch_on(node);
  });
  return true;
}

void Hardware::switch_on(uint32_t node) {
  outages_.erase(node);
  cluster_.hold_down(node, false);
  world_.at(world_.now() + 1ms, [this, node] { cluster_.boot(node); });
}

// A node without a table of drives would rightly take an empty mount point for a new drive.
bool Hardware::unmount(const Fault& fault, const std::vector<uint32_t>& bays) {
  const uint32_t node = fault.a;
  Machine& machine = cluster_.machine(node);
  if (!machine.disk().durable(drives::kTableFile, 0, 1) || commands_[node] > quiet_.now())
    return false;
  for (size_t i = 0; i < bays.size(); ++i) {
    const DevicePtr empty = machine.drives().make();
    empty->is_mount_point = true;
    const DevicePtr device = machine.drives().exchange(bays[i], empty);
    hide_files(node, device->disk);
    oracle_.shelf().push_back({device, node, bays[bays.size() - 1 - i]});
    later(fault.c, [this, node, device] {
      const auto shelved = std::ranges::find(oracle_.shelf(), device, &Oracle::Shelved::device);
      if (shelved != oracle_.shelf().end() && shelved->bay != 0) mount(node, device, shelved->bay);
    });
  }
  return true;
}

bool Hardware::roll_back(uint32_t node, uint32_t bay, const std::shared_ptr<const Inode>& image) {
  DataDrives& drives = cluster_.machine(node).drives();
  const DevicePtr old = drives.make();
  old->disk.replace(image);
  std::vector<drives::FileId> undone;
  for (const StoredFile& file : body_files_on(drives.in(bay)->disk)) {
    const std::string now = file.disk->cache_read(file.path, 0, SIZE_MAX);
    if (!file.partial && old->disk.cache_read(file.path, 0, SIZE_MAX) != now)
      undone.push_back(file.id);
  }
  // The fragments of one body are judged one at a time, so only one of them may go.
  std::set<std::pair<uint32_t, uint64_t>> bodies;
  const auto may_go = [&](const drives::FileId& id) {
    return bodies.emplace(id.shard, id.body).second && oracle_.may_damage(node, id);
  };
  if (!std::ranges::all_of(undone, may_go)) return false;
  hide_files(node, drives.in(bay)->disk);
  for (const drives::FileId& id : undone)
    oracle_.damaged(node, id);
  drives.exchange(bay, old)->destroyed = true;
  return true;
}

bool Hardware::damage_files(const Fault& fault) {
  const uint32_t node = fault.a;
  Machine& machine = cluster_.machine(node);
  std::vector<SimDisk*> disks = {&machine.disk()};
  for (const DevicePtr& device : machine.drives().working())
    disks.push_back(&device->disk);
  std::vector<std::pair<SimDisk*, StoredFile>> files;
  for (SimDisk* disk : disks) {
    for (StoredFile& file : body_files_on(*disk)) {
      if (!file.partial && file.bytes > 0) files.emplace_back(disk, std::move(file));
    }
  }
  Rng rng = world_.stream(fmt::format("damage files/{}/{}", node, fault.b));
  rng.shuffle(files);
  files.resize(std::min(files.size(), static_cast<size_t>(fault.c)));
  bool any = false;
  for (const auto& [disk, file] : files) {
    if (!oracle_.may_damage(node, file.id)) continue;
    any = true;
    if (fault.kind == FaultKind::kDeleteFiles && fault.d == 1) {
      oracle_.damaged(node, file.id);
      const auto opened = disk->open(file.path, OpenMode::kRead).value();
      disk->truncate(*opened, rng.below(file.bytes)).ignore();
      opened->file.make_durable(opened->file.mark());
      if (!file.id.is_copy()) world_.chaos().reached("sim.fragment_cut_short");
      continue;
    }
    if (fault.kind == FaultKind::kDeleteFiles) {
      oracle_.delete_file({{node, disk}, file.id});
      continue;
    }
    oracle_.damaged(node, file.id);
    const uint64_t offset = rng.below(file.bytes);
    disk->flip_bit(file.path, offset, static_cast<unsigned>(rng.below(8)));
  }
  if (any) machine.drives().trouble_until(world_.now() + 1s);
  return any;
}

void Hardware::watch() {
  for (const auto& [device, since] : dying_) {
    const auto is_on_it = [target = device.get()](const PlacedFile& file) {
      return file.storage.device == target;
    };
    // The oracle is asked once: `since` then says that the drive is repairable.
    if (since == Duration::max() || quiet_.now() < since + kDecisionDelay) continue;
    device->destroyed = device->destroyed || oracle_.may_destroy(is_on_it);
    if (device->destroyed) world_.chaos().reached("sim.drive_destroyed");
    if (!device->destroyed) world_.chaos().reached("sim.drive_spared");
    dying(device)->second = Duration::max();
  }
  for (auto& [node, outage] : outages_) {
    if (outage.fault.kind == FaultKind::kLoseNode && !outage.lost &&
        quiet_.now() >= outage.since + kDecisionDelay) {
      decide(node, outage);
    }
  }
  // A shard waits some seconds for a node that is off, if that has the only intact copy of an
  // entry's body.
  for (const auto& [file, since] : oracle_.damage()) {
    if (file.second.is_copy() && !outages_.empty())
      cluster_.machine(file.first).drives().trouble_until(world_.now() + 1s);
  }
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    // A shard waits for a drive that may have the only chunks of an entry.
    DataDrives& drives = cluster_.machine(node).drives();
    for (uint32_t bay = 1; bay <= DataDrives::kBays; ++bay) {
      const DevicePtr device = drives.in(bay);
      if (device != nullptr && (device->broken || device->is_mount_point))
        drives.trouble_until(world_.now() + 1s);
    }
    if (cluster_.was_removed(node) && taken_away_.insert(node).second) take_away(node);
    if (cluster_.takes_part(node) && new_disks_.erase(node) > 0)
      cluster_.raft().let_in(NodeId(node));
  }
  world_.at(world_.now() + kHardwarePoll, [this] { watch(); });
}

void Hardware::decide(uint32_t node, Outage& outage) {
  const bool with_data_drives = outage.fault.b != 0;
  const auto is_on_it = [&](const PlacedFile& file) {
    return file.storage.node == node &&
           (file.storage.device == nullptr || (with_data_drives && file.storage.mounted));
  };
  const bool may_go = oracle_.may_destroy(is_on_it) && oracle_.others_have_the_logs(node);
  oracle_.set_system_drive_lost(node, true);
  bool with_majority = !new_disks_.empty();
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard)
    with_majority = with_majority || cluster_.raft().has_lost_majority(GroupId(shard));
  if (!may_go || (with_majority && outage.fault.c == 0)) {
    world_.chaos().reached("sim.node_spared");
    oracle_.set_system_drive_lost(node, taken_away_.contains(node));
    outage.fault.kind = FaultKind::kNodeOff;
    return;
  }
  world_.counters().effective("lose_node");
  if (with_majority) world_.chaos().reached("sim.majority_lost");
  lose(node, with_data_drives);
}

void Hardware::lose(uint32_t node, bool with_data_drives) {
  switch_off({0, FaultKind::kLoseNode, node});
  outages_[node].lost = true;
  oracle_.set_system_drive_lost(node, true);
  cluster_.damaged(node);
  for (const DevicePtr& device : cluster_.machine(node).drives().working()) {
    hide_files(node, device->disk);
    if (with_data_drives) device->broken = device->destroyed = true;
  }
}

void Hardware::take_over(Cluster::Nodes present) {
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    for (uint32_t bay = 1; bay <= DataDrives::kBays; ++bay) {
      if (const DevicePtr device = cluster_.machine(node).drives().in(bay))
        device->destroyed = device->broken;
    }
    if (Cluster::holds(present, node) || cluster_.was_removed(node)) continue;
    outages_[node] = {{0, FaultKind::kNodeOff, node}, quiet_.now()};
    cluster_.hold_down(node, true);
    cluster_.cut_power(node);
    if (cluster_.is_damaged(node)) lose(node, /*with_data_drives=*/true);
  }
}

// The operator wipes a removed node with the drives that it had, mounted or not.
void Hardware::take_away(uint32_t node) {
  const std::string text =
      cluster_.machine(node).disk().cache_read(drives::kTableFile, 0, SIZE_MAX);
  std::vector<DevicePtr> own;
  const auto table = drives::decode_table(text);
  for (const drives::TableRow& row : table.ok() ? *table : std::vector<drives::TableRow>()) {
    if (const DevicePtr device = find(node, row.id).device) own.push_back(device);
  }
  const auto is_on_it = [&](const PlacedFile& file) {
    const auto has_it = [&](const DevicePtr& device) {
      return device.get() == file.storage.device;
    };
    return file.storage.device == nullptr ? file.storage.node == node
                                          : std::ranges::any_of(own, has_it);
  };
  cluster_.verdict().evaluated("empty");
  if (const std::string body = oracle_.body_lost_without(is_on_it); !body.empty())
    cluster_.verdict().safety("empty",
                              fmt::format("node {} was removed, and {} needs it", node, body));
  oracle_.set_system_drive_lost(node, true);
  for (const DevicePtr& device : own)
    device->destroyed = true;
}

}  // namespace drumlin::sim
