#include "node/recovery/coded_loss.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/health/condition.h"

namespace drumlin::node {

Result<std::string> loss_by_counts(const membership::Survey& survey, size_t shards) {
  const replica::CodingReport counted = survey.coding();
  if (counted.unreadable_bodies > 0) {
    return fmt::format(
        "  - {} too few fragments on the remaining drives (a pack of small objects "
        "counts as one)\n",
        health::counted(counted.unreadable_bodies, "coded body, which has",
                        "coded bodies, which have"));
  }
  const auto lacks_leader = [](const auto& leader) { return leader.second == nullptr; };
  const auto leaderless =
      static_cast<size_t>(std::ranges::count_if(survey.leaders(shards), lacks_leader));
  if (leaderless == 0 && counted.shards >= shards) return std::string();
  const std::string why =
      leaderless > 0 ? fmt::format("{} no leader to count the fragments of coded bodies",
                                   health::counted(leaderless, "shard has", "shards have"))
                     : fmt::format("the fragments of {} are still being counted or rebuilt",
                                   health::counted(shards - counted.shards, "shard", "shards"));
  return Status(Code::kFailedPrecondition,
                why +
                    ", so the cost is not known: ask again ten seconds later. If the disk is lost "
                    "in any case, add --accept-loss");
}

}  // namespace drumlin::node
