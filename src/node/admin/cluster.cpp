// The nodes of the cluster, and the moves between them.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include "base/codec.h"
#include "membership/controller.h"
#include "membership/join.h"
#include "node/admin/admin.h"
#include "node/admin/capacity.h"
#include "placement/changes.h"
#include "placement/disks.h"
#include "placement/survival.h"

namespace drumlin::node {
namespace {

using placement::Registry;

constexpr Duration kClusterChangeTimeout = 10s;
constexpr Duration kMaxSlotCountWait = 5s;
constexpr Duration kSlotCountPollInterval = 250ms;

// Adds the next step of that condition, if this node has it.
std::string with_remedy(std::string text, const health::Monitor& monitor, std::string_view id) {
  const health::Conditions conditions = monitor.conditions();
  if (const health::Condition* const found = health::find(conditions, id))
    text += ": " + found->next;
  return text;
}

Status refuse_other_nodes_on_machine() {
  return {Code::kFailedPrecondition,
          "a server on several directories keeps their number, and no other node can join it. To "
          "exchange a drive, use `drumlin admin replace PATH`; to get more drives or machines, "
          "start a new store and use `drumlin import`"};
}

// The registry together with the nodes' reports, for operators.
class ClusterPage {
 public:
  ClusterPage(const ClusterAdmin& parts, Registry registry, membership::Survey survey)
      : parts_(parts),
        registry_(std::move(registry)),
        survey_(std::move(survey)),
        leaders_(survey_.leaders(registry_.shards.size())),
        load_(survey_.load(registry_.shards.size())),
        holdings_(survey_.holdings(registry_)),
        planned_(placement::plan_moves(registry_, load_)),
        drives_(drives_of(parts.machine)) {}

  schema::Cluster describe(schema::Strings cost = {}) const {
    const placement::Backlog left = placement::backlog_of(
        registry_, load_, planned_, membership::expected_bytes_per_s(parts_.config));
    schema::Cluster out{.version = registry_.version,
                        .replicas = registry_.factor,
                        .copies = registry_.copies(),
                        .catalogue_copies = registry_.copies_of(0),
                        .balance = registry_.balance == Registry::Balance::kOn,
                        .fixed = registry_.version == 0 || registry_.is_fixed(),
                        .moves_left = left.moves,
                        .bytes_left = left.bytes,
                        .seconds_left = left.seconds,
                        .warnings = warnings(),
                        .cost = std::move(cost)};
    for (const Member& member : membership::members_of(registry_, parts_.given.members))
      out.nodes.push_back(describe_node(member));
    for (uint32_t number = 0; number < registry_.shards.size(); ++number) {
      const placement::ShardRecord& shard = registry_.shards[number];
      if (shard.moving) out.moving.push_back(describe_move(number, shard.target));
      out.shards.push_back({number, leaders_[number].first.value(), shard.voters, shard.holders,
                            object_bytes(number)});
    }
    for (const placement::Move& move : planned_) {
      // The last move of a shard includes the earlier ones.
      const auto same_shard = [&](const placement::Move& each) { return each.shard == move.shard; };
      if (&*std::find_if(planned_.rbegin(), planned_.rend(), same_shard) != &move) continue;
      out.planned.emplace_back(describe_move(move.shard, move.target)).reason =
          name_of(move.reason);
    }
    if (registry_.coding.changes != 0) out.coding = cluster_coding(registry_, survey_);
    return out;
  }

 private:
  uint64_t object_bytes(uint32_t number) const {
    const membership::NodeReport::Shard* const shard = leaders_[number].second;
    return shard == nullptr ? 0 : shard->bytes;
  }

  schema::Move describe_move(uint32_t number, const placement::Replicas& target) const {
    const placement::ShardRecord& shard = registry_.shards[number];
    return {number, shard.moving ? shard.voters : shard.holders, target.all(),
            placement::bytes_to_copy(shard, target, load_.shards[number].bytes)};
  }

