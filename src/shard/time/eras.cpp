#include "shard/time/eras.h"

#include <algorithm>
#include <iterator>

#include "shard/feed/types.h"
#include "shard/read_value.h"
#include "shard/time/era_rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

// The year 2112. Versions stay below 2^53, up to which JavaScript reads JSON numbers exactly.
constexpr uint64_t kMaxMicroseconds = uint64_t{1} << 52;
constexpr uint64_t kMaxBaseStep = uint64_t{1} << 30;
constexpr uint64_t kMaxFloorLead = 4 * kSiteVersionMargin;
constexpr uint64_t kFloorClockDivisor = 8;

uint64_t microseconds_of(WallTime time) {
  return static_cast<uint64_t>(std::max<int64_t>(0, unix_nanos(time) / 1000));
}

// The first era that begins after the entry.
auto after(const std::vector<Era>& eras, uint64_t index) {
  return std::ranges::upper_bound(eras, index, {}, &Era::first);
}

}  // namespace

std::optional<uint64_t> Eras::base_at(uint64_t index) const {
  if (each.empty()) return 0;
  const auto next = after(each, index);
  if (next == each.begin()) return std::nullopt;
  return std::prev(next)->base;
}

bool Eras::has_version(uint64_t version, uint64_t applied) const {
  if (each.empty()) return version <= applied;
  for (size_t i = 0; i < each.size(); ++i) {
    const uint64_t base = each[i].base;
    // The first entry of a term is not a command, and its version may be that of a lost command.
    if (version < base || (i > 0 && base == each[i - 1].base + 1)) continue;
    if (version - base <= applied && base_at(version - base) == base) return true;
  }
  return false;
}

Eras Eras::from(uint64_t index) const {
  const auto next = after(each, index);
  return {{next == each.begin() ? next : std::prev(next), each.end()}};
}

void Eras::extend(const Eras& later) {
  const auto first = each.empty() ? later.each.begin() : after(later.each, each.back().first);
  each.insert(each.end(), first, later.each.end());
}

uint64_t version_by_clock(WallTime time) {
  return microseconds_of(time) < kMaxMicroseconds ? microseconds_of(time) : 0;
}

uint64_t base_by_clock(uint64_t base, uint64_t index, WallTime time, uint64_t floor) {
  uint64_t version = version_by_clock(time);
  // Versions that a change of sites has put ahead follow a slower clock until the real one has
  // caught up. So no number of elections uses up the margin of the next takeover.
  if (floor != 0 && version != 0 && version + kMaxFloorLead > floor)
    version = std::max(version, floor + ((version + kMaxFloorLead - floor) / kFloorClockDivisor));
  if (version > index + base) return version - index;
  // A clock is wrong, or was. A step of arbitrary length still keeps two histories apart.
  return base + microseconds_of(time) % kMaxBaseStep;
}

Result<Eras> read_eras(const kv::View& view, const Keys& keys, const Era& present, uint64_t index) {
  if (present.base == 0) return Eras();
  if (index >= present.first) return Eras{{present}};
  DRUMLIN_ASSIGN(auto ended, read_value<Eras>(view, keys.eras(), "eras"));
  Eras all = std::move(ended).value_or(Eras());
  all.each.push_back(present);
  return all.from(index);
}

Status begin_era(Overlay& rows, const Keys& keys, Era& present, const Era& next) {
  DRUMLIN_CHECK_NE(next.base, present.base);  // the base tells eras apart
  DRUMLIN_ASSIGN(auto stored, read_value<Eras>(rows, keys.eras(), "eras"));
  Eras ended = std::move(stored).value_or(Eras());
  if (ended.each.size() >= Eras::kKept) ended.each.erase(ended.each.begin());
  ended.each.push_back(present);
  rows.put(keys.eras(), encode_value(ended));
  present = next;
  return {};
}

}  // namespace drumlin::shard
