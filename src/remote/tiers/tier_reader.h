// TierReader: reads the chunks of moved bodies from their tiers. Internal to the room.
//
// One request fetches several chunks if the caller will want them. It runs in a fiber of its own,
// and each chunk can be read as soon as it has arrived, so a slow link makes no client time out. A
// waiting read holds memory that writes need too, so only a few wait for a tier that sends nothing.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "remote/context.h"
#include "router/remote_service.h"

namespace drumlin::remote {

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
  // A chunk that a fetch will bring. Once that has ended, neither bytes nor a failure means that it
  // has failed at an earlier chunk.
  struct Coming {
    bool has_ended = false;
    std::optional<Blob> bytes;
    Status failure;
  };
  struct Kept {
    Chunk chunk;
    Blob bytes;
    Instant since;
  };
  Result<Blob> take_or_fetch(const shard::Relocation& row,
                             const router::RemoteService::ChunkRead& read);
  void start_fetch(const shard::Relocation& row, const router::RemoteService::ChunkRead& read);
  void fetch(const shard::Relocation& row, uint32_t first, uint32_t end, Duration patience);
  void end_wait(const Chunk& chunk, size_t size, Coming outcome);
  void keep(Chunk chunk, Blob bytes);
  void forget(const Chunk& chunk);
  void retry(Health& health);

  Context& c_;
  std::map<std::string, Health> health_;
  std::map<Chunk, std::shared_ptr<Coming>> coming_;
  size_t coming_bytes_ = 0;
  WaitQueue fetched_;
  // Until all of it is read, or room is needed. The oldest comes first.
  std::list<Kept> kept_;
  std::map<Chunk, std::list<Kept>::iterator> kept_by_name_;
  size_t kept_bytes_ = 0;
};

}  // namespace drumlin::remote
