// Waiters: the calls that wait in one group. A proposal waits until its entry is applied here; a
// linearizable read waits until a majority has confirmed the leader (ReadIndex).
#pragma once

#include <compare>
#include <map>
#include <string>

#include "raft/raft.h"
#include "replica/services.h"
#include "replica/transport/wire.h"
#include "shard/command.h"

namespace drumlin::replica {

class Waiters {
 public:
  // `runtime` must outlive it.
  explicit Waiters(Runtime& runtime) : runtime_(runtime) {}

  // Returns the shard's reply to the proposed entry. Yields. kUnavailable: it will never be
  // applied. kOutcomeUnknown: it may still be applied. With a reply it sets `times`.
  Result<std::string> await_applied(const raft::Proposed& at, Instant deadline,
                                    shard::LogTimes& times);
  // Notes for those times how far the own log is durable, and how far it is committed.
  void reached(LogIndex durable, LogIndex commit);
  // An entry was applied. If it has another term than the proposal at its index, the proposal can
  // never be committed.
  void applied(const raft::Entry& entry, const std::string& reply);
  // A snapshot replaced the log up to `index`: it has the effects of the entries, but not their
  // replies.
  void snapshot_installed(LogIndex index);
  // The group lost the leadership long ago: fails the proposals after entry `applied`. Their
  // senders retry with the new leader under the same session number.
  void abandon(LogIndex applied);

  uint64_t next_read() { return next_read_++; }
  // Returns the index that the shard must have applied before read `id` is answered. Yields.
  // kNotLeader; kTimeout.
  Result<LogIndex> await_confirmed(uint64_t id, Instant deadline);
  void confirmed(uint64_t id, LogIndex index) { finish(id, index); }
  void not_confirmed(uint64_t id, NodeId leader) { finish(id, not_leader(leader)); }

  size_t size() const { return proposals_.size() + reads_.size(); }

  // Fails all calls, because the node is stopping.
  void stop();

 private:
  struct Proposal;
  struct Read;
  struct Key {
    LogIndex index;
    Term term;
    auto operator<=>(const Key&) const = default;
  };
  void finish(uint64_t id, Result<LogIndex> result);

  Runtime& runtime_;
  std::map<Key, Proposal*> proposals_;  // on the stacks of their callers
  std::map<uint64_t, Read*> reads_;     // on the stacks of their callers
  uint64_t next_read_ = 1;
  LogIndex durable_;  // these two: as in the last reached()
  LogIndex commit_;
};

}  // namespace drumlin::replica
