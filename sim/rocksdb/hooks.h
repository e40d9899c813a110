// Hooks: replace what RocksDB takes from its process without asking its Env.
//
// The linker redirects these calls (`--wrap`, see sim/CMakeLists.txt); outside of a HookScope they
// reach the original functions.
//   rocksdb::Random::GetTLSInstance    seeded by the thread's address. Draws the height of memtable
//                                      nodes, and so when a flush is due; samples reads
//   SemiStructuredUniqueIdGen::GenerateNext
//                                      uses time, process id and random_device for the session ids
//                                      in every table file
//   pthread_cond_wait                  would wait for another thread. Runs one queued job, and
//                                      returns as after a spurious wakeup; without a job it is a
//                                      deadlock, and a failed CHECK
//   DBImpl::StartPeriodicTaskScheduler starts a thread for each process. Does nothing here
//   malloc_usable_size                 depends on the heap's history by 16 bytes, and decides what
//                                      leaves the block cache, and when a memtable is full. Returns
//                                      the requested size for new[] (which is wrapped for that), and
//                                      a constant for other blocks: objects and handles of the cache
// The first, second and fourth are names of RocksDB within the static library; self_test()
// (rocksdb.h) checks that they match.
#pragma once

#include <cstdint>
#include <functional>

#include "base/rng.h"

namespace drumlin::sim {

// The hooks' state for one store. Its draws depend only on its generator and calls.
struct HookState {
  explicit HookState(Rng rng) : ids(rng.stream("ids")) {
    random = static_cast<uint32_t>(rng.stream("random").between(1, 0x7ffffffe));
  }
  uint32_t random;  // rocksdb::Random has this one member: x -> 16807 x mod 2^31 - 1
  Rng ids;
  std::function<bool()> run_job;  // false: there is none

  // Number of calls of each hook.
  uint64_t randoms = 0;
  uint64_t unique_ids = 0;
  uint64_t waits = 0;
  uint64_t timers = 0;
  uint64_t sizes = 0;  // number of size queries for blocks of new[]
};

// While this object exists, RocksDB's calls on this thread use `state`. May be nested. The fiber
// must not be suspended meanwhile.
class HookScope {
 public:
  explicit HookScope(HookState& state);
  ~HookScope();
  HookScope(const HookScope&) = delete;
  HookScope& operator=(const HookScope&) = delete;

 private:
  HookState* outer_;
};

}  // namespace drumlin::sim
