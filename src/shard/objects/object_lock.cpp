#include "shard/objects/object_lock.h"

#include <chrono>
#include <vector>

#include "base/text/text.h"

namespace drumlin::shard {
namespace {

using Mode = ObjectLock::Mode;

constexpr uint32_t kDaysPerYear = 365;

// Whether the retention is in force for this caller.
bool binds(const ObjectLock& lock, WallTime date, bool bypasses) {
  return lock.mode != Mode::kNone && lock.until > date &&
         !(lock.mode == Mode::kGovernance && bypasses);
}

}  // namespace

bool may_delete(const ObjectLock& lock, WallTime date, bool bypasses) {
  return !lock.hold && !binds(lock, date, bypasses);
}

bool may_replace(const ObjectLock& before, const ObjectLock& now, WallTime date, bool bypasses) {
  return !binds(before, date, bypasses) || (now.mode >= before.mode && now.until >= before.until);
}

bool may_change_mode(const ObjectLock& before, const ObjectLock& now, WallTime date,
                     bool bypasses) {
  return now.mode == before.mode || !binds(before, date, bypasses);
}

WallTime retained_until(const Retention& retention, WallTime date) {
  using std::chrono::days, std::chrono::sys_days;
  if (retention.years == 0) return date + days(retention.days);
  const sys_days first(std::chrono::floor<days>(date.time_since_epoch()));
  // The conversion counts a day beyond the end of its month on into the next one.
  const sys_days last(std::chrono::year_month_day(first) + std::chrono::years(retention.years));
  return date + (last - first);
}

Retention retention_at_level(const Retention& retention, uint32_t level) {
  return level >= kCalendarYears ? retention : retention.without_years();
}

Retention retention_in(std::string_view setting) {
  std::vector<std::string_view> words = split(setting, ' ');  // "Enabled", mode, count, unit
  words.resize(4);
  const std::string_view mode = words[1];
  Retention out;
  if (mode.empty()) return out;
  out.mode = mode == "COMPLIANCE" ? Mode::kCompliance : Mode::kGovernance;
  out.days = static_cast<uint32_t>(parse_unsigned(words[2]).value_or(0));
  if (words[3] == "Years") {
    out.years = out.days;
    out.days *= kDaysPerYear;
  }
  return out;
}

}  // namespace drumlin::shard
