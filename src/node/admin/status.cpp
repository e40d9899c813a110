#include "node/admin/status.h"

#include <boost/json.hpp>

#include "api/admin/remotes.h"
#include "base/hash/digest.h"
#include "node/admin/capacity.h"

namespace drumlin::node {
namespace {

namespace json = boost::json;

json::array members_json(const StatusPage& parts) {
  json::array out;
  for (const Member& member : parts.config.members) {
    out.push_back(json::object{{"id", member.id.value()},
                               {"peer", member.peer.to_string()},
                               {"s3", member.s3.to_string()},
                               {"api", member.api.to_string()},
                               {"connected", parts.nodes.connected(member.id)}});
    const auto& nodes = parts.registry.get().nodes;
    if (const auto node = nodes.find(member.id); node != nodes.end())
      out.back().as_object()["state"] = name_of(node->second.state);
  }
  return out;
}

json::array shards_json(const StatusPage& parts) {
  json::array out;
  for (const replica::ShardStatus& shard : parts.replicas.status()) {
    json::object row{{"shard", shard.shard},
                     {"role", raft::to_string(shard.role)},
                     {"leader", shard.leader.value()},
                     {"term", shard.term.value()},
                     {"commit", shard.commit.value()},
                     {"applied", shard.applied.value()},
                     {"durable", shard.durable.value()},
                     {"last", shard.last.value()},
                     {"feature_level", shard.level}};
    if (!shard.migration.empty()) row["migration"] = shard.migration;
    if (!shard.loss.empty()) row["lost"] = shard.loss;
    if (shard.copies != 0) row["copies"] = shard.copies;  // complete copies, as the leader knows
    out.push_back(std::move(row));
  }
  return out;
}

json::object wal_json(const wal::Wal& wal, const std::string& policy) {
  json::array files;
  for (const wal::Wal::FileStatus& file : wal.files()) {
    files.push_back(json::object{{"path", file.path},
                                 {"first_lsn", file.first.value()},
                                 {"bytes", file.bytes},
                                 {"live_entries", file.live}});
  }
  json::array buckets;  // cumulative, as in Prometheus
  for (const auto& bucket : wal.sync_seconds().Collect().histogram.bucket) {
    const bool last = bucket.upper_bound > 1e9;
    buckets.push_back(
        json::object{{"le", last ? json::value("more") : json::value(bucket.upper_bound)},
                     {"count", bucket.cumulative_count}});
  }
  return {{"durable_lsn", wal.durable().value()},
          {"synced_lsn", wal.synced().value()},
          {"lag_records", wal.last() - wal.durable()},
          {"bytes", wal.bytes_appended()},
          {"retained_bytes", wal.retained_bytes()},
          {"queued_bytes", wal.queued_bytes()},
          {"sync_policy", policy},
          {"files", std::move(files)},
          {"sync_seconds", std::move(buckets)}};
}

json::object disk_json(const replica::Space& space) {
  return {{"state", replica::name_of(space.level())},
          {"free_bytes", space.free_bytes()},
          {"total_bytes", space.total_bytes()},
          {"reserve_bytes", space.reserve_bytes()},
          {"body_room_bytes", space.body_space().free_bytes}};
}

json::object clock_json(const replica::ClusterTime& clocks) {
  const replica::ClusterTime::Report report = clocks.report();
  json::array peers;
  for (const auto& peer : report.peers)
    peers.push_back(
        json::object{{"node", peer.node.value()}, {"offset_s", to_seconds(peer.ahead)}});
  return {{"offset_s", to_seconds(report.own)},
          {"clocks", report.now.clocks},
          {"agreed", report.now.sure},
          {"peers", std::move(peers)}};
}

// Each member is left out if it would be empty.
void add_capacity(const StatusPage& parts, json::object& out) {
  if (parts.data.drives != nullptr && parts.data.drives->all().size() > 1) {
    json::array list;
    for (const drives::DrivePtr& drive : parts.data.drives->all()) {
      if (!drive->is_system()) list.emplace_back(drive_json(parts, parts.replicas.space(), *drive));
    }
    out["drives"] = std::move(list);
  }
  if (const placement::Registry& registry = parts.registry.get(); registry.coding.changes != 0)
    out["coding"] = led_coding_json(registry, parts.replicas.coding_report());
}

// Earlier releases had only the members after "conditions".
void add_health(const health::Conditions& conditions, json::object& out) {
  out["conditions"] = health::to_json(conditions);
  const std::string why_not = health::why_not_ready(conditions);
  out["ready"] = why_not.empty();
  if (!why_not.empty()) out["why_not_ready"] = why_not;
  const health::Condition* const down = health::find(conditions, "shards_down");
  if (down != nullptr && why_not.empty()) out["degraded"] = down->cause;
  json::array warnings;
  for (const std::string& warning : health::warnings_of(conditions, "drive"))
    warnings.emplace_back(warning);
  for (const std::string& warning : health::warnings_of(conditions, "coding"))
    warnings.emplace_back("in the shards led here, " + warning);
  if (!warnings.empty()) out["warnings"] = std::move(warnings);
}

}  // namespace

std::string StatusPage::on(const api::GetStatus& /*request*/) const {
  const auto& cluster = identity.cluster_id;
  json::object out{
      {"node", config.id.value()},
      {"cluster", hex({reinterpret_cast<const char*>(cluster.data()), cluster.size()})},
      {"admitted", peer_disks.admitted()},
      {"boot", identity.boot},
      {"incarnation", identity.incarnation},
      {"engine", data.kv->engine()},
      {"members", members_json(*this)},
      {"wal", wal_json(*data.wal, config.wal_sync)},
      {"disk", disk_json(replicas.space())},
      {"clock", clock_json(*replicas.clocks())},
      {"shards", shards_json(*this)}};
  if (!version.empty()) out["version"] = version;
  add_health(monitor.conditions(), out);
  if (data.quarantine != nullptr && data.quarantine->stores() != nullptr) {
    out["damaged_store"] = "kept, because " + completeness.why_protected();
  }
  out["copies_wanted"] = registry.get().copies();
  if (const placement::Backlog& left = registry.get().backlog; left.moves > 0) {
    out["moves"] = json::object{
        {"moves_left", left.moves}, {"bytes_left", left.bytes}, {"seconds_left", left.seconds}};
  }
  add_capacity(*this, out);
  if (const shard::SiteView& view = monitor.site(); !view.record.key.empty())
    out["site"] = site::to_json(view, replicas.cluster_time(runtime.clock()));
  if (!monitor.remotes().each.empty()) out["remotes"] = api::remotes_json(monitor.remotes());
  out["known_feature_level"] = config.feature_level;
  return json::serialize(out) + "\n";
}

}  // namespace drumlin::node
