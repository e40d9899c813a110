// Dialer: connects to servers outside the cluster. Webhooks and all remotes use it, so one check of
// addresses (targets.h) holds for all of them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/runtime.h"
#include "tls/context.h"

namespace drumlin::notify {

struct DialSettings {
  std::vector<std::string> private_networks;  // see may_connect()
  // The issuers of servers' certificates. Called for each connection with TLS; may yield.
  std::function<Result<std::shared_ptr<const tls::Context>>()> issuers;
};

class Dialer {
 public:
  enum class NamedBy : uint8_t {
    kOperator,  // a numeric address needs no check
    kServer,
    kSetting,  // of this node, such as its proxy: any address is allowed
  };

  Dialer(Runtime& runtime, DialSettings settings);

  // Both yield.
  Result<std::unique_ptr<Stream>> connect(const Endpoint& to, bool with_tls, Instant deadline,
                                          NamedBy named_by = NamedBy::kOperator);
  Result<std::unique_ptr<Stream>> start_tls(std::unique_ptr<Stream> stream, const std::string& host,
                                            Instant deadline);

  // Closes all streams, and refuses new ones.
  void stop();
  Cancellation& stopping() { return stopping_; }

 private:
  Runtime& runtime_;
  const DialSettings settings_;
  // Shared, because a crash in the simulator may destroy a stream after the dialer.
  const std::shared_ptr<std::vector<Stream*>> open_ = std::make_shared<std::vector<Stream*>>();
  Cancellation stopping_;
};

}  // namespace drumlin::notify
