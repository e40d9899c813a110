#include "node/recovery/older_levels/replacement.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/search.h"
#include "raft/quorum.h"
#include "replica/read_state.h"
#include "shard/placement.h"
#include "shard/registry/types.h"

namespace drumlin::node {
namespace {

constexpr Duration kReplacementRetryDelay = 200ms;

bool keeps_a_replica(const placement::ShardTable& table, const std::vector<NodeId>& lost) {
  return std::ranges::all_of(table.replicas, [&](const auto& voters) {
    return std::ranges::any_of(voters, [&](NodeId voter) { return !contains(lost, voter); });
  });
}

// Each founder has met the first disks of all others. Nodes that joined under an earlier release
// may know none of them, and accept any. Without another founder a disk therefore has no proof that
// it is the first of its node.
bool is_proven_first_disk(const placement::Registry& registry, NodeId self) {
  return std::ranges::any_of(registry.nodes, [self](const auto& each) {
    return each.first != self && each.second.incarnation == 0 &&
           each.second.state != placement::NodeRecord::State::kJoining;
  });
}

}  // namespace

OlderReplacement::OlderReplacement(const Parts& parts) : parts_(parts) {
  rpc::Nodes& nodes = parts.nodes;
  nodes.serve<RetireDisks>([this](const RetireDisks& request) -> Status {
    if (request.node == parts_.nodes.self()) return {Code::kInvalidArgument, "that is this node"};
    return parts_.peer_disks.retire(request.node, request.incarnations);
  });
  nodes.serve<GetLostDiskBounds>(
      [this](NodeId from, const GetLostDiskBounds&) { return bounds_of(from); });
  nodes.serve<FindPendingRegistry>(
      [this](const FindPendingRegistry&) { return find_pending_registry(); });
}

// The log is read first, because its entries may be applied meanwhile.
Result<PendingRegistry> OlderReplacement::find_pending_registry() const {
  const auto names_disks = [](const shard::StoredRegistry& stored) {
    const auto registry = placement::Registry::decode(stored.bytes);
    return registry.ok() && registry->names_disks;
  };
  replica::Group& group = *parts_.replicas.groups().at(GroupId(shard::kCatalogueShard));
  if (group.life().vacant()) return PendingRegistry();
  for (LogIndex index = std::max(group.applied(), group.core().log().start()) + 1;
       index <= group.core().durable(); ++index) {
    DRUMLIN_ASSIGN(const auto entries, group.log().read(index, index, /*max_bytes=*/1));
    if (entries.empty() || entries[0].kind != raft::EntryKind::kCommand ||
        !shard::is_kind<shard::PutRegistry>(entries[0].command()))
      continue;
    DRUMLIN_ASSIGN(const shard::Command command, shard::decode_command(entries[0].command()));
    if (names_disks(get<shard::PutRegistry>(command.payload).next)) return PendingRegistry{true};
  }
  DRUMLIN_ASSIGN(const auto row,
                 replica::read_state(parts_.services, group,
                                     [](const kv::View& view, const shard::Keys& keys) {
                                       return view.get(keys.registry());
                                     }));
  if (!row) return PendingRegistry();
  DRUMLIN_ASSIGN(const shard::StoredRegistry stored, shard::decode_stored_registry(*row));
  return PendingRegistry{names_disks(stored)};
}

Result<bool> OlderReplacement::has_pending_registry(const DiskSurvey& survey) const {
  for (const auto& [node, view] : survey.views) {
    const auto pending = parts_.nodes.call(node, FindPendingRegistry{}, deadline());
    if (pending.is(Code::kUnsupported)) continue;  // an earlier release
    if (!pending.ok())
      return Status(Code::kUnavailable, fmt::format("node {} cannot read shard 0: {}", node.value(),
                                                    pending.status().message()));
    if (pending->exists) return true;
  }
  return false;
}

Instant OlderReplacement::deadline() const {
  return after(parts_.runtime.clock(), DiskViews::kTimeout);
}

Result<DiskSurvey> OlderReplacement::ask_others(const std::vector<NodeId>& nodes) {
  DiskSurvey out = parts_.disk_views.ask(nodes);
  if (!out.absent.empty()) return out.refuse_absence("all others must agree that a disk is lost");
  return out;
}

// Acknowledged writes are on a majority of each shard's disks. If the lost disks include a
// majority, they may have had the only copies, unless there is a leader, which has all writes.
// Returns the number of such shards.
size_t OlderReplacement::count_in_doubt(const DiskSurvey& survey) const {
  size_t in_doubt = 0;
  for (uint32_t shard = 0; shard < parts_.registry.table().shards(); ++shard) {
    const auto& voters = parts_.registry.table().replicas[shard];
    const auto lost = [&](NodeId voter) { return contains(survey.named, voter); };
    if (std::none_of(voters.begin(), voters.end(), lost)) continue;
    // A learner may lack acknowledged writes, and cannot elect a leader.
    const placement::Nodes whole = survey.whole_copies(shard);
    const auto lacking = static_cast<size_t>(
        std::ranges::count_if(voters, [&](NodeId voter) { return !whole.contains(voter); }));
    in_doubt += !survey.is_led(shard) && lacking >= raft::majority_of(voters.size()) ? 1 : 0;
  }
  return in_doubt;
}

// Fills `out` with what the loss of the nodes costs, and returns the restarts that it needs.
Result<ShardRecovery::Plan> OlderReplacement::weigh(const DiskSurvey& survey, bool accept_loss,
                                                    Replaced& out) {
  const std::vector<NodeId>& nodes = survey.named;
  out = survey.count_copies(parts_.registry.table());
  const size_t in_doubt = count_in_doubt(survey);
  auto plan = parts_.recovery.plan({nodes.begin(), nodes.end()});
  // A copy whose log may have lost its end is not whole, but founders elect a leader from such
  // copies as soon as the new disks vote.
  const bool needs_no_restart =
      out.no_copy == 0 ||
      (parts_.registry.get().version == 0 && keeps_a_replica(parts_.registry.table(), nodes));
  if (plan.is(Code::kUnsupported) && needs_no_restart) plan = ShardRecovery::Plan();
  if (plan.is(Code::kUnsupported))
    return Status(Code::kFailedPrecondition,
                  "some shards have no copy left, and " + plan.status().message());
  DRUMLIN_TRY(plan.status());
  // Shards with a copy can also wait for the new disks, which vote with it. Founders that never
  // changed do so, as they need no shard 0 to return, and so does one of two voters unless the
  // operator insists, or a new disk would have to join, which takes a leader of shard 0.
  const bool disks_can_return =
      !plan->restarts_catalogue() ||
      placement::can_return_without_leader(parts_.registry.get(), plan->lost);
  // The registry may not know the voters of a moving shard: the lost disk may have voted alone.
  const auto moves = [this](const placement::ShardRestart& restart) {
    return parts_.registry.get().shards[restart.shard].moving;
  };
  const bool loses_nothing = in_doubt == 0 && std::ranges::none_of(plan->restarts, moves);
  // The majority may have been lost just as the registry began to name the disks. Once committed,
  // that registry would refuse the new ones. A restart of shard 0 supersedes it.
  DRUMLIN_ASSIGN(const bool names_lost_disks,
                 plan->restarts_catalogue() ? has_pending_registry(survey) : false);
  const bool waits_for_disks =
      !names_lost_disks &&
      (parts_.registry.get().version == 0 || (loses_nothing && !accept_loss && disks_can_return)) &&
      std::ranges::none_of(plan->restarts, &placement::ShardRestart::empty);
  if (!plan->restarts.empty() && (in_doubt > 0 || !waits_for_disks)) {
    DRUMLIN_ASSIGN(out.loss, parts_.recovery.cost_of(*plan, !waits_for_disks));
  } else if (in_doubt > 0) {
    out.loss = fmt::format(
        "  - in {} shards with too few whole copies, the acknowledged writes that only these disks "
        "had\n",
        in_doubt);
  }
  if (waits_for_disks) plan->restarts.clear();
  // Coded bodies can be lost although every shard keeps its majority.
  if (out.loss.empty() && parts_.registry.get().coding.changes != 0 && !plan->remaining.empty()) {
    DRUMLIN_ASSIGN(out.loss, parts_.recovery.cost_of(*plan));
  }
  if (!out.loss.empty() && parts_.registry.get().coding.changes != 0 && !plan->remaining.empty()) {
    DRUMLIN_ASSIGN(out.unreadable, parts_.recovery.count_unreadable(*plan));
  }
  out.restarted = plan->restarts.size();
  return plan;
}

Status OlderReplacement::retire(const std::map<NodeId, std::vector<uint64_t>>& lost) {
  for (const auto& [node, disks] : lost) {
    for (const NodeId peer : parts_.nodes.peers()) {
      if (!lost.contains(peer))
        DRUMLIN_TRY(parts_.nodes.call(peer, RetireDisks{node, disks}, deadline()));
    }
    DRUMLIN_TRY(parts_.peer_disks.retire(node, disks));
  }
  return {};
}

// Plans again, because until their retirement the lost disks could still change logs and members.
Status OlderReplacement::restart_shards(const std::vector<NodeId>& nodes, bool accept_loss,
                                        Replaced& out) {
  DRUMLIN_ASSIGN(const DiskSurvey survey, ask_others(nodes));
  Replaced now;
  DRUMLIN_ASSIGN(const ShardRecovery::Plan plan, weigh(survey, accept_loss, now));
  out.restarted = now.restarted;
  if (plan.restarts.empty()) return {};
  DRUMLIN_ASSIGN(const auto approved,
                 ShardRecovery::approve(plan, !now.loss.empty() && !accept_loss));
  out = std::move(now);
  return parts_.recovery.carry_out(approved);
}

Result<Replaced> OlderReplacement::replace(const std::vector<NodeId>& nodes, bool accept_loss,
                                           bool dry_run) {
  DRUMLIN_ASSIGN(const DiskSurvey survey, ask_others(nodes));
  const std::map<NodeId, DiskView>& views = survey.views;
  // Disks that only some nodes have retired are left from an interrupted attempt.
  std::map<NodeId, std::vector<uint64_t>> lost;
  for (const NodeId node : nodes) {
    std::set<uint64_t> known;
    std::set<uint64_t> retired;
    for (const auto& [who, view] : views) {
      const DiskView::Disk& disk = view.disks.at(node);
      if (disk.known != 0) known.insert(disk.known);
      retired.insert(disk.retired.begin(), disk.retired.end());
    }
    const bool unfinished = std::any_of(known.begin(), known.end(),
                                        [&](uint64_t disk) { return retired.contains(disk); });
    for (const auto& [who, view] : views) {
      const DiskView::Disk& disk = view.disks.at(node);
      if (!disk.heard || (unfinished && !retired.contains(disk.known))) continue;
      return refuse_running_disk(node, who, !unfinished && !retired.empty());
    }
    std::vector<uint64_t>& disks = lost[node];
    for (const uint64_t disk : known) {
      if (!unfinished || retired.contains(disk)) disks.push_back(disk);
    }
    // Nodes that have never met the disk must refuse it, too.
    for (const uint64_t disk : retired) {
      if (!known.contains(disk)) disks.push_back(disk);
    }
    // Nodes that joined under an earlier release may know no disk at all. A record is still needed,
    // as it allows the new one to join.
    const auto& records = parts_.registry.get().nodes;
    if (disks.empty() && records.contains(node)) disks.push_back(records.at(node).incarnation);
  }
  DRUMLIN_TRY(survey.check_listened());
  Replaced out;
  DRUMLIN_TRY(weigh(survey, accept_loss, out).status());
  if (dry_run) return out;
  if (!out.loss.empty() && !accept_loss) return survey.refuse_loss(out);
  DRUMLIN_TRY(retire(lost));
  const Status restarted = restart_shards(nodes, accept_loss, out);
  if (restarted.ok()) return out;
  return explain_failed_restarts(restarted);
}

std::optional<LostDiskBounds> OlderReplacement::lost_disk_bounds(Cancellation& stop) {
  LostDiskBounds lost_disk;
  membership::KnownDisks disks;
  bool replaces = false;
  // The peers may know of further nodes, which must be asked too.
  for (std::set<NodeId> answered;;) {
    const std::vector<NodeId> peers = parts_.nodes.peers();
    const auto next = std::ranges::find_if(peers, [&](NodeId peer) {
      return !answered.contains(peer) && !parts_.registry.get().is_joining(peer);
    });
    if (next == peers.end() || parts_.registry.get().names_disks) break;
    // An older release does not know these requests.
    const Status exchanged = parts_.registry.exchange(*next);
    const auto known = exchanged.ok() || exchanged.is(Code::kUnsupported)
                           ? parts_.disk_exchange.exchange(*next)
                           : exchanged;
    const auto answer =
        known.ok() ? parts_.nodes.call(*next, GetLostDiskBounds{}, deadline()) : known.status();
    if (answer.ok()) {
      disks.merge(*known);
      replaces = replaces || answer->retired;
      lost_disk.boot = std::max(lost_disk.boot, answer->bounds.boot);
      for (const auto& [group, term] : answer->bounds.terms)
        lost_disk.terms[group] = std::max(lost_disk.terms[group], term);
    }
    if (answer.ok() || answer.is(Code::kUnsupported)) {
      answered.insert(*next);
    } else if (!parts_.runtime.sleep_for(kReplacementRetryDelay, &stop).ok()) {
      return std::nullopt;
    }
  }
  if (!replaces && is_proven_first_disk(parts_.registry.get(), parts_.config.id))
    return std::nullopt;
  lost_disk.boot = disks.first_boot_of_new_disk(parts_.config.id, lost_disk.boot);
  return lost_disk;
}

KnownBounds OlderReplacement::bounds_of(NodeId node) const {
  KnownBounds out;
  for (const wal::Retired& disk : parts_.peer_disks.retired(node)) {
    out.retired = true;
    out.bounds.boot = std::max(out.bounds.boot, disk.boot);
  }
  for (const auto& [id, group] : parts_.replicas.groups())
    out.bounds.terms[id] = group->core().term();
  return out;
}

Status take_over(wal::SuperblockStore& superblock, const LostDiskBounds& lost_disk,
                 const std::vector<GroupId>& groups) {
  return superblock.change([&](wal::Superblock& block) {
    if (lost_disk.boot > block.boot_counter) {
      block.boot_counter = lost_disk.boot;
      // `runs` is indexed by the distance from the boot counter, which changes here.
      block.runs.clear();
    }
    for (const GroupId group : groups) {
      block.losses[group] = {block.boot_counter + 1, wal::Loss::Cause::kNewDisk, Term(), LogIndex(),
                             wal::Loss::kNewDiskText};
    }
    block.admitted = true;
  });
}

}  // namespace drumlin::node
