#include "node/admin/status.h"

#include "api/admin/remotes.h"
#include "base/hash/digest.h"
#include "node/admin/capacity.h"

namespace drumlin::node {
namespace {

void add_members(const StatusPage& parts, schema::NodeStatus& out) {
  const auto& nodes = parts.registry.get().nodes;
  for (const Member& member : parts.config.members) {
    out.members.push_back({member.id.value(), member.peer.to_string(), member.s3.to_string(),
                           member.api.to_string(), parts.nodes.connected(member.id)});
    if (const auto node = nodes.find(member.id); node != nodes.end())
      out.members.back().state = name_of(node->second.state);
  }
}

schema::ShardStatus describe_shard(const replica::ShardStatus& shard) {
  return {.shard = shard.shard,
          .role = std::string(raft::to_string(shard.role)),
          .leader = shard.leader.value(),
          .term = shard.term.value(),
          .commit = shard.commit.value(),
          .applied = shard.applied.value(),
          .durable = shard.durable.value(),
          .last = shard.last.value(),
          .feature_level = shard.level,
          .copies = shard.copies,
          .migration = shard.migration,
          .lost = shard.loss};
}

schema::WalStatus describe_wal(const wal::Wal& wal, const std::string& policy) {
  schema::WalStatus out{.durable_lsn = wal.durable().value(),
                        .synced_lsn = wal.synced().value(),
                        .lag_records = wal.last() - wal.durable(),
                        .bytes = wal.bytes_appended(),
                        .retained_bytes = wal.retained_bytes(),
                        .queued_bytes = wal.queued_bytes(),
                        .sync_policy = policy};
  for (const wal::Wal::FileStatus& file : wal.files())
    out.files.push_back({file.path, file.first.value(), file.bytes, file.live});
  for (const auto& bucket : wal.sync_seconds().Collect().histogram.bucket) {
    out.sync_seconds.push_back({"more", bucket.cumulative_count});
    if (bucket.upper_bound <= 1e9) out.sync_seconds.back().le = bucket.upper_bound;
  }
  return out;
}

schema::ClockStatus describe_clocks(const replica::ClusterTime::Report& report) {
  schema::ClockStatus out{to_seconds(report.own), report.now.clocks, report.now.sure};
  for (const auto& peer : report.peers)
    out.peers.push_back({peer.node.value(), to_seconds(peer.ahead)});
  return out;
}

void add_capacity(const StatusPage& parts, schema::NodeStatus& out) {
  const replica::Space& space = parts.replicas.space();
  out.disk = {std::string(name_of(space.level())), space.free_bytes(), space.total_bytes(),
              space.reserve_bytes(), space.body_space().free_bytes};
  if (parts.data.drives != nullptr) {
    for (const drives::DrivePtr& drive : parts.data.drives->all()) {
      if (!drive->is_system()) out.drives.push_back(describe_drive(parts, space, *drive));
    }
  }
  if (const placement::Registry& registry = parts.registry.get(); registry.coding.changes != 0)
    out.coding = led_coding(registry, parts.replicas.coding_report());
  if (const placement::Registry& registry = parts.registry.get(); registry.packing.changes != 0)
    out.packing = describe_packing(registry, parts.replicas.packing_report());
}

// Earlier releases had only the members after `conditions`.
void add_health(const health::Conditions& conditions, schema::NodeStatus& out) {
  out.conditions = health::to_schema(conditions);
  out.why_not_ready = health::why_not_ready(conditions);
  out.ready = out.why_not_ready.empty();
  const health::Condition* const down = health::find(conditions, "shards_down");
  if (down != nullptr && out.ready) out.degraded = down->cause;
  out.warnings = health::warnings_of(conditions, "drive");
  for (const std::string& warning : health::warnings_of(conditions, "coding"))
    out.warnings.push_back("in the shards led here, " + warning);
}

}  // namespace

schema::NodeStatus StatusPage::on(const api::GetStatus& /*request*/) const {
  const auto& cluster = identity.cluster_id;
  schema::NodeStatus out{
      .node = config.id.value(),
      .cluster = hex({reinterpret_cast<const char*>(cluster.data()), cluster.size()}),
      .version = std::string(version),
      .admitted = peer_disks.admitted(),
      .remotes = api::describe_remotes(monitor.remotes()),
      .boot = identity.boot,
      .incarnation = identity.incarnation,
      .engine = std::string(data.kv->engine()),
      .known_feature_level = config.feature_level,
      .copies_wanted = registry.get().copies(),
      .wal = describe_wal(*data.wal, config.wal_sync),
      .clock = describe_clocks(replicas.clocks()->report())};
  add_members(*this, out);
  for (const replica::ShardStatus& shard : replicas.status())
    out.shards.push_back(describe_shard(shard));
  add_health(monitor.conditions(), out);
  if (data.quarantine != nullptr && data.quarantine->stores() != nullptr)
    out.damaged_store = "kept, because " + completeness.why_protected();
  if (const placement::Backlog& left = registry.get().backlog; left.moves > 0)
    out.moves = {left.moves, left.bytes, left.seconds};
  add_capacity(*this, out);
  if (const shard::SiteView& view = monitor.site(); !view.record.key.empty())
    out.site = site::describe(view, replicas.cluster_time(runtime.clock()));
  return out;
}

}  // namespace drumlin::node
