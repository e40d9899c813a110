// Machine: what a node knows of the server that runs one node on each of several drives
// (docs/decisions/0119-a-node-on-each-drive.md). Its launcher, in src/server/launcher, is another
// process. No call blocks or yields, and only the first reactor may make them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/strong_id.h"

namespace drumlin::node {

struct MachineDrive {
  std::string path;          // empty: the server was started without it
  NodeId node = {};          // that it has, or would get. 0: not known
  std::string problem = {};  // as "the drive /d3 is empty". Empty: its node runs, or starts
  std::string remedy = {};
  bool may_be_formatted = false;  // it is empty, and seems to be mounted
  uint64_t file_system = 0;

  bool operator==(const MachineDrive&) const = default;
  void fields(auto& a) { a(path, node, problem, remedy, may_be_formatted, file_system); }
};
using MachineDrives = std::vector<MachineDrive>;

// How well a node can serve clients. The machine's ports go to those that can do it best.
enum class Fitness : uint8_t { kNotServing, kDiskHangs, kNotReady, kReady };

struct MachineView {
  MachineDrives drives;
  bool serves_s3 = false;  // whether this node is to listen on the machine's port
  bool serves_api = false;

  bool operator==(const MachineView&) const = default;
  void fields(auto& a) { a(drives, serves_s3, serves_api); }
};

class Machine {
 public:
  virtual ~Machine() = default;
  // The launcher's latest. Valid until the next call.
  virtual const MachineView& view() = 0;
  // A node that serves must repeat this at least every second, or it counts as stuck.
  virtual void report(Fitness fitness, bool listens_on_api) = 0;
  // Lets that node start on its empty drive. REQUIRES: the cluster has retired its former disk.
  virtual void format_drive(NodeId node) = 0;
};

// None if `machine` is null.
MachineDrives drives_of(Machine* machine);
// Null: it has none.
const MachineDrive* drive_of(const MachineDrives& drives, NodeId node);
// Adds the path to each node that the text names: "node 3 (/d3)", "nodes 1 (/d1), 2 (/d2)".
std::string with_drive_paths(std::string_view text, const MachineDrives& drives);

}  // namespace drumlin::node
