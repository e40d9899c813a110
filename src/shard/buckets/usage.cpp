#include "shard/buckets/usage.h"

#include "shard/apply.h"
#include "shard/codec.h"
#include "shard/large/codec.h"
#include "shard/objects/versions.h"
#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

// Sums are modulo 2^64, so the order of additions does not matter. They may be negative while a row
// is partial.
void add(Usage& usage, const Boxed<ObjectRecord>& object, uint64_t sign) {
  if (!object) return;
  usage.objects += sign;
  usage.bytes += sign * object->size;
}

template <typename Row>
auto& counters_of(Row& row, bool retained) {
  return retained ? row.retained : row.usage;
}

// Adds a row of an upload, of a kept version, or of an object.
Status add_row(const kv::View& view, const Keys& keys, const kv::Cursor& row, Usage& sum) {
  if (row.key().starts_with(keys.all_uploads())) {
    ++sum.objects;
    const uint64_t upload = Reader(row.key().substr(row.key().size() - sizeof(uint64_t))).u64_be();
    return each_row<Part>(view, keys.parts(upload), [&](const Reader&, const Part& part) {
      sum.bytes += part.size;
      return Status();
    });
  }
  if (row.key().starts_with(keys.all_versions())) {
    DRUMLIN_ASSIGN(const auto kept, decode_value<KeptVersion>(row.value(), "version of an object"));
    if (!kept.marker) add(sum, kept.object, 1);
    return {};
  }
  DRUMLIN_ASSIGN(const auto object, decode_value<ObjectRecord>(row.value(), "object record"));
  add(sum, object, 1);
  return {};
}

Reply reply_with(Code code, uint64_t version) {
  Reply reply;
  reply.code = code;
  reply.version = version;
  return reply;
}

}  // namespace

Status count_changes(Context& c) {
  if (c.state.level == 0) return {};
  for (const Change& change : c.applied.changes) {
    if (change.key.empty()) continue;
    DRUMLIN_ASSIGN(auto row, c.bucket_row(change.bucket));
    if (!row || row->usage.since == 0) continue;
    const Usage before = row->usage;
    add(row->usage, change.before, uint64_t{0} - 1);
    add(row->usage, change.after, 1);
    if (row->usage != before) c.write_bucket_row(change.bucket, *row);
  }
  return {};
}

Status count_retained(Context& c, const std::string& bucket, uint64_t incarnation, int64_t objects,
                      int64_t bytes) {
  DRUMLIN_ASSIGN(auto row, c.bucket_row(bucket));
  if (!row || row->incarnation != incarnation || row->retained.since == 0) return {};
  row->retained.objects += static_cast<uint64_t>(objects);
  row->retained.bytes += static_cast<uint64_t>(bytes);
  c.write_bucket_row(bucket, *row);
  return {};
}

Result<Reply> apply(Context& c, const BeginCount& begin) {
  DRUMLIN_ASSIGN(auto row, c.bucket_row(begin.bucket));
  if (!row || counters_of(*row, begin.retained).complete())
    return reply_with(Code::kAborted, c.index());
  counters_of(*row, begin.retained) = {0, 0, c.index(), true};
  c.write_bucket_row(begin.bucket, *row);
  return reply_with(Code::kOk, c.index());
}

// `since` differs if the bucket was recreated, or another leader has restarted the count.
Result<Reply> apply(Context& c, const EndCount& end) {
  DRUMLIN_ASSIGN(auto row, c.bucket_row(end.bucket));
  if (!row) return reply_with(Code::kAborted, c.index());
  Usage& usage = counters_of(*row, end.retained);
  if (!usage.partial || usage.since != end.since) return reply_with(Code::kAborted, c.index());
  usage.objects += end.objects;
  usage.bytes += end.bytes;
  usage.partial = false;
  c.write_bucket_row(end.bucket, *row);
  return reply_with(Code::kOk, c.index());
}

Result<std::optional<std::string>> next_uncounted(const kv::View& view, const Keys& keys,
                                                  const std::string& after, bool retained) {
  const std::string names = keys.row("");
  const auto cursor = view.cursor(names + after + '\0', Keys::after_prefix(names));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(const BucketRow row, decode_value<BucketRow>(cursor->value(), "bucket row"));
    if (counters_of(row, retained).complete() || row.state == RowState::kTombstone) continue;
    return std::optional<std::string>(cursor->key().substr(names.size()));
  }
  DRUMLIN_TRY(cursor->status());
  return std::optional<std::string>();
}

Result<uint64_t> count_uncounted(const kv::View& view, const Keys& keys, bool retained) {
  uint64_t out = 0;
  std::string last;
  for (;; ++out) {
    DRUMLIN_ASSIGN(const auto next, next_uncounted(view, keys, last, retained));
    if (!next) return out;
    last = *next;
  }
}

Status count_objects(const kv::View& view, const Keys& keys, const std::string& bucket, size_t max,
                     Count& count) {
  DRUMLIN_ASSIGN(const auto row, read_value<BucketRow>(view, keys.row(bucket), "bucket row"));
  count.finished = !row;
  if (!row) return {};
  // In the order of their rows.
  const auto ranges =
      count.retained ? std::vector{keys.uploads(row->incarnation), keys.versions(row->incarnation)}
                     : std::vector{keys.objects(row->incarnation)};
  for (const std::string& range : ranges) {
    const std::string from = std::max(range, count.last + '\0');
    const std::string end = Keys::after_prefix(range);
    if (from >= end) continue;
    const auto cursor = view.cursor(from, end);
    for (; cursor->valid(); cursor->next(), --max) {
      if (max == 0) return {};
      DRUMLIN_TRY(add_row(view, keys, *cursor, count.sum));
      count.last = cursor->key();
    }
    DRUMLIN_TRY(cursor->status());
  }
  count.finished = true;
  return {};
}

Result<std::string> check_usage(const kv::View& view, const Keys& keys) {
  std::string wrong;
  const auto compare = [&](Reader key, const BucketRow& row) -> Status {
    const std::string name(key.rest());
    for (const bool retained : {false, true}) {
      const Usage& usage = counters_of(row, retained);
      if (!usage.complete()) continue;
      Count count;
      count.retained = retained;
      DRUMLIN_TRY(count_objects(view, keys, name, SIZE_MAX, count));
      const Usage& sum = count.sum;
      if (sum.objects == usage.objects && sum.bytes == usage.bytes) continue;
      wrong = "bucket " + name + (retained ? " retains " : " has ") + std::to_string(sum.objects) +
              " objects of " + std::to_string(sum.bytes) + " bytes, and its row says " +
              std::to_string(usage.objects) + " of " + std::to_string(usage.bytes);
    }
    return {};
  };
  DRUMLIN_TRY(each_row<BucketRow>(view, keys.row(""), compare));
  return wrong;
}

}  // namespace drumlin::shard
