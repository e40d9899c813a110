#include "cli/data/remotes.h"

#include <initializer_list>

#include "cli/data/long_command.h"
#include "host/certificates.h"
#include "host/host.h"
#include "host/operator.h"
#include "tls/context.h"
#include "transfer/environment.h"
#include "transfer/web_identity.h"

namespace drumlin::cli {
namespace {

using Trust = tls::Context::Trust;

Result<std::shared_ptr<const tls::Context>> load_trust(Runtime& runtime, const std::string& file,
                                                       Trust trust) {
  DRUMLIN_ASSIGN(const std::string text, host::read_file(file));
  return tls::Context::client(runtime, {text, file}, trust);
}

std::string first_given(std::initializer_list<std::string> values) {
  for (const std::string& value : values) {
    if (!value.empty()) return value;
  }
  return {};
}

}  // namespace

Result<transfer::Remote> own_remote(Runtime& runtime, const Settings& settings,
                                    transfer::Remote::Api api) {
  const node::Config& config = settings.config;
  DRUMLIN_TRY(settings.no_node);
  transfer::Remote remote;
  remote.api = api;
  // A node on "::" always has IPv4, and may lack IPv6.
  remote.endpoint = {node::is_wildcard(config.listen) ? "127.0.0.1" : config.listen,
                     api == transfer::Remote::Api::kS3 ? config.s3_port : config.api_port};
  remote.credentials = {config.access_key, config.secret_key};
  remote.region = config.region;
  if (!settings.ca_file.empty()) {
    DRUMLIN_ASSIGN(remote.tls, load_trust(runtime, settings.ca_file, Trust::kIssuer));
  } else if (!config.tls_certificate.empty()) {
    DRUMLIN_ASSIGN(remote.tls, load_trust(runtime, config.tls_certificate, Trust::kPinned));
  }
  return remote;
}

Result<transfer::Remote> other_remote(Runtime& runtime, const RemoteFlags& flags) {
  auto variables = host::environment();
  const auto environment = transfer::Environment::of(variables);
  const auto server_at = [&](std::string_view address) -> Result<transfer::Remote> {
    DRUMLIN_ASSIGN(const transfer::Url url, transfer::parse_url(address));
    transfer::Remote out;
    out.endpoint = url.endpoint;
    out.may_be_bucket_host = true;
    // Earlier releases ignored the variables, so one that names another kind of proxy is no error.
    const auto proxy = Proxy::choose(
        {}, {}, url.https ? environment.https_proxy : environment.http_proxy, environment.no_proxy);
    if (proxy.ok()) out.proxy = *proxy;
    if (!proxy.ok()) print_notice("the proxy is not used: " + proxy.status().message());
    if (!url.https) return out;
    const std::string file = first_given({flags.ca_file, variables["AWS_CA_BUNDLE"],
                                          variables["SSL_CERT_FILE"], host::system_certificates()});
    if (file.empty()) return bad_input("this system has no CA certificates: use --s3-ca FILE");
    DRUMLIN_ASSIGN(out.tls, load_trust(runtime, file, Trust::kIssuer));
    return out;
  };
  DRUMLIN_ASSIGN(transfer::Remote remote, server_at(flags.url));
  remote.region = first_given(
      {flags.region, variables["AWS_REGION"], variables["AWS_DEFAULT_REGION"], remote.region});
  remote.credentials = {variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"]};
  remote.session_token = variables["AWS_SESSION_TOKEN"];
  if (!remote.credentials.access_key.empty() && !remote.credentials.secret_key.empty())
    return remote;
  if (environment.web_identity_token_file.empty() || variables["AWS_ROLE_ARN"].empty()) {
    return bad_input("no credentials for " + flags.url +
                     ": set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_ROLE_ARN and "
                     "AWS_WEB_IDENTITY_TOKEN_FILE");
  }
  auto service = server_at(environment.sts_url);
  if (!service.ok()) return service.status().with_context("AWS_ENDPOINT_URL_STS");
  remote.web_identity = std::make_shared<transfer::WebIdentity>(
      runtime, std::move(*service), variables["AWS_ROLE_ARN"],
      [file = environment.web_identity_token_file] { return host::read_file(file); });
  return remote;
}

}  // namespace drumlin::cli
