#include "replica/waiters.h"

#include <algorithm>
#include <utility>

namespace drumlin::replica {

struct Waiters::Proposal {
  explicit Proposal(Runtime& runtime) : done(runtime.scheduler(), runtime.clock()) {}
  WaitQueue done;
  Instant synced = kNever;
  Instant committed = kNever;
  bool finished = false;
  Result<std::string> reply = Status(Code::kCancelled);

  void finish(Result<std::string> r) {
    if (finished) return;
    reply = std::move(r);
    finished = true;
    done.notify_all();
  }
};

struct Waiters::Read {
  explicit Read(Runtime& runtime) : done(runtime.scheduler(), runtime.clock()) {}
  WaitQueue done;
  bool finished = false;
  Result<LogIndex> index = Status(Code::kCancelled);
};

namespace {

// Removes a map's entry when the scope ends.
template <typename Map>
class Registration {
 public:
  Registration(Map& map, typename Map::key_type key, typename Map::mapped_type value)
      : map_(map), key_(key) {
    map.emplace(key, value);
  }
  ~Registration() { map_.erase(key_); }
  Registration(const Registration&) = delete;
  Registration& operator=(const Registration&) = delete;

 private:
  Map& map_;
  typename Map::key_type key_;
};

}  // namespace

Result<std::string> Waiters::await_applied(const raft::Proposed& at, Instant deadline,
                                           shard::LogTimes& times) {
  const Instant began = runtime_.clock().now();
  Proposal proposal(runtime_);
  const Registration registration(proposals_, Key{at.index, at.term}, &proposal);
  while (!proposal.finished) {
    if (proposal.done.wait(deadline) != Wake::kNotified) {
      return Status(Code::kOutcomeUnknown, "the command was not applied in time");
    }
  }
  const Instant now = runtime_.clock().now();
  const auto since_begin = [&](Instant moment) {
    return static_cast<uint32_t>(
        std::min<int64_t>(to_us(std::min(moment, now) - began), UINT32_MAX));
  };
  times = {since_begin(proposal.synced), since_begin(proposal.committed), since_begin(now)};
  return std::move(proposal.reply);
}

void Waiters::reached(LogIndex durable, LogIndex commit) {
  const auto mark = [this](LogIndex& known, LogIndex reached, Instant Proposal::*moment) {
    const LogIndex first = std::exchange(known, reached) + 1;
    if (first > reached || proposals_.empty()) return;
    const Instant now = runtime_.clock().now();
    for (auto it = proposals_.lower_bound({first, Term()});
         it != proposals_.end() && it->first.index <= reached; ++it) {
      it->second->*moment = now;
    }
  };
  mark(durable_, durable, &Proposal::synced);
  mark(commit_, commit, &Proposal::committed);
}

void Waiters::applied(const raft::Entry& entry, const std::string& reply) {
  const auto begin = proposals_.lower_bound(Key{entry.index, Term()});
  for (auto it = begin; it != proposals_.end() && it->first.index == entry.index; ++it) {
    if (it->first.term == entry.term) {
      it->second->finish(reply);
    } else {
      runtime_.probe("replica.proposal_superseded");
      it->second->finish(Status(Code::kUnavailable, "superseded by another leader"));
    }
  }
}

void Waiters::snapshot_installed(LogIndex index) {
  for (auto& [key, proposal] : proposals_) {
    if (key.index > index) break;
    if (!proposal->finished) runtime_.probe("replica.proposal_under_snapshot");
    proposal->finish(Status(Code::kOutcomeUnknown, "a snapshot took the place of the log"));
  }
}

void Waiters::abandon(LogIndex applied) {
  for (auto& [key, proposal] : proposals_) {
    if (key.index <= applied) continue;
    runtime_.probe("replica.proposal_abandoned");
    proposal->finish(Status(Code::kOutcomeUnknown, "the leader changed"));
  }
}

Result<LogIndex> Waiters::await_confirmed(uint64_t id, Instant deadline) {
  Read read(runtime_);
  const Registration registration(reads_, id, &read);
  while (!read.finished) {
    if (read.done.wait(deadline) != Wake::kNotified) {
      runtime_.probe("replica.read_not_confirmed");
      return Status(Code::kTimeout, "no quorum confirmed the read in time");
    }
  }
  return std::move(read.index);
}

void Waiters::finish(uint64_t id, Result<LogIndex> result) {
  const auto read = reads_.find(id);
  if (read == reads_.end()) return;  // its caller no longer waits
  read->second->index = std::move(result);
  read->second->finished = true;
  read->second->done.notify_all();
}

void Waiters::stop() {
  for (auto& [key, proposal] : proposals_) {
    proposal->finish(Status(Code::kOutcomeUnknown, "the node is stopping"));
  }
  for (auto& [id, read] : reads_) {
    read->index = not_leader({});
    read->finished = true;
    read->done.notify_all();
  }
}

}  // namespace drumlin::replica
