// Group: what happens outside of Raft's rules, after disks have lost what they had promised. A copy
// that the leader contradicts is set aside, and a shard without a majority is restarted.
#include <algorithm>

#include "raft/contradiction.h"
#include "replica/group.h"
#include "shard/recovery/restart.h"

namespace drumlin::replica {

void Group::remember_commit(LogIndex index, Term term) {
  if (core_->log().matches(index, term)) known_commit_ = std::max(known_commit_, index);
}

std::pair<LogIndex, Term> Group::known_commit() const {
  const LogIndex index = std::clamp(known_commit_, core_->log().start(), core_->last_index());
  return {index, core_->log().term_at(index)};
}

LogIndex Group::committed_once() const {
  return std::max(core_->commit(), known_commit().first);
}

bool Group::follows(const raft::Message& message) {
  if (!stopped_ && !vacant_ && !dropping_ && !set_aside_ &&
      message.type == raft::MessageType::kAppend && message.term >= core_->term()) {
    if (const auto index = raft::first_contradiction(core_->log(), committed_once(), message))
      set_copy_aside(*index);
  }
  return !set_aside_;
}

Result<SnapshotReply> Group::receive_snapshot(const SnapshotPart& part) {
  if (!stopped_ && !set_aside_ && part.term >= core_->term() &&
      raft::contradicts(core_->log(), committed_once(), part.index, part.index_term)) {
    set_copy_aside(part.index);
  }
  if (set_aside_) return Status(Code::kAborted, "this node has set its copy aside");
  return snapshots_.receive(part);
}

void Group::mark_set_aside(bool set_aside) {
  set_aside_ = set_aside;
  set_aside_for_readers_.set(set_aside);
}

void Group::record_loss(const char* where) {
  const Status written = services_.superblock.change([&](wal::Superblock& block) {
    block.losses[id_] = {block.boot_counter, true, Term(), LogIndex(), where};
  });
  if (!written.ok())
    services_.runtime.halt("the superblock cannot be written: " + written.to_string());
}

void Group::set_copy_aside(LogIndex index) {
  mark_set_aside(true);
  core_->step_down();
  loop_.wake(id_);
  services_.runtime.probe("replica.set_aside");
  services_.observer.log.error(
      "raft",
      "the leader contradicts a committed entry: acknowledged writes may exist only here. This "
      "copy is set aside, and nothing is deleted",
      {{"shard", id_}, {"index", index}, {"committed", committed_once()}});
  services_.runtime.spawn("set aside", [this] { record_loss(kSetAside); });
}

bool Group::state_is_in_use() const {
  return applying_slowly_ || healing_ || snapshots_.receiving() || auditor_.rebuilding() ||
         waiters_.size() > 0;
}

// The state goes first: a start refuses one that is ahead of the log.
Status Group::give_up_copy(const std::function<Status()>& erase_chunks) {
  DRUMLIN_CHECK(set_aside_);
  if (stopped_ || dropping_ || state_is_in_use())
    return {Code::kUnavailable, "the replica is busy: try again"};
  services_.observer.log.warn("raft", "operator gave up a copy that was set aside",
                              {{"shard", id_}});
  dropping_ = true;
  ++drops_;
  auditor_.state_dropped();
  core_->set_state_lost(true);
  snapshots_.rebuild();
  if (stopped_) return {Code::kUnavailable, "this node stops"};
  core_->forget_log({services_.superblock.get().boot_counter, true, Term(), LogIndex()});
  known_commit_ = LogIndex();
  DRUMLIN_TRY(log_.discard());
  applier_->sweep();
  const Status erased = erase_chunks();
  if (erased.ok()) record_loss("a copy that an operator gave up");
  dropping_ = false;
  DRUMLIN_TRY(erased);
  mark_set_aside(false);
  return {};
}

Status Group::apply_whole_log(Instant deadline) {
  if (stopped_ || core_->role() == raft::Role::kLeader)
    return {Code::kAborted, "shard " + id_.to_string() + " has a leader again"};
  core_->commit_alone();
  loop_.wake(id_);
  while (applied() < may_apply()) {
    if (stopped_ || applied_.wait(deadline) != Wake::kNotified)
      return {Code::kUnavailable, "shard " + id_.to_string() + " is still applying its log"};
  }
  return {};
}

Status Group::restart(const shard::Restart& order, Instant deadline) {
  const Term term(order.term);
  const LogIndex index(order.index);
  const auto has_gone_on = [&] {
    return core_->role() == raft::Role::kLeader || term <= core_->term() ||
           index <= core_->last_index();
  };
  // A read, a snapshot or an entry may still be in progress. Each ends by itself, but not all of
  // them wake a queue.
  while (!has_gone_on() &&
         (stopped_ || dropping_ || state_is_in_use() || applied() < may_apply())) {
    const Instant now = services_.runtime.clock().now();
    if (stopped_ || now >= deadline || applied_.wait(now + 50ms) == Wake::kCancelled)
      return {Code::kUnavailable, "the replica of shard " + id_.to_string() + " is busy"};
  }
  if (has_gone_on())
    return {Code::kAborted, "shard " + id_.to_string() + " has held an election meanwhile"};
  dropping_ = true;  // no message may change the log meanwhile
  core_->step_down();
  loop_.wake(id_);
  ++drops_;
  if (core_->state_lost()) snapshots_.rebuild();
  if (!stopped_) applier_->restart(order);
  dropping_ = false;
  if (stopped_) return {Code::kUnavailable, "this node stops"};
  vacant_ = false;
  auditor_.state_dropped();
  core_->enter_term(term);
  snapshot_installed(index, term);
  loop_.wake(id_);
  if (services_.superblock.get().losses.contains(id_))
    DRUMLIN_TRY(services_.superblock.change([&](auto& block) { block.losses.erase(id_); }));
  core_->accept_loss();
  mark_set_aside(false);
  loop_.wake(id_);
  applier_->sweep();
  services_.runtime.probe("replica.restarted");
  services_.observer.log.warn("raft",
                              "operator restarted the shard with this node as its only voter",
                              {{"shard", id_}, {"index", index}});
  return {};
}

}  // namespace drumlin::replica
