#include "backup/time/dates.h"
#include <fmt/format.h>
#include <algorithm>
#include <vector>
#include "base/text/utc.h"

namespace drumlin::backup {
namespace {

struct DatedCut {
  uint64_t number = 0;
  WallTime time{};
  WallTime date{};
  std::optional<WallTime> earliest = {};
  // An earlier release has given it the time of the cut before. Its own date may be any lower one.
  bool is_undated = false;

  bool is_in_doubt() const { return earliest && date - *earliest > kToleratedDisorder; }
};

// The cuts from `from` on. One that is damaged is left out, and `damage` names the first.
Result<std::vector<DatedCut>> read_dates(Medium& medium, const Cuts& cuts, uint64_t from,
                                         Status& damage) {
  std::vector<DatedCut> out;
  for (uint64_t number = from; number <= cuts.last; ++number) {
    const auto cut = read_cut(medium, cuts, number);
    if (cut.is(Code::kCorrupt)) {
      if (damage.ok()) damage = cut.status();
      continue;
    }
    DRUMLIN_TRY(cut.status());
    const bool is_undated = !cut->own_date && !out.empty() && out.back().time == cut->time;
    out.push_back({number, cut->time, cut->date(), cut->earliest, is_undated});
  }
  return out;
}

// The date of a change in an undated cut that shows the clocks corrected: it is well before the
// cut's time. Dates up to `after` are taken for those of a jump back.
Result<std::optional<WallTime>> corrected_date_in(Medium& medium, const Manifest& cut,
                                                  WallTime after) {
  for (const SavedBucket& bucket : cut.buckets) {
    for (const SavedPartition& partition : bucket.partitions) {
      for (size_t i = 0; i < partition.pages.size() && !bucket.full; ++i) {
        DRUMLIN_ASSIGN(const Page page, read_page(medium, partition.pages[i]));
        for (const SavedVersion& change : page.versions) {
          const WallTime date = change.version.time;
          if (date > after && date < cut.time - kToleratedDisorder) return std::optional(date);
        }
      }
    }
  }
  return std::optional<WallTime>();
}

// Whether later cuts, or the present time, show that `upper` is dated too late.
Result<bool> is_dated_ahead(Medium& medium, const std::vector<DatedCut>& dated,
                            const DatedCut& lower, const DatedCut& upper, WallTime now) {
  const WallTime too_early = upper.date - kToleratedDisorder;
  const auto contradicts = [&](const DatedCut& cut) {
    return cut.number > upper.number && cut.date < too_early;
  };
  if (upper.is_in_doubt() && (now < too_early || std::ranges::any_of(dated, contradicts)))
    return true;
  bool may_hide_changes = false;
  for (const DatedCut& cut : dated) {
    if (cut.number <= upper.number || !cut.is_undated) continue;
    DRUMLIN_ASSIGN(const Manifest manifest, read_manifest(medium, cut.number));
    DRUMLIN_ASSIGN(const auto corrected, corrected_date_in(medium, manifest, lower.date));
    if (corrected) return *corrected < too_early;
    // A full copy has no dates of changes.
    if (cut.time == upper.time && std::ranges::any_of(manifest.buckets, &SavedBucket::full))
      may_hide_changes = true;
  }
  return may_hide_changes;
}

Status explain_missing_moment(Medium& medium, const Cuts& cuts, WallTime at) {
  DRUMLIN_ASSIGN(const Manifest first, read_cut(medium, cuts, cuts.first));
  DRUMLIN_ASSIGN(const Manifest last, read_cut(medium, cuts, cuts.last));
  if (first.date() > last.date() || (at >= first.date() && at <= last.date()))
    return wrong_clocks_around(at);
  return {Code::kInvalidArgument,
          fmt::format("the backup covers {} to {}, not {}: choose a time between them, or a cut by "
                      "its number",
                      rfc3339(first.date()), rfc3339(last.date()), rfc3339(at))};
}

}  // namespace

void set_date(Manifest& next, WallTime time_before, WallTime date_before, WallTime taken) {
  const bool has_jumped_back = taken < date_before - kToleratedDisorder;
  const WallTime date = has_jumped_back ? taken : std::max(taken, date_before);
  next.time = std::max(time_before, date);
  if (date <= time_before) next.own_date = date;
}

Result<uint64_t> cut_before(Medium& medium, const Cuts& cuts, WallTime at, WallTime now,
                            const Report& report) {
  // No cut before this one is dated after the moment, and its time is the latest of their dates.
  DRUMLIN_ASSIGN(const uint64_t from, last_cut_until(medium, cuts, at));
  Status damage;
  DRUMLIN_ASSIGN(const auto dated, read_dates(medium, cuts, from, damage));
  const DatedCut* lower = nullptr;
  const DatedCut* upper = nullptr;
  size_t passes = 0;  // how often the dates rise past the moment
  for (size_t i = 0; i < dated.size(); ++i) {
    const DatedCut& cut = dated[i];
    if (cut.date <= at && (lower == nullptr || cut.date >= lower->date)) lower = &cut;
    if (cut.date > at && (upper == nullptr || cut.date < upper->date)) upper = &cut;
    if (i > 0 && dated[i - 1].date <= at && cut.date > at) ++passes;
  }
  // Times are shown in whole milliseconds.
  if (lower != nullptr && lower->number == cuts.last && at < lower->date + 1ms) return cuts.last;
  if (lower == nullptr || upper == nullptr || upper->number != lower->number + 1)
    return damage.ok() ? explain_missing_moment(medium, cuts, at) : damage;
  const WallTime latest_before = dated.front().time;
  if (latest_before <= at && latest_before > lower->date) return wrong_clocks_around(at);
  DRUMLIN_ASSIGN(const bool is_ahead, is_dated_ahead(medium, dated, *lower, *upper, now));
  if (is_ahead) return wrong_clocks_around(at);
  if (report && (passes > 1 || upper->is_in_doubt())) {
    report(fmt::format(
        "the clocks have jumped during this backup: check with `drumlin backup --list` that the "
        "dates of the cuts {} and {} are right",
        lower->number, upper->number));
  }
  return lower->number;
}

Status wrong_clocks_around(WallTime at) {
  return {Code::kInvalidArgument,
          fmt::format("the clocks have jumped, so the backup cannot tell which changes came before "
                      "{}: choose another time, or a cut by its number",
                      rfc3339(at))};
}

}  // namespace drumlin::backup
