#include "node/recovery/disk_views.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/search.h"

namespace drumlin::node {
namespace {

std::vector<uint64_t> numbers_of(const std::vector<NodeId>& nodes) {
  std::vector<uint64_t> out(nodes.size());
  std::ranges::transform(nodes, out.begin(), &NodeId::value);
  return out;
}

}  // namespace

bool DiskSurvey::is_led(uint32_t shard) const {
  return std::ranges::any_of(views,
                             [shard](const auto& each) { return each.second.led.contains(shard); });
}

placement::Nodes DiskSurvey::whole_copies(uint32_t shard) const {
  placement::Nodes out;
  for (const auto& [node, view] : views) {
    if (view.whole.contains(shard)) out.insert(node);
  }
  return out;
}

Replaced DiskSurvey::count_copies(const placement::ShardTable& table) const {
  Replaced out;
  for (uint32_t shard = 0; shard < table.shards(); ++shard) {
    const auto is_named = [this](NodeId voter) { return contains(named, voter); };
    if (std::ranges::none_of(table.replicas[shard], is_named)) continue;
    const size_t whole = whole_copies(shard).size();
    ++out.shards;
    out.one_copy += whole == 1 ? 1 : 0;
    out.no_copy += whole == 0 ? 1 : 0;
  }
  return out;
}

Status DiskSurvey::check_listened() const {
  for (const auto& [node, view] : views) {
    if (view.has_listened) continue;
    return {Code::kFailedPrecondition,
            fmt::format("node {} has just started, and cannot say yet whether the lost disk is "
                        "silent: ask again ten seconds later",
                        node.value())};
  }
  return {};
}

Status DiskSurvey::refuse_absence(std::string_view reason) const {
  const auto& [node, why] = *absent.begin();
  return {Code::kUnavailable,
          fmt::format("node {0} does not answer, and {1}: start it and ask again. If its disk is "
                      "lost too, replace both at once: drumlin admin replace {2} {0} ({3})",
                      node.value(), reason, fmt::join(numbers_of(named), " "), why.message())};
}

Status DiskSurvey::refuse_loss(const Replaced& cost) const {
  return {Code::kFailedPrecondition,
          fmt::format("going on without the disk of node {} loses:\n{}Nothing was changed. If a "
                      "disk can be brought back, start its node instead. Else repeat the command "
                      "with --accept-loss",
                      fmt::join(numbers_of(named), " and "), cost.loss)};
}

Status refuse_running_disk(NodeId node, NodeId witness, bool is_new) {
  if (is_new) {
    return {Code::kFailedPrecondition,
            fmt::format("node {} runs on a new disk already: node {} hears it. Only if that one is "
                        "lost, too, stop the node, and ask again ten seconds later",
                        node.value(), witness.value())};
  }
  return {Code::kFailedPrecondition,
          fmt::format("node {} still runs on its disk: node {} hears it. Stop it first, and ask "
                      "again ten seconds later",
                      node.value(), witness.value())};
}

Status explain_failed_restarts(const Status& why) {
  return {Code::kUnavailable, "the disks are retired, but not all shards are restarted: " +
                                  why.message() + ". Repeat the command"};
}

DiskViews::DiskViews(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<ViewDisks>([this](const ViewDisks& request) { return view(request.nodes); });
}

DiskView DiskViews::view(const std::vector<NodeId>& nodes) const {
  DiskView out;
  out.has_listened = parts_.peer_disks.has_listened();
  for (const NodeId node : nodes) {
    DiskView::Disk& disk = out.disks[node];
    const auto seen = parts_.peer_disks.seen().find(node);
    if (seen != parts_.peer_disks.seen().end()) {
      disk.known = seen->second.incarnation;
      disk.heard = parts_.peer_disks.hears(node, disk.known);
    }
    for (const wal::Retired& retired : parts_.peer_disks.retired(node))
      disk.retired.push_back(retired.incarnation);
  }
  for (const replica::ShardStatus& shard : parts_.replicas.status()) {
    // From that level on, a complete log says nothing about bodies.
    const bool fetches =
        parts_.replicas.groups().at(GroupId(shard.shard))->applier().level() >= shard::kReceipts &&
        parts_.replicas.missing_bodies(shard.shard).fetching();
    // A fresh disk has lost nothing, but has no data either.
    if (parts_.peer_disks.admitted() && shard.sound && !fetches) out.whole.insert(shard.shard);
    if (shard.role == raft::Role::kLeader) out.led.insert(shard.shard);
  }
  return out;
}

DiskSurvey DiskViews::ask(const std::vector<NodeId>& named, const placement::Nodes& unasked) const {
  DiskSurvey out{named, {{parts_.config.id, view(named)}}, {}};
  for (const NodeId peer : parts_.nodes.peers()) {
    if (contains(named, peer) || unasked.contains(peer)) continue;
    auto answer =
        parts_.nodes.call(peer, ViewDisks{named}, after(parts_.runtime.clock(), kTimeout));
    if (answer.ok()) {
      out.views.emplace(peer, std::move(*answer));
    } else {
      out.absent.emplace(peer, answer.status());
    }
  }
  return out;
}

}  // namespace drumlin::node
