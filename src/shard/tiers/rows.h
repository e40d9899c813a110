// Reads the rows of tiers (types.h). Errors are those of the view, and of decoding.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "kv/api/kv.h"
#include "shard/keys.h"
#include "shard/tiers/types.h"

namespace drumlin::shard {

Result<std::optional<Relocation>> read_relocation(const kv::View& view, const Keys& keys,
                                                  uint64_t body);
// The size and checksums of a large body, wherever its bytes are. Nothing: it is gone.
Result<std::optional<LargeBody>> describe_body(const kv::View& view, const Keys& keys,
                                               uint64_t number);
// Whether the cluster has all bytes of an object. kCorrupt: also if the body is gone.
Result<bool> is_local(const kv::View& view, const Keys& keys, const BodyId& body);

Result<TierUsages> read_tier_usages(const kv::View& view, const Keys& keys);

// Adds what the row counts for to the usage, or with a `sign` of -1 subtracts it.
void count_relocation(TierUsages& usages, const Relocation& row, int64_t sign);
TierUsage& usage_of(TierUsages& usages, const std::string& tier);
std::string key_of(const Keys& keys, const RetiredObject& retired);

// The queues and the usage, without errors, as they follow from the other rows. By key.
Result<std::map<std::string, std::string>> derive_tier_rows(const kv::View& view, const Keys& keys);
// Returns the first violation of the invariants, or an empty string.
Result<std::string> check_tiers(const kv::View& view, const Keys& keys);

}  // namespace drumlin::shard
