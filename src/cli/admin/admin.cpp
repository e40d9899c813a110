#include "cli/admin/admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <functional>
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
std::string address(const json::object& member, const char* name) {
  const std::string known = text_in(member, name);
  return known == ":0" ? "-" : known;
}

void print_members(const json::array& members) {
  // Host names may be long.
  size_t width = 20;
  for (const json::value& item : members) {
    for (const char* name : {"peer", "s3", "api"})
      width = std::max(width, address(item.as_object(), name).size());
  }
  fmt::print("\n{:>4}  {:<{}}  {:<{}}  {:<{}}  {}\n", "id", "peer", width, "s3", width, "api",
             width, "connected");
  for (const json::value& item : members) {
    const json::object& m = item.as_object();
    fmt::print("{:>4}  {:<{}}  {:<{}}  {:<{}}  {}\n", count_in(m, "id"), address(m, "peer"), width,
               address(m, "s3"), width, address(m, "api"), width,
               m.at("connected").as_bool() ? "yes" : "NO");
  }
}

// The clocks by their distance from the median; nothing where there is no other.
void print_clocks(const json::object& clock) {
  const json::array& peers = clock.at("peers").as_array();
  if (peers.empty()) return;
  fmt::print("clock: this node {:+.3f} s", clock.at("offset_s").to_number<double>());
  for (const json::value& item : peers) {
    const json::object& peer = item.as_object();
    fmt::print(", node {} {:+.3f} s", count_in(peer, "node"),
               peer.at("offset_s").to_number<double>());
  }
  fmt::print("{}\n",
             clock.at("agreed").as_bool() ? "" : "; no majority says which of them are right");
}

void print_status(const json::object& status) {
  fmt::print("node {}   cluster {}   boot {}   incarnation {:016x}   {}\n",
             count_in(status, "node"), text_in(status, "cluster"), count_in(status, "boot"),
             count_in(status, "incarnation"),
             status.at("admitted").as_bool() ? "member" : "not yet a member");
  if (status.contains("version")) fmt::print("drumlin {}\n", text_in(status, "version"));
  if (status.contains("why_not_ready"))
    fmt::print("NOT READY: {}\n", text_in(status, "why_not_ready"));
  if (status.contains("degraded")) fmt::print("DEGRADED: {}\n", text_in(status, "degraded"));
  if (const auto* const moves = status.if_contains("moves"))
    fmt::print("moving: {}\n", progress_of_moves(*moves));
  print_members(status.at("members").as_array());
  std::map<std::string, size_t> roles;
  size_t leaderless = 0;
  uint64_t lag = 0;
  for (const json::value& item : status.at("shards").as_array()) {
    const json::object& s = item.as_object();
    ++roles[text_in(s, "role")];
    if (count_in(s, "leader") == 0) ++leaderless;
    lag = std::max(lag, count_in(s, "commit") - count_in(s, "applied"));
  }
  fmt::print("\nshards here: {}", status.at("shards").as_array().size());
  for (const auto& [role, count] : roles)
    fmt::print("   {} {}", count, role);
  fmt::print("\nwithout a leader: {}   largest apply lag: {}\n", leaderless, lag);
  const json::object& wal = status.at("wal").as_object();
  fmt::print("log: {} bytes kept, durable to LSN {}, {} bytes queued\n",
             count_in(wal, "retained_bytes"), count_in(wal, "durable_lsn"),
             count_in(wal, "queued_bytes"));
  const json::object& disk = status.at("disk").as_object();
  const auto gib = [&](const char* name) {
    return static_cast<double>(count_in(disk, name)) / (1U << 30U);
  };
  fmt::print("disk: {}, {:.1f} of {:.1f} GiB free, writes are refused below {:.1f} GiB\n",
             text_in(disk, "state"), gib("free_bytes"), gib("total_bytes"), gib("reserve_bytes"));
  if (disk.contains("body_room_bytes"))
    fmt::print("room for large bodies: {:.1f} GiB\n", gib("body_room_bytes"));
  if (const json::value* const clock = status.if_contains("clock"))
    print_clocks(clock->as_object());
  if (const json::value* const site = status.if_contains("site"))
    fmt::print("\n{}", site_in_words(site->as_object()));
  if (status.contains("remotes"))
    fmt::print("\n{}", remotes_in_words(optional_list(status, "remotes")));
  fmt::print("{}\n{}", capacity_in_status(status), health_in_status(status));
}

