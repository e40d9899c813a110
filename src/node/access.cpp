#include "node/access.h"

#include "audit/log.h"
#include "node/parts.h"
#include "notify/sender.h"
#include "oidc/client.h"
#include "oidc/provider.h"

namespace drumlin::node {

std::unique_ptr<oidc::Client> make_oidc_client(Node::Parts& parts) {
  const Config& config = parts.config;
  return std::make_unique<oidc::Client>(
      parts.runtime, parts.observer,
      oidc::parse_providers(config.oidc_providers, config.oidc_rules).value(), config.oidc_ca_file,
      parts.hooks.read_file);
}

Result<std::unique_ptr<audit::Log>> make_audit_log(Node::Parts& parts) {
  const Config& config = parts.config;
  if (config.audit_file.empty() && config.audit_webhook.empty())
    return std::unique_ptr<audit::Log>();
  std::unique_ptr<notify::Sender> webhook;
  if (!config.audit_webhook.empty()) {
    const notify::Target target = notify::parse_target("audit " + config.audit_webhook).value();
    std::shared_ptr<const tls::Context> issuers;
    if (target.https) {
      DRUMLIN_ASSIGN(issuers, parts.read_webhook_issuers());
    }
    // Only the operator sends to this address, so it may be a private one.
    webhook =
        std::make_unique<notify::Sender>(parts.runtime, parts.metrics, target, std::move(issuers),
                                         std::vector<std::string>{"0.0.0.0/0", "::/0"});
  }
  audit::Log::Options options{config.id.value(), {}, config.audit_reads, config.audit_required};
  if (config.audit_file.starts_with('/')) {
    options.open = std::bind_front(parts.hooks.open_file, config.audit_file);
  } else if (!config.audit_file.empty()) {
    options.open = [&disk = parts.runtime.disk().blocking(),
                    path = config.audit_file](OpenMode mode) { return disk.open(path, mode); };
  }
  return std::make_unique<audit::Log>(parts.runtime, parts.observer, std::move(options),
                                      std::move(webhook));
}

}  // namespace drumlin::node
