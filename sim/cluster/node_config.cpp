#include "sim/cluster/node_config.h"

#include <fmt/format.h>

#include "bodies/log/compress.h"
#include "sim/check/early_end_checker.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/node_hooks.h"
#include "sim/plan/draw_drill.h"
#include "sim/plan/rounds.h"

namespace drumlin::sim {
namespace {

std::string address_of(const Plan& plan, uint32_t site, uint32_t node) {
  return plan.names != 0 ? name_of_node(node, site)
                         : fmt::format("10.0.0.{}", machine_number(site, node));
}

void set_up_sites(const Plan& plan, node::Config& config) {
  config.site_cut_interval = std::chrono::milliseconds(plan.cut_ms);
  if (plan.feed_bytes != 0) config.site_feed_bytes = plan.feed_bytes;
  // The other half use the key that the primary has made itself.
  if (plan.encrypted != 0 && plan.seed % 2 == 0)
    config.key_file = file_with("first " + std::string(42, 'k') + "A=");
  if (plan.remotes == 0) return;
  if (plan.gaps != 0) config.consumer_bytes = 1024;
  config.webhook_retry = 50ms;
  config.tier_delete_delay = 8s;  // longer than a read, or than a request is late
}

void set_up_capacity(const Plan& plan, const NodeSetup& setup, node::Config& config) {
  for (uint32_t bay = 1; bay <= setup.drives; ++bay)
    config.drives.push_back(DataDrives::path_of(bay));
  config.timers.coding_age = std::chrono::milliseconds(plan.coding_age_ms);
  config.timers.fragment_check = std::chrono::milliseconds(plan.fragment_check_ms);
  config.limits.coding_bytes_per_s = uint64_t{plan.coding_kib} << 10;
  config.packs.min_body_bytes = plan.pack_from_bytes;
  config.packs.max_bodies = plan.pack_bodies;
  config.packs.min_bytes = uint64_t{plan.pack_bodies} * shard::PackLimits().min_body_bytes;
}

}  // namespace

node::Config make_config(const Plan& plan, uint32_t site, uint32_t node) {
  node::Config config;
  config.id = NodeId(node);
  config.listen = address_of(plan, site, node);
  // Operators may copy the settings of one site to the other.
  config.cluster_secret = site == 0 || plan.shards % 2 == 0 ? "between us" : "between the others";
  config.shards = plan.shards;
  config.access_key = kAccessKey;
  config.secret_key = kSecretKey;
  config.kv_engine = plan.kv == KvEngine::kMemory    ? "memory"
                     : plan.kv == KvEngine::kRocksDb ? "rocksdb"
                     : plan.kv == KvEngine::kFile    ? "file"
                                                     : "segment";
  if (plan.kv == KvEngine::kSegment) {
    config.compression = bodies::name_of(static_cast<bodies::Codec>(plan.compression));
  }
  config.segment_bytes = uint64_t{plan.segment_kib} << 10;
  config.kv_path = "kv";
  config.kv_write_buffer_bytes = uint64_t{plan.kv_buffer_kib} << 10;
  config.kv_cache_bytes = uint64_t{plan.kv_cache_kib} << 10;
  // Small, so that rows are evicted and reads reach the simulated disk.
  config.kv_row_cache_bytes = config.kv_cache_bytes / 16;
  config.kv_flush_wal_bytes = uint64_t{plan.kv_flush_kib} << 10;
  config.wal_retain_bytes = uint64_t{plan.wal_segment_kib} << 10;
  config.wal_max_bytes = 2 * config.wal_retain_bytes;
  config.reserve_bytes = uint64_t{plan.reserve_kib} << 10;
  config.inline_bytes = plan.inline_bytes;
  config.encrypts = plan.encrypted != 0;
  config.strict = round_owns_users(plan);
  config.listed_milliseconds = plan.listed_milliseconds != 0;
  config.chunk_bytes = plan.chunk_bytes;
  config.limits.least_part_bytes = 0;
  config.timers.reader_patience = 3s;
  config.timers.draft_patience = 8s;
  config.lifecycle_day = kSimulatedDay;
  config.timers.leftovers = 2s;
  config.timers.scrub = 5s;
  config.timers.clock_step = kClockSteps.step_wait;
  config.timers.ordinary_stop = kClockSteps.ordinary_stop;
  config.limits.scrub_bytes_per_s = uint64_t{plan.scrub_kib} << 10;
  config.log_level = "debug";
  config.log_lines_per_s = 0;
  config.wal_segment_bytes = uint64_t{plan.wal_segment_kib} << 10;
  config.wal_grow_bytes = uint64_t{plan.wal_grow_kib} << 10;
  config.wal_spare_files = plan.wal_spares;
  config.write_once_bytes = plan.write_once_bytes;
  config.write_once_percent = plan.write_once_percent;
  config.moves_replicas = plan.changes_members() || !plan.history.empty() || !plan.script.empty();
  config.wal_sync = plan.sync == LogSync::kAlways     ? "always"
                    : plan.sync == LogSync::kInterval ? "interval"
                                                      : "never";
  config.limits.log_cache_bytes = size_t{plan.log_cache_kib} << 10;
  config.limits.wal_queue_bytes = size_t{plan.wal_queue_kib} << 10;
  config.limits.append_bytes = size_t{plan.append_kib} << 10;
  config.limits.append_inflight_messages = plan.inflight_messages;
  if (plan.buckets_per_user != 0) config.limits.buckets_per_user = plan.buckets_per_user;
  config.limits.request_timeout = 4s;
  if (plan.ledger_steps > 0) {
    config.webhooks = {"receiver http://" + std::string(kWebhookReceiver)};
    config.webhook_attempts = UINT32_MAX;  // the receiver accepts every message in the end
    config.webhook_retry = 50ms;
  }
  if (plan.tight != 0) {
    // Those that let others wait. Clients are never refused for them alone.
    config.limits.body_bytes_in_flight = 8u << 20;
    config.limits.append_inflight_bytes = 1;
    config.limits.snapshot_bytes_per_s = 1u << 20;
    config.limits.catch_up_bytes_per_s = 1u << 20;
    config.limits.peer_requests = 4;
    config.limits.peer_reply_bytes = 4096;
    config.limits.peer_small_replies = 4;
    config.limits.peer_handshakes = 2;
  }
  config.timers.leader_balance = std::chrono::milliseconds(plan.balance_ms);
  config.timers.audit = std::chrono::milliseconds(plan.audit_ms);
  const NodeSetup setup = plan.setup_of(node);
  set_up_capacity(plan, setup, config);
  config.peer_tls = plan.peer_tls != 0;
  config.dead_after = std::chrono::milliseconds(plan.dead_after_ms);
  if (plan.zones != 0) config.zone = fmt::format("zone-{}", node % plan.zones);
  if (setup.zone != 0) config.zone = fmt::format("zone-{}", setup.zone - 1);
  if (setup.host != 0) config.host = fmt::format("host-{}", setup.host);
  if (site != 0 || plan.has_site_clients()) set_up_sites(plan, config);
  if (drill_of(plan) == Drill::kAudit) {
    config.audit_file = kAuditFile;
    config.audit_required = (plan.seed + node) % 4 != 0;
  }
  config.joins = node > plan.founders();
  for (uint32_t n = 1; n <= plan.founders() && !config.joins; ++n) {
    const std::string host = address_of(plan, site, n);
    config.members.push_back(
        {NodeId(n), {host, config.peer_port}, {host, config.s3_port}, {host, config.api_port}});
  }
  DRUMLIN_CHECK_OK(config.validate());
  return config;
}

}  // namespace drumlin::sim
