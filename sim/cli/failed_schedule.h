// A drawn schedule that fails is in the run's report, but not in its plan. Shrinking and explaining
// need it as a plan of its own.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/plan/plan.h"

namespace drumlin::sim {

inline Plan plan_of_schedule(uint64_t seed, std::string rig, std::vector<std::string> schedule) {
  Plan plan;
  plan.seed = seed;
  plan.rig = std::move(rig);
  plan.schedule = std::move(schedule);
  return plan;
}

// From a report as JSON. Nothing: no schedule has failed.
inline std::optional<Plan> failed_schedule(const boost::json::object& report, uint64_t seed) {
  const boost::json::value* const schedule = report.if_contains("schedule");
  if (schedule == nullptr) return std::nullopt;
  Plan plan = plan_of_schedule(seed, std::string(report.at("rig").as_string()), {});
  for (const boost::json::value& command : schedule->as_array())
    plan.schedule.emplace_back(command.as_string());
  return plan;
}

}  // namespace drumlin::sim
