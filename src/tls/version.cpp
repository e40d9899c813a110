#include "tls/version.h"

#include <openssl/crypto.h>

namespace drumlin::tls {

std::string openssl_version() {
  return OpenSSL_version(OPENSSL_VERSION_STRING);
}

}  // namespace drumlin::tls
