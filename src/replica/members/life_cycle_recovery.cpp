// LifeCycle: what happens outside of Raft's rules, after disks have lost what they had promised. A
// copy that the leader contradicts is set aside, and a shard without a majority is restarted.
#include <algorithm>

#include "raft/contradiction.h"
#include "replica/group.h"
#include "shard/recovery/restart.h"

namespace drumlin::replica {

void store_bound(wal::Superblock& block, GroupId group, const raft::Damage& damage) {
  const auto loss = block.losses.find(group);
  if (loss == block.losses.end() || loss->second.cause == wal::Loss::Cause::kSetAside) return;
  loss->second.known_term = damage.term;
  loss->second.known_index = damage.index;
  if (damage.mark == 0) block.losses.erase(loss);
}

void LifeCycle::remember_commit(LogIndex index, Term term) {
  if (index <= known_commit_ || !core_.log().matches(index, term)) return;
  known_commit_ = index;
  if (services_.on_commit) services_.on_commit();
}

std::pair<LogIndex, Term> LifeCycle::known_commit() const {
  const LogIndex index = std::clamp(known_commit_, core_.log().start(), core_.last_index());
  return {index, core_.log().term_at(index)};
}

LogIndex LifeCycle::committed_once() const {
  return std::max(core_.commit(), known_commit().first);
}

bool LifeCycle::follows(const raft::Message& message) {
  if (!group_.stopped_ && stage_ == Stage::kActive && !erasing_ &&
      message.type == raft::MessageType::kAppend && message.term >= core_.term()) {
    if (const auto index = raft::first_contradiction(core_.log(), committed_once(), message))
      set_copy_aside(*index);
  }
  return !set_aside();
}

Result<SnapshotReply> LifeCycle::receive_snapshot(const SnapshotPart& part) {
  if (!group_.stopped_ && stage_ == Stage::kActive && !erasing_ && part.term >= core_.term() &&
      raft::contradicts(core_.log(), committed_once(), part.index, part.index_term)) {
    set_copy_aside(part.index);
  }
  if (set_aside()) return Status(Code::kAborted, "this node has set its copy aside");
  return group_.snapshots_.receive(part);
}

void LifeCycle::record_loss(wal::Loss::Cause cause, const char* where) {
  const Status written = services_.superblock.change([&](wal::Superblock& block) {
    block.losses[id_] = {block.boot_counter, cause, Term(), LogIndex(), where};
  });
  if (!written.ok())
    services_.runtime.halt("the superblock cannot be written: " + written.to_string());
}

void LifeCycle::set_copy_aside(LogIndex index) {
  enter(Stage::kAside);
  core_.step_down();
  group_.loop_.wake(id_);
  services_.runtime.probe("replica.set_aside");
  services_.observer.log.error(
      "raft",
      "the leader contradicts a committed entry: acknowledged writes may exist only here. This "
      "copy is set aside, and nothing is deleted",
      {{"shard", id_}, {"index", index}, {"committed", committed_once()}});
  services_.runtime.spawn(
      "set aside", [this] { record_loss(wal::Loss::Cause::kSetAside, wal::Loss::kSetAsideText); });
}

// The state goes first: a start refuses one that is ahead of the log.
Status LifeCycle::give_up_copy(const std::function<Status()>& erase_chunks) {
  DRUMLIN_CHECK(set_aside());
  if (group_.stopped_ || erasing_ || state_is_in_use())
    return {Code::kUnavailable, "the replica is busy: try again"};
  services_.observer.log.warn("raft", "operator gave up a copy that was set aside",
                              {{"shard", id_}});
  begin_erasing();
  ++drops_;
  group_.auditor_.state_dropped();
  core_.set_state_lost(true);
  group_.snapshots_.rebuild();
  if (group_.stopped_) return {Code::kUnavailable, "this node stops"};
  core_.forget_log(
      {services_.superblock.get().boot_counter, raft::LossKind::kAccepted, Term(), LogIndex()});
  known_commit_ = LogIndex();
  if (services_.on_commit) services_.on_commit();
  DRUMLIN_TRY(group_.log_.discard());
  group_.applier_->sweep();
  const Status erased = erase_chunks();
  if (erased.ok()) record_loss(wal::Loss::Cause::kGivenUp, "a copy that an operator gave up");
  end_erasing();
  DRUMLIN_TRY(erased);
  enter(Stage::kActive);
  return {};
}

namespace {

// Refusing the lost disks can itself allow an election, and that leader may acknowledge writes that
// a restart would drop. Only a member forgets a leader that has fallen silent.
bool has_leader(const raft::Raft& core) {
  return core.role() == raft::Role::kLeader || (core.leader() != NodeId() && core.is_member());
}

}  // namespace

Status LifeCycle::apply_whole_log(Instant deadline) {
  if (group_.stopped_ || has_leader(core_))
    return {Code::kAborted, "shard " + id_.to_string() + " has a leader again"};
  core_.commit_alone();
  group_.loop_.wake(id_);
  while (group_.applied() < group_.may_apply()) {
    if (group_.stopped_ || group_.applied_.wait(deadline) != Wake::kNotified)
      return {Code::kUnavailable, "shard " + id_.to_string() + " is still applying its log"};
  }
  return {};
}

Status LifeCycle::restart(const shard::Restart& order, Instant deadline) {
  const Term term(order.term);
  const LogIndex index(order.index);
  const auto has_gone_on = [&] {
    return has_leader(core_) || term <= core_.term() || index <= core_.last_index();
  };
  // A read, a snapshot or an entry may still be in progress. Each ends by itself, but not all of
  // them wake a queue.
  while (!has_gone_on() && (group_.stopped_ || erasing_ || state_is_in_use() ||
                            group_.applied() < group_.may_apply())) {
    const Instant now = services_.runtime.clock().now();
    if (group_.stopped_ || now >= deadline || group_.applied_.wait(now + 50ms) == Wake::kCancelled)
      return {Code::kUnavailable, "the replica of shard " + id_.to_string() + " is busy"};
  }
  if (has_gone_on())
    return {Code::kAborted, "shard " + id_.to_string() + " has held an election meanwhile"};
  begin_erasing();  // no message may change the log meanwhile
  core_.step_down();
  group_.loop_.wake(id_);
  ++drops_;
  if (core_.state_lost()) group_.snapshots_.rebuild();
  if (!group_.stopped_) group_.applier_->restart(order);
  end_erasing();
  if (group_.stopped_) return {Code::kUnavailable, "this node stops"};
  if (vacant()) enter(Stage::kActive);
  group_.auditor_.state_dropped();
  core_.enter_term(term);
  group_.snapshot_installed(index, term);
  group_.loop_.wake(id_);
  if (services_.superblock.get().losses.contains(id_)) {
    // The copy still counts as set aside during this write, but is no longer one to give up.
    restarting_ = true;
    const Status written =
        services_.superblock.change([&](auto& block) { block.losses.erase(id_); });
    restarting_ = false;
    DRUMLIN_TRY(written);
  }
  core_.accept_loss();
  if (set_aside()) enter(Stage::kActive);
  group_.loop_.wake(id_);
  group_.applier_->sweep();
  services_.runtime.probe("replica.restarted");
  services_.observer.log.warn("raft",
                              "operator restarted the shard with this node as its only voter",
                              {{"shard", id_}, {"index", index}});
  return {};
}

std::string LifeCycle::loss() const {
  if (set_aside()) return wal::Loss::kSetAsideText;
  if (group_.auditor_.state_is_wrong()) return "a state that differed from the other replicas";
  if (core_.state_lost()) {
    const NodeId self = services_.options.self;
    const ClusterView& cluster = services_.cluster;
    const bool was_filled =
        cluster.is_settled(id_) && cluster.placement_of(id_).holders.contains(self);
    if (core_.is_voter() || was_filled) return "the key-value store";
  }
  if (core_.damage().mark == 0) return {};
  const auto& losses = services_.superblock.get().losses;
  const auto loss = losses.find(id_);
  return loss == losses.end() || loss->second.where.empty() ? "the log" : loss->second.where;
}

void LifeCycle::heal(uint64_t mark) {
  if (std::exchange(healing_, true)) return;
  services_.runtime.spawn("heal", [this, mark] {
    forget_loss(mark);
    healing_ = false;
    services_.runtime.probe("replica.loss_healed");
    services_.observer.log.info("raft", "lost log entries restored", {{"shard", id_}});
    if (!group_.stopped_) group_.loop_.wake(id_);
  });
}

void LifeCycle::report_full_election(const raft::Nodes& damaged) {
  std::string nodes;
  for (const NodeId node : damaged)
    nodes += (nodes.empty() ? "" : ", ") + node.to_string();
  full_elections_.Increment();
  services_.observer.log.warn(
      "raft",
      "elected with the newest log that is left: writes that only the lost ends of logs had are "
      "gone",
      {{"shard", id_}, {"damaged_nodes", nodes}, {"index", core_.last_index()}});
}

void LifeCycle::forget_loss(uint64_t mark) {
  const Status written = services_.superblock.change([&](wal::Superblock& block) {
    const auto loss = block.losses.find(id_);
    if (loss != block.losses.end() && loss->second.mark == mark) store_bound(block, id_, {});
  });
  if (!written.ok()) {
    services_.runtime.halt("the superblock cannot be written: " + written.to_string());
  }
  if (services_.watch != nullptr) services_.watch->healed(id_);
  core_.mark_cleared(mark);
}

Status LifeCycle::accept_loss(raft::LogEnd newest) {
  DRUMLIN_CHECK(!set_aside());
  if (core_.damage().mark == 0) {
    return {Code::kFailedPrecondition,
            "shard " + id_.to_string() + " has lost nothing on this node"};
  }
  services_.observer.log.warn("raft", "operator accepted the loss of log entries",
                              {{"shard", id_}, {"where", loss()}});
  core_.accept_loss(newest);
  return services_.superblock.change(
      [this](wal::Superblock& block) { store_bound(block, id_, core_.damage()); });
}

}  // namespace drumlin::replica
