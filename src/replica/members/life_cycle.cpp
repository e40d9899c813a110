#include "replica/members/life_cycle.h"

#include "replica/group.h"

namespace drumlin::replica {

LifeCycle::LifeCycle(Group& group)
    : group_(group),
      services_(group.services_),
      id_(group.id_),
      core_(*group.core_),
      full_elections_(services_.observer.metrics.counter(
          "drumlin_raft_full_elections_total",
          "Elections that this node has won although a majority may have lost entries")) {
  const bool empty = !group.applier_->found_rows() && core_.damage().mark == 0 &&
                     core_.log().start() == core_.last_index();
  if (services_.superblock.get().has_loss(id_, wal::Loss::Cause::kSetAside)) {
    enter(Stage::kAside);
  } else if (empty && !held()) {
    stage_ = Stage::kVacant;
  }
}

void LifeCycle::enter(Stage next) {
  // Every change passes through the active stage, and none happens in the middle of a deletion.
  DRUMLIN_CHECK((stage_ == Stage::kActive) != (next == Stage::kActive), id_);
  DRUMLIN_CHECK(!erasing_, id_);
  stage_ = next;
  set_aside_for_readers_.set(set_aside());
}

void LifeCycle::begin_erasing() {
  DRUMLIN_CHECK(!erasing_, id_);
  // A vacant replica has no state, only chunks.
  DRUMLIN_CHECK(vacant() || !state_is_in_use(), id_);
  erasing_ = true;
}

void LifeCycle::end_erasing() {
  DRUMLIN_CHECK(erasing_, id_);
  erasing_ = false;
}

bool LifeCycle::tick() {
  if (silent_ticks_ < services_.options.election_ticks_min) ++silent_ticks_;
  return takes_ticks();
}

uint64_t LifeCycle::states_discarded() const {
  return group_.auditor_.states_given_up() + drops_;
}

// A replica that has lost its log may also have lost the entry that added it.
bool LifeCycle::held() const {
  const NodeId self = services_.options.self;
  return core_.is_member() ||
         (core_.damage().mark != 0 && services_.cluster.placement_of(id_).holders.contains(self));
}

// A leader with an outdated target must not fill a node that is being emptied.
bool LifeCycle::occupy() {
  if (erasing_) return false;
  if (vacant() && services_.cluster.placement_of(id_).holders.contains(services_.options.self))
    enter(Stage::kActive);
  return !vacant() && !set_aside();
}

bool LifeCycle::seems_removed() const {
  const ShardPlacement& placement = services_.cluster.placement_of(id_);
  return !vacant() && !set_aside() && placement.target &&
         !placement.holders.contains(services_.options.self) &&
         core_.role() != raft::Role::kLeader &&
         silent_ticks_ >= services_.options.election_ticks_min;
}

bool LifeCycle::drop(NodeId leader, const raft::CommittedMembers& proof) {
  if (group_.stopped_ || stage_ != Stage::kActive || erasing_ || state_is_in_use()) return false;
  if (!core_.leave(proof)) {
    core_.tell_term(leader, proof.term, proof.index);
    if (core_.has_output()) group_.loop_.wake(id_);
    return false;
  }
  DRUMLIN_CHECK(!proof.members.contains(services_.options.self), id_);
  begin_erasing();
  ++drops_;
  group_.auditor_.state_dropped();
  group_.applied_.notify_all();
  if (services_.watch != nullptr) services_.watch->left(id_, proof.index, proof.term, false);
  group_.loop_.wake(id_);
  if (!group_.log_.discard().ok() || group_.stopped_) return false;
  if (services_.watch != nullptr) services_.watch->left(id_, proof.index, proof.term, true);
  if (core_.damage().mark != 0) forget_loss(core_.damage().mark);
  group_.snapshots_.rebuild();
  if (group_.stopped_) return false;
  if (services_.watch != nullptr) services_.watch->rebuilt(id_);
  group_.applier_->sweep();
  end_erasing();
  enter(Stage::kVacant);
  return true;
}

Status LifeCycle::while_vacant(const std::function<Status()>& erase) {
  if (!vacant() || erasing_) return {Code::kAborted, "the shard has a replica here"};
  begin_erasing();
  Status erased = erase();
  end_erasing();
  return erased;
}

bool LifeCycle::state_is_in_use() const {
  return group_.applying_slowly_ || healing_ || restarting_ || group_.snapshots_.receiving() ||
         group_.auditor_.rebuilding() || group_.waiters_.size() > 0;
}

}  // namespace drumlin::replica
