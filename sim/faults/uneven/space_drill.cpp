#include "sim/faults/uneven/space_drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <functional>
#include <string>
#include <vector>

#include "node/parts.h"
#include "sim/faults/uneven/full_drives.h"
#include "sim/workload/bucket_model.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/names.h"
#include "sim/workload/s3_client.h"

namespace drumlin::sim {
namespace {

constexpr uint64_t kDrillReserve = 16 << 20;
constexpr Duration kDrillTimeout = 30s;  // for one request, with all its attempts

uint64_t bytes_in_folder(const SimDisk& disk, const std::string& folder) {
  uint64_t sum = 0;
  for (const std::vector<DirEntry> entries = disk.list(folder).value();
       const DirEntry& entry : entries)
    sum += entry.is_directory ? bytes_in_folder(disk, folder + "/" + entry.name) : entry.size_bytes;
  return sum;
}

std::string describe_use(const SimDisk& disk) {
  std::string out = fmt::format("{} KiB free", disk.free_bytes() >> 10);
  for (const std::vector<DirEntry> entries = disk.list("").value();
       const DirEntry& entry : entries) {
    if (entry.is_directory)
      out += fmt::format(", {} in {}", bytes_in_folder(disk, entry.name) >> 10, entry.name);
  }
  return out;
}

// Functions that return a bool return false if the drill cannot go on.
class SpaceClient {
 public:
  SpaceClient(World& world, const Plan& plan, Cluster& cluster, Runtime& runtime)
      : world_(world),
        plan_(plan),
        cluster_(cluster),
        runtime_(runtime),
        rng_(world.stream("space drill")),
        unchecked_({}, false),
        s3_(runtime, unchecked_, 0) {
    for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
      if (!cluster.was_removed(node)) nodes_.push_back(node);
    }
  }

  void write_beside_full_drives() {
    if (!insist("a new bucket", call("PUT", "/reservoir"))) return;
    Machine& machine = cluster_.machine(plan_.full_node);
    const uint64_t bytes = plan_.inline_bytes + rng_.between(1, 3 * uint64_t{plan_.chunk_bytes});
    machine.drives().trouble_until(world_.now() + 4s);
    fill_drives(machine, cluster_.config(plan_.full_node).reserve_bytes + rng_.below(3 * bytes));
    world_.counters().both("full_node");
    if (rng_.chance(1, 2)) pause(2s);
    constexpr uint32_t kObjects = 12;
    for (uint32_t i = 0; i < kObjects; ++i) {
      machine.drives().trouble_until(world_.now() + S3Client::kPatience);
      const std::string body = body_of(key(i), bytes);
      if (!is_unnoticed("PUT", put(key(i), body)(next_node()), "") ||
          !is_unnoticed("GET", call("GET", key(i))(next_node()), body)) {
        return;
      }
      pause(think_time(rng_));
    }
    pause(1s);
    // Otherwise large bodies go to the data directory, which has room.
    const replica::Space& space = cluster_.node(plan_.full_node)->parts().replicas->space();
    if (space.copies_on_drives()) check_reported_room();
  }

