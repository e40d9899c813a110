// Which drives a DriveSet has: the table, labels, and the changes that operators make.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/codec.h"
#include "drives/drive_set.h"
#include "drives/scrub_position.h"

namespace drumlin::drives {
namespace {

using State = DriveEntry::State;

constexpr uint64_t kTicksAfterARead = 5;  // of a failed drive
constexpr Duration kLastReadTime = 2s;
constexpr Duration kLastReadPoll = 10ms;

Status refusal(std::string message) {
  return {Code::kFailedPrecondition, std::move(message)};
}

std::string without_last_slashes(std::string_view path) {
  while (path.size() > 1 && path.ends_with('/'))
    path.remove_suffix(1);
  return std::string(path);
}

// A drive that is still read-only would only fail again. One that is full does not.
Status check_writable(DriveQueue& drive, const std::string& path) {
  const Status written = drive.run([](BlockingDisk& disk) -> Status {
    // Named like the label, so that a leftover does not make the directory look used.
    const std::string name = std::string(kLabelFile) + ".trial";
    DRUMLIN_TRY(disk.open(name, OpenMode::kCreate).status());
    return disk.remove(name);
  });
  if (written.is(Code::kNoSpace)) return {};
  return written.with_context(path + " cannot be written");
}

// The folder of body files and its directories, as far as they can be listed.
std::vector<FileIdentity> body_directories(BlockingDisk& disk) {
  std::vector<FileIdentity> out;
  const auto top = disk.list("");
  if (!top.ok()) return out;
  const auto folder = std::ranges::find(*top, kBodyDirectory, &DirEntry::name);
  if (folder == top->end() || folder->identity.inode == 0) return out;
  out.push_back(folder->identity);
  const auto shards = disk.list(kBodyDirectory);
  if (!shards.ok()) return out;
  for (const DirEntry& shard : *shards) {
    if (shard.is_directory) out.push_back(shard.identity);
  }
  return out;
}

}  // namespace

// A directory, and what it holds.
struct DriveSet::Mounted {
  std::shared_ptr<DriveQueue> queue;
  uint64_t file_system = 0;
  DiskSpace space;
  std::optional<Label> label;
  std::vector<FileIdentity> directories;  // of body files
  // If it has no label:
  bool has_bodies = false;
  std::string other_file;  // one that no drive has

