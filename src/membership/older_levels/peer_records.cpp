// PeerDisks until the registry names disks: each node decides by its own records. A disk that an
// operator declares lost is retired on every node, and the next disk with the node's number is
// accepted in its place (node/recovery/older_levels/replacement.h).
#include <fmt/format.h>

#include <algorithm>

#include "membership/disks/disk_admission.h"
#include "membership/peer_disks.h"

namespace drumlin::membership {

rpc::Judgement PeerDisks::judge_by_records(const rpc::PeerIdentity& peer) const {
  if (was_removed(peer.node)) return refuse_removed(peer.node);
  // A fresh disk may have met a retired machine first. Only a registry can tell it which is right,
  // and it takes no part before it has one (awaits_registry()).
  if (!admitted() && peer.standing.registry != 0) return {};
  const auto known = seen_.find(peer.node);
  if (known == seen_.end() || known->second.incarnation == peer.incarnation) return {};
  return refuse_other_disk(config_.id, peer.node, known->second.incarnation, peer.incarnation);
}

const std::vector<wal::Retired>& PeerDisks::retired(NodeId node) const {
  static const std::vector<wal::Retired> kNone;
  const auto& retired = superblock_.get().retired;
  const auto disks = retired.find(node);
  return disks == retired.end() ? kNone : disks->second;
}

bool PeerDisks::is_retired(NodeId node, uint64_t incarnation) const {
  const auto& disks = retired(node);
  return std::any_of(disks.begin(), disks.end(),
                     [&](const wal::Retired& disk) { return disk.incarnation == incarnation; });
}

Status PeerDisks::retire(NodeId node, const std::vector<uint64_t>& incarnations) {
  const Mutex::Guard guard(changing_);
  if (follows_registry())
    return {Code::kUnavailable, "the cluster has finished its upgrade meanwhile: ask again"};
  for (const uint64_t incarnation : incarnations) {
    if (hears(node, incarnation)) {
      return {Code::kFailedPrecondition, fmt::format("node {} still hears node {} on that disk",
                                                     config_.id.value(), node.value())};
    }
  }
  // From here on the disk is refused, even if the write below fails.
  std::vector<wal::Retired> fresh;
  for (const uint64_t incarnation : incarnations) {
    if (is_retired(node, incarnation)) continue;
    const auto seen = seen_.find(node);
    const bool met = seen != seen_.end() && seen->second.incarnation == incarnation;
    fresh.push_back({incarnation, met ? seen->second.boot : 0});
    if (met) seen_.erase(seen);
  }
  if (fresh.empty()) return {};
  observer_.log.warn("membership", "an operator has replaced a peer's disk: the old one is refused",
                     {{"peer", node}, {"incarnation", fresh.back().incarnation}});
  return superblock_.change([&](wal::Superblock& block) {
    fill(block);
    auto& disks = block.retired[node];
    disks.insert(disks.end(), fresh.begin(), fresh.end());
    block.others_lack = true;
  });
}

Status PeerDisks::learn(const KnownDisks& theirs) {
  const Mutex::Guard guard(changing_);
  KnownDisks next = known();
  next.merge(theirs);
  next.forget(config_.id);
  std::erase_if(next.present, [this](const auto& each) {
    const auto& [node, disk] = each;
    if (!follows_registry() || seen_.contains(node)) return was_removed(node);
    return !registry_.nodes.contains(node) ||
           registry_.nodes.at(node).incarnation != disk.incarnation;
  });
  if (next == known()) return {};
  runtime_.probe("membership.disks_learned");
  seen_ = next.present;
  return superblock_.change([&](wal::Superblock& block) {
    fill(block);
    block.retired = next.retired;
  });
}

}  // namespace drumlin::membership
