#include "node/admin/join_status.h"

#include "api/answers.h"
#include "api/handler.h"
#include "base/text/text.h"

namespace drumlin::node {

JoinStatus::JoinStatus(const LocalNode& self, std::unique_ptr<Listener> api, const TlsIdentity* tls)
    : runtime_(self.runtime),
      reason_("waiting for an answer from " + self.config.join),
      server_(runtime_, self.observer,
              tls == nullptr ? std::move(api) : tls->wrap(runtime_, self.observer, std::move(api)),
              {.max_connections = self.config.limits.max_api_connections},
              std::bind_front(&JoinStatus::answer, this), api::Handler::error) {
  server_.start();
}

void JoinStatus::stop() {
  server_.drain(runtime_.clock().now()).ignore();
}

void JoinStatus::answer(http::Exchange& exchange) const {
  const bool live = cut(exchange.head().target, '?').first == "/health/live";
  http::ResponseHead head = api::head_of(live ? 200 : 503, api::kJson);
  if (!live) head.headers.append("Retry-After", "1");
  const std::string body =
      live ? "{\"live\":true}\n" : api::error_json("NotReady", "joining: " + reason_);
  exchange.respond(std::move(head), body).ignore();
}

}  // namespace drumlin::node
