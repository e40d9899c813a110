#include "sim/workload/rounds/round_workload.h"

#include "sim/plan/rounds.h"
#include "sim/workload/rounds/lifecycle_round.h"
#include "sim/workload/rounds/saved_versions_round.h"
#include "sim/workload/rounds/users_round.h"
#include "sim/workload/rounds/versions_round.h"

namespace drumlin::sim {
namespace {

// Empty for the kinds that are not played here.
std::string checker_of_rounds(RoundKind kind) {
  if (kind == RoundKind::kUsers) return "users";
  if (kind == RoundKind::kVersions) return "versions";
  return kind == RoundKind::kLifecycle ? "lifecycle" : "";
}

}  // namespace

void RoundWorkload::spawn(void (RoundWorkload::*body)(RoundClient&)) {
  ++busy_;
  Runtime& runtime = world_.client_runtime("rounds");
  runtime.spawn("rounds", [this, &runtime, body] {
    RoundClient client(world_, runtime, cluster_, unchecked_, checker_of_rounds(round_kind(plan_)),
                       stopped_);
    (this->*body)(client);
    --busy_;
  });
}

void RoundWorkload::start() {
  if (!checker_of_rounds(round_kind(plan_)).empty()) spawn(&RoundWorkload::play);
}

void RoundWorkload::read_back() {
  // A salvage may lose rows.
  if (round_ != nullptr && plan_.damaged_bits == 0) spawn(&RoundWorkload::compare_last);
}

std::unique_ptr<Round> RoundWorkload::new_round(Rng& rng) {
  const RoundKind kind = round_kind(plan_);
  const uint32_t number = rounds_++;
  if (kind == RoundKind::kUsers) return std::make_unique<UsersRound>(plan_, number, rng);
  if (round_has_backups(plan_)) return std::make_unique<SavedVersionsRound>(plan_, number, rng);
  if (kind == RoundKind::kVersions) return std::make_unique<VersionsRound>(number, rng);
  return std::make_unique<LifecycleRound>(plan_, number, rng);
}

void RoundWorkload::play(RoundClient& client) {
  const uint32_t steps = round_steps(plan_);
  const Duration pause = std::chrono::milliseconds(plan_.duration_ms / steps);
  for (uint32_t i = 0; i < steps && !stopped_; ++i) {
    if (round_ == nullptr) round_ = new_round(client.rng);
    const bool has_more = round_->step(client);
    if (std::exchange(client.in_doubt, false)) {
      round_.reset();
    } else if (!has_more) {
      return;
    }
    (void)client.runtime.sleep_for(client.rng.duration_between(Duration(0), pause));
  }
}

void RoundWorkload::compare_last(RoundClient& client) {
  stopped_ = false;
  while (!round_->compare_all(client) && !client.in_doubt)
    (void)client.runtime.sleep_for(500ms);
  if (client.in_doubt) round_.reset();
}

}  // namespace drumlin::sim
