// ConfiguredFiles: the keys and certificates that the settings of a node name.
#pragma once

#include <memory>

#include "encryption/api/ring.h"
#include "encryption/transit/client.h"
#include "node/node.h"
#include "node/tls_identity.h"
#include "remote/settings.h"
#include "site/site.h"
#include "tracing/tracer.h"

namespace drumlin::node {

struct ConfiguredFiles {
  encryption::Ring ring;
  std::unique_ptr<transit::Client> key_server;  // null: none is configured
  std::unique_ptr<TlsIdentity> tls;             // null: plain HTTP
  remote::Settings remotes;
  tracing::Settings tracing;
};

// Both yield, and use neither the data directory nor the network. Errors name the setting.
Result<ConfiguredFiles> read_configured_files(const LocalNode& self, const Hooks& hooks);
Result<std::shared_ptr<const tls::Context>> read_webhook_issuers(const LocalNode& self,
                                                                 const Hooks& hooks);

// Both references must outlive the result, which reads the issuers only when a link needs them.
site::Settings site_settings(const LocalNode& self, const Hooks& hooks,
                             const ConfiguredFiles& files);

}  // namespace drumlin::node
