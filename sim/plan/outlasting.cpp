#include "sim/plan/outlasting.h"

#include <algorithm>
#include <map>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

std::vector<Duration> due_times_of_ops(const Plan& plan) {
  std::map<uint32_t, Duration> last;
  std::vector<Duration> out;
  out.reserve(plan.ops.size());
  for (const Op& op : plan.ops)
    out.push_back(last[op.client] += std::chrono::milliseconds(op.think_ms));
  return out;
}

// From the fault's time to the end of the last delay that it causes.
int64_t delay_ms_of(const Fault& fault) {
  using enum FaultKind;
  if (fault.kind == kPause || fault.kind == kStall || fault.kind == kStoreStall) return fault.b;
  return fault.kind == kHoldMessages || fault.kind == kSlowLink ? fault.d : 0;
}

}  // namespace

Duration time_until_delays_end(const Plan& plan, Duration elapsed) {
  Duration end = elapsed;
  for (const Fault& fault : plan.faults) {
    const Duration at = std::chrono::milliseconds(fault.at_ms);
    if (at <= elapsed) end = std::max(end, at + std::chrono::milliseconds(delay_ms_of(fault)));
  }
  const std::vector<Duration> due = due_times_of_ops(plan);
  for (size_t i = 0; i < due.size(); ++i) {
    const bool is_awaited = due[i] - std::chrono::milliseconds(plan.ops[i].think_ms) <= elapsed;
    if (is_awaited) end = std::max(end, due[i]);
  }
  return end - elapsed;
}

std::vector<std::string> lines_left_out(const Plan& plan, Duration elapsed) {
  const auto faults = std::ranges::count_if(plan.faults, [&](const Fault& fault) {
    return std::chrono::milliseconds(fault.at_ms) > elapsed;
  });
  const auto ops =
      std::ranges::count_if(due_times_of_ops(plan), [&](Duration due) { return due > elapsed; });
  std::vector<std::string> out;
  if (faults > 0)
    out.push_back(with_noun(static_cast<uint64_t>(faults), "fault") +
                  " due after the last operation");
  if (ops > 0)
    out.push_back(with_noun(static_cast<uint64_t>(ops), "operation") + " due after duration_ms");
  return out;
}

}  // namespace drumlin::sim
