#include "host/cgroups.h"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <vector>

#include "host/host.h"

namespace drumlin::host {
namespace {

std::string read_or_empty(const std::string& file) {
  auto text = read_file(file);
  return text.ok() ? std::move(*text) : std::string();
}

// The directories of the process's group and of those above it. A line of /proc/self/cgroup is
// "NUMBER:CONTROLLER:PATH", and version 2 has no controller. In a container the mount may begin at
// the group itself, so that only the last directory exists.
std::vector<std::string> directories(const std::string& root, const std::string& controller) {
  std::istringstream lines(read_or_empty(root + "/proc/self/cgroup"));
  const std::string mount = root + "/sys/fs/cgroup/" + controller;
  const std::string field = ":" + controller + ":";
  std::vector<std::string> out;
  for (std::string line; std::getline(lines, line);) {
    const size_t at = line.find(field);
    if (at == std::string::npos || at != line.find(':')) continue;
    for (std::string path = line.substr(at + field.size());; path.resize(path.rfind('/'))) {
      out.push_back(mount + path);
      if (!path.starts_with('/')) break;
    }
  }
  return out;
}

void tighten(std::optional<uint64_t>& limit, uint64_t to) {
  limit = std::min(limit.value_or(to), to);
}

}  // namespace

std::optional<uint64_t> memory_limit(const std::string& root) {
  constexpr uint64_t kNone = uint64_t{1} << 62;  // version 1 says "no limit" by a larger number
  std::optional<uint64_t> out;
  for (const auto& [controller, file] :
       {std::pair("", "/memory.max"), std::pair("memory", "/memory.limit_in_bytes")}) {
    for (const std::string& directory : directories(root, controller)) {
      std::istringstream text(read_or_empty(directory + file));  // a number, or "max"
      if (uint64_t bytes = 0; text >> bytes && bytes < kNone) tighten(out, bytes);
    }
  }
  return out;
}

std::optional<uint64_t> usable_memory(const std::string& root) {
  std::optional<uint64_t> out = memory_limit(root);
  std::istringstream text(read_or_empty(root + "/proc/meminfo"));  // begins "MemTotal: NUMBER kB"
  std::string name;
  if (uint64_t kib = 0; text >> name >> kib && name == "MemTotal:") tighten(out, kib << 10);
  return out;
}

std::optional<uint64_t> cpu_limit(const std::string& root) {
  std::optional<uint64_t> out;
  for (const std::string& directory : directories(root, "")) {
    // "QUOTA PERIOD", or "max PERIOD"
    std::istringstream text(read_or_empty(directory + "/cpu.max"));
    uint64_t quota = 0;
    uint64_t period = 0;
    if (text >> quota >> period && period > 0) tighten(out, quota / period);
  }
  return out;
}

}  // namespace drumlin::host
