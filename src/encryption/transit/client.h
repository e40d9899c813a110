// An encryption::KeyServer that uses the transit secrets engine of Vault or OpenBao.
// https://developer.hashicorp.com/vault/api-docs/secret/transit
//
// New data keys come from `datakey/plaintext/KEY`, which, unlike `encrypt`, never creates a key
// from a misspelled name. `decrypt/KEY` unwraps them. No key is cached, so a key that is deleted or
// denied on the server stops working at once.
//
// The token is read from its file again when the server denies a request, so an agent can replace
// it. watch_token() also does that at least once a minute, and asks `auth/token/lookup-self` when
// it expires.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/status.h"
#include "encryption/api/key_server.h"
#include "observe/observer.h"
#include "runtime/runtime.h"

namespace drumlin::transit {

// The settings encryption.transit_*.
struct Options {
  std::string url;  // of the engine: "https://HOST:8200/v1/transit"
  std::string token_file;
  std::string ca_file;  // for https
  std::string default_key;
  // May block: it is called in offload jobs.
  std::function<Result<std::string>(const std::string& path)> read_file;
};

class Client : public encryption::KeyServer {
 public:
  // Warns before the token expires (token_expiry.h). Runs until `stop`, in a fiber of its own.
  virtual void watch_token(Cancellation& stop) = 0;
  // Whether the latest request, of watch_token() or for a key, found it unreachable or sealed.
  virtual bool is_down() const = 0;
};

// Checks the options and reads the files; errors name the setting. Does not contact the server, so
// a node starts while that is down. Yields. References must outlive the result.
Result<std::unique_ptr<Client>> open_client(Runtime& runtime, observe::Observer observer,
                                            Options options);

}  // namespace drumlin::transit
