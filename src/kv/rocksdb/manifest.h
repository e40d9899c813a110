// The end of RocksDB's MANIFEST, torn by a power cut.
//
// A flush ends with a record that RocksDB appends to its MANIFEST and syncs. If the power goes
// between the two, a part of that record may be there, or other bytes of its length, and RocksDB
// calls the whole store corrupt. What was torn then was promised to nobody: the store is as it was
// without it. To tell this from damage to what was promised, the file `drumlin-flushed` says how
// long the MANIFEST was when last a flush had ended.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::kv {

// Notes what the store in `path` keeps for good by now. Blocks.
rocksdb::Status note_flushed(rocksdb::DB& db, rocksdb::Env& env, const std::string& path);

// Cuts a torn end off, of a store that is not open. False: there is none, or it cannot be done.
// Blocks.
bool cut_torn_manifest(rocksdb::Env& env, const std::string& path);

// Whether the MANIFEST ends before the record of the last flush. RocksDB would take that for a torn
// end, and delete the tables that the missing records name. kIo if a file that tells is there but
// cannot be opened, as for lack of permissions or descriptors. Blocks.
Result<bool> manifest_lacks_a_flush(rocksdb::Env& env, const std::string& path);

}  // namespace drumlin::kv
