// What the daemon gives a node beside its settings: files, a declared set-up, a recent log. Only
// the drills of sim/workload/drills use these.
#pragma once

#include <string>
#include <string_view>

#include "node/node.h"

namespace drumlin::sim {

inline constexpr std::string_view kAuditFile = "audit.log";
// The error of the first attempt to apply a declared set-up. The second attempt succeeds.
inline constexpr std::string_view kSetupError = "the first attempt fails";

// The path of a file with this text. Simulated machines have no other files for settings.
std::string file_with(std::string_view text);

// Lets the node read such files. A node with an audit webhook also gets a declared set-up, keeps
// its recent log, and reaches the probe "sim.said_ready" when it announces that it is ready.
void add_daemon_hooks(Runtime& runtime, const node::Config& config, node::Hooks& hooks);

}  // namespace drumlin::sim
