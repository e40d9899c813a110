#pragma once

#include <string>

namespace drumlin::tls {

// Of the OpenSSL that runs, such as "3.0.17". A release has a newer one than its headers name.
std::string openssl_version();

}  // namespace drumlin::tls
