// TlsIdentity: loads the certificate and key of S3 and API, and provides them to connections.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/concurrency/guarded.h"
#include "node/config/config.h"
#include "observe/observer.h"
#include "runtime/runtime.h"
#include "tls/context.h"

namespace drumlin::node {

class TlsIdentity {
 public:
  using ReadFile = std::function<Result<std::string>(const std::string& path)>;

  // All arguments must outlive it.
  TlsIdentity(Runtime& runtime, observe::Observer observer, const Config& config,
              ReadFile read_file);
  TlsIdentity(const TlsIdentity&) = delete;
  TlsIdentity& operator=(const TlsIdentity&) = delete;

  // Reads both files. On an error the old ones stay in use. An expired or not yet valid certificate
  // is accepted, with a warning in the log. Yields.
  Status load();
  // Calls load() in a fiber of its own, and logs the result. A request during a load causes another
  // one after it. Does not yield.
  void reload();
  // When the certificate in use expires. Call after load().
  WallTime not_after() const { return context_->certificate().not_after; }

  // Adds TLS to a listener of any reactor, which has `runtime` and `observer`. Call after load().
  // The listener must not outlive this object.
  std::unique_ptr<Listener> wrap(Runtime& runtime, observe::Observer observer,
                                 std::unique_ptr<Listener> below) const;

 private:
  struct Files {
    tls::Pem certificate;
    tls::Pem key;
  };

  Runtime& runtime_;
  observe::Observer observer_;
  const Config& config_;
  const ReadFile read_file_;
  observe::Gauge& not_after_gauge_;
  std::shared_ptr<const tls::Context> context_;  // for the first reactor
  Guarded<std::shared_ptr<const Files>> files_;  // of which context_ was made
  bool reloading_ = false;
  bool again_ = false;
};

}  // namespace drumlin::node
