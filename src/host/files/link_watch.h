// Notices when symbolic links lead to other files. Kubernetes renews the files of a mounted secret
// in this way, and sends no signal.
#pragma once

#include <future>
#include <string>
#include <thread>
#include <vector>

namespace drumlin::host {

// Sends this process SIGHUP within about a second after one of `paths` resolves to another name. A
// file that is overwritten, or replaced under its own name, is no such change. Create it only while
// SIGHUP is handled (Host::run). Construction and destruction block for a few system calls.
class LinkWatch {
 public:
  explicit LinkWatch(std::vector<std::string> paths);
  ~LinkWatch();
  LinkWatch(const LinkWatch&) = delete;
  LinkWatch& operator=(const LinkWatch&) = delete;

 private:
  std::promise<void> stop_;
  std::thread thread_;  // not a fiber, because a node that stops waits for all of those
};

}  // namespace drumlin::host