  schema::ClusterNode describe_node(const Member& member) const {
    const placement::NodeRecord& node = registry_.nodes.at(member.id);
    const auto report = survey_.nodes.find(member.id);
    const bool up = report != survey_.nodes.end();
    schema::ClusterNode out{member.id.value(),
                            std::string(name_of(node.state)),
                            up,
                            node.zone,
                            node.host,
                            member.peer.to_string(),
                            member.s3.to_string(),
                            member.api.to_string()};
    // A replica counts until the node has deleted it.
    out.replicas =
        std::max<size_t>(registry_.shards_held_by(member.id), up ? report->second.replicas : 0);
    out.slots = survey_.coding().slots[member.id];
    for (uint32_t number = 0; number < registry_.shards.size(); ++number) {
      if (registry_.shards[number].holders.contains(member.id)) out.bytes += object_bytes(number);
      if (leaders_[number].first == member.id) ++out.leaders;
    }
    if (up) {
      out.free_bytes = report->second.free;
      out.total_bytes = report->second.capacity;
      out.unusable_drives = report->second.unusable_drives;
    }
    if (up && report->second.system_capacity != 0) {
      out.system_free_bytes = report->second.system_free;
      out.system_total_bytes = report->second.system_capacity;
    }
    if (const MachineDrive* const drive = drive_of(drives_, member.id)) {
      out.drive = drive->path;
      if (!drive->problem.empty()) out.drive_problem = drive->problem + ": " + drive->remedy;
    }
    if (node.state == placement::NodeRecord::State::kDraining) {
      const Status removable = placement::check_removal(registry_, holdings_, member.id);
      if (!removable.ok()) out.removal_waits = removable.message();
    }
    return out;
  }

  // Shards that should leave a node or get more copies, and for which no move is planned.
  size_t stuck_shards() const {
    const placement::Nodes active = registry_.active();
    const size_t copies = registry_.copies();
    size_t stuck = 0;
    for (uint32_t number = 0; number < registry_.shards.size(); ++number) {
      const placement::Nodes target = registry_.shards[number].target.all();
      const bool placed = std::ranges::includes(active, target) && target.size() >= copies;
      const bool planned = std::ranges::count(planned_, number, &placement::Move::shard) > 0;
      if (!placed && !planned && load_.shards[number].led) ++stuck;
    }
    return stuck;
  }

  // A cluster on loopback is meant to share one machine.
  void warn_of_machines(schema::Strings& out) const {
    std::map<std::string, NodeId> first_of_machine;
    std::map<std::string, NodeId> first_of_host;
    for (const auto& [id, report] : survey_.nodes) {
      if (report.boot_id.empty() || !registry_.nodes.contains(id) ||
          is_loopback(registry_.nodes.at(id).address.host)) {
        continue;
      }
      const NodeId first = first_of_machine.try_emplace(report.boot_id, id).first->second;
      const std::string& host = registry_.nodes.at(id).host;
      const NodeId namesake = first_of_host.try_emplace(host, id).first->second;
      if (!host.empty() && survey_.nodes.at(namesake).boot_id != report.boot_id) {
        out.emplace_back(
            fmt::format("nodes {} and {} have the same node.host, but run on two machines: unless "
                        "these fail together, give each its own",
                        namesake.value(), id.value()));
      }
      if (registry_.on_host_of(id, placement::Nodes{first}) > 0) continue;
      out.emplace_back(fmt::format(
          "nodes {} and {} run on one machine, and may hold the same data: give both the same "
          "node.host",
          first.value(), id.value()));
    }
  }

