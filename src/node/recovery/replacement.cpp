#include "node/recovery/replacement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/search.h"
#include "raft/quorum.h"

namespace drumlin::node {
namespace {

constexpr Duration kReplacementTimeout = 5s;
constexpr Duration kReplacementRetryDelay = 200ms;

std::vector<uint64_t> values_of(const std::vector<NodeId>& nodes) {
  std::vector<uint64_t> out;
  for (const NodeId node : nodes)
    out.push_back(node.value());
  return out;
}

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

Replacement::Replacement(const Parts& parts) : parts_(parts) {
  rpc::Nodes& nodes = parts.nodes;
  nodes.serve<ViewDisks>([this](const ViewDisks& request) { return view(request.nodes); });
  nodes.serve<RetireDisks>([this](const RetireDisks& request) -> Status {
    if (request.node == parts_.nodes.self()) return {Code::kInvalidArgument, "that is this node"};
    return parts_.peer_disks.retire(request.node, request.incarnations);
  });
  nodes.serve<GetLostDiskBounds>(
      [this](NodeId from, const GetLostDiskBounds&) { return bounds_of(from); });
  nodes.serve<CountCopies>([this](const CountCopies&) { return led(); });
}

Replacement::View Replacement::view(const std::vector<NodeId>& nodes) const {
  View out;
  out.has_listened = parts_.peer_disks.has_listened();
  for (const NodeId node : nodes) {
    View::Disk& disk = out.disks[node];
    const auto seen = parts_.peer_disks.seen().find(node);
    if (seen != parts_.peer_disks.seen().end()) {
      disk.known = seen->second.incarnation;
      disk.heard = parts_.peer_disks.hears(node, disk.known);
    }
    for (const wal::Retired& retired : parts_.peer_disks.retired(node))
      disk.retired.push_back(retired.incarnation);
  }
  for (const replica::ShardStatus& shard : parts_.replicas.status()) {
    // A fresh disk has lost nothing, but has no data either.
    if (parts_.peer_disks.admitted() && shard.sound) out.whole.insert(shard.shard);
    if (shard.role == raft::Role::kLeader) out.led.insert(shard.shard);
  }
  return out;
}

Instant Replacement::deadline() const {
  return after(parts_.runtime.clock(), kReplacementTimeout);
}

Result<std::map<NodeId, Replacement::View>> Replacement::ask_others(
    const std::vector<NodeId>& nodes) {
  std::map<NodeId, View> views{{parts_.config.id, view(nodes)}};
  for (const NodeId peer : parts_.nodes.peers()) {
    if (contains(nodes, peer)) continue;
    auto answer = parts_.nodes.call(peer, ViewDisks{nodes}, deadline());
    if (!answer.ok()) {
      std::vector<uint64_t> all = values_of(nodes);
      all.push_back(peer.value());
      return Status(
          Code::kUnavailable,
          fmt::format("node {} does not answer, and all others must agree that a disk is lost: "
                      "start it and ask again. If its disk is lost too, replace both at once: "
                      "drumlin admin replace {} ({})",
                      peer.value(), fmt::join(all, " "), answer.status().message()));
    }
    views.emplace(peer, std::move(*answer));
  }
  return views;
}

// Acknowledged writes are on a majority of each shard's disks. If the lost disks include a
// majority, they may have had the only copies, unless there is a leader, which has all writes.
// Returns the number of such shards.
size_t Replacement::count(const std::vector<NodeId>& nodes, const std::map<NodeId, View>& views,
                          Replaced& out) const {
  size_t in_doubt = 0;
  for (size_t shard = 0; shard < parts_.registry.table().shards(); ++shard) {
    const auto& voters = parts_.registry.table().replicas[shard];
    const auto lost = [&](NodeId voter) { return contains(nodes, voter); };
    if (std::none_of(voters.begin(), voters.end(), lost)) continue;
    const auto number = static_cast<uint32_t>(shard);
    size_t whole = 0;
    size_t whole_voters = 0;  // a learner may lack acknowledged writes, and cannot elect a leader
    bool led = false;
    for (const auto& [node, view] : views) {
      whole += view.whole.contains(number) ? 1 : 0;
      if (view.whole.contains(number) && std::ranges::count(voters, node) != 0) ++whole_voters;
      led = led || view.led.contains(number);
    }
    ++out.shards;
    out.one_copy += whole == 1 ? 1 : 0;
    out.no_copy += whole == 0 ? 1 : 0;
    const size_t lacking = voters.size() - whole_voters;
    in_doubt += !led && lacking >= raft::majority_of(voters.size()) ? 1 : 0;
  }
  return in_doubt;
}

// Fills `out` with what the loss of the nodes costs, and returns the restarts that it needs.
Result<ShardRecovery::Plan> Replacement::weigh(const std::vector<NodeId>& nodes,
                                               const std::map<NodeId, View>& views,
                                               bool accept_loss, Replaced& out) {
  const size_t in_doubt = count(nodes, views, out);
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
  const bool waits_for_disks =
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

Status Replacement::retire(const std::map<NodeId, std::vector<uint64_t>>& lost) {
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
Status Replacement::restart_shards(const std::vector<NodeId>& nodes, bool accept_loss,
                                   Replaced& out) {
  DRUMLIN_ASSIGN(const auto views, ask_others(nodes));
  Replaced now;
  DRUMLIN_ASSIGN(const ShardRecovery::Plan plan, weigh(nodes, views, accept_loss, now));
  out.restarted = now.restarted;
  if (plan.restarts.empty()) return {};
  if (!now.loss.empty() && !accept_loss)
    return {Code::kUnavailable, "some have lost their majority meanwhile"};
  out = std::move(now);
  return parts_.recovery.carry_out(plan);
}

Result<Replaced> Replacement::replace(const std::vector<NodeId>& nodes, bool accept_loss,
                                      bool dry_run) {
  if (nodes.empty()) return Status(Code::kInvalidArgument, "no node was named");
  for (const NodeId node : nodes) {
    if (node == parts_.config.id) {
      return Status(Code::kInvalidArgument,
                    fmt::format("this is node {} itself, and it has a disk: ask another node",
                                parts_.config.id.value()));
    }
    if (!parts_.peer_disks.is_member(node))
      return Status(Code::kInvalidArgument, "this cluster has no node " + node.to_string());
  }
  DRUMLIN_ASSIGN(const auto views, ask_others(nodes));
  // Disks that only some nodes have retired are left from an interrupted attempt.
  std::map<NodeId, std::vector<uint64_t>> lost;
  for (const NodeId node : nodes) {
    std::set<uint64_t> known;
    std::set<uint64_t> retired;
    for (const auto& [who, view] : views) {
      const View::Disk& disk = view.disks.at(node);
      if (disk.known != 0) known.insert(disk.known);
      retired.insert(disk.retired.begin(), disk.retired.end());
    }
    const bool unfinished = std::any_of(known.begin(), known.end(),
                                        [&](uint64_t disk) { return retired.contains(disk); });
    for (const auto& [who, view] : views) {
      const View::Disk& disk = view.disks.at(node);
      if (!disk.heard || (unfinished && !retired.contains(disk.known))) continue;
      if (!unfinished && !retired.empty()) {
        return Status(Code::kFailedPrecondition,
                      fmt::format("node {} runs on a new disk already: node {} hears it. Only if "
                                  "that one is lost, too, stop the node, and ask again ten seconds "
                                  "later",
                                  node.value(), who.value()));
      }
      return Status(Code::kFailedPrecondition,
                    fmt::format("node {} still runs on its disk: node {} hears it. Stop it first, "
                                "and ask again ten seconds later",
                                node.value(), who.value()));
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
  for (const auto& [who, view] : views) {
    if (view.has_listened) continue;
    return Status(
        Code::kFailedPrecondition,
        fmt::format("node {} has just started, and cannot say yet whether the lost disk is "
                    "silent: ask again ten seconds later",
                    who.value()));
  }
  Replaced out;
  DRUMLIN_TRY(weigh(nodes, views, accept_loss, out).status());
  if (dry_run) return out;
  if (!out.loss.empty() && !accept_loss) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("going on without the disk of node {} loses:\n{}Nothing was changed. "
                              "If a disk can be brought back, start its node instead. Else repeat "
                              "the command with --accept-loss",
                              fmt::join(values_of(nodes), " and "), out.loss));
  }
  DRUMLIN_TRY(retire(lost));
  const Status restarted = restart_shards(nodes, accept_loss, out);
  if (restarted.ok()) return out;
  return Status(Code::kUnavailable, "the disks are retired, but not all shards are restarted: " +
                                        restarted.message() + ". Repeat the command");
}

std::optional<LostDiskBounds> Replacement::lost_disk_bounds(Cancellation& stop) {
  LostDiskBounds lost_disk;
  membership::KnownDisks disks;
  bool replaces = false;
  // The peers may know of further nodes, which must be asked too.
  for (std::set<NodeId> answered;;) {
    const std::vector<NodeId> peers = parts_.nodes.peers();
    const auto next = std::ranges::find_if(peers, [&](NodeId peer) {
      return !answered.contains(peer) && !parts_.registry.get().is_joining(peer);
    });
    if (next == peers.end()) break;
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

KnownBounds Replacement::bounds_of(NodeId node) const {
  KnownBounds out;
  for (const wal::Retired& disk : parts_.peer_disks.retired(node)) {
    out.retired = true;
    out.bounds.boot = std::max(out.bounds.boot, disk.boot);
  }
  for (const auto& [id, group] : parts_.replicas.groups())
    out.bounds.terms[id] = group->core().term();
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
    if (const auto answer = parts_.nodes.call(peer, CountCopies{}, deadline()); answer.ok())
      add(*answer);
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
