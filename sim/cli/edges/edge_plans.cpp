#include "sim/cli/edges/edge_plans.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>

#include "base/rng.h"
#include "sim/cli/plan_edits.h"
#include "sim/cli/vary.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kDefaultEdgePlansPercent = 6;

uint32_t edge_plans_percent(const Scenario& scenario) {
  if (scenario.edge_plans != Scenario::kDrawn) return scenario.edge_plans;
  Scenario default_mix;
  default_mix.schedules = scenario.schedules;
  return scenario == default_mix ? kDefaultEdgePlansPercent : 0;
}

}  // namespace

std::optional<Plan> edge_plan_for(uint64_t seed, const Scenario& scenario) {
  const std::vector<std::string_view> texts = edge_plan_texts();
  Rng rng = Rng(seed).stream("edge plans");
  if (texts.empty() || rng.below(100) >= edge_plans_percent(scenario)) return std::nullopt;
  const auto stored = Plan::decode(rng.pick(texts));
  DRUMLIN_CHECK(stored.ok(), "a plan in scenarios/edges: ", stored.status().message());
  Plan plan = vary(*stored, static_cast<uint32_t>(rng.next()));
  plan.schedules = scenario.schedules;
  return plan;
}

Status write_edge_plans(const std::string& directory, std::span<const EdgeSteering::Choice> choices,
                        const Scenario& scenario) {
  if (choices.empty())
    return {Code::kInvalidArgument, "no plan to keep: no variation took a rare edge"};
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  for (size_t i = 0; i < kMaxEdgePlans; ++i) {
    const std::string path = fmt::format("{}/edges-{:02}.plan", directory, i + 1);
    std::filesystem::remove(path, error);
    if (i >= choices.size()) continue;
    Plan plan = choices[i].origin.plan(scenario);
    plan.schedules = 0;
    std::ofstream file(path);
    file << short_text(plan)
         << fmt::format("# A variation takes about {:.0f} rare edges beyond the earlier plans.\n",
                        choices[i].edges);
    if (!file.flush()) return {Code::kInvalidArgument, "cannot write " + path};
  }
  return {};
}

}  // namespace drumlin::sim
