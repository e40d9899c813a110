// Changes of membership of raft::Raft.
#include <algorithm>

#include "raft/raft.h"

namespace drumlin::raft {

const Membership& Raft::members_at(LogIndex index) const {
  const Log::MembershipEntry* const entry = log_.membership_at(index);
  return entry == nullptr ? founders_ : entry->members;
}

LogIndex Raft::members_index() const {
  const Log::MembershipEntry* const entry = log_.membership_at(log_.last_index());
  return entry == nullptr ? LogIndex() : entry->index;
}

bool Raft::alone() const {
  return !is_mistaken() &&
         members().has_quorum([this](NodeId node) { return node == config_.self; });
}

// A voter whose demotion may not be committed can have the only log that is able to win.
bool Raft::may_be_voter() const {
  if (members().votes(config_.self)) return true;
  return members_index() > commit_ && members_at(members_index() - 1).votes(config_.self);
}

bool Raft::is_complete(NodeId node) const {
  return has_log(node) && has_data(node);
}

// The data of the newest entries may still be on their way. A new leader does not know which
// entries those are, and asks for all that are committed.
bool Raft::has_data(NodeId node) const {
  const LogIndex lacking = node == config_.self ? lacks_from_ : progress_.at(node).lacks_from;
  return lacking == LogIndex() || lacking > (settled_ == LogIndex() ? commit_ : settled_);
}

bool Raft::has_log(NodeId node) const {
  if (role_ != Role::kLeader) return false;
  if (node == config_.self) return !state_lost_ && damage_.mark == 0;
  const auto found = progress_.find(node);
  return found != progress_.end() && found->second.sound &&
         found->second.state == Progress::State::kReplicate &&
         found->second.match >= std::max(checked_commit_, members_index());
}

std::optional<CommittedMembers> Raft::committed_members() const {
  if (role_ != Role::kLeader || state_lost_ || applied_ < members_index()) return std::nullopt;
  if (applied_ < log_.start() || log_.term_at(applied_) != term_) return std::nullopt;
  return CommittedMembers{term_, applied_, members()};
}

bool Raft::leave(const CommittedMembers& proof) {
  if (proof.members.contains(config_.self) || proof.term < term_) return false;
  // A later entry may have added this replica again.
  if (std::pair(log_.last_term(), log_.last_index()) > std::pair(proof.term, proof.index))
    return false;
  become_follower(proof.term, NodeId());
  reset_log(proof.index, proof.term, proof.members);
  state_lost_ = true;
  applied_ = proof.index;
  advance_commit(proof.index);
  return true;
}

void Raft::commit_alone() {
  step_down();
  advance_commit(durable_);
}

void Raft::forget_log(const Damage& damage) {
  step_down();
  reset_log(LogIndex(), Term(), std::optional(members()));
  commit_ = applied_ = LogIndex();
  state_lost_ = true;
  set_damage(damage);
}

Status Raft::may_change_members() const {
  if (role_ != Role::kLeader) return Status::not_leader(leader_.value());
  if (state_lost_ || disk_stalled_ || transferee_ != NodeId()) return Status::not_leader(0);
  // Until then another change, which this leader does not know of, could still be committed.
  if (log_.term_at(commit_) != term_) return {Code::kUnavailable, "the leader is new"};
  if (members_index() > commit_ || members().joint())
    return {Code::kUnavailable, "another change of members is in progress"};
  if (!members().votes(config_.self)) return {Code::kUnavailable, "the leader is about to resign"};
  return {};
}

Status Raft::add_learner(NodeId node, DiskId disk) {
  DRUMLIN_CHECK(node != NodeId());
  DRUMLIN_TRY(may_change_members());
  Membership next = members();
  if (next.contains(node))
    return {Code::kFailedPrecondition, "node " + node.to_string() + " is a member already"};
  next.learners.insert(node);
  next.set_disk(node, disk);
  append_membership(next);
  return {};
}

Status Raft::remove_learner(NodeId node) {
  DRUMLIN_TRY(may_change_members());
  Membership next = members();
  if (next.learners.erase(node) == 0)
    return {Code::kFailedPrecondition, "node " + node.to_string() + " is not a learner"};
  next.disks.erase(node);
  append_membership(next);
  return {};
}

Status Raft::change_voters(const Nodes& voters) {
  DRUMLIN_TRY(may_change_members());
  if (voters.empty()) return {Code::kFailedPrecondition, "a group needs a voter"};
  if (voters == members().voters) return {};
  for (const NodeId node : voters) {
    if (!members().votes(node) && !is_complete(node))
      return {Code::kFailedPrecondition, "node " + node.to_string() + " is no complete learner"};
  }
  const Membership joint = members().entering(voters);
  // The joint state cannot be cancelled, and would stop the group.
  if (!joint.has_quorum([this](NodeId node) { return has_log(node); }))
    return {Code::kFailedPrecondition, "too few of the old or new voters answer and are complete"};
  append_membership(joint);
  return {};
}

void Raft::append_membership(const Membership& next) {
  append_own(EntryKind::kMembership, Blob(next.encode()));
  track_members(log_.last_index());
  for (const auto& [peer, unused] : progress_)
    send_appends(peer);
}

// `next`: the entry with which new followers are probed.
void Raft::track_members(LogIndex next) {
  std::erase_if(progress_, [this](const auto& entry) { return !members().contains(entry.first); });
  for (const NodeId node : members().all()) {
    if (node != config_.self && !progress_.contains(node)) progress_[node].become_probe(next);
  }
}

// Takes the step that follows a committed change, also one that a former leader began.
void Raft::continue_change() {
  if (role_ != Role::kLeader || members_index() > commit_) return;
  if (members().joint()) {
    if (log_.term_at(commit_) == term_) append_membership(members().leaving());
  } else if (!members().votes(config_.self) && transferee_ == NodeId()) {
    const auto can_succeed = [this](NodeId voter) {
      return progress_.at(voter).sound && progress_.at(voter).match >= commit_;
    };
    if (log_.term_at(commit_) != term_) return;
    if (resigning_ || std::ranges::any_of(members().voters, can_succeed)) resign();
  }
}

// Tries one transfer, which spares the group an election timeout.
void Raft::resign() {
  NodeId best;
  for (const auto& [peer, progress] : progress_) {
    if (can_transfer_to(peer) && (best == NodeId() || progress.match > progress_.at(best).match))
      best = peer;
  }
  if (!std::exchange(resigning_, true) && transfer_leadership(best).ok()) return;
  become_follower(term_, NodeId());
}

}  // namespace drumlin::raft
