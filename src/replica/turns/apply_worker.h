// ApplyWorker: applies batches of committed writes on the worker thread, while the first reactor
// runs Raft and the log.
//
// There is one round at a time, with one Applier::Run for each of its groups. The kv takes one
// writer, so no group applies entries on the reactor meanwhile. Queries wait only for a run of
// their own shard. No call yields.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "replica/group.h"

namespace drumlin::replica {

class ApplyWorker {
 public:
  // `wake` schedules a turn of the group.
  ApplyWorker(Services& services, std::function<void(Group&)> wake);

  // Applies entries of the groups now, or begins a round, or wakes them when the round has ended.
  // Adds the groups that have waited.
  void apply(std::vector<Group*>& groups);
  bool will_wake(GroupId group) const { return busy_ && waiting_.contains(group); }

 private:
  using Round = std::vector<std::pair<Group*, Applier::Run>>;
  bool is_worth_a_round(std::span<Group* const> groups) const;
  void run(Round& round);

  Runtime& runtime_;
  const std::function<void(Group&)> wake_;
  const uint64_t min_entries_;
  bool busy_ = false;
  std::map<GroupId, Group*> waiting_;
  observe::Counter& entries_;
};

}  // namespace drumlin::replica
