#include "sim/cli/swarm.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include "base/text/text.h"
#include "sim/cli/campaign_page.h"
#include "sim/cli/display.h"
#include "sim/cli/edges/counters.h"
#include "sim/cli/edges/edge_plans.h"
#include "sim/cli/edges/edge_steering.h"
#include "sim/cli/failed_schedule.h"
#include "sim/cli/fields.h"
#include "sim/cli/interrupts.h"
#include "sim/cli/plan_edits.h"
#include "sim/cli/shrink.h"
#include "sim/cli/steering.h"
#include "sim/cli/tally.h"
#include "sim/cli/vary.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

// Of each group the first plans are kept, and each that is smaller than all before.
constexpr uint64_t kFirstPlans = 3;
constexpr double kPagePause_s = 60;

// The plan of a run that did not pass: if one part failed alone, only what happened to it.
Plan plan_of(const json::object& line, const Origin& origin, const Scenario& scenario) {
  const Plan whole = origin.plan(scenario);
  return failed_schedule(line, whole.seed).value_or(whole);
}

// The lines of the plan's text that have a name and one value other than its default.
json::object settings_of(const Plan& plan) {
  json::object settings;
  const std::string text = short_text(plan);
  for (const std::string_view line : split(text, '\n')) {
    const auto words = split(line, ' ');
    if (words.size() == 2) settings[words[0]] = words[1];
  }
  return settings;
}

class Campaign {
 public:
  Campaign(const Scenario& scenario, const SwarmOptions& options)
      : scenario_(scenario), options_(options), children_(options.limits), next_(options.first) {
    while (next_ % options_.shards != (options_.shard - 1) % options_.shards)
      ++next_;
  }

