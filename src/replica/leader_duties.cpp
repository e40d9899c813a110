#include "replica/leader_duties.h"

#include <algorithm>
#include <utility>

#include "replica/members/member_change.h"

namespace drumlin::replica {
namespace {

// A clock that jumps back may itself be wrong for a moment, as on a machine that starts before it
// has synchronised its time. Until then the shard's date does not change.
constexpr Duration kCorrectionDelay = 20s;
// Leaders' clocks differ by up to this much. An instant that is no further ahead waits for the
// date.
constexpr Duration kUsualSkew = 2 * ClusterTime::kBound;
// The measured instant loses this share, which is more than the error of a quartz clock. Otherwise
// the fastest monotonic clock would push it ever further ahead of the date.
constexpr int kLossDivisor = 1024;
constexpr Duration kMeasureInterval = 1s;
// A new leader measures on from the log, so it does not count the time since the last entry.
constexpr Duration kMaxUnloggedTime = 10min;

}  // namespace

uint32_t level_allowed_by(std::optional<uint32_t> served, bool leaves) {
  // Members change only from that level on, so a dead node could otherwise never be drained.
  return served.value_or(leaves ? shard::kMembership : 0);
}

void LevelRaiser::tick() {
  uint32_t common = shard_.services.options.known_level;
  if (common <= shard_.applier.level()) return;
  const ClusterView& cluster = shard_.services.cluster;
  const auto& target = cluster.placement_of(shard_.id).target;
  for (const auto& [node, progress] : shard_.core.progress()) {
    const bool leaves = target && !target->contains(node);
    common = std::min(common, level_allowed_by(cluster.level_of(node), leaves));
  }
  const bool proposed = raised_in_ == shard_.core.term() && raised_to_ >= common;
  if (common <= shard_.applier.level() || proposed) return;
  const shard::RaiseLevel raise{common, std::string(shard::kFeatures.at(common))};
  if (!shard_.propose(raise).ok()) return;
  raised_in_ = shard_.core.term();
  raised_to_ = common;
  shard_.services.runtime.probe("replica.level_raised");
}

bool LevelRaiser::may_be_rising() const {
  const Term term = shard_.core.term();
  if (shard_.applier.applied_term() != term) return true;  // by an entry of a former leader
  return raised_in_ == term && raised_to_ > shard_.applier.level();
}

void Mover::tick() {
  const ShardPlacement& placement = shard_.services.cluster.placement_of(shard_.id);
  if (!placement.target || *placement.target == shard_.core.members()) return;
  // The pause of a cut would be in vain if the leader changed.
  if (shard_.applier.level() < shard::kMembership || shard_.pause.active()) return;
  MoveFacts facts{shard_.core.members(), *placement.target, placement.copies,
                  shard_.loop.has_all_bodies(shard_.id)};
  // A new member halts at a level that it does not serve, also one that is still in the log.
  const uint32_t level =
      raiser_.may_be_rising() ? shard_.services.options.known_level : shard_.applier.level();
  for (const NodeId node : facts.target.all()) {
    if (facts.target.disk_of(node) == ShardPlacement::kAwaitedDisk) continue;
    if (shard_.services.cluster.level_of(node) >= level) facts.serve_level.insert(node);
    if (shard_.core.is_complete(node) &&
        (node == shard_.services.options.self || shard_.core.progress().at(node).can_lead))
      facts.ready.insert(node);
  }
  for (const NodeId node : facts.members.all()) {
    if (shard_.services.cluster.is_retired(node, facts.members.disk_of(node)))
      facts.retired.insert(node);
  }
  const auto [step, node, voters] = next_member_change(facts);
  using Step = MemberChange::Step;
  if (step == Step::kWait) return;
  const Status changed = step == Step::kAddLearner
                             ? shard_.core.add_learner(node, facts.target.disk_of(node))
                         : step == Step::kRemoveLearner ? shard_.core.remove_learner(node)
                                                        : shard_.core.change_voters(voters);
  if (!changed.ok()) return;  // the former change is not committed yet; the next tick tries again
  shard_.services.runtime.probe("replica.members_changed");
  shard_.services.observer.log.debug(
      "raft", "changing the members",
      {{"shard", shard_.id}, {"members", to_string(shard_.core.members())}});
  shard_.loop.wake(shard_.id);
}

ClusterTime::Now EntryClock::cluster_time() const {
  const ClusterTime* const clocks = shard_.loop.clocks();
  return clocks != nullptr ? clocks->now()
                           : ClusterTime::Now{shard_.services.runtime.clock().wall()};
}

TimeRange EntryClock::range(WallTime time) const {
  const ClusterTime* const clocks = shard_.loop.clocks();
  if (clocks == nullptr) return {time, time};
  if (shard_.services.watch != nullptr && !clocks->record())
    shard_.services.watch->believes_clocks();
  return clocks->range(shard_.services.runtime.clock(), time);
}

WallTime EntryClock::time_reached(WallTime time) const {
  const ClusterTime* const clocks = shard_.loop.clocks();
  return clocks != nullptr ? clocks->reached(shard_.services.runtime.clock(), time) : time;
}

WallTime EntryClock::measure(WallTime reached) {
  // An entry of a former leader that is not applied yet may have begun a span at a lower instant
  // than this node has measured.
  if (shard_.applier.applied_term() != shard_.core.term()) return reached;
  const Instant now = shard_.services.runtime.clock().now();
  const Duration passed = now - std::exchange(measured_, now);
  const bool goes_on = std::exchange(term_, shard_.core.term()) == shard_.core.term();
  instant_ = goes_on ? instant_ + passed - passed / kLossDivisor : WallTime();
  instant_ = std::max({instant_, reached, shard_.applier.time().instant});
  return instant_;
}

void EntryClock::tick() {
  if (shard_.services.runtime.clock().now() - measured_ >= kMeasureInterval) (void)now();
}

shard::EntryTime EntryClock::now() {
  const ClusterTime::Now time = cluster_time();
  shard::EntryTime out{time.time};
  std::optional<shard::LogTime> applied;
  if (shard_.applier.level() >= shard::kTimeBounds) {
    applied = shard_.applier.time();
    const auto [earliest, latest] = range(time.time);
    // A standby takes its instant back (LogTime::pass_at_standby), and measures anew afterwards.
    const bool standby = shard_.applier.site().role == shard::SiteRole::kStandby;
    if (standby) term_ = Term();
    // After a step back, the counted time is later. Without it, an idle shard would begin new lives
    // at the time of its last entry.
    const WallTime reached = latest > time.time ? time_reached(time.time) : earliest;
    const WallTime instant = standby ? earliest : measure(reached);
    if (earliest != out.stamp || instant - out.stamp > kUsualSkew) out.doubt = {earliest, instant};
  }
  if (shard_.services.watch != nullptr && shard_.loop.clocks() != nullptr)
    shard_.services.watch->stamped(shard_.id, out, time.clocks, applied);
  return out;
}

WallTime EntryClock::instant() {
  const WallTime next = shard_.applier.level() >= shard::kTimeBounds ? now().instant() : earliest();
  return std::max(next, shard_.applier.time().instant);
}

Duration EntryClock::ahead() {
  const bool leads = shard_.core.role() == raft::Role::kLeader;
  const WallTime reached = leads ? instant() : shard_.applier.time().instant;
  return std::max(reached - cluster_time().time, Duration(0));
}

bool Expirer::is_due(Duration late_by) const {
  const WallTime due = shard_.applier.next_expiry();
  return due != WallTime::max() && shard::takes_writes(shard_.applier.site().role) &&
         due <= clock_.instant() - late_by;
}

// Only an instant that is ahead of the date depends on this leader's measurement.
bool Expirer::has_unlogged_time() const {
  const shard::LogTime applied = shard_.applier.time();
  return applied.ahead() > kUsualSkew && shard_.applier.next_expiry() != WallTime::max() &&
         shard_.applier.level() >= shard::kTimeBounds &&
         shard::takes_writes(shard_.applier.site().role) &&
         clock_.instant() - applied.instant > kMaxUnloggedTime;
}

void Expirer::tick() {
  if (proposed_ > shard_.applier.applied()) return;
  if (shard_.pause.active() || (!is_due() && !has_unlogged_time())) return;
  const auto proposed = shard_.propose(shard::ExpireObjects());
  if (proposed.ok()) proposed_ = proposed->index;
}

void DateCorrector::watch() {
  const ClusterTime* const clocks = shard_.loop.clocks();
  // The next state may have another date, whose wait begins when it arrives.
  if (clocks == nullptr || shard_.core.state_lost()) {
    ahead_since_ = kNever;
    return;
  }
  const ClusterTime::Now now = clocks->now();
  const Duration ahead = shard_.applier.time().date - now.time;
  const Instant instant = shard_.services.runtime.clock().now();
  if (!now.sure || ahead <= shard::LogTime::kTolerated) {
    ahead_since_ = kNever;
    return;
  }
  ahead_since_ = std::min(ahead_since_, instant);
}

void DateCorrector::tick() {
  if (ahead_since_ == kNever || shard_.applier.level() < shard::CorrectTime::kTraits.level) return;
  const Instant instant = shard_.services.runtime.clock().now();
  if (instant - ahead_since_ < kCorrectionDelay || !shard_.propose(shard::CorrectTime()).ok())
    return;
  const Duration ahead = shard_.applier.time().date - shard_.loop.clocks()->now().time;
  shard_.services.runtime.probe("clock.date_corrected");
  shard_.services.observer.log.info("clock", "the date of a shard lay in the future: taken back",
                                    {{"shard", shard_.id}, {"ahead_s", to_seconds(ahead)}});
  ahead_since_ = instant;  // if the command is lost, another one follows
}

}  // namespace drumlin::replica
