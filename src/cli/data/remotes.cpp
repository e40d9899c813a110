#include "cli/data/remotes.h"

#include <initializer_list>

#include "host/certificates.h"
#include "host/host.h"
#include "host/operator.h"
#include "tls/context.h"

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
  DRUMLIN_ASSIGN(const transfer::Url url, transfer::parse_url(flags.url));
  auto variables = host::environment();
  transfer::Remote remote;
  remote.endpoint = url.endpoint;
  remote.credentials = {variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"]};
  if (remote.credentials.access_key.empty() || remote.credentials.secret_key.empty()) {
    return bad_input("no credentials for " + flags.url +
                     ": set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  remote.session_token = variables["AWS_SESSION_TOKEN"];
  remote.region = first_given(
      {flags.region, variables["AWS_REGION"], variables["AWS_DEFAULT_REGION"], remote.region});
  for (const char* name : {url.https ? "HTTPS_PROXY" : "HTTP_PROXY",
                           url.https ? "https_proxy" : "http_proxy", "ALL_PROXY", "all_proxy"}) {
    if (variables[name].empty()) continue;
    remote.if_unreachable = std::string(name) +
                            " is set, but drumlin uses no proxy: allow direct connections to the "
                            "server, or run the command on a machine that has them";
    break;
  }
  if (!url.https) return remote;
  const std::string file = first_given({flags.ca_file, variables["AWS_CA_BUNDLE"],
                                        variables["SSL_CERT_FILE"], host::system_certificates()});
  if (file.empty()) return bad_input("this system has no CA certificates: use --s3-ca FILE");
  DRUMLIN_ASSIGN(remote.tls, load_trust(runtime, file, Trust::kIssuer));
  return remote;
}

}  // namespace drumlin::cli
