#include "node/access.h"

#include "audit/log.h"
#include "base/text/text.h"
#include "http/url.h"
#include "node/parts.h"
#include "notify/sender.h"
#include "oidc/client.h"
#include "oidc/provider.h"

namespace drumlin::node {
namespace {

// As browsers write an origin: in lower case, without a path and without the scheme's own port.
Status make_origin(std::string& text, std::string_view setting) {
  auto url = http::Url::parse(text);
  if (!url.ok()) return url.status().with_context(setting);
  if (url->path != "/")
    return {Code::kInvalidArgument, std::string(setting) + ": the URL must have no path"};
  const std::string_view usual_port = url->https ? ":443" : ":80";
  if (url->host.ends_with(usual_port)) url->host.resize(url->host.size() - usual_port.size());
  text = lower(url->origin());
  return {};
}

Result<notify::Target> audit_webhook_of(const Config& config) {
  auto targets = notify::parse_target("audit " + config.audit_webhook);
  if (!targets.ok()) return targets.status().with_context("audit.webhook");
  return targets;
}

}  // namespace

Status validate_access(Config& config) {
  if (!config.api_url.empty()) DRUMLIN_TRY(make_origin(config.api_url, "server.api_url"));
  if (!config.s3_url.empty()) DRUMLIN_TRY(make_origin(config.s3_url, "server.s3_url"));
  for (std::string& origin : config.cors_origins) {
    if (origin != "*") DRUMLIN_TRY(make_origin(origin, "server.cors_origins"));
  }
  DRUMLIN_TRY(oidc::parse_providers(config.oidc_providers, config.oidc_rules).status());
  if (!config.audit_webhook.empty()) DRUMLIN_TRY(audit_webhook_of(config).status());
  // No file of the store has such a name.
  const std::string& file = config.audit_file;
  const bool own_name =
      file.find('/') == std::string::npos && (file.ends_with(".log") || file.ends_with(".jsonl"));
  if (file.empty() || file.starts_with('/') || own_name) return {};
  return {Code::kInvalidArgument,
          "audit.file must be an absolute path, or a name in the data directory that ends in .log "
          "or .jsonl"};
}

std::unique_ptr<oidc::Client> make_oidc_client(Node::Parts& parts) {
  const Config& config = parts.config;
  if (config.oidc_providers.empty()) return nullptr;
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
    const notify::Target target = audit_webhook_of(config).value();
    if (target.https) DRUMLIN_TRY(parts.read_webhook_issuers());
    // Only the operator sends to this address, so it may be a private one.
    webhook = std::make_unique<notify::Sender>(parts.runtime, parts.metrics, target,
                                               parts.webhook_settings.tls,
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
