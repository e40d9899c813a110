#include "router/tier_census.h"

#include <algorithm>

#include "base/search.h"
#include "router/ask_shard.h"
#include "runtime/fan_out.h"
#include "shard/large/codec.h"

namespace drumlin::router {
namespace {

constexpr size_t kCountedAtOnce = 16;
constexpr size_t kMaxOwners = 5;
constexpr uint32_t kRowsForOwners = 64;  // of a shard; those of other tiers may fill them

Result<TierCensus> census_of_shard(ShardClient& shards, uint32_t shard, const std::string& tier,
                                   Instant deadline) {
  const auto answer = ask_shard(shards, shard, shard::ReadTierWork{}, deadline);
  if (answer.is(Code::kUnsupported)) return TierCensus();  // its leader's release has no tiers
  DRUMLIN_TRY(answer.status());
  DRUMLIN_ASSIGN(const auto work, decode_value<shard::TierWork>(*answer, "usage of tiers"));
  const shard::TierUsage* const usage = find_named(work.usage.each, tier);
  TierCensus out{usage == nullptr ? 0 : std::max(usage->bodies, usage->waiting), {}};
  if (out.bodies == 0) return out;
  DRUMLIN_ASSIGN(
      const std::string bytes,
      ask_shard(shards, shard, shard::ReadRelocations{0, UINT64_MAX, kRowsForOwners}, deadline));
  DRUMLIN_ASSIGN(const auto rows, decode_value<shard::Relocations>(bytes, "relocations"));
  for (const shard::Relocation& row : rows.each) {
    if (row.wanted.tier == tier || (row.stored && row.stored->tier == tier))
      out.owners.push_back(row.owner);
  }
  return out;
}

}  // namespace

Result<TierCensus> take_census(Runtime& runtime, ShardClient& shards, const std::string& tier,
                               Instant deadline) {
  const auto answers =
      results_of(runtime, "tier census", shards.shards(), kCountedAtOnce, [&](size_t shard) {
        return census_of_shard(shards, static_cast<uint32_t>(shard), tier, deadline);
      });
  TierCensus out;
  for (const Result<TierCensus>& answer : answers) {
    if (!answer.ok()) return Status(Code::kUnavailable, "not all shards say what the tier stores");
    out.bodies += answer->bodies;
    for (const std::string& owner : answer->owners) {
      if (out.owners.size() < kMaxOwners && !contains(out.owners, owner))
        out.owners.push_back(owner);
    }
  }
  return out;
}

}  // namespace drumlin::router