  void fill_and_empty() {
    use_real_sizes();
    const std::string enabled = BucketModel::document(BucketModel::kVersioning, "Enabled", "");
    if (!insist("a new bucket", call("PUT", "/reservoir")) ||
        !insist("a new bucket", call("PUT", "/cellar")) ||
        !insist("versioning", put("/cellar?versioning", enabled)) ||
        !insist("a write", put("/cellar/object", "to be deleted")) || !make_room_while_refusing()) {
      return;
    }
    for (const uint32_t node : nodes_) {
      const uint64_t room = uint64_t{plan_.fill_kib} << 10;
      cluster_.limit_disk(node,
                          kDrillReserve + room + rng_.below(node == nodes_[0] ? 1 : room / 2));
      // Packs carry the objects on to the data drives, which must fill too.
      if (plan_.has(FaultKind::kPacking))
        fill_drives(cluster_.machine(node), kDrillReserve + rng_.below(room / 4));
    }
    pause(3s);  // until the nodes have told each other
    // Few enough objects to be cheap, and small enough to go through the log.
    const uint64_t bytes =
        std::min<uint64_t>((uint64_t{plan_.fill_kib} << 10) / rng_.between(12, 60), 1'000'000);
    const std::string body = body_of("reservoir", bytes);
    if (!insist("a write after room was made", put(key(0), body))) return;
    uint32_t objects = 1;
    for (;; ++objects) {
      const S3Answer answer = answer_to(put(key(objects), body), /*waits_for_room=*/false);
      if (answer.status == 507) break;
      if (!expect_success("a write", answer)) return;
    }
    world_.counters().both("fill");
    if (rng_.chance(1, 3)) pause(rng_.duration_between(Duration(0), 3s));
    restart_all();
    for (uint32_t i = 0; i <= objects; ++i) {
      if (!insist("a delete on a full disk", call("DELETE", key(i)))) return;
    }
    for (uint32_t i = 0; i <= objects / 4; ++i) {
      if (!insist("a write after all objects were deleted", put(key(i), body))) return;
    }
  }

 private:
  using Request = std::function<S3Answer(uint32_t node)>;

  static std::string key(uint32_t number) { return fmt::format("/reservoir/{}", number); }
  void pause(Duration time) { runtime_.sleep_for(time).ignore(); }
  uint32_t next_node() { return rng_.pick(nodes_); }

  Request call(std::string_view method, const std::string& target) {
    return [=, this](uint32_t node) { return s3_.call(cluster_.s3(node), method, target); };
  }
  // `body` must outlive the request.
  Request put(const std::string& target, std::string_view body) {
    const Encoding encoding = body.size() > 1024 ? Encoding::kUnsigned : Encoding::kSigned;
    return [=, this](uint32_t node) {
      return s3_.put(cluster_.s3(node), target, body, "drill", encoding);
    };
  }

  // All requests of the drill may be repeated.
  S3Answer answer_to(const Request& request, bool waits_for_room) {
    const Instant limit = world_.now() + kDrillTimeout;
    for (;; pause(500ms)) {
      S3Answer answer = request(next_node());
      const bool passes = answer.status == 507
                              ? waits_for_room
                              : answer.status == 0 || answer.status >= 500 || answer.status == 409;
      if (!passes || world_.now() > limit) return answer;
    }
  }

  bool insist(std::string_view what, const Request& request) {
    return expect_success(what, answer_to(request, /*waits_for_room=*/true));
  }

  bool expect_success(std::string_view what, const S3Answer& answer) {
    if (too_skewed(answer) || answer.code == "TooManyBuckets") return false;
    cluster_.verdict().evaluated("space");
    if (answer.ok()) return true;
    std::string disks;
    for (const uint32_t node : nodes_)
      disks += fmt::format("; node {} has {}", node, describe_use(cluster_.machine(node).disk()));
    cluster_.verdict().liveness(
        "space", fmt::format("{} got {} {}{}", what, answer.status, answer.code, disks));
    return false;
  }

  bool is_unnoticed(std::string_view method, const S3Answer& answer, std::string_view body) {
    if (answer.ok() && answer.body != body)
      cluster_.verdict().safety("body", "a GET beside full drives has other bytes than the PUT");
    return expect_success(
        fmt::format("while only the drives of node {} are full, a {}", plan_.full_node, method),
        answer);
  }

  void check_reported_room() {
    const S3Answer status = s3_.api(cluster_.api(plan_.full_node), "GET", "/v1/status", {});
    if (!expect_success("a request for the status", status)) return;
    const auto room =
        boost::json::parse(status.body).at("disk").at("body_room_bytes").to_number<uint64_t>();
    // Deleted and converted bodies may have left some.
    if (room < (16 << 20)) return;
    cluster_.verdict().liveness(
        "space",
        fmt::format("node {} has full drives, and reports room for {} bytes of large bodies",
                    plan_.full_node, room));
  }

