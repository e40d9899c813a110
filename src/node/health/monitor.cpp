#include "node/health/monitor.h"

#include <algorithm>
#include <utility>

#include "iam/roles.h"
#include "node/admin/capacity.h"
#include "node/health/rules.h"
#include "router/buckets/buckets.h"
#include "router/site_gate.h"

namespace drumlin::node::health {
namespace {

constexpr Duration kWatchInterval = 500ms;
constexpr Duration kImpatientInterval = 100ms;
constexpr Duration kCatalogueTimeout = 2s;
constexpr Duration kPrepareInterval = 1s;
constexpr Duration kRolesInterval = 60s;
constexpr Duration kRolesRetry = 3s;

// Long enough for the followers of a dead leader to notice, and to elect another.
Duration election_timeout(const Config& config) {
  return kWatchInterval + 2 * config.timers.tick * config.timers.election_ticks_max;
}

// A replica has a low level also before it has applied its log, as after a crash. Only a leader
// that has applied it can tell that the shard waits for a member which does not answer.
bool is_level_held_back(const replica::ReplicaSet& replicas, replica::Group& group,
                        uint32_t level) {
  if (group.applier().level() >= level) return false;
  const raft::Raft& core = group.core();
  const bool is_current = core.role() == raft::Role::kLeader && !core.state_lost() &&
                          group.applier().applied_term() == core.term();
  return std::ranges::any_of(core.members().all(), [&](NodeId node) {
    const std::optional<uint32_t> served = replicas.level_of(node);
    return served ? *served < level : is_current;
  });
}

}  // namespace

bool Monitor::is_away(NodeId node) const {
  return !parts_.nodes.connected(node);
}

void Monitor::run(Cancellation& stop, const std::function<void()>& watched) {
  const Clock& clock = parts_.runtime.clock();
  do {
    const bool takes_part =
        parts_.replicas.holds(0) && !parts_.replicas.group(0)->life().set_aside();
    const bool answered = takes_part || ask_catalogue();
    if (answered) catalogue_answered_at_ = clock.now();
    catalogue_answers_ = catalogue_answered_at_ &&
                         clock.now() - *catalogue_answered_at_ < election_timeout(parts_.config);
    for (const NodeId peer : parts_.nodes.peers()) {
      if (!is_away(peer)) connected_at_[peer] = clock.now();
    }
    count_dropped_log_lines();
    if (!stop.cancelled()) watched();
  } while (
      parts_.runtime.sleep_for(catalogue_answered_at_ ? kWatchInterval : kImpatientInterval, &stop)
          .ok());
}

// While the log takes nothing, the warning is dropped too, so it is repeated until it gets through.
void Monitor::count_dropped_log_lines() {
  observe::Counter& counted = parts_.observer.metrics.counter(
      "drumlin_log_lines_dropped_total", "Log lines that standard error or the file did not take.");
  const uint64_t lines = parts_.hooks.dropped_log_lines ? parts_.hooks.dropped_log_lines() : 0;
  if (static_cast<double>(lines) <= counted.Value()) return;
  counted.Increment(static_cast<double>(lines) - counted.Value());
  parts_.observer.log.warn("log", "lines were dropped, because their reader did not take them",
                           {{"since_start", lines}});
}

void Monitor::watch_roles(Cancellation& stop) {
  std::optional<uint64_t> version;  // of the table that was examined
  // Only a restore can add such a role, but a repair should show soon.
  while (
      parts_.runtime.sleep_for(version && open_roles_.empty() ? kRolesInterval : kRolesRetry, &stop)
          .ok()) {
    if (!parts_.replicas.admitted()) continue;
    const auto table = parts_.router.ask(
        store::GetUsers{}, store::for_front(after(parts_.runtime.clock(), kWatchInterval)));
    if (!table.ok() || (*table)->version() == version) continue;
    version = (*table)->version();
    open_roles_ = iam::open_roles(**table);
  }
}

void Monitor::watch_buckets(Cancellation& stop) {
  constexpr Duration kTimeout = 10s;
  for (Duration pause = kTimeout; parts_.runtime.sleep_for(pause, &stop).ok();) {
    auto found = parts_.router.buckets().find_narrow(after(parts_.runtime.clock(), kTimeout));
    pause = found.ok() ? Duration(1min) : kTimeout;
    if (found.ok()) narrow_buckets_ = std::move(*found);
    backup_lag_ = {};
    parts_.observer.metrics.read_gauges(
        [this](const std::string& name, const observe::Labels& labels, double seconds) {
          if (name == "drumlin_consumer_lag_seconds" &&
              labels.at("consumer").starts_with(shard::kBackupConsumer))
            backup_lag_ = std::max<Duration>(backup_lag_, static_cast<int64_t>(seconds) * 1s);
        });
  }
}

bool Monitor::complete_remotes() const {
  // A standby refuses questions about its change feeds.
  if (site().record.follows() || (remotes().complete && !remotes().each.empty())) return true;
  const store::Call call{after(parts_.runtime.clock(), parts_.config.limits.request_timeout),
                         {auth::Principal::root(), store::kManageRemotes}};
  const auto records = parts_.router.ask(store::ListRemotes{}, call);
  if (!records.ok()) return false;
  if (records->each.empty() && remotes().each.empty()) return true;
  const auto states = parts_.router.ask(store::ListRemotes{/*with_state=*/true}, call);
  return states.ok() && states->complete;
}

// Only a leader answers GetMembers.
bool Monitor::ask_catalogue() {
  const placement::Nodes holders = parts_.replicas.holders(0);
  std::vector<NodeId> asked = parts_.nodes.connected_peers();
  std::erase_if(asked, [&](NodeId node) {
    return catalogue_leader_ == NodeId() ? !holders.contains(node) : node != catalogue_leader_;
  });
  auto answers = parts_.nodes.call_all(asked, replica::GetMembers{0},
                                       after(parts_.runtime.clock(), kCatalogueTimeout));
  std::erase_if(answers, [](const auto& each) { return !each.second.ok(); });
  catalogue_leader_ = answers.empty() ? NodeId() : answers.begin()->first;
  // Earlier releases do not know the request. Their connections have to do.
  return !answers.empty() || std::ranges::any_of(holders, [this](NodeId node) {
    return parts_.agreement.level_of(node).value_or(shard::kMembership) < shard::kMembership;
  });
}

void Monitor::become_ready() {
  const auto can_serve = [this] {
    Facts now = facts();
    now.setup_pending.reset();
    now.site = {};  // a fenced site has started too, and its operator needs it
    return why_not_ready(judge(now)).empty();
  };
  while (!can_serve()) {
    if (!parts_.runtime.sleep_for(kStartPollInterval, &parts_.failed).ok()) return;
  }
  while (parts_.hooks.prepare) {
    const Status prepared = parts_.hooks.prepare(parts_.observer.log);
    const shard::SiteRole role = site().record.role;
    const bool of_other_site =
        role == shard::SiteRole::kStandby || role == shard::SiteRole::kFenced;
    if (!prepared.ok() && of_other_site)
      parts_.observer.log.info("setup", "the set-up is not applied: this site takes no writes");
    if (prepared.ok() || of_other_site) {
      parts_.hooks.prepare = nullptr;
      break;
    }
    const std::string why = prepared.message();
    if (std::exchange(setup_error_, why) != why && !parts_.failed.cancelled())
      parts_.observer.log.warn("setup", "cannot apply the set-up; retrying", {{"why", why}});
    if (!parts_.runtime.sleep_for(kPrepareInterval, &parts_.failed).ok()) return;
  }
  if (parts_.hooks.ready) parts_.hooks.ready();
}

void Monitor::add_replicas(Facts& out) const {
  for (replica::ShardStatus& shard : parts_.replicas.status()) {
    replica::Group& group = *parts_.replicas.group(shard.shard);
    out.replicas[shard.shard] = {
        shard.leader,
        shard.down,
        std::move(shard.loss),
        shard.copies,
        shard.level < parts_.config.feature_level,
        std::move(shard.migration),
        group.life().set_aside(),
        group.core().members(),
        shard.level >= shard::kErasureCoding,
        is_level_held_back(parts_.replicas, group, parts_.config.feature_level)};
  }
  const auto own = out.registry->nodes.find(out.self);
  if (own == out.registry->nodes.end() || own->second.boot_range == 0) return;
  // A replica that has just moved away keeps its log for as long as the registry names it.
  for (const auto& [id, group] : parts_.replicas.groups()) {
    const auto number = static_cast<uint32_t>(id.value());
    if (!group->life().held() && group->core().last_index() == LogIndex() &&
        out.registry->shards.at(number).voters.contains(out.self)) {
      out.on_former_disk.insert(number);
    }
  }
}

void Monitor::add_peers(Facts& out) const {
  const Instant now = parts_.runtime.clock().now();
  for (const NodeId peer : parts_.nodes.peers()) {
    if (!is_away(peer)) continue;
    out.away.insert(peer);
    if (parts_.nodes.loses_large_packets(peer)) out.small_packets_only.insert(peer);
    const auto seen = connected_at_.find(peer);
    if (seen == connected_at_.end() || now - seen->second > election_timeout(parts_.config))
      out.long_away.insert(peer);
  }
  out.catalogue_answers = catalogue_answers_;
  out.catalogue_copy_problem = parts_.catalogue_copy.why_outdated();
  out.settings_differ = parts_.agreement.differs();
  if (out.settings_differ.empty()) {
    out.settings_differ = parts_.agreement.differs_from_as_many();
    out.settings_tie = !out.settings_differ.empty();
  }
  out.other_access = parts_.agreement.with_other_access_settings();
  out.other_key_ring = parts_.agreement.with_other_key_ring();
  out.cluster_secret = parts_.agreement.cluster_secret_change();
  out.root_key = parts_.agreement.root_key_change();
  out.with_one_secret_only = parts_.agreement.with_one_secret_only();
  out.new_access_key_is_taken = parts_.rotation.new_access_key_is_taken();
  const replica::ClusterTime::Report clocks = parts_.replicas.clocks()->report();
  out.clock_ahead = clocks.own;
  out.clock_step = clocks.step;
  // The median is also unsure while too few nodes answer, which other conditions report.
  out.clocks_agree =
      clocks.now.sure || std::ranges::all_of(clocks.peers, [&](const auto& peer) {
        return std::chrono::abs(peer.ahead - clocks.own) <= replica::ClusterTime::kBound;
      });
}

void Monitor::add_storage(Facts& out) const {
  replica::ReplicaSet& replicas = parts_.replicas;
  out.space = replicas.space().level();
  out.short_for_bodies = replicas.space().short_for_bodies();
  out.disk = replicas.space().disk();
  if (replicas.disk_health().hangs()) out.hanging_disk = parts_.runtime.disk().root();
  if (parts_.data.drives != nullptr) {
    for (const drives::DrivePtr& drive : parts_.data.drives->all()) {
      if (drive->is_system()) continue;
      out.drives.push_back({drive->path, id_text_of(*drive), drive->state(), drive->problem,
                            drive->file_system, drive->other_node});
    }
    out.drive_space = parts_.data.drives->data_space();
    // Each drive keeps a rest that is too small for a chunk.
    if (out.drive_space.free_bytes < out.drives.size() * parts_.config.chunk_bytes)
      out.drive_space.free_bytes = 0;
  }
  out.copies_in_files = parts_.services.options.copies_in_files;
  out.packs = parts_.registry.get().packing.on;
  out.without_sound_state = parts_.completeness.without_sound_state();
  if (parts_.data.quarantine != nullptr && parts_.data.quarantine->stores() != nullptr)
    out.damaged_store = parts_.completeness.why_protected();
  const replica::MissingBodies::Summary missing = replicas.missing_bodies();
  out.fetches_bodies = missing.fetching();
  out.bodies_to_fetch = missing.wanted + missing.overdue;
  out.bodies_missing_for =
      parts_.runtime.clock().now() - std::min(missing.since, parts_.runtime.clock().now());
  out.bodies_given_up = missing.lost;
  out.bodies_on_absent_drives = missing.away;
  out.bodies_overdue = missing.overdue;
  out.stray_shards = replicas.collector().shards_with_stray_copies();
  out.awaits_repair = replicas.repair().awaits_repair();
  out.awaits_scrub = replicas.damage_record().awaits_scrub();
  out.has_unrepairable = replicas.repair().has_unrepairable();
  out.files = replicas.repair().faulty_files();
  if (const Status damage = parts_.services.kv.upkeep().damage(); !damage.ok())
    out.store_damage = observe::json_safe(damage.to_string());
  out.has_last_copy = replica::has_last_copy(parts_.services);
  out.coding = replicas.coding_report();
  if (const replica::PackingBlockage packing = replicas.packing_blockage();
      packing.since != kNever) {
    out.packing_problem = packing.why;
    out.packing_blocked_for = parts_.runtime.clock().now() - packing.since;
  }
}

void Monitor::add_services(Facts& out) const {
  out.open_roles = open_roles_;
  out.narrow_buckets = narrow_buckets_;
  out.backup_lag = backup_lag_;
  if (parts_.audit != nullptr) {
    out.audit_error = parts_.audit->write_error();
    out.audit_refuses = parts_.audit->failing();
  }
  if (parts_.configured.tls != nullptr)
    out.certificate_left = parts_.configured.tls->not_after() - parts_.runtime.clock().wall();
  if (parts_.configured.key_server == nullptr) return;
  out.key_server_down = parts_.configured.key_server->is_down();
  parts_.observer.metrics.read_gauges(
      [&](const std::string& name, const observe::Labels&, double value) {
        if (name == "drumlin_transit_token_expiring") out.key_server_token_expires = value != 0;
      });
}

Facts Monitor::facts() const {
  Facts out;
  out.self = parts_.config.id;
  out.host = parts_.config.host;
  out.machine = drives_of(parts_.hooks.machine);
  if (parts_.config.feature_level < shard::kNewestLevel)
    out.feature_limit = parts_.config.feature_level;
  out.registry = &parts_.registry.get();
  out.disk_admitted = parts_.peer_disks.admitted();
  if (!out.disk_admitted) {
    out.waits_for = parts_.peer_disks.waits_for();
    out.peer_address = parts_.config.self().peer.to_string();
  }
  out.former_peer = parts_.peer_disks.former_peer();
  out.first_boot = parts_.peer_disks.is_first_boot();
  out.takes_part = parts_.replicas.admitted();
  if (parts_.hooks.prepare) out.setup_pending = setup_error_;
  add_replicas(out);
  add_peers(out);
  add_storage(out);
  add_services(out);
  const shard::SiteView& view = site();
  out.site = site::figures_of(view, parts_.replicas.cluster_time(parts_.runtime.clock()));
  if (!view.record.peer.empty()) out.site_peer = view.record.peer.front();
  out.site_problem = view.report.problem;
  if (parts_.site != nullptr) out.unfenced_copies = parts_.site->unfenced_copies();
  out.remotes = remotes().each;
  return out;
}

const shard::SiteView& Monitor::site() const {
  return parts_.router.site().known();
}

Conditions Monitor::conditions() const {
  return judge(facts());
}

}  // namespace drumlin::node::health