  Status read(BlockingDisk& disk) {
    DRUMLIN_ASSIGN(space, disk.space());
    directories = body_directories(disk);
    const Result<std::string> text = read_small_file(disk, kLabelFile);
    if (!text.is(Code::kNotFound)) {
      DRUMLIN_TRY(text.status());
      DRUMLIN_ASSIGN(label, Label::decode(*text));
      return {};
    }
    DRUMLIN_ASSIGN(const std::vector<DirEntry> entries, disk.list(""));
    for (const DirEntry& entry : entries) {
      const bool harmless = entry.name == "lost+found" || entry.name.starts_with('.') ||
                            entry.name.starts_with(kLabelFile) || entry.name == kScrubOfFiles;
      if (entry.name == kBodyDirectory) {
        has_bodies = true;
      } else if (!harmless) {
        other_file = entry.name;
      }
    }
    return {};
  }
};

DriveSet::DriveSet(Runtime& runtime, observe::Observer observer, Options options)
    : runtime_(runtime),
      observer_(observer),
      options_(std::move(options)),
      recording_(runtime.scheduler(), runtime.clock()),
      mounting_failed_(runtime.scheduler(), runtime.clock()) {}

Result<std::unique_ptr<DriveSet>> DriveSet::open(Runtime& runtime, observe::Observer observer,
                                                 Options options) {
  for (std::string& path : options.paths)
    path = without_last_slashes(path);
  std::unique_ptr<DriveSet> out(new DriveSet(runtime, observer, std::move(options)));
  DRUMLIN_TRY(out->open_all());
  return out;
}

Status DriveSet::open_all() {
  const auto system = std::make_shared<DriveEntry>();
  DRUMLIN_ASSIGN(auto drive, runtime_.disk().drive(""));
  system->queue = std::make_shared<DriveQueue>(runtime_, std::move(drive), /*releases=*/false);
  DRUMLIN_ASSIGN(system->file_system, system->queue->mount());
  DRUMLIN_ASSIGN(system->space,
                 system->queue->run([](BlockingDisk& disk) { return disk.space(); }));
  drives_.push_back(system);
  DRUMLIN_ASSIGN(const Accept accept, read_table());
  std::set<std::string> paths(options_.paths.begin(), options_.paths.end());
  for (const DrivePtr& known : drives_) {
    if (known->state() == State::kMissing) paths.insert(known->path);
  }
  WaitGroup attaching(runtime_.scheduler(), runtime_.clock());
  for (const std::string& path : paths) {
    attaching.add();
    runtime_.spawn("mount drive", [this, &attaching, path, accept] {
      note_unusable(path, attach(path, accept));
      attaching.done();
    });
  }
  // The ticks release the mounts of drives that hang.
  while (attaching.count() > 0) {
    if (attaching.wait(after(runtime_.clock(), kTick)) == Wake::kTimeout) tick();
  }
  for (const DrivePtr& known : drives_) {
    if (known->usable()) continue;
    observer_.log.error("drives", "a drive is not used",
                        {{"path", known->path},
                         {"state", std::string(name_of(known->state()))},
                         {"why", known->problem}});
  }
  // From now on an empty directory may be the mount point of a missing drive.
  opened_ = true;
  if (has_data_drives()) record();
  return {};
}

// A damaged table costs only the states: attach() knows the drives by their labels.
Result<DriveSet::Accept> DriveSet::read_table() {
  const auto text =
      drives_[0]->queue->run([](BlockingDisk& disk) { return read_small_file(disk, kTableFile); });
  if (text.is(Code::kNotFound)) return Accept::kEmpty;
  DRUMLIN_TRY(text.status());
  const auto rows = decode_table(*text);
  if (!rows.ok()) {
    observer_.log.error("drives", "the table of drives is damaged: using those of storage.drives");
    return Accept::kLabelled;
  }
  for (const TableRow& row : *rows) {
    const auto drive = std::make_shared<DriveEntry>();
    drive->id = row.id;
    drive->path = row.path;
    drive->recorded = row.state;
    if (row.state == TableRow::State::kFailed) drive->problem = "it failed before this start";
    drives_.push_back(drive);
  }
  return Accept::kListed;
}

Status DriveSet::write_table() {
  const Mutex::Guard guard(recording_);
  std::vector<TableRow> rows;
  for (const DrivePtr& drive : drives_) {
    if (drive->id != 0) rows.push_back({drive->id, drive->recorded, drive->path});
  }
  return drives_[0]->queue->run([text = encode_table(rows)](BlockingDisk& disk) {
    return write_small_file(disk, kTableFile, text);
  });
}

// Safety does not depend on the table: a file counts only after it and its directory were synced.
void DriveSet::record() {
  const DrivePtr system = drives_[0];
  const Status written = judge(system, write_table());
  if (std::exchange(table_outdated_, !written.ok()) || written.ok()) return;
  observer_.log.error("drives", "the table of drives cannot be written",
                      {{"why", written.message()}});
}

// The change stays in effect, because a new drive may be what frees the system drive.
Status DriveSet::check_recorded() const {
  if (!table_outdated_) return {};
  return {
      Code::kUnavailable,
      "the change is in effect, but a restart would undo it, because the table of drives cannot "
      "be written: free space in the data directory, and run the command again"};
}

Result<DriveSet::Mounted> DriveSet::mount(const std::string& path) {
  DRUMLIN_ASSIGN(auto drive, runtime_.disk().drive(path));
  const auto queue = std::make_shared<DriveQueue>(runtime_, std::move(drive), /*releases=*/true);
  queue_at_[path] = queue;
  DRUMLIN_ASSIGN(const uint64_t file_system, queue->mount());
  DRUMLIN_ASSIGN(Mounted out, queue->run([](BlockingDisk& disk) -> Result<Mounted> {
    Mounted found;
    DRUMLIN_TRY(found.read(disk));
    return found;
  }));
  out.queue = queue;
  out.file_system = file_system;
  return out;
}

Status DriveSet::label(Mounted& mounted, const std::string& path) {
  if (!mounted.other_file.empty()) {
    return refusal(fmt::format(
        "{} is not empty: it has \"{}\". Use an empty directory{}", path, mounted.other_file,
        mounted.has_bodies ? "; to adopt the files of a former data directory, copy its folder "
                             "\"large\" into one"
                           : ""));
  }
  if (mounted.has_bodies) {
    return refusal(
        fmt::format("{0} has body files, but no label: take them over with `drumlin admin drive "
                    "add --adopt {0}`",
                    path));
  }
  mounted.label = Label{runtime_.secure_u64() | 1, options_.node, options_.incarnation};
  return mounted.queue->run([text = mounted.label->encode()](BlockingDisk& disk) {
    return write_small_file(disk, kLabelFile, text);
  });
}

// The label comes last, so that a crash leaves no unchecked files in use.
Status DriveSet::take_over(Mounted& mounted, const std::string& path, const CheckFiles& check) {
  const auto unusable = check(*mounted.queue);
  if (!unusable.ok()) return unusable.status().with_context(path + " cannot be adopted");
  for (const FileId& id : *unusable) {
    const auto set_aside = [id](BlockingDisk& disk) -> Status {
      DRUMLIN_TRY(disk.rename(id.path(), id.path() + std::string(kSetAsideSuffix)));
      return disk.sync_dir(directory_of(id.shard));
    };
    DRUMLIN_TRY(mounted.queue->run(set_aside));
  }
  mounted.has_bodies = false;
  DRUMLIN_TRY(label(mounted, path));
  observer_.log.info("drives", "adopted the files of a drive",
                     {{"path", path}, {"set_aside", unusable->size()}});
  return {};
}

// Two drives that share a directory would each take its files for duplicates, or for leftovers.
// Further drives may be attached while this yields.
Status DriveSet::check_separate(const Mounted& mounted, const std::string& path) {
  if (mounted.directories.empty()) return {};
  for (std::vector<DrivePtr> checked;;) {
    const auto next = std::ranges::find_if(drives_, [&](const DrivePtr& drive) {
      return drive->usable() && !std::ranges::contains(checked, drive);
    });
    if (next == drives_.end()) return {};
    const DrivePtr drive = checked.emplace_back(*next);
    const std::shared_ptr<DriveQueue> queue = drive->queue;
    const auto theirs = queue->run([](BlockingDisk& disk) -> Result<std::vector<FileIdentity>> {
      return body_directories(disk);
    });
    if (!theirs.ok() || std::ranges::find_first_of(*theirs, mounted.directories,
                                                   &FileIdentity::is_same) == theirs->end())
      continue;
    return refusal(fmt::format(
        "{0}/{2} and {1}/{2} share a directory: stop the node, remove the link or mount between "
        "them, start it, and add the drive then",
        drive->is_system() ? runtime_.disk().root() : drive->path, path, kBodyDirectory));
  }
}

// Uses the drive that this directory is.
Status DriveSet::attach(const std::string& path, Accept accept, const CheckFiles& adopt) {
  if (!queue_at_[path].expired())
    return {Code::kUnavailable, path + " is busy, or does not respond"};
  Result<Mounted> found_there = mount(path);
  if (found_there.ok()) DRUMLIN_TRY(check_separate(*found_there, path));
  const bool has_label = found_there.ok() && found_there->label;
  for (const DrivePtr& drive : drives_) {
    if (drive->path != path) continue;
    const bool is_of_other = has_label && found_there->label->incarnation != options_.incarnation &&
                             found_there->label->id != drive->id;
    drive->other_node = is_of_other ? found_there->label->node : 0;
  }
  DRUMLIN_ASSIGN(Mounted mounted, std::move(found_there));
  if (!mounted.label && !mounted.has_bodies && accept != Accept::kEmpty) {
    return refusal(fmt::format(
        "{0} has no label: mount its drive, or run `drumlin admin drive add {0}`", path));
  }
  const auto has_id = [&](const DrivePtr& drive) { return drive->id == mounted.label->id; };
  const bool is_foreign = mounted.label ? std::ranges::none_of(drives_, has_id) &&
                                              mounted.label->incarnation != options_.incarnation
                                        : mounted.has_bodies && mounted.other_file.empty();
  if (is_foreign && adopt) {
    DRUMLIN_TRY(take_over(mounted, path, adopt));
  } else if (!mounted.label) {
    DRUMLIN_TRY(label(mounted, path));
  } else if (is_foreign) {
    return refusal(fmt::format(
        "{0} belongs to another data directory, of node {1}. If that node is gone, take its files "
        "over with `drumlin admin drive add --adopt {0}`",
        path, mounted.label->node));
  }
  const Label found = mounted.label.value();
  const auto has_failed = [&](const DrivePtr& drive) {
    return has_id(drive) && drive->state() == State::kFailed;
  };
  if (accept == Accept::kEmpty && std::ranges::any_of(drives_, has_failed))
    DRUMLIN_TRY(check_writable(*mounted.queue, path));
  const auto known = std::ranges::find_if(drives_, has_id);
  const bool added = known == drives_.end();
  if (added && accept == Accept::kListed) {
    return refusal(
        fmt::format("{0} was removed: to use it, run `drumlin admin drive add {0}`", path));
  }
  const DrivePtr drive = added ? drives_.emplace_back(std::make_shared<DriveEntry>()) : *known;
  if (drive->queue != nullptr) {
    return refusal(fmt::format(
        "{} has the same label as {}, which is in use: mount only one of them", path, drive->path));
  }
  if (drive->recorded == TableRow::State::kFailed && accept != Accept::kEmpty) return {};
  const bool moved = std::exchange(drive->path, path) != path;
  const bool had_failed = drive->recorded == TableRow::State::kFailed;
  *drive = {found.id,
            path,
            had_failed ? TableRow::State::kActive : drive->recorded,
            {},
            mounted.queue,
            mounted.file_system,
            mounted.space,
            false,
            false,
            {}};
  std::erase_if(drives_, [&](const DrivePtr& each) { return each->id == 0 && each->path == path; });
  observer_.log.info("drives", "using a drive", {{"path", path}});
  changed();
  if (opened_ && (moved || had_failed)) record();
  return {};
}

std::vector<std::shared_ptr<DriveQueue>> DriveSet::mount_failed() {
  std::vector<std::shared_ptr<DriveQueue>> out;
  for (const DrivePtr& drive : std::vector(drives_)) {
    if (drive->state() != State::kFailed || !options_.has_last_copies()) continue;
    const Mutex::Guard guard(mounting_failed_);
    if (drive->read_ticks == 0 && queue_at_[drive->path].expired()) {
      const Result<Mounted> mounted = mount(std::string(drive->path));
      if (drive->state() != State::kFailed || !std::ranges::contains(drives_, drive)) continue;
      if (mounted.ok() && mounted->label.value_or(Label()).id == drive->id)
        drive->read_queue = mounted->queue;
      drive->read_ticks = kTicksAfterARead;
    }
    if (drive->read_queue == nullptr) continue;
    drive->read_ticks = kTicksAfterARead;
    out.push_back(drive->read_queue);
  }
  return out;
}

// Takes the directory of a failed drive away from its readers, and uses what is mounted there.
Status DriveSet::attach_failed(const DrivePtr& drive, const CheckFiles& adopt) {
  const Mutex::Guard guard(mounting_failed_);
  const std::string path = drive->path;
  const bool was_read = std::exchange(drive->read_queue, nullptr) != nullptr;
  drive->read_ticks = 0;
  const Instant deadline = after(runtime_.clock(), kLastReadTime);
  while (was_read && !queue_at_[path].expired() && runtime_.clock().now() < deadline)
    runtime_.sleep_for(kLastReadPoll).ignore();
  return attach(path, Accept::kEmpty, adopt);
}

// Keeps the reason for operators.
void DriveSet::note_unusable(const std::string& path, const Status& why) {
  if (why.ok()) return;
  const auto at_path = [&](const DrivePtr& drive) { return drive->path == path; };
  const auto known = std::ranges::find_if(drives_, at_path);
  const bool configured = std::ranges::count(options_.paths, path) > 0;
  if (known == drives_.end() && !configured) return;
  const DrivePtr drive =
      known == drives_.end() ? drives_.emplace_back(std::make_shared<DriveEntry>()) : *known;
  drive->path = path;
  if (drive->state() != State::kFailed && !drive->usable()) drive->problem = why.message();
}

// A missing drive may return under any of the known paths.
void DriveSet::look_for_missing() {
  const auto is_missing = [](const DrivePtr& drive) { return drive->state() == State::kMissing; };
  if (std::ranges::none_of(drives_, is_missing)) return;
  for (const DrivePtr& drive : drives_) {
    if (drive->queue != nullptr || drive->state() == State::kFailed) continue;
    runtime_.spawn("mount drive", [this, path = drive->path] {
      note_unusable(path, attach(path, Accept::kListed));
    });
  }
}

Status DriveSet::add(const std::string& given, const CheckFiles& adopt) {
  const std::string path = without_last_slashes(given);
  if (!path.starts_with('/') ||
      path.find_first_of(std::string_view("\n\0", 2)) != std::string::npos)
    return {Code::kInvalidArgument, "a drive needs an absolute path, such as /mnt/drive1"};
  const auto in_use = std::ranges::find_if(
      drives_, [&](const DrivePtr& drive) { return drive->path == path && drive->usable(); });
  if (in_use == drives_.end()) {
    const auto failed = std::ranges::find_if(drives_, [&](const DrivePtr& drive) {
      return drive->path == path && drive->state() == State::kFailed;
    });
    const Status attached = failed == drives_.end() ? attach(path, Accept::kEmpty, adopt)
                                                    : attach_failed(DrivePtr(*failed), adopt);
    if (attached.ok()) return check_recorded();
    if (attached.is(Code::kUnavailable)) return attached;
    return refusal(attached.message() +
                   (attached.is(Code::kNotFound) ? ": create or mount it" : ""));
  }
  (*in_use)->recorded = TableRow::State::kActive;
  changed();
  record();
  return check_recorded();
}

Result<DrivePtr> DriveSet::find(std::string_view name) const {
  const std::string path = without_last_slashes(name);
  // A replaced drive and its successor have the same path: the unusable one is meant.
  DrivePtr drive;
  for (const DrivePtr& each : drives_) {
    const bool named = each->path == path || fmt::format("{:016x}", each->id) == name;
    if (named && each->id != 0 && (drive == nullptr || drive->usable())) drive = each;
  }
  if (drive == nullptr) {
    return Status(
        Code::kNotFound,
        fmt::format("this node has no drive {}: `drumlin admin drive list` shows them", name));
  }
  return drive;
}

Status DriveSet::remove(std::string_view name, bool force) {
  DRUMLIN_ASSIGN(const DrivePtr drive, find(name));
  if (drive->state() == State::kStalled && !force)
    return refusal(drive->path + " does not respond: wait, or give its files up with --force");
  if (!drive->usable() || force) {
    forget(drive);
    return check_recorded();
  }
  drive->recorded = TableRow::State::kDraining;
  changed();
  record();
  return check_recorded();
}

void DriveSet::emptied(const DrivePtr& drive) {
  if (drive->state() == State::kDraining) forget(drive);
}

// The label goes first: a directory with this node's label would be used again at the next start.
void DriveSet::forget(const DrivePtr& drive) {
  const std::shared_ptr<DriveQueue> queue = std::exchange(drive->queue, nullptr);
  drive->read_queue.reset();
  std::erase(drives_, drive);
  changed();
  if (queue != nullptr) {
    const auto unlabel = [](BlockingDisk& disk) -> Status {
      DRUMLIN_TRY(disk.remove(kLabelFile));
      const auto shards = disk.list(kBodyDirectory);
      for (const DirEntry& shard : shards.ok() ? *shards : std::vector<DirEntry>())
        disk.remove(fmt::format("{}/{}", kBodyDirectory, shard.name)).ignore();  // only if empty
      disk.remove(kBodyDirectory).ignore();
      disk.remove(kScrubOfFiles).ignore();
      return disk.sync_dir("");
    };
    queue->run(unlabel).ignore();  // the drive may be broken
  }
  runtime_.probe("drives.removed");
  observer_.log.info("drives", "a drive was removed", {{"path", drive->path}});
  record();
}

}  // namespace drumlin::drives
