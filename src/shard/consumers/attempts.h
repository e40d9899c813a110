// Attempts: how often a partition has delivered each unacknowledged event to a consumer group.
//
// An attempt is counted when its lease is granted, because a worker that crashes reports nothing.
// A failed delivery of several events does not show which of them is at fault. So a group with a
// limit on attempts gets those events again one at a time, and only an event that has failed alone
// is set aside.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace drumlin::shard {

// What the next lease of a partition is for.
enum class LeaseFor : uint8_t {
  kBatch = 0,
  kRetry = 1,     // one event, which must be the only one of its pull
  kSetAside = 2,  // the router sets the event aside; no worker gets it
};
constexpr bool is_valid(LeaseFor purpose) {
  return purpose <= LeaseFor::kSetAside;
}

// Stored. Events are named by Event::serial.
struct Attempts {
  // `times` deliveries have ended with the event `through`. Each began at the consumer's cursor.
  struct Range {
    uint64_t through = 0;
    uint32_t times = 0;
    bool operator==(const Range&) const = default;
    void fields(auto& a) { a(through, times); }
  };
  static constexpr size_t kMaxRanges = 16;  // more are merged, which counts too many attempts
  static constexpr size_t kMaxLostLeases = 32;

  uint32_t of(uint64_t serial) const;
  // `max_attempts` 0: no limit.
  LeaseFor next(uint32_t max_attempts) const;
  bool has_lost(uint64_t lease) const;

  void count(uint64_t through);
  // Undoes count() for the latest lease, whose events have reached no worker.
  void uncount();
  void forget_through(uint64_t acknowledged);
  void add_lost(uint64_t lease);

  std::vector<Range> ranges;  // ascending, all after the cursor
  uint64_t leased = 0;        // the last event of the latest lease
  uint64_t alone = 0;  // the only event that the latest pull has shown its worker; 0: several
  // The latest leases that were replaced by another before their acknowledgement, oldest first.
  std::vector<uint64_t> lost_leases;
  bool operator==(const Attempts&) const = default;
  void fields(auto& a) { a(ranges, leased, alone, lost_leases); }
};

}  // namespace drumlin::shard
