#include "membership/peer_disks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "base/concurrency/no_yield.h"
#include "base/rule.h"
#include "membership/disks/disk_admission.h"
#include "placement/disks.h"

namespace drumlin::membership {
namespace {

// Minimum time between writes of the superblock that only record the peers' positions: at
// intervals, and when connections end, which can be often on a bad network.
constexpr Duration kRecordEvery = 60s;
constexpr Duration kRecordPause = 2s;

// Without a message for this long, the node of a disk counts as down. Silent connections are closed
// earlier.
constexpr Duration kSilence = 8s;
// A node that was away has the newest registry within this time, if it reaches the others.
constexpr Duration kRegistryLag = 4s;
// Peers dial every second. The rest is for host names that resolve late.
constexpr Duration kFormerPeersCallWithin = 120s;

constexpr const char* kRemedy =
    "It has forgotten what it promised since, and must not take part. Start the node on its newest "
    "data directory, and on no other";

// The run that had this boot counter, if the peer's disk still has it.
std::optional<uint64_t> run_of(const rpc::PeerIdentity& peer, uint64_t boot) {
  if (boot == peer.boot) return peer.run;
  const uint64_t back = peer.boot - boot - 1;
  if (boot > peer.boot || back >= peer.earlier_runs.size()) return std::nullopt;
  return peer.earlier_runs[back];
}

bool less_far(const rpc::DiskPosition& disk, const wal::LastSeen& seen) {
  return disk.lsn < seen.lsn || disk.votes < seen.votes;
}

// Several founders that have all lost their disks start a new cluster too, without the nodes that
// had joined them.
bool may_be_former_peer(const Config& config, NodeId dialer, bool just_founded) {
  if (config.members.size() == 1) return true;
  return just_founded && std::ranges::count(config.members, dialer, &Member::id) == 0;
}

}  // namespace

PeerDisks::PeerDisks(Runtime& runtime, observe::Observer observer, const Config& config,
                     const placement::Registry& registry, wal::SuperblockStore& superblock,
                     Events events)
    : runtime_(runtime),
      began_(runtime.clock().now()),
      observer_(observer),
      config_(config),
      registry_(registry),
      superblock_(superblock),
      events_(std::move(events)),
      changing_(runtime.scheduler(), runtime.clock()),
      recording_(runtime.scheduler(), runtime.clock()),
      seen_(superblock.get().peers),
      noting_(runtime.scheduler(), runtime.clock()) {}

bool PeerDisks::is_member(NodeId node) const {
  return std::ranges::count(config_.members, node, &Member::id) > 0;
}

bool PeerDisks::was_removed(NodeId node) const {
  return config_.enrolled && node <= config_.enrolled->last_id && !is_member(node);
}

void PeerDisks::forget_removed() {
  const NoYield no_yield;
  std::erase_if(seen_, [this](const auto& each) {
    const auto& [node, seen] = each;
    if (!follows_registry()) return was_removed(node);
    rpc::Standing& standing = standings_[node];
    // A disk that was fresh at its handshake must not pass for one after its retirement.
    if (registry_.nodes.contains(node) && registry_.nodes.at(node).incarnation == seen.incarnation)
      standing.disk = rpc::Standing::Disk::kMember;
    return !judge_disk(registry_, config_.id, node, seen.incarnation, standing).status.ok();
  });
}

bool PeerDisks::awaits_registry() const {
  return follows_registry() || std::ranges::any_of(standings_, [](const auto& each) {
           return each.second.registry != 0;
         });
}

bool PeerDisks::awaits_new_disk(NodeId node) const {
  if (follows_registry()) return placement::awaits_disk(registry_, node);
  return !retired(node).empty() && !seen_.contains(node);
}

rpc::Standing PeerDisks::standing() const {
  using Disk = rpc::Standing::Disk;
  if (config_.feature_level < shard::kNamedDisks) return {};
  return {admitted() ? Disk::kMember : Disk::kFresh, follows_registry() ? registry_.version : 0};
}

bool PeerDisks::awaits_record_of(NodeId node) const {
  // An unfinished join has promised nothing, and may never arrive.
  return node != config_.id && !recorded_.contains(node) && !registry_.is_joining(node) &&
         !placement::awaits_disk(registry_, node);
}

bool PeerDisks::recorded_by_all() const {
  return std::ranges::none_of(config_.members,
                              [this](const Member& member) { return awaits_record_of(member.id); });
}

Status PeerDisks::check_member(NodeId node) const {
  const bool may_be_new =
      node > config_.members.back().id && config_.feature_level >= shard::kMembership;
  if (!is_member(node) && !was_removed(node) && !may_be_new)
    return {Code::kRefused, fmt::format("this cluster has no node {}", node.value())};
  if (node == config_.id) {
    return {Code::kRefused, fmt::format("there is another node {} in this cluster", node.value())};
  }
  return {};
}

rpc::Judgement PeerDisks::judge(const rpc::PeerIdentity& peer, const wal::LastSeen& seen) const {
  const auto refused = [&](std::string message, bool outdated) {
    return rpc::Judgement{{Code::kRefused, std::move(message)}, outdated};
  };
  const uint64_t self = config_.id.value();
  const uint64_t node = peer.node.value();
  if (peer.boot < seen.boot) {
    return refused(
        fmt::format("node {} has seen a later start of node {} on this disk (boot {}, now {}): its "
                    "data directory is an old copy, or was put back from one. {}. {}",
                    self, node, seen.boot, peer.boot, kRemedy, remedy_for_lost_disk(peer.node)),
        true);
  }
  const std::optional<uint64_t> run = run_of(peer, seen.boot);
  if (run && *run != seen.run) {
    return refused(
        fmt::format("node {} has seen boot {} of node {} by another process (run {:016x}, not "
                    "{:016x}): its data directory is a copy of one in use elsewhere, or was put "
                    "back from a copy. {}. {}",
                    self, seen.boot, node, seen.run, *run, kRemedy,
                    remedy_for_lost_disk(peer.node)),
        true);
  }
  if (peer.boot > seen.boot && less_far(peer.found, seen)) {
    return refused(
        fmt::format("node {} has seen the disk of node {} further than it is (log up to record {}, "
                    "now {}; votes {}, now {}): its data directory was put back from a copy, or "
                    "the disk has lost synced writes. {}. {}",
                    self, node, seen.lsn, peer.found.lsn, seen.votes, peer.found.votes, kRemedy,
                    remedy_for_lost_disk(peer.node)),
        true);
  }
  return {};
}

rpc::Judgement PeerDisks::admit(const rpc::PeerIdentity& peer) {
  Status member = check_member(peer.node);
  if (!member.ok()) return {std::move(member), false};
  const Mutex::Guard guard(changing_);
  // Such a disk has no registry that names disks, so judge_disk() could not tell it to stop.
  if (is_retired(peer.node, peer.incarnation)) return refuse_retired(config_.id, peer.node);
  rpc::Judgement accepted = follows_registry() ? judge_disk(registry_, config_.id, peer.node,
                                                            peer.incarnation, peer.standing)
                                               : judge_by_records(peer);
  if (!accepted.status.ok()) return accepted;
  const auto known = seen_.find(peer.node);
  const bool first = known == seen_.end() || known->second.incarnation != peer.incarnation;
  if (!first) {
    rpc::Judgement judged = judge(peer, known->second);
    if (!judged.status.ok()) {
      // Records the evidence for the refusal, which may be only in memory: the peer will ask again,
      // maybe after this node has restarted.
      if (judged.outdated && superblock_.get().peers != seen_) {
        const Status written = superblock_.change([this](wal::Superblock& block) { fill(block); });
        if (!written.ok()) return {written, false};
      }
      return judged;
    }
    if (known->second.boot == peer.boot) {
      standings_[peer.node] = peer.standing;
      advanced(peer.node, peer.disk);
      return {};
    }
  }
  const wal::LastSeen seen{peer.incarnation, peer.boot, peer.run, peer.disk.lsn, peer.disk.votes};
  const Status written = superblock_.change([&](wal::Superblock& block) {
    fill(block);
    block.peers[peer.node] = seen;
  });
  if (!written.ok()) return {written, false};
  seen_[peer.node] = seen;
  standings_[peer.node] = peer.standing;
  forget_removed();  // during the write
  observer_.log.info("membership", first ? "recorded a peer's disk" : "recorded a peer's start",
                     {{"peer", peer.node},
                      {"incarnation", peer.incarnation},
                      {"boot", peer.boot},
                      {"durable_lsn", peer.disk.lsn}});
  return {};
}

bool PeerDisks::current(const rpc::PeerIdentity& peer) const {
  const auto seen = seen_.find(peer.node);
  const bool current = seen != seen_.end() && seen->second.incarnation == peer.incarnation &&
                       seen->second.boot == peer.boot && seen->second.run == peer.run;
  if (current) heard_[peer.node] = runtime_.clock().now();
  return current;
}

bool PeerDisks::hears(NodeId node, uint64_t incarnation) const {
  const auto seen = seen_.find(node);
  const auto heard = heard_.find(node);
  return seen != seen_.end() && seen->second.incarnation == incarnation && heard != heard_.end() &&
         runtime_.clock().now() - heard->second < kSilence;
}

bool PeerDisks::has_listened() const {
  return runtime_.clock().now() - began_ >= kSilence;
}

void PeerDisks::advanced(NodeId peer, const rpc::DiskPosition& disk) {
  const auto seen = seen_.find(peer);
  if (seen == seen_.end()) return;
  seen->second.lsn = std::max(seen->second.lsn, disk.lsn);
  seen->second.votes = std::max(seen->second.votes, disk.votes);
}

void PeerDisks::parted(NodeId peer) {
  const auto recorded = superblock_.get().peers.find(peer);
  const auto seen = seen_.find(peer);
  if (recorded == superblock_.get().peers.end() || seen == seen_.end()) return;
  if (recorded->second == seen->second) return;
  parted_ = true;
  noting_.notify_all();
}

// Called under changing_. Writes the latest positions of the peers' disks; nothing else can differ
// from the superblock.
void PeerDisks::fill(wal::Superblock& block) const {
  block.peers = seen_;
}

Status PeerDisks::write_records() {
  const Mutex::Guard guard(changing_);
  if (superblock_.get().peers == seen_) return {};
  return superblock_.change([this](wal::Superblock& block) { fill(block); });
}

void PeerDisks::keep_records(Cancellation& stop) {
  while (!stop.cancelled()) {
    if (!parted_) (void)noting_.wait(after(runtime_.clock(), kRecordEvery), &stop);
    if (stop.cancelled()) return;
    parted_ = false;
    const Status written = write_records();
    if (!written.ok()) runtime_.halt("the superblock cannot be written: " + written.to_string());
    runtime_.probe("membership.positions_written");
    if (!runtime_.sleep_for(kRecordPause, &stop).ok()) return;
  }
}

void PeerDisks::recorded_by(NodeId peer) {
  if (!check_member(peer).ok()) return;
  recorded_.insert(peer);
  refusals_.erase(peer);
  recording_.notify_all();
  admit_if_complete();
}

void PeerDisks::await_recorded(Duration patience, Cancellation& stop) {
  const Instant limit = after(runtime_.clock(), patience);
  while (!recorded_by_all()) {
    if (recording_.wait(limit, &stop) != Wake::kNotified) return;
  }
}

void PeerDisks::admit_if_complete() {
  if (!DRUMLIN_RULE("known-disk") && recorded_by_all()) return join();
  if (admitted() || awaits_registry() || !recorded_by_all()) return;
  if (events_.recorded == nullptr || config_.members.size() == 1) {
    join();
  } else if (!std::exchange(told_recorded_, true)) {
    events_.recorded();
  }
}

void PeerDisks::join() {
  const Mutex::Guard guard(changing_);
  if (admitted()) return;
  const Status written = superblock_.change([](wal::Superblock& block) { block.admitted = true; });
  if (!written.ok()) runtime_.halt("the superblock cannot be written: " + written.to_string());
  just_admitted_ = true;
  observer_.log.info("membership", "this disk is a member now",
                     {{"incarnation", superblock_.get().incarnation}});
  events_.admitted();
}

bool PeerDisks::counts_against_us(NodeId peer, const Refusal& refusal) const {
  const auto standing = standings_.find(peer);
  if (standing == standings_.end()) return true;
  if (standing->second.disk == rpc::Standing::Disk::kFresh) return false;
  return standing->second.registry == 0 || refusal.last - refusal.first >= kRegistryLag;
}

void PeerDisks::refused_by(NodeId peer, const Status& why, bool outdated) {
  // The registry's addresses can be outdated for a while. Those of the settings need a correction.
  if (config_.enrolled && why.is(Code::kNotFound)) {
    observer_.log.warn("membership", "another node has the address of a peer",
                       {{"peer", peer}, {"why", why.message()}});
    return;
  }
  // A founder's new disk knows only the cluster's first id until it has got the registry.
  if (!outdated && placement::awaits_disk(registry_, peer)) return;
  runtime_.probe("membership.refused");
  observer_.log.error("membership", "a peer refuses this node",
                      {{"peer", peer}, {"why", why.message()}});
  if (admitted() && !outdated) return;
  const std::string said =
      fmt::format("node {} refuses this node: {}", peer.value(), why.message());
  if (!outdated) {
    const Instant now = runtime_.clock().now();
    Refusal& refusal = refusals_[peer];
    const bool goes_on = !refusal.why.empty() && now - refusal.last < kRegistryLag;
    refusal = {why.message(), goes_on ? refusal.first : now, now};
    const auto counts = [this](const auto& each) {
      return counts_against_us(each.first, each.second);
    };
    if (std::ranges::count_if(refusals_, counts) * 2 > std::ssize(config_.members) - 1)
      events_.refused({Code::kRefused, said});
    return;
  }
  events_.refused({Code::kRefused, said});
  // Recorded on the disk, or the node would be restarted until its boot counter exceeds the known
  // one.
  const Mutex::Guard guard(changing_);
  const Status written = superblock_.change([&](wal::Superblock& block) { block.outdated = said; });
  if (!written.ok()) runtime_.halt("the superblock cannot be written: " + written.to_string());
}

// A disk that has joined was formatted with its enrollment.
bool PeerDisks::has_just_founded() const {
  return is_first_boot() && admitted() &&
         (!config_.enrolled || config_.enrolled->enrollment.empty());
}

void PeerDisks::mistaken_by(NodeId dialer) {
  const Instant now = runtime_.clock().now();
  if (former_peer() == NodeId()) {
    if (!may_be_former_peer(config_, dialer, has_just_founded()) ||
        now - began_ > kFormerPeersCallWithin) {
      return;
    }
    former_peer_ = dialer;
  }
  former_peer_called_ = now;
}

NodeId PeerDisks::former_peer() const {
  const bool calls = runtime_.clock().now() - former_peer_called_ < kSilence;
  const bool counts = calls && may_be_former_peer(config_, former_peer_, has_just_founded());
  return counts ? former_peer_ : NodeId();
}

std::string PeerDisks::waits_for() const {
  std::vector<uint64_t> missing;
  std::string refused;
  for (const Member& member : config_.members) {
    if (!awaits_record_of(member.id)) continue;
    missing.push_back(member.id.value());
    const auto refusal = refusals_.find(member.id);
    if (refusal != refusals_.end()) refused += "; " + refusal->second.why;
  }
  if (missing.empty()) return {};
  return fmt::format("node{} {}{}", missing.size() == 1 ? "" : "s", fmt::join(missing, ", "),
                     refused);
}

}  // namespace drumlin::membership
