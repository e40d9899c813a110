#include "sim/oracle/loss_drill.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>

#include "backup/header.h"
#include "backup/save.h"
#include "shard/large/body_owners.h"
#include "sim/plan/draw_packs.h"
#include "sim/workload/ledger/memory_medium.h"

namespace drumlin::sim {
namespace {

// Half of the nodes' limits.request_timeout.
constexpr Duration kQuickRefusal = 2s;
// After a verification has found a loss, the leader counts the fragments again in its next round.
constexpr Duration kLeaderRecount = 1s;

backup::Node node_to_back_up(DrillClient& client, Cluster& cluster) {
  const auto connect = [&]() -> Result<std::unique_ptr<http::Client>> {
    client.choose_member();
    return std::make_unique<http::Client>(client.api.runtime, cluster.api(client.api.node()),
                                          http::ClientLimits());
  };
  return {client.api.runtime, connect, fmt::format("{}:{}", kAccessKey, kSecretKey), 10s};
}

}  // namespace

void LossDrill::store_objects() {
  steps_.spawn([this](DrillClient& client) { store(client); });
}

void LossDrill::lose_objects() {
  steps_.spawn([this](DrillClient& client) { lose(client); });
}

void LossDrill::store(DrillClient& client) {
  steps_.activity = "stores objects";
  client.create_bucket("drill");
  for (uint32_t number = 0; number < plan_.lost_objects + 2; ++number) {
    const std::string name = fmt::format("drill/object-{}", number);
    const uint64_t more = client.api.rng.between(1, uint64_t{6} * plan_.chunk_bytes);
    objects_[name] = client.random_bytes(plan_.inline_bytes + more);
    client.put(name, objects_[name]);
  }
  if (plan_.pack_drill == 0 || !suits_pack_drill(plan_) || !cluster_.serves_all_features()) return;
  packed_.store(client, /*packs=*/2);
  if (!packed_.pack(client)) packed_.remove_all(client);
  objects_.insert_range(packed_.objects());
}

// No node or drive is away, so the run must not fail. `lost`: the objects that it must name.
void LossDrill::back_up(DrillClient& client, const std::set<std::string>& lost) {
  steps_.activity = "backs up";
  backup::Node node = node_to_back_up(client, cluster_);
  MemoryMedium medium(backup_, [] { return false; });
  std::string said;
  const auto manifest =
      backup::save(node, medium, {{"drill"}, 4, [&](const std::string& line) { said += line; }});
  steps_.require(manifest.ok(), "the backup fails: " + manifest.status().to_string());
  if (!manifest.ok()) return;
  for (const auto& [name, value] : objects_) {
    const bool named = said.find(name.substr(name.find('/') + 1)) != std::string::npos;
    steps_.require(named ? lost_.contains(name) : !lost.contains(name),
                   fmt::format("{} are lost, and the backup says: {}", lost, said));
  }
}

void LossDrill::end_backups(DrillClient& client) {
  backup::Node node = node_to_back_up(client, cluster_);
  MemoryMedium medium(backup_, [] { return false; });
  while (!backup::withdraw(node, backup::read_name(medium).value()).ok())
    client.pause();
}

// Of a coded body it leaves one fragment too few.
void LossDrill::lose_body(const ShardFiles& files, const shard::LargeBody& body, Rng& rng) {
  oracle_.accept_loss(files.bodies().shard, body.number);
  std::vector<PlacedFile> own;
  for (const auto& [number, file] : files.files()) {
    if (number != body.number) continue;
    file.id.attempt == body.coding.attempt ? own.push_back(file) : oracle_.delete_file(file);
  }
  rng.shuffle(own);
  for (const PlacedFile& file : own) {
    if (!files.suffice_for(body, [](const PlacedFile&) { return true; })) break;
    oracle_.delete_file(file);
  }
}

void LossDrill::lose_large_objects(uint32_t shard, Rng& rng) {
  const ShardFiles files = oracle_.files_of(shard).value();
  std::set<shard::BodyName> bodies;
  for (const auto& [number, body] : files.bodies().live)
    bodies.insert({number, true});
  const shard::Keys keys(shard, 1);
  const std::string prefix = keys.all();
  const auto owners = shard::owners_of(*cluster_.newest_rows(GroupId(shard), prefix), keys, bodies);
  for (const auto& [name, owner] : owners.value()) {
    if (!objects_.contains(owner) || packed_.objects().contains(owner) ||
        lost_.size() == plan_.lost_objects) {
      continue;
    }
    const shard::LargeBody& body = files.bodies().live.at(name.index);
    const auto is_its_copy = [&](const auto& each) {
      return each.first == body.number && each.second.id.is_copy();
    };
    // Rows cannot be deleted. A coded body keeps its copies for a while.
    if (!plan_.has_copies_in_files() &&
        (!body.coded() || std::ranges::any_of(files.files(), is_its_copy))) {
      continue;
    }
    lost_[owner] = {shard, body};
    lose_body(files, body, rng);
  }
}

// One that has only objects of this drill, as the others could not all be deleted afterwards.
void LossDrill::lose_pack(DrillClient& client) {
  if (packed_.objects().empty()) return;
  const auto is_own = [this](const std::string& name) { return packed_.objects().contains(name); };
  for (const auto& [pack, names] : packed_.members(client)) {
    if (!std::ranges::all_of(names, is_own)) continue;
    world_.chaos().reached("sim.pack_lost");
    const ShardFiles files = oracle_.files_of(packed_.shard()).value();
    const shard::LargeBody& body = files.bodies().live.at(pack);
    for (const std::string& name : names)
      lost_[name] = {packed_.shard(), body};
    lose_body(files, body, client.api.rng);
    return;
  }
}

// Returns the objects that could not be read.
std::set<std::string> LossDrill::read_all(DrillClient& client, bool loss_is_known) {
  std::set<std::string> refused;
  for (const auto& [name, value] : objects_) {
    const Instant asked = world_.now();
    const S3Answer answer = client.ask_s3("GET", name);
    const Duration took = world_.now() - asked;
    const std::string said =
        fmt::format("GET {} is answered after {:.1f} s with {} {}", name, to_seconds(took),
                    answer.status, answer.status == 200 ? "" : answer.body);
    if (answer.status != 200) refused.insert(name);
    const auto lost = lost_.find(name);
    if (lost == lost_.end()) {
      steps_.require(answer.status == 200 && answer.body == value, "not lost, but " + said);
    } else if (answer.status == 200) {
      // A node may still have the file open.
      steps_.require(answer.body == value, "lost, but " + said);
    } else if (lost->second.body.coded() && (answer.status != 0 || loss_is_known)) {
      // Before that the download may break off.
      // A pack is read by the shard's leader, and another node learns only that it is damaged.
      const bool names_cause =
          answer.body.contains("too few fragments") ||
          (packed_.objects().contains(name) && answer.body.contains("stored data is damaged"));
      steps_.require(took < kQuickRefusal && names_cause, said);
    }
  }
  return refused;
}

std::set<std::string> LossDrill::verify_all(DrillClient& client) {
  std::set<std::string> named;
  for (uint32_t asked = 0; asked < plan_.nodes; ++asked, client.api.next_node()) {
    if (cluster_.was_removed(client.api.node())) continue;
    while (client.api.ask("POST", "/v1/verify?deep", "").status != 202)
      client.pause();
    boost::json::value report;
    do {
      client.pause();
      const ApiClient::Answer answer = client.api.ask("GET", "/v1/verify", "");
      if (answer.status == 200) report = boost::json::parse(answer.body);
    } while (report.is_null() || report.at("running").as_bool());
    for (const char* list : {"unreadable_objects", "incomplete_objects", "damaged_objects"}) {
      for (const boost::json::value& name : report.at(list).as_array())
        named.emplace(name.as_string());
    }
  }
  return named;
}

// A node that has a deleted file open can still restore the body from it.
std::set<std::string> LossDrill::still_lost() const {
  std::set<std::string> out;
  for (const auto& [name, lost] : lost_) {
    const ShardFiles files = oracle_.files_of(lost.shard).value();
    // A pack is released when its members have been copied from such files.
    if (files.bodies().live.contains(lost.body.number) &&
        !files.suffice_for(lost.body, [](const PlacedFile&) { return true; })) {
      out.insert(name);
    }
  }
  return out;
}

void LossDrill::lose(DrillClient& client) {
  for (uint32_t shard = 0; shard < plan_.shards; ++shard)
    lose_large_objects(shard, client.api.rng);
  if (lost_.empty() && !plan_.has_copies_in_files()) return;
  steps_.require(lost_.size() == plan_.lost_objects || !plan_.has_copies_in_files(),
                 "the objects are not stored as large bodies");
  lose_pack(client);
  world_.counters().both("lost_objects");
  // Reads tell the nodes of the loss, so a verification must also find it alone.
  const bool reads_first = client.api.rng.chance(1, 2);
  steps_.activity = "reads and verifies";
  if (reads_first) read_all(client, false);
  const std::set<std::string> named = verify_all(client);
  const std::set<std::string> lost = still_lost();
  const auto was_lost = [this](const std::string& name) { return lost_.contains(name); };
  steps_.require(std::ranges::includes(named, lost) && std::ranges::all_of(named, was_lost),
                 fmt::format("{} are lost, and the verifications name {}", lost, named));
  client.sleep_for(kLeaderRecount);
  steps_.require(!client.is_healthy() || still_lost().empty(),
                 "healthy, although a verification has found lost objects");
  const std::set<std::string> refused = read_all(client, true);
  if (client.api.rng.chance(2, 3)) back_up(client, refused);
  steps_.activity = "deletes the lost objects";
  for (const std::string& name : named) {
    while (!client.ask_s3("DELETE", name).ok())
      client.pause();
  }
  if (!backup_.empty()) {
    back_up(client, {});
    end_backups(client);
  }
  while (!client.is_healthy()) {
    steps_.activity = "waits until the cluster is healthy: " + client.last_health;
    client.pause();
  }
}

}  // namespace drumlin::sim
