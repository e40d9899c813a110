#include "sim/workload/ledger/job_history.h"
#include <fmt/format.h>
#include <algorithm>
#include <iterator>
#include <utility>

namespace drumlin::sim {

JobHistory::Pull& JobHistory::add_pull(Pull pull) {
  Pull& kept = pulls_.emplace_back(std::move(pull));
  for (const Job& job : kept.jobs) {
    Key& key = keys_[job.key];
    if (!job.resent) key.pulls.emplace(job.attempt, &kept);
  }
  return kept;
}

std::string JobHistory::check(const Pull& pull, Duration clock_error) const {
  for (const Job& job : pull.jobs) {
    const Key& key = keys_.at(job.key);
    // A failed batch does not show which job is at fault, so each gets one more attempt.
    if (job.attempt == 0 || job.attempt > std::max(max_attempts_, 2U))
      return fmt::format("{}: attempt {} of at most {}", job.key, job.attempt, max_attempts_);
    if (job.attempt > 1 && pull.jobs.size() > 1)
      return fmt::format("{}: attempt {} shares its pull with other jobs", job.key, job.attempt);
    if (job.resent && !key.may_be_resent) return job.key + " was resent without a request";
    if (key.pulls.size() < 2) continue;
    for (auto later = std::next(key.pulls.begin()); later != key.pulls.end(); ++later) {
      const auto& [attempt, earlier] = *std::prev(later);
      if (attempt == later->first)
        return fmt::format("{}: attempt {} came twice", job.key, attempt);
      if (earlier->acknowledged_in_time) {
        return fmt::format("{}: attempt {} was told that it ended in time, but {} followed",
                           job.key, attempt, later->first);
      }
      if (later->second->answered < earlier->held_until - clock_error) {
        return fmt::format("{}: attempt {} came {} ms before the lease or delay of {} ended",
                           job.key, later->first,
                           to_ms(earlier->held_until - later->second->answered), attempt);
      }
    }
  }
  return {};
}

std::string JobHistory::add_set_aside(const std::string& key, uint32_t attempts) {
  if (attempts < max_attempts_)
    return fmt::format("{} was set aside after {} of {} attempts", key, attempts, max_attempts_);
  const Key& known = keys_[key];
  if (known.may_be_resent) return {};
  for (const auto& [attempt, pull] : known.pulls) {
    if (pull->acknowledged_in_time) return key + " was set aside, though acknowledged in time";
    if (attempt > attempts) return fmt::format("{} was set aside before attempt {}", key, attempt);
    if (attempt == attempts && pull->jobs.size() > 1)
      return key + " was set aside without having failed alone";
  }
  return {};
}

size_t JobHistory::finished() const {
  return static_cast<size_t>(
      std::ranges::count_if(keys_, [](const auto& each) { return each.second.finished; }));
}

}  // namespace drumlin::sim
