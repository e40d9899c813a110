// Chunks: the chunks of large bodies (shard/large/types.h) on this node. The node that takes a body from
// its client sends them one by one, before any log entry refers to them. An entry that refers to a
// body may enter this replica's log only when the chunks are durable here (gate.h). So a committed
// object has its bytes on a majority, although each replica wrote them once and never in the log.
// Chunks share syncs: some while they arrive, and one at the end.
//
// This class uses only the disk of this node. repair.h fetches missing chunks from other replicas,
// and chunk_upkeep.h removes the chunks of deleted bodies.
//
// All calls but note_reader() run on the first reactor; those that yield say so.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/guarded.h"
#include "replica/disk/space.h"
#include "replica/group.h"
#include "replica/services.h"
#include "replica/transport/wire.h"
#include "shard/large/types.h"

namespace drumlin::replica {

class Chunks {
 public:
  // All arguments must outlive it.
  Chunks(Services& services, const Groups& groups, Space& space);

  struct Events {
    std::function<void(uint32_t shard)> missing;  // a chunk that should be here is missing
    // A chunk arrived for a body that is gone.
    std::function<void(uint32_t shard, uint64_t body)> gone;
  };
  // Must be called before any other call. The events must not yield.
  void set_events(Events events) { events_ = std::move(events); }

  // Written on return, and durable after sync(). Storing a chunk again is allowed. Yields.
  // kNotFound: the body is gone. kNoSpace. kUnavailable: not a replica of the shard.
  // kInvalidArgument: the bytes do not match their checksum. `label`: see kv::Batch. `wanted`: a
  // committed entry needs the chunk, so it is accepted as long as the disk has room for entries.
  Status store(const ChunkId& id, uint32_t crc, const Blob& bytes, std::string_view label,
               bool wanted = false);
  // Makes all chunks of the body durable that were stored so far. Yields.
  void sync(uint32_t shard, uint64_t body);
  // Bytes [first, first + count) of the chunk, cut at its end. Yields. kNotFound: the body is gone.
  // kFailedPrecondition: the chunk is missing or damaged here, and will be fetched from the other
  // replicas. kCorrupt: there are no other replicas.
  Result<Blob> read(const ChunkId& id, uint64_t first, uint64_t count);
  // The whole chunk, if a store that was set aside as damaged has it intact. Yields.
  std::optional<Blob> read_former(const ChunkId& id);
  // Removes all chunks of a body if the body is gone. Yields. After an error some may still be
  // there: call it again later.
  Status remove(uint32_t shard, uint64_t body);

  // Removes all chunks of a shard whose replica is being dropped. Yields.
  void erase_all(uint32_t shard);

  // Whether every chunk is known to be durable here, without reading the disk.
  bool here(uint32_t shard, const shard::LargeBody& body) const;
  // The numbers of the chunks that are missing here. Yields.
  std::vector<uint32_t> absent(uint32_t shard, const shard::LargeBody& body);
  // Returns those bodies that lack chunks here. All others are durable. Yields.
  std::vector<shard::LargeBody> incomplete(uint32_t shard, std::vector<shard::LargeBody> bodies);
  // Whether no object, upload or draft owns the body any more. Yields if it reads the disk.
  Result<bool> is_gone(uint32_t shard, uint64_t body);

  // --- Arrival and use of chunks.

  // Whether a chunk has come within the last second.
  bool still_coming(uint32_t shard, uint64_t body) const;
  Instant last_came(uint32_t shard, uint64_t body);
  // Waits until a chunk of any body comes. Yields.
  void await_more(Instant deadline);
  // A chunk of the body is being read. For any reactor.
  void note_reader(uint32_t shard, uint64_t body, Instant now);
  bool has_reader(uint32_t shard, uint64_t body) const;
  // An entry that gives the body to an object was applied.
  void used(uint32_t shard, uint64_t body);
  // Discards what is known of the body's chunks: the disk is read instead.
  void forget(uint32_t shard, uint64_t body) { arriving_.erase({shard, body}); }
  void forget_old();

  // Comparison of the chunks on disk with the shard's state.
  struct Census {
    std::vector<uint64_t> orphans;          // bodies that are gone, but have chunks
    std::vector<shard::LargeBody> lacking;  // bodies that lack chunks
    uint64_t lacking_chunks = 0;            // the number of those chunks
    size_t drafts = 0;                      // bodies without an owner so far
    LogIndex newest;                        // the newest entry that began a body with chunks here
  };
  // Blocks for the disk; for jobs, checkers and tests.
  static Result<Census> count(const kv::View& view, const bodies::BodyStore& bodies, uint32_t shard,
                              const shard::Keys& state, LogIndex applied);

 private:
  struct BodyKey {
    uint32_t shard = 0;
    uint64_t body = 0;
    auto operator<=>(const BodyKey&) const = default;
  };
  // A body that has received chunks since the start of this node.
  struct Arriving {
    std::map<uint32_t, uint32_t> crcs;  // checksums of the written chunks
    uint64_t written = 0;               // number of writes; and how many of them were durable then,
    uint64_t durable = 0;
    uint64_t bytes = 0;  // since the last sync
    Instant last{};      // when its last chunk came
    bool used = false;   // an applied entry gave it an owner
  };
  bool occupies(uint32_t shard) const;
  Arriving& known(uint32_t shard, uint64_t body);

  Services& services_;
  const Groups& groups_;
  Space& space_;
  Events events_;
  std::map<BodyKey, Arriving> arriving_;
  Guarded<std::map<BodyKey, Instant>> read_at_;
  std::map<uint32_t, size_t> storing_;  // by shard: chunks that are being written
  WaitQueue changed_;                   // notified when a chunk comes
  observe::Counter& stored_;
  observe::Counter& removed_;
};

}  // namespace drumlin::replica
