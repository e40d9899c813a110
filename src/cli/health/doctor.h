// The `drumlin admin` commands that show conditions (node/health/condition.h), and `can-stop`.
#pragma once

#include <cstdint>
#include <string>

#include "cli/settings.h"
#include "node/health/condition.h"

namespace drumlin::cli {

std::string conditions_text(const node::health::Conditions& conditions, bool name_nodes);
// The last lines of `drumlin admin status`.
std::string health_in_status(const schema::NodeStatus& status);

// 0 if the cluster is healthy, else 1. `bundle`: the file to write; empty: none.
int run_admin_doctor(const Settings& settings, const std::string& bundle, bool json);

struct CanStopFlags {
  uint64_t node = 0;  // 0: the node that is asked
  bool wait = false;
  uint32_t delay_s = 0;
};
// 0 if the node can stop, else 1.
int run_admin_can_stop(const Settings& settings, const CanStopFlags& flags, bool json);

}  // namespace drumlin::cli
