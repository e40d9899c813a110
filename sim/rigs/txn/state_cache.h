// StateCache: what the copies of a harness share during a search (enumerate.h). Many states of the
// whole have the same state of one shard, so each shard state is stored once, and each command is
// applied to it once.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "sim/rigs/txn/checked_shard.h"
#include "txn/coordinator.h"
#include "txn/resolver.h"

namespace drumlin::sim {

class StateCache {
 public:
  // A shard that no longer changes.
  struct Frozen {
    std::shared_ptr<CheckedShard> shard;
    Fingerprint fingerprint;
  };
  struct Step {
    Frozen after;
    EntryResult result;
  };

  Frozen freeze(CheckedShard shard) {
    const Fingerprint fingerprint = shard.fingerprint();
    std::shared_ptr<CheckedShard>& stored = shards_[fingerprint];
    if (stored == nullptr) stored = std::make_shared<CheckedShard>(std::move(shard));
    return {stored, fingerprint};
  }
  // Throws BrokenTransaction.
  const Step& step(const Frozen& before, const ShardCommand& command) {
    const Fingerprint key = Fingerprint().add(before.fingerprint, command.fingerprint);
    if (const auto known = steps_.find(key); known != steps_.end()) return known->second;
    CheckedShard after = *before.shard;
    EntryResult result = after.apply(command);
    return steps_.emplace(key, Step{freeze(std::move(after)), std::move(result)}).first->second;
  }
  size_t shard_states() const { return shards_.size(); }

  // Equal numbers mean equal values, by the defaulted comparison of all members. Never 0.
  uint64_t number_of(const txn::Coordinator& value) {
    return coordinators_.try_emplace(value, coordinators_.size() + 1).first->second;
  }
  uint64_t number_of(const txn::Resolver& value) {
    return resolvers_.try_emplace(value, resolvers_.size() + 1).first->second;
  }

 private:
  std::map<Fingerprint, std::shared_ptr<CheckedShard>> shards_;
  std::map<Fingerprint, Step> steps_;  // by shard state and command
  std::map<txn::Coordinator, uint64_t> coordinators_;
  std::map<txn::Resolver, uint64_t> resolvers_;
};

}  // namespace drumlin::sim
