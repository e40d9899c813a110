#include "host/certificates.h"

#include "host/host.h"
#include "host/operator.h"

namespace drumlin::host {
namespace {

constexpr const char* kDebianCertificates = "/etc/ssl/certs/ca-certificates.crt";

}  // namespace

std::string system_certificates(const std::string& root) {
  for (const char* file : {kDebianCertificates, "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (is_file(root + file)) return file;
  }
  return {};
}

std::string configured_file(const std::string& path, const std::string& root) {
  const std::string found = path == kDebianCertificates ? system_certificates(root) : "";
  return found.empty() ? path : found;
}

Result<std::string> read_configured_file(const std::string& path) {
  return read_file(configured_file(path));
}

}  // namespace drumlin::host
