// UsageChecker: judges admissions and refusals under one storage quota (docs/TENANTS.md).
//
// It knows only what clients have sent and were told. So it has two bounds on the usage during a
// request: what was certainly stored all the time, and what may have been stored at some time.
//
//   over_quota    a write was admitted although it did not fit, beyond the stated overshoot
//   under_quota   a write was refused although it fitted
//   usage         a reported usage is outside the bounds
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/time.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

struct StoredAmount {
  uint64_t bytes = 0;
  uint64_t objects = 0;
};

class UsageChecker {
 public:
  static constexpr uint64_t kUnlimited = UINT64_MAX / 2;
  // Promises of the manual.
  static constexpr Duration kMaxAge = 1s;  // of a node's knowledge of a quota, and of the usage
  static constexpr uint64_t kSlackPercent = 1;

  using Item = size_t;  // something that one write stores

  explicit UsageChecker(Verdict& verdict) : verdict_(verdict) {}

  // A request to change the quota is about to be sent.
  void setting(Instant now, StoredAmount limit);
  // Its first attempt has succeeded. After any other outcome an attempt may still be applied late.
  void set(Instant now, bool at_first_attempt);

  // A write is about to be sent.
  Item writing(Instant now, StoredAmount amount);
  // `replaced`: what the write has overwritten; call removing() for that before the write.
  void written(Instant now, Item item, StoredAmount replaced = {});
  void refused_by_quota(Instant now, Item item, StoredAmount replaced = {});
  // A request that may remove the item is about to be sent.
  void removing(Instant now, Item item);
  // It is certainly not stored: it was removed, or its write was not done.
  void absent(Instant now, Item item);

  void reported(Instant asked, Instant now, StoredAmount usage);

 private:
  struct Record {
    StoredAmount amount;
    Instant sent{};
    Instant written = kNever;
    Instant removing = kNever;
    Instant absent = kNever;
  };
  struct Limit {
    StoredAmount amount;
    Instant from{};
    Instant until = kNever;
    bool may_return = false;
  };

  StoredAmount certain(Instant from, Instant to) const;
  StoredAmount possible(Instant from, Instant to) const;
  // The highest or the lowest limits that a node may have applied since `from`.
  StoredAmount limit_since(Instant from, bool highest) const;

  Verdict& verdict_;
  std::vector<Record> records_;
  std::vector<Limit> limits_{{{kUnlimited, kUnlimited}}};
  Instant last_relief_{};  // when room was last made, by a removal or a new limit
  StoredAmount excess_;    // admitted beyond the limit since then
};

}  // namespace drumlin::sim
