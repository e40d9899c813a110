#include "server/launcher/start_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "observe/log.h"
#include "server/config/directories.h"
#include "server/config/drive_settings.h"

namespace drumlin::server {
namespace {

struct SeenDrive {
  const std::string& path;
  const DriveProbe& probe;
  std::optional<DriveLabel> label;
};
using SeenDrives = std::vector<SeenDrive>;
using Machines = std::map<std::string, std::vector<const SeenDrive*>>;  // by MachineRecord::id

Status refuse_start(const std::string& why) {
  return {Code::kFailedPrecondition, why + ". Nothing was changed"};
}

Status check_distinct(const SeenDrives& drives) {
  std::map<std::pair<uint64_t, uint64_t>, std::string> paths;
  for (const SeenDrive& drive : drives) {
    if (!drive.probe.exists) continue;
    const auto [first, is_new] =
        paths.try_emplace({drive.probe.file_system, drive.probe.inode}, drive.path);
    if (!is_new)
      return refuse_start(first->second + " and " + drive.path + " are the same directory");
  }
  return {};
}

Status refuse_mixture(const Machines& machines) {
  std::vector<std::string> groups;
  for (const auto& [id, drives] : machines) {
    std::string& group = groups.emplace_back();
    for (const SeenDrive* drive : drives)
      group += (group.empty() ? "" : " ") + drive->path;
  }
  return refuse_start(fmt::format("the drives belong to different servers: {}. Name those of one",
                                  fmt::join(groups, "; and ")));
}

// A drive that was away has an older record, and may still have keys that were retired since.
MachineRecord agreed_record(const std::vector<const SeenDrive*>& drives) {
  const auto votes = [&](const SeenDrive* drive) {
    return std::ranges::count(drives, drive->label->machine,
                              [](const SeenDrive* each) { return each->label->machine; });
  };
  MachineRecord out = (*std::ranges::max_element(drives, {}, votes))->label->machine;
  for (const SeenDrive* drive : drives) {
    if (!drive->label->machine.access_key.empty()) continue;
    out.access_key.clear();
    out.secret_key.clear();
  }
  return out;
}

Status check_new_drive(const Settings& given, const SeenDrive& drive) {
  const DriveProbe& probe = drive.probe;
  if (!probe.error.empty()) return refuse_start(probe.error);
  if (drive.label) return {};
  if (probe.has_label) {
    return refuse_start(fmt::format("{}: {}", drive_label_path(drive.path), probe.why_no_label()));
  }
  if (!probe.missing_mount.empty()) {
    return refuse_start(fmt::format(
        "{} has no data, and /etc/fstab names a file system for {} that is not mounted: mount it",
        drive.path, probe.missing_mount));
  }
  if (probe.has_single_node) {
    return refuse_start(drive.path +
                        " holds the data of a single node, which cannot spread over drives: give "
                        "empty directories, and copy the data with `drumlin import`");
  }
  if (probe.has_minio_data && !given.beside_minio) {
    return refuse_start(drive.path +
                        " holds MinIO's data, which Drumlin cannot read in place. To start an "
                        "empty store beside it and then import the data, add --beside-minio: see "
                        "\"On the same drives\" in docs/MOVING.md");
  }
  if (probe.exists && !probe.is_writable) {
    return refuse_start("this user may not write to " + drive.path +
                        ": check its owner, the mount, and ReadWritePaths= of a systemd service");
  }
  return {};
}

Result<StartPlan> plan_first_start(const Settings& given, const SeenDrives& drives,
                                   const Machines& machines) {
  if (drives.size() < kMinDirectories) {
    return bad_input(
        "a store that survives the loss of a drive needs at least three directories, because two "
        "cannot tell which of them is up to date. With two drives, use one directory on a mirror");
  }
  if (machines.size() > 1) return refuse_mixture(machines);
  for (const SeenDrive& drive : drives)
    DRUMLIN_TRY(check_new_drive(given, drive));
  if (!given.config.may_found)
    return refuse_start("no directory has data, and cluster.may_found is false: mount the drives");
  StartPlan out{machines.empty() ? new_machine_record(given)
                                 : agreed_record(machines.begin()->second)};
  std::set<NodeId> taken;
  for (const SeenDrive& drive : drives) {
    if (!drive.label) continue;
    if (out.record.places.size() == drives.size() && taken.insert(drive.label->node).second)
      continue;
    return refuse_start(fmt::format(
        "an interrupted first start has labelled {} for other directories: name these, or remove "
        "{}",
        drive.path, drive_home(drive.path)));
  }
  uint64_t next = 1;
  for (const SeenDrive& drive : drives) {
    while (!drive.label && taken.contains(NodeId(next)))
      ++next;
    const NodeId node = drive.label ? drive.label->node : NodeId(next++);
    out.first_nodes.push_back(node);
    out.record.places.at(node.value() - 1) = {observe::json_safe(drive.path),
                                              drive.probe.is_mount_point};
  }
  return out;
}

// One foreign drive must not stop the server, as its loss would not.
Result<StartPlan> plan_later_start(const Settings& given, const SeenDrives& drives,
                                   const Machines& machines) {
  if (machines.empty()) {
    const auto has_store = [](const SeenDrive& drive) { return drive.probe.has_store(); };
    const SeenDrive& drive = *std::ranges::find_if(drives, has_store);
    return refuse_start(fmt::format("{} has data, but no drive has a readable label: {}: {}",
                                    drive.path, drive_label_path(drive.path),
                                    drive.probe.why_no_label()));
  }
  const auto& [id, own] = *std::ranges::max_element(
      machines, {}, [](const auto& machine) { return machine.second.size(); });
  if (machines.size() > 1 && 2 * own.size() <= given.directories.size())
    return refuse_mixture(machines);
  StartPlan out{agreed_record(own)};
  if (given.directories.size() > out.record.places.size()) {
    return refuse_start(fmt::format(
        "this server has {} drives, not {}, and their number cannot change. For a new drive, name "
        "it in place of the old one; for more drives, start a new store and use `drumlin import`",
        out.record.places.size(), given.directories.size()));
  }
  return out;
}

}  // namespace

Result<std::optional<StartPlan>> plan_start(const Settings& given,
                                            const std::vector<std::optional<DriveProbe>>& probes,
                                            bool is_patient) {
  SeenDrives drives;
  for (size_t i = 0; i < probes.size(); ++i) {
    const std::optional<DriveProbe>& probe = probes[i];
    if (!probe) continue;
    const auto label = DriveLabel::decode(probe->label);
    drives.push_back(
        {given.directories.at(i), *probe, label.ok() ? std::optional(*label) : std::nullopt});
  }
  DRUMLIN_TRY(check_distinct(drives));
  Machines machines;
  for (const SeenDrive& drive : drives) {
    if (drive.label) machines[drive.label->machine.id].push_back(&drive);
  }
  const bool has_data = std::ranges::any_of(drives, [](const SeenDrive& drive) {
    return drive.probe.has_store() || (drive.label && drive.label->is_used);
  });
  if (drives.size() < probes.size() && (is_patient || !has_data)) return std::optional<StartPlan>();
  DRUMLIN_ASSIGN(StartPlan plan, has_data ? plan_later_start(given, drives, machines)
                                          : plan_first_start(given, drives, machines));
  return std::optional(std::move(plan));
}

}  // namespace drumlin::server
