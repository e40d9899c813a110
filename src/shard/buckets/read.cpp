#include <algorithm>

#include "shard/codec.h"
#include "shard/read.h"
#include "shard/read_value.h"

namespace drumlin::shard {

Result<std::string> answer(const Source& from, const GetBucket& get) {
  GetBucketReply reply;
  DRUMLIN_ASSIGN(reply.record,
                 read_value<BucketRecord>(from.view, from.keys.record(get.name), "bucket record"));
  return encode(reply);
}

Result<std::string> answer(const Source& from, const ListBuckets& list) {
  ListBucketsReply reply;
  const size_t limit = std::clamp(list.limit, uint32_t{1}, kMaxListedBuckets);
  const std::string base = from.keys.records();
  const std::string first = base + std::max(list.prefix, list.after + std::string(1, '\0'));
  const std::string end = Keys::after_prefix(base + list.prefix);
  if (first >= end) return encode(reply);
  const auto cursor = from.view.cursor(first, end);
  std::string last;
  size_t bytes = 0;
  for (size_t seen = 0; cursor->valid(); cursor->next(), ++seen) {
    if (seen == limit || bytes >= from.max_listed_bytes) {
      reply.more = true;
      reply.next = std::move(last);
      break;
    }
    DRUMLIN_ASSIGN(BucketRecord record,
                   decode_value<BucketRecord>(cursor->value(), "bucket record"));
    last = record.name;
    if (list.owner && record.owner != *list.owner) continue;
    bytes += cursor->value().size();
    reply.records.push_back(std::move(record));
  }
  DRUMLIN_TRY(cursor->status());
  return encode(reply);
}

Result<std::string> answer(const Source& from, const GetRecordsStamp& /*get*/) {
  return encode_value(RecordsStamp{from.records_stamp});
}

Result<std::string> answer(const Source& from, const GetRetention& get) {
  DRUMLIN_ASSIGN(const auto row,
                 read_value<BucketRow>(from.view, from.keys.row(get.bucket), "bucket row"));
  return encode_value(GetRetentionReply{from.state.level, row ? row->retention.years : 0});
}

Result<std::string> answer(const Source& from, const GetUsage& get) {
  GetUsageReply reply;
  reply.counted = true;
  const std::string rows = from.keys.row("");
  const std::string end = rows + get.last + '\0';
  if (get.last < get.first) return encode(reply);
  bool all_retained = true;
  const auto cursor = from.view.cursor(rows + get.first, end);
  for (; cursor->valid(); cursor->next()) {
    reply.more = reply.buckets.size() == kMaxListedBuckets;
    if (reply.more) break;
    DRUMLIN_ASSIGN(const BucketRow row, decode_value<BucketRow>(cursor->value(), "bucket row"));
    if (row.state == RowState::kTombstone) continue;
    const Usage usage = row.usage.complete() ? row.usage : Usage();
    const Usage retained = row.retained.complete() ? row.retained : Usage();
    const Usage metadata = row.metadata.complete() ? row.metadata : Usage();
    reply.counted = reply.counted && usage.complete();
    all_retained = all_retained && retained.complete() &&
                   (metadata.complete() || from.state.level < kMetadataUsage);
    reply.counts_retained = all_retained;
    if (usage.objects == 0 && retained.objects == 0 && metadata.bytes == 0) continue;
    reply.buckets.push_back({std::string(cursor->key().substr(rows.size())), row.incarnation,
                             usage.objects, usage.bytes, retained.objects, retained.bytes,
                             metadata.bytes});
  }
  DRUMLIN_TRY(cursor->status());
  return encode(reply);
}

}  // namespace drumlin::shard
