// Staging: brings a generation of a shard's rows to the state of a snapshot, part by part. The
// generation may have rows of earlier attempts, of which the pieces of bodies are worth keeping.
//
// `prefix` is that of the generation's keys. All calls block, and return the errors of the kv.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/api/kv.h"
#include "replica/transport/wire.h"

namespace drumlin::replica {

// For SnapshotPart::Row::hash; never 0.
uint64_t hash_of_offer(std::string_view value);

// The positions of the offered rows that are absent, or have another hash than the one given, or
// are damaged.
Result<std::vector<uint32_t>> lacking_rows(kv::Kv& kv, const std::string& prefix,
                                           std::span<const SnapshotPart::Row> rows);

// All rows of a snapshot in a range of keys.
struct RowRange {
  std::string_view after;                   // empty: the range has no lower bound
  std::span<const SnapshotPart::Row> rows;  // ascending; the last one ends the range...
  bool to_the_end = false;                  // ...unless this is set
};
// Writes the rows that have values, keeps the offered ones, and removes all others in the range.
Status stage_rows(kv::Kv& kv, const std::string& prefix, const RowRange& range);

}  // namespace drumlin::replica
