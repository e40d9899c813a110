// The engine of kv/rocksdb, with the same code as in the daemon, on a simulated machine: simulated
// disk, virtual clock, and jobs in place of threads (env.h), all in the simulator's one thread. The
// same seed gives the same calls and the same bytes.
//
// A kv call never yields. The duration of its disk calls is charged afterwards (Process::charge):
// to the offload job that made the call, else to the whole process. The process may be killed or
// lose power at any disk call: from then on every call fails, and the destructor of the Kv frees
// the store.
//
// Hooks into librocksdb are needed (hooks.h); the executable must call self_test() first.
#pragma once

#include <memory>

#include "base/status.h"
#include "kv/rocksdb/rocksdb.h"
#include "runtime/disk.h"
#include "runtime/runtime.h"

namespace drumlin::sim {

// As kv::open_rocksdb: in an offload job, with its errors. `options.path` is a directory of the
// disk; `options.env` must be null. The Kv must be destroyed before the process. REQUIRES: a
// runtime of a simulated machine.
Result<std::unique_ptr<kv::Kv>> open_rocksdb(Runtime& runtime, kv::RocksOptions options);
// The same with another view of the disk, for tests that simulate faults.
Result<std::unique_ptr<kv::Kv>> open_rocksdb(Runtime& runtime, BlockingDisk& disk,
                                             kv::RocksOptions options);

// Opens a store in a separate world, and checks that each hook is called and that no randomness
// comes from elsewhere. kUnsupported: the hooks do not fit this version of RocksDB, or are not
// linked. Takes some milliseconds.
Status self_test();

// Versions read and write differently, so a run repeats only with the same one.
std::string rocksdb_version();

}  // namespace drumlin::sim