  void warn_of_waits(schema::Strings& out) const {
    uint64_t awaited = 0;
    for (const auto& [id, report] : survey_.nodes)
      awaited = std::max(awaited, report.awaited_bodies);
    std::vector<std::string> absent;
    for (const auto& [id, node] : registry_.nodes) {
      const auto report = survey_.nodes.find(id);
      if (report == survey_.nodes.end()) {
        absent.push_back(fmt::format("node {}", id.value()));
      } else if (report->second.unusable_drives > 0) {
        absent.push_back(fmt::format("a drive of node {}", id.value()));
      }
      if (const NodeId successor = placement::successor_of(registry_, id); successor != NodeId()) {
        out.emplace_back(fmt::format(
            "node {1} has joined at the address of node {0}, which is therefore drained, and "
            "removed once nothing needs it; it can still start at another address",
            id.value(), successor.value()));
      }
    }
    if (awaited == 0 || absent.empty()) return;
    out.emplace_back(fmt::format(
        "at least {} large bodies wait for {}, which may have their only copies: their shards do "
        "not finish moving until then. If a disk is lost for good, `drumlin admin doctor` says how "
        "to give it up",
        awaited, fmt::join(absent, " or ")));
  }

  schema::Strings warnings() const {
    schema::Strings out;
    std::set<std::string> zones;
    for (const NodeId id : registry_.active()) {
      zones.insert(registry_.nodes.at(id).zone);
      const auto report = survey_.nodes.find(id);
      if (placement::awaits_disk(registry_, id)) {
        out.emplace_back(
            fmt::format("node {} has no disk: start it with an empty data directory", id.value()));
      } else if (report == survey_.nodes.end()) {
        out.emplace_back(fmt::format(
            "node {0} does not answer, so balancing waits: start it, or drain it", id.value()));
      } else if (report->second.full) {
        out.emplace_back(fmt::format("node {} is short of space, and gets no replica", id.value()));
      }
    }
    for (const auto& [id, report] : survey_.nodes) {
      if (report.unusable_drives == 0) continue;
      out.emplace_back(
          fmt::format("node {} does not use {} of its drives: run `drumlin admin drive list` there",
                      id.value(), report.unusable_drives));
    }
    warn_of_machines(out);
    warn_of_waits(out);
    for (const std::string& warning : coding_warnings(parts_.monitor, survey_))
      out.emplace_back(warning);
    const auto leaderless = std::ranges::count(load_.shards, false, &placement::ShardLoad::led);
    if (leaderless > 0) {
      out.emplace_back(
          with_remedy(fmt::format("{} shards have no leader, and cannot move", leaderless),
                      parts_.monitor, "shards_down"));
    }
    if (const size_t stuck = stuck_shards()) {
      out.emplace_back(fmt::format(
          "{} shards need another node that is up and below 85 % full: join one", stuck));
    }
    if (zones.size() == 2)
      out.emplace_back("with two zones, the loss of one stops shards: add a third");
    if (const auto zone = placement::vital_zone(registry_); zone && zone->is_unavoidable) {
      out.emplace_back(fmt::format(
          "with {} copies, the loss of zone \"{}\" stops the cluster: add a node in another zone",
          registry_.copies(), zone->name));
    }
    return out;
  }

