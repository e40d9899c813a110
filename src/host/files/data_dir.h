// The data directory: made, checked and locked for this process.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "host/fd.h"

namespace drumlin::host {

// In the data directory, never removed; whoever holds its flock owns the directory.
inline constexpr std::string_view kLockName = "LOCK";

struct DataDir {
  Fd root;
  Fd lock;
  std::string path;  // absolute
};

// kFailedPrecondition if another process (or Host) has it, otherwise what the operating system
// says; messages name the path as it was given.
Result<DataDir> open_data_dir(const std::string& path);

// Writes `note` into the lock file, and marks it as current for as long as `dir` is open. If that
// fails, as on a full disk, the directory has no note.
void leave_note(const DataDir& dir, std::string_view note);

struct OwnerNote {
  bool may_be_owned = false;  // false: certainly no process that leaves notes has the directory
  std::string text = {};      // empty: not known, as with earlier releases or without permission
};
// Takes no lock, so it cannot make the start of a node fail.
OwnerNote note_of_owner(const std::string& path);

// mkdir -p (0700), durably: a node that has promised something must not lose the directory it is in.
Status make_directories(const std::string& path);
// Makes a name that was made or changed in the directory of `path` durable.
Status sync_parent(const std::string& path);

}  // namespace drumlin::host
