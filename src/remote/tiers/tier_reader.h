// TierReader: reads the chunks of moved bodies from their tiers. Internal to the room.
//
// One request fetches several chunks if the caller will want them. A waiting read holds memory that
// writes need too, so only a few wait for a tier that does not answer.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "remote/context.h"
#include "router/remote_service.h"

namespace drumlin::remote {

// Chunks `first` to `end` of the object, verified. kCorrupt: the tier lacks them. Yields.
Result<std::vector<Blob>> fetch_chunks(S3Server& server, const std::string& name,
                                       const shard::LargeBody& body, uint32_t first, uint32_t end,
                                       Instant deadline = kNever);

class TierReader {
 public:
  explicit TierReader(Context& c) : c_(c), fetched_(c.runtime.scheduler(), c.runtime.clock()) {}

  // As router::RemoteService::read_from_tier().
  Result<Blob> read(const shard::Relocation& row, const router::RemoteService::ChunkRead& read);
  // Of a read by the caller. After a failure the object is asked for until the tier answers.
  void note_outcome(const shard::TierObject& object, const Status& outcome);
  // Of the last read from the tier. Empty: it has answered.
  std::string error_of(const std::string& tier) const;

 private:
  using Chunk = std::pair<std::string, uint32_t>;  // the object's name, and a number
  struct Health {
    size_t waiting = 0;
    Instant silent_since{};
    Status failure;
    shard::TierObject failed_object;
    bool is_retried = false;  // a fiber runs retry()
  };
  Result<Blob> take_or_fetch(const shard::Relocation& row,
                             const router::RemoteService::ChunkRead& read);
  Result<Blob> fetch(const shard::Relocation& row, const router::RemoteService::ChunkRead& read);
  void keep(Chunk chunk, Blob bytes);
  void retry(Health& health);

  Context& c_;
  std::map<std::string, Health> health_;
  std::set<Chunk> coming_;
  size_t coming_bytes_ = 0;
  WaitQueue fetched_;
  std::map<Chunk, Blob> ahead_;  // until it is read, or room is needed
  std::deque<std::pair<Chunk, size_t>> ahead_order_;
  size_t ahead_bytes_ = 0;  // of `ahead_order_`
};

}  // namespace drumlin::remote
