// Completeness: protects the files that a node finds at its start until it knows that it needs none
// of them.
//
// While the kv may have lost rows, a file that no row refers to may still be needed. So those
// files, and the stores in the quarantine, stay until the node is complete:
//
//   - every shard has a state, and has lost no entries,
//   - it has applied all that its log had by then,
//   - every large body of that state has all its chunks here,
//   - and, if there is a quarantine, every inline body has its pieces.
//
// Without a quarantine nothing suggests damage, and a node whose disk is nearly full must free
// space before it can catch up. Then it is enough that no state and no chunk is known to be lost.
//
// Meanwhile the node asks the others whether any of them has the states that it lacks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "membership/local_registry.h"
#include "node/storage.h"
#include "replica/replica_set.h"

namespace drumlin::node {

struct ShardNumbers {
  std::vector<uint32_t> shards;
  void fields(auto& a) { a.rest(shards); }
};
struct GetShardsWithoutState {
  static constexpr rpc::Kind kKind{.number = 19,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = ShardNumbers;
};

class Completeness {
 public:
  struct Parts : LocalNode {
    const membership::LocalRegistry& registry;
    const Storage& storage;
    replica::Services& services;
    replica::ReplicaSet& replicas;
  };
  explicit Completeness(const Parts& parts);

  // Runs until the node is complete or `stop` is cancelled, in a fiber of its own.
  void run(Cancellation& stop);
  // Yields until the files are no longer protected, but for at most a few seconds.
  void await_release(Cancellation& stop) const;

  // The following do not yield.

  // Why files are still protected, as a sentence for operators. Empty: they are not.
  const std::string& why_protected() const { return why_protected_; }
  // A message for operators if some shards have no state on any replica. Empty: none is known.
  std::string without_sound_state() const;

 private:
  std::string why_incomplete();
  ShardNumbers shards_without_state() const;
  void ask_other_nodes();
  void release();

  const Parts parts_;
  std::string why_protected_ = "the node is starting";
  std::map<uint32_t, LogIndex> log_ends_;  // when each shard was first seen without a loss
  size_t unsound_shards_ = 0;
};

}  // namespace drumlin::node
