// Leadership transfer of raft::Raft (Ongaro's thesis, 3.10).

#include "raft/raft.h"

namespace drumlin::raft {

bool Raft::can_lead() const {
  return willing_ && !disk_stalled_ && !state_lost_ && damage_.mark == 0;
}

// Followers that cannot lead may also be unable to vote in time: their disk hangs, they are about
// to stop, or their release does not let a transfer override the lease.
bool Raft::can_transfer_to(NodeId peer) const {
  const auto found = progress_.find(peer);
  if (found == progress_.end() || state_lost_ || !members().voters.contains(peer)) return false;
  // The entry that leaves the joint state would overtake the successor's campaign.
  if (members().joint()) return false;
  const Progress& progress = found->second;
  if (!progress.can_lead || progress.state != Progress::State::kReplicate) return false;
  return members().has_quorum([this](NodeId node) {
    return node == config_.self ? damage_.mark == 0 : progress_.at(node).can_lead;
  });
}

Status Raft::transfer_leadership(NodeId to) {
  if (role_ != Role::kLeader) return Status::not_leader(leader_.value());
  if (transferee_ != NodeId()) return {Code::kUnavailable, "a transfer is in progress"};
  if (!can_transfer_to(to))
    return {Code::kFailedPrecondition, "node " + to.to_string() + " cannot take over now"};
  probe("raft.transfer_begun");
  transferee_ = to;
  transfer_elapsed_ = 0;
  resigning_ = !members().votes(config_.self);  // a removed leader gets no second attempt
  continue_transfer();
  return {};
}

void Raft::note_ability(const Message& m) {
  Progress& progress = progress_.at(m.from);
  progress.silent_ticks = 0;
  progress.sound = m.mark == 0 && !m.needs_snapshot;
  progress.can_lead = m.can_lead;
  progress.lacks_from = m.lacks_from;
  if (m.from == transferee_) continue_transfer();
}

// Called with each answer of the transferee, so a lost request is repeated.
void Raft::continue_transfer() {
  if (!can_transfer_to(transferee_)) {
    abandon_transfer();
    return;
  }
  if (progress_.at(transferee_).match < log_.last_index()) return;
  Message m;
  m.type = MessageType::kTimeoutNow;
  m.to = transferee_;
  m.index = log_.last_index();
  m.log_term = log_.last_term();
  send(std::move(m));
}

void Raft::abandon_transfer() {
  probe("raft.transfer_abandoned");
  progress_.at(std::exchange(transferee_, NodeId())).can_lead_ticks = 0;
}

void Raft::tick_transfer() {
  for (auto& [peer, progress] : progress_) {
    if (++progress.silent_ticks >= config_.election_ticks_min)
      progress.sound = progress.can_lead = false;
    progress.can_lead_ticks = progress.can_lead ? progress.can_lead_ticks + 1 : 0;
  }
  if (transferee_ != NodeId() && ++transfer_elapsed_ >= config_.election_ticks_min)
    abandon_transfer();
}

// Skips the pre-vote, which the voters would refuse because they hear from the leader.
void Raft::handle_timeout_now(const Message& m) {
  // If the log has grown, the request is an old one: the leader has given that transfer up.
  const bool current = m.index == log_.last_index() && m.log_term == log_.last_term();
  if (current && can_lead()) become_candidate(/*transfer=*/true);
}

}  // namespace drumlin::raft
