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

// A restore that cannot read its backup may leave a draft behind, like any client that goes away.
constexpr std::string_view kInterruption = "sim.restore_interrupted";
// Concurrent requests complete each other's changes of a bucket.
constexpr std::string_view kBurstProbe = "sim.burst";

// A process keeps the tiny limit of requests that a buggify point has given it.
constexpr std::string_view kPeerRefusal = "rpc.request_refused";

// A log of a few KiB reaches its limit while a follower is only a moment behind.
constexpr std::string_view kLogOverLimit = "replica.log_over_limit";

uint64_t count(World& world, std::string_view probe) {
  const auto found = world.chaos().probes().find(probe);
  return found == world.chaos().probes().end() ? 0 : found->second;
}

std::vector<uint64_t> count_recoveries(World& world) {
  std::vector<uint64_t> out;
  out.reserve(kRecoveryProbes.size() + 2);
  for (const std::string_view probe : kRecoveryProbes)
    out.push_back(count(world, probe));
  out.push_back(count(world, kLogOverLimit));
  out.push_back(count(world, kPeerRefusal));
  return out;
}

}  // namespace

RecoveryChecker::RecoveryChecker(World& world, Cluster& cluster)
    : world_(world),
      cluster_(cluster),
      began_(world.now()),
      before_(count_recoveries(world)),
      bursts_(count(world, kBurstProbe)) {}

void RecoveryChecker::judge() const {
  if (!cluster_.is_calm_and_complete(began_)) return;
  cluster_.verdict().evaluated("calm");
  const std::vector<uint64_t> now = count_recoveries(world_);
  const bool crowded =
      now.back() != before_.back() && count(world_, "buggify.rpc.few_peer_requests") > 0;
  for (size_t i = 0; i < kRecoveryProbes.size(); ++i) {
    if (now[i] == before_[i]) continue;
    if (kRecoveryProbes.at(i) == "raft.snapshot_wanted" &&
        now[kRecoveryProbes.size()] != before_[kRecoveryProbes.size()])
      continue;
    if (kRecoveryProbes.at(i) == "router.chunk_sent_again" && crowded) continue;
    if (kRecoveryProbes.at(i) == "chunks.leftover_ended" && count(world_, kInterruption) > 0)
      continue;
    if (kRecoveryProbes.at(i) == "bucket.rolled_forward" && count(world_, kBurstProbe) > bursts_)
      continue;
    cluster_.verdict().liveness(
        "calm", fmt::format("{} was reached, although there was no fault", kRecoveryProbes.at(i)));
  }
}

}  // namespace drumlin::sim
