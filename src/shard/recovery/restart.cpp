#include "shard/recovery/restart.h"

#include <map>

#include "shard/apply.h"
#include "shard/buckets/usage.h"
#include "shard/large/codec.h"
#include "shard/recovery/own_key.h"
#include "shard/site/roles.h"
#include "shard/time/era_rows.h"

namespace drumlin::shard {

namespace {

Status replace_catalogue(Context& c, const kv::View& stored, const Catalogue& catalogue) {
  std::vector<std::string> prefixes = user_row_prefixes(c.keys);
  prefixes.push_back(c.keys.records());
  prefixes.push_back(c.keys.bucket_count(0).substr(0, Keys::kPrefixBytes + 1));
  for (const std::string& prefix : prefixes) {
    const auto cursor = stored.cursor(prefix, Keys::after_prefix(prefix));
    for (; cursor->valid(); cursor->next())
      c.rows.remove(cursor->key());
    DRUMLIN_TRY(cursor->status());
  }
  for (const auto& [key, value] : catalogue.user_rows)
    c.rows.put(c.keys.all() + key, value);
  std::map<uint64_t, BucketCount> counts;
  for (const BucketRecord& record : catalogue.buckets) {
    c.write(c.keys.record(record.name), record);
    ++counts[record.owner].buckets;
  }
  for (const auto& [owner, count] : counts)
    c.write(c.keys.bucket_count(owner), count);
  return {};
}

// Both commands leave a row alone that is up to date.
Status restore_row(Context& c, const BucketRecord& bucket) {
  if (bucket.state == BucketState::kRemoving) return {};
  InstallRow row{bucket.name, bucket.incarnation, bucket.epoch - 1};
  DRUMLIN_TRY(apply(c, row).status());
  row.epoch = bucket.epoch;
  row.versioning = bucket.versioning();
  row.retention = retention_in(bucket.setting(kObjectLockItem));
  row.feed_until = feed_until(bucket.setting(kFeedItem));
  row.consumers = consumers_of(bucket);
  row.indexes = indexes_of(bucket);
  return apply(c, ReopenRow{std::move(row)}).status();
}

// Otherwise the next encrypted write would make another key, under the same name.
Status restore_own_key(Context& c, const BucketRecord& bucket, std::string_view key) {
  PutIf put{
      {bucket.name, bucket.incarnation, bucket.epoch, std::string(kOwnKeyName), {}, key}, {}, {}};
  put.when.absent = true;
  DRUMLIN_TRY(apply(c, put).status());
  DRUMLIN_CHECK(c.applied.bodies.empty(), "so small a value is in its row");
  return count_changes(c);
}

}  // namespace

std::string encode(const Restart& restart) {
  return encode_value(restart);
}

Result<Restart> decode_restart(std::string_view bytes) {
  return decode_value<Restart>(bytes, "restart of a shard");
}

Status restart_shard(const kv::View& view, const Keys& keys, const Restart& restart,
                     kv::Batch& batch) {
  DRUMLIN_ASSIGN(const auto meta, view.get(keys.meta()));
  State state;
  if (meta) {
    DRUMLIN_ASSIGN(state, decode_state(*meta));
  }
  DRUMLIN_CHECK_GT(restart.index, state.applied.value());
  Overlay rows(view);
  // The gap is an era of its own, so that no lost version or cursor seems to lie in this history.
  if (state.era.base != 0)
    DRUMLIN_TRY(begin_era(rows, keys, state.era, {state.applied.value() + 1, state.era.base + 1}));
  state.applied = LogIndex(restart.index);
  state.applied_term = Term(restart.term);
  rows.put(keys.members(), restart.members);

  BucketRows buckets;
  Locks locks;
  Applied effects;
  Context c(keys, state, rows, buckets, locks, effects, nullptr);
  const RaiseLevel raise{kCatalogueRecovery, std::string(kFeatures[kCatalogueRecovery])};
  DRUMLIN_TRY(apply(c, raise).status());
  if (restart.catalogue) {
    DRUMLIN_TRY(replace_catalogue(c, view, *restart.catalogue));
    DRUMLIN_TRY(follow_site_record(c));
  }
  state.site.forget_progress(restart.index);
  for (const BucketRecord& bucket : restart.buckets) {
    DRUMLIN_TRY(restore_row(c, bucket));
    if (bucket.name == kOwnKeyBucket && !restart.own_key.empty())
      DRUMLIN_TRY(restore_own_key(c, bucket, restart.own_key));
  }
  DRUMLIN_ASSIGN(const uint64_t added, rows.flush(batch));
  state.rows += added;
  batch.put(keys.meta(), encode(state));
  return {};
}

}  // namespace drumlin::shard
