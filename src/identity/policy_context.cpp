#include "identity/policy_context.h"

#include <string>

namespace drumlin::identity {

std::shared_ptr<const auth::PolicyContext> policy_context(const http::Exchange& exchange,
                                                          const auth::Principal& who,
                                                          const PortFacts& port, WallTime now) {
  auto out = std::make_shared<auth::PolicyContext>(auth::policy_caller(who, port.root_access_key));
  out->add(auth::PolicyKey::kSourceIp, exchange.client_address());
  out->add(auth::PolicyKey::kSecureTransport,
           exchange.forwarded().tls.value_or(port.tls) ? "true" : "false");
  out->add_endpoint(port.region, exchange.tls_version());
  if (const auto agent = exchange.head().headers.find("User-Agent"))
    out->add(auth::PolicyKey::kUserAgent, std::string(*agent));
  out->add_time(now);
  if (who.token_issued) out->add_session(*who.token_issued);
  return out;
}

}  // namespace drumlin::identity
