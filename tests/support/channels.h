// Channels between nodes of a test, without a network.
#pragma once

#include "rpc/nodes.h"

namespace drumlin::test {

// Passes each request, encoded, to the functions that `far` has registered.
struct DirectChannel final : rpc::Channel {
  DirectChannel(NodeId sender, rpc::Nodes& receiver) : from(sender), far(receiver) {}

  bool connected(rpc::Lane /*lane*/) const override { return up; }
  Result<Blob> call(rpc::Kind kind, Rope payload, Instant /*deadline*/) override {
    if (!up) return Status(Code::kUnavailable, "the channel is down");
    DRUMLIN_ASSIGN(const Rope answer, far.on_request(from, kind.number, payload.joined()));
    return Blob(answer.joined());
  }

  NodeId from;
  rpc::Nodes& far;
  bool up = true;
};

}  // namespace drumlin::test
