#include "shard/context.h"

#include <tuple>

#include "base/check.h"
#include "base/search.h"
#include "shard/invariants/entry.h"

namespace drumlin::shard {

// BodyId::ordinal is stored in 24 bits. No entry has room for 2^24 operations.
constexpr uint32_t kMaxBodiesOfEntry = 1U << 24;

Result<std::optional<BucketRow>> Context::bucket_row(const std::string& bucket) const {
  if (const BucketRow* row = buckets_.find_pending(bucket)) return std::optional<BucketRow>(*row);
  if (const BucketRow* row = buckets_.find(bucket)) return std::optional<BucketRow>(*row);
  auto found = read<BucketRow>(keys.row(bucket), "bucket row");
  if (found.ok() && found->has_value()) buckets_.keep(bucket, **found);
  return found;
}

void Context::write_bucket_row(const std::string& bucket, const BucketRow& row) {
  const BucketRow* before = buckets_.find_pending(bucket);
  if (before == nullptr) before = buckets_.find(bucket);
  if (before != nullptr) check_bucket_row(*before, row);
  const auto shape = [](const BucketRow& of) {
    return std::tuple(of.incarnation, of.epoch, of.state, of.rank_offset, of.retention.years);
  };
  if (keeps_feed(state.site.role) && (before == nullptr || shape(*before) != shape(row)) &&
      !contains(applied.reshaped, bucket)) {
    applied.reshaped.push_back(bucket);
  }
  replace_bucket_row(bucket, row);
}

void Context::replace_bucket_row(const std::string& bucket, const BucketRow& row) {
  const std::string key = keys.row(bucket);
  if (const BucketRow* const stored = buckets_.find(bucket)) {
    rows.replace(key, encode_value(*stored), encode_value(row));
  } else {
    write(key, row);
  }
  buckets_.change(bucket, row);
}

Result<Detail> Context::refuse_write(const std::string& bucket, uint64_t incarnation,
                                     uint64_t epoch) const {
  DRUMLIN_ASSIGN(const auto row, bucket_row(bucket));
  if (!row || row->incarnation != incarnation || row->state == RowState::kTombstone) {
    return Detail::kStaleBucket;
  }
  if (row->state == RowState::kClosed) return Detail::kRowClosed;
  // A row refuses epochs before its own; a sender may know an epoch before the row does.
  return row->epoch <= epoch ? Detail::kNone : Detail::kStaleBucket;
}

BodyId Context::new_inline_body() {
  DRUMLIN_CHECK_LT(inline_bodies_, kMaxBodiesOfEntry);
  return {keys.shard(), index(), BodyKind::kInline, inline_bodies_++};
}

BodyId Context::new_list_of_parts() {
  DRUMLIN_CHECK_LT(lists_of_parts_, kMaxBodiesOfEntry);
  return {keys.shard(), index(), BodyKind::kParts, lists_of_parts_++};
}

}  // namespace drumlin::shard
