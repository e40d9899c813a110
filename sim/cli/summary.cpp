#include "sim/cli/summary.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/text.h"
#include "observe/escape.h"
#include "sim/cli/fields.h"
#include "sim/plan/rules.h"

namespace drumlin::sim {
namespace {

constexpr size_t kLabelColumns = 13;
constexpr size_t kSummaryColumns = 100;
constexpr size_t kFaultsNamed = 8;

// A label, and the text in a column beside it.
std::string paragraph(std::string_view label, std::string_view text) {
  std::string out = fmt::format("{:{}}", label, kLabelColumns);
  size_t column = kLabelColumns;
  const std::string safe = observe::escape_controls(text);
  for (const std::string_view word : split(safe, ' ')) {
    if (column > kLabelColumns) {
      const bool fits = column + 1 + word.size() <= kSummaryColumns;
      out += fits ? " " : fmt::format("\n{:{}}", "", kLabelColumns);
      column = fits ? column + 1 : kLabelColumns;
    }
    out += word;
    column += word.size();
  }
  return out + "\n";
}

std::string what_ran(const Plan& plan, const boost::json::object& report) {
  if (!plan.schedule.empty() && plan.ops.empty())
    return fmt::format("{} of the rig {}", with_noun(plan.schedule.size(), "command"), plan.rig);
  const std::string standby =
      plan.standby.empty() ? "" : ", a standby of " + with_noun(plan.standby[0].nodes, "node");
  return fmt::format("seed {}: {}, {}{}; {:.1f} simulated seconds in {:.1f} s; trace hash {}",
                     whole_in(report, "seed"), with_noun(plan.nodes, "node"),
                     with_noun(plan.shards, "shard"), standby, number_in(report, "simulated_s"),
                     number_in(report, "wall_s"), text_in(report, "trace_hash"));
}

std::string faults_felt(const boost::json::object& report) {
  std::vector<std::pair<uint64_t, std::string>> felt;
  for (const auto& [name, counts] : object_in(report, "faults")) {
    const uint64_t times = counts.is_object() ? whole_in(counts.get_object(), "effective") : 0;
    if (times > 0) felt.emplace_back(times, name);
  }
  std::ranges::stable_sort(felt, std::greater<>(), [](const auto& each) { return each.first; });
  std::vector<std::string> words;
  for (size_t i = 0; i < std::min(felt.size(), kFaultsNamed); ++i)
    words.push_back(fmt::format("{} {}", felt[i].first, felt[i].second));
  if (felt.size() > kFaultsNamed)
    words.push_back(with_noun(felt.size() - kFaultsNamed, "other kind"));
  return words.empty() ? "none had an effect" : join(words);
}

std::string verdict_of(const boost::json::object& report) {
  const std::string outcome = text_in(report, "outcome");
  if (outcome == "pass") {
    return paragraph("PASSED",
                     fmt::format("{} found no violation",
                                 with_noun(object_in(report, "checks").size(), "checker")));
  }
  const std::string detail = text_in(report, "detail");
  return paragraph(outcome == "fail" ? "FAILED" : "INCONCLUSIVE", text_in(report, "class")) +
         (detail.empty() ? "" : paragraph("", detail));
}

}  // namespace

std::string suggestion(const std::string& command, const std::string& comment) {
  return fmt::format("{}   # {}", command, comment);
}

std::string summary_of(const Plan& plan, const ChildResult& result,
                       const std::vector<std::string>& next) {
  const boost::json::object report = object_of(result.line);
  std::string out = paragraph("Ran", what_ran(plan, report));
  if (const auto* const rule = std::ranges::find(kRules, plan.without, &Rule::name);
      rule != kRules.end()) {
    out += paragraph("Without", fmt::format("the rule {}: {}", rule->name, rule->demand));
  }
  if (whole_in(report, "ops") > 0) {
    out += paragraph(
        "Clients",
        fmt::format("{}: {} answered, {} with success, {} of unknown outcome",
                    with_noun(whole_in(report, "ops"), "request"), whole_in(report, "ops_answered"),
                    whole_in(report, "ops_succeeded"), whole_in(report, "ops_unknown")));
    out += plan.script.empty() ? paragraph("Faults", faults_felt(report))
                               : paragraph("Script", with_noun(plan.script.size(), "action"));
  }
  if (!result.own_steps.empty())
    out += paragraph("By itself", "the simulator " + join(result.own_steps, "; "));
  out += verdict_of(report);
  // Commands are not wrapped, so that they can be copied.
  for (size_t i = 0; i < next.size(); ++i)
    out += fmt::format("{:{}}{}\n", i == 0 ? "Next" : "", kLabelColumns, next[i]);
  return out;
}

}  // namespace drumlin::sim
