#include "salvage/catalogue.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "base/tenant.h"
#include "salvage/access.h"
#include "salvage/owners.h"
#include "shard/apply.h"
#include "shard/buckets/namespaces.h"
#include "shard/objects/versions.h"
#include "shard/placement.h"
#include "shard/recovery/settings.h"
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
constexpr size_t kSampleKeys = 4;  // of a partition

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

void Catalogue::add_objects(uint32_t shard, const RecoveredState& state) {
  const shard::Keys keys(shard, 0);
  const std::string objects = keys.all_objects().substr(shard::Keys::kPrefixBytes);
  const std::string versions = keys.all_versions().substr(shard::Keys::kPrefixBytes);
  const auto add = [&](uint64_t incarnation, std::string_view key,
                       const shard::ObjectRecord& object) {
    std::set<std::string>& sample = sample_keys_[incarnation][shard];
    if (sample.size() < kSampleKeys) sample.emplace(key);
    if (object.attributes.lock != shard::ObjectLock()) locked_.insert(incarnation);
  };
  for (const auto& [key, row] : state.rows) {
    if (row.value && key.starts_with(objects)) {
      const auto object = decode_value<shard::ObjectRecord>(*row.value, "object");
      Reader rest(std::string_view(key).substr(objects.size()));
      const uint64_t incarnation = rest.u64_be();
      if (object.ok()) add(incarnation, rest.rest(), *object);
    } else if (row.value && key.starts_with(versions)) {
      const auto kept = decode_value<shard::KeptVersion>(*row.value, "version");
      if (!kept.ok()) continue;
      const NumberedKey at(Reader(std::string_view(key).substr(versions.size())));
      add(at.incarnation, at.key, kept->object);
    }
  }
}

Status Catalogue::add_log(const ShardLog& log) {
  const auto add = [this]<typename T>(const T& write) {
    if constexpr (std::is_same_v<T, shard::SetLock>) {
      if (write.lock != shard::ObjectLock()) locked_.insert(write.incarnation);
    } else if constexpr (requires { write.attributes.lock; }) {
      if (write.attributes.lock != shard::ObjectLock()) locked_.insert(write.incarnation);
    }
  };
  for (const auto& [index, entry] : log.entries) {
    const Result<std::string> bytes = entry.command.read();
    DRUMLIN_TRY(obstacle_in(bytes.status()));
    const auto command = bytes.ok() ? shard::decode_command(*bytes) : bytes.status();
    if (!command.ok()) continue;
    command->payload.visit([&](const auto& payload) {
      add(payload);
      if constexpr (requires { payload.operations; })
        std::ranges::for_each(payload.operations, add);
    });
  }
  return {};
}

Status Catalogue::add_partitions(const OldStores::Store& store) {
  const auto age = [](const shard::BucketRow& row) {
    return std::tuple(row.incarnation, row.epoch, row.state == shard::RowState::kTombstone);
  };
  for (const auto& [number, generations] : store.generations) {
    DRUMLIN_ASSIGN(auto state, read_recovered_state(store, number));
    if (state) {
      add_objects(number, *state);
      gaps_.emplace(number, std::move(state->gaps));
    }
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

bool Catalogue::finds_keys(const std::string& bucket, uint64_t incarnation,
                           uint32_t partitions) const {
  const auto samples = sample_keys_.find(incarnation);
  if (samples == sample_keys_.end()) return true;
  for (const auto& [shard, keys] : samples->second) {
    for (const std::string& key : keys) {
      if (shard::shard_of(bucket, key, partitions, shards_) != shard) return false;
    }
  }
  return true;
}

// A restore can choose any number, and with a wrong one clients look for keys in the wrong shards.
// Where keys do not decide, a usual one (1, 4, 16, 64 or 256) is more likely only if the rows of
// all further partitions may be lost.
uint32_t Catalogue::likely_partitions(const std::string& bucket,
                                      const Partitions& partitions) const {
  const uint32_t seen = partitions.highest + 1;
  uint32_t likely = shard::is_namespace(bucket) ? 1 : kPartitionsOfBucket;
  while (likely < seen)
    likely *= 4;
  likely = std::min(likely, shards_);
  for (uint32_t partition = seen; partition < likely; ++partition) {
    if (!may_have_lost_row(bucket, partition)) likely = seen;
  }
  const uint64_t incarnation = partitions.row.incarnation;
  if (finds_keys(bucket, incarnation, likely)) return likely;
  for (uint32_t count = seen; count <= shards_; ++count) {
    if (finds_keys(bucket, incarnation, count)) return count;
  }
  return likely;
}

void Catalogue::take_settings(shard::BucketRecord& record, const shard::BucketRow& row) const {
  shard::take_settings(record, row);
  if (locked_.contains(row.incarnation)) shard::keep_object_lock(record);
}

shard::BucketRecord Catalogue::record_of(const std::string& bucket,
                                         const Partitions& partitions) const {
  const shard::BucketRow& row = partitions.row;
  shard::BucketRecord record{bucket, row.incarnation, likely_partitions(bucket, partitions),
                             row.epoch, shard::BucketState::kActive};
  take_settings(record, row);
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
      take_settings(*record, row);
      notes.push_back(fmt::format(
          "bucket {}: its settings are outdated, and it has no lifecycle rules now; set them again",
          name));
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
    shard::BucketRecord& known = buckets[name];
    if (known.incarnation < partitions.row.incarnation) known = record_of(name, partitions);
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
