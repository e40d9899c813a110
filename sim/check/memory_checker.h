// MemoryChecker: after each entry, what a replica holds in memory must be what it would load from
// its rows ("memory"), and its locks must be those of the prepared transactions ("locks").
//
// Reading a node's kv would change the run: it fills caches, and causes disk calls that faults
// count.
// So the checker keeps a copy of each shard's rows, with all their versions, from the batch of the
// first replica that applies an entry. A replica has these rows as long as it has the same state
// hash, which covers them all. A replica that was salvaged, or made to differ, is not compared.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "shard/shard.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

class MemoryChecker {
 public:
  // The state machine of a replica; null while its node starts.
  using FindShard = std::function<const shard::Shard*(NodeId, GroupId)>;
  MemoryChecker(Verdict& verdict, FindShard find) : verdict_(verdict), find_(std::move(find)) {}

  // The replica has loaded its state from the kv.
  void loaded(NodeId node, GroupId group) { replicas_.erase({node, group}); }
  // Compares the state before the entry: an entry changes the memory only after applied().
  // `batch` must live until then.
  void applying(NodeId node, GroupId group, const kv::Batch& batch);
  void applied(NodeId node, GroupId group, LogIndex index);
  // Compares the present state, unless that has been done.
  void compare(NodeId node, GroupId group);

  // A restart has made the state after `index`. Its few changes of rows are not known, so the copy
  // is kept up for newest_rows(), but is compared no more.
  void restarted(GroupId group, LogIndex index) { histories_[group].restart = index.value(); }

  // The rows of the shard after entry `newest`, under keys that begin with `prefix`, which must
  // outlive the view. Null: they are not known.
  std::unique_ptr<kv::View> newest_rows(GroupId group, LogIndex newest, const std::string& prefix);

  // Whether the replicas that were not made to differ have had this state after the entry.
  bool is_common_state(GroupId group, LogIndex index, uint64_t hash) {
    const auto& hashes = histories_[group].hashes;
    const auto known = hashes.find(index.value());
    return known != hashes.end() && known->second == hash;
  }

  // The values of a row, each with the index of its entry. No value: the row was removed.
  using Versions = std::vector<std::pair<LogIndex, std::optional<std::string>>>;
  using Rows = std::map<std::string, Versions, std::less<>>;  // by key without Keys::all()

 private:
  struct History {
    Rows rows;                            // without bodies
    std::map<uint64_t, uint64_t> hashes;  // of the states, by the index of their last entry
    uint64_t restart = 0;                 // the index of the last one

    uint64_t newest() const { return hashes.empty() ? 0 : hashes.rbegin()->first; }
  };
  struct Replica {
    std::optional<bool> has_history;  // none: not compared since it was loaded
    bool compared = false;            // since its last entry
    const kv::Batch* batch = nullptr;
  };

  Verdict& verdict_;
  FindShard find_;
  std::map<GroupId, History> histories_;
  std::map<std::pair<NodeId, GroupId>, Replica> replicas_;
};

}  // namespace drumlin::sim
