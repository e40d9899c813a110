#include "sim/check/state_probes.h"

#include <utility>

namespace drumlin::sim {

StateProbes::StateProbes(ReplicaEvents& replica_events, const RaftChecker& raft, Reached reached)
    : raft_(raft), reached_(std::move(reached)) {
  replica_events.listen([this](const ReplicaEvent& event) { on_event(event); });
}

void StateProbes::on_event(const ReplicaEvent& event) {
  using What = ReplicaEvent::What;
  const auto leader = leaders_.find(event.group);
  const bool deposed = leader != leaders_.end() && leader->second.second != event.node &&
                       leader->second.first > event.term;
  switch (event.what) {
    case What::kElected:
      elected(event);
      break;
    case What::kAppended:
      appended(event);
      if (deposed) reached_("state.deposed_leader_or_follower_appends");
      break;
    case What::kStarted:
      if (event.index.value() >= raft_.committed(event.group).value() + 10)
        reached_("state.start_with_ten_uncommitted");
      break;
    case What::kInstalled: {
      const auto& log = raft_.log(event.node, event.group);
      const auto own = log.find(event.index);
      if (own != log.end() && own->second != event.term)
        reached_("state.snapshot_over_other_entries");
      break;
    }
    default:
      break;
  }
}

void StateProbes::elected(const ReplicaEvent& event) {
  auto& newest = leaders_[event.group];
  if (newest.first < event.term) newest = {event.term, event.node};
  const auto& own = raft_.log(event.node, event.group);
  const Term last = own.empty() ? Term() : own.rbegin()->second;
  for (const NodeId voter : raft_.members(event.group).voters) {
    const auto& log = raft_.log(voter, event.group);
    if (log.empty() || log.rbegin()->first <= event.index || log.rbegin()->second >= last) continue;
    reached_("state.elected_over_a_longer_older_log");
    if (log.rbegin()->first.value() >= event.index.value() + 10)
      reached_("state.elected_over_ten_more_older_entries");
  }
}

void StateProbes::appended(const ReplicaEvent& event) {
  if (event.replaced == 0) return;
  reached_("state.entries_overwritten");
  if (event.replaced >= 10) reached_("state.ten_entries_overwritten");
  if (event.replaced >= 30) reached_("state.thirty_entries_overwritten");
}

}  // namespace drumlin::sim
