#include "minio/health.h"

#include "base/text/uri.h"

namespace drumlin::minio {
namespace {

constexpr std::string_view kHealthPrefix = "/minio/health/";

std::string_view probe_of(const http::RequestHead& head) {
  return cut(head.target, '?').first.substr(kHealthPrefix.size());
}

}  // namespace

bool is_health_probe(const http::RequestHead& head) {
  if (!head.target.starts_with(kHealthPrefix)) return false;
  if ((head.method != "GET" && head.method != "HEAD") || head.headers.has("Authorization"))
    return false;
  // A presigned URL has X-Amz-Signature, or Signature.
  if (head.target.find("Signature=") != std::string::npos) return false;
  const std::string_view probe = probe_of(head);
  return probe == "live" || probe == "ready" || probe == "cluster" || probe == "cluster/read";
}

void answer_health_probe(http::Exchange& exchange, const CheckHealth& check) {
  const std::string_view probe = probe_of(exchange.head());
  bool maintenance = false;
  for (const auto& [name, value] :
       parse_query(cut(exchange.head().target, '?').second).value_or(Parameters())) {
    if (name == "maintenance" && probe.starts_with("cluster")) maintenance = value == "true";
  }
  http::ResponseHead head;
  head.status = 200;
  if (probe != "live" && !check(maintenance).ok()) head.status = maintenance ? 412 : 503;
  head.headers.append("Server", "Drumlin");
  head.headers.append("Cache-Control", "no-store");
  // The reason names nodes and addresses, and the S3 port may be public.
  exchange.respond(std::move(head), "").ignore();
}

}  // namespace drumlin::minio
