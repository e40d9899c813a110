#include "sim/faults/drive_faults.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/parts.h"
#include "sim/check/stored_bodies.h"

namespace drumlin::sim {
namespace {

bool is_drive_in_use(const DevicePtr& device) {
  return device != nullptr && !device->broken && label_on(device->disk).has_value();
}

// A replica without a file has its copy in rows, unless these were damaged.
bool has_a_copy(Cluster& cluster, const ShardBodies& bodies, const shard::LargeBody& body) {
  const drives::FileId id{bodies.shard, body.number, 0, 0, 0};
  return std::ranges::any_of(cluster.replicas_of(bodies.shard), [&](NodeId replica) {
    const auto node = static_cast<uint32_t>(replica.value());
    const Machine& machine = cluster.machine(node);
    if (read_intact(machine, id, bodies.content_of(id).value())) return true;
    for (uint32_t bay = 1; bay <= DataDrives::kBays; ++bay) {
      const DevicePtr device = machine.drives().in(bay);
      if (device != nullptr && !device->disk.cache_read(id.path(), 0, 1).empty()) return false;
    }
    return !cluster.may_have_lost(node, id.path());
  });
}

}  // namespace

bool DriveFaults::all_bodies_readable() {
  for (uint32_t shard = 0; shard < cluster_.shards(); ++shard) {
    const auto bodies = ShardBodies::of(cluster_, shard);
    if (!bodies) return false;
    for (const auto& [number, body] : bodies->live) {
      if (!(body.coded() ? has_enough_fragments(cluster_, *bodies, body)
                         : has_a_copy(cluster_, *bodies, body))) {
        return false;
      }
    }
  }
  return true;
}

bool DriveFaults::break_drives(uint32_t max) {
  std::vector<std::pair<uint32_t, uint32_t>> bays;  // node, bay
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    for (uint32_t bay = 1; bay <= DataDrives::kBays; ++bay) {
      if (is_drive_in_use(cluster_.machine(node).drives().in(bay))) bays.emplace_back(node, bay);
    }
  }
  Rng rng = world_.stream("dead drives");
  rng.shuffle(bays);
  uint32_t broken = 0;
  for (const auto& [node, bay] : bays) {
    if (broken == max) break;
    const DevicePtr device = cluster_.machine(node).drives().in(bay);
    device->broken = true;
    device->broken = all_bodies_readable();
    if (!device->broken) continue;
    ++broken;
    const auto replaced_ms = static_cast<int64_t>(rng.chance(1, 2) ? 0 : rng.between(100, 3000));
    strike_drive({0, FaultKind::kDriveDies, node, bay, replaced_ms}, bay, device);
    world_.counters().both("dead_drives");
    world_.event(nullptr, "drive_dies", node, bay);
  }
  return broken > 0;
}

bool DriveFaults::strike(const Fault& fault) {
  if (fault.kind < FaultKind::kDriveDies || fault.kind > FaultKind::kPacking) return false;
  world_.counters().injected(word_of(fault.kind));
  if (fault.kind == FaultKind::kCoding) {
    operator_.choose_coding(fault);
    return true;
  }
  if (fault.kind == FaultKind::kPacking) {
    operator_.choose_packing(fault);
    return true;
  }
  const auto bay = static_cast<uint32_t>(fault.b);
  bool struck = false;
  if (fault.kind == FaultKind::kRotFiles) {
    struck = rot(fault);
  } else if (fault.kind == FaultKind::kAddDrive) {
    struck = add(fault.a, bay);
  } else if (const DevicePtr device = cluster_.machine(fault.a).drives().in(bay)) {
    struck = is_drive_in_use(device) && strike_drive(fault, bay, device);
  }
  if (!struck) return true;
  world_.counters().effective(word_of(fault.kind));
  world_.event(nullptr, word_of(fault.kind), fault.a, bay);
  return true;
}