  int go() {
    if (!write_page()) return kExitUsage;  // better now than after a night
    for (;;) {
      while (children_.running() < options_.jobs && more())
        start();
      if (children_.running() == 0 || interrupts_.any()) break;
      if (const auto result = children_.wait_a_moment()) take(*result);
      display_.show(tally_, progress(""));
      if (elapsed_s() - page_s_ > kPagePause_s) write_page();
    }
    children_.drop();
    shrink_groups();
    // The page first: Ctrl-C may have ended what reads standard output.
    bool written = write_page();
    written = write_edges() && written;
    if (options_.prints_json) display_.print(tally_.to_json(elapsed_s()));
    display_.end(tally_, {elapsed_s(), std::nullopt, interrupts_.any() ? "interrupted" : ""});
    if (!options_.prints_json) suggest_next_commands();
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
      display_.say("drumlin-sim: some of the results could not be written");
      written = false;
    }
    return written || tally_.exit_code() != kExitHeld ? tally_.exit_code() : kExitUsage;
  }

 private:
  struct Running {
    Origin origin;
    std::unique_ptr<SharedCounters> counters;  // null in a build without counters
  };

  double elapsed_s() const { return real_seconds() - began_s_; }

  bool more() const {
    if (stopping_) return false;
    if (!options_.for_s) return next_ <= options_.last;
    return elapsed_s() < *options_.for_s - (tally_.count("fail") > 0 ? options_.shrink_s : 0);
  }

  Progress progress(std::string doing) const {
    Progress out{elapsed_s(), std::nullopt, std::move(doing)};
    if (options_.for_s) {
      out.left_s = *options_.for_s - out.elapsed_s;
    } else if (tally_.runs() > 0 && !stopping_) {
      const uint64_t left = next_ > options_.last ? 0 : (options_.last - next_) / options_.shards;
      out.left_s = out.elapsed_s * static_cast<double>(left) / static_cast<double>(tally_.runs());
    }
    return out;
  }

  void start() {
    Origin origin;
    std::optional<Origin> varied;
    share_ += options_.vary;
    if (share_ >= 100) {
      share_ -= 100;
      varied = number_of_edges() > 0 ? edge_steering_.next() : steering_.next();
    }
    if (varied) {
      origin = std::move(*varied);
    } else {
      origin.seed = next_;
      next_ += options_.shards;
    }
    auto counters = number_of_edges() > 0 ? std::make_unique<SharedCounters>() : nullptr;
    const int id = children_.start(origin.seed, command_for(origin), [&] {
      Report report = run(origin.plan(scenario_), {});
      report.seed = origin.seed;
      if (counters) counters->fill();
      return report;
    });
    running_.emplace(id, Running{std::move(origin), std::move(counters)});
  }

  std::string command_for(const Origin& origin) const {
    const std::string vary = origin.variations.empty() ? "" : " --vary " + origin.text();
    return fmt::format("drumlin-sim run --seed {}{}{}", origin.seed, vary, options_.flags);
  }

  void take(const ChildResult& result) {
    const auto [origin, counters] = std::move(running_.extract(result.id).mapped());
    json::object line = object_of(result.line);
    if (!Tally::is_run(line)) {
      line = object_of(no_report(origin.seed, RunOutcome::kFail, "crash/no report", result.line)
                           .to_json(0, command_for(origin)));
    }
    if (!origin.variations.empty()) {
      line["varied"] = json::array(origin.variations.begin(), origin.variations.end());
    }
    if (counters) take_edges(origin, counters->counts(), line);
    const auto* const group = tally_.add(line);
    if (group != nullptr) keep(*group, origin, result.errors, line);
    if (options_.vary > 0) steering_.add(origin, line);
    if (options_.prints_json) display_.print(json::serialize(line));
    if (group != nullptr && std::get<0>(group->first) == "fail" && options_.stop_at_failure)
      stopping_ = true;
  }

  void take_edges(const Origin& origin, std::span<const uint64_t> counts, json::object& line) {
    const bool passed = text_in(line, "outcome") == "pass";
    line["new_edges"] = edge_steering_.add(origin, passed, whole_in(line, "events"), counts);
    line["settings"] = settings_of(origin.plan(scenario_));
    if (!origin.variations.empty()) return;
    for (size_t edge = 0; edge < counts.size(); ++edge)
      counts_of_seeds_[edge] += counts[edge];
  }

  bool write_edges() {
    Status written;
    if (!options_.counters.empty())
      written = add_to_gcda_files(options_.counters, counts_of_seeds_);
    if (written.ok() && !options_.keep.empty())
      written = write_edge_plans(options_.keep, edge_steering_.best(kMaxEdgePlans), scenario_);
    if (!written.ok()) display_.say("drumlin-sim: " + written.message());
    return written.ok();
  }

  // Saves the plan, so that the run can be repeated even after the generator has changed; only some
  // of each group, since with a broken build every run may fail.
  void keep(const std::pair<const GroupKey, Group>& entry, const Origin& origin,
            const std::string& errors, json::object& line) {
    const auto& [key, group] = entry;
    const bool smallest = group.replay == text_in(line, "replay");
    if (group.runs > kFirstPlans && !smallest) return;
    const std::string varied = origin.variations.empty() ? "" : "-varied-" + origin.text("-");
    const std::string path = fmt::format("{}/seed-{}{}.plan", options_.out, origin.seed, varied);
    std::error_code error;
    std::filesystem::create_directories(options_.out, error);
    std::ofstream file(path);
    file << plan_of(line, origin, scenario_).encode();
    if (!file.flush()) {
      display_.say("drumlin-sim: cannot write " + path);
      return;
    }
    if (!errors.empty()) std::ofstream(path + ".stderr") << errors;
    const std::string replay = "drumlin-sim replay " + shell_quoted(path);
    line["replay"] = replay;
    if (smallest) {
      // A schedule is as short as it can be, and a run that needs too much time or memory takes too
      // long to be shrunk.
      const bool shrinks =
          !line.contains("schedule") && !std::get<1>(key).starts_with("resources/");
      if (shrinks) plans_[key] = path;
      tally_.replace_smallest(key, group.events, group.detail, replay);
    }
    const bool inconclusive = std::get<0>(key) == "inconclusive";
    display_.say(fmt::format("seed {} {}: {}; again: {}", origin.seed,
                             inconclusive ? "says nothing" : "failed", std::get<1>(key), replay));
  }

  void suggest_next_commands() {
    const auto failures = tally_.groups("fail");
    if (failures.empty()) {
      display_.print(fmt::format("No run failed; {} passed, and {} said nothing.",
                                 tally_.count("pass"), tally_.count("inconclusive")));
    }
    for (const auto& [key, group] : failures) {
      const bool shrinks = plans_.contains(*key) && !group->replay.contains(".small");
      display_.print(fmt::format(
          "{} failed with {}. Next: {}", with_noun(group->runs, "run"), std::get<1>(*key),
          shrinks ? "drumlin-sim shrink " + shell_quoted(plans_.at(*key)) : group->replay));
    }
  }

  // Each group gets the same share of the time that is left.
  void shrink_groups() {
    const double end_s = elapsed_s() + options_.shrink_s;
    const auto groups = tally_.groups("fail");
    for (size_t i = 0; i < groups.size(); ++i) {
      const GroupKey& key = *groups[i].first;
      const double share_s = (end_s - elapsed_s()) / static_cast<double>(groups.size() - i);
      if (share_s <= 0 || interrupts_.any() || !plans_.contains(key)) continue;
      ShrinkOptions options;
      options.plan = plans_[key];
      options.out = options.plan + ".small";
      options.for_s = share_s;
      options.jobs = options_.jobs;
      options.limits = options_.limits;
      options.same_cause = true;
      options.stop = [this, i, &groups] {
        display_.show(tally_, progress(fmt::format("shrinking {} of {}", i + 1, groups.size())));
        return interrupts_.any();
      };
      const Shrunk result = smallest_plan(options);
      if (result.why.empty()) {
        tally_.replace_smallest(key, result.events, result.detail,
                                "drumlin-sim replay " + shell_quoted(options.out));
      } else {
        display_.say("not shrunk: " + result.why);
      }
    }
  }

  // From time to time, so that there is one even if the machine fails.
  bool write_page() {
    page_s_ = elapsed_s();
    if (options_.page.empty()) return true;
    const Status written = write_campaign_page(options_.page, tally_, page_s_);
    if (!written.ok()) display_.say("drumlin-sim: " + written.message());
    return written.ok();
  }

  const Scenario& scenario_;
  const SwarmOptions& options_;
  const double began_s_ = real_seconds();
  Interrupts interrupts_;
  Children children_;
  std::map<int, Running> running_;  // by child
  Tally tally_;
  Display display_;
  Steering steering_;
  EdgeSteering edge_steering_{number_of_edges()};
  std::vector<uint64_t> counts_of_seeds_ = std::vector<uint64_t>(number_of_edges());
  std::map<GroupKey, std::string> plans_;  // the file of the smallest one, to be shrunk
  uint64_t next_;
  uint32_t share_ = 0;  // in percent: what has come together of the next run with a varied plan
  double page_s_ = 0;
  bool stopping_ = false;
};

}  // namespace

int swarm(const Scenario& scenario, const SwarmOptions& options) {
  return Campaign(scenario, options).go();
}

}  // namespace drumlin::sim
