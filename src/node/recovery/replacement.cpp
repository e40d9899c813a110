#include "node/recovery/replacement.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/search.h"
#include "placement/disks.h"
#include "placement/restart_rules.h"
#include "shard/placement.h"

namespace drumlin::node {
namespace {

using placement::Registry;

constexpr Duration kRetirementTimeout = 10s;

// Safety does not depend on this. It keeps an operator from giving up the wrong disk.
Status check_silent(const Registry& registry, const DiskSurvey& survey) {
  for (const NodeId node : survey.named) {
    const placement::NodeRecord& record = registry.nodes.at(node);
    for (const auto& [witness, view] : survey.views) {
      const DiskView::Disk& disk = view.disks.at(node);
      if (disk.heard && disk.known == record.incarnation)
        return refuse_running_disk(node, witness, record.boot_range != 0);
    }
  }
  return survey.check_listened();
}

// The named nodes that run on a disk which has replaced another.
std::vector<NodeId> already_replaced(const Registry& registry, const DiskSurvey& survey) {
  std::vector<NodeId> out = survey.named;
  std::erase_if(out, [&](NodeId node) {
    const placement::NodeRecord& record = registry.nodes.at(node);
    return record.boot_range == 0 || std::ranges::none_of(survey.views, [&](const auto& each) {
             const DiskView::Disk& disk = each.second.disks.at(node);
             return disk.heard && disk.known == record.incarnation;
           });
  });
  return out;
}

// Whether shard 0 cannot record the retirement, so that it must be imposed.
bool is_catalogue_stuck(const Registry& registry, const DiskSurvey& survey,
                        const ShardRecovery::Plan& plan) {
  constexpr uint32_t kShard = shard::kCatalogueShard;
  if (plan.restarts_catalogue()) return true;
  placement::Nodes unsound = plan.remaining;
  for (const NodeId node : survey.whole_copies(kShard))
    unsound.erase(node);
  return !survey.is_led(kShard) &&
         placement::waits_for_retirement(registry.shards[kShard], plan.lost, unsound);
}

// A replica that has left its shard is deleted only with a leader's help, and is no good copy.
DiskSurvey without_former_holders(DiskSurvey survey, const Registry& registry) {
  for (auto& [node, view] : survey.views) {
    std::erase_if(view.whole, [&, id = node](uint32_t shard) {
      return !registry.shards.at(shard).holders.contains(id);
    });
  }
  return survey;
}

// Whether the plan holds whatever the absent nodes have, and needs nothing of them.
bool can_do_without(const placement::Nodes& absent, const Registry& registry,
                    const DiskSurvey& survey, const ShardRecovery::Plan& plan) {
  for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
    if (plan.sources[shard] == NodeId()) return false;
    if (!survey.is_led(shard) &&
        placement::depends_on_absent(registry.shards[shard], plan.lost, absent)) {
      return false;
    }
  }
  return plan.restarts.empty();
}

// The shards that keep a majority of logs, but whose last intact state may be on a lost disk.
size_t count_stateless(const Registry& registry, const DiskSurvey& survey,
                       const ShardRecovery::Plan& plan) {
  size_t out = 0;
  for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
    const placement::Nodes& holders = registry.shards[shard].holders;
    const auto holds = [&](NodeId node) { return holders.contains(node); };
    if (plan.sources[shard] == NodeId() && !plan.restarts_shard(shard) &&
        std::ranges::any_of(survey.named, holds))
      ++out;
  }
  return out;
}

}  // namespace

Replacement::Replacement(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<CountCopies>([this](const CountCopies&) { return led(); });
}

Status Replacement::check_named(const std::vector<NodeId>& nodes) const {
  if (nodes.empty()) return {Code::kInvalidArgument, "no node was named"};
  for (const NodeId node : nodes) {
    if (node == parts_.config.id) {
      return {Code::kInvalidArgument,
              fmt::format("this is node {} itself, and it has a disk: ask another node",
                          parts_.config.id.value())};
    }
    if (!parts_.registry.get().nodes.contains(node))
      return {Code::kInvalidArgument, "this cluster has no node " + node.to_string()};
  }
  return {};
}

// Fills `out` with what the loss of the nodes costs, and returns the restarts that it needs.
Result<ShardRecovery::Plan> Replacement::weigh(const DiskSurvey& survey, Replaced& out) {
  placement::Nodes absent;
  for (const auto& [node, why] : survey.absent)
    absent.insert(node);
  auto planned = parts_.recovery.plan({survey.named.begin(), survey.named.end()}, absent);
  if (!absent.empty() &&
      (!planned.ok() || !can_do_without(absent, parts_.registry.get(), survey, *planned))) {
    return survey.refuse_absence("may have the newest copy of a shard without a majority");
  }
  if (!absent.empty() && !survey.is_led(shard::kCatalogueShard))
    return survey.refuse_absence("shard 0, which records the disks, has no leader");
  DRUMLIN_ASSIGN(ShardRecovery::Plan plan, std::move(planned));
  out = without_former_holders(survey, parts_.registry.get()).count_copies(parts_.registry.table());
  out.restarted = plan.restarts.size();
  ShardRecovery::Plan lossy = plan;
  std::erase_if(lossy.restarts, [](const auto& restart) { return restart.lossless; });
  // Coded bodies can be lost although every shard keeps its majority.
  const bool has_coded = parts_.registry.get().coding.changes != 0;
  DRUMLIN_ASSIGN(out.loss, !lossy.restarts.empty() || has_coded
                               ? parts_.recovery.cost_of(lossy)
                               : parts_.recovery.cost_of_copies(plan));
  if (!out.loss.empty() && has_coded) {
    DRUMLIN_ASSIGN(out.unreadable, parts_.recovery.count_unreadable(lossy));
  }
  if (const size_t stateless = count_stateless(parts_.registry.get(), survey, plan);
      stateless > 0) {
    out.loss += fmt::format(
        "  - in {} shards with too few whole copies, what `drumlin admin salvage` cannot restore\n",
        stateless);
  }
  return plan;
}

