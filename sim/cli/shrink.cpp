#include "sim/cli/shrink.h"

#include <fmt/format.h>
#include <sys/mman.h>

#include <boost/json.hpp>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "sim/cli/causes.h"
#include "sim/cli/failed_schedule.h"
#include "sim/cli/fields.h"
#include "sim/cli/reducer.h"
#include "sim/cli/summary.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

struct Unmap {
  void operator()(Meter* meter) const { munmap(meter, sizeof(Meter)); }
};
// In memory that is shared with children.
using SharedMeter = std::unique_ptr<Meter, Unmap>;

SharedMeter share_meter(uint64_t max) {
  void* const memory =
      mmap(nullptr, sizeof(Meter), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  DRUMLIN_CHECK(memory != MAP_FAILED, "no memory");
  auto* const meter = new (memory) Meter();
  meter->most = max;
  return SharedMeter(meter);
}

Shrunk refused(int exit_code, std::string why) {
  Shrunk out;
  out.exit_code = exit_code;
  out.why = std::move(why);
  return out;
}

class Shrinking {
 public:
  Shrinking(const ShrinkOptions& options, Plan plan)
      : options_(options), plan_(std::move(plan)), children_(options.limits) {}

  Shrunk go() {
    Shrunk out = first_runs();
    if (!out.why.empty()) return out;
    Reducer reducer(plan_, first_events_);
    if (!keep(reducer)) return unwritten();
    for (;;) {
      while (children_.running() < options_.jobs && !over()) {
        auto trial = reducer.next();
        if (!trial) break;
        start(std::move(trial->plan), trial->max_events);
      }
      if (children_.running() == 0 || over()) break;
      const std::optional<Run> run = wait_a_moment();
      if (!run || !is_the_failure(*run) || !reducer.failed(run->plan, run->events)) continue;
      out.events = run->events;
      out.detail = run->detail;
      if (!keep(reducer)) return unwritten();
      if (options_.tell) options_.tell(progress(reducer));
    }
    out.summary = summary(reducer);
    return out;
  }

 private:
  struct Run {
    Plan plan;
    SharedMeter meter;
    uint64_t events = 0;
    std::string failure_class;  // empty: it did not fail
    std::string detail;
    std::string why;  // inconclusive
    std::string hash;
    std::optional<Plan> schedule;  // that has failed
    int exit_code = kExitHeld;
  };

  double elapsed_s() const { return real_seconds() - began_s_; }
  bool over() const { return elapsed_s() >= options_.for_s || (options_.stop && options_.stop()); }

  bool is_the_failure(const Run& run) const {
    return run.failure_class == class_ && (!options_.same_cause || cause_of(run.detail) == cause_);
  }

  void start(Plan plan, uint64_t max_events) {
    Run& run = running_[++runs_];
    run.plan = std::move(plan);
    run.meter = share_meter(max_events);
    children_.start(runs_, "", [&run] {
      RunOptions options;
      options.meter = run.meter.get();
      try {
        return sim::run(run.plan, options);
      } catch (const TooManyEvents&) {
        return no_report(0, RunOutcome::kInconclusive, "too many events", "");
      }
    });
  }

  std::optional<Run> wait_a_moment() {
    const auto result = children_.wait_a_moment();
    if (!result) return std::nullopt;
    Run run = std::move(running_.extract(result->seed).mapped());
    run.events = run.meter->events;
    run.exit_code = result->exit_code;
    const json::object line = object_of(result->line);
    const bool failed = text_in(line, "outcome") == "fail";
    (failed ? run.failure_class : run.why) = text_in(line, "class");
    run.detail = text_in(line, "detail");
    run.hash = text_in(line, "trace_hash");
    run.schedule = failed_schedule(line, run.plan.seed);
    return run;
  }

  // The plan must fail, and twice in the same way.
  Shrunk first_runs() {
    start(plan_, UINT64_MAX);
    start(plan_, UINT64_MAX);
    std::vector<Run> runs;
    while (runs.size() < 2) {
      if (options_.stop && options_.stop()) return refused(kExitUsage, "interrupted");
      if (auto run = wait_a_moment()) runs.push_back(std::move(*run));
    }
    const Run& one = runs[0];
    if (one.schedule) plan_ = *one.schedule;
    if (one.failure_class != runs[1].failure_class || one.hash != runs[1].hash) {
      return refused(kExitNotDeterministic,
                     options_.plan + " does not give the same run twice: see check-determinism");
    }
    if (one.failure_class.empty()) {
      return refused(kExitUsage,
                     fmt::format("{} does not fail{}{}", options_.plan,
                                 one.why.empty() ? "" : ", but is inconclusive: ", one.why));
    }
    if (one.exit_code == kExitResources) {
      return refused(kExitResources,
                     fmt::format("{} fails by the limits of a run ({}), not by itself",
                                 options_.plan, one.failure_class));
    }
    class_ = one.failure_class;
    cause_ = cause_of(one.detail);
    first_events_ = one.events;
    return {one.exit_code, "", one.events, one.detail, ""};
  }

  // Replaces the file atomically, so that it always holds a whole plan.
  bool keep(const Reducer& reducer) const {
    const std::string draft = options_.out + ".new";
    std::ofstream file(draft);
    file << fmt::format("# class: {}\n# again: drumlin-sim replay {}\n", class_,
                        shell_quoted(options_.out))
         << short_text(reducer.best());
    file.close();
    return file && std::rename(draft.c_str(), options_.out.c_str()) == 0;
  }
  Shrunk unwritten() const { return refused(kExitUsage, "cannot write " + options_.out); }

  std::string progress(const Reducer& reducer) const {
    const Plan& plan = reducer.best();
    return fmt::format(
        "{:.0f} s, {} runs: {} events ({:.1f} %), {} operations, {} faults, {} nodes, {} shards",
        elapsed_s(), runs_, reducer.events(),
        100.0 * static_cast<double>(reducer.events()) /
            static_cast<double>(std::max<uint64_t>(1, first_events_)),
        plan.ops.size(), plan.faults.size() + plan.aims.size() + plan.holds.size(), plan.nodes,
        plan.shards);
  }

  std::string summary(const Reducer& reducer) const {
    const auto change = [](uint64_t before, uint64_t after) {
      return json::object{{"before", before}, {"after", after}};
    };
    json::object out;
    out["plan"] = options_.out;
    out["class"] = class_;
    out["events"] = change(first_events_, reducer.events());
    out["ops"] = change(plan_.ops.size(), reducer.best().ops.size());
    const auto faults = [](const Plan& plan) {
      return plan.faults.size() + plan.aims.size() + plan.holds.size();
    };
    out["faults"] = change(faults(plan_), faults(reducer.best()));
    out["runs"] = runs_;
    out["wall_s"] = elapsed_s();
    return json::serialize(out);
  }

  const ShrinkOptions& options_;
  Plan plan_;
  const double began_s_ = real_seconds();
  std::map<uint64_t, Run> running_;  // by number
  Children children_;
  uint64_t runs_ = 0;
  std::string class_, cause_;
  uint64_t first_events_ = 0;
};

std::string words_for(const Shrunk& shrunk) {
  const json::object summary = object_of(shrunk.summary);
  const auto change = [&](std::string_view what) {
    const json::object& counts = object_in(summary, what);
    return fmt::format("{} -> {}", whole_in(counts, "before"), whole_in(counts, "after"));
  };
  const std::string plan = shell_quoted(text_in(summary, "plan"));
  return fmt::format(
      "After {} runs, {} still fails with {}.\nOperations: {}; faults: {}; events: {}\nNext: {}",
      whole_in(summary, "runs"), plan, text_in(summary, "class"), change("ops"), change("faults"),
      change("events"),
      suggestion(fmt::format("drumlin-sim explain {} -o run.html", plan), "shows what went wrong"));
}

}  // namespace

Shrunk smallest_plan(const ShrinkOptions& options) {
  std::ifstream file(options.plan, std::ios::binary);
  if (!file) return refused(kExitUsage, "cannot read " + options.plan);
  auto plan = Plan::decode(text_of(std::string(std::istreambuf_iterator<char>(file), {})));
  if (!plan.ok()) return refused(kExitUsage, options.plan + ": " + plan.status().message());
  return Shrinking(options, std::move(*plan)).go();
}

int shrink(ShrinkOptions options) {
  options.tell = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); };
  const Shrunk result = smallest_plan(options);
  if (!result.why.empty()) std::fprintf(stderr, "drumlin-sim: %s\n", result.why.c_str());
  if (result.summary.empty()) return result.exit_code;
  std::printf("%s\n", (options.prints_json ? result.summary : words_for(result)).c_str());
  return result.exit_code;
}

}  // namespace drumlin::sim