void DriveFaults::end() {
  ended_ = true;
  operator_.end();
  for (const auto& [number, action] : std::exchange(pending_, {}))
    action();
}

void DriveFaults::later(int64_t after_ms, std::function<void()> action) {
  const uint64_t number = next_pending_++;
  pending_.emplace(number, std::move(action));
  world_.at(world_.now() + std::chrono::milliseconds(after_ms), [this, number] {
    if (const auto due = pending_.extract(number)) due.mapped()();
  });
}

// Each node looks at its drives once a second.
void DriveFaults::trouble(uint32_t node, int64_t for_ms) {
  cluster_.machine(node).drives().trouble_until(world_.now() + std::chrono::milliseconds(for_ms) +
                                                1s);
}

void DriveFaults::lose_files(uint32_t node, const SimDisk& disk) {
  trouble(node);
  for (const StoredFile& file : body_files_on(disk))
    cluster_.lose_file(node, file.id.path());
}

bool DriveFaults::strike_drive(const Fault& fault, uint32_t bay, const DevicePtr& device) {
  const uint32_t node = fault.a;
  DataDrives& drives = cluster_.machine(node).drives();
  switch (fault.kind) {
    case FaultKind::kDriveDies:
      device->broken = true;
      lose_files(node, device->disk);
      if (fault.c == 0) return true;
      later(fault.c, [this, &drives, node, bay, device] {
        if (drives.in(bay) == device) insert_empty(node, bay);
      });
      return true;
    case FaultKind::kDriveError:
      switch (static_cast<DriveErrorForm>(fault.d)) {
        case DriveErrorForm::kOnce:
          fail_once(fault, device);
          break;
        case DriveErrorForm::kReadOnly:
          turn_read_only(fault, device);
          break;
        case DriveErrorForm::kNoDescriptors:
          lack_a_descriptor(fault, device);
          break;
      }
      return true;
    case FaultKind::kDriveStall:
      stall(fault, device);
      return true;
    case FaultKind::kDriveFull: {
      // Nothing is left, or a little beyond the reserve that a node keeps on each drive.
      Rng rng = world_.stream(fmt::format("drive full/{}", fault.at_ms));
      const uint64_t reserve = rng.chance(1, 2) ? cluster_.config(node).reserve_bytes : 0;
      device->disk.limit_free(reserve + rng.log_uniform(1, 64 << 10));
      trouble(node, fault.c);
      later(fault.c, [device] { device->disk.limit_free(SimDisk::kNoLimit); });
      return true;
    }
    case FaultKind::kUnmount:
      return take_out(fault, {bay});
    case FaultKind::kSwapDrives: {
      const uint32_t other = bay == 1 ? 2 : bay - 1;
      return is_drive_in_use(drives.in(other)) && take_out(fault, {bay, other});
    }
    case FaultKind::kDriveRollback:
      roll_back(fault, bay, device);
      return true;
    case FaultKind::kRemoveDrive:
      if (!operator_.remove(node, label_on(device->disk)->id, fault.c != 0)) return false;
      if (fault.c != 0) cluster_.give_up_drive(label_on(device->disk)->id);
      fault.c != 0 ? lose_files(node, device->disk) : trouble(node);
      if (fault.c != 0) cluster_.lose_file(node, std::string(drives::kLabelFile));
      return true;
    default:
      DRUMLIN_UNREACHABLE("not a fault of one drive");
  }
}

void DriveFaults::fail_once(const Fault& fault, const DevicePtr& device) {
  SimDisk& disk = device->disk;
  disk.set_fault_hook([this, &disk, node = fault.a, left = fault.c](const IoCall& call) mutable {
    const bool counts =
        call.kind == IoKind::kWrite || call.kind == IoKind::kSync || call.kind == IoKind::kSyncDir;
    if (ended_ || !counts || --left != 0) return Status();
    lose_files(node, disk);
    return Status(Code::kIo, "input/output error");
  });
}

