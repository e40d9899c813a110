// LocalNode: what every part of a running node may use. A part that needs others names them in a
// struct that derives from this one. All references must outlive the part, and all calls run on the
// first reactor.
#pragma once

#include "node/config/config.h"
#include "observe/observer.h"
#include "rpc/identity.h"
#include "rpc/nodes.h"
#include "runtime/runtime.h"

namespace drumlin::membership {

using node::Config;
using node::Member;

struct LocalNode {
  Runtime& runtime;
  observe::Observer observer;
  const Config& given;   // by the operator
  const Config& config;  // completed by the disk or a join. Its members change at any wait.
  const rpc::Identity& identity;  // changes with the first registry, as `config` does
  rpc::Nodes& nodes;
  Cancellation& failed;  // cancelled when the node stops, for any reason
};

}  // namespace drumlin::membership
