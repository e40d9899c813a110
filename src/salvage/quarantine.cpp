#include "salvage/quarantine.h"

#include <fmt/format.h>

#include <utility>

#include "base/search.h"
#include "kv/rocksdb/rocksdb.h"
#include "runtime/read_file.h"
#include "salvage/access.h"

namespace drumlin::salvage {
namespace {

// The files of a store are moved one by one, because `kv` may be a mount point. They are collected
// in a directory with this suffix, so that a start after a crash sees that the move is incomplete.
constexpr std::string_view kIncomplete = ".new";
constexpr const char* kLossesFile = "/losses.txt";

std::string store_path(std::string_view ending) {
  return fmt::format("{}/{}{}", kStoreDirectory, kv::kDamagedStorePrefix, ending);
}

Status move_store(BlockingDisk& disk, const std::vector<std::string>& taken) {
  const std::string collected = store_path(kIncomplete);
  DRUMLIN_TRY(disk.create_dir(kStoreDirectory));
  DRUMLIN_TRY(disk.create_dir(collected));
  DRUMLIN_TRY(disk.sync_dir(kStoreDirectory));
  DRUMLIN_ASSIGN(const std::vector<DirEntry> entries, disk.list(kStoreDirectory));
  for (const DirEntry& entry : entries) {
    if (entry.is_directory) continue;
    DRUMLIN_TRY(disk.rename(fmt::format("{}/{}", kStoreDirectory, entry.name),
                            collected + "/" + entry.name));
  }
  DRUMLIN_TRY(disk.sync_dir(collected));
  DRUMLIN_TRY(disk.sync_dir(kStoreDirectory));
  std::string name;
  for (int n = 1; name.empty() || contains(taken, name); ++n)
    name = store_path(fmt::format("-{}", n));
  DRUMLIN_TRY(disk.rename(collected, name));
  return disk.sync_dir(kStoreDirectory);
}

}  // namespace

Result<std::vector<std::string>> set_aside_stores(const Result<std::vector<DirEntry>>& entries) {
  std::vector<std::string> out;
  if (entries.is(Code::kNotFound)) return out;
  DRUMLIN_TRY(entries.status());
  for (const DirEntry& entry : *entries) {
    if (entry.is_directory && entry.name.starts_with(kv::kDamagedStorePrefix))
      out.push_back(fmt::format("{}/{}", kStoreDirectory, entry.name));
  }
  return out;
}

Result<std::string> recorded_losses(BlockingDisk& disk) {
  const auto directories = set_aside_stores(disk.list(kStoreDirectory));
  std::string out;
  DRUMLIN_TRY(obstacle_in(directories.status()));
  if (!directories.ok()) return out;
  for (const std::string& directory : *directories) {
    const auto text = read_damaged_file(disk, directory + kLossesFile);
    DRUMLIN_TRY(obstacle_in(text.status()));
    if (text.ok()) out += *text;
  }
  return out;
}

Result<std::shared_ptr<Quarantine>> Quarantine::open(BlockingDisk& disk, bool set_aside,
                                                     std::shared_ptr<const bodies::Values> values) {
  DRUMLIN_ASSIGN(std::vector<std::string> directories,
                 set_aside_stores(disk.list(kStoreDirectory)));
  if (set_aside || contains(directories, store_path(kIncomplete))) {
    DRUMLIN_TRY(move_store(disk, directories));
    DRUMLIN_ASSIGN(directories, set_aside_stores(disk.list(kStoreDirectory)));
  }
  std::shared_ptr<Quarantine> out(new Quarantine(disk));
  if (directories.empty()) return out;
  for (const std::string& directory : directories) {
    const auto marker = disk.open(directory + kLossesFile, OpenMode::kRead);
    if (!marker.is(Code::kNotFound)) DRUMLIN_TRY(marker.status());
    if (marker.ok()) out->losses_file_.set(directory + kLossesFile);
  }
  DRUMLIN_ASSIGN(auto stores, OldStores::open(disk, directories, std::move(values)));
  out->stores_.set(std::move(stores));
  return out;
}

Status Quarantine::add_losses(std::string_view text) {
  std::string path = losses_file();
  if (path.empty()) {
    DRUMLIN_ASSIGN(const std::vector<std::string> directories,
                   set_aside_stores(disk_.list(kStoreDirectory)));
    DRUMLIN_CHECK(!directories.empty());
    path = directories.front() + kLossesFile;
  }
  DRUMLIN_ASSIGN(const auto file, disk_.open(path, OpenMode::kCreate));
  DRUMLIN_ASSIGN(const uint64_t size, file->size());
  DRUMLIN_TRY(file->write_at(size, text));
  DRUMLIN_TRY(file->sync());
  losses_file_.set(path);
  return disk_.sync_dir(path.substr(0, path.rfind('/')));
}

Status Quarantine::discard() {
  stores_.set(nullptr);
  DRUMLIN_ASSIGN(const std::vector<std::string> directories,
                 set_aside_stores(disk_.list(kStoreDirectory)));
  for (const std::string& directory : directories) {
    DRUMLIN_ASSIGN(const std::vector<DirEntry> files, disk_.list(directory));
    for (const DirEntry& file : files)
      DRUMLIN_TRY(disk_.remove(directory + "/" + file.name));
    DRUMLIN_TRY(disk_.remove(directory));
  }
  losses_file_.set({});
  return directories.empty() ? Status() : disk_.sync_dir(kStoreDirectory);
}

}  // namespace drumlin::salvage
