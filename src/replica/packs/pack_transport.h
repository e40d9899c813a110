// PackTransport: carries the chunks of packs (shard/packs/types.h) as those of any large body. The
// router implements it. All calls run on the first reactor, and yield.
#pragma once

#include <cstdint>
#include <memory>

#include "replica/transport/wire.h"

namespace drumlin::replica {

class PackTransport {
 public:
  // A draft, which the leader keeps while this exists.
  class Upload {
   public:
    virtual ~Upload() = default;
    virtual uint64_t number() const = 0;
    // Both go to all replicas, and return when a majority is done. kNoSpace, kUnavailable.
    virtual Status store(const StoreChunk& chunk, Instant deadline) = 0;
    virtual Status finish(const shard::LargeBody& body, Instant deadline) = 0;
    // Has no effect once the draft is a pack. If it fails, the leader drops the draft later.
    virtual void drop(Instant deadline) = 0;
  };

  virtual ~PackTransport() = default;
  virtual Result<std::unique_ptr<Upload>> begin(uint32_t shard, Instant deadline) = 0;
  // From a copy or from fragments. kNotFound: the pack is deleted. kCorrupt: the bytes are lost.
  virtual Result<Blob> read(const ReadChunk& wanted, Instant deadline) = 0;
};

}  // namespace drumlin::replica
