#include "replica/repair/auditor.h"

#include <algorithm>
#include <utility>

namespace drumlin::replica {

Auditor::Auditor(Services& services, Loop& loop, GroupId group, raft::Raft& core, Applier& applier,
                 Snapshots& snapshots, WaitQueue& readers, Propose propose)
    : services_(services),
      loop_(loop),
      group_(group),
      core_(core),
      applier_(applier),
      snapshots_(snapshots),
      readers_(readers),
      propose_(std::move(propose)),
      agreed_(services.observer.metrics.counter(
          "drumlin_audit_agreed_total",
          "Audits of shards that this node leads: all replicas agree")),
      diverged_(services.observer.metrics.counter(
          "drumlin_audit_diverged_total",
          "Replicas of this node whose state was not that of the majority, and was rebuilt")),
      undecided_(services.observer.metrics.counter(
          "drumlin_audit_undecided_total",
          "Audits of shards that this node leads: the replicas differ, and there is no majority")) {
}

bool Auditor::state_is_wrong() const {
  return applier_.applied() < wrong_at_ || (wrong_at_ != LogIndex() && core_.state_lost());
}

void Auditor::became_leader() {
  next_ = after(services_.runtime.clock(), services_.options.audit);
}

void Auditor::tick() {
  if (stopped_) return;
  const bool wrong =
      wrong_at_ != LogIndex() && applier_.applied() == wrong_at_ && core_.state_lost();
  if (wrong) {
    rebuild();
    return;
  }
  const bool asks = services_.options.audit != Duration::zero() &&
                    core_.role() == raft::Role::kLeader && !core_.progress().empty();
  if (!asks || services_.runtime.clock().now() < next_ || !is_due()) return;
  asked_early_ = false;
  ask();
}

// Due if there are new entries since the last question, or if a replica's answer to it was lost or
// differed.
bool Auditor::is_due() const {
  if (core_.last_index() > audit_.asked() || audit_.differ()) return true;
  const auto& others = core_.progress();
  return std::any_of(others.begin(), others.end(), [this](const auto& other) {
    return other.second.match >= audit_.asked() && !audit_.has_heard(other.first);
  });
}

void Auditor::ask() {
  const auto at = propose_(audit_.verdict());
  if (!at.ok()) return;  // the next tick tries again
  next_ = after(services_.runtime.clock(), services_.options.audit);
  asked_ = core_.members().all();
  audit_.ask(at->index, asked_.size());
}

// Called while the state is exactly that after entry `index`.
void Auditor::applied(LogIndex index, const shard::Audit& question) {
  const auto own = audit_.contradicting(question);
  if (own && index > wrong_at_) {
    give_up_state(index, question, *own);
    return;
  }
  const uint64_t hash = applier_.state_hash();
  audit_.note(index, hash);
  if (services_.watch != nullptr) services_.watch->audited(group_, index, hash);
  if (core_.role() == raft::Role::kLeader) {
    judge(services_.options.self, index, hash);
  } else if (core_.leader() != NodeId()) {
    const auto shard = static_cast<uint32_t>(group_.value());
    loop_.tell(core_.leader(), kAudited, encode(Audited{shard, index, hash}));
  }
}

void Auditor::hear(NodeId from, LogIndex index, uint64_t hash) {
  if (stopped_ || !core_.progress().contains(from)) return;  // or this replica does not lead
  judge(from, index, hash);
}

void Auditor::judge(NodeId voter, LogIndex index, uint64_t hash) {
  if (!asked_.contains(voter)) return;
  const observe::Log& log = services_.observer.log;
  switch (audit_.hear(voter, index, hash)) {
    case Audit::Finding::kNothing:
      return;
    case Audit::Finding::kAgreed:
      services_.runtime.probe("replica.audit_agreed");
      agreed_.Increment();
      return;
    case Audit::Finding::kDiffer:
      log.error("audit", "a replica's state differs from that of the majority",
                {{"shard", group_}, {"index", index}, {"hashes", audit_.said()}});
      // The next question carries the verdict to the replica. It is brought forward only once, so
      // that a replica that does not react cannot cause endless questions.
      if (!std::exchange(asked_early_, true)) ask();
      return;
    case Audit::Finding::kUndecided:
      services_.runtime.probe("replica.audit_undecided");
      undecided_.Increment();
      log.error("audit", "the replicas of the shard differ, and there is no majority",
                {{"shard", group_}, {"index", index}, {"hashes", audit_.said()}});
      return;
  }
}

void Auditor::give_up_state(LogIndex index, const shard::Audit& verdict, uint64_t own) {
  services_.runtime.probe("replica.diverged");
  diverged_.Increment();
  services_.observer.log.error(
      "audit", "this replica's state is not that of the majority; rebuilding it",
      {{"shard", group_}, {"index", verdict.index}, {"hash", own}, {"majority", verdict.hash}});
  if (services_.watch != nullptr) {
    services_.watch->diverged(group_, LogIndex(verdict.index), verdict.hash);
  }
  wrong_at_ = index;
  ++states_given_up_;
  audit_.forget_notes();
  core_.set_state_lost(true);
  readers_.notify_all();
  loop_.wake(group_);
}

void Auditor::rebuild() {
  if (std::exchange(rebuilding_, true)) return;
  services_.runtime.spawn("begin anew", [this] {
    snapshots_.rebuild();
    rebuilding_ = false;
    if (stopped_) return;
    if (services_.watch != nullptr) services_.watch->rebuilt(group_);
    applied_again_ = !applied_again_ && applier_.applied() >= core_.log().start();
    core_.set_state_lost(!applied_again_);
    loop_.wake(group_);
    applier_.sweep();
  });
}

void Auditor::state_dropped() {
  wrong_at_ = LogIndex();
  snapshot_installed();
}

void Auditor::snapshot_installed() {
  audit_.forget_notes();
  applied_again_ = false;
}

}  // namespace drumlin::replica
