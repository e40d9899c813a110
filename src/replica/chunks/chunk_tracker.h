// ChunkTracker: interface through which a group reports changes of large bodies, and asks for their
// chunks. ChunkUpkeep implements it.
#pragma once

#include <cstdint>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "replica/transport/wire.h"
#include "shard/large/types.h"

namespace drumlin::replica {

class ChunkTracker {
 public:
  virtual ~ChunkTracker() = default;

  // None of these yields.

  // An entry that gives the body to an object was applied. `check`: chunks may have been lost since
  // they were stored.
  virtual void used(uint32_t shard, const shard::LargeBody& body, bool check) = 0;
  // These bodies have no owner any more.
  virtual void gone(uint32_t shard, const std::vector<uint64_t>& bodies) = 0;
  // These bodies have fragments, and need no copies, unless the fragments are lost by now.
  virtual void coded(uint32_t shard, const std::vector<uint64_t>& bodies) = 0;
  // A deleted version keeps its bodies until no request reads it.
  virtual void held(uint32_t shard) = 0;
  // Compares the shard's chunks with its state, after the state was replaced or when an operator
  // asks. Repair then retries the bodies that it had given up.
  virtual void reconcile(uint32_t shard) = 0;
  // A read has met an inline body without pieces.
  virtual void body_absent(uint32_t shard) = 0;

  // These yield.

  // As await_bodies_of() in older_levels/gate.h, and Repair::restore_damaged().
  virtual Status await_bodies_of(const SnapshotPart& part) = 0;
  virtual size_t restore_damaged(Instant deadline) = 0;
};

}  // namespace drumlin::replica
