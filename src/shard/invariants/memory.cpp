// Shard::compare_with_rows().
#include "base/codec.h"
#include "shard/read_value.h"
#include "shard/shard.h"

namespace drumlin::shard {
namespace {

// The first bucket whose cached row is not the stored one.
Result<std::optional<std::string>> stale_bucket(const kv::View& view, const Keys& keys,
                                                const BucketRows& cache) {
  for (const auto& [bucket, cached] : cache.rows()) {
    DRUMLIN_ASSIGN(const auto stored, read_value<BucketRow>(view, keys.row(bucket), "bucket row"));
    if (stored != cached) return std::optional(bucket);
  }
  return std::optional<std::string>();
}

Result<bool> has_event_after(const kv::View& view, const Keys& keys, LogIndex index) {
  const std::string all = keys.all_events();
  const auto cursor = view.cursor(all, Keys::after_prefix(all));
  while (cursor->valid()) {
    Reader key(cursor->key().substr(all.size()));
    const uint64_t incarnation = key.u64_be();
    if (key.u64_be() > index.value()) return true;
    cursor->seek(keys.event(incarnation, index.value() + 1, 0));
  }
  DRUMLIN_TRY(cursor->status());
  return false;
}

}  // namespace

Result<std::string> Shard::compare_with_rows(const kv::View& view) const {
  DRUMLIN_CHECK(!can_commit_, "an entry is staged");
  Shard loaded(0, 0, known_level_);
  loaded.keys_ = keys_;
  loaded.probes_ = probes_;
  DRUMLIN_TRY(loaded.load(view));
  if (state_ != loaded.state_) return std::string("the counters differ from the meta record");
  DRUMLIN_ASSIGN(const auto bucket, stale_bucket(view, keys_, buckets_));
  if (bucket) return "the cached row of bucket " + *bucket + " is not the stored one";
  if (next_expiry_ > loaded.next_expiry_) {
    return std::string("an object expires before the next expiry");
  }
  DRUMLIN_ASSIGN(const bool later, has_event_after(view, keys_, last_event_));
  if (later) return std::string("an event is stored after the last event");
  if (last_event_ > applied()) return std::string("the last event is after the last entry");

  // What was verified above, and what has a meaning only while an entry is staged.
  for (const auto& [name, row] : buckets_.rows())
    loaded.buckets_.keep(name, row);
  loaded.next_expiry_ = next_expiry_;
  loaded.last_event_ = last_event_;
  loaded.staged_ = staged_;
  loaded.staged_event_ = staged_event_;
  loaded.staged_expiry_ = staged_expiry_;
  loaded.staged_records_ = staged_records_;
  loaded.records_stamp_ = records_stamp_;
  // This also covers members that are added later.
  if (*this == loaded) return std::string();
  if (sessions_ != loaded.sessions_) return std::string("the sessions differ from their rows");
  if (outcomes_ != loaded.outcomes_) return std::string("the outcomes differ from their rows");
  if (locks_ != loaded.locks_) return std::string("the locks differ from their rows");
  return std::string("a member differs from what a start would load");
}

}  // namespace drumlin::shard
