#include "minio/variables.h"

#include <array>

namespace drumlin::minio {
namespace {

struct Counterpart {
  std::string_view prefix;  // after "MINIO_"
  std::string_view setting;
};

// The first row that matches counts.
constexpr std::array kCounterparts = {
    Counterpart{"API_REQUESTS_DEADLINE", "limits.request_timeout_ms"},
    Counterpart{"API_REQUESTS_MAX", "limits.max_requests"},
    Counterpart{"API_PORT_NUMBER", "ports.s3"},
    Counterpart{"AUDIT_WEBHOOK_", "audit.webhook"},
    Counterpart{"BROWSER_REDIRECT_URL", "server.api_url"},
    Counterpart{"CERTS_DIR", "tls.certificate"},
    Counterpart{"COMPRESS", "storage.compression"},
    Counterpart{"CONSOLE_PORT_NUMBER", "ports.api"},
    Counterpart{"DATA_DIR", "node.data"},
    Counterpart{"DISTRIBUTED_", "cluster.nodes"},
    Counterpart{"IDENTITY_OPENID_", "oidc.providers"},
    Counterpart{"KMS_AUTO_ENCRYPTION", "encryption.by_default"},
    Counterpart{"KMS_SECRET_KEY", "encryption.key_file"},
    Counterpart{"KMS_", "encryption.transit_url"},
    Counterpart{"NOTIFY_WEBHOOK_", "notifications.webhooks"},
    Counterpart{"PROMETHEUS_AUTH_T", "auth.metrics_token"},
    Counterpart{"SCANNER_", "limits.scrub_bytes_per_s"},
    Counterpart{"SCHEME", "tls.certificate"},
    Counterpart{"SERVER_URL", "server.s3_url"},
    Counterpart{"SITE_NAME", "cluster.name"}};

}  // namespace

std::string counterpart_of(std::string_view variable) {
  variable.remove_prefix(std::string_view("MINIO_").size());
  if (variable.starts_with("NOTIFY_KAFKA_") || variable.starts_with("NOTIFY_NATS_"))
    return "use `drumlin admin remote add` (docs/REMOTES.md)";
  for (const Counterpart& each : kCounterparts) {
    if (variable.starts_with(each.prefix))
      return "Drumlin's setting is " + std::string(each.setting) + " (docs/SETTINGS.md)";
  }
  return "Drumlin has no such setting";
}

}  // namespace drumlin::minio
