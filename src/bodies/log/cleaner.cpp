#include "bodies/log/cleaner.h"

#include <algorithm>
#include <utility>

#include "base/concurrency/flag_lock.h"
#include "base/search.h"

namespace drumlin::bodies {
namespace {

// A round costs a flush of the kv, and may move values that were about to be removed. So it waits
// until writes and removals reach this fraction of the live bytes, or the segment limit below.
constexpr uint64_t kPartOfLive = 4;
constexpr uint64_t kMaxSegmentsBetween = 4;
constexpr uint64_t kSooner = 64;  // while the disk is short of space
// Moved values take twice their space until their old segments are removed, and the disk may fill
// up meanwhile. So each round moves only this fraction of the free space, within bounds.
constexpr uint64_t kPartOfFree = 20;
constexpr uint64_t kMinMoved = 64 << 20;
// Half of the space that is left for this (replica/disk/space.h).
constexpr uint64_t kMaxMoved = 512 << 20;
// And at most this fraction, unless a single segment needs more.
constexpr uint64_t kMaxOfRoom = 4;
constexpr uint32_t kTightWastePercent = 10;
// A growing segment is not ended before it has this fraction of its size.
constexpr uint64_t kMinSealedPart = 16;
// Limits of one step, so that other users of the disk can proceed, and the node can stop.
constexpr size_t kMaxCountedAtOnce = 32;
constexpr uint64_t kMaxMovedAtOnce = 8 << 20;

}  // namespace

Cleaner::Cleaner(Segments& segments, Summaries& summaries, Policy policy, ProbeSink* probes)
    : segments_(segments),
      summaries_(summaries),
      mover_(segments, summaries, probes),
      policy_(policy),
      probes_(probes),
      busy_(segments.newest_old() != 0),
      counted_all_(segments.newest_old() == 0),
      look_due_(segments.newest_old() != 0) {}

bool Cleaner::untidy(bool tight) const {
  tight_ = tight;
  if (tight) was_tight_ = true;
  if (!tight) looked_tight_ = false;
  if (tight && !looked_tight_) return true;
  if (busy_ || asked_ || (was_tight_ && (!counted_all_ || skipped_young_)) ||
      (skipped_old_ && !protecting_) || summaries_.has_leftovers())
    return true;
  // Files of the log bring waste although no row was removed.
  if (tight && segments_.links() != links_at_look_) return true;
  const uint64_t segment = segments_.segment_bytes();
  const uint64_t enough = std::min(std::max(summaries_.all_live_bytes(), segment) / kPartOfLive,
                                   kMaxSegmentsBetween * segment);
  return summaries_.lost_bytes() > lost_at_look_ + (tight ? enough / kSooner : enough) ||
         segments_.written() >= written_at_look_ + std::max(enough, segment);
}

Status Cleaner::tidy(Values::Rows& rows) {
  Status done = step(rows);
  if (!done.ok()) {
    // The next round chooses again: a disk that has no room for moves may have empty segments then.
    to_move_.clear();
    move_from_.clear();
    emptied_.clear();
    look_due_ = true;
    const FlagLock lock(telling_);
    failed_ = done.message();
    told_percent_.reset();
  }
  end_step();
  return done;
}

Status Cleaner::step(Values::Rows& rows) {
  if (!emptied_.empty() && (remove_first_ || to_move_.empty())) return remove(rows);
  if (!to_move_.empty()) return move_some(rows);
  if (summaries_.has_leftovers()) return summaries_.remove_some(rows);
  DRUMLIN_TRY(rows.alone([&](kv::Kv& kv) { return summaries_.update(kv, kv::Access::kBlocking); }));
  if (asked_.exchange(false)) {
    reporting_ = true;
    count_all();
  }
  if (was_tight_ && !counted_all_) {
    look_due_ = true;
    count_all();
  }
  if (walk_due()) {
    probe(probes_, "segment.walked");
    DRUMLIN_ASSIGN(const bool ended, summaries_.walk_some(rows));
    // A release without summaries may also have removed rows of the other segments.
    if (ended) count_all();
    look_due_ = look_due_ || !reporting_;
    return {};
  }
  if (reporting_ || !to_count_.empty()) return count_some(rows);
  DRUMLIN_TRY(look(rows));
  return choose(rows);
}

void Cleaner::end_step() {
  const bool has_work = look_due_ || reporting_ || !to_count_.empty() || !wasteful_.empty() ||
                        walk_due() || summaries_.has_leftovers();
  const FlagLock lock(telling_);
  going_ = {to_move_.begin(), to_move_.end()};
  going_.insert(emptied_.begin(), emptied_.end());
  busy_ = has_work || told_percent_;
  if (!busy_) to_look_at_.merge(std::exchange(damaged_, {}));
}

// Protected segments need no summaries yet, unless somebody asks for their live bytes.
bool Cleaner::walk_due() const {
  return (reporting_ || !protecting_) && summaries_.needs_walk();
}

void Cleaner::count_all() {
  to_count_ = segments_.files()->numbers_after(0);
  counted_all_ = true;
}

Status Cleaner::count_some(Values::Rows& rows) {
  for (size_t n = 0; n < kMaxCountedAtOnce && !to_count_.empty(); ++n) {
    DRUMLIN_TRY(summaries_.count(to_count_.back(), rows).status());
    to_count_.pop_back();
  }
  if (!to_count_.empty() || walk_due()) return {};
  to_look_at_.merge(segments_.measure_links());
  reporting_ = false;
  const FlagLock lock(telling_);
  ++counts_;
  return {};
}

// Brings wasteful_ up to date.
Status Cleaner::look(Values::Rows& rows) {
  const bool protecting = protecting_;
  if (!protecting) DRUMLIN_TRY(summaries_.keep_walked(rows));
  // The first look leaves this out, so that a start reads no rows of values.
  if (written_at_look_ != 0) {
    const std::vector<uint32_t> next = segments_.files()->numbers_after(counted_in_turn_, 1);
    counted_in_turn_ = next.empty() ? 0 : next.front();
    DRUMLIN_TRY(summaries_.count(counted_in_turn_, rows).status());
  }
  look_due_ = false;
  links_at_look_ = segments_.links();
  lost_at_look_ = summaries_.lost_bytes();
  to_look_at_.merge(segments_.measure_links());
  if (tight_ && !looked_tight_.exchange(true)) {
    for (const uint32_t number : segments_.files()->numbers_after(0))
      to_look_at_.insert(number);
  }
  std::vector<uint32_t> growing;
  // While there are no writes, so that the kv has the rows of all values in the other segments.
  DRUMLIN_TRY(rows.alone([&](kv::Kv& /*rows*/) -> Status {
    begin_request();
    growing = segments_.growing();
    to_look_at_.merge(summaries_.take_changed());
    if (std::ranges::any_of(growing, [this](uint32_t each) { return is_worth_sealing(each); })) {
      segments_.seal();
      growing.clear();
    }
    return {};
  }));
  written_at_look_ = segments_.written();
  skipped_young_ = false;
  skipped_old_ = protecting && segments_.newest_old() != 0;
  std::erase_if(to_look_at_, [&](uint32_t number) {
    if (protecting && number <= segments_.newest_old()) return false;
    if (contains(growing, number)) return false;
    const auto live = summaries_.live_bytes(number);
    if (live > 0U && is_young(number)) {
      skipped_young_ = true;
      return false;
    }
    if (live && !damaged_.contains(number) && is_wasteful(number, *live)) wasteful_.insert(number);
    return true;
  });
  end_request();
  return {};
}

// A request of compact() is for all segments of this moment. Called while there are no writes.
void Cleaner::begin_request() {
  {
    const FlagLock lock(telling_);
    if (!told_percent_ || told_up_to_) return;
    told_up_to_ = segments_.newest();
  }
  segments_.seal();
  for (const uint32_t number : segments_.files()->numbers_after(0))
    to_look_at_.insert(number);
}

void Cleaner::end_request() {
  if (walk_due()) return;
  const FlagLock lock(telling_);
  if (!told_percent_ || !told_up_to_ || asked_) return;
  if (!wasteful_.empty() && *wasteful_.begin() <= *told_up_to_) return;
  passed_over_ = damaged_.size();
  told_percent_.reset();
}

bool Cleaner::is_young(uint32_t segment) const {
  const FlagLock lock(telling_);
  return !was_tight_ && !told_percent_ && segments_.newest() - segment < policy_.young_segments;
}

bool Cleaner::is_wasteful(uint32_t segment, uint64_t live_bytes) const {
  const std::shared_ptr<SegmentFile> file = segments_.files()->find(segment);
  if (file == nullptr) return false;
  // After a crash there may be a file without any value.
  if (live_bytes == 0) return true;
  const uint64_t bytes = file->bytes;
  const uint64_t waste = bytes - std::min(bytes, live_bytes + kFileHeaderBytes);
  const FlagLock lock(telling_);
  const bool told = told_percent_ && segment <= told_up_to_.value_or(0);
  const uint32_t percent = std::min(
      {told ? *told_percent_ : 100, tight_ ? kTightWastePercent : 100, policy_.waste_percent});
  return waste > 0 && waste * 100 >= bytes * percent;
}

// A disk that refuses writes would never end the segment.
bool Cleaner::is_worth_sealing(uint32_t segment) const {
  const std::shared_ptr<SegmentFile> file = segments_.files()->find(segment);
  if (!tight_ || file == nullptr) return false;
  const uint64_t bytes = file->bytes;
  return bytes >= segments_.segment_bytes() / kMinSealedPart &&
         summaries_.live_bytes(segment).value_or(bytes) < bytes / 2;
}

// Chooses the segments with the fewest live bytes.
Status Cleaner::choose(Values::Rows& rows) {
  if (wasteful_.empty()) return {};
  std::vector<std::pair<uint64_t, uint32_t>> candidates;  // live bytes, and number of the segment
  candidates.reserve(wasteful_.size());
  for (const uint32_t number : wasteful_)
    candidates.emplace_back(summaries_.live_bytes(number).value_or(0), number);
  std::sort(candidates.begin(), candidates.end());
  candidates.resize(std::min(candidates.size(), kMaxCountedAtOnce));
  const uint64_t free = segments_.free_bytes();
  const uint64_t room =
      policy_.spare_bytes == 0 ? UINT64_MAX : free - std::min(free, policy_.spare_bytes);
  const uint64_t max =
      std::min(std::clamp(free / kPartOfFree, kMinMoved, kMaxMoved), room / kMaxOfRoom);
  uint64_t to_move = 0;
  uint64_t min_missing = UINT64_MAX;
  for (const auto& [estimate, number] : candidates) {
    if (to_move > 0 && to_move + estimate > max) break;
    DRUMLIN_ASSIGN(const std::optional<uint64_t> live, summaries_.count(number, rows));
    if (!live || !is_wasteful(number, *live)) {
      wasteful_.erase(number);
    } else if (*live == 0) {
      emptied_.push_back(number);
    } else if (to_move + *live > room) {
      min_missing = std::min(min_missing, to_move + *live + policy_.spare_bytes - free);
    } else {
      to_move_.push_back(number);
      to_move += *live;
    }
  }
  remove_first_ = !emptied_.empty();
  if (remove_first_ || to_move > 0 || min_missing == UINT64_MAX) return {};
  return {Code::kNoSpace, "no segment can be emptied: delete more objects, or free " +
                              std::to_string(min_missing) + " bytes"};
}

Status Cleaner::move_some(Values::Rows& rows) {
  const uint64_t enough = mover_.moved_bytes() + kMaxMovedAtOnce;
  while (!to_move_.empty() && mover_.moved_bytes() < enough) {
    const uint32_t number = to_move_.front();
    DRUMLIN_ASSIGN(const Mover::Outcome outcome, mover_.move_some(number, move_from_, rows));
    if (outcome == Mover::Outcome::kMore) continue;
    to_move_.pop_front();
    move_from_.clear();
    if (outcome == Mover::Outcome::kEmpty) {
      emptied_.push_back(number);
    } else {
      wasteful_.erase(number);
      damaged_.insert(number);
    }
  }
  return {};
}

Status Cleaner::remove(Values::Rows& rows) {
  // After a crash the rows that are durable in the kv must find their values.
  DRUMLIN_TRY(rows.flush());
  probe(probes_, "segment.emptied");
  remove_first_ = false;
  const std::vector<uint32_t> numbers = std::exchange(emptied_, {});
  Status removed = segments_.remove(numbers);
  const Segments::Set left = segments_.files();
  for (const uint32_t number : numbers) {
    wasteful_.erase(number);
    if (left->find(number) == nullptr) {
      summaries_.forget(number);
    } else {
      to_look_at_.insert(number);
    }
  }
  return removed;
}

void Cleaner::compact(std::optional<uint32_t> waste_percent) {
  const FlagLock lock(telling_);
  if (waste_percent) {
    told_percent_ = waste_percent;
    told_up_to_.reset();
  }
  failed_.clear();
  passed_over_ = 0;
  asked_ = true;
}

Cleaner::Report Cleaner::report() const {
  Report out;
  std::set<uint32_t> going;
  {
    // First, so that the segments are not older than the count or request that it shows as done.
    const FlagLock lock(telling_);
    going = going_;
    out.counts = counts_;
    out.compacting = told_percent_.has_value();
    out.failed = failed_;
    out.passed_over = passed_over_;
  }
  out.moved_bytes = mover_.moved_bytes();
  const Segments::Set files = segments_.files();
  for (const uint32_t number : files->numbers_after(0)) {
    const std::shared_ptr<SegmentFile> file = files->find(number);
    out.segments.push_back(
        {file->path, file->bytes, summaries_.live_bytes(number), going.contains(number)});
  }
  return out;
}

}  // namespace drumlin::bodies
