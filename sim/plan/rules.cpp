#include "sim/plan/rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

namespace drumlin::sim {

Status check_rule(std::string_view name) {
  if (std::ranges::contains(kRules, name, &Rule::name)) return {};
  return {Code::kInvalidArgument,
          fmt::format("there is no rule \"{}\": choose one of {}", name,
                      fmt::join(kRules | std::views::transform(&Rule::name), ", "))};
}

}  // namespace drumlin::sim
