// NodeWatch: passes the hooks of one node, which replica/ calls, to the checkers, and tells of them
// (replica_events.h).
#pragma once

#include <map>

#include "replica/observer.h"
#include "sim/check/audit_checker.h"
#include "sim/check/clock_checker.h"
#include "sim/check/memory_checker.h"
#include "sim/check/raft_checker.h"
#include "sim/check/replica_events.h"

namespace drumlin::sim {

class NodeWatch : public replica::ReplicaObserver {
 public:
  NodeWatch(RaftChecker& checker, AuditChecker& audits, ClockChecker& clocks, MemoryChecker& memory,
            const ReplicaEvents& replica_events, NodeId node)
      : checker_(checker),
        audits_(audits),
        clocks_(clocks),
        memory_(memory),
        replica_events_(replica_events),
        node_(node) {}

  // Passes nothing on from now on, even if the node still runs.
  void detach() { detached_ = true; }

  void recovered(GroupId group, const raft::HardState& state, const raft::Log& log,
                 const raft::Damage& damage) override {
    if (detached_) return;
    checker_.recovered(node_, group, state, log, damage);
    audits_.has_another_state(node_, group);
    memory_.loaded(node_, group);
    ends_[group] = log.last_index();
    replica_events_.publish({What::kStarted,
                             node_,
                             group,
                             state.term,
                             log.last_index(),
                             0,
                             state.vote,
                             nullptr,
                             {},
                             &log});
  }
  void healed(GroupId group) override {
    if (detached_) return;
    checker_.healed(node_, group);
  }
  void sending(GroupId group, const raft::Message& message) override {
    if (detached_) return;
    checker_.sending(node_, group, message);
    replica_events_.publish(
        {What::kSending, node_, group, message.term, message.index, 0, message.to, &message});
  }
  void received(GroupId group, const raft::Message& message) override {
    if (detached_) return;
    replica_events_.publish(
        {What::kReceived, node_, group, message.term, message.index, 0, message.from, &message});
  }
  void became_leader(GroupId group, Term term, LogIndex last) override {
    if (detached_) return;
    checker_.became_leader(node_, group, term, last);
    publish(What::kElected, group, term, last);
  }
  void stamped(GroupId group, const shard::EntryTime& time, size_t clocks,
               std::optional<shard::LogTime> applied) override {
    if (!detached_) clocks_.stamped(node_, group, time, clocks, applied);
  }
  void believes_clocks() override {
    if (!detached_) clocks_.believes_clocks();
  }
  void appended(GroupId group, std::span<const raft::Entry> entries) override {
    if (detached_) return;
    checker_.appended(node_, group, entries);
    if (entries.empty()) return;
    LogIndex& end = ends_[group];
    const LogIndex first = entries.front().index;
    const uint64_t replaced = end < first ? 0 : end.value() - first.value() + 1;
    end = entries.back().index;
    replica_events_.publish(
        {What::kAppended, node_, group, entries.back().term, end, replaced, {}, nullptr, entries});
  }
  void durable(GroupId group, LogIndex index, Term term) override {
    if (detached_) return;
    checker_.durable(node_, group, index, term);
    publish(What::kDurable, group, term, index);
  }
  void voted(GroupId group, Term term, NodeId vote) override {
    if (detached_) return;
    checker_.voted(node_, group, term, vote);
    replica_events_.publish({What::kVoted, node_, group, term, {}, 0, vote, nullptr});
  }
  void committed(GroupId group, LogIndex index, Term term, Term leading) override {
    if (detached_) return;
    checker_.committed(node_, group, index, term, leading);
    publish(What::kCommitted, group, term, index);
  }
  void applying(GroupId group, LogIndex /*index*/, std::string_view rows,
                kv::Batch& batch) override {
    if (detached_) return;
    audits_.applying(node_, group, rows, batch);
    memory_.applying(node_, group, batch);
  }
  void applied(GroupId group, LogIndex index, Term term, std::string_view command,
               std::string_view reply) override {
    if (detached_) return;
    checker_.applied(node_, group, index, term, command, reply);
    audits_.applied(node_, group);
    memory_.applied(node_, group, index);
    replica_events_.publish(
        {What::kApplied, node_, group, term, index, 0, {}, nullptr, {}, nullptr, 0, reply});
  }
  void installed(GroupId group, LogIndex index, Term term) override {
    if (detached_) return;
    checker_.installed(node_, group, index, term);
    audits_.has_another_state(node_, group);
    memory_.loaded(node_, group);
    publish(What::kInstalled, group, term, index);
  }
  void audited(GroupId group, LogIndex index, uint64_t hash) override {
    if (detached_) return;
    audits_.audited(node_, group, index, hash);
    replica_events_.publish(
        {What::kAudited, node_, group, {}, index, 0, {}, nullptr, {}, nullptr, hash});
  }
  void diverged(GroupId group, LogIndex index, uint64_t hash) override {
    if (detached_) return;
    audits_.diverged(node_, group, index, hash);
  }
  void rebuilt(GroupId group) override {
    if (detached_) return;
    checker_.rebuilt(node_, group);
    audits_.has_another_state(node_, group);
    memory_.loaded(node_, group);
  }
  void left(GroupId group, LogIndex index, Term term, bool durable) override {
    if (detached_) return;
    checker_.left(node_, group, index, term, durable);
    ends_[group] = index;
  }
  void acknowledged(GroupId group, LogIndex index, Term term, std::string_view reply) override {
    if (detached_) return;
    // Not audits_.served(): the command was applied before the replica learned that its state is
    // wrong.
    checker_.acknowledged(node_, group, index, term, reply);
  }
  void refused(GroupId group, LogIndex index, Term term) override {
    if (detached_) return;
    checker_.refused(node_, group, index, term);
  }
  void body_read(GroupId group, uint64_t body) override {
    if (detached_) return;
    replica_events_.publish_body_use({BodyUse::What::kRead, node_, group, body});
  }
  void body_unread(GroupId group, uint64_t body) override {
    if (detached_) return;
    replica_events_.publish_body_use({BodyUse::What::kGivenUp, node_, group, body});
  }
  void pins_ignored(const replica::PinnedBody& body, bool of_draft, NodeId node,
                    Duration silent_for) override {
    if (!detached_) replica_events_.publish_ignored({node_, body, of_draft, node, silent_for});
  }
  void all_voters_confirmed(GroupId group, const shard::LargeBody& body,
                            const raft::Membership& members) override {
    if (!detached_) replica_events_.publish_confirmed({group, body, members});
  }
  void state_relied_on(GroupId group, LogIndex index) override {
    if (detached_) return;
    publish(What::kReliedOn, group, {}, index);
  }
  void value_damaged() override {
    if (detached_) return;
    checker_.claims_damage(node_, "a damaged value");
  }
  void read_confirmed(GroupId group, LogIndex index, Term term, Duration waited,
                      NodeId asker) override {
    if (detached_) return;
    replica_events_.publish({.what = What::kConfirmed,
                             .node = node_,
                             .group = group,
                             .term = term,
                             .index = index,
                             .peer = asker,
                             .waited = waited});
  }
  void read_served(GroupId group, LogIndex read_index, LogIndex applied) override {
    if (detached_) return;
    checker_.read_served(node_, group, read_index, applied);
    audits_.served(node_, group);
    publish(What::kServed, group, {}, applied);
  }

 private:
  using What = ReplicaEvent::What;
  void publish(What what, GroupId group, Term term, LogIndex index) const {
    replica_events_.publish({what, node_, group, term, index, 0, {}, nullptr});
  }

  RaftChecker& checker_;
  AuditChecker& audits_;
  ClockChecker& clocks_;
  MemoryChecker& memory_;
  const ReplicaEvents& replica_events_;
  NodeId node_;
  std::map<GroupId, LogIndex> ends_;  // of the logs
  bool detached_ = false;
};

}  // namespace drumlin::sim
