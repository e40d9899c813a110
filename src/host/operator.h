// Host functions that the daemon needs at startup: names, small files, the terminal. All block, so
// call them before run(). Errors name the path.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "observe/log.h"

namespace drumlin::host {

// The name of this machine, as `hostname` prints it.
std::string host_name();

bool stderr_is_terminal();

// The absolute path with symbolic links resolved; `path` unchanged if it does not exist.
std::string absolute_path(const std::string& path);

bool is_directory(const std::string& path);
bool is_file(const std::string& path);

// The names in a directory, sorted, without . and ..; none if there is no such directory.
Result<std::vector<std::string>> list_directory(const std::string& path);

// Writes a file with mode 0600, atomically and durably, and creates its directory if needed. If the
// file exists, kReplace replaces it; kKeep keeps it and returns kAlreadyExists.
enum class Existing { kReplace, kKeep };
Status write_private_file(const std::string& path, std::string_view text, Existing existing);

// The log of a running node, which never blocks it (log_writer.h).
struct NodeLog {
  observe::LogSink sink;
  std::function<uint64_t()> dropped_lines;
};
// Appends to a file (0600); lines of level warn and error also go to standard error. Without a path
// all go only there.
Result<NodeLog> open_node_log(const std::string& path);

}  // namespace drumlin::host
