#include "shard/recovery/catalogue.h"

#include <algorithm>
#include <map>

#include "base/hash/digest.h"
#include "shard/buckets/namespaces.h"
#include "shard/coding/rows.h"
#include "shard/large/codec.h"
#include "shard/placement.h"
#include "shard/read_value.h"
#include "shard/recovery/own_key.h"
#include "shard/recovery/settings.h"
#include "shard/state.h"
#include "shard/users/codec.h"

namespace drumlin::shard {
namespace {

Result<State> stored_state(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(const auto meta, view.get(keys.meta()));
  return meta ? decode_state(*meta) : State{};
}

// The rows of the newest incarnation of one bucket.
struct RowsOfBucket {
  BucketRow newest;  // one with the highest epoch
  bool closed = false;
  bool removed = false;
  bool has_objects = false;
  uint32_t count = 0;
  uint32_t partitions = 0;  // at least

  void add(const BucketRow& row, uint32_t partition) {
    if (row.incarnation < newest.incarnation) return;
    if (row.incarnation > newest.incarnation) *this = {};
    if (row.epoch > newest.epoch || count == 0) {
      newest = row;
      closed = false;
    }
    closed = closed || (row.epoch == newest.epoch && row.state == RowState::kClosed);
    removed = removed || row.state == RowState::kTombstone;
    has_objects = has_objects || row.usage.objects > 0;
    ++count;
    partitions = std::max(partitions, partition + 1);
  }
};

// The last partitions may have been in shards without a copy. Then a usual number is most likely.
uint32_t likely_partitions(const std::string& bucket, uint32_t min,
                           const std::vector<std::optional<Contents>>& shards) {
  const auto count = static_cast<uint32_t>(shards.size());
  uint32_t max = min;
  while (max < count && !shards[shard_of_partition(bucket, max, count)])
    ++max;
  // Only namespaces are created with fewer than 16.
  for (const uint32_t usual : {16U, 64U, 256U, count, is_namespace(bucket) && min > 1 ? 4 : min}) {
    if (min <= usual && usual <= max) return usual;
  }
  return min;
}

void reopen_after(BucketRecord& record, const RowsOfBucket& rows) {
  record.epoch = rows.newest.epoch + 1;
  record.state = BucketState::kReopening;
}

BucketRecord record_from(const std::string& name, const RowsOfBucket& rows, WallTime date,
                         const std::vector<std::optional<Contents>>& shards) {
  BucketRecord out;
  out.name = name;
  out.incarnation = rows.newest.incarnation;
  out.partitions = likely_partitions(name, rows.partitions, shards);
  out.epoch = rows.newest.epoch;
  out.state = BucketState::kCreating;  // until is_created() says otherwise
  out.created = date;
  take_settings(out, rows.newest);
  if (rows.closed || rows.newest.epoch > 1) reopen_after(out, rows);
  return out;
}

// A creation may not have reached all partitions, but a bucket that was in use must not answer 404.
// Shards without a copy prove nothing, and get their rows with their restart.
bool is_created(const BucketRecord& record, const RowsOfBucket& rows,
                const std::vector<std::optional<Contents>>& shards) {
  const auto count = static_cast<uint32_t>(shards.size());
  uint32_t with_copy = 0;
  for (uint32_t partition = 0; partition < record.partitions; ++partition) {
    if (shards[shard_of_partition(record.name, partition, count)]) ++with_copy;
  }
  return rows.has_objects || rows.count >= with_copy;
}

void update_record(BucketRecord& record, const RowsOfBucket& rows, Differences& found) {
  if (record.state == BucketState::kRemoving) return;
  if (rows.removed) {
    record.epoch = rows.newest.epoch;
    record.state = BucketState::kRemoving;
    found.deleted.push_back(record.name);
  } else if (rows.newest.epoch > record.epoch) {
    take_settings(record, rows.newest);
    reopen_after(record, rows);
    found.reconfigured.push_back(record.name);
  } else if (rows.closed && rows.newest.epoch == record.epoch &&
             record.state != BucketState::kDeleting) {
    reopen_after(record, rows);
  }
}

}  // namespace

std::vector<std::string> user_row_prefixes(const Keys& keys) {
  return {keys.users(),         keys.user_name(""),
          keys.access_key(""),  keys.users_meta(),
          keys.policies(),      keys.groups(),
          keys.tenants(),       keys.entities(),
          keys.table_bytes(""), keys.site(Keys::SiteRow::kRecord)};
}

Result<std::vector<UserRecord>> Catalogue::users() const {
  const std::string prefix = Keys(kCatalogueShard, 1).users().substr(Keys::kPrefixBytes);
  std::vector<UserRecord> out;
  for (const auto& [key, value] : user_rows) {
    if (!key.starts_with(prefix)) continue;
    DRUMLIN_ASSIGN(UserRecord user, decode_value<UserRecord>(value, "user record"));
    out.push_back(std::move(user));
  }
  return out;
}

Result<Catalogue> read_catalogue(const kv::View& view, const Keys& keys) {
  Catalogue out;
  DRUMLIN_TRY(each_row<BucketRecord>(view, keys.records(),
                                     [&](const Reader& /*name*/, const BucketRecord& record) {
                                       out.buckets.push_back(record);
                                       return Status();
                                     }));
  for (const std::string& prefix : user_row_prefixes(keys)) {
    const auto cursor = view.cursor(prefix, Keys::after_prefix(prefix));
    for (; cursor->valid(); cursor->next())
      out.user_rows.emplace_back(cursor->key().substr(Keys::kPrefixBytes), cursor->value());
    DRUMLIN_TRY(cursor->status());
  }
  out.digest = xxh3(encode(out));
  DRUMLIN_ASSIGN(const State state, stored_state(view, keys));
  out.term = state.applied_term.value();
  out.index = state.applied.value();
  out.date = state.time.date;
  return out;
}

std::string encode(const Catalogue& catalogue) {
  return encode_value(catalogue);
}

Result<Catalogue> decode_catalogue(std::string_view bytes) {
  return decode_value<Catalogue>(bytes, "catalogue");
}

Result<Contents> read_contents(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(const State state, stored_state(view, keys));
  DRUMLIN_ASSIGN(Stripes stripes, read_stripes(view, keys));
  Contents out{state.time.date, {}, std::move(stripes.sets)};
  DRUMLIN_TRY(each_row<BucketRow>(view, keys.row(""), [&](Reader name, const BucketRow& row) {
    out.rows.emplace_back(name.rest(), row);
    return Status();
  }));
  return out;
}

std::string encode(const Contents& contents) {
  return encode_value(contents);
}

Result<Contents> decode_contents(std::string_view bytes) {
  return decode_value<Contents>(bytes, "contents of a shard");
}

uint32_t partition_in(std::string_view bucket, uint32_t shard, uint32_t shards) {
  return (shard + shards - shard_of_partition(bucket, 0, shards)) % shards;
}

void add_bucket_of_own_key(Catalogue& catalogue, uint64_t index) {
  if (std::ranges::count(catalogue.buckets, kOwnKeyBucket, &BucketRecord::name) != 0) return;
  catalogue.buckets.push_back({.name = std::string(kOwnKeyBucket),
                               .incarnation = index,
                               .epoch = 1,
                               .state = BucketState::kActive,
                               .created = catalogue.date});
}

Differences reconcile(Catalogue& catalogue, const std::vector<std::optional<Contents>>& shards) {
  const auto count = static_cast<uint32_t>(shards.size());
  std::map<std::string, RowsOfBucket> seen;
  for (uint32_t number = 0; number < count; ++number) {
    if (!shards[number]) continue;
    for (const auto& [name, row] : shards[number]->rows)
      seen[name].add(row, partition_in(name, number, count));
  }
  std::map<std::string, BucketRecord> records;
  for (const BucketRecord& record : catalogue.buckets)
    records.emplace(record.name, record);
  Differences found;
  for (const auto& [name, rows] : seen) {
    const auto known = records.find(name);
    const uint64_t incarnation = known == records.end() ? 0 : known->second.incarnation;
    if (rows.newest.incarnation < incarnation) continue;
    if (rows.newest.incarnation == incarnation) {
      update_record(known->second, rows, found);
    } else if (!rows.removed) {
      records[name] = record_from(name, rows, catalogue.date, shards);
      found.created.push_back(name);
    } else if (records.erase(name) != 0) {
      found.deleted.push_back(name);
    }
    if (rows.removed) continue;
    BucketRecord& record = records.at(name);
    if (record.state == BucketState::kCreating && is_created(record, rows, shards))
      record.state = BucketState::kActive;
  }
  catalogue.buckets.clear();
  for (auto& [name, record] : records)
    catalogue.buckets.push_back(std::move(record));
  return found;
}

}  // namespace drumlin::shard
