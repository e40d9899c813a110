// Gives the years of a default retention to the rows that got their settings below the feature
// level kCalendarYears, or from an earlier release. Until then they count 365 days for each.
#include "router/ask_shard.h"
#include "router/buckets/buckets.h"
#include "shard/placement.h"

namespace drumlin::router {

// For the records that the sweep has just read. The next sweep goes on where this one ends.
Status Buckets::add_years_to_rows(Instant deadline) {
  const Records records = all_;
  if (records == nullptr) return {};
  if (with_years_.size() > 2 * records->size()) with_years_.clear();
  for (const shard::BucketRecord& bucket : *records) {
    const std::string_view lock = bucket.setting(shard::kObjectLockItem);
    if (bucket.state != shard::BucketState::kActive || lock.empty() ||
        with_years_.contains({bucket.incarnation, bucket.epoch}) ||
        shard::retention_in(lock).years == 0) {
      continue;
    }
    for (uint32_t i = 0; i < bucket.partitions; ++i) {
      const uint32_t number = shard::shard_of_partition(bucket.name, i, shards_.shards());
      const auto answer = ask_shard(shards_, number, shard::GetRetention{bucket.name}, deadline);
      if (answer.is(Code::kUnsupported)) return {};  // an earlier release
      DRUMLIN_TRY(answer.status());
      DRUMLIN_ASSIGN(const auto row, decode_value<shard::GetRetentionReply>(*answer, "retention"));
      if (row.level < shard::kCalendarYears) return {};
      if (row.years == 0) DRUMLIN_TRY(reopen_row(bucket, number, deadline).status());
    }
    with_years_.emplace(bucket.incarnation, bucket.epoch);
  }
  return {};
}

}  // namespace drumlin::router