  void use_real_sizes() {
    const node::Config usual;
    for (const uint32_t node : nodes_) {
      node::Config& config = cluster_.edit_config(node);
      config.reserve_bytes = kDrillReserve;
      config.segment_bytes = usual.segment_bytes;
      config.wal_segment_bytes = usual.wal_segment_bytes;
      config.wal_retain_bytes = usual.wal_retain_bytes;
      config.wal_max_bytes = usual.wal_max_bytes;
      config.kv_flush_wal_bytes = usual.kv_flush_wal_bytes;
      config.inline_bytes = usual.inline_bytes;
      config.limits.wal_queue_bytes = usual.limits.wal_queue_bytes;
      config.timers.scrub = usual.timers.scrub;
    }
    restart_all();
  }

  void restart_all() {
    for (const uint32_t node : nodes_) {
      world_.at(world_.now(), [&cluster = cluster_, node] { cluster.machine(node).kill(); });
      world_.at(world_.now() + 50ms, [&cluster = cluster_, node] { cluster.boot(node); });
    }
    pause(100ms);
  }

  bool make_room_while_refusing() {
    constexpr std::string_view kRules =
        "<LifecycleConfiguration><Rule><Filter><Prefix>none</Prefix></Filter><Status>Enabled"
        "</Status><Expiration><Days>30000</Days></Expiration></Rule></LifecycleConfiguration>";
    const std::string suspended = BucketModel::document(BucketModel::kVersioning, "Suspended", "");
    const std::string policy = BucketModel::document(BucketModel::kPolicy, "tagged", "cellar");
    const Request quota = [this](uint32_t node) {
      return s3_.api(cluster_.api(node), "PUT", "/v1/quotas?bucket=cellar&bytes=1000", {});
    };
    const std::vector<std::pair<std::string_view, Request>> requests = {
        {"a lifecycle rule", put("/cellar?lifecycle", kRules)},
        {"a quota", quota},
        {"a policy", put("/cellar?policy", policy)},
        {"the suspension of versions", put("/cellar?versioning", suspended)},
        {"the removal of a lifecycle rule", call("DELETE", "/cellar?lifecycle")},
        {"a delete", call("DELETE", "/cellar/object?versionId=null")}};
    for (const uint32_t node : nodes_)
      cluster_.limit_disk(node, kDrillReserve / 16 * rng_.between(10, 13));
    pause(1s);
    return std::ranges::all_of(requests, [this](const auto& request) {
      return expect_success(fmt::format("while writes are refused, {}", request.first),
                            answer_to(request.second, /*waits_for_room=*/false));
    });
  }

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  Runtime& runtime_;
  Rng rng_;
  CallRecorder unchecked_;
  S3Client s3_;
  std::vector<uint32_t> nodes_;
};

// Clients notice nothing only if every shard has a majority without the node.
bool can_do_without_drives(Cluster& cluster, uint32_t node) {
  if (cluster.was_removed(node) || !cluster.takes_part(node)) return false;
  for (uint32_t shard = 0; shard < cluster.shards(); ++shard) {
    if (cluster.raft().members(GroupId(shard)).voters.size() < 3) return false;
  }
  return true;
}

}  // namespace

bool run_space_drill(World& world, const Plan& plan, Cluster& cluster) {
  const bool fills = plan.fill_kib != 0;
  if (!fills && (plan.full_node == 0 || !can_do_without_drives(cluster, plan.full_node)))
    return false;
  if (!cluster.serves_all_features()) return false;
  const auto done = std::make_shared<bool>(false);
  Runtime& runtime = world.client_runtime("space drill");
  runtime.spawn("space drill", [&world, &plan, &cluster, &runtime, fills, done] {
    SpaceClient client(world, plan, cluster, runtime);
    fills ? client.fill_and_empty() : client.write_beside_full_drives();
    *done = true;
  });
  world.run_until([&] { return *done || cluster.verdict().violated(); }, kNever);
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    cluster.machine(node).disk().limit_free(SimDisk::kNoLimit);
    free_drives(cluster.machine(node));
  }
  return !cluster.verdict().violated();
}

}  // namespace drumlin::sim
