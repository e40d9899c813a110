// Restorer: restores shards into a new, empty key-value store from the data directories of stopped
// nodes. The headers of this room in reading order:
//
//   quarantine.h, old_stores.h   damaged stores, which a running node uses too
//   logs.h                       the entries that the logs still have
//   merge.h, replay.h            one state of a shard from all of these
//   catalogue.h, reconcile.h     what has to be rebuilt if rows are lost everywhere
//   pack_rows.h                  the same for packs
//   owners.h, body_finder.h      the bodies of that state
//
// A shard is written as a snapshot at a committed index. Logs and votes are not changed, so Raft
// resumes at that index, and applies the later entries. All calls block.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "salvage/body_finder.h"
#include "salvage/catalogue.h"
#include "salvage/reconcile.h"
#include "shard/packs/types.h"

namespace drumlin::salvage {

class Restorer {
 public:
  struct Options {
    // Of each shard: all nodes that may have a replica, whether they vote or not.
    std::vector<std::vector<NodeId>> replicas;
    std::set<uint32_t> votes_alone;  // the shards whose only voter is the node that is restored
    uint32_t level = 0;              // see MergeOptions
    bool accept_loss = false;        // write all shards: see ShardReport::written
    // Called before a state with losses is written, since a later run will consider it exact.
    std::function<Status(const ShardReport&)> record_losses;
  };
  // `target`: null to write nothing. It and the disks must outlive the result.
  static Result<std::unique_ptr<Restorer>> open(std::vector<DataDirectory> directories,
                                                kv::Kv* target, Options options);

  // Returns nullopt if bodies were not found: then call search_files() after all other shards, and
  // retry. The writes are durable after the target's next flush.
  Result<std::optional<ShardReport>> restore(uint32_t shard);
  Status search_files();
  // Whether the shard may give up what the directories lack: no other replica can have it, or the
  // operator accepts that.
  bool may_lose(uint32_t shard) const;

 private:
  Restorer(std::vector<DataDirectory> directories, kv::Kv* target, Options options);
  Result<Merged> merged(uint32_t shard, const ShardLog& log, std::vector<std::string>& notes);
  Status restore_bodies(const Merged& state, const ShardLog& log, ShardReport& report);
  Result<bool> restore_body(const ShardRows& rows, const ShardLog& log, const Owner& owner);
  Result<bool> restore_packed(const ShardRows& rows, const shard::PackMember& member,
                              const std::string& name);
  Result<bool> restore_large(const ShardRows& rows, const shard::LargeBody& body,
                             const std::string& name);
  Result<bool> restore_chunks(uint32_t shard, const shard::LargeBody& body,
                              const std::string& name);
  Status write_body(const bodies::BodyKey& key, const Blob& bytes, const std::string& name);
  Status write_state(const ShardRows& rows);

  const std::vector<DataDirectory> directories_;
  kv::Kv* const target_;
  const Options options_;
  Logs logs_;
  Catalogue catalogue_;
  BodyFinder finder_;
  bodies::KvBodyStore bodies_;
  std::map<uint64_t, bool> restored_;  // large bodies of the current shard: whether they are whole
  bool searched_ = false;
};

}  // namespace drumlin::salvage
