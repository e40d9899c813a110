#include "sim/workload/rounds/saved_versions_round.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <chrono>
#include <iterator>
#include <optional>
#include <utility>

#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

// The sources' dates are of 1980, and no clock is wrong by years. So only a version that counts
// from such a date, and not from its restore, can be this old.
void check_ages_of_restored(RoundClient& client, const std::string& bucket) {
  const auto preview =
      client.ask({"GET", fmt::format("/v1/lifecycle/preview?bucket={}&noncurrent_days={}", bucket,
                                     std::chrono::years(5) / kSimulatedDay)});
  if (!preview || preview->status != 200) return;
  if (boost::json::parse(preview->body).at("versions").to_number<uint64_t>() > 0)
    client.violation(fmt::format("versions of {} have aged before their restore", bucket));
}

}  // namespace

SavedVersionsRound::SavedVersionsRound(const Plan& plan, uint32_t number, Rng& rng)
    : round_(number, rng),
      backup_(round_.bucket(), plan.shards, rng),
      has_newest_level_(plan.old_nodes == 0) {}

bool SavedVersionsRound::step(RoundClient& client) {
  if (!states_.empty()) states_.back().until = client.true_time();
  const bool has_more = round_.step(client);
  if (client.in_doubt || !round_.has_bucket()) return has_more;
  states_.push_back({round_.keys(), client.true_time(), client.true_time()});
  const uint64_t roll = client.rng.below(20);
  if (roll < 5) save(client);
  if (roll == 5 || roll == 6) backup_.prune(client);
  if (roll == 7) restore(client);
  // Only a moment that no clock can put into a step has one right answer.
  if (roll > 16) client.runtime.sleep_for(1100ms).ignore();
  return has_more;
}

void SavedVersionsRound::save(RoundClient& client) {
  backup_.save(client);
  for (const auto& [number, cut] : backup_.cuts())
    state_of_cut_.try_emplace(number, states_.size() - 1);
}

void SavedVersionsRound::restore(RoundClient& client) {
  const auto& cuts = backup_.cuts();
  if (cuts.empty()) return;
  const auto chosen = std::next(cuts.begin(), static_cast<int>(client.rng.below(cuts.size())));
  const auto next = std::next(chosen);
  size_t state = state_of_cut_.at(chosen->first);
  std::optional<WallTime> at;
  if (next != cuts.end() && next->second.continues && has_newest_level_) {
    const Duration error = clock_error(client.cluster);
    for (size_t i = state + 1; i < state_of_cut_.at(next->first); ++i) {
      const WallTime moment = states_[i].from + error;
      if (moment + error > states_[i].until || moment <= chosen->second.date ||
          moment >= next->second.date || client.rng.chance(1, 4)) {
        continue;
      }
      state = i;
      at = moment;
    }
  }
  const std::string copy = fmt::format("{}-copy-{}", round_.bucket(), ++copies_);
  if (!backup_.restore(client, copy, chosen->first, at)) return;
  if (at) client.reached("sim.moment_of_versions_restored");
  if (!at) client.reached("sim.cut_of_versions_restored");
  VersionsRound(copy, states_[state].keys).compare_each_version(client);
  if (has_newest_level_) check_ages_of_restored(client, copy);
}

// Later calls of the end phase may meet a cluster that takes no backups, such as a standby.
bool SavedVersionsRound::compare_all(RoundClient& client) {
  if (!round_.compare_all(client)) return false;
  if (std::exchange(has_ended_, true) || states_.empty()) return true;
  save(client);
  restore(client);
  return true;
}

}  // namespace drumlin::sim
