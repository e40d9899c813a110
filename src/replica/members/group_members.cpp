// Group: changes of its members, and the deletion of a replica that was removed.
//
// A move adds a learner, waits until it is filled, changes the voters, and removes the former
// voter. Each step follows from the members and the target alone, so any leader can continue it.
#include <algorithm>
#include "replica/group.h"

namespace drumlin::replica {

// A replica that has lost its log may also have lost the entry that added it.
bool Group::held() const {
  const NodeId self = services_.options.self;
  return core_->members().contains(self) ||
         (core_->damage().mark != 0 && services_.cluster.placement_of(id_).holders.contains(self));
}

bool Group::alone() const {
  return core_->members().all() == raft::Nodes{services_.options.self};
}

// A leader with an outdated target must not fill a node that is being emptied.
bool Group::occupy() {
  if (dropping_) return false;
  if (vacant_ && services_.cluster.placement_of(id_).holders.contains(services_.options.self))
    vacant_ = false;
  return !vacant_ && !set_aside_;
}

void Group::move_to_target(bool has_all_bodies) {
  if (stopped_ || core_->role() != raft::Role::kLeader) return;
  const std::optional<raft::Membership>& target = services_.cluster.placement_of(id_).target;
  if (!target || *target == core_->members()) return;
  if (applier_->level() < shard::kMembership || pause_.active()) return;
  if (!next_change(*target, has_all_bodies).ok()) return;  // the next tick tries again
  services_.runtime.probe("replica.members_changed");
  services_.observer.log.debug("raft", "changing the members",
                               {{"shard", id_}, {"members", to_string(core_->members())}});
  loop_.wake(id_);
}

// Complete, and with room on its disk and connections to the voters.
bool Group::is_ready(NodeId node) const {
  return core_->is_complete(node) &&
         (node == services_.options.self || core_->progress().at(node).can_lead);
}

Status Group::next_change(const raft::Membership& target, bool has_all_bodies) {
  const raft::Membership members = core_->members();
  for (const NodeId node : target.all()) {
    if (members.contains(node)) continue;
    const auto level = services_.cluster.level_of(node);
    if (level >= applier_->level()) return core_->add_learner(node);
  }
  if (target.voters != members.voters) {
    // The planner may not know yet that the shard has grown.
    if (target.voters.size() <
        std::min(members.voters.size(), services_.cluster.placement_of(id_).copies))
      return Status(Code::kUnavailable);
    // With fewer voters than before, each one that stays must be good.
    const bool shrinks = target.voters.size() < members.voters.size();
    const bool ready = std::ranges::all_of(target.voters, [&](NodeId node) {
      return is_ready(node) || (members.votes(node) && !shrinks);
    });
    return ready ? core_->change_voters(target.voters) : Status(Code::kUnavailable);
  }
  for (const NodeId node : members.learners) {
    if (!target.contains(node) && has_all_bodies) return core_->remove_learner(node);
  }
  return Status(Code::kUnavailable);
}

bool Group::seems_removed() const {
  const ShardPlacement& placement = services_.cluster.placement_of(id_);
  return !vacant_ && !set_aside_ && placement.target &&
         !placement.holders.contains(services_.options.self) &&
         core_->role() != raft::Role::kLeader &&
         silent_ticks_ >= services_.options.election_ticks_min;
}

bool Group::drop(const raft::CommittedMembers& proof) {
  if (stopped_ || set_aside_ || dropping_ || state_is_in_use() || !core_->leave(proof))
    return false;
  dropping_ = true;
  ++drops_;
  auditor_.state_dropped();
  applied_.notify_all();
  if (services_.watch != nullptr) services_.watch->left(id_, proof.index, proof.term, false);
  loop_.wake(id_);
  if (!log_.discard().ok() || stopped_) return false;
  if (services_.watch != nullptr) services_.watch->left(id_, proof.index, proof.term, true);
  if (core_->damage().mark != 0) forget_loss(core_->damage().mark);
  snapshots_.rebuild();
  if (stopped_) return false;
  if (services_.watch != nullptr) services_.watch->rebuilt(id_);
  applier_->sweep();
  dropping_ = false;
  vacant_ = true;
  return true;
}

Status Group::while_vacant(const std::function<Status()>& erase) {
  if (!vacant_ || dropping_) return {Code::kAborted, "the shard has a replica here"};
  dropping_ = true;
  Status erased = erase();
  dropping_ = false;
  return erased;
}

}  // namespace drumlin::replica
