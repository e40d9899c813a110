#include "sim/workload/persistent_client.h"

#include <fmt/format.h>

namespace drumlin::sim {

bool PersistentClient::expect(const std::string& checker, const S3Answer& answer,
                              std::initializer_list<int> statuses) const {
  if (std::ranges::count(statuses, answer.status) > 0) return true;
  if (tells_something(answer)) {
    cluster_.verdict().safety(
        checker, fmt::format("a request was answered with {} {}", answer.status, answer.body));
  }
  return false;
}

// The failures that are retried or ignored must have a cause.
void PersistentClient::check_failure(const S3Answer& answer) const {
  check_internal_error(cluster_, answer.status, answer.headers, answer.body);
  check_served(cluster_, asked_, answer.status, "a request", answer.body);
  if (too_skewed(answer) && clock_error(cluster_) + S3Client::kPatience < 15min)
    cluster_.verdict().safety("skew", "no clock is 15 minutes off, but: " + answer.body);
}

}  // namespace drumlin::sim