// As ext4 does after an error. Its directories can still be synced, if they have no changes.
void DriveFaults::turn_read_only(const Fault& fault, const DevicePtr& device) {
  constexpr int64_t kReadOnlyMs = 5000;
  constexpr int64_t kCheckAfterMs = 2000;
  SimDisk& disk = device->disk;
  const auto repaired = std::make_shared<bool>(false);
  disk.set_fault_hook([this, weak = std::weak_ptr(device), repaired, node = fault.a,
                       left = fault.c](const IoCall& call) mutable {
    if (ended_ || *repaired || !changes_the_disk(call.kind) || --left > 0) return Status();
    const DevicePtr failing = weak.lock();
    lose_files(node, failing->disk);
    if (left == 0) {
      later(kCheckAfterMs, [this, node, failing] { check_still_served(node, failing); });
      later(kReadOnlyMs, [repaired] { *repaired = true; });
    }
    return Status(Code::kPermissionDenied, "read-only file system");
  });
}

void DriveFaults::check_still_served(uint32_t node, const DevicePtr& device) {
  const auto label = label_on(device->disk);
  if (ended_ || !label || !cluster_.takes_commands(node)) return;
  node::Node::Parts& parts = cluster_.node(node)->parts();
  // Any other fault of the drive excuses the node, and so does an operator's command.
  const auto should_serve = [this, node, device, &parts, id = label->id,
                             removals = device->removals] {
    const auto has_failed = [&](const drives::DrivePtr& drive) {
      return drive->id == id && drive->state() == drives::DriveEntry::State::kFailed &&
             cluster_.machine(node).drives().at(drive->path) == device;
    };
    return !device->broken && device->removals == removals && device->stalled_until == Instant() &&
           cluster_.takes_commands(node) && replica::has_last_copy(*parts.services) &&
           std::ranges::any_of(parts.data->drives->all(), has_failed);
  };
  for (const StoredFile& file : body_files_on(device->disk)) {
    const drives::FileId id = file.id;
    const auto bodies = id.is_copy() ? ShardBodies::of(cluster_, id.shard) : std::nullopt;
    if (!should_serve() || !bodies || !bodies->live.contains(id.body)) continue;
    const auto content = bodies->content_of(id);
    if (!content || !parts.replicas->holds(id.shard) || !read_intact(device->disk, id, *content))
      continue;
    cluster_.machine(node).runtime().spawn("read-only drive", [=, this, &parts] {
      const auto read = parts.replicas->chunk_store().read({id.shard, id.body, 0}, 0, 1);
      if (!should_serve() || !read_intact(device->disk, id, *content)) return;
      cluster_.verdict().evaluated("read_only");
      if (!read.is(replica::kOnAbsentDrive)) return;
      cluster_.verdict().safety(
          "read_only",
          fmt::format("node {} does not serve {}, which its read-only drive has", node, id.path()));
    });
    return;
  }
}

// A directory is opened for its sync.
void DriveFaults::lack_a_descriptor(const Fault& fault, const DevicePtr& device) {
  device->disk.set_fault_hook([this, node = fault.a, left = fault.c](const IoCall& call) mutable {
    const bool counts =
        call.kind == IoKind::kOpen || call.kind == IoKind::kList || call.kind == IoKind::kSyncDir;
    if (ended_ || !counts || --left != 0) return Status();
    trouble(node);
    return Status(Code::kExhausted, "too many open files");
  });
}

void DriveFaults::stall(const Fault& fault, const DevicePtr& device) {
  const Instant until = world_.now() + std::chrono::milliseconds(fault.c);
  if (until <= device->stalled_until) return;
  device->stalled_until = until;
  trouble(fault.a, fault.c);
  if (fault.c >= kLongStallMs) return lose_files(fault.a, device->disk);
  later(fault.c, [device, until] {
    if (device->stalled_until == until) device->stalled_until = {};
  });
}

