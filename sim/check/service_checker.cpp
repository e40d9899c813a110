#include "sim/check/service_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin::sim {
namespace {

double seconds(Instant at) {
  return to_seconds(at.time_since_epoch());
}

}  // namespace

ServiceChecker::ServiceChecker(Verdict& verdict, ReplicaEvents& replica_events,
                               const RaftChecker& raft, size_t groups, const Health& health,
                               const Instant& now, const Limits& limits, Counts counts)
    : verdict_(verdict),
      raft_(raft),
      health_(health),
      now_(now),
      limits_(limits),
      counts_(std::move(counts)),
      shards_(groups) {
  replica_events.listen([this](const ReplicaEvent& event) { on_event(event); });
}

void ServiceChecker::on_event(const ReplicaEvent& event) {
  using What = ReplicaEvent::What;
  using Type = raft::MessageType;
  Shard& shard = shards_[event.group.value()];
  const bool leads = event.node == shard.leader;
  switch (event.what) {
    case What::kElected:
      elected(shard, event);
      break;
    case What::kStarted:
      leaderships_.erase({event.group, event.node});
      if (leads) shard.leader = NodeId();
      break;
    case What::kAppended:
      if (!leads || event.term != shard.term) break;
      if (shard.applied >= shard.last) shard.moved = now_;
      shard.last = event.index;
      break;
    case What::kApplied:
      if (!leads) break;
      shard.applied = event.index;
      shard.moved = now_;
      if (event.term == shard.term) shard.ready = true;
      break;
    case What::kSending:
      if (event.message->type == Type::kHeartbeat) sent(event);
      break;
    case What::kReceived:
      if (event.message->type == Type::kHeartbeatReply ||
          event.message->type == Type::kAppendReply) {
        answered(shard, event);
      }
      break;
    default:
      break;
  }
}

void ServiceChecker::elected(Shard& shard, const ReplicaEvent& event) const {
  if (event.term <= shard.term) return;
  shard.term = event.term;
  shard.leader = event.node;
  shard.ready = false;
  shard.last = event.index;
  shard.applied = LogIndex();
  shard.moved = now_;
}

void ServiceChecker::sent(const ReplicaEvent& event) {
  Leadership& leadership = leaderships_[{event.group, event.node}];
  if (leadership.term != event.term) leadership = {event.term, {}, {}, {}};
  const raft::Membership& members = raft_.members_of(event.node, event.group);
  // Each read sends heartbeats to learners, too, without waiting for their answers.
  if (leadership.members != members) leadership = {event.term, members, {}, leadership.heard};
  Silence& silence = leadership.silences[event.peer];
  // A delayed driver sends the heartbeats of many ticks at once, even from before the last answer.
  if (silence.heartbeats > 0 && silence.since == now_) return;
  if (silence.heartbeats++ == 0) silence.since = now_;
  if (silence.heartbeats <= limits_.unanswered) return;
  const auto answers = [&](NodeId node) {
    return leadership.silences[node].heartbeats <= limits_.unanswered;
  };
  if (members.has_quorum(answers)) return;
  verdict_.liveness(
      "leads_alone",
      fmt::format("shard {}: node {} still leads in term {}, although no majority of {} has "
                  "answered its last {} heartbeats, in {:.3f} s",
                  event.group.value(), event.node.value(), event.term.value(), to_string(members),
                  limits_.unanswered, to_seconds(now_ - silence.since)));
}

void ServiceChecker::answered(Shard& shard, const ReplicaEvent& event) {
  const auto leadership = leaderships_.find({event.group, event.node});
  if (leadership == leaderships_.end() || leadership->second.term != event.term) return;
  leadership->second.silences[event.peer] = {};
  if (event.node != shard.leader || event.term != shard.term || !shard.ready) return;
  raft::Nodes& heard = leadership->second.heard;
  const auto has_answered = [&](NodeId node) {
    return node == event.node || node == event.peer || heard.contains(node);
  };
  if (raft_.members_of(event.node, event.group).has_quorum(has_answered)) {
    shard.served = now_;
    heard.clear();
  } else {
    heard.insert(event.peer);
  }
}

// A majority of the new voters has been healthy, as voters, only since the change.
void ServiceChecker::follow_members(GroupId group, Shard& shard) const {
  std::set<raft::Nodes> halves = raft_.deciding(group);
  if (halves == shard.halves) return;
  raft::Nodes voters;
  for (const raft::Nodes& half : halves)
    voters.insert(half.begin(), half.end());
  shard.voters.assign(voters.begin(), voters.end());
  shard.whole.assign(voters.size(), shard.halves.empty() ? Instant() : now_);
  shard.halves = std::move(halves);
}

void ServiceChecker::look() {
  for (size_t i = 0; i < shards_.size(); ++i)
    look(GroupId(i), shards_[i]);
  verdict_.evaluated("leads_alone", leaderships_.size());
}

void ServiceChecker::look(GroupId group, Shard& shard) {
  follow_members(group, shard);
  for (size_t i = 0; i < shard.voters.size(); ++i) {
    if (!counts_(shard.voters[i], group)) shard.whole[i] = doubted_at_ = now_;
  }
  const Health::Majority majority = health_.majority(shard.halves, shard.voters, shard.whole);
  if (majority.since > now_ - std::min(limits_.elects, limits_.applies)) return;
  verdict_.evaluated("stands_still");
  const bool leads = shard.leader != NodeId() && shard.ready;
  if (leads && shard.voters.size() == 1) shard.served = now_;  // it needs no other replica
  if (now_ - std::max(majority.since, shard.served) > limits_.elects) {
    const std::string last =
        leads ? fmt::format("node {} could in term {}, until {:.2f} s", shard.leader.value(),
                            shard.term.value(), seconds(shard.served))
              : fmt::format("in term {} nobody ever could", shard.term.value());
    verdict_.liveness("stands_still",
                      describe(group, majority) + ", but no leader can serve; " + last);
  } else if (leads && shard.applied < shard.last &&
             now_ - std::max(majority.since, shard.moved) > limits_.applies) {
    verdict_.liveness("stands_still",
                      describe(group, majority) +
                          fmt::format(", but entries {} to {} of leader {} wait since {:.2f} s",
                                      shard.applied.value() + 1, shard.last.value(),
                                      shard.leader.value(), seconds(shard.moved)));
  }
}

std::string ServiceChecker::describe(GroupId group, const Health::Majority& majority) const {
  std::string nodes;
  for (const NodeId node : majority.nodes)
    nodes += (nodes.empty() ? "" : " and ") + node.to_string();
  return fmt::format("shard {} at {:.2f} s: node{} {} of {} voters {} been sound{} since {:.2f} s",
                     group.value(), seconds(now_), majority.nodes.size() == 1 ? "" : "s", nodes,
                     shards_[group.value()].voters.size(),
                     majority.nodes.size() == 1 ? "has" : "have",
                     majority.nodes.size() == 1 ? "" : " and connected", seconds(majority.since));
}

}  // namespace drumlin::sim
