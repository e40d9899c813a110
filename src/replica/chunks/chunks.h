// Chunks: the chunks of large bodies (shard/large/types.h) on this node. The node that takes a body from
// its client sends them one by one, before any log entry refers to them. A leader proposes that
// entry only when a quorum has the chunks (receipts.h). So a committed object has its bytes on a
// majority, although each replica wrote them once and never in the log.
//
// This class uses only this node's storage (copy_store.h). repair.h fetches missing chunks from other replicas,
// and chunk_upkeep.h removes the chunks of deleted bodies.
//
// All calls run on the first reactor; those that yield say so.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replica/chunks/copy_store.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/pins/older_levels/reader_timers.h"
#include "replica/services.h"
#include "replica/transport/wire.h"
#include "shard/large/rows.h"

namespace drumlin::replica {

class Chunks {
 public:
  // All arguments must outlive it.
  Chunks(Services& services, const Groups& groups, Space& space);

  struct Events {
    // A chunk that should be here is missing.
    std::function<void(uint32_t shard, uint64_t body)> missing;
    // A chunk arrived for a body that is gone.
    std::function<void(uint32_t shard, uint64_t body)> gone;
  };
  // Must be called before any other call. The events must not yield.
  void set_events(Events events) { events_ = std::move(events); }

  // Written on return, and durable after try_finish(). Storing a chunk again is allowed. Yields.
  // kNotFound: the body is gone. kNoSpace. kUnavailable: not a replica of the shard, or a drive has
  // failed. kInvalidArgument: the bytes do not match their checksum. `wanted`: a committed entry
  // needs the chunk, so it is accepted as long as the disk has room for entries.
  Status store(const StoreChunk& chunk, bool wanted = false);
  // Returns the numbers of the chunks that are missing here. If there are none, the body is durable.
  // Yields. kNotFound: the body is gone. Other errors may pass.
  Result<std::vector<uint32_t>> try_finish(uint32_t shard, const shard::LargeBody& body);
  // Whether the shard has the feature level, or is about to get it.
  bool has_level(uint32_t shard, uint32_t level) const;
  // Whether new bodies of the shard become files.
  bool uses_files(uint32_t shard) const;
  // Moves a body from rows of the kv to a file, and returns the bytes moved. Yields.
  Result<uint64_t> move_to_file(uint32_t shard, uint64_t body);
  // Bytes [first, first + count) of the chunk, cut at its end. Yields. kNotFound: the body is gone.
  // kCoded. kFailedPrecondition: the chunk is missing or damaged here, and will be fetched from the
  // other replicas. kOnAbsentDrive: the same, but a drive that is away may have it.
  // kCorrupt: there are no other replicas. kUnavailable.
  Result<Blob> read(const ChunkId& id, uint64_t first, uint64_t count);
  // The whole chunk, if a failed drive or a store that was set aside has it intact. Yields.
  std::optional<Blob> read_former(const ChunkId& id);
  // Removes all chunks of a body that is deleted, or that is coded and has the proof `of_holders`.
  // Yields. After an error some may still be there: call it again later.
  // kCoded: the body is coded, and the proof of its fragments' holders is missing.
  Status remove(uint32_t shard, uint64_t body,
                const std::optional<drives::DeletionProof>& of_holders);

  // --- Shards without a replica here: see copies/strays.h. All three yield.

  // The bodies with a copy here, in order. Errors as CopyStore::list().
  Result<std::vector<uint64_t>> list_strays(uint32_t shard);
  Result<Blob> read_stray(const ChunkId& id) { return store_.read(id, 0, UINT64_MAX); }
  // kAborted: the shard has a replica here again.
  Status remove_stray(const drives::DeletionProof& proof);

  // Removes all copies of a shard whose replica an operator gives up. Yields. Errors as
  // CopyStore::list().
  Status remove_all(uint32_t shard);

  // Whether every chunk is known to be durable here, without reading the disk.
  bool here(uint32_t shard, const shard::LargeBody& body) const;
  // Returns those bodies that lack chunks here. All others are durable. Yields.
  std::vector<shard::LargeBody> incomplete(uint32_t shard, std::vector<shard::LargeBody> bodies);
  // Whether the body needs no copy any more: it is coded, or no object, upload or draft owns it.
  // Yields if it reads the disk.
  Result<bool> is_gone(uint32_t shard, uint64_t body);

  // --- Arrival and use of chunks.

  // Whether a chunk has come within the last second.
  bool still_coming(uint32_t shard, uint64_t body) const;
  // Waits until a chunk of any body comes. Yields.
  void await_more(Instant deadline);
  ReaderTimers& readers() { return readers_; }
  // An entry that gives the body to an object was applied.
  void used(uint32_t shard, uint64_t body);
  // Discards what is known of the body's chunks: the disk is read instead.
  void forget(uint32_t shard, uint64_t body) { arriving_.erase({shard, body}); }
  // The same, and a try_finish() in progress learns of the damage.
  void distrust(uint32_t shard, uint64_t body) {
    const auto known = arriving_.find({shard, body});
    if (known == arriving_.end()) return;
    known->second.crcs.clear();
    known->second.durable = false;
    ++known->second.writes;
  }
  void forget_old();
  // Files may have been lost with a drive.
  void drives_changed();

 private:
  struct BodyKey {
    uint32_t shard = 0;
    uint64_t body = 0;
    auto operator<=>(const BodyKey&) const = default;
  };
  // A body that has received chunks since the start of this node.
  struct Arriving {
    std::map<uint32_t, uint32_t> crcs;  // checksums of the written chunks
    uint64_t writes = 0;
    bool durable = false;  // all chunks are here, and durable
    Instant last{};        // when its last chunk came
    bool used = false;     // an applied entry gave it an owner
  };
  Result<shard::BodyFate> fate_of(uint32_t shard, uint64_t body);
  std::optional<Blob> read_from_failed_drive(const ChunkId& id);
  bool occupies(uint32_t shard) const;
  Status while_storing(uint32_t shard, uint64_t body, const std::function<Status()>& write);
  Arriving& known(uint32_t shard, uint64_t body);

  Services& services_;
  const Groups& groups_;
  Space& space_;
  CopyStore store_;
  ReaderTimers readers_;
  Events events_;
  uint64_t drives_changed_ = 0;
  std::map<BodyKey, Arriving> arriving_;
  std::map<uint32_t, size_t> storing_;  // by shard: chunks that are being written
  WaitQueue changed_;                   // notified when a chunk comes
  observe::Counter& stored_;
  observe::Counter& removed_;
};

}  // namespace drumlin::replica
