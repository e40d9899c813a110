// Builds a transfer::Remote (endpoint, credentials, TLS) from settings, flags and environment. Both
// calls may block to read certificates.
#pragma once

#include <string>

#include "cli/settings.h"
#include "transfer/client.h"

namespace drumlin::cli {

// An API of the node that `settings` describe, with root's credentials. With settings.ca_file it
// uses TLS and trusts those issuers. Otherwise it uses TLS if the node has a certificate, and
// trusts only that certificate. Errors name the file.
Result<transfer::Remote> own_remote(Runtime& runtime, const Settings& settings,
                                    transfer::Remote::Api api);

// Another S3 server. add_remote_flags() of cli/commands/commands.h declares the flags.
struct RemoteFlags {
  std::string url;
  std::string region;   // empty: AWS_REGION, AWS_DEFAULT_REGION, or us-east-1
  std::string ca_file;  // empty: AWS_CA_BUNDLE, SSL_CERT_FILE, or the system's certificates
};

// Credentials come from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or from a
// web identity, because flags are visible to other users of the machine. kInvalidArgument says what
// is missing.
Result<transfer::Remote> other_remote(Runtime& runtime, const RemoteFlags& flags);

}  // namespace drumlin::cli
