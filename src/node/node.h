// Node: builds a running node from a configuration and a runtime. The same code runs in the daemon
// (server/ joins it with host/) and in the simulator (sim/ joins it with itself).
//
// Start: superblock -> hard state -> kv -> log (streamed) -> replicas -> peers -> listeners.
// Stop: listeners -> requests in progress -> replicas -> kv flush -> clean mark in the superblock.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/status.h"
#include "membership/local_node.h"
#include "node/config/config.h"
#include "node/machine.h"
#include "observe/observer.h"
#include "replica/observer.h"
#include "router/observer.h"
#include "runtime/process_usage.h"
#include "runtime/runtime.h"

namespace drumlin::kv {
class Kv;
struct RocksOptions;
}  // namespace drumlin::kv

namespace drumlin::node {

using membership::LocalNode;

struct Hooks {
  observe::LogSink log;
  std::string version;  // version of the program, for log and status
  // Reads a file of this machine, for tls.certificate and tls.key. May block, as it is called in an
  // offload job. Errors name the file. Needed only with TLS.
  std::function<Result<std::string>(const std::string& path)> read_file;
  // Opens a file of this machine, for audit.file. May block. Needed only for an absolute path.
  std::function<Result<std::unique_ptr<BlockingFile>>(const std::string& path, OpenMode)> open_file;
  // May block, and be empty.
  std::function<ProcessUsage()> process_usage;
  // How many lines `log` has dropped since the start. May be empty.
  std::function<uint64_t()> dropped_log_lines;
  // Called once the node can serve, and then every second until it succeeds. Until then the node
  // does not report ready. Yields. May be empty.
  std::function<Status(observe::Log& log)> prepare;
  // Called once, in a fiber of its own, when /health/ready first reports the node as ready. May be
  // empty.
  std::function<void()> ready;
  // Called at each start once the disk has the node's identity, with the configuration in effect: a
  // node that has joined gets id, secret and keys from its cluster. May yield, and be empty.
  std::function<Status(const Config&)> identified;
  Machine* machine = nullptr;                    // if Config::is_drive_of_machine()
  observe::TraceSink* trace = nullptr;           // simulation only
  replica::ReplicaObserver* replicas = nullptr;  // simulation only
  router::RouterObserver* router = nullptr;      // simulation only
  // Replaces kv::open_rocksdb, with the same contract: the simulator runs the engine on a simulated
  // disk.
  std::function<Result<std::unique_ptr<kv::Kv>>(const kv::RocksOptions&)> open_rocksdb;
};

class Node {
 public:
  // `config` must have been validated.
  Node(Runtime& runtime, Config config, Hooks hooks);
  ~Node();

  // Starts, serves until `stop` is cancelled, and stops in order. Runs on the domain's first fiber.
  // Returns why it could not start, or OK after a stop. If an invariant is broken or a sync fails
  // meanwhile, the node halts, and this does not return.
  Status run(Cancellation& stop);

  // Instead of run(): reads the certificates and keys that the settings name, and returns what a
  // start would say about them. Uses neither disk nor network. Yields.
  Status check_files();

  // Reads certificate and key again, in a fiber of its own, for new connections. If they are
  // invalid, the old ones stay in use, and the log says why. Call only during run(); does not
  // yield.
  void reload();

  // For checkers and tests.
  struct Parts;
  Parts& parts() { return *parts_; }

 private:
  std::unique_ptr<Parts> parts_;
};

}  // namespace drumlin::node
