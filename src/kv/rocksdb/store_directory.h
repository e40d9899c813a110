// The directory of a store, before RocksDB opens it. rocksdb.h describes its files.
#pragma once

#include <rocksdb/env.h>

#include <string>

#include "base/status.h"

namespace drumlin::kv {

// OK: the directory is ours and whole as far as its names tell, or it was new and is now marked as
// ours. Blocks. Errors as open_rocksdb().
Status prepare_directory(rocksdb::Env& env, const std::string& path);

}  // namespace drumlin::kv