void print_wal(const json::object& wal) {
  const auto number = [&](const char* name) { return count_in(wal, name); };
  fmt::print(
      "durable to LSN {}   {} records behind it wait   {} bytes queued   sync policy: {}\n\n",
      number("durable_lsn"), number("lag_records"), number("queued_bytes"),
      text_in(wal, "sync_policy"));
  fmt::print("{:<34} {:>20} {:>12} {:>10}\n", "file", "first LSN", "bytes", "needed");
  for (const json::value& item : wal.at("files").as_array()) {
    const json::object& file = item.as_object();
    fmt::print("{:<34} {:>20} {:>12} {:>10}\n", text_in(file, "path"), count_in(file, "first_lsn"),
               count_in(file, "bytes"), count_in(file, "live_entries"));
  }
  fmt::print("{} bytes kept\n\nsyncs, with what each has written, since the node started:\n",
             number("retained_bytes"));
  uint64_t before = 0;
  for (const json::value& item : wal.at("sync_seconds").as_array()) {
    const json::object& bucket = item.as_object();
    const auto count = count_in(bucket, "count");
    const json::value& max = bucket.at("le");
    const std::string bound = max.is_string()
                                  ? text_in(bucket, "le")
                                  : fmt::format("{:g} ms", 1000 * max.to_number<double>());
    if (count > before) fmt::print("  up to {:>10}  {}\n", bound, count - before);
    before = count;
  }
}

// What the node answers, or a part of it, as it is or as `print` puts it.
int show(const Settings& settings, bool as_json, const char* path, const char* part,
         const std::function<void(const json::object&)>& print) {
  return run_client([&](Runtime& runtime) {
    auto body = ask_api(runtime, settings, "GET", path);
    if (!body.ok()) return print_error(body.status());
    json::error_code error;
    const json::value parsed = json::parse(*body, error);
    if (error || !parsed.is_object()) {
      std::fprintf(stderr, "drumlin: the node's answer is no JSON object\n");
      return 1;
    }
    const json::object& all = parsed.as_object();
    const json::object& shown = part == nullptr ? all : all.at(part).as_object();
    if (as_json) {
      std::fputs(part == nullptr ? body->c_str() : (json::serialize(shown) + "\n").c_str(), stdout);
    } else {
      print(shown);
    }
    return 0;
  });
}

}  // namespace

int run_admin_status(const Settings& settings, bool as_json) {
  return show(settings, as_json, "/v1/status", nullptr, print_status);
}

int run_admin_wal_status(const Settings& settings, bool as_json) {
  return show(settings, as_json, "/v1/status", "wal", print_wal);
}

int run_admin_migrations(const Settings& settings, bool as_json) {
  const auto print = [](const json::object& now) {
    const auto number = [&](const char* name) { return count_in(now, name); };
    if (number("shards_below") > 0) {
      fmt::print(
          "{} of {} shards are below feature level {}: they wait until all their nodes run this "
          "release, and serve that level\n",
          number("shards_below"), number("shards"), number("known_feature_level"));
    }
    const uint64_t buckets = number("buckets_to_count");
    const uint64_t bodies = optional_count(now, "bodies_in_segments");
    if (buckets + bodies == 0)
      fmt::print("there is nothing to migrate at the present feature level\n");
    if (buckets > 0)
      fmt::print("to do: count the objects of {} parts of buckets, in the background\n", buckets);
    if (bodies > 0)
      fmt::print("to do: move {} large bodies from segments to files, in the background\n", bodies);
  };
  return show(settings, as_json, "/v1/migrations", nullptr, print);
}

}  // namespace drumlin::cli
