#include "bodies/log/summaries.h"

#include <cstdlib>
#include <utility>
#include <vector>

#include "base/concurrency/flag_lock.h"

namespace drumlin::bodies {
namespace {

using kv::Access;

// A head is written again when its estimate is off by this part of a segment.
constexpr uint64_t kPartOff = 64;
// More than the ranges that a node fills at one time.
constexpr size_t kMaxNoted = 4096;

uint64_t at_least_zero(int64_t bytes) {
  return static_cast<uint64_t>(std::max<int64_t>(bytes, 0));
}

std::optional<Place> place_put_by(const kv::Batch::Change& change) {
  std::string scratch;
  return change.value ? decode_place(change.value->flat(scratch)) : std::nullopt;
}

}  // namespace

Status Summaries::prepare(const kv::Kv& rows, Access access) {
  if (access == Access::kBlocking) return loaded_ ? Status() : load(rows);
  if (loaded_ && newest_ == segments_.newest()) return {};
  return {Code::kWouldBlock, "summaries of segments are due"};
}

Status Summaries::load(const kv::Kv& rows) {
  DRUMLIN_ASSIGN(auto heads, read_heads(*rows.snapshot(Access::kBlocking)));
  const std::vector<uint32_t> numbers = segments_.files()->numbers_after(0);
  const FlagLock lock(changing_);
  for (const uint32_t number : numbers) {
    Summary& summary = summaries_[number];
    changed_.insert(number);
    const auto head = heads.extract(number);
    if (head.empty()) {
      missing_.insert(number);
      continue;
    }
    summary.identity = head.mapped().identity;
    summary.live = summary.stored_live = static_cast<int64_t>(head.mapped().live_bytes);
    summary.has_head = summary.estimated = true;
    live_ += summary.live;
  }
  for (const auto& [number, head] : heads)
    leftovers_.insert(number);
  newest_ = segments_.newest_old();
  loaded_ = true;
  return {};
}

Status Summaries::update(kv::Kv& rows, Access access) {
  DRUMLIN_TRY(prepare(rows, access));
  const uint32_t newest = segments_.newest();
  if (newest == newest_) return {};
  std::map<uint32_t, Summary> added;
  kv::Batch heads;
  for (const uint32_t number : segments_.files()->numbers_after(newest_)) {
    Summary& summary = added[number];
    summary.identity = segments_.identify(number);
    summary.has_head = summary.estimated = summary.verified = true;
    put_head(number, {summary.identity, 0}, heads);
  }
  // Without the log, each restart before the next flush would cost a walk. But a kv that cannot
  // write its log stops.
  const bool has_room = segments_.free_bytes() >= segments_.segment_bytes();
  DRUMLIN_TRY(has_room ? rows.write_logged(heads) : rows.write(heads, Access::kBlocking));
  newest_ = newest;
  const FlagLock lock(changing_);
  for (const auto& [number, summary] : added) {
    summaries_.emplace(number, summary);
    changed_.insert(number);
    leftovers_.erase(number);  // ranges of the former file do no harm, and go with this one
  }
  return {};
}

Status Summaries::write(const kv::Batch& batch, std::span<const Row> leaving, kv::Kv& rows,
                        Access access) {
  DRUMLIN_TRY(update(rows, access));
  Changes changes;
  kv::Batch ranges;
  std::set<std::string> noted;
  for (const kv::Batch::Change& change : batch.changes()) {
    const auto place = place_put_by(change);
    if (!place) continue;
    changes[place->segment] += static_cast<int64_t>(Row::bytes_in_segment(change.key, *place));
    RangeRow range(place->segment, change.key);
    if (noted_.contains(range.key) || !noted.insert(range.key).second) continue;
    ranges.put(range.key, std::move(range.value));
  }
  uint64_t lost = 0;
  for (const Row& row : leaving) {
    changes[row.place.segment] -= static_cast<int64_t>(row.bytes());
    lost += row.bytes();
  }
  const auto slack = static_cast<int64_t>(segments_.segment_bytes() / kPartOff);
  DRUMLIN_TRY(write_with(batch, std::move(ranges), changes, slack, rows, access));
  lost_ += lost;
  if (noted_.size() > kMaxNoted) noted_.clear();
  noted_.merge(noted);
  return {};
}

// Writes both batches as one, with the heads that would be off by more than `slack`.
Status Summaries::write_with(const kv::Batch& batch, kv::Batch own, const Changes& changes,
                             int64_t slack, kv::Kv& rows, Access access) {
  std::set<uint32_t> stored;
  {
    const FlagLock lock(changing_);
    for (const auto& [number, change] : changes) {
      const auto summary = summaries_.find(number);
      if (summary == summaries_.end() || !summary->second.has_head) continue;
      const int64_t live = summary->second.live + change;
      if (std::abs(live - summary->second.stored_live) <= slack) continue;
      put_head(number, {summary->second.identity, at_least_zero(live)}, own);
      stored.insert(number);
    }
  }
  if (!own.empty()) {
    for (const kv::Batch::Change& change : batch.changes())
      own.add(change);
  }
  const kv::Batch& all = own.empty() ? batch : own;
  if (!all.empty()) DRUMLIN_TRY(rows.write(all, access));
  const FlagLock lock(changing_);
  for (const auto& [number, change] : changes) {
    const auto summary = summaries_.find(number);
    if (summary == summaries_.end()) continue;
    summary->second.live += change;
    if (stored.contains(number)) summary->second.stored_live = summary->second.live;
    live_ += change;
    changed_.insert(number);
  }
  return {};
}

// The log may keep these rows through a crash that takes the ranges which write() has added.
Status Summaries::log(const kv::Batch& batch, kv::Kv& rows) const {
  kv::Batch all = batch;
  std::string last;
  for (const kv::Batch::Change& change : batch.changes()) {
    const auto place = place_put_by(change);
    if (!place) continue;
    RangeRow range(place->segment, change.key);
    if (range.key != last) all.put(range.key, std::move(range.value));
    last = std::move(range.key);
  }
  return rows.write_logged(all);
}

std::optional<uint64_t> Summaries::live_bytes(uint32_t segment) const {
  const FlagLock lock(changing_);
  const auto summary = summaries_.find(segment);
  if (summary == summaries_.end() || !summary->second.estimated) return std::nullopt;
  return at_least_zero(summary->second.live);
}

std::set<uint32_t> Summaries::take_changed() {
  const FlagLock lock(changing_);
  return std::exchange(changed_, {});
}

// Not done at the start, which would have to open every file.
bool Summaries::verify(uint32_t segment) {
  {
    const FlagLock lock(changing_);
    const auto summary = summaries_.find(segment);
    if (summary == summaries_.end() || missing_.contains(segment)) return false;
    if (summary->second.verified) return true;
  }
  const uint64_t identity = segments_.identify(segment);
  const FlagLock lock(changing_);
  Summary& summary = summaries_.at(segment);
  summary.verified = identity == summary.identity;
  if (summary.verified) return true;
  summary.has_head = summary.estimated = false;
  missing_.insert(segment);
  return false;
}

Result<std::optional<uint64_t>> Summaries::count(uint32_t segment, Values::Rows& rows) {
  if (!verify(segment)) return std::optional<uint64_t>();
  std::unique_ptr<kv::View> view;
  int64_t estimate = 0;  // for the state of `view`, so that later changes are not lost
  DRUMLIN_TRY(rows.alone([&](kv::Kv& kv) -> Status {
    view = kv.snapshot(Access::kBlocking);
    const FlagLock lock(changing_);
    estimate = summaries_.at(segment).live;
    return {};
  }));
  uint64_t live = 0;
  std::string from;
  do {
    DRUMLIN_ASSIGN(const std::vector<Row> found, rows_in_ranges(*view, segment, from));
    for (const Row& row : found)
      live += row.bytes();
  } while (!from.empty());
  const Changes correction = {{segment, static_cast<int64_t>(live) - estimate}};
  DRUMLIN_TRY(rows.alone([&](kv::Kv& kv) {
    return write_with({}, {}, correction, /*slack=*/0, kv, Access::kBlocking);
  }));
  const FlagLock lock(changing_);
  summaries_.at(segment).estimated = true;
  return std::optional(live);
}

bool Summaries::needs_walk() const {
  const FlagLock lock(changing_);
  return !missing_.empty();
}

// The steps need no common snapshot: write() adds the ranges of the rows that come meanwhile.
Result<bool> Summaries::walk_some(Values::Rows& rows) {
  constexpr size_t kMaxRows = 1 << 16;
  constexpr size_t kMaxRanges = 1024;  // other writers wait for the batch
  if (walk_from_.empty()) {
    const FlagLock lock(changing_);
    walking_ = missing_;
  }
  const auto view = rows.snapshot();
  const auto cursor = view->cursor(walk_from_, Values::kOwnKeys);
  std::map<std::string, std::string> ranges;
  for (size_t n = 0; cursor->valid() && n < kMaxRows && ranges.size() < kMaxRanges; ++n) {
    const auto place = decode_place(cursor->value());
    if (place && walking_.contains(place->segment)) {
      RangeRow range(place->segment, cursor->key());
      ranges.try_emplace(std::move(range.key), std::move(range.value));
    }
    cursor->next();
  }
  DRUMLIN_TRY(cursor->status());
  kv::Batch batch;
  for (auto& [key, value] : ranges)
    batch.put(key, std::move(value));
  DRUMLIN_TRY(rows.alone([&](kv::Kv& kv) { return kv.write(batch, Access::kBlocking); }));
  walk_from_ = cursor->valid() ? cursor->key() : std::string_view();
  if (!walk_from_.empty()) return false;
  for (const uint32_t number : std::exchange(walking_, {})) {
    const uint64_t identity = segments_.identify(number);
    const FlagLock lock(changing_);
    summaries_.at(number).identity = identity;
    summaries_.at(number).verified = true;
    missing_.erase(number);
    walked_.insert(number);
  }
  return true;
}

Status Summaries::keep_walked(Values::Rows& rows) {
  if (walked_.empty()) return {};
  DRUMLIN_TRY(rows.alone([&](kv::Kv& kv) {
    kv::Batch heads;
    {
      const FlagLock lock(changing_);
      for (const uint32_t number : walked_) {
        Summary& summary = summaries_.at(number);
        summary.has_head = true;
        summary.stored_live = summary.live;
        put_head(number, {summary.identity, at_least_zero(summary.live)}, heads);
      }
    }
    return kv.write(heads, Access::kBlocking);
  }));
  walked_.clear();
  return {};
}

void Summaries::forget(uint32_t segment) {
  walked_.erase(segment);
  const FlagLock lock(changing_);
  const auto summary = summaries_.extract(segment);
  if (summary.empty()) return;
  live_ -= summary.mapped().live;
  leftovers_.insert(segment);
}

bool Summaries::has_leftovers() const {
  const FlagLock lock(changing_);
  return !leftovers_.empty();
}

// Without other writers, because a new file may get the number of one that went before the start.
Status Summaries::remove_some(Values::Rows& rows) {
  return rows.alone([&](kv::Kv& kv) -> Status {
    {
      const FlagLock lock(changing_);
      if (leftovers_.empty()) return {};
      if (removing_ != *leftovers_.begin()) remove_from_.clear();
      removing_ = *leftovers_.begin();
    }
    kv::Batch batch;
    std::string from = remove_from_;
    DRUMLIN_TRY(remove_summary(*kv.snapshot(Access::kBlocking), removing_, from, batch));
    DRUMLIN_TRY(kv.write(batch, Access::kBlocking));
    remove_from_ = std::move(from);
    const FlagLock lock(changing_);
    if (remove_from_.empty()) leftovers_.erase(removing_);
    return {};
  });
}

}  // namespace drumlin::bodies
