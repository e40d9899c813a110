#include "node/access.h"

#include "audit/log.h"
#include "node/configured_files.h"
#include "notify/sender.h"
#include "oidc/client.h"
#include "oidc/provider.h"

namespace drumlin::node {
namespace {

// The environment's proxy may be meant for other programs. So it neither stops a node from
// starting, nor from reaching a provider directly.
std::optional<oidc::Proxy> proxy_for_providers(const Config& config, observe::Observer observer) {
  if (config.oidc_proxy == "none") return std::nullopt;
  std::vector<std::string> exceptions = config.oidc_no_proxy;
  if (!config.oidc_proxy.empty()) return oidc::Proxy::parse(config.oidc_proxy, exceptions).value();
  if (config.https_proxy.empty()) return std::nullopt;
  exceptions.insert(exceptions.end(), {config.no_proxy, "localhost", "127.0.0.1", "::1"});
  auto proxy = oidc::Proxy::parse(config.https_proxy, exceptions);
  if (!proxy.ok()) {
    observer.log.warn("oidc", "HTTPS_PROXY is not used", {{"why", proxy.status().message()}});
    return std::nullopt;
  }
  proxy->is_optional = true;
  return std::move(*proxy);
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
  audit::Log::Options options{config.id.value(), {}, config.audit_reads, config.audit_required};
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
