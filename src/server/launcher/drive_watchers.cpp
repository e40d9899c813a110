#include "server/launcher/drive_watchers.h"

#include <utility>

#include "base/format/archive.h"
#include "host/host.h"

namespace drumlin::server {
namespace {

// A watcher that is stuck on the old drive would never see a new one at the same path. So another
// one starts whenever the mounts have changed.
constexpr Duration kWatcherTimeout = 5s;
constexpr size_t kMaxStuckWatchers = 64;

std::string mount_table() {
  const auto text = host::read_file("/proc/self/mountinfo");
  return text.ok() ? *text : "";
}

}  // namespace

DriveWatchers::DriveWatchers(const std::vector<std::string>& paths) {
  for (const std::string& path : paths)
    watchers_.push_back({path});
}

std::optional<DriveProbe> DriveWatchers::poll(size_t drive, Duration elapsed) {
  Watcher& own = watchers_.at(drive);
  own.silence += elapsed;
  std::erase_if(own.killed, [](host::Subprocess& each) { return each.poll().has_value(); });
  std::optional<DriveProbe> out;
  if (own.process) {
    while (const std::optional<std::string> message = own.process->pipe().receive()) {
      out = decode_plain<DriveProbe>(*message, "a probe").value();
      own.silence = {};
    }
    const bool is_stuck = own.silence > kWatcherTimeout && own.killed.size() < kMaxStuckWatchers &&
                          mount_table() != own.mounts;
    if (!is_stuck && !own.process->poll()) return out;
    own.process->kill();
    own.killed.push_back(*std::exchange(own.process, std::nullopt));
  }
  own.silence = {};
  own.mounts = mount_table();
  auto started = host::Subprocess::start(
      [&](const host::MessagePipe& launcher) -> int { watch_drive(own.path, launcher); });
  if (started.ok()) own.process = std::move(*started);
  return out;
}

void DriveWatchers::write_label(size_t drive, const LabelOrder& order) const {
  const Watcher& own = watchers_.at(drive);
  if (own.process) (void)own.process->pipe().send(encode_plain(order));
}

}  // namespace drumlin::server
