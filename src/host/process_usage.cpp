#include "host/process_usage.h"

#include <unistd.h>

#include <ctime>

#include "base/check.h"
#include "base/text/text.h"
#include "host/cgroups.h"
#include "host/host.h"

namespace drumlin::host {
namespace {

// The second number of statm: see proc(5).
std::optional<uint64_t> resident_bytes() {
  const auto statm = read_file("/proc/self/statm");
  if (!statm.ok()) return std::nullopt;
  std::string_view numbers = *statm;
  take_until(numbers, ' ');
  const auto pages = parse_unsigned(take_until(numbers, ' '));
  if (!pages) return std::nullopt;
  return *pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

ProcessUsage process_usage() {
  timespec cpu{};
  DRUMLIN_CHECK_EQ(::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu), 0);
  return {std::chrono::seconds(cpu.tv_sec) + std::chrono::nanoseconds(cpu.tv_nsec), usable_cores(),
          resident_bytes(), usable_memory()};
}

}  // namespace drumlin::host
