// JoinStatus: answers on the API port while the node asks a cluster to admit it.
//
// The node may not know root's keys yet, so every caller gets what /health/ready tells anybody:
// 503 with the reason. Only /health/live succeeds.
#pragma once

#include <memory>
#include <string>

#include "http/server.h"
#include "node/node.h"
#include "node/tls_identity.h"

namespace drumlin::node {

class JoinStatus {
 public:
  // Begins to answer. `tls` may be null.
  JoinStatus(const LocalNode& self, std::unique_ptr<Listener> api, const TlsIdentity* tls);

  void attempt_failed(const Status& why) { reason_ = why.message(); }
  // Call before the destructor. Yields.
  void stop();

 private:
  void answer(http::Exchange& exchange) const;

  Runtime& runtime_;
  std::string reason_;
  http::Server server_;
};

}  // namespace drumlin::node
