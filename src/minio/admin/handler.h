// AdminHandler: MinIO's admin API on the S3 port, as far as set-up scripts use it (docs/MOVING.md).
//
// A request is checked in this order: signature, rates, route, permission, body. Deriving the key
// of an encrypted body is expensive, so it comes last, and a node derives one key at a time.
#pragma once

#include <functional>
#include <string>

#include "audit/log.h"
#include "auth/credentials.h"
#include "auth/sigv4.h"
#include "base/rng.h"
#include "http/exchange.h"
#include "identity/authenticator.h"
#include "identity/shared.h"
#include "minio/admin/encryption.h"
#include "observe/log.h"
#include "runtime/reactors.h"
#include "runtime/runtime.h"
#include "schema/schema.h"
#include "store/store.h"

namespace drumlin::minio {

struct AdminCall;
struct AdminRoute;

// What the handlers of a node share. There is one handler on each reactor.
struct AdminShared {
  auth::Credentials root;
  std::string region;
  bool tls = false;
  Duration request_timeout{};  // of each call to the store
  Instant started{};
  identity::Shared& callers;
  audit::Log* audit = nullptr;  // null: there is none
  bool enabled = true;
  SharedSemaphore derivations{1};
};

// The JSON of GET /v1/status. May yield.
using GetNodeStatus = std::function<Result<schema::NodeStatus>()>;

class AdminHandler {
 public:
  // References must outlive it.
  AdminHandler(Runtime& runtime, observe::Log& log, store::Store& store, AdminShared& shared,
               GetNodeStatus node_status);
  AdminHandler(const AdminHandler&) = delete;
  AdminHandler& operator=(const AdminHandler&) = delete;

  // REQUIRES: is_admin_request(). Yields.
  void handle(http::Exchange& exchange);

 private:
  struct Signer {
    std::string access_key;  // only one that exists
    std::string secret_key;
    std::string body_sha256;
    bool over_rate = false;
  };

  // Returns the body of the response. `route` is null for a command that is not supported.
  Result<std::string> serve(http::Exchange& exchange, const AdminRoute* route, AdminCall& call,
                            Signer& signer);
  Status authenticate(const http::Exchange& exchange, AdminCall& call, Signer& signer);
  Result<std::string> perform(const AdminRoute& route, AdminCall& call, const Signer& signer);
  Result<BodyKey> derive_key(const Signer& signer, KeyParameters parameters);
  void record(const http::Exchange& exchange, const AdminRoute* route, const AdminCall& call,
              const Signer& signer, std::string_view request_id, const audit::Details& details);

  Runtime& runtime_;
  observe::Log& log_;
  store::Store& store_;
  AdminShared& shared_;
  const GetNodeStatus node_status_;
  identity::Authenticator authenticator_;
  const auth::Verifier verifier_{};  // for any region
  Rng request_ids_;
};

}  // namespace drumlin::minio
