#include "sim/oracle/history/steps.h"

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "sim/cluster/cluster.h"

namespace drumlin::sim {
namespace {

struct StepSyntax {
  std::string_view word;
  HistoryStep::Kind kind;
  bool has_nodes = true;
  size_t amounts = 0;
  uint32_t max_amount = 1'000'000;
};

constexpr std::array<StepSyntax, 23> kStepSyntax = {{
    {"wait", HistoryStep::Kind::kWait, false, 1},
    {"write", HistoryStep::Kind::kWrite, false, 2, 1000},
    {"await", HistoryStep::Kind::kAwait},
    {"settle", HistoryStep::Kind::kSettle, false},
    {"stop", HistoryStep::Kind::kStop},
    {"kill", HistoryStep::Kind::kKill},
    {"power", HistoryStep::Kind::kPower},
    {"start", HistoryStep::Kind::kStart},
    {"crash", HistoryStep::Kind::kCrash, true, 1},
    {"cut", HistoryStep::Kind::kCut},
    {"slow", HistoryStep::Kind::kSlow, true, 1},
    {"heal", HistoryStep::Kind::kHeal, false},
    {"throttle", HistoryStep::Kind::kThrottle, false, 1},
    {"upgrade", HistoryStep::Kind::kUpgrade, false},
    {"lose", HistoryStep::Kind::kLose},
    {"empty", HistoryStep::Kind::kEmpty},
    {"return", HistoryStep::Kind::kReturn},
    {"dismiss", HistoryStep::Kind::kDismiss},
    {"join", HistoryStep::Kind::kJoin},
    {"drain", HistoryStep::Kind::kDrain},
    {"remove", HistoryStep::Kind::kRemove},
    {"replicas", HistoryStep::Kind::kReplicas, false, 1},
    {"replace", HistoryStep::Kind::kReplace},
}};

}  // namespace

std::optional<HistoryStep> HistoryStep::parse(std::string_view line) {
  const std::vector<std::string_view> words = split(line, ' ');
  if (words.empty()) return std::nullopt;
  const auto* const syntax = std::ranges::find(kStepSyntax, words[0], &StepSyntax::word);
  if (syntax == kStepSyntax.end() || words.size() <= syntax->amounts) return std::nullopt;
  HistoryStep step;
  step.kind = syntax->kind;
  for (size_t i = 1; i < words.size(); ++i) {
    const bool is_node = i + syntax->amounts < words.size();
    const uint64_t number = parse_unsigned(words[i]).value_or(0);
    if (number == 0 || number > (is_node ? Cluster::kMaxNodes : syntax->max_amount))
      return std::nullopt;
    (is_node ? step.nodes : step.amounts).push_back(static_cast<uint32_t>(number));
  }
  if (step.nodes.empty() == syntax->has_nodes) return std::nullopt;
  return step;
}

uint32_t last_joiner(const std::vector<std::string>& history) {
  uint32_t last = 0;
  for (const std::string& line : history) {
    const std::optional<HistoryStep> step = HistoryStep::parse(line);
    if (step && step->kind == HistoryStep::Kind::kJoin)
      last = std::max(last, std::ranges::max(step->nodes));
  }
  return last;
}

}  // namespace drumlin::sim
