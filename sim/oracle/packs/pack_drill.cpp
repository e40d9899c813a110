#include "sim/oracle/packs/pack_drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <string>
#include <vector>

#include "node/parts.h"
#include "shard/packs/types.h"
#include "shard/read_value.h"
#include "sim/oracle/packs/lost_pack_rows.h"
#include "sim/oracle/packs/packed_objects.h"
#include "sim/plan/draw_packs.h"

namespace drumlin::sim {
namespace {

constexpr Duration kPackDrillLimit = 120s;
// A read of a coded pack may take over ten jobs, as it looks for each file on several drives, and
// must still end within limits.request_timeout.
constexpr Duration kSlowJob = 160ms;
constexpr Duration kFetchedBodiesKept = 5s;  // by replica/packs/pack_reader.h
constexpr std::string_view kLateFetch = "packs.late_fetch";
constexpr uint32_t kAlways = 1024;

class PackDrill {
 public:
  PackDrill(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  bool run() {
    for (const auto& [id, record] : cluster_.registry().nodes)
      nodes_.push_back(static_cast<uint32_t>(id.value()));
    steps_.spawn([this](DrillClient& client) { work(client); });
    Verdict& verdict = cluster_.verdict();
    if (!world_.run_until([&] { return steps_.done() || verdict.violated(); },
                          world_.now() + kPackDrillLimit)) {
      verdict.liveness(steps_.name(), "the client still " + steps_.activity);
    }
    return !verdict.violated();
  }

 private:
  void work(DrillClient& client) {
    objects_.store(client, /*packs=*/3);
    if (cluster_.registry().packing.changes == 0) write_during_the_scan(client);
    const bool has_drives = std::ranges::all_of(nodes_, [this](uint32_t node) {
      return cluster_.takes_part(node) &&
             cluster_.node(node)->parts().replicas->space().copies_on_drives();
    });
    if (has_drives && plan_.pack_drill == 2) {
      fill_system_drives(client);
    } else if (has_drives && client.api.rng.chance(2, 3)) {
      move_replica_behind_stalled_leader(client);
    } else {
      delete_while_packed(client);
    }
    const bool is_packed = objects_.pack(client);
    for (const uint32_t node : nodes_)
      cluster_.machine(node).disk().limit_free(SimDisk::kNoLimit);
    if (!is_packed) return objects_.remove_all(client);
    have_coded(client);
    if (has_drives) read_from_slow_drives(client);
    read_with_late_fetches(client);
    read_ranges(client);
    compact_one_deletion(client);
    repack_halves(client);
    objects_.remove_all(client);
  }

  void write_during_the_scan(DrillClient& client) {
    world_.chaos().force("packs.short_scans", kAlways);
    client.ask_api("POST", "/v1/packing?mode=on");
    client.sleep_for(600ms);
    objects_.add(client, /*packs=*/1);
    client.ask_api("POST", "/v1/packing?now");
    client.sleep_for(2s);
    world_.chaos().force();
    objects_.store(client, /*packs=*/1);
  }

  void fill_system_drives(DrillClient& client) {
    world_.chaos().reached("sim.packing_on_full_drives");
    for (const uint32_t node : nodes_) {
      const uint64_t sixteenth = cluster_.config(node).reserve_bytes / 16;
      cluster_.limit_disk(node, sixteenth * client.api.rng.between(10, 13));
    }
    client.sleep_for(1s);
  }

  void delete_while_packed(DrillClient& client) {
    world_.chaos().force("packs.late_keep", kAlways);
    client.ask_api("POST", "/v1/packing?mode=on&now");
    client.sleep_for(700ms);
    objects_.remove(client, objects_.objects().begin()->first);
    world_.chaos().force();
  }

  // The followers confirm a pack at once, and one of them is replaced before the leader has it.
  void move_replica_behind_stalled_leader(DrillClient& client) {
    const uint32_t leader = await_leader(client);
    const raft::Nodes replicas = cluster_.replicas_of(objects_.shard());
    std::vector<uint32_t> followers;
    std::vector<uint32_t> spares;
    for (const uint32_t node : nodes_) {
      if (node != leader) (replicas.contains(NodeId(node)) ? followers : spares).push_back(node);
    }
    if (followers.empty() || spares.empty()) return;
    world_.chaos().reached("sim.packing_during_a_move");
    client.ask_api("POST", "/v1/packing?mode=on&now");
    const Instant until = world_.now() + client.api.rng.duration_between(1s, 4s);
    DataDrives& drives = cluster_.machine(leader).drives();
    drives.trouble_until(until + 2s);
    for (const DevicePtr& device : drives.working())
      device->stalled_until = until;
    client.sleep_for(client.api.rng.duration_between(Duration(0), 600ms));
    const uint32_t from = client.api.rng.pick(followers);
    const uint32_t to = client.api.rng.pick(spares);
    // Zones and hosts may forbid it.
    client.ask_api("POST", fmt::format("/v1/cluster/moves?shard={}&from={}&to={}", objects_.shard(),
                                       from, to));
    steps_.activity = "waits for the end of a move";
    while (world_.now() < until + 2s || !cluster_.unconverged(cluster_.everybody()).empty())
      client.pause();
  }

  void have_coded(DrillClient& client) {
    if (cluster_.registry().coding.scheme.data == 0 || client.api.rng.chance(1, 4)) return;
    client.ask_api("POST", "/v1/coding?now");
    client.sleep_for(2s);
  }

  uint32_t await_leader(DrillClient& client) {
    for (;; client.pause()) {
      for (const uint32_t node : nodes_) {
        if (!cluster_.takes_part(node)) continue;
        const replica::Group* const group =
            cluster_.node(node)->parts().replicas->group(objects_.shard());
        if (group != nullptr && group->core().role() == raft::Role::kLeader) return node;
      }
    }
  }

  void set_job_time(Duration time) {
    for (const uint32_t node : nodes_) {
      DataDrives& drives = cluster_.machine(node).drives();
      drives.trouble_until(world_.now() + S3Client::kPatience);
      for (const DevicePtr& device : drives.working())
        device->job_time = time;
    }
  }

  void read(DrillClient& client, uint32_t node, const std::string& name, size_t first = 0,
            size_t count = SIZE_MAX) {
    const std::string wanted = objects_.objects().at(name).substr(first, count);
    http::Headers headers;
    if (count != SIZE_MAX)
      headers.set("Range", fmt::format("bytes={}-{}", first, first + wanted.size() - 1));
    const S3Answer answer = S3Client(client.api.runtime, unchecked_, 0)
                                .call(cluster_.s3(node), "GET", "/" + name, std::move(headers));
    steps_.require(answer.ok(), fmt::format("while the client {}, GET {} gets {} {}",
                                            steps_.activity, name, answer.status, answer.body));
    steps_.require(!answer.ok() || answer.body == wanted,
                   fmt::format("GET {} from byte {} has other bytes than the PUT", name, first));
  }

  // A single write may be slow by chance, so the fastest of three is judged.
  void read_from_slow_drives(DrillClient& client) {
    steps_.activity = "reads from slow drives";
    world_.chaos().reached("sim.packs_on_slow_drives");
    const std::string other = objects_.new_name();
    Duration fastest_write = Duration::max();
    for (const std::string& name : objects_.objects() | std::views::keys | std::views::take(3)) {
      const uint32_t leader = await_leader(client);
      set_job_time(kSlowJob);
      spawn_reader(leader, name);
      client.sleep_for(kSlowJob / 8);
      const Instant began = world_.now();
      client.put(other, "x");
      fastest_write = std::min(fastest_write, world_.now() - began);
      objects_.remove(client, other);
      await_readers(client);
    }
    set_job_time(Duration(0));
    steps_.require(fastest_write < kSlowJob * 3 / 4,
                   fmt::format("writes take {:.2f} s while a packed body is read from a slow drive",
                               to_seconds(fastest_write)));
  }

  void spawn_reader(uint32_t node, const std::string& name) {
    ++readers_;
    steps_.spawn([this, node, name](DrillClient& reader) {
      read(reader, node, name);
      --readers_;
    });
  }

  void await_readers(DrillClient& client) const {
    while (readers_ > 0)
      client.pause();
  }

  void read_ranges(DrillClient& client) {
    steps_.activity = "reads ranges";
    for (const auto& [name, value] : objects_.objects() | std::views::take(4)) {
      const size_t first = client.api.rng.below(value.size());
      const size_t count = client.api.rng.between(1, value.size());
      read(client, client.api.rng.pick(nodes_), name, first, count);
    }
  }

  // A fetch may outlast several attempts of a router, whose last must still get its bytes.
  void read_with_late_fetches(DrillClient& client) {
    steps_.activity = "reads while fetches are late";
    client.sleep_for(kFetchedBodiesKept);
    world_.chaos().force(kLateFetch, kAlways);
    for (const std::string& name : objects_.objects() | std::views::keys | std::views::take(4))
      spawn_reader(client.api.rng.pick(nodes_), name);
    await_readers(client);
    world_.chaos().force();
  }

  void compact_one_deletion(DrillClient& client) {
    objects_.remove(client, objects_.objects().begin()->first);
    check_salvage();
    steps_.activity = "asks for a compaction";
    while (client.ask_api("POST", "/v1/segments/compact?waste=1").status / 100 != 2)
      client.pause();
    if (!objects_.await_requests(client)) return;
    const shard::Keys keys(objects_.shard(), 1);
    const std::string prefix = keys.all();
    const auto rows = cluster_.newest_rows(GroupId(objects_.shard()), prefix);
    if (rows == nullptr) return;
    DRUMLIN_CHECK_OK(shard::each_row<shard::PackUse>(
        *rows, keys.packs(shard::Keys::PackRow::kUse), [&](Reader, const shard::PackUse& use) {
          steps_.require(100 * use.waste_bytes() < use.bytes, "a compaction has left waste");
          return Status();
        }));
  }

  // Either some members cannot be copied at first, or a pack goes while its members are fetched.
  void repack_halves(DrillClient& client) {
    steps_.activity = "has packs rewritten";
    client.sleep_for(kFetchedBodiesKept);
    const std::vector<std::string> names(std::from_range, objects_.objects() | std::views::keys);
    for (const std::string& name : names | std::views::stride(2))
      objects_.remove(client, name);
    const bool reads = client.api.rng.chance(1, 2);
    reads ? world_.chaos().force(kLateFetch, kAlways)
          : world_.chaos().force("packs.member_unreadable", kAlways / 2);
    for (const std::string& name : objects_.objects() | std::views::keys) {
      if (reads) spawn_reader(client.api.rng.pick(nodes_), name);
    }
    client.sleep_for(400ms);
    if (reads) world_.chaos().force();
    client.ask_api("POST", "/v1/packing?now");
    client.sleep_for(2s);
    world_.chaos().force();
    await_readers(client);
    objects_.pack(client);
    for (const std::string& name : objects_.objects() | std::views::keys)
      read(client, client.api.rng.pick(nodes_), name);
  }

  void check_salvage() {
    const GroupId group(objects_.shard());
    const std::string prefix = shard::Keys(objects_.shard(), 1).all();
    const auto rows = cluster_.newest_rows(group, prefix);
    if (rows == nullptr) return;
    const uint64_t applied = cluster_.raft().history(group).rbegin()->first.value();
    const std::string wrong = salvage_without_pack_rows(*rows, objects_.shard(), applied);
    steps_.require(wrong.empty(), wrong);
  }

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  DrillSteps steps_{world_, cluster_, "pack_drill"};
  PackedObjects objects_{plan_, cluster_, steps_, "small-objects"};
  CallRecorder unchecked_{{}, false};
  std::vector<uint32_t> nodes_;  // the members
  size_t readers_ = 0;           // clients beside the first
};

}  // namespace

bool run_pack_drill(World& world, const Plan& plan, Cluster& cluster) {
  if (plan.pack_drill == 0 || !suits_pack_drill(plan) || !cluster.is_observed() ||
      !cluster.serves_all_features()) {
    return false;
  }
  return PackDrill(world, plan, cluster).run();
}

}  // namespace drumlin::sim
