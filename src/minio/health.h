// MinIO's health probes on the S3 port: /minio/health/live, /ready, /cluster and /cluster/read.
#pragma once

#include <functional>

#include "base/status.h"
#include "http/exchange.h"

namespace drumlin::minio {

// Why the node is not ready, or with `to_stop` why the cluster cannot spare it. May yield.
using CheckHealth = std::function<Status(bool to_stop)>;

// Probes are not signed, so a bucket named "minio" keeps these keys for callers with credentials.
bool is_health_probe(const http::RequestHead& head);

// REQUIRES: is_health_probe(). Yields.
void answer_health_probe(http::Exchange& exchange, const CheckHealth& check);

}  // namespace drumlin::minio
