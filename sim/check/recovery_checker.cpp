#include "sim/check/recovery_checker.h"

#include <fmt/format.h>

#include <array>
#include <string_view>

namespace drumlin::sim {
namespace {

constexpr std::array<std::string_view, 11> kRecoveryProbes = {
    "bucket.rolled_forward",      "chunks.leftover_ended",
    "raft.conflict_truncated",    "raft.election_lost",
    "raft.quorum_lost",           "raft.snapshot_wanted",
    "replica.proposal_abandoned", "router.asked_again_after_unknown",
    "router.chunk_sent_again",    "router.transaction_completed",
    "router.transaction_given_up"};

std::vector<uint64_t> count_recoveries(World& world) {
  std::vector<uint64_t> out;
  for (const std::string_view probe : kRecoveryProbes) {
    const auto found = world.chaos().probes().find(probe);
    out.push_back(found == world.chaos().probes().end() ? 0 : found->second);
  }
  return out;
}

}  // namespace

RecoveryChecker::RecoveryChecker(World& world, Cluster& cluster)
    : world_(world), cluster_(cluster), began_(world.now()), before_(count_recoveries(world)) {}

void RecoveryChecker::judge() const {
  if (!cluster_.is_calm_and_complete(began_)) return;
  cluster_.verdict().evaluated("calm");
  const std::vector<uint64_t> now = count_recoveries(world_);
  for (size_t i = 0; i < now.size(); ++i) {
    if (now[i] == before_[i]) continue;
    cluster_.verdict().liveness(
        "calm", fmt::format("{} was reached, although there was no fault", kRecoveryProbes.at(i)));
  }
}

}  // namespace drumlin::sim
