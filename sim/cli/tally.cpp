#include "sim/cli/tally.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/cli/causes.h"
#include "sim/cli/children.h"
#include "sim/cli/fields.h"
#include "sim/cli/known.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

constexpr size_t kMaxGroups = 100;
constexpr std::string_view kOtherCauses = "other causes";

RunOutcome outcome_of(std::string_view name) {
  if (name == "pass") return RunOutcome::kPass;
  return name == "inconclusive" ? RunOutcome::kInconclusive : RunOutcome::kFail;
}

template <typename Counts>
json::object json_of(const Counts& counts) {
  json::object out;
  for (const auto& [name, n] : counts)
    out[name] = n;
  return out;
}

}  // namespace

bool Tally::is_run(const json::object& line) {
  return line.contains("seed") && !text_in(line, "outcome").empty() && line.contains("class");
}

const std::pair<const GroupKey, Group>* Tally::add(const json::object& run) {
  ++runs_;
  const std::string outcome = text_in(run, "outcome");
  const std::string failure_class = text_in(run, "class");
  const bool passed = outcome == "pass";
  ++outcomes_[outcome];
  if (!passed) ++failures_[fmt::format("{}: {}", outcome, failure_class)];
  if (run.contains("varied")) ++varied_;
  Report report;
  report.outcome = outcome_of(outcome);
  report.failure_class = failure_class;
  exit_code_ = graver(exit_code_, report.exit_code());
  events_ += whole_in(run, "events");
  begun_ += whole_in(run, "ops");
  answered_ += whole_in(run, "ops_answered");
  succeeded_ += whole_in(run, "ops_succeeded");
  unknown_ += whole_in(run, "ops_unknown");
  simulated_s_ += number_in(run, "simulated_s");
  run_s_ += number_in(run, "wall_s");
  for (const auto& [name, counts] : object_in(run, "faults")) {
    if (!counts.is_object()) continue;
    Fault& fault = faults_[std::string(name)];
    fault.injected += whole_in(counts.as_object(), "injected");
    fault.effective += whole_in(counts.as_object(), "effective");
    if (whole_in(counts.as_object(), "effective") > 0) ++fault.runs;
  }
  for (const auto& [checker, count] : object_in(run, "checks"))
    checks_[std::string(checker)] += whole_of(count);
  count_probes(run, passed);
  return passed ? nullptr : add_to_group(run);
}

void Tally::count_probes(const json::object& run, bool passed) {
  for (const auto& [name, count] : object_in(run, "probes")) {
    Probe& probe = probes_[std::string(name)];
    if (probe.runs == 0) firsts_.push_back(runs_);
    probe.times += whole_of(count);
    ++probe.runs;
    if (passed) ++probe.passing;
  }
}

const std::pair<const GroupKey, Group>* Tally::add_to_group(const json::object& run) {
  const std::string detail = text_in(run, "detail");
  GroupKey key{text_in(run, "outcome"), text_in(run, "class"), cause_of(detail)};
  if (groups_.size() >= kMaxGroups && !groups_.contains(key)) std::get<2>(key) = kOtherCauses;
  const auto entry = groups_.try_emplace(std::move(key)).first;
  Group& group = entry->second;
  ++group.runs;
  group.first_seed = std::min(group.first_seed, whole_in(run, "seed"));
  // A run that gave no report has none.
  const uint64_t events = whole_in(run, "events");
  if (group.runs == 1 || (events != 0 && (group.events == 0 || events < group.events))) {
    group.events = events;
    group.detail = without_middle(detail);
    group.replay = text_in(run, "replay");
  }
  for (const auto& [name, count] : object_in(run, "probes"))
    ++group.probes[std::string(name)];
  return &*entry;
}

uint64_t Tally::count(std::string_view outcome) const {
  const auto it = outcomes_.find(outcome);
  return it == outcomes_.end() ? 0 : it->second;
}

std::vector<std::pair<const GroupKey*, const Group*>> Tally::groups(
    std::string_view outcome) const {
  std::vector<std::pair<const GroupKey*, const Group*>> out;
  for (const auto& [key, group] : groups_) {
    if (std::get<0>(key) == outcome) out.emplace_back(&key, &group);
  }
  std::stable_sort(out.begin(), out.end(),
                   [](const auto& a, const auto& b) { return a.second->runs > b.second->runs; });
  return out;
}

std::vector<std::string> Tally::typical_probes(const Group& group) const {
  constexpr size_t kMax = 5;
  const uint64_t passing = count("pass");
  std::vector<std::pair<uint64_t, std::string>> found;
  for (const auto& [name, runs] : group.probes) {
    const uint64_t others = probes_.find(name)->second.passing;
    if (runs * 10 >= group.runs * 9 && others * 50 <= passing) found.emplace_back(others, name);
  }
  // Any single run reaches some probe that few others do.
  if (group.runs < 3 || passing < 50) found.clear();
  std::sort(found.begin(), found.end());
  std::vector<std::string> out;
  for (const auto& [others, name] : found) {
    if (out.size() < kMax) out.push_back(name);
  }
  return out;
}

void Tally::replace_smallest(const GroupKey& key, uint64_t events, std::string_view detail,
                             std::string replay) {
  Group& group = groups_.at(key);
  group.events = events;
  group.detail = without_middle(detail);
  group.replay = std::move(replay);
}

std::vector<std::string_view> Tally::unreached() const {
  std::vector<std::string_view> out;
  for (const std::string_view name : known_probes()) {
    if (!probes_.contains(name)) out.push_back(name);
  }
  std::stable_partition(out.begin(), out.end(),
                        [](std::string_view name) { return name.starts_with("state."); });
  return out;
}

std::string Tally::to_json(double wall_s) const {
  json::object out;
  out["summary"] = true;
  out["runs"] = runs_;
  for (const char* name : {"pass", "fail", "inconclusive"})
    out[name] = count(name);
  out["varied"] = varied_;
  out["failures"] = json_of(failures_);
  json::array groups;
  for (const auto& [key, group] : groups_) {
    const auto& [outcome, failure_class, cause] = key;
    json::array typical;
    for (const std::string& name : typical_probes(group))
      typical.emplace_back(name);
    groups.push_back(json::object{{"outcome", outcome},
                                  {"class", failure_class},
                                  {"cause", cause},
                                  {"runs", group.runs},
                                  {"first_seed", group.first_seed},
                                  {"events", group.events},
                                  {"detail", group.detail},
                                  {"probes", std::move(typical)},
                                  {"replay", group.replay}});
  }
  out["groups"] = std::move(groups);
  out["events"] = events_;
  out["ops"] = begun_;
  out["ops_answered"] = answered_;
  out["ops_succeeded"] = succeeded_;
  out["ops_unknown"] = unknown_;
  json::object faults;
  for (const auto& [name, f] : faults_) {
    faults[name] = json::object{
        {"injected", f.injected}, {"effective", f.effective}, {"seeds_effective", f.runs}};
  }
  out["faults"] = std::move(faults);
  out["checks"] = json_of(checks_);
  json::object probes;
  for (const auto& [name, probe] : probes_)
    probes[name] = json::object{{"times", probe.times}, {"seeds", probe.runs}};
  out["probes"] = std::move(probes);
  json::array unreached_names;
  for (const std::string_view name : unreached())
    unreached_names.emplace_back(name);
  out["unreached"] = std::move(unreached_names);
  out["simulated_s"] = simulated_s_;
  out["run_s"] = run_s_;
  out["wall_s"] = wall_s;
  return json::serialize(out);
}

}  // namespace drumlin::sim
