#include "sim/check/quiescence_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "shard/consumers/types.h"

namespace drumlin::sim {
namespace {

// Gauges that describe a state, not an amount of work. All others, including any added later, must
// be 0 on an idle node.
constexpr std::array<std::string_view, 40> kStates = {
    "drumlin_ready",
    "drumlin_condition",
    "drumlin_fibers",  // listeners and timers have theirs for good
    "drumlin_build_info",
    "drumlin_start_time_seconds",
    "drumlin_peer_connected",
    "drumlin_raft_quiet_shards",
    "drumlin_shards_short_of_copies",  // nodes may stay away
    "drumlin_nodes_dead",
    "drumlin_disk_free_bytes",
    "drumlin_disk_total_bytes",
    "drumlin_disk_reserve_bytes",
    "drumlin_wal_retained_bytes",
    "drumlin_usage_bytes",
    "drumlin_usage_objects",
    "drumlin_quota_bytes",
    "drumlin_quota_objects",
    "drumlin_clock_offset_seconds",
    "drumlin_clock_peer_offset_seconds",
    "drumlin_http_connections",  // clients keep their connections
    "drumlin_drives",
    "drumlin_drives_free_bytes",
    "drumlin_drives_total_bytes",
    "drumlin_coding_body_bytes",
    "drumlin_coding_stored_bytes",
    // Coding needs all its nodes. FileCensus checks these if none stays away.
    "drumlin_coding_backlog_bodies",
    "drumlin_coding_backlog_bytes",
    "drumlin_coding_blocked",
    "drumlin_coding_degraded_bodies",
    "drumlin_coding_fragments_to_restore",
    // Bodies wait until they fill a pack, and waste until it is worth a copy: see PackChecker.
    "drumlin_packs",
    "drumlin_packs_live_bytes",
    "drumlin_packs_waste_bytes",
    "drumlin_packs_backlog_bodies",
    "drumlin_packs_backlog_bytes",
    "drumlin_packs_blocked",
    "drumlin_site_role",
    "drumlin_site_lag_seconds",  // a moment ages until the next one
    "drumlin_site_feed_room_bytes",
    "drumlin_tier_bytes",
};

bool is_state(const std::string& name) {
  return std::find(kStates.begin(), kStates.end(), name) != kStates.end();
}

// Changes wait for a backup until its next run, which no node begins.
bool is_never_taken(const observe::Labels& labels) {
  const auto consumer = labels.find("consumer");
  return consumer != labels.end() &&
         (consumer->second.starts_with(shard::kBackupConsumer) ||
          consumer->second.starts_with(std::string(shard::kGroupConsumer).append(kIdleConsumer)));
}

}  // namespace

std::string QuiescenceChecker::above(uint64_t node, uint64_t boot,
                                     const observe::Metrics& metrics) {
  std::string why;
  metrics.read_gauges([&](const std::string& name, const observe::Labels& labels, double value) {
    if (is_state(name) || is_never_taken(labels)) return;
    if (has_steady_writes_ && name == "drumlin_disk_assumed_bytes") return;
    const std::string found = above(node, boot, name, value);
    if (why.empty()) why = found;
  });
  return why;
}

std::string QuiescenceChecker::above(uint64_t node, uint64_t boot, const std::string& name,
                                     double value) {
  std::set<std::string>& seen = seen_[{node, boot}];
  if (value == 0) seen.insert(name);
  if (seen.contains(name)) return {};
  return fmt::format("node {} does not come to rest: {} is {}", node, name, value);
}

}  // namespace drumlin::sim
