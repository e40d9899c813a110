#include "node/access.h"

#include "audit/log.h"
#include "node/configured_files.h"
#include "notify/sender.h"
#include "oidc/client.h"
#include "oidc/provider.h"
#include "transfer/environment.h"

namespace drumlin::node {
namespace {

// The setting was checked. A malformed variable must not stop the node from starting.
std::optional<Proxy> proxy_for_providers(const Config& config, observe::Observer observer) {
  const auto variables = transfer::Environment::of(config.client_variables);
  auto proxy = Proxy::choose(config.oidc_proxy, config.oidc_no_proxy, variables.https_proxy,
                             variables.no_proxy);
  if (proxy.ok()) return std::move(*proxy);
  observer.log.warn("oidc", "HTTPS_PROXY is not used", {{"why", proxy.status().message()}});
  return std::nullopt;
}

}  // namespace

store::UserSettings user_settings(const Config& config) {
  store::UserSettings out{config.strict, config.own_keys};
  out.account_id = config.account_id;
  out.reserved_keys = {config.owner_key(), config.access_key, config.root_keys().back().access_key};
  return out;
}

std::unique_ptr<oidc::Client> make_oidc_client(const LocalNode& self, const Hooks& hooks) {
  const Config& config = self.config;
  return std::make_unique<oidc::Client>(
      self.runtime, self.observer,
      oidc::parse_providers(config.oidc_providers, config.oidc_rules).value(), config.oidc_ca_file,
      hooks.read_file, proxy_for_providers(config, self.observer));
}

Result<std::unique_ptr<audit::Log>> make_audit_log(const LocalNode& self, const Hooks& hooks) {
  const Config& config = self.config;
  if (config.audit_file.empty() && config.audit_webhook.empty())
    return std::unique_ptr<audit::Log>();
  std::unique_ptr<notify::Sender> webhook;
  if (!config.audit_webhook.empty()) {
    const notify::Target target = notify::parse_target("audit " + config.audit_webhook).value();
    std::shared_ptr<const tls::Context> issuers;
    if (target.https) {
      DRUMLIN_ASSIGN(issuers, read_webhook_issuers(self, hooks));
    }
    // Only the operator sends to this address, so it may be a private one.
    notify::DialSettings dial{{"0.0.0.0/0", "::/0"}, [issuers] { return issuers; }};
    webhook = std::make_unique<notify::Sender>(self.runtime, self.observer.metrics, target,
                                               std::move(dial));
  }
  audit::Log::Options options{
      config.id.value(), {}, config.audit_reads, config.audit_required, config.audit_file};
  if (config.audit_file.starts_with('/')) {
    options.open = std::bind_front(hooks.open_file, config.audit_file);
  } else if (!config.audit_file.empty()) {
    options.open = [&disk = self.runtime.disk().blocking(),
                    path = config.audit_file](OpenMode mode) { return disk.open(path, mode); };
  }
  return std::make_unique<audit::Log>(self.runtime, self.observer, std::move(options),
                                      std::move(webhook));
}

}  // namespace drumlin::node
