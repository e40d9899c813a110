#include "server/launcher/node_link.h"

#include <utility>

#include "base/format/archive.h"

namespace drumlin::server {

const node::MachineView& NodeLink::view() {
  while (const std::optional<std::string> message = launcher_.receive())
    view_ = decode_plain<node::MachineView>(*message, "the launcher's view").value();
  return view_;
}

void NodeLink::report(node::Fitness fitness, bool listens_on_api) {
  send({NodeMessage::Kind::kReport, std::to_underlying(fitness), listens_on_api});
}

void NodeLink::format_drive(NodeId node) {
  send({.kind = NodeMessage::Kind::kFormat, .node = node});
}

int NodeLink::fail(const Status& why) {
  send({.kind = NodeMessage::Kind::kFailure, .why = why.message()});
  return 1;
}

// Only a launcher that is paused leaves no room. Reports are repeated, and `admin replace` notices
// that its drive stays empty.
void NodeLink::send(const NodeMessage& message) const {
  (void)launcher_.send(encode_plain(message));
}

}  // namespace drumlin::server
