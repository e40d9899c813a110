// The API listener: authenticates a request (caller.h), applies the caller's rates, calls the
// function that routes.cpp names for it, and tells the audit log. Key-value routes go on to KvApi,
// and /v1/s3 to the S3 handler.
//
// Responses hold text and files of users, so all but the console's own forbid browsers to run them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "api/admin/call.h"
#include "api/admin/node.h"
#include "api/kv/kv.h"
#include "api/request_ids.h"
#include "api/routes.h"
#include "api/settings.h"
#include "audit/log.h"
#include "http/server.h"

namespace drumlin::api {

class Handler {
 public:
  // Other parts of the node. Tests may leave them out.
  struct Links {
    std::shared_ptr<identity::Shared> callers;
    audit::Log* audit;
    ServeS3 s3;
  };

  // References must outlive it.
  Handler(Runtime& runtime, observe::Observer observer, store::Store& store, Settings settings,
          AskNode node, Links links = {});
  Handler(const Handler&) = delete;
  Handler& operator=(const Handler&) = delete;

  void handle(http::Exchange& exchange);
  // For http::Occupancy.
  static http::RequestKind kind_of(const http::RequestHead& request);
  // For what the HTTP layer itself refuses.
  static void error(int status, std::string_view reason, http::ResponseHead& head,
                    std::string& body);

 private:
  // Returns true if the S3 handler has served the request, and so has recorded it.
  bool serve(http::Exchange& exchange, const RouteMatch& match, RequestNote& note);
  Result<Caller> admit(const RouteCall& call, const Route& route, RequestNote& note);
  Result<Response> serve_admin(const RouteCall& call, const RouteMatch& match, const Caller& caller,
                               RequestNote& note);
  void record(const http::Exchange& exchange, const Route& route, const RequestNote& note,
              std::string_view request_id) const;

  const Settings settings_;
  const AskNode node_;
  const Links links_;
  identity::Authenticator authenticator_;
  const Services services_;
  KvApi kv_;
  const RequestIds ids_;
  Rng request_ids_;
};

}  // namespace drumlin::api
