#include "placement/restarts.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace drumlin::placement {
namespace {

using Copy = ReplicaView::Copy;

// No remaining replica is this many entries behind a lost one.
constexpr uint64_t kIndexGap = uint64_t{1} << 32;
// Without any replica the length of the lost log is unknown, also if it began with a restart
// itself. But no log has gained an entry in each such interval since 1970.
constexpr int64_t kNanosPerIndex = 25'000;
// The numbers of bodies and uploads have 48 bits for an index. A right clock gets here in 2081.
constexpr uint64_t kMaxIndexByClock = uint64_t{1} << 47;

std::pair<uint64_t, uint64_t> end_of(const ReplicaView& view) {
  return {view.last_term, view.last_index};
}

// What the disk that `log` names as this voter has. Null: that disk is lost.
const ReplicaView* view_of_voter(NodeId node, const ReplicaView& log, const ShardViews& views) {
  const auto view = views.find(node);
  const DiskId named = log.disks.contains(node) ? log.disks.at(node) : DiskId();
  return view == views.end() || view->second.disk != named ? nullptr : &view->second;
}

bool has_remaining_majority(const Nodes& voters, const ReplicaView& log, const ShardViews& views) {
  // A fresh disk has seen no term, and its admission waits for the lost nodes.
  const bool all_vote = std::ranges::all_of(voters, [&](NodeId node) {
    const ReplicaView* const view = view_of_voter(node, log, views);
    return view != nullptr && view->term != 0;
  });
  const auto remains = [&](NodeId node) {
    const ReplicaView* const view = view_of_voter(node, log, views);
    if (view == nullptr || (view->shortened && !all_vote)) return false;
    return view->copy == Copy::kWhole || view->copy == Copy::kDamaged ||
           view->copy == Copy::kUnused;
  };
  return 2 * static_cast<size_t>(std::ranges::count_if(voters, remains)) > voters.size();
}

bool has_remaining_quorum(const ReplicaView& log, const ShardViews& views) {
  return has_remaining_majority(log.voters, log, views) &&
         (log.outgoing.empty() || has_remaining_majority(log.outgoing, log, views));
}

// The newest log may have a change of members that was never committed. The former voters can then
// still elect one of their own, and a restart would give the shard a second history.
bool can_be_elected(const ReplicaView& candidate, const ShardViews& views) {
  if (!candidate.has_state || candidate.copy == Copy::kSetAside) return false;
  ShardViews supporters = views;
  std::erase_if(supporters,
                [&](const auto& each) { return end_of(each.second) > end_of(candidate); });
  return has_remaining_quorum(candidate, supporters);
}

// Whether the other voters are too few to have committed anything, also a change of the voters.
bool is_in_every_majority(const Nodes& voters, const ReplicaView& log, const ShardViews& views) {
  const auto is_intact = [&](NodeId node) {
    const ReplicaView* const view = view_of_voter(node, log, views);
    return view != nullptr && view->copy == Copy::kWhole && !view->shortened;
  };
  return 2 * static_cast<size_t>(std::ranges::count_if(voters, is_intact)) >= voters.size();
}

bool has_every_commit(const ReplicaView& host, const ShardViews& views) {
  const auto speaks_against = [&](const auto& each) {
    return each.second.copy == Copy::kSetAside || end_of(each.second) > end_of(host);
  };
  return std::ranges::none_of(views, speaks_against) &&
         is_in_every_majority(host.voters, host, views) &&
         is_in_every_majority(host.outgoing, host, views);
}

}  // namespace

NodeId best_copy(const ShardViews& views) {
  const auto rank = [](const ReplicaView& view) {
    return std::tuple(view.leads, view.copy != Copy::kSetAside, view.last_term, view.last_index);
  };
  NodeId best;
  for (const auto& [node, view] : views) {
    if (view.has_state && (best == NodeId() || rank(view) > rank(views.at(best)))) best = node;
  }
  return best;
}

Result<std::optional<ShardRestart>> plan_restart(uint32_t shard, const ShardViews& views,
                                                 const std::vector<NodeId>& hosts, WallTime now) {
  const std::optional<ShardRestart> none;
  ShardRestart out{shard, best_copy(views), {}};
  const ReplicaView* newest = &views.begin()->second;
  NodeId damaged;  // has newer entries than the host, or there is no host
  for (const auto& [node, view] : views) {
    if (view.leads) return none;
    if (end_of(view) > end_of(*newest)) newest = &view;
    const bool is_ahead = out.host == NodeId() || end_of(view) > end_of(views.at(out.host));
    if (view.copy == Copy::kDamaged && is_ahead) damaged = node;
    if (view.has_state && node != out.host) out.learners.insert(node);
    out.term = std::max(out.term, view.term + 1);
    out.index = std::max(out.index, view.last_index + kIndexGap);
  }
  const auto is_electable = [&](const auto& each) { return can_be_elected(each.second, views); };
  if (has_remaining_quorum(*newest, views) || std::ranges::any_of(views, is_electable)) return none;
  if (damaged != NodeId()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("the newest copy of shard {}, on node {}, has damaged metadata: stop "
                              "the shard's nodes, and run `drumlin admin salvage` first. To give "
                              "that copy up, stop its node, and name it in `drumlin admin replace`",
                              shard, damaged.value()));
  }
  out.empty = out.host == NodeId();
  if (out.empty) {
    out.host = hosts[shard % hosts.size()];
    const auto by_clock =
        static_cast<uint64_t>(std::max<int64_t>(unix_nanos(now), 0) / kNanosPerIndex);
    out.index = std::max(out.index, std::min(by_clock, kMaxIndexByClock));
  } else {
    out.lossless = has_every_commit(views.at(out.host), views);
  }
  for (const auto& [node, view] : views) {
    if (view.disk != DiskId() && (node == out.host || out.learners.contains(node)))
      out.disks.emplace(node, view.disk);
  }
  return std::optional(out);
}

bool can_return_without_leader(const Registry& registry, const Nodes& lost) {
  bool founder_remains = false;
  for (const auto& [node, record] : registry.nodes) {
    const bool is_founder = record.incarnation == 0 && record.state != NodeRecord::State::kJoining;
    if (!is_founder && lost.contains(node)) return false;
    founder_remains = founder_remains || (is_founder && !lost.contains(node));
  }
  return lost.empty() || founder_remains;
}

void record_restarts(Registry& registry, const std::vector<ShardRestart>& restarts,
                     const Nodes& lost) {
  for (const ShardRestart& restart : restarts) {
    ShardRecord& record = registry.shards.at(restart.shard);
    record.retarget(restart.lossless ? record.target : Replicas{{restart.host}, restart.learners});
    record.voters = {restart.host};
    record.holders.insert(restart.host);
    record.pinned = record.pinned && restart.lossless;
  }
  if (!restarts.empty() && std::ranges::all_of(restarts, &ShardRestart::lossless)) return;
  registry.allow_moves();
  for (auto& [id, node] : registry.nodes) {
    if (lost.contains(id) && node.state == NodeRecord::State::kActive)
      node.state = NodeRecord::State::kDead;
  }
}

}  // namespace drumlin::placement
