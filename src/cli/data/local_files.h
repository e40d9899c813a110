// The user's files and pipes for the room `transfer`.
#pragma once

#include <memory>
#include <string>

#include "host/files/user_file.h"
#include "runtime/runtime.h"
#include "transfer/local_file.h"

namespace drumlin::cli {

using FileMode = host::UserFile::Mode;

// Paths, modes and errors as for host::UserFile. A terminal is kInvalidArgument unless it is
// allowed. Opening blocks; the calls of the file only yield.
Result<std::unique_ptr<transfer::LocalFile>> open_local_file(Runtime& runtime,
                                                             const std::string& path, FileMode mode,
                                                             bool allow_terminal = false);

}  // namespace drumlin::cli
