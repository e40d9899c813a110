#include "node/configured_files.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "tls/outgoing.h"
#include "transfer/environment.h"

namespace drumlin::node {
namespace {

Result<encryption::Ring> read_ring(const LocalNode& self, const Hooks& hooks) {
  const std::string& path = self.config.key_file;
  if (path.empty()) return encryption::Ring();
  Result<std::string> text = self.runtime.offload([&] { return hooks.read_file(path); });
  if (!text.ok()) return text.status().with_context("encryption.key_file");
  auto ring = encryption::Ring::parse(*text);
  if (!ring.ok()) return ring.status().with_context("encryption.key_file " + path);
  if (ring->empty())
    return Status(Code::kInvalidArgument, "encryption.key_file " + path + " has no key");
  return ring;
}

Result<tracing::Settings> read_tracing(const LocalNode& self, const Hooks& hooks) {
  const Config& config = self.config;
  tracing::Settings out{std::nullopt, config.tracing_sample_one_in, config.tracing_slow};
  if (config.tracing_url.empty()) return out;
  DRUMLIN_ASSIGN(out.collector,
                 tracing::Collector::parse(config.tracing_url, config.tracing_headers));
  if (!out.collector->url.https) return out;
  auto issuers = tls::trust_issuers(self.runtime, hooks.read_file, config.tracing_ca_file);
  if (!issuers.ok()) return issuers.status().with_context("tracing.ca_file");
  out.collector->tls = std::move(*issuers);
  return out;
}

void set_up_s3_clients(const LocalNode& self, const Hooks& hooks, remote::Settings& out) {
  const Config& config = self.config;
  const auto variables = transfer::Environment::of(config.client_variables);
  const auto choose = [&](const std::string& variable) -> std::optional<Proxy> {
    auto proxy =
        Proxy::choose(config.remotes_proxy, config.remotes_no_proxy, variable, variables.no_proxy);
    if (proxy.ok()) return std::move(*proxy);
    self.observer.log.warn("remotes", "the proxy of the environment is not used",
                           {{"why", proxy.status().message()}});
    return std::nullopt;
  };
  out.proxies = {choose(variables.https_proxy), choose(variables.http_proxy)};
  out.sts_url = config.sts_url.empty() ? variables.sts_url : config.sts_url;
  const std::string file = config.web_identity_token_file.empty()
                               ? variables.web_identity_token_file
                               : config.web_identity_token_file;
  if (file.empty()) return;
  out.read_web_identity_token = [&self, &hooks, file] {
    return self.runtime.offload([&] { return hooks.read_file(file); });
  };
}

// The issuers are read when they are first needed, since a remote can be added at any time.
Result<remote::Settings> read_remote_settings(const LocalNode& self, const Hooks& hooks) {
  const Config& config = self.config;
  remote::Settings out;
  DRUMLIN_ASSIGN(out.webhooks, notify::parse_targets(config.webhooks));
  using Issuers = std::shared_ptr<const tls::Context>;
  const auto issuers = [&self, &hooks, kept = std::make_shared<Issuers>()]() -> Result<Issuers> {
    if (!*kept) {
      DRUMLIN_ASSIGN(*kept, read_webhook_issuers(self, hooks));
    }
    return *kept;
  };
  if (std::ranges::any_of(out.webhooks, &notify::Target::https)) DRUMLIN_TRY(issuers().status());
  out.dial = {config.private_networks, issuers};
  out.attempts = config.webhook_attempts;
  out.first_retry = config.webhook_retry;
  out.region = config.region;
  out.root_access_key = config.owner_key();
  out.day = config.lifecycle_day;
  out.delete_delay = config.tier_delete_delay;
  out.check_days = config.tier_check_days;
  set_up_s3_clients(self, hooks, out);
  out.cluster_id = [&config] { return hex(config.cluster_id()); };
  return out;
}

}  // namespace

Result<std::shared_ptr<const tls::Context>> read_webhook_issuers(const LocalNode& self,
                                                                 const Hooks& hooks) {
  auto context = tls::trust_issuers(self.runtime, hooks.read_file, self.config.webhook_ca_file);
  if (!context.ok()) return context.status().with_context("notifications.ca_file");
  return context;
}

site::Settings site_settings(const LocalNode& self, const Hooks& hooks,
                             const ConfiguredFiles& files) {
  const Config& config = self.config;
  const auto read_issuers = [&self, &hooks] {
    auto issuers = tls::trust_issuers(self.runtime, hooks.read_file, self.config.site_ca_file);
    return issuers.ok() ? issuers : issuers.status().with_context("site.ca_file");
  };
  site::Settings out{
      {}, files.ring.fingerprint(), read_issuers, config.site_feed_bytes, config.site_cut_interval};
  out.cluster_id = [&config] { return hex(config.cluster_id()); };
  out.has_final_id = [&config] { return config.enrolled.has_value(); };
  for (const auth::Credentials& key : config.root_keys())
    out.root_secrets.push_back(key.secret_key);
  return out;
}

Result<ConfiguredFiles> read_configured_files(const LocalNode& self, const Hooks& hooks) {
  const Config& config = self.config;
  ConfiguredFiles out;
  DRUMLIN_ASSIGN(out.ring, read_ring(self, hooks));
  if (!config.transit_url.empty()) {
    transit::Options options{config.transit_url, config.transit_token_file, config.transit_ca_file,
                             config.transit_key, hooks.read_file};
    DRUMLIN_ASSIGN(out.key_server,
                   transit::open_client(self.runtime, self.observer, std::move(options)));
  }
  if (!config.tls_certificate.empty()) {
    out.tls = std::make_unique<TlsIdentity>(self.runtime, self.observer, config, hooks.read_file);
    DRUMLIN_TRY(out.tls->load());
  }
  DRUMLIN_ASSIGN(out.tracing, read_tracing(self, hooks));
  DRUMLIN_ASSIGN(out.remotes, read_remote_settings(self, hooks));
  return out;
}

}  // namespace drumlin::node
