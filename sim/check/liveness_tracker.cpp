#include "sim/check/liveness_tracker.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "rpc/peer.h"

#include "node/parts.h"

namespace drumlin::sim {
namespace {

constexpr Duration kLookEvery = 100ms;

// Time to reconnect: the attempt that the fault broke, the longest back-off, and the next attempt
// with its handshake.
const Duration kConnects =
    rpc::PeerOptions().connect_timeout + rpc::PeerOptions().retry_max + 500ms;
// The same after a connection has gone silent, which only the bulk lane's timeout detects.
const Duration kNoticesSilence =
    rpc::PeerOptions().ping_every + rpc::PeerOptions().patience.back() + kConnects;
// Time to start: a node reads its disk, and waits up to 1 s for the others to record its boot.
const Duration kStarts = 1s + 1s + kConnects;
// Time to work off delayed disk calls and queued events.
constexpr Duration kCatchesUp = 500ms;
// The free space of a disk is read every 500 ms.
constexpr Duration kSeesSpace = 1s;

ServiceChecker::Limits limits_of(const node::Config& config) {
  const node::Timers& timers = config.timers;
  const Duration election = timers.tick * timers.election_ticks_max;
  ServiceChecker::Limits limits{};
  // A leader that can send but not receive steps down at its second quorum check, and may suppress
  // elections until then. Add three elections, two of which may be split, and a second for the
  // first entry, for which a follower may have to catch up.
  limits.elects = 2 * election + 3 * election + 1s;
  limits.applies = limits.elects;
  // A leader checks its quorum at the end of each interval, so it notices a loss after two. A read
  // causes one more round of heartbeats.
  limits.unanswered = 2 * timers.election_ticks_max / timers.heartbeat_ticks + 2;
  return limits;
}

}  // namespace

LivenessTracker::LivenessTracker(World& world, Cluster& cluster)
    : world_(world),
      cluster_(cluster),
      pasts_(std::max(cluster.nodes(), Cluster::kMaxNodes)),
      health_(pasts_.size()),
      limits_(limits_of(cluster.config(1))),
      checker_(cluster.verdict(), cluster.replica_events(), cluster.raft(), cluster.shards(),
               health_, world.now_ref(), limits_,
               [&cluster](NodeId node, GroupId group) { return cluster.is_whole(node, group); }) {
  watch();
}

void LivenessTracker::watch() {
  look();
  look_for_refused_snapshots();
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
    (void)cluster_.goes_by(node);  // checks the time
  if (cluster_.is_observed()) {
    checker_.look();
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
      check_cut_off(node);
  }
  world_.at(world_.now() + kLookEvery, [this] { watch(); });
}

// Links that pass only small packets count as blocked. A leader behind them would otherwise show
// only when it happens to get a large entry.
void LivenessTracker::check_cut_off(uint32_t node) {
  constexpr Duration kHandsOver = 10s;
  const Host& here = cluster_.machine(node).host();
  Instant& reached = pasts_[node - 1].reached;
  for (uint32_t other = 1; other <= cluster_.nodes(); ++other) {
    const Host& there = cluster_.machine(other).host();
    if (other != node &&
        !(world_.network().blocked(here, there) && world_.network().blocked(there, here))) {
      reached = world_.now();
    }
  }
  const NodeId id(node);
  if (world_.now() - kHandsOver < std::max(reached, health_.since(id, id)) ||
      !cluster_.takes_part(node)) {
    return;
  }
  for (const auto& [shard, group] : cluster_.node(node)->parts().replicas->groups()) {
    if (group->core().role() != raft::Role::kLeader ||
        group->core().members().has_quorum([id](NodeId voter) { return voter == id; })) {
      continue;
    }
    cluster_.verdict().liveness(
        "leads_alone", fmt::format("node {} still leads shard {}, although all its links have "
                                   "been blocked for {} s",
                                   node, shard.value(), to_seconds(kHandsOver)));
  }
}

// Two injected faults make a node refuse requests for seconds. Raft's messages still arrive, so
// they excuse only a follower that waits for a snapshot.
void LivenessTracker::look_for_refused_snapshots() {
  const auto& probes = world_.chaos().probes();
  if (!probes.contains("buggify.rpc.crowded") && !probes.contains("buggify.rpc.few_peer_requests"))
    return;
  const auto count = probes.find("rpc.request_refused");
  if (count == probes.end() || std::exchange(refusals_, count->second) == count->second) return;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    if (!cluster_.takes_part(node)) continue;
    for (const auto& [id, group] : cluster_.node(node)->parts().replicas->groups()) {
      for (const auto& [peer, progress] : group->core().progress()) {
        if (progress.state == raft::Progress::State::kSnapshot)
          suffers(node, static_cast<uint32_t>(peer.value()), kCatchesUp);
      }
    }
  }
}

