#include "salvage/access.h"

#include <string>
#include <string_view>
#include <vector>

#include "drives/body_file.h"
#include "drives/labels.h"
#include "salvage/quarantine.h"

namespace drumlin::salvage {
namespace {

// `depth`: how many levels of directories below this one may have files of the node.
Status check_directory(BlockingDisk& disk, const std::string& directory, int depth) {
  const Result<std::vector<DirEntry>> entries = disk.list(directory);
  if (!entries.ok()) return obstacle_in(entries.status());
  for (const DirEntry& entry : *entries) {
    const std::string path = directory + "/" + entry.name;
    if (!entry.is_directory) {
      if (!entry.readable) DRUMLIN_TRY(obstacle_in(disk.open(path, OpenMode::kRead).status()));
    } else if (depth > 0 && entry.name != "lost+found") {
      DRUMLIN_TRY(check_directory(disk, path, depth - 1));
    }
  }
  return {};
}

}  // namespace

Status obstacle_in(const Status& status) {
  if (status.is(Code::kPermissionDenied)) {
    return {status.code(), status.message() + "; run salvage as a user who may read all the data"};
  }
  if (status.is(Code::kExhausted)) {
    return {status.code(), status.message() + "; raise `ulimit -n`, and run salvage again"};
  }
  return {};
}

Status check_access(BlockingDisk& disk) {
  for (const std::string_view file : {drives::kTableFile, drives::kLabelFile})
    DRUMLIN_TRY(obstacle_in(disk.open(file, OpenMode::kRead).status()));
  for (const char* const directory : {kStoreDirectory, "wal", "segments", "bodies"})
    DRUMLIN_TRY(check_directory(disk, directory, 1));
  return check_directory(disk, std::string(drives::kBodyDirectory), 1);
}

}  // namespace drumlin::salvage
