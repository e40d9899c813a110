// ShardLog: one shard as Raft would present it: a leader, the entries that wait for their commit,
// and the real state machine after the committed ones. All replicas would have this state, so there
// is only one.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "shard/shard.h"
#include "sim/rigs/shards/messages.h"

namespace drumlin::sim::routers {

// An entry that a shard has just applied.
struct AppliedEntry {
  uint32_t shard = 0;
  uint64_t index = 0;
  std::string_view command;  // empty: the first entry of a term
  const shard::Applied& result;
  bool unlocked = false;  // a transaction has released its locks
};

class ShardLog {
 public:
  using Listener = std::function<void(const AppliedEntry&)>;
  using BodyKey = std::pair<uint64_t, uint32_t>;  // BodyId::index and BodyId::ordinal
  // All that the committed entries have stored.
  struct Image {
    kv::Batch rows;
    std::map<BodyKey, std::string> bodies;
    Term term;
  };

  // Without an image, the shard begins empty at the newest feature level.
  ShardLog(Environment& environment, uint32_t number, NodeId leader, Listener listener,
           const Image* image = nullptr);
  Image image() const;

  NodeId leader() const { return leader_; }
  const shard::Shard& state() const { return *state_; }
  const kv::View& rows() const { return *rows_; }

  // Adds the leader's time. The entry is applied once it and all before it are ready.
  EntryPtr append(std::string command);
  void apply_ready();
  // Begins a term. The first `kept` waiting entries are committed, and the others dropped.
  void elect(NodeId leader, size_t kept);
  // Replaces the state in memory by what the rows give.
  void reload() { state_ = load(); }

  // As replica::Applier::query(), for whole inline bodies.
  Result<replica::QueryReply> query(const replica::QueryRequest& request) const;

  // The present state, which later entries do not change.
  struct Frozen {
    std::unique_ptr<kv::View> rows;
    std::unique_ptr<shard::Shard> state;
  };
  Frozen freeze() const { return {rows_->snapshot(kv::Access::kBlocking), load()}; }

 private:
  std::unique_ptr<shard::Shard> load() const;
  std::string apply(std::string_view command);
  void store_bodies(const std::vector<shard::BodyEffect>& effects);
  void after_entry(const AppliedEntry& entry);
  std::string body_of(const shard::ObjectRecord& object) const;

  Environment& environment_;
  const uint32_t number_;
  const Listener listener_;
  const std::unique_ptr<kv::Kv> rows_;
  std::unique_ptr<shard::Shard> state_;
  std::map<BodyKey, std::string> bodies_;
  NodeId leader_;
  Term term_{1};
  std::deque<EntryPtr> uncommitted_;
};

}  // namespace drumlin::sim::routers
