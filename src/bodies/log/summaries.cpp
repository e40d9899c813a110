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
  const auto view = rows.snapshot(Access::kBlocking);
  DRUMLIN_ASSIGN(const auto heads, read_heads(*view));
  DRUMLIN_ASSIGN(const auto ends, read_ends(*view));
  DRUMLIN_ASSIGN(const NumberMark mark, read_mark(*view));
  // Earlier releases write heads, but no mark.
  segments_.continue_after(std::max(mark.highest, heads.empty() ? 0 : heads.rbegin()->first),
                           mark.boot);
  const Segments::Set files = segments_.files();
  const FlagLock lock(changing_);
  for (const auto& [number, head] : heads) {
    Summary& summary = summaries_[number];
    summary.identity = head.identity;
    summary.live = summary.stored_live = static_cast<int64_t>(head.live_bytes);
    summary.has_head = summary.estimated = true;
    summary.absent = files->find(number) == nullptr;
    if (summary.absent) leftovers_.insert(number);
    live_ += summary.live;
  }
  for (const uint32_t number : files->numbers_after(0)) {
    changed_.insert(number);
    if (summaries_.try_emplace(number).second) missing_.insert(number);
  }
  for (const auto& [number, end] : ends) {
    const auto found = summaries_.find(number);
    if (found == summaries_.end()) {
      leftovers_.insert(number);
    } else if (Summary& summary = found->second;
               summary.has_head && summary.identity == end.identity) {
      summary.end = end.offset;
      summary.knows_end = summary.stores_end = true;
    }
  }
  newest_ = segments_.newest_old();
  loaded_ = true;
  return {};
}

Status Summaries::update(kv::Kv& rows, Access access) {
  DRUMLIN_TRY(prepare(rows, access));
  const uint32_t newest = segments_.newest();
  if (newest == newest_) return {};
  std::map<uint32_t, Summary> added;
  std::map<bool, uint32_t> growing = growing_;
  std::vector<uint32_t> ended;
  kv::Batch batch;
  const Segments::Set files = segments_.files();
  for (const uint32_t number : files->numbers_after(newest_)) {
    Summary& summary = added[number];
    summary.identity = segments_.identify(number);
    summary.has_head = summary.estimated = summary.verified = summary.knows_end = true;
    put_head(number, {summary.identity, 0}, batch);
    ended.push_back(std::exchange(growing[files->find(number)->of_log], number));
  }
  put_mark({newest, segments_.boot()}, batch);
  {
    const FlagLock lock(changing_);
    for (const uint32_t number : ended) {
      const auto summary = summaries_.find(number);
      if (summary == summaries_.end()) continue;
      put_end(number, {summary->second.identity, summary->second.end}, batch);
      summary->second.stores_end = true;
    }
  }
  // Without the log, each restart before the next flush would cost a walk. But a kv that cannot
  // write its log stops.
  const bool has_room = segments_.free_bytes() >= segments_.segment_bytes();
  DRUMLIN_TRY(has_room ? rows.write_logged(batch) : rows.write(batch, Access::kBlocking));
  newest_ = newest;
  growing_ = std::move(growing);
  const FlagLock lock(changing_);
  for (const auto& [number, summary] : added) {
    summaries_.emplace(number, summary);
    changed_.insert(number);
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
    Change& added = changes[place->segment];
    added.live += static_cast<int64_t>(Row::bytes_in_segment(change.key, *place));
    added.end = std::max(added.end, Row::end_of(*place));
    RangeRow range(place->segment, change.key);
    if (noted_.contains(range.key) || !noted.insert(range.key).second) continue;
    ranges.put(range.key, std::move(range.value));
  }
  uint64_t lost = 0;
  for (const Row& row : leaving) {
    changes[row.place.segment].live -= static_cast<int64_t>(row.bytes());
    lost += row.bytes();
  }
  const auto slack = static_cast<int64_t>(segments_.segment_bytes() / kPartOff);
  DRUMLIN_TRY(write_with(batch, std::move(ranges), changes, slack, rows, access));
  lost_ += lost;
  if (noted_.size() > kMaxNoted) noted_.clear();
  noted_.merge(noted);
  return {};
}

