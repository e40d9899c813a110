// TLS for the services that a node calls: key servers, webhooks and identity providers.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tls/stream.h"

namespace drumlin::tls {

// Reads a file of this machine. May block.
using ReadFile = std::function<Result<std::string>(const std::string& path)>;

// A context that trusts the issuers in this PEM file. Yields.
inline Result<std::shared_ptr<const Context>> trust_issuers(Runtime& runtime, const ReadFile& read,
                                                            const std::string& path) {
  DRUMLIN_ASSIGN(const std::string text, runtime.offload([&] { return read(path); }));
  return Context::client(runtime, {text, path}, Context::Trust::kIssuer);
}

}  // namespace drumlin::tls
