#include "sim/plan/old_release.h"

#include "base/rng.h"
#include "sim/plan/rounds.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kLevelOfImports = 14;
constexpr uint32_t kLevelOfRelease010 = 16;
constexpr uint32_t kLevelBeforeUsersJournal = 17;

bool needs_release_010(const Plan& plan) {
  const uint32_t steps = plan.curator_steps + plan.ledger_steps + plan.model_steps +
                         plan.tenant_steps + plan.reactions + plan.key_steps + plan.appenders +
                         plan.races;
  return steps > 0 || plan.encrypted != 0 || plan.oracle != 0 || plan.has(FaultKind::kRecreate);
}

}  // namespace

uint32_t old_feature_level(const Plan& plan) {
  Rng rng = Rng(plan.seed).stream("old feature level");
  if (needs_release_010(plan))
    return static_cast<uint32_t>(rng.between(kLevelOfRelease010, kLevelBeforeUsersJournal));
  if (!has_rounds(plan) || rng.chance(1, 4)) return 0;
  return static_cast<uint32_t>(rng.between(kLevelOfImports, kLevelBeforeUsersJournal));
}

bool has_first_release(const Plan& plan) {
  return plan.old_nodes != 0 && old_feature_level(plan) == 0;
}

}  // namespace drumlin::sim
