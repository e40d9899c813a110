// RocksDB's errors as ours.
#pragma once

#include <rocksdb/status.h>

#include "base/status.h"

namespace drumlin::kv {

inline Status status_of(const rocksdb::Status& s) {
  if (s.ok()) return {};
  if (s.IsIncomplete() || s.IsBusy()) return {Code::kWouldBlock, s.ToString()};
  if (s.IsCorruption()) return {Code::kCorrupt, s.ToString()};
  if (s.IsNoSpace()) return {Code::kNoSpace, s.ToString()};
  return {Code::kIo, s.ToString()};
}

}  // namespace drumlin::kv
