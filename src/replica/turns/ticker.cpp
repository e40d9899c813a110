#include "replica/turns/ticker.h"

namespace drumlin::replica {
namespace {

QuietGroups::Timing timing_of(Services& services) {
  const Options& options = services.options;
  return {options.heartbeat_ticks, options.election_ticks_min,
          services.runtime.buggify("replica.soon_idle", options.election_ticks_max, uint32_t{0},
                                   uint32_t{3})};
}

}  // namespace

Ticker::Ticker(Services& services, const Groups& groups, Outbox& outbox)
    : services_(services),
      groups_(groups),
      outbox_(outbox),
      quiet_(timing_of(services)),
      last_sign_(services.watch != nullptr ? QuietGroups::kMaxGroups : 0),
      quiet_shards_(services.observer.metrics.gauge(
          "drumlin_raft_quiet_shards",
          "Shards that have no work on this node, and exchange few heartbeats")) {}

void Ticker::for_each(const QuietGroups::Set& set, const auto& visit) const {
  if (set.none()) return;
  for (size_t id = 0; id < by_id_.size(); ++id) {
    if (set[id] && by_id_[id] != nullptr) visit(*by_id_[id]);
  }
}

std::span<Group* const> Ticker::begin_tick() {
  if (by_id_.empty()) {
    for (const auto& [id, group] : groups_) {
      DRUMLIN_CHECK_LT(id.value(), QuietGroups::kMaxGroups);
      by_id_.resize(id.value() + 1);
      by_id_[id.value()] = group.get();
    }
  }
  for_each(quiet_.begin_tick(), [this](const Group& group) { note(group); });
  const QuietGroups::Plan plan = quiet_.plan();
  // The election is then as early as if the leader's heartbeats had stopped instead of its rosters.
  for_each(plan.woken, [this](Group& group) {
    const NodeId leader = group.core().leader();
    const uint32_t silence = quiet_.silence_of(leader);
    if (silence >= services_.options.heartbeat_ticks)
      services_.runtime.probe("replica.woken_by_silence");
    group.heard_of_leader(leader, silence);
  });
  due_.clear();
  for_each(plan.due, [this](Group& group) { due_.push_back(&group); });
  quiet_shards_.Set(static_cast<double>(quiet_.count()));
  return due_;
}

void Ticker::touch(GroupId group) {
  quiet_.touch(group.value());
  if (!last_sign_.empty()) last_sign_[group.value()] = quiet_.ticks();
}

// The guarantee: being quiet delays no election. So no member still follows a leader of which it
// has had no sign for longer than the longest timeout.
void Ticker::check_silent_leaders() {
  for (const auto& [id, group] : groups_) {
    const raft::Raft& core = group->core();
    uint64_t& sign = last_sign_[id.value()];
    if (core.role() != raft::Role::kFollower || core.leader() == NodeId() || !core.is_member() ||
        group->life().vacant() || !group->life().takes_ticks()) {
      sign = quiet_.ticks();
    }
    if (quiet_.ticks() - sign > services_.options.election_ticks_max + 1)
      services_.runtime.probe("never.follows_a_silent_leader");
  }
}

void Ticker::end_tick() {
  if (!last_sign_.empty()) check_silent_leaders();
  for (const Group* const group : due_)
    note(*group);
  for (const auto& [node, roster] : quiet_.rosters())
    outbox_.tell(node, kRoster, roster.encode());
}

void Ticker::note(const Group& group) {
  std::optional<QuietGroups::Idle> idle;
  const raft::Raft& core = group.core();
  if (group.life().vacant()) {
    idle.emplace();
  } else if (group.is_idle(2 * quiet_.slowdown() * services_.options.tick)) {
    idle = QuietGroups::Idle{core.role() == raft::Role::kLeader, {}, core.last_index()};
    for (const auto& [follower, progress] : core.progress())
      idle->partners.push_back(follower);
    if (!idle->leads) idle->partners.push_back(core.leader());
  }
  quiet_.note(group.id().value(), std::move(idle));
}

Status Ticker::hear(NodeId from, std::string_view payload) {
  DRUMLIN_ASSIGN(const auto roster, QuietGroups::Roster::decode(payload));
  for_each(quiet_.hear(from, roster), [from](Group& group) { group.heard_of_leader(from, 0); });
  if (last_sign_.empty()) return {};
  for_each(roster.leads, [&](const Group& group) {
    if (group.core().leader() == from) last_sign_[group.id().value()] = quiet_.ticks();
  });
  return {};
}

}  // namespace drumlin::replica