// `forked`: shard 0 gets no leader before this, so its registry cannot be changed.
Status Replacement::retire(const std::vector<NodeId>& nodes, const Registry& weighed, bool forked) {
  const auto edit = [&](Registry& registry) -> Status {
    for (const NodeId node : nodes) {
      const auto record = registry.nodes.find(node);
      if (record == registry.nodes.end()) continue;
      const uint64_t present = record->second.incarnation;
      if (present != 0 && present != weighed.nodes.at(node).incarnation)
        return refuse_running_disk(node, parts_.config.id, /*is_new=*/true);
      placement::retire_disk(registry, node, forked);
    }
    // The lost nodes may also have entered disks of which the others have not heard.
    for (const NodeId node : placement::nodes_without_disk(registry)) {
      if (forked && !contains(nodes, node)) placement::retire_disk(registry, node, forked);
    }
    return {};
  };
  DRUMLIN_TRY(
      forked ? parts_.registry.impose(edit)
             : parts_.registry.change(edit, after(parts_.runtime.clock(), kRetirementTimeout)));
  parts_.runtime.probe("membership.disk_retired");
  return {};
}

// Plans again, because until their retirement the lost disks could still change logs and members.
Status Replacement::restart_shards(const std::vector<NodeId>& nodes, bool accept_loss,
                                   Replaced& out) {
  const DiskSurvey survey =
      parts_.disk_views.ask(nodes, placement::nodes_without_disk(parts_.registry.get()));
  Replaced now;
  DRUMLIN_ASSIGN(const ShardRecovery::Plan plan, weigh(survey, now));
  out.restarted = now.restarted;
  if (plan.restarts.empty()) return {};
  DRUMLIN_ASSIGN(const auto approved,
                 ShardRecovery::approve(plan, !now.loss.empty() && !accept_loss));
  out = std::move(now);
  return parts_.recovery.carry_out(approved);
}

Result<Replaced> Replacement::replace(const std::vector<NodeId>& nodes, bool accept_loss,
                                      bool dry_run) {
  // Any node may have the newest registry.
  for (const NodeId peer : parts_.nodes.peers())
    parts_.registry.exchange(peer).ignore();
  DRUMLIN_TRY(check_named(nodes));
  const Registry registry = parts_.registry.get();
  if (!registry.names_disks) return parts_.older.replace(nodes, accept_loss, dry_run);
  const auto own = registry.nodes.find(parts_.config.id);
  if (own == registry.nodes.end() || own->second.incarnation != parts_.identity.incarnation)
    return Status(Code::kUnavailable, "this node does not take part yet: ask another node");
  DiskSurvey survey = parts_.disk_views.ask(nodes, placement::nodes_without_disk(registry));
  if (const Status silent = check_silent(registry, survey); !silent.ok()) {
    // An interrupted command may have left shards to restart, and new disks may have come since.
    const std::vector<NodeId> replaced = already_replaced(registry, survey);
    std::vector<NodeId> rest = nodes;
    std::erase_if(rest, [&](NodeId node) { return contains(replaced, node); });
    const auto has_disk = [&](NodeId node) { return registry.nodes.at(node).incarnation != 0; };
    if (std::ranges::any_of(rest, has_disk)) return silent;
    survey = parts_.disk_views.ask(rest, placement::nodes_without_disk(registry));
    const auto left = parts_.recovery.plan({});
    if (!left.ok() || left->restarts.empty()) return silent;
  }
  Replaced out;
  DRUMLIN_ASSIGN(const ShardRecovery::Plan plan, weigh(survey, out));
  if (dry_run) return out;
  if (!out.loss.empty() && !accept_loss) return DiskSurvey{nodes, {}, {}}.refuse_loss(out);
  DRUMLIN_TRY(retire(survey.named, registry, is_catalogue_stuck(registry, survey, plan)));
  if (!survey.absent.empty()) return out;
  const Status restarted = restart_shards(survey.named, accept_loss, out);
  if (!restarted.ok()) return explain_failed_restarts(restarted);
  return out;
}

LedCopies Replacement::led() const {
  LedCopies out;
  for (const replica::ShardStatus& shard : parts_.replicas.status()) {
    if (shard.copies != 0) out.shards.emplace_back(shard.shard, shard.copies);
  }
  return out;
}

CopyCounts Replacement::copies() {
  std::map<uint32_t, size_t> by_shard;
  for (size_t shard = 0; shard < parts_.registry.table().shards(); ++shard)
    by_shard[static_cast<uint32_t>(shard)] = 0;
  const auto add = [&](const LedCopies& answer) {
    for (const auto& [shard, whole] : answer.shards) {
      if (by_shard.contains(shard)) by_shard[shard] = std::max<size_t>(by_shard[shard], whole);
    }
  };
  add(led());
  for (const NodeId peer : parts_.nodes.peers()) {
    if (!parts_.nodes.connected(peer, rpc::Lane::kBulk)) continue;
    const auto answer =
        parts_.nodes.call(peer, CountCopies{}, after(parts_.runtime.clock(), DiskViews::kTimeout));
    if (answer.ok()) add(*answer);
  }
  const placement::Registry& registry = parts_.registry.get();
  const size_t usual = registry.copies();
  CopyCounts out;
  for (const auto& [shard, whole] : by_shard) {
    ++out.shards[std::min(whole, usual)];
    if (whole < (shard == 0 ? registry.copies_of(0) : usual)) ++out.incomplete;
  }
  return out;
}

}  // namespace drumlin::node
