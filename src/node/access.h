// Builds, from the configuration, what both ports use to identify and to record their callers.
#pragma once

#include <memory>

#include "node/node.h"
#include "store/users.h"

namespace drumlin::audit {
class Log;
}
namespace drumlin::oidc {
class Client;
}

namespace drumlin::node {

store::UserSettings user_settings(const Config& config);

// Both REQUIRE a valid configuration.
std::unique_ptr<oidc::Client> make_oidc_client(const LocalNode& self, const Hooks& hooks);
// Null if none is configured. Not started yet. Fails if the webhook's certificates cannot be read.
// Yields.
Result<std::unique_ptr<audit::Log>> make_audit_log(const LocalNode& self, const Hooks& hooks);

}  // namespace drumlin::node
