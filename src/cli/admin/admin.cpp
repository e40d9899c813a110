#include "cli/admin/admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/admin/capacity.h"
#include "cli/admin/cluster.h"
#include "cli/admin/remotes/remote_commands.h"
#include "cli/admin/site.h"
#include "cli/api_call.h"
#include "cli/health/doctor.h"

namespace drumlin::cli {
namespace {

// An address that the configuration does not name is ":0".
std::string_view address(const std::string& known) {
  return known == ":0" ? "-" : std::string_view(known);
}

void print_members(const std::vector<schema::Member>& members) {
  // Host names may be long.
  size_t width = 20;
  for (const schema::Member& m : members)
    width = std::max({width, m.peer.size(), m.s3.size(), m.api.size()});
  fmt::print("\n{:>4}  {:<{}}  {:<{}}  {:<{}}  {}\n", "id", "peer", width, "s3", width, "api",
             width, "connected");
  for (const schema::Member& m : members) {
    fmt::print("{:>4}  {:<{}}  {:<{}}  {:<{}}  {}\n", m.id, address(m.peer), width, address(m.s3),
               width, address(m.api), width, m.connected ? "yes" : "NO");
  }
}

// The clocks by their distance from the median; nothing where there is no other.
void print_clocks(const schema::ClockStatus& clock) {
  if (clock.peers.empty()) return;
  fmt::print("clock: this node {:+.3f} s", clock.offset_s);
  for (const schema::PeerClock& peer : clock.peers)
    fmt::print(", node {} {:+.3f} s", peer.node, peer.offset_s);
  fmt::print("{}\n", clock.agreed ? "" : "; no majority says which of them are right");
}

void print_status(const schema::NodeStatus& status) {
  fmt::print("node {}   cluster {}   boot {}   incarnation {:016x}   {}\n", status.node,
             status.cluster, status.boot, status.incarnation,
             status.admitted ? "member" : "not yet a member");
  if (!status.version.empty()) fmt::print("drumlin {}\n", status.version);
  if (!status.why_not_ready.empty()) fmt::print("NOT READY: {}\n", status.why_not_ready);
  if (!status.degraded.empty()) fmt::print("DEGRADED: {}\n", status.degraded);
  if (status.moves) fmt::print("moving: {}\n", progress_of_moves(*status.moves));
  print_members(status.members);
  std::map<std::string, size_t> roles;
  size_t leaderless = 0;
  uint64_t lag = 0;
  for (const schema::ShardStatus& s : status.shards) {
    ++roles[s.role];
    if (s.leader == 0) ++leaderless;
    lag = std::max(lag, s.commit - s.applied);
  }
  fmt::print("\nshards here: {}", status.shards.size());
  for (const auto& [role, count] : roles)
    fmt::print("   {} {}", count, role);
  fmt::print("\nwithout a leader: {}   largest apply lag: {}\n", leaderless, lag);
  fmt::print("log: {} bytes kept, durable to LSN {}, {} bytes queued\n", status.wal.retained_bytes,
             status.wal.durable_lsn, status.wal.queued_bytes);
  const schema::DiskStatus& disk = status.disk;
  const auto gib = [](uint64_t bytes) { return static_cast<double>(bytes) / (1U << 30U); };
  fmt::print("disk: {}, {:.1f} of {:.1f} GiB free, writes are refused below {:.1f} GiB\n",
             disk.state, gib(disk.free_bytes), gib(disk.total_bytes), gib(disk.reserve_bytes));
  if (disk.body_room_bytes)
    fmt::print("room for large bodies: {:.1f} GiB\n", gib(*disk.body_room_bytes));
  print_clocks(status.clock);
  if (status.site) fmt::print("\n{}", site_in_words(*status.site));
  if (!status.remotes.empty()) fmt::print("\n{}", remotes_in_words(status.remotes));
  fmt::print("{}\n{}", capacity_in_status(status), health_in_status(status));
}

void print_wal(const schema::WalStatus& wal) {
  fmt::print(
      "durable to LSN {}   {} records behind it wait   {} bytes queued   sync policy: {}\n\n",
      wal.durable_lsn, wal.lag_records, wal.queued_bytes, wal.sync_policy);
  fmt::print("{:<34} {:>20} {:>12} {:>10}\n", "file", "first LSN", "bytes", "needed");
  for (const schema::WalFile& file : wal.files)
    fmt::print("{:<34} {:>20} {:>12} {:>10}\n", file.path, file.first_lsn, file.bytes,
               file.live_entries);
  fmt::print("{} bytes kept\n\nsyncs, with what each has written, since the node started:\n",
             wal.retained_bytes);
  uint64_t before = 0;
  for (const auto& [max, count] : wal.sync_seconds) {
    const std::string bound = max.is_string()
                                  ? std::string(max.get_string())
                                  : fmt::format("{:g} ms", 1000 * max.to_number<double>());
    if (count > before) fmt::print("  up to {:>10}  {}\n", bound, count - before);
    before = count;
  }
}

void print_migrations(const schema::Migrations& now) {
  if (now.shards_below > 0) {
    fmt::print(
        "{} of {} shards are below feature level {}: they wait until all their nodes run this "
        "release, and serve that level\n",
        now.shards_below, now.shards, now.known_feature_level);
  }
  const uint64_t buckets = now.buckets_to_count;
  const uint64_t bodies = now.bodies_in_segments;
  if (buckets + bodies == 0)
    fmt::print("there is nothing to migrate at the present feature level\n");
  if (buckets > 0)
    fmt::print("to do: count the objects of {} parts of buckets, in the background\n", buckets);
  if (bodies > 0)
    fmt::print("to do: move {} large bodies from segments to files, in the background\n", bodies);
}

}  // namespace

int run_admin_status(const Settings& settings, bool as_json) {
  return ask_and_print(settings, {"GET", "/v1/status"}, as_json, print_status);
}

int run_admin_wal_status(const Settings& settings, bool as_json) {
  return ask_and_print(
      settings, {"GET", "/v1/status"}, false, [&](const schema::NodeStatus& status) {
        as_json ? fmt::print("{}", schema::text_of(status.wal)) : print_wal(status.wal);
      });
}

int run_admin_migrations(const Settings& settings, bool as_json) {
  return ask_and_print(settings, {"GET", "/v1/migrations"}, as_json, print_migrations);
}

}  // namespace drumlin::cli
