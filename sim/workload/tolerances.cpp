#include "sim/workload/tolerances.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/check/early_end_checker.h"

namespace drumlin::sim {
namespace {

Duration range_of_clocks(Cluster& cluster) {
  Duration minimum{};
  Duration maximum{};
  for (uint32_t node = 1; node <= cluster.nodes(); ++node) {
    const auto [min, max] = cluster.machine(node).wall_errors(Instant());
    minimum = std::min(minimum, min);
    maximum = std::max(maximum, max);
  }
  return maximum - minimum;
}

}  // namespace

Duration clock_error(Cluster& cluster) {
  return range_of_clocks(cluster) + 500ms;
}

// A shard's time counts each jump forward, and none backward. The other half is left for the time
// that the run takes.
bool clocks_may_have_skipped(Cluster& cluster, Duration time) {
  return range_of_clocks(cluster) * static_cast<int64_t>(cluster.clock_changes()) > time / 2;
}

bool time_may_be_in_doubt(Cluster& cluster) {
  return clock_error(cluster) > replica::TimeBounds::kSmallStep ||
         cluster.last_boot().time_since_epoch() > kClockSteps.ordinary_stop;
}

void check_internal_error(Cluster& cluster, int status, const http::Headers& headers,
                          std::string_view body) {
  // A replica whose state was made to differ may fail until an audit has replaced that state.
  if (status != 500 || headers.has("x-drumlin-outcome") || cluster.diverges()) return;
  cluster.raft().claims_damage(fmt::format("a node answered {}", body));
}

void check_served(Cluster& cluster, Instant asked, int status, std::string_view request,
                  std::string_view body) {
  // The client may have chosen an absent node.
  if (status == 0 || asked < cluster.calm_since()) return;
  // Its 503 is an answer, and the right one while a shard changes leaders. The checkup asks again.
  if (request == "GET /health/caught-up") return;
  // A fenced site must not be ready, however calm it is. The second site never keeps its role.
  if (request == "GET /health/ready" && (!cluster.keeps_role() || cluster.site() != 0) &&
      body.find("is fenced") != std::string_view::npos)
    return;
  cluster.verdict().evaluated("refusal");
  // 501 is for features that an old node lacks (docs/COMPATIBILITY.md).
  if (status < 500 || (status == 501 && !cluster.serves_all_features())) return;
  if (status == 503 && cluster.was_overloaded(asked)) return;
  cluster.verdict().liveness("refusal", fmt::format("{} was answered with {} in a calm cluster: {}",
                                                    request, status, body));
}

}  // namespace drumlin::sim