// Writes both batches as one, with the heads that would be off by more than `slack`, and the stored
// ends that move.
Status Summaries::write_with(const kv::Batch& batch, kv::Batch own, const Changes& changes,
                             int64_t slack, kv::Kv& rows, Access access) {
  std::set<uint32_t> stored;
  {
    const FlagLock lock(changing_);
    for (const auto& [number, change] : changes) {
      const auto summary = summaries_.find(number);
      if (summary == summaries_.end() || !summary->second.has_head) continue;
      if (summary->second.stores_end && change.end > summary->second.end)
        put_end(number, {summary->second.identity, change.end}, own);
      const int64_t live = summary->second.live + change.live;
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
    summary->second.live += change.live;
    summary->second.end = std::max(summary->second.end, change.end);
    if (stored.contains(number)) summary->second.stored_live = summary->second.live;
    live_ += change.live;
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

std::vector<Summaries::ExpectedFile> Summaries::expected_files() const {
  std::vector<ExpectedFile> out;
  const FlagLock lock(changing_);
  out.reserve(summaries_.size());
  for (const auto& [number, summary] : summaries_) {
    const auto end = summary.knows_end ? std::optional(summary.end) : std::nullopt;
    out.push_back({number, end, summary.absent});
  }
  return out;
}

Status Summaries::note_end(const ExpectedFile& before, uint64_t end, Values::Rows& rows) {
  const uint32_t segment = before.segment;
  return rows.alone([&](kv::Kv& kv) -> Status {
    kv::Batch batch;
    {
      const FlagLock lock(changing_);
      const auto found = summaries_.find(segment);
      // Without a head, its ranges may be incomplete.
      if (found == summaries_.end() || !found->second.has_head) return {};
      Summary& summary = found->second;
      // A row that was adopted during the scan has moved it.
      summary.end = before.end == summary.end ? end : std::max(summary.end, end);
      summary.knows_end = summary.stores_end = true;
      put_end(segment, {summary.identity, summary.end}, batch);
    }
    return kv.write(batch, Access::kBlocking);
  });
}

void Summaries::note_returned(uint32_t segment) {
  const FlagLock lock(changing_);
  const auto summary = summaries_.find(segment);
  if (summary == summaries_.end()) return;
  summary->second.absent = false;
  leftovers_.erase(segment);
  changed_.insert(segment);
}

void Summaries::note_unneeded(uint32_t segment) {
  const FlagLock lock(changing_);
  if (summaries_.contains(segment)) leftovers_.insert(segment);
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
  summary.has_head = summary.estimated = summary.knows_end = summary.stores_end = false;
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
  const Changes correction = {{segment, {.live = static_cast<int64_t>(live) - estimate}}};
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

// The cleaner may have removed the file just before a crash. Or it was taken away from outside:
// then the summary is needed to find its rows, and to use it again if it returns.
Result<bool> Summaries::is_leftover(uint32_t segment, Values::Rows& rows) {
  {
    const FlagLock lock(changing_);
    if (!summaries_.contains(segment)) return true;
  }
  std::string from;
  DRUMLIN_ASSIGN(const std::vector<Row> found, rows_in_ranges(*rows.snapshot(), segment, from));
  const FlagLock lock(changing_);
  const auto summary = summaries_.find(segment);
  if (!found.empty() || !summary->second.absent) {
    leftovers_.erase(segment);
    return false;
  }
  live_ -= summary->second.live;
  summaries_.erase(summary);
  return true;
}

Status Summaries::remove_some(Values::Rows& rows) {
  {
    const FlagLock lock(changing_);
    if (leftovers_.empty()) return {};
    if (removing_ != *leftovers_.begin()) remove_from_.clear();
    removing_ = *leftovers_.begin();
  }
  DRUMLIN_ASSIGN(const bool goes, is_leftover(removing_, rows));
  if (!goes) return {};
  kv::Batch batch;
  std::string from = remove_from_;
  DRUMLIN_TRY(remove_summary(*rows.snapshot(), removing_, from, batch));
  DRUMLIN_TRY(rows.alone([&](kv::Kv& kv) { return kv.write(batch, Access::kBlocking); }));
  remove_from_ = std::move(from);
  const FlagLock lock(changing_);
  if (remove_from_.empty()) leftovers_.erase(removing_);
  return {};
}

}  // namespace drumlin::bodies
