#include "sim/run/small_cases.h"

#include <utility>

#include "sim/rigs/txn/rig.h"

namespace drumlin::sim {

Report search_case(const SmallCase& small, SearchProgress& progress) {
  if (enumerate(small, progress)) return no_report(0, RunOutcome::kPass, "", "");
  const Schedule schedule = shrink(kTransactionsRig, schedule_of(small, progress));
  Report report = run(plan_of_transactions(schedule), {});
  DRUMLIN_CHECK(report.outcome == RunOutcome::kFail, "a failure of the search does not replay");
  return report;
}

Plan plan_of_transactions(std::vector<std::string> schedule) {
  Plan plan;
  plan.rig = kTransactionsRig.name;
  plan.schedule = std::move(schedule);
  return plan;
}

}  // namespace drumlin::sim
