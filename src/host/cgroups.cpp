#include "host/cgroups.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <vector>

#include "base/text/text.h"
#include "host/host.h"

namespace drumlin::host {
namespace {

std::string read_or_empty(const std::string& file) {
  auto text = read_file(file);
  return text.ok() ? std::move(*text) : std::string();
}

// The directories of the process's group and of those above it. A line of /proc/self/cgroup is
// "NUMBER:CONTROLLERS:PATH". Version 2 has no controllers there. Version 1 may mount several
// together, as "cpu,cpuacct", with a link for each. In a container the mount may begin at the group
// itself, so that only the last directory exists.
std::vector<std::string> directories(const std::string& root, const std::string& controller) {
  std::istringstream lines(read_or_empty(root + "/proc/self/cgroup"));
  std::vector<std::string> out;
  for (std::string line; std::getline(lines, line);) {
    const size_t first = line.find(':');
    const size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    if (std::ranges::count(split(controllers, ','), controller) == 0) continue;
    for (std::string path = line.substr(second + 1);; path.resize(path.rfind('/'))) {
      for (const std::string& mount : std::set{controller, controllers})
        out.push_back(root + "/sys/fs/cgroup/" + mount + path);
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
       {std::pair("", "/memory.max"), std::pair("", "/memory.high"),
        std::pair("memory", "/memory.limit_in_bytes")}) {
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
  // "QUOTA PERIOD". Without a limit the quota is "max" in version 2, and -1 in version 1.
  const auto obey = [&out](const std::string& numbers) {
    std::istringstream text(numbers);
    int64_t quota = 0;
    int64_t period = 0;
    if (text >> quota >> period && quota > 0 && period > 0)
      tighten(out, static_cast<uint64_t>(quota / period));
  };
  for (const std::string& directory : directories(root, ""))
    obey(read_or_empty(directory + "/cpu.max"));
  for (const std::string& directory : directories(root, "cpu")) {
    obey(read_or_empty(directory + "/cpu.cfs_quota_us") + " " +
         read_or_empty(directory + "/cpu.cfs_period_us"));
  }
  return out;
}

}  // namespace drumlin::host
