// History: checks of Last-Modified.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "sim/check/history.h"

namespace drumlin::sim {
namespace {

// Covers the whole seconds of Last-Modified, the bound of half a second, and the delay of answers
// about clocks.
constexpr Duration kRight = 2s;

}  // namespace

// Whether the shard's leader corrected a date in the future in between (docs/OPERATING.md).
bool History::taken_back(uint32_t shard, uint64_t from, uint64_t to) const {
  const auto& log = raft_.history(GroupId(shard));
  return std::any_of(
      log.upper_bound(LogIndex(from)), log.upper_bound(LogIndex(to)), [](const auto& entry) {
        const auto command = shard::decode_command(entry.second.command);
        return command.ok() && holds_alternative<shard::CorrectTime>(command->payload);
      });
}

// Whether the entry left the object's date unchanged.
bool History::keeps_date(uint32_t shard, LogIndex index) const {
  const auto& log = raft_.history(GroupId(shard));
  const auto entry = log.find(index);
  if (entry == log.end()) return false;
  const auto command = shard::decode_command(entry->second.command);
  return command.ok() && holds_alternative<shard::SetTags>(command->payload);
}

void History::saw_time(std::string_view bucket, std::string_view key, uint64_t version,
                       WallTime time, WallTime now) {
  const uint32_t shard = shard_of(bucket, key);
  const LogIndex index = entry_of(shard, version);
  // check_read() reports a version that no entry has written.
  if (index == LogIndex() || keeps_date(shard, index)) return;
  verdict_.evaluated("log_time");
  auto& times = times_[shard];
  const auto it = times.emplace(index.value(), time).first;
  const auto in_order = [&](auto first, auto second) {
    return first->second <= second->second || taken_back(shard, first->first, second->first);
  };
  const bool fits = it->second == time && (it == times.begin() || in_order(std::prev(it), it)) &&
                    (std::next(it) == times.end() || in_order(it, std::next(it)));
  const std::string what = fmt::format("{}/{}, version {} of shard {}: its time, {} s,", bucket,
                                       key, version, shard, unix_nanos(time) / 1'000'000'000);
  if (!fits) {
    verdict_.safety("log_time", what + " does not fit those of the versions around it");
  }
  if (!right_from_ || index <= right_after_[shard]) return;
  verdict_.evaluated("right_time");
  if (time >= *right_from_ - kRight && time <= now + kRight) return;
  verdict_.safety("right_time",
                  what + fmt::format(" is wrong, though all clocks were right: it was written "
                                     "between {} and {}",
                                     unix_nanos(*right_from_) / 1'000'000'000,
                                     unix_nanos(now) / 1'000'000'000));
}

void History::expect_right_times(WallTime now) {
  right_from_ = now;
  right_after_.clear();
  for (uint32_t shard = 0; shard < shards_; ++shard)
    right_after_.push_back(raft_.committed(GroupId(shard)));
}

}  // namespace drumlin::sim
