// JobHistory: what the workers of a group with a limit on attempts were told, and the checks of
// "consumer" on it. A job is the only change of its key.
//
// A response may be lost, so the history has gaps, and responses may arrive in any order. The
// checks therefore order the deliveries of a job by their attempt numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>
#include "base/time.h"

namespace drumlin::sim {

class JobHistory {
 public:
  struct Job {
    std::string key;
    uint32_t attempt = 0;
    bool resent = false;
  };
  // The worker updates it as it learns more.
  struct Pull {
    std::vector<Job> jobs;
    Instant answered{};
    Instant held_until{};  // no other worker may get the jobs before, by a correct clock
    bool acknowledged_in_time = false;
  };

  explicit JobHistory(uint32_t max_attempts) : max_attempts_(max_attempts) {}

  // The result stays valid.
  Pull& add_pull(Pull pull);
  // These two methods describe the violation that they find, or return an empty string.
  std::string check(const Pull& pull, Duration clock_error) const;
  std::string add_set_aside(const std::string& key, uint32_t attempts);

  void may_be_resent(const std::string& key) { keys_[key].may_be_resent = true; }
  // The job was processed or discarded, so it need not come again.
  void finish(const std::string& key) { keys_[key].finished = true; }
  size_t finished() const;

 private:
  struct Key {
    std::multimap<uint32_t, const Pull*> pulls;  // by attempt, without those after a resend
    bool may_be_resent = false;
    bool finished = false;
  };

  const uint32_t max_attempts_;
  std::deque<Pull> pulls_;
  std::map<std::string, Key> keys_;
};

}  // namespace drumlin::sim
