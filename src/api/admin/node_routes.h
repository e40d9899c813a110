// The routes about the node itself: health, status and maintenance. docs/API.md is the manual.
// Every function sends a response, and yields. Internal to the room.
#pragma once

#include "api/admin/call.h"

namespace drumlin::api {

void get_live(const AdminCall& call);
// These three probes answer 200, or 503 with the reason: see docs/HEALTH.md.
void get_ready(const AdminCall& call);
void get_caught_up(const AdminCall& call);
void probe_can_stop(const AdminCall& call);
void get_health(const AdminCall& call);
void get_health_bundle(const AdminCall& call);
void get_can_stop(const AdminCall& call);
void get_metrics(const AdminCall& call);  // Prometheus text format 0.0.4
void get_status(const AdminCall& call);
void get_openapi(const AdminCall& call);
void get_migrations(const AdminCall& call);
void get_history(const AdminCall& call);
void get_shard_log(const AdminCall& call);
void verify_audit_log(const AdminCall& call);

void get_verification(const AdminCall& call);
void start_verification(const AdminCall& call);

void get_segments(const AdminCall& call);
void count_segments(const AdminCall& call);
void compact_segments(const AdminCall& call);

// For lost disks: see node/recovery/replacement.h.
void get_copies(const AdminCall& call);
void replace_disks(const AdminCall& call);
void get_replacement_cost(const AdminCall& call);
void accept_loss(const AdminCall& call);
void get_loss(const AdminCall& call);

void list_undelivered(const AdminCall& call);
void resend_undelivered(const AdminCall& call);
void discard_undelivered(const AdminCall& call);

}  // namespace drumlin::api
