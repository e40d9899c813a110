#include "sim/check/usage_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

namespace drumlin::sim {
namespace {

struct Measure {
  uint64_t StoredAmount::*of;
  std::string_view unit;
};
constexpr std::array kMeasures = {Measure{&StoredAmount::bytes, "bytes"},
                                  Measure{&StoredAmount::objects, "objects"}};

void add_to(StoredAmount& sum, StoredAmount amount) {
  sum.bytes += amount.bytes;
  sum.objects += amount.objects;
}

}  // namespace

void UsageChecker::setting(Instant now, StoredAmount limit) {
  limits_.push_back({limit, now, kNever, true});
  last_relief_ = now;
  excess_ = {};
}

void UsageChecker::set(Instant now, bool at_first_attempt) {
  for (Limit& each : limits_) {
    if (!each.may_return) each.until = std::min(each.until, now + kMaxAge);
  }
  limits_.back().may_return = !at_first_attempt;
}

UsageChecker::Item UsageChecker::writing(Instant now, StoredAmount amount) {
  records_.push_back({amount, now});
  return records_.size() - 1;
}

void UsageChecker::written(Instant now, Item item, StoredAmount replaced) {
  verdict_.evaluated("over_quota");
  Record& record = records_.at(item);
  const StoredAmount limit = limit_since(record.sent, /*highest=*/true);
  const StoredAmount used = certain(record.sent, now);
  const StoredAmount long_used = certain(record.sent - kMaxAge, now);
  record.written = now;
  for (const auto& [of, unit] : kMeasures) {
    const uint64_t adds = record.amount.*of;
    if (adds <= replaced.*of || used.*of + adds <= limit.*of) continue;
    // Only a small write may be admitted by an earlier measurement.
    const uint64_t slack = limit.*of / 100 * kSlackPercent;
    if (record.sent > last_relief_) excess_.*of += adds;
    if (std::max(adds, excess_.*of) <= slack && long_used.*of + adds <= limit.*of) continue;
    verdict_.safety(
        "over_quota",
        fmt::format("a write of {} {} was admitted although at least {} of {} were used", adds,
                    unit, used.*of, limit.*of));
  }
}

void UsageChecker::refused_by_quota(Instant now, Item item, StoredAmount replaced) {
  verdict_.evaluated("under_quota");
  const Record& record = records_.at(item);
  const StoredAmount limit = limit_since(record.sent, /*highest=*/false);
  const StoredAmount with_it = possible(record.sent, now);
  const bool exceeds = std::any_of(kMeasures.begin(), kMeasures.end(), [&](const Measure& each) {
    return record.amount.*each.of > replaced.*each.of &&
           with_it.*each.of - replaced.*each.of > limit.*each.of;
  });
  if (!exceeds) {
    verdict_.safety(
        "under_quota",
        fmt::format("a write of {} bytes was refused although, with it, at most {} of {} bytes and "
                    "{} of {} objects were used",
                    record.amount.bytes, with_it.bytes - replaced.bytes, limit.bytes,
                    with_it.objects - replaced.objects, limit.objects));
  }
  absent(now, item);
}

void UsageChecker::removing(Instant now, Item item) {
  records_.at(item).removing = std::min(records_.at(item).removing, now);
  last_relief_ = now;
  excess_ = {};
}

void UsageChecker::absent(Instant now, Item item) {
  records_.at(item).absent = now;
}

void UsageChecker::reported(Instant asked, Instant now, StoredAmount usage) {
  verdict_.evaluated("usage");
  const StoredAmount min = certain(asked, now);
  const StoredAmount max = possible(asked, now);
  for (const auto& [of, unit] : kMeasures) {
    if (usage.*of >= min.*of && usage.*of <= max.*of) continue;
    verdict_.safety("usage", fmt::format("{} {} were reported, but {} to {} were stored", usage.*of,
                                         unit, min.*of, max.*of));
  }
}

StoredAmount UsageChecker::certain(Instant from, Instant to) const {
  StoredAmount sum;
  for (const Record& each : records_) {
    if (each.written <= from && each.removing > to) add_to(sum, each.amount);
  }
  return sum;
}

StoredAmount UsageChecker::possible(Instant from, Instant to) const {
  StoredAmount sum;
  for (const Record& each : records_) {
    if (each.sent <= to && each.absent >= from) add_to(sum, each.amount);
  }
  return sum;
}

StoredAmount UsageChecker::limit_since(Instant from, bool highest) const {
  StoredAmount out = limits_.back().amount;
  for (const Limit& each : limits_) {
    if (each.until < from) continue;
    for (const Measure& measure : kMeasures) {
      const auto [low, high] = std::minmax({out.*measure.of, each.amount.*measure.of});
      out.*measure.of = highest ? high : low;
    }
  }
  return out;
}

}  // namespace drumlin::sim
