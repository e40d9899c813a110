// Verifies that each row of a shard has an owner: a bucket, object, transaction or user whose end
// also removes the row. check_rows.h does that for large bodies, parts and expiries, which
// `drumlin admin verify` can demand at any time. The rows here may outlive their owner until the
// leader has removed them (upkeep.h), so this check is for a shard at rest, in simulations and
// tests.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/keys.h"

namespace drumlin::shard {

// The incarnations of all buckets that the catalogue has a record of. kCorrupt, kIo.
Result<std::set<uint64_t>> recorded_buckets(const kv::View& view, const Keys& catalogue);

// Returns the first row without an owner, or an owner without its row; empty if there is none.
// `recorded`: recorded_buckets(), if they are known. Reads no bodies. kCorrupt, kIo.
Result<std::string> check_row_owners(const kv::View& view, const Keys& keys,
                                     const std::optional<std::set<uint64_t>>& recorded = {});

// The key of an inline body's first row, for tests that have no store of bodies.
std::string first_row_of(const BodyId& body, uint32_t generation);

}  // namespace drumlin::shard