// The drives return in the opposite order. A node without a table of drives would rightly take an
// empty mount point for a new drive, and so would an operator's command that is under way.
bool DriveFaults::take_out(const Fault& fault, const std::vector<uint32_t>& bays) {
  const uint32_t node = fault.a;
  Machine& machine = cluster_.machine(node);
  if (!machine.disk().durable(drives::kTableFile, 0, 1) || operator_.is_busy(node)) return false;
  DataDrives& drives = machine.drives();
  std::vector<DevicePtr> taken;
  for (const uint32_t bay : bays) {
    const DevicePtr empty = drives.make();
    empty->is_mount_point = true;
    taken.push_back(drives.exchange(bay, empty));
    lose_files(node, taken.back()->disk);
    operator_.wait_for(node, taken.back());
  }
  for (const DevicePtr& device : taken) {
    const uint32_t bay = bays[device == taken.front() ? bays.size() - 1 : 0];
    later(fault.c, [this, &drives, node, device, bay, empty = drives.in(bay)] {
      // Otherwise the node has got new disks meanwhile.
      if (drives.in(bay) == empty) drives.exchange(bay, device);
      trouble(node);
    });
  }
  return true;
}

void DriveFaults::roll_back(const Fault& fault, uint32_t bay, const DevicePtr& device) {
  later(fault.c, [this, node = fault.a, bay, device, image = device->disk.image()] {
    DataDrives& drives = cluster_.machine(node).drives();
    if (drives.in(bay) != device) return;
    const DevicePtr old = drives.make();
    old->disk.replace(image);
    lose_files(node, device->disk);
    drives.exchange(bay, old);
  });
}

void DriveFaults::insert_empty(uint32_t node, uint32_t bay) {
  DataDrives& drives = cluster_.machine(node).drives();
  drives.exchange(bay, drives.make());
  operator_.add(drives.in(bay));
  trouble(node);
}

// Into a bay that is free, or whose drive is dead or was removed. A node that has not labelled its
// first drives yet is about to use them.
bool DriveFaults::add(uint32_t node, uint32_t bay) {
  const DevicePtr former = cluster_.machine(node).drives().in(bay);
  if (!cluster_.takes_part(node) || operator_.is_busy(node)) return false;
  if (former != nullptr && (former->is_mount_point || is_drive_in_use(former))) return false;
  insert_empty(node, bay);
  return true;
}

bool DriveFaults::rot(const Fault& fault) {
  constexpr uint64_t kTrailerBytes = 64;  // no trailer is shorter
  Machine& machine = cluster_.machine(fault.a);
  std::vector<SimDisk*> disks = {&machine.disk()};
  for (const DevicePtr& device : machine.drives().working())
    disks.push_back(&device->disk);
  std::vector<std::pair<SimDisk*, StoredFile>> files;
  for (SimDisk* disk : disks) {
    for (StoredFile& file : body_files_on(*disk)) {
      if (file.bytes > 0) files.emplace_back(disk, std::move(file));
    }
  }
  Rng rng = world_.stream(fmt::format("rot files/{}/{}", fault.a, fault.b));
  for (int64_t left = fault.c; left > 0 && !files.empty(); --left) {
    const auto& [disk, file] = rng.pick(files);
    const uint64_t end = std::min(file.bytes - 1, kTrailerBytes);
    // Not both in one fault: the repair of a trailer would also mend the bytes before it.
    const uint64_t offset =
        fault.b % 3 == 0 ? file.bytes - 1 - rng.below(end + 1) : rng.below(file.bytes - end);
    disk->flip_bit(file.path, offset, static_cast<unsigned>(rng.below(8)));
    cluster_.lose_file(fault.a, file.id.path());
    world_.event(nullptr, "rot", fault.a, offset, file.path);
    trouble(fault.a);
  }
  return !files.empty();
}

}  // namespace drumlin::sim
