// ReplicaObserver: what the simulator's white-box checkers see of the replicas of one node. Calls
// are synchronous, on the reactor or (applying, applied) in a job, and must neither suspend nor
// call back. Null in production.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "base/strong_id.h"
#include "base/time.h"
#include "kv/api/kv.h"
#include "raft/log.h"
#include "raft/types.h"
#include "shard/time/log_time.h"

namespace drumlin::shard {
struct LargeBody;
}  // namespace drumlin::shard

namespace drumlin::replica {

struct PinnedBody;

class ReplicaObserver {
 public:
  virtual ~ReplicaObserver() = default;
  // What the disk has of the group when the node starts, and what it is known to have lost.
  virtual void recovered(GroupId group, const raft::HardState& state, const raft::Log& log,
                         const raft::Damage& damage) = 0;
  // The loss is cleared: all committed entries are here again.
  virtual void healed(GroupId group) = 0;
  // A message is passed to the network: what it promises must be durable by now.
  virtual void sending(GroupId group, const raft::Message& message) = 0;
  // A message of another replica has arrived.
  virtual void received(GroupId /*group*/, const raft::Message& /*message*/) {}
  // The node leads the group in `term`; at most one node per (group, term).
  virtual void became_leader(GroupId group, Term term, LogIndex last) = 0;
  // The node, which leads the group, gives an entry this timestamp. `clocks`: how many clocks have
  // answered, its own included.
  // `shard`: the time that the group has applied, if its level has bounds of time.
  virtual void stamped(GroupId group, const shard::EntryTime& time, size_t clocks,
                       std::optional<shard::LogTime> shard) = 0;
  // The node has no record of an earlier time, so it takes whatever the clocks show.
  virtual void believes_clocks() {}
  // Passed to the WAL: the log of the group now ends with these entries, which replace any at or
  // after the first.
  virtual void appended(GroupId group, std::span<const raft::Entry> entries) = 0;
  // The WAL reports that the group's log is durable up to `index`.
  virtual void durable(GroupId group, LogIndex index, Term term) = 0;
  // The hard-state file reports that term and vote are durable.
  virtual void voted(GroupId group, Term term, NodeId vote) = 0;
  // `leading`: the node's own term if it leads and has counted replicas; 0 if a leader sent the
  // index.
  virtual void committed(GroupId group, LogIndex index, Term term, Term leading) = 0;
  // An entry is about to be applied to the rows that begin with `rows`. What the simulator adds to
  // `batch` becomes part of this replica's state, so that it differs from the others.
  virtual void applying(GroupId group, LogIndex index, std::string_view rows, kv::Batch& batch) = 0;
  // The entry's effects are in the kv. `command` is empty for a no-op. `reply` is for the proposer.
  virtual void applied(GroupId group, LogIndex index, Term term, std::string_view command,
                       std::string_view reply) = 0;
  // A snapshot replaced the state by that after entry `index`; it is durable. Earlier entries of
  // the log are no longer valid, nor later ones that do not follow it.
  virtual void installed(GroupId group, LogIndex index, Term term) = 0;
  // The hash of the state after entry `index`, which is a question of the leader.
  virtual void audited(GroupId group, LogIndex index, uint64_t hash) = 0;
  // The replica has learned that `hash` is correct for that entry, and that its own differs. It
  // serves no requests until its state is replaced.
  virtual void diverged(GroupId group, LogIndex index, uint64_t hash) = 0;
  // The replica discarded its state, and now has an empty one.
  virtual void rebuilt(GroupId group) = 0;
  // The replica was removed: its log begins after `index`, and it gives up its state. Called again
  // with `durable` when the WAL says so, before any data is deleted.
  virtual void left(GroupId /*group*/, LogIndex /*index*/, Term /*term*/, bool /*durable*/) {}
  // A client of this node was answered for the command at (term, index).
  virtual void acknowledged(GroupId group, LogIndex index, Term term, std::string_view reply) = 0;
  // A client of this node was told that the command at (term, index) will never be applied.
  virtual void refused(GroupId group, LogIndex index, Term term) = 0;
  // A chunk of the large body is being served.
  virtual void body_read(GroupId group, uint64_t body) = 0;
  // The chunks of a body that is gone are about to be removed, because they have no reader.
  virtual void body_unread(GroupId group, uint64_t body) = 0;
  // The node, as the leader, is about to remove a held body or a draft without an answer of `node`.
  // 0: it disregards all nodes, because space is short.
  virtual void pins_ignored(const PinnedBody& /*body*/, bool /*of_draft*/, NodeId /*node*/,
                            Duration /*silent_for*/) {}
  // Files or entries of the log are about to be removed on the word of the state after `index`, so
  // a restart must not begin with an earlier state.
  virtual void state_relied_on(GroupId /*group*/, LogIndex /*index*/) {}
  // The node, as the leader, has concluded that every voter of `members` has the body durably.
  virtual void all_voters_confirmed(GroupId /*group*/, const shard::LargeBody& /*body*/,
                                    const raft::Membership& /*members*/) {}
  // A damaged value was found in the node's kv.
  virtual void value_damaged() = 0;
  // The leader of `term` takes the state after `index` for recent enough for a read that it was
  // asked `waited` ago. `asker`: the node whose word has confirmed the leader, if it was so.
  virtual void read_confirmed(GroupId /*group*/, LogIndex /*index*/, Term /*term*/,
                              Duration /*waited*/, NodeId /*asker*/) {}
  // A linearizable read was served from the state at `applied`.
  virtual void read_served(GroupId group, LogIndex read_index, LogIndex applied) = 0;
};

}  // namespace drumlin::replica
