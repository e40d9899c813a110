#include "sim/cluster/node_hooks.h"

#include <utility>

namespace drumlin::sim {
namespace {

constexpr std::string_view kTextDirectory = "/text/";

}  // namespace

std::string file_with(std::string_view text) {
  return std::string(kTextDirectory).append(text);
}

void add_daemon_hooks(Runtime& runtime, const node::Config& config, node::Hooks& hooks) {
  hooks.read_file = [](const std::string& path) -> Result<std::string> {
    if (!path.starts_with(kTextDirectory)) return Status(Code::kNotFound, "no such file: " + path);
    return path.substr(kTextDirectory.size());
  };
  if (config.audit_webhook.empty()) return;
  if (!hooks.log) hooks.log = [](observe::Level /*level*/, std::string_view /*line*/) {};
  hooks.prepare = [tried = false](observe::Log& /*log*/) mutable {
    return std::exchange(tried, true) ? Status()
                                      : Status(Code::kUnavailable, std::string(kSetupError));
  };
  hooks.ready = [&runtime] { runtime.probe("sim.said_ready"); };
}

}  // namespace drumlin::sim
