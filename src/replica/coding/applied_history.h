// AppliedHistory: which entry of a shard was applied a given time ago, as far as this node has
// seen. Rows carry no dates that a leader could trust, so this is how it tells their age.
#pragma once

#include <deque>
#include <utility>

#include "base/strong_id.h"
#include "base/time.h"

namespace drumlin::replica {

class AppliedHistory {
 public:
  // Called often. Afterwards aged() is an entry that was applied at least `age` ago, and at most an
  // eighth of that more than necessary.
  void note(Instant now, LogIndex applied, Duration age) {
    constexpr int kSamples = 8;
    const bool is_new = applied > (samples_.empty() ? aged_ : samples_.back().second);
    if (is_new && (samples_.empty() || now - samples_.back().first >= age / kSamples))
      samples_.emplace_back(now, applied);
    for (; !samples_.empty() && now - samples_.front().first >= age; samples_.pop_front())
      aged_ = samples_.front().second;
  }
  // All entries up to this one count as old.
  void hurry(LogIndex applied) {
    samples_.clear();
    aged_ = applied;
  }
  LogIndex aged() const { return aged_; }

 private:
  std::deque<std::pair<Instant, LogIndex>> samples_;
  LogIndex aged_;
};

}  // namespace drumlin::replica
