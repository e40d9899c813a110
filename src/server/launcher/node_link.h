// The messages between a node and its launcher. The launcher sends only node::MachineView.
#pragma once

#include <string>

#include "host/processes/subprocess.h"
#include "node/machine.h"

namespace drumlin::server {

struct NodeMessage {
  enum class Kind : uint8_t { kReport, kFormat, kFailure };
  friend constexpr bool is_valid(Kind kind) { return kind <= Kind::kFailure; }
  Kind kind = Kind::kReport;
  uint8_t fitness = 0;  // a node::Fitness; of kReport, as the next
  bool listens_on_api = false;
  NodeId node = {};      // of kFormat
  std::string why = {};  // of kFailure
  void fields(auto& a) { a(kind, fitness, listens_on_api, node, why); }
};

// The node's end.
class NodeLink final : public node::Machine {
 public:
  // `launcher` must outlive it.
  explicit NodeLink(const host::MessagePipe& launcher) : launcher_(launcher) {}

  const node::MachineView& view() override;
  void report(node::Fitness fitness, bool listens_on_api) override;
  void format_drive(NodeId node) override;
  // Says why this node ends. Returns its exit code.
  int fail(const Status& why);

 private:
  void send(const NodeMessage& message) const;

  const host::MessagePipe& launcher_;
  node::MachineView view_;
};

}  // namespace drumlin::server