void LivenessTracker::struck(const Fault& fault) {
  look();
  const auto valid = [&](int64_t node) { return node >= 1 && node <= cluster_.nodes(); };
  if (fault.kind == FaultKind::kReaddress || fault.kind == FaultKind::kDisplace) {
    const std::chrono::milliseconds down(fault.kind == FaultKind::kReaddress ? fault.b : fault.c);
    const Cluster::Nodes moved =
        fault.kind == FaultKind::kReaddress ? fault.a : 1U << (fault.a - 1);
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      if (Cluster::holds(moved, node)) suffers(node, node, down + kNoticesSilence);
    }
  }
  if (!valid(fault.a)) return;
  if (fault.kind == FaultKind::kStoreStall)
    suffers(fault.a, fault.a, std::chrono::milliseconds(fault.b) + kCatchesUp);
  const auto other = static_cast<uint32_t>(valid(fault.b) ? fault.b : fault.a);
  if (fault.kind == FaultKind::kCut) suffers(fault.a, other, kConnects);
  if (fault.kind == FaultKind::kHalfOpen && other != fault.a) {
    suffers(fault.a, other, kNoticesSilence);
  }
  // Until the last delayed message has arrived.
  const Duration delays = std::chrono::milliseconds(fault.c + fault.d);
  if (fault.kind == FaultKind::kHoldMessages) suffers(fault.a, fault.a, delays + kConnects);
  if (fault.kind == FaultKind::kSlowLink && other != fault.a)
    suffers(fault.a, other, delays + kConnects);
  if (fault.kind == FaultKind::kSlowLink)
    held_until_ = std::max(held_until_, world_.now() + delays);
  if (fault.kind == FaultKind::kMove) {
    suffers(fault.a, fault.a, std::chrono::milliseconds(fault.b) + kNoticesSilence);
  }
}

// A fiber that works for a client delays requests, but must not keep a shard from serving.
void LivenessTracker::held(const Holds::Hold& hold) {
  constexpr std::array<std::string_view, 5> kAboveShards = {"api/", "http/", "notify/", "router/",
                                                            "s3/"};
  if (std::ranges::none_of(kAboveShards, [&](auto room) { return hold.site.starts_with(room); }))
    suffers(hold.node, hold.node, hold.length + kConnects);
  held_until_ = std::max(held_until_, world_.now() + hold.length);
}

void LivenessTracker::excuse_all() {
  constexpr Duration kRestOfRun = std::chrono::hours(24);
  held_until_ = world_.now() + kRestOfRun;
  for (uint32_t node = 1; node <= pasts_.size(); ++node)
    suffers(node, node, kRestOfRun);
}

void LivenessTracker::suffers(uint32_t one, uint32_t other, Duration time) {
  health_.suffers(NodeId(one), NodeId(other), world_.now() + time);
  if (!Cluster::holds(away_, one) && !Cluster::holds(away_, other)) wrong_at_ = world_.now();
}

bool LivenessTracker::is_away(uint32_t node) {
  const Host* const client = world_.network().find("10.0.1.1");
  return !cluster_.running(node) ||
         (client != nullptr && world_.network().blocked(*client, cluster_.machine(node).host()));
}

Instant LivenessTracker::calm_since() {
  look();
  const Instant wrong_at = std::max({wrong_at_, held_until_, checker_.doubted_at()});
  if (world_.chaos().percent() > 0 || !cluster_.holds_majorities(~away_)) return kNever;
  if (away_ != 0 && !cluster_.serves_all_features()) return kNever;
  if (endangered_(away_)) return kNever;
  if (wrong_at < converged_at_) return converged_at_;
  Instant calm = wrong_at;
  for (uint32_t one = 1; one <= cluster_.nodes(); ++one) {
    for (uint32_t other = 1; other <= one; ++other) {
      if (Cluster::holds(away_, one) || Cluster::holds(away_, other)) continue;
      calm = std::max(calm, health_.since(NodeId(one), NodeId(other)));
    }
  }
  return calm + limits_.elects;
}

void LivenessTracker::look() {
  Cluster::Nodes away = 0;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
    away |= is_away(node) ? 1u << (node - 1) : 0;
  // A request may wait for seconds because of a delay that began while there still were any.
  const bool delayed = world_.chaos().percent() > 0;
  if (std::exchange(away_, away) != away || delayed || endangered_(away)) wrong_at_ = world_.now();
  for (uint32_t one = 1; one <= cluster_.nodes(); ++one) {
    look(one);
    for (uint32_t other = 1; other < one; ++other)
      look(one, other);
  }
}

void LivenessTracker::look(uint32_t node) {
  const Machine& machine = cluster_.machine(node);
  const Instant now = world_.now();
  Past& past = pasts_[node - 1];
  past.member = past.member || cluster_.takes_part(node);
  const bool restarted = std::exchange(past.boots, machine.boots()) != machine.boots();
  const uint64_t errors = machine.disk().errors();
  const bool failed = std::exchange(past.disk_errors, errors) != errors;
  if (!past.member || restarted || failed || !cluster_.is_sound(node) ||
      machine.drives().troubled(now)) {
    suffers(node, node, kStarts);
  } else if (machine.disk().limited()) {
    suffers(node, node, kSeesSpace);
  } else if (machine.disk().slow(now) || machine.slow(now)) {
    suffers(node, node, kCatchesUp);
  }
  if (machine.refuses(now) || !world_.names().sound(name_of_node(node, cluster_.site()))) {
    suffers(node, node, kConnects);
  }
}

void LivenessTracker::look(uint32_t one, uint32_t other) {
  const Host& here = cluster_.machine(one).host();
  const Host& there = cluster_.machine(other).host();
  const SimNetwork& network = world_.network();
  if (!network.sound(here, there) || !network.sound(there, here)) suffers(one, other, kConnects);
}

}  // namespace drumlin::sim
