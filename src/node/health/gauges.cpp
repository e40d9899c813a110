#include "node/health/gauges.h"

#include <algorithm>
#include <array>
#include <limits>

#include "node/admin/capacity.h"
#include "node/health/rules.h"
#include "runtime/reactors.h"

namespace drumlin::node {
namespace {

struct LoadGauge {
  const char* name;
  const char* help;
  size_t (*measure)(const Gauges::Parts& parts);
};

// Gauges that are zero on an idle node.
constexpr std::array<LoadGauge, 12> kLoadGauges = {{
    {"drumlin_s3_requests_in_progress", "S3 requests that this node is serving.",
     [](const Gauges::Parts& parts) { return parts.s3_requests(); }},
    {"drumlin_body_bytes_in_use", "Memory taken by bodies and listings of S3 requests.",
     [](const Gauges::Parts& parts) { return parts.router.body_bytes_in_use(); }},
    {"drumlin_large_bodies_in_progress", "Large bodies that clients of this node are writing.",
     [](const Gauges::Parts& parts) { return parts.router.open_drafts(); }},
    {"drumlin_chunk_bytes_behind",
     "Bytes of large bodies that a majority has stored and slow replicas still receive.",
     [](const Gauges::Parts& parts) { return parts.router.chunk_bytes_behind(); }},
    {"drumlin_shard_calls_waiting",
     "Writes and reads that wait for a majority in shards led by this node.",
     [](const Gauges::Parts& parts) { return parts.replicas.waiting(); }},
    {"drumlin_uncommitted_bytes", "Bytes of uncommitted writes in shards led by this node.",
     [](const Gauges::Parts& parts) { return parts.services.uncommitted_bytes; }},
    {"drumlin_snapshots_in_progress", "Shards whose state this node is sending to others.",
     [](const Gauges::Parts& parts) { return parts.replicas.snapshots_in_progress(); }},
    {"drumlin_wal_queued_bytes", "Bytes that wait to be written to the log.",
     [](const Gauges::Parts& parts) { return parts.data.wal->queued_bytes(); }},
    {"drumlin_disk_assumed_bytes",
     "Recent writes that count as used space, in addition to what the disk has reported.",
     [](const Gauges::Parts& parts) { return size_t{parts.replicas.space().assumed_bytes()}; }},
    {"drumlin_rpc_requests_in_progress", "Requests of other nodes that this node is serving.",
     [](const Gauges::Parts& parts) { return parts.peer_server.requests_in_progress(); }},
    {"drumlin_rpc_calls_in_progress", "Requests of this node that other nodes have not answered.",
     [](const Gauges::Parts& parts) {
       size_t calls = 0;
       for (const rpc::Peer* const peer : parts.peers.all())
         calls += peer->calls_in_progress();
       return calls;
     }},
    {"drumlin_rpc_queued_bytes", "Bytes that wait to be sent to other nodes.",
     [](const Gauges::Parts& parts) {
       size_t bytes = 0;
       for (const rpc::Peer* const peer : parts.peers.all())
         bytes += peer->queued_bytes();
       return bytes;
     }},
}};

void set_gauge(const Gauges::Parts& parts, const char* name, const char* help, uint64_t value,
               const observe::Labels& labels = {}) {
  parts.observer.metrics.gauge(name, help, labels).Set(static_cast<double>(value));
}

// By state and not by path, because the series of a removed drive could not be removed.
void measure_drives(const Gauges::Parts& parts) {
  using State = drives::DriveEntry::State;
  const std::vector<drives::DrivePtr> none;
  const std::vector<drives::DrivePtr>& all =
      parts.data.drives != nullptr ? parts.data.drives->all() : none;
  for (const State state : {State::kActive, State::kDraining, State::kStalled, State::kFailed,
                            State::kMissing, State::kUnlabelled}) {
    const auto count = std::ranges::count_if(all, [state](const drives::DrivePtr& drive) {
      return !drive->is_system() && drive->state() == state;
    });
    set_gauge(parts, "drumlin_drives", "Data drives of this node in each state.",
              static_cast<uint64_t>(count), {{"state", std::string(name_of(state))}});
  }
  const DiskSpace space =
      parts.data.drives != nullptr ? parts.data.drives->data_space() : DiskSpace();
  set_gauge(parts, "drumlin_drives_free_bytes",
            "Free space on the active data drives, without their reserves.", space.free_bytes);
  set_gauge(parts, "drumlin_drives_total_bytes", "Size of the active data drives.",
            space.total_bytes);
  set_gauge(parts, "drumlin_bodies_in_segments",
            "Large bodies that are still to move from segments to files.",
            parts.replicas.chunk_upkeep().bodies_in_rows());
}

void measure_first_reactor(const Gauges::Parts& parts) {
  observe::Counter& seconds =
      parts.observer.metrics.counter("drumlin_first_reactor_cpu_seconds_total",
                                     "CPU time of the thread that runs the shards of this node.");
  seconds.Increment(to_seconds(parts.runtime.cpu_time()) - seconds.Value());
}

// Yields.
void measure_fibers(const Gauges::Parts& parts) {
  size_t fibers = parts.runtime.domain().fibers();
  for (Runtime* const other : parts.runtime.other_reactors()) {
    fibers += call_on(parts.runtime, *other, "count fibers",
                      [other] { return other->domain().fibers(); });
  }
  set_gauge(parts, "drumlin_fibers", "Fibers on all reactors of this node.", fibers);
}

void measure_coding(const Gauges::Parts& parts) {
  const replica::CodingReport report = parts.replicas.coding_report();
  set_gauge(parts, "drumlin_coding_body_bytes",
            "Bytes of the bodies that are coded or wait for it, in shards led by this node.",
            report.coded_bytes + report.copied_bytes);
  set_gauge(parts, "drumlin_coding_stored_bytes", "What those bodies take on all drives.",
            stored_bytes_of(parts.registry.get(), report));
  set_gauge(parts, "drumlin_coding_backlog_bodies",
            "Bodies that wait for their conversion, in shards led by this node.",
            report.backlog_bodies);
  set_gauge(parts, "drumlin_coding_backlog_bytes", "Bytes of those bodies.", report.backlog_bytes);
  set_gauge(parts, "drumlin_coding_blocked",
            "1 while a shard led by this node cannot convert its bodies, else 0.",
            report.problem.empty() ? 0 : 1);
  set_gauge(parts, "drumlin_coding_degraded_bodies",
            "Coded bodies that lack a fragment, in shards led by this node.",
            report.degraded_bodies);
  set_gauge(parts, "drumlin_coding_unreadable_bodies",
            "Those of them that have too few fragments to be read.", report.unreadable_bodies);
  set_gauge(parts, "drumlin_coding_fragments_to_restore",
            "Fragments that are to be rebuilt or moved, in shards led by this node.",
            report.fragments_to_restore);
}

void measure_packing(const Gauges::Parts& parts) {
  const replica::PackingReport report = parts.replicas.packing_report();
  const shard::PackTotals& totals = report.totals;
  set_gauge(parts, "drumlin_packs_backlog_bodies",
            "Small bodies that wait for a pack, in shards led by this node.",
            totals.waiting_bodies);
  set_gauge(parts, "drumlin_packs_backlog_bytes", "Bytes of those bodies.", totals.waiting_bytes);
  set_gauge(parts, "drumlin_packs", "Packs of small bodies, in shards led by this node.",
            totals.packs);
  set_gauge(parts, "drumlin_packs_live_bytes", "Bytes of existing bodies in those packs.",
            totals.member_bytes);
  set_gauge(parts, "drumlin_packs_waste_bytes", "Bytes of deleted bodies in those packs.",
            totals.waste_bytes());
  set_gauge(parts, "drumlin_packs_blocked",
            "1 while a shard led by this node cannot pack or repack its bodies, else 0.",
            report.problem.empty() ? 0 : 1);
}

}  // namespace

Gauges::Gauges(const Parts& parts)
    : parts_(parts),
      ready_(
          parts.observer.metrics.gauge("drumlin_ready", "1 while /health/ready succeeds, else 0.")),
      leaderless_(parts.observer.metrics.gauge("drumlin_shards_leaderless",
                                               "Shards on this node without a known leader.")),
      short_of_copies_(parts.observer.metrics.gauge(
          "drumlin_shards_short_of_copies",
          "Shards led by this node of which fewer replicas are whole than there should be.")),
      damaged_(parts.observer.metrics.gauge(
          "drumlin_shards_damaged",
          "Shards on this node that have lost something which is not back yet.")) {
  measure_peers();
  measure_moves();
  for (const LoadGauge& work : kLoadGauges)
    work_.push_back(&parts.observer.metrics.gauge(work.name, work.help));
  parts.observer.metrics
      .gauge("drumlin_build_info", "Always 1; the label holds the version.",
             {{"version", parts.version}})
      .Set(1);
  parts.observer.metrics
      .gauge("drumlin_start_time_seconds", "Start time of this node, in seconds since 1970-01-01.")
      .Set(static_cast<double>(unix_nanos(parts.runtime.clock().wall())) * 1e-9);
}

void Gauges::measure_peers() {
  // A series cannot be removed, and 0 would raise an alert for a node that has left.
  for (const auto& [node, gauge] : connected_)
    gauge->Set(std::numeric_limits<double>::quiet_NaN());
  for (const rpc::Peer* const peer : parts_.peers.all()) {
    observe::Gauge*& gauge = connected_[peer->node()];
    if (gauge == nullptr) {
      gauge = &parts_.observer.metrics.gauge("drumlin_peer_connected",
                                             "1 while this node is connected to the peer, else 0.",
                                             {{"peer", peer->node().to_string()}});
    }
    gauge->Set(peer->connected(rpc::Lane::kControl) ? 1 : 0);
  }
}

void Gauges::measure_moves() {
  const placement::Registry& registry = parts_.registry.get();
  const auto set = [this](const char* name, const char* help, uint64_t value) {
    set_gauge(parts_, name, help, value);
  };
  set("drumlin_moves_left", "Shards of the cluster that are moving, or planned to.",
      registry.backlog.moves);
  set("drumlin_move_bytes_left", "Bytes that those moves must copy.", registry.backlog.bytes);
  set("drumlin_move_seconds_left", "The time that those moves are expected to take.",
      registry.backlog.seconds);
  set("drumlin_nodes_dead", "Nodes that have been silent for so long that they are emptied.",
      static_cast<uint64_t>(std::ranges::count_if(registry.nodes, [](const auto& each) {
        return each.second.state == placement::NodeRecord::State::kDead;
      })));
}

void Gauges::measure_health() {
  const health::Conditions conditions = parts_.monitor.conditions();
  ready_.Set(health::why_not_ready(conditions).empty() ? 1 : 0);
  for (const health::Rule& rule : health::all_rules()) {
    set_gauge(parts_, "drumlin_condition", "1 while this node reports the condition, else 0.",
              health::find(conditions, rule.id) == nullptr ? 0 : 1,
              {{"id", std::string(rule.id)}, {"severity", std::string(name_of(rule.severity))}});
  }
}

std::string Gauges::on(const api::GetMetrics& /*request*/) {
  usage_.refresh();
  measure_fibers(parts_);
  measure();
  return parts_.observer.metrics.render();
}

// A figure that is not known has no sample, so that it does not read as 0.
void Gauges::measure_site() {
  const site::Figures site =
      site::figures_of(parts_.monitor.site(), parts_.replicas.cluster_time(parts_.runtime.clock()));
  const auto show = [this](const char* name, const char* help, const auto& value) {
    parts_.observer.metrics.remove_gauges(name);
    if (value) parts_.observer.metrics.gauge(name, help).Set(static_cast<double>(*value));
  };
  for (const char* role : {"primary", "standby", "fenced"}) {
    set_gauge(parts_, "drumlin_site_role",
              "1 for the role of this cluster, if it has a second site.", site.role == role ? 1 : 0,
              {{"role", role}});
  }
  show("drumlin_site_lag_seconds", "Age of the moment that the standby shows.",
       site.lag ? std::optional(to_seconds(*site.lag)) : std::nullopt);
  show("drumlin_site_waiting_bytes", "Bytes that the primary has written since that moment.",
       site.paired ? site.waiting_bytes : std::nullopt);
  show("drumlin_site_feed_room_bytes", "Room left in the fullest shard's feed for the standby.",
       site.feed_room);
}

void Gauges::measure() {
  measure_site();
  measure_health();
  measure_peers();
  measure_moves();
  measure_drives(parts_);
  measure_coding(parts_);
  measure_packing(parts_);
  measure_first_reactor(parts_);
  const size_t copies = parts_.registry.get().copies();
  size_t leaderless = 0;
  size_t short_of_copies = 0;
  size_t damaged = 0;
  for (const replica::ShardStatus& shard : parts_.replicas.status()) {
    const size_t wanted = std::min(copies, shard.members);
    leaderless += shard.leader == NodeId() ? 1 : 0;
    // 0: no leader, or a new one that does not know the number yet.
    short_of_copies += shard.copies != 0 && shard.copies < wanted ? 1 : 0;
    damaged += shard.loss.empty() ? 0 : 1;
  }
  leaderless_.Set(static_cast<double>(leaderless));
  short_of_copies_.Set(static_cast<double>(short_of_copies));
  damaged_.Set(static_cast<double>(damaged));
  for (size_t i = 0; i < kLoadGauges.size(); ++i)
    work_[i]->Set(static_cast<double>(kLoadGauges[i].measure(parts_)));
}

}  // namespace drumlin::node
