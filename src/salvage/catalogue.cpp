#include "salvage/catalogue.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "base/tenant.h"
#include "shard/apply.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/users/codec.h"

namespace drumlin::salvage {
namespace {

// Whether the log will still create the bucket. A standby's buckets are numbered by another log.
bool is_later(const shard::State& state, uint64_t incarnation) {
  if (state.site.role == shard::SiteRole::kStandby) return false;
  return incarnation > (state.site.has_changed_hands() ? state.site.below_next(state.version())
                                                       : state.applied.value());
}

constexpr uint32_t kPartitionsOfBucket = 16;

Status rebuild_user_indexes(ShardRows& rows) {
  const shard::Keys& keys = rows.keys;
  rows.clear(keys.user_name(""));
  rows.clear(keys.access_key(""));
  DRUMLIN_ASSIGN(const auto stored, rows.get<shard::UsersMeta>(keys.users_meta()));
  shard::UsersMeta meta = stored.value_or(shard::UsersMeta());
  const uint64_t applied = rows.state.applied.value();
  meta.count = 0;
  meta.shared_bytes.reset();
  DRUMLIN_TRY(rows.each<shard::UserRecord>(
      keys.users(), [&](const std::string&, Reader, const shard::UserRecord& user) {
        rows.put(keys.user_name(user.name), shard::UserRef{user.id});
        for (const shard::AccessKey& key : user.keys)
          rows.put(keys.access_key(key.id), shard::UserRef{user.id});
        ++meta.count;
        // With the tenant's number in the offset, new users would get ids of another tenant.
        const uint64_t version = user.id - first_user_of(tenant_of_user(user.id));
        if (version > rows.state.version()) meta.offset = std::max(meta.offset, version - applied);
        return Status();
      }));
  meta.version = std::max(rows.state.version(), applied + meta.offset);
  rows.put(keys.users_meta(), meta);
  return {};
}

// Applies ReopenRow, the command that gives a partition the settings of its bucket.
Status update_row(ShardRows& rows, const shard::BucketRecord& bucket, shard::BucketRow row) {
  row.epoch = bucket.epoch - 1;
  rows.put(rows.keys.row(bucket.name), row);
  shard::Overlay changes(rows.view());
  shard::BucketRows cache;
  shard::Locks locks;
  shard::Applied applied;
  shard::Context context(rows.keys, rows.state, changes, cache, locks, applied, nullptr);
  const shard::ReopenRow reopen{{bucket.name, bucket.incarnation, bucket.epoch, false,
                                 bucket.versioning(),
                                 shard::retention_in(bucket.setting(shard::kObjectLockItem)),
                                 shard::feed_until(bucket.setting(shard::kFeedItem)),
                                 shard::consumers_of(bucket), shard::indexes_of(bucket)}};
  DRUMLIN_TRY(shard::apply(context, reopen).status());
  kv::Batch batch;
  DRUMLIN_TRY(changes.flush(batch).status());
  rows.write(batch);
  return {};
}

}  // namespace

uint32_t Catalogue::partition_in(const std::string& bucket, uint32_t shard) const {
  return (shard + shards_ - shard::shard_of_partition(bucket, 0, shards_)) % shards_;
}

Status Catalogue::add_partitions(const OldStores::Store& store) {
  const auto age = [](const shard::BucketRow& row) {
    return std::tuple(row.incarnation, row.epoch, row.state == shard::RowState::kTombstone);
  };
  for (const auto& [number, generations] : store.generations) {
    DRUMLIN_ASSIGN(auto state, read_recovered_state(store, number));
    if (state) gaps_.emplace(number, std::move(state->gaps));
    for (const uint32_t generation : generations) {
      const std::string prefix = shard::Keys(number, generation).row("");
      const auto note = [&, shard = number](const kv::DamagedStore::Row& stored) {
        const auto row = decode_value<shard::BucketRow>(stored.value.value_or(""), "row");
        if (!row.ok()) return true;
        const std::string name = stored.key.substr(prefix.size());
        Partitions& known = partitions_[name];
        if (row->incarnation > known.row.incarnation) known.highest = 0;
        if (age(*row) > age(known.row)) known.row = *row;
        if (row->incarnation == known.row.incarnation) {
          known.highest = std::max(known.highest, partition_in(name, shard));
        }
        return true;
      };
      DRUMLIN_TRY(store.rows->scan(prefix, shard::Keys::after_prefix(prefix), note));
    }
  }
  return {};
}

bool Catalogue::may_have_lost_row(const std::string& bucket, uint32_t partition) const {
  const std::string key = shard::Keys(0, 0).row(bucket).substr(shard::Keys::kPrefixBytes);
  const auto [first, last] =
      gaps_.equal_range(shard::shard_of_partition(bucket, partition, shards_));
  return std::all_of(first, last, [&](const auto& store) {
    return std::ranges::any_of(store.second, [&](const Gap& gap) { return gap.contains(key); });
  });
}

// A restore can choose any number. A usual one (1, 4, 16, 64 or 256) is more likely only if the
// rows of all further partitions may be lost.
uint32_t Catalogue::likely_partitions(const std::string& bucket, uint32_t seen) const {
  uint32_t usual = shard::is_namespace(bucket) ? 1 : kPartitionsOfBucket;
  while (usual < seen)
    usual *= 4;
  usual = std::min(usual, shards_);
  for (uint32_t partition = seen; partition < usual; ++partition) {
    if (!may_have_lost_row(bucket, partition)) return seen;
  }
  return usual;
}

shard::BucketRecord Catalogue::record_of(const std::string& bucket,
                                         const Partitions& partitions) const {
  const shard::BucketRow& row = partitions.row;
  const uint32_t count = likely_partitions(bucket, partitions.highest + 1);
  shard::BucketRecord record{bucket, row.incarnation, count, row.epoch,
                             shard::BucketState::kActive};
  if (row.versioning != shard::Versioning::kNever) {
    const bool enabled = row.versioning == shard::Versioning::kEnabled;
    record.configuration.emplace_back(
        shard::kVersioningItem, enabled ? shard::kVersioningEnabled : shard::kVersioningSuspended);
  }
  return record;
}

Status Catalogue::add_records(ShardRows& rows, std::vector<std::string>& notes) const {
  for (const auto& [name, partitions] : partitions_) {
    const shard::BucketRow& row = partitions.row;
    if (row.state == shard::RowState::kTombstone || is_later(rows.state, row.incarnation)) continue;
    DRUMLIN_ASSIGN(auto record, rows.get<shard::BucketRecord>(rows.keys.record(name)));
    if (!record || record->incarnation < row.incarnation) {
      record = record_of(name, partitions);
      record->created = rows.state.time.date;
      notes.push_back(fmt::format(
          "bucket {}: its settings are lost, and it belongs to root now; set them again", name));
    } else if (record->incarnation == row.incarnation && record->epoch < row.epoch) {
      record->epoch = row.epoch;
      record->state = shard::BucketState::kActive;
      notes.push_back(fmt::format("bucket {}: its settings are outdated; set them again", name));
    }
    rows.put(rows.keys.record(name), *record);
  }
  return {};
}

Result<std::vector<std::string>> Catalogue::take_records(ShardRows& rows, bool exact) {
  std::vector<std::string> notes;
  if (!exact) DRUMLIN_TRY(add_records(rows, notes));
  std::map<uint64_t, shard::BucketCount> counts;
  records_.clear();
  DRUMLIN_TRY(rows.each<shard::BucketRecord>(
      rows.keys.records(), [&](const std::string&, Reader, const shard::BucketRecord& record) {
        records_.emplace(record.name, record);
        ++counts[record.owner].buckets;
        return Status();
      }));
  complete_ = exact && rows.state.applied != LogIndex();
  if (exact) return notes;
  rows.clear(rows.keys.bucket_count(0).substr(0, shard::Keys::kPrefixBytes + 1));
  for (const auto& [owner, count] : counts)
    rows.put(rows.keys.bucket_count(owner), count);
  DRUMLIN_TRY(rebuild_user_indexes(rows));
  notes.emplace_back("users, keys, groups and policies may be missing or outdated: check them");
  return notes;
}

// While shard 0 is being merged its records are not known yet, so the other partitions' rows are
// used.
Status Catalogue::add_bucket_rows(ShardRows& rows) const {
  std::map<std::string, shard::BucketRecord> buckets = records_;
  for (const auto& [name, partitions] : partitions_) {
    if (partitions.row.state != shard::RowState::kOpen) continue;
    const auto [known, fresh] = buckets.try_emplace(name, record_of(name, partitions));
    if (known->second.incarnation < partitions.row.incarnation) {
      known->second = record_of(name, partitions);
    }
  }
  for (const auto& [name, bucket] : buckets) {
    const bool visible = bucket.state != shard::BucketState::kCreating &&
                         bucket.state != shard::BucketState::kRemoving;
    if (!visible || partition_in(name, rows.keys.shard()) >= bucket.partitions) continue;
    DRUMLIN_ASSIGN(const auto row, rows.get<shard::BucketRow>(rows.keys.row(name)));
    if (!row || row->incarnation < bucket.incarnation) {
      DRUMLIN_TRY(update_row(rows, bucket, {bucket.incarnation}));
    } else if (row->incarnation == bucket.incarnation && row->epoch < bucket.epoch) {
      DRUMLIN_TRY(update_row(rows, bucket, *row));
    }
  }
  return {};
}

}  // namespace drumlin::salvage
