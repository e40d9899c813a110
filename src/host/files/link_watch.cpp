#include "host/files/link_watch.h"

#include <unistd.h>

#include <chrono>
#include <csignal>
#include <utility>

#include "host/operator.h"

namespace drumlin::host {
namespace {

constexpr std::chrono::seconds kLinkCheckInterval{1};

std::vector<std::string> link_targets(std::vector<std::string> paths) {
  for (std::string& path : paths)
    path = absolute_path(path);
  return paths;
}

}  // namespace

LinkWatch::LinkWatch(std::vector<std::string> paths) {
  auto known = link_targets(paths);
  thread_ = std::thread(
      [paths = std::move(paths), known = std::move(known), stop = stop_.get_future()]() mutable {
        while (stop.wait_for(kLinkCheckInterval) == std::future_status::timeout) {
          auto now = link_targets(paths);
          if (now != known) ::kill(::getpid(), SIGHUP);
          known = std::move(now);
        }
      });
}

LinkWatch::~LinkWatch() {
  stop_.set_value();
  thread_.join();
}

}  // namespace drumlin::host
