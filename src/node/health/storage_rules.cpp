// The conditions of disks, drives, damaged data and coded bodies. The API's lists of warnings about
// drives and coding select theirs by the prefixes "drive" and "coding".
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "node/health/rules.h"

namespace drumlin::node::health {
namespace {

using DriveState = drives::DriveEntry::State;
using SpaceLevel = replica::Space::Level;

constexpr size_t kNamedShards = 8;
constexpr Duration kLongPackingBlockage = 5min;  // longer than the restart of a node

bool is_nearly_full(const DiskSpace& space) {
  return space.free_bytes < space.total_bytes / 10;
}

constexpr const char* kMakeRoom =
    "enlarge the file system, add a node, or delete objects and run `drumlin admin compact`; never "
    "remove files of the data directory";

// Without this, the message would contradict what `df` shows.
Finding naming_inodes(const DiskSpace& space, Finding finding) {
  if (!space.limited_by_inodes) return finding;
  finding.cause += ": few inodes are left, as `df -i` shows";
  finding.next = "remove small files of other programs from the file system; or " + finding.next;
  return finding;
}

// Without this, operators would look at the data drives, and see nothing but free space.
Finding naming_small_bodies(const Facts& facts, Finding finding) {
  if (facts.drives.empty() || !facts.copies_in_files || facts.drive_space.free_bytes == 0)
    return finding;
  finding.cause +=
      ": it is the system drive, which has the metadata and all bodies of up to "
      "storage.inline_bytes, although the data drives have room";
  finding.next += facts.packs ? ". `drumlin admin packing` shows which of these are still to move"
                              : ". `drumlin admin packing on` moves them to the data drives";
  return finding;
}

Finding explain_lack_of_space(const Facts& facts, Finding finding) {
  if (!facts.machine.empty()) {
    finding.next =
        "replace the drives one by one with larger ones, or delete objects and run `drumlin admin "
        "compact` with --data for each drive; never remove files of .drumlin";
  }
  return facts.disk.limited_by_inodes ? naming_inodes(facts.disk, std::move(finding))
                                      : naming_small_bodies(facts, std::move(finding));
}

void disk_full(const Facts& facts, Findings& out) {
  if (facts.space == SpaceLevel::kPlenty) return;
  const bool full = facts.space == SpaceLevel::kFull;
  out.push_back(explain_lack_of_space(
      facts, {fmt::format("the disk of node {} {}", facts.self.value(),
                          full ? "is full" : "has less free space than its reserve"),
              "new objects get 507, unless enough other nodes have room; reads work", kMakeRoom}));
}

// A node without peers stays ready: no other serves more, and it can still answer some reads.
void disk_hangs(const Facts& facts, Findings& out) {
  if (facts.hanging_disk.empty()) return;
  out.push_back({fmt::format("the data directory {} of node {} does not respond",
                             facts.hanging_disk, facts.self.value()),
                 "requests to this node may hang, and it stores nothing",
                 "check the drive, and whether its file system is frozen; the node goes on by "
                 "itself when it responds",
                 facts.registry->nodes.size() > 1});
}

void disk_nearly_full(const Facts& facts, Findings& out) {
  if (facts.space != SpaceLevel::kPlenty || !is_nearly_full(facts.disk)) return;
  out.push_back(explain_lack_of_space(
      facts, {fmt::format("less than a tenth of the disk of node {} is free", facts.self.value()),
              "none until the reserve is reached", kMakeRoom}));
}

void entries_lost(const Facts& facts, Findings& out) {
  std::map<std::string, std::vector<uint32_t>> by_place;
  for (const auto& [shard, own] : facts.replicas) {
    if (!own.loss.empty() && !own.set_aside) by_place[own.loss].push_back(shard);
  }
  for (const auto& [place, shards] : by_place) {
    std::string cause = fmt::format("shard {} has lost entries here: {}", shards.front(), place);
    if (shards.size() > 1) {
      const auto named = std::span(shards).subspan(1, std::min(shards.size() - 1, kNamedShards));
      cause += fmt::format("; so have {} more ({}{})", shards.size() - 1, fmt::join(named, ", "),
                           named.size() + 1 < shards.size() ? ", ..." : "");
    }
    out.push_back({std::move(cause), "none while the shards have leaders",
                   "keep all nodes running: other replicas restore the entries"});
  }
}

void copy_set_aside(const Facts& facts, Findings& out) {
  std::vector<uint32_t> shards;
  for (const auto& [shard, own] : facts.replicas) {
    if (own.set_aside) shards.push_back(shard);
  }
  if (shards.empty()) return;
  out.push_back(
      {fmt::format("node {} has set aside its copy of {}, because the leader contradicts committed "
                   "entries: another disk has gone back in time",
                   facts.self.value(), counted(shards.size(), "shard", "shards")),
       "acknowledged writes are missing, and this node may have their last copy",
       fmt::format("to save them, stop this node and copy its data. `drumlin admin recover --shard "
                   "{}` there says what giving them up costs",
                   fmt::join(shards, ","))});
}

void catalogue_copy_outdated(const Facts& facts, Findings& out) {
  if (facts.catalogue_copy_problem.empty()) return;
  out.push_back({fmt::format("node {} cannot update its copy of the catalogue: {}",
                             facts.self.value(), facts.catalogue_copy_problem),
                 "none, unless shard 0 or the shard of the cluster's own key is lost",
                 "check its data directory for space and errors"});
}

// The node stays ready: it serves all other rows, or halts when a request needs the damaged ones.
void store_damaged(const Facts& facts, Findings& out) {
  if (facts.store_damage.empty()) return;
  const std::string cause = "the key-value store is damaged: " + facts.store_damage;
  if (facts.has_last_copy) {
    out.push_back({cause, "some requests get 500", kNextForLostRows});
    return;
  }
  out.push_back({cause, "none while other nodes have the data",
                 "run `drumlin admin verify --deep`: the node halts at the damage, and its next "
                 "start rebuilds the store. If it finds none, restart the node"});
}

void store_set_aside(const Facts& facts, Findings& out) {
  if (!facts.damaged_store) return;
  out.push_back(
      {"a damaged key-value store was set aside, and is kept, because " + *facts.damaged_store,
       "none while other nodes have the data",
       "keep all nodes running while it is rebuilt, and check the disk"});
}

void bodies_missing(const Facts& facts, Findings& out) {
  if (facts.bodies_given_up == 0) return;
  out.push_back(
      {counted(facts.bodies_given_up, "large body lacks", "large bodies lack") +
           " chunks that no other node has given",
       "their objects may not be readable",
       "start all nodes, mount all drives, copy back the files that were taken from large/, and "
       "adopt former drives with `drumlin admin drive add --adopt`; then `drumlin admin repair` "
       "fetches the chunks, or names the objects to upload again or delete"});
}

void bodies_on_absent_drive(const Facts& facts, Findings& out) {
  if (facts.bodies_on_absent_drives == 0) return;
  out.push_back({counted(facts.bodies_on_absent_drives, "large body is", "large bodies are") +
                     " on no drive that is in use",
                 "reads of their objects fail, and their shards do not finish moving",
                 "bring back the drives that `drumlin admin doctor` names, or adopt former ones "
                 "with `drumlin admin drive add --adopt`; wipe none of them"});
}

void strays_unconfirmed(const Facts& facts, Findings& out) {
  if (facts.stray_shards == 0) return;
  out.push_back({fmt::format("node {} may still have large bodies of {} of other nodes",
                             facts.self.value(), counted(facts.stray_shards, "shard", "shards")),
                 kClientsNoticeNothing,
                 "keep all nodes running: the bodies are deleted when their holders confirm them"});
}

constexpr const char* kEffectOfFaultyFiles =
    "none while other nodes have their bodies; else these cannot be read";

void files_missing(const Facts& facts, Findings& out) {
  if (facts.files.lost.empty()) return;
  out.push_back({"files of bodies are missing, or too short: " + facts.files.lost.text(),
                 kEffectOfFaultyFiles, kNextForMissingFiles});
}

void files_unreadable(const Facts& facts, Findings& out) {
  if (facts.files.unreadable.empty()) return;
  out.push_back({"the node may not read or write files of bodies: " + facts.files.unreadable.text(),
                 "reads fail if no other node has the bodies, and writes may fail",
                 kNextForUnreadableFiles});
}

void files_not_checked(const Facts& facts, Findings& out) {
  if (facts.files.error.empty()) return;
  out.push_back({"the files of bodies cannot be checked: " + facts.files.error, "not known",
                 "check the file system of the data directory; the node tries again"});
}

void objects_damaged(const Facts& facts, Findings& out) {
  if (!facts.has_unrepairable) return;
  if (!facts.files.unreadable.empty()) {
    out.push_back({"the files of objects cannot be read here, and no other node has given a copy",
                   "reads of them may fail", kNextForUnreadableFiles});
    return;
  }
  if (!facts.files.lost.empty()) {
    out.push_back({"objects have lost their files here, and no other node has given a copy",
                   "reads of them may fail",
                   std::string("copy the missing files back if they still exist. Otherwise ") +
                       kNextForDamagedObjects});
    return;
  }
  if (facts.site.role != "none") {
    out.push_back(
        {"objects are damaged here, and neither another node nor the other site has "
         "given a good copy",
         "reads of them may fail",
         "bring the other site back, if it is away, and run `drumlin admin repair`; "
         "upload again at the primary the objects that it still names"});
    return;
  }
  out.push_back({"objects are damaged here, and no other node has given a good copy",
                 "reads of them may fail", kNextForDamagedObjects});
}

void damage_awaits_repair(const Facts& facts, Findings& out) {
  if (!facts.awaits_repair) return;
  out.push_back(
      {"bodies are damaged here, and their repair has not ended",
       "none while other nodes have good copies; else reads of them fail",
       next_for_absent_nodes(
           facts, "keep all nodes running, with all their drives; a repair takes seconds")});
}

void damage_not_checked(const Facts& facts, Findings& out) {
  if (!facts.awaits_scrub) return;
  out.push_back({"this node knew of damaged data before its start, and reads all its data again",
                 "not known", "keep it running; limits.scrub_bytes_per_s sets the pace"});
}

void bodies_catching_up(const Facts& facts, Findings& out) {
  if (!facts.fetches_bodies) return;
  const std::string backlog = fmt::format(": {} to go, the oldest missing for {} s",
                                          facts.bodies_to_fetch, facts.bodies_missing_for / 1s);
  out.push_back({fmt::format("node {} looks for bodies that it lacks, or fetches them{}",
                             facts.self.value(), facts.bodies_to_fetch == 0 ? "" : backlog),
                 "none, but those bodies lack a copy",
                 "keep all nodes running; `drumlin admin repair` shows the progress"});
}

void drive_not_used(const Facts& facts, Findings& out) {
  const char* const effect = "none while other nodes have its bodies; else these cannot be read";
  for (const DriveFacts& drive : facts.drives) {
    const std::string give_up = fmt::format(
        "Only if it is lost for good, give it up with `drumlin admin drive remove {}`", drive.id);
    switch (drive.state) {
      case DriveState::kActive:
      case DriveState::kDraining:
        break;
      case DriveState::kStalled:
        out.push_back({fmt::format("drive {} does not respond", drive.path), effect,
                       "check it; it is used again when it responds"});
        break;
      case DriveState::kFailed:
        out.push_back({fmt::format("drive {} has failed ({})", drive.path, drive.problem),
                       "none while other nodes have its bodies, or it can still be read",
                       fmt::format("repair it and run `drumlin admin drive add {}`. {}", drive.path,
                                   give_up)});
        break;
      case DriveState::kMissing:
        if (drive.other_node != 0) {
          out.push_back(
              {fmt::format("drive {} is missing: the drive that is mounted there belongs to "
                           "another data directory, of node {}",
                           drive.path, drive.other_node),
               effect, "mount each drive at its own node's path. " + give_up});
          break;
        }
        out.push_back(
            {fmt::format("drive {} is missing", drive.path), effect, "mount it. " + give_up});
        break;
      case DriveState::kUnlabelled:
        out.push_back({fmt::format("the directory {} of storage.drives is not used", drive.path),
                       kClientsNoticeNothing, drive.problem});
        break;
    }
  }
}

constexpr const char* kMakeRoomOnDrives =
    "delete objects, or add a drive with `drumlin admin drive add`";

void drives_full(const Facts& facts, Findings& out) {
  if (facts.drive_space.total_bytes == 0 || facts.drive_space.free_bytes > 0) return;
  out.push_back(naming_inodes(
      facts.drive_space,
      {"the data drives are full", "large objects get 507, unless enough other nodes have room",
       kMakeRoomOnDrives}));
}

void drives_nearly_full(const Facts& facts, Findings& out) {
  if (facts.drive_space.free_bytes == 0 || !is_nearly_full(facts.drive_space)) return;
  out.push_back(naming_inodes(facts.drive_space, {"less than a tenth of the data drives is free",
                                                  "none until they are full", kMakeRoomOnDrives}));
}

void drives_share_file_system(const Facts& facts, Findings& out) {
  std::map<uint64_t, std::string> file_systems;
  const auto add = [&](const auto& drive) {
    const auto [first, fresh] = file_systems.try_emplace(drive.file_system, drive.path);
    if (fresh) return;
    out.push_back(
        {fmt::format(
             "{} and {} are on one file system, so they share their space and fail together",
             first->second, drive.path),
         kClientsNoticeNothing, "give each drive a disk of its own"});
  };
  for (const DriveFacts& drive : facts.drives) {
    if (drive.state == DriveState::kActive || drive.state == DriveState::kDraining) add(drive);
  }
  file_systems.clear();
  for (const MachineDrive& drive : facts.machine) {
    if (drive.problem.empty()) add(drive);
  }
}

void drives_get_only_fragments(const Facts& facts, Findings& out) {
  if (facts.drives.empty() || facts.copies_in_files) return;
  out.push_back({"with this storage.kv or storage.compression, the drives get only fragments",
                 kClientsNoticeNothing, "keep room for whole copies in the data directory"});
}

// Without it the counts of two leaders could be equal, and would be merged into one.
std::string scope_of_counts(const Facts& facts) {
  if (facts.coding_of_cluster) return {};
  return fmt::format(", in the shards that node {} leads", facts.self.value());
}

void coding_unreadable(const Facts& facts, Findings& out) {
  if (facts.coding.unreadable_bodies == 0) return;
  out.push_back({fmt::format("{} coded bodies have too few fragments, and cannot be read{}",
                             facts.coding.unreadable_bodies, scope_of_counts(facts)),
                 "reads of their objects fail", kNextForLostFragments});
}

void coding_degraded(const Facts& facts, Findings& out) {
  if (facts.coding.degraded_bodies <= facts.coding.unreadable_bodies) return;
  out.push_back({fmt::format("{} coded bodies have lost redundancy{}",
                             facts.coding.degraded_bodies - facts.coding.unreadable_bodies,
                             scope_of_counts(facts)),
                 "slower reads; the next failure may make them unreadable",
                 next_for_absent_nodes(
                     facts,
                     "keep all nodes running. A fragment is rebuilt once its node has a drive "
                     "with room: mount missing drives, or run `drumlin admin drive add` there")});
}

void coding_blocked(const Facts& facts, Findings& out) {
  if (facts.coding.problem.empty()) return;
  out.push_back({"bodies wait for their conversion: " + facts.coding.problem,
                 "none, but whole copies take more space",
                 "`drumlin admin coding` shows the backlog"});
}

void packing_blocked(const Facts& facts, Findings& out) {
  if (!facts.packs || facts.packing_blocked_for < kLongPackingBlockage) return;
  out.push_back({"packs cannot be written: " + facts.packing_problem,
                 "none, but small objects stay on the system drives, and waste stays in packs",
                 "remove that cause; `drumlin admin packing` shows what waits"});
}

void fragments_moving(const Facts& facts, Findings& out) {
  if (facts.coding.moving_slots == 0) return;
  out.push_back(
      {counted(facts.coding.moving_slots, "slot of fragments moves", "slots of fragments move") +
           " to other nodes" + scope_of_counts(facts),
       "none, but until then one host or zone may have too many fragments of a body",
       "keep all nodes running; `drumlin admin coding` shows the progress"});
}

void fragments_not_counted(const Facts& facts, Findings& out) {
  if (facts.registry->coding.changes == 0) return;
  const auto led =
      static_cast<uint64_t>(std::ranges::count_if(facts.replicas, [&](const auto& each) {
        return each.second.leader == facts.self && each.second.may_have_fragments;
      }));
  if (led <= facts.coding.shards) return;
  out.push_back({fmt::format("the fragments of {} that this node leads are not counted yet",
                             counted(led - facts.coding.shards, "shard", "shards")),
                 "not known", "ask again in a few seconds"});
}

constexpr Rule kStorageRules[] = {
    {"disk_hangs", Severity::kCritical, disk_hangs},
    {"disk_full", Severity::kCritical, disk_full},
    {"bodies_missing", Severity::kCritical, bodies_missing},
    {"bodies_on_absent_drive", Severity::kCritical, bodies_on_absent_drive},
    {"objects_damaged", Severity::kCritical, objects_damaged},
    {"store_damaged", Severity::kCritical, store_damaged},
    {"coding_unreadable", Severity::kCritical, coding_unreadable},
    {"drives_full", Severity::kCritical, drives_full},
    {"copy_set_aside", Severity::kCritical, copy_set_aside},
    {"catalogue_copy_outdated", Severity::kWarning, catalogue_copy_outdated},
    {"entries_lost", Severity::kWarning, entries_lost},
    {"store_set_aside", Severity::kWarning, store_set_aside},
    {"files_missing", Severity::kWarning, files_missing},
    {"files_unreadable", Severity::kWarning, files_unreadable},
    {"files_not_checked", Severity::kWarning, files_not_checked},
    {"drive_not_used", Severity::kWarning, drive_not_used},
    {"coding_degraded", Severity::kWarning, coding_degraded},
    {"bodies_catching_up", Severity::kWarning, bodies_catching_up},
    {"damage_awaits_repair", Severity::kWarning, damage_awaits_repair},
    {"damage_not_checked", Severity::kWarning, damage_not_checked},
    {"fragments_not_counted", Severity::kWarning, fragments_not_counted},
    {"disk_nearly_full", Severity::kWarning, disk_nearly_full},
    {"drives_nearly_full", Severity::kWarning, drives_nearly_full},
    {"strays_unconfirmed", Severity::kNotice, strays_unconfirmed},
    {"coding_blocked", Severity::kNotice, coding_blocked},
    {"fragments_moving", Severity::kNotice, fragments_moving},
    {"packing_blocked", Severity::kNotice, packing_blocked},
    {"drives_share_file_system", Severity::kNotice, drives_share_file_system},
    {"drives_get_only_fragments", Severity::kNotice, drives_get_only_fragments},
};

}  // namespace

std::span<const Rule> storage_rules() {
  return kStorageRules;
}

}  // namespace drumlin::node::health