  const ClusterAdmin& parts_;
  const Registry registry_;
  const membership::Survey survey_;
  const std::vector<std::pair<NodeId, const membership::NodeReport::Shard*>> leaders_;
  const placement::Load load_;
  const placement::Holdings holdings_;
  const std::vector<placement::Move> planned_;
  const MachineDrives drives_;
};

bool still_counts(const Registry& registry, const membership::Survey& survey) {
  const placement::Holdings holdings = survey.holdings(registry);
  return holdings.uncounted_shards + holdings.unchecked_shards > 0;
}

Status check_receiver(const membership::Survey& survey, NodeId node, uint64_t shard) {
  const auto report = survey.nodes.find(node);
  if (report == survey.nodes.end())
    return {Code::kFailedPrecondition, fmt::format("node {} does not answer", node.value())};
  const uint64_t bytes = survey.load(shard + 1).shards.back().bytes;
  if (!report->second.full && bytes < report->second.free) return {};
  return {Code::kFailedPrecondition, fmt::format("node {} lacks the space", node.value())};
}

Status apply_change(Registry& registry, const api::ChangeCluster& request,
                    const membership::Survey& survey) {
  using Task = api::ChangeCluster::Task;
  const NodeId node(request.node);
  switch (request.task) {
    case Task::kDrain:
      return placement::drain(registry, node);
    case Task::kResume:
      return placement::resume(registry, node);
    case Task::kRemove:
      return placement::remove(registry, survey.holdings(registry), node);
    case Task::kSetReplicas:
      return placement::set_factor(registry, request.number);
    case Task::kMove:
      DRUMLIN_TRY(placement::move_replica(registry, request.number, node, NodeId(request.to)));
      return check_receiver(survey, NodeId(request.to), request.number);
    case Task::kBalanceOn:
    case Task::kBalanceOff:
      placement::set_balance(registry, request.task == Task::kBalanceOn);
      return {};
  }
  DRUMLIN_UNREACHABLE("task");
}

}  // namespace

Result<schema::Cluster> ClusterAdmin::on(const api::GetCluster& request) const {
  membership::Survey survey = reports.survey();
  Registry shown = registry.get();
  if (request.as_if_balancing) placement::set_balance(shown, true);
  return ClusterPage(*this, std::move(shown), std::move(survey)).describe();
}

Result<schema::Cluster> ClusterAdmin::on(const api::ChangeCluster& request) const {
  using Task = api::ChangeCluster::Task;
  if (machine != nullptr && (request.task == Task::kDrain || request.task == Task::kRemove))
    return refuse_other_nodes_on_machine();
  membership::Survey survey = reports.survey();
  // A removal often follows a drain at once, when the new leaders are still counting.
  const Instant limit = after(runtime.clock(), kMaxSlotCountWait);
  while (request.task == Task::kRemove && still_counts(registry.get(), survey) &&
         runtime.clock().now() < limit) {
    DRUMLIN_TRY(runtime.sleep_for(kSlotCountPollInterval));
    survey = reports.survey();
  }
  const Registry before = registry.get();
  Registry next = before;
  const auto edit = [&](Registry& edited) { return apply_change(edited, request, survey); };
  const Status changed = request.dry_run
                             ? edit(next)
                             : registry.change(edit, after(runtime.clock(), kClusterChangeTimeout));
  if (changed.is(Code::kUnavailable))
    return Status(Code::kUnavailable, with_remedy(changed.message(), monitor, "catalogue_down"));
  DRUMLIN_TRY(changed);
  if (!request.dry_run) next = registry.get();
  const std::vector<std::string> cost = costs.of_change(before, next);
  return ClusterPage(*this, std::move(next), std::move(survey)).describe(cost);
}

Result<schema::JoinToken> ClusterAdmin::on(const api::CreateToken& request) const {
  if (machine != nullptr) return refuse_other_nodes_on_machine();
  const uint64_t id = runtime.secure_u64() | 1U;
  const Duration lifetime = std::chrono::seconds(request.lifetime_s);
  // A token begins at the earliest time, so that no correction of the clocks prolongs it. It ends
  // by the latest, so the difference is lost to it.
  const replica::TimeRange time = replicas.time_range(runtime.clock());
  const WallTime now = time.earliest;
  const auto lost_s = static_cast<uint64_t>(
      std::chrono::ceil<std::chrono::seconds>(time.latest - time.earliest).count());
  if (lost_s >= request.lifetime_s) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("the token would have expired already, because a jump of the clocks "
                              "or a long stop leaves the time in doubt by {} s: correct the "
                              "clocks, or wait until `drumlin admin status` no longer reports the "
                              "jump, which takes timers.clock_step_ms",
                              lost_s));
  }
  DRUMLIN_TRY(
      registry.change([&](Registry& next) { return placement::add_token(next, id, now, lifetime); },
                      after(runtime.clock(), kClusterChangeTimeout)));
  return schema::JoinToken{membership::token_text(config, id), given.self().peer.to_string(),
                           request.lifetime_s - lost_s};
}

}  // namespace drumlin::node
