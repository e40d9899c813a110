// The routes about the node itself: health, status and maintenance. docs/API.md is the manual.
// Every function may yield. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

Result<Response> get_live(const AdminCall& call);
// These three probes answer 200, or 503 with the reason: see docs/HEALTH.md.
Result<Response> get_ready(const AdminCall& call);
Result<Response> get_caught_up(const AdminCall& call);
Result<Response> probe_can_stop(const AdminCall& call);
Result<Response> get_health_bundle(const AdminCall& call);
Result<Response> get_can_stop(const AdminCall& call);
Result<Response> get_metrics(const AdminCall& call);  // Prometheus text format 0.0.4
Result<Response> get_openapi(const AdminCall& call);
Result<Response> get_shard_log(const AdminCall& call);
Result<Response> verify_audit_log(const AdminCall& call);

Result<Response> start_verification(const AdminCall& call);

Result<Response> get_segments(const AdminCall& call);
Result<Response> count_segments(const AdminCall& call);
Result<Response> compact_segments(const AdminCall& call);

// For lost disks: see node/recovery/replacement.h.
Result<Response> replace_disks(const AdminCall& call);
Result<Response> get_replacement_cost(const AdminCall& call);
Result<Response> accept_loss(const AdminCall& call);
Result<Response> get_loss(const AdminCall& call);

Result<Response> handle_undelivered(const AdminCall& call, Undelivered::Task task);
Result<Response> list_unused_objects(const AdminCall& call);

}  // namespace drumlin::api
