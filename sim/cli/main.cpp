// drumlin-sim: runs simulated clusters, from seeds and plans.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "base/text/text.h"
#include "sim/cli/bench_bugs.h"
#include "sim/cli/corpus.h"
#include "sim/cli/determinism.h"
#include "sim/cli/durations.h"
#include "sim/cli/edges/counters.h"
#include "sim/cli/enumerate.h"
#include "sim/cli/explain.h"
#include "sim/cli/merge.h"
#include "sim/cli/mutant.h"
#include "sim/cli/plan_file.h"
#include "sim/cli/play/lessons.h"
#include "sim/cli/play/play.h"
#include "sim/cli/shrink.h"
#include "sim/cli/summary.h"
#include "sim/cli/swarm.h"
#include "sim/cli/vary.h"
#include "sim/plan/rules.h"
#include "sim/rocksdb/rocksdb.h"
#include "sim/run/version.h"

namespace {

using namespace drumlin;       // NOLINT(google-build-using-namespace)
using namespace drumlin::sim;  // NOLINT(google-build-using-namespace)

int usage_error(const std::string& what) {
  std::fprintf(stderr, "drumlin-sim: %s\n", what.c_str());
  return kExitUsage;
}

// An option that takes a time, as seconds. `min`: the shortest valid time.
template <typename Number>
CLI::Option* add_time(CLI::App& command, const std::string& names, Number& seconds,
                      const std::string& what, double min = 1e-3) {
  const auto read = [&seconds, names, min](const std::string& text) {
    const auto value = seconds_of(text);
    if (!value || *value < min) {
      throw CLI::ValidationError(names,
                                 "wants " + std::string(kDurationHint) + ", not \"" + text + "\"");
    }
    seconds = static_cast<Number>(std::is_integral_v<Number> ? std::ceil(*value) : *value);
  };
  return command.add_option_function<std::string>(names, read, what)->type_name("TIME");
}

// The scenario of a seed's plan: --scenario, overridden by --set and --duration.
struct ScenarioFlags {
  std::string file;
  std::vector<std::string> set;
  std::string without;  // also for a plan
  double duration_s = 0;
  CLI::Option* duration = nullptr;

  void add_without(CLI::App& command) {
    command.add_option("--without", without, "switch this rule of a lesson off")->type_name("RULE");
  }
  std::string without_text() const { return without.empty() ? "" : " --without " + without; }

  void add(CLI::App& command) {
    add_without(command);
    command.add_option("--scenario", file, "mix of operations and faults (scenarios/*.scenario)");
    duration = add_time(command, "--duration", duration_s, "simulated time");
    command.add_option("--set", set, "a setting of the scenario: --set nodes=3")
        ->type_name("KEY=VALUE");
  }
  Result<Scenario> resolve() const {
    Scenario scenario;
    if (!file.empty()) {
      DRUMLIN_ASSIGN(const std::string text, read_file(file));
      auto decoded = Scenario::decode(text);
      if (!decoded.ok()) return decoded.status().with_context(file);
      scenario = *decoded;
    }
    for (const std::string& item : set) {
      const size_t equals = item.find('=');
      if (equals == std::string::npos)
        return Status(Code::kInvalidArgument, "--set wants KEY=VALUE, not " + item);
      DRUMLIN_TRY(scenario.set(item.substr(0, equals), item.substr(equals + 1)));
    }
    if (!without.empty()) DRUMLIN_TRY(scenario.set("without", without));
    if (duration_s > 0) scenario.duration_ms = static_cast<uint32_t>(duration_s * 1000);
    DRUMLIN_TRY(scenario.check());
    return scenario;
  }
  // The same flags as text, for the command that repeats a run.
  std::string text() const {
    std::string out;
    if (!file.empty()) out += " --scenario " + shell_quoted(file);
    for (const std::string& item : set)
      out += " --set " + shell_quoted(item);
    if (duration_s > 0) out += " --duration " + duration->as<std::string>();
    return out + without_text();
  }
};

// "A..B", or one number.
bool parse_seeds(const std::string& text, uint64_t& first, uint64_t& last) {
  const size_t dots = text.find("..");
  if (dots == std::string::npos)
    return CLI::detail::lexical_cast(text, first) && ((last = first), true);
  return CLI::detail::lexical_cast(text.substr(0, dots), first) &&
         CLI::detail::lexical_cast(text.substr(dots + 2), last) && first <= last;
}

struct RunFlags {
  uint64_t seed = 0;
  std::string vary;
  std::string plan_file;
  std::string trace_file;
  std::string log_file;
  std::string emit_file;
  bool prints_json = true;
};

Report execute(const Plan& plan, const RunFlags& flags) {
  if (!flags.trace_file.empty()) return run_with_trace(plan, flags.trace_file);
  RunOptions options;
  std::ofstream log;
  if (!flags.log_file.empty()) {
    log.open(flags.log_file);
    options.log = [&log](observe::Level, std::string_view line) { log << line << '\n'; };
  }
  return run(plan, options);
}

// `source`: the arguments that name the plan, such as "--seed 42". Empty if only `run` takes them.
std::vector<std::string> next_commands(const ChildResult& result, const RunFlags& flags,
                                       const std::string& source, const std::string& replay) {
  std::string file = flags.emit_file.empty() ? "" : shell_quoted(flags.emit_file);
  std::error_code ignored;
  if (source == shell_quoted(flags.plan_file) && std::filesystem::exists(flags.plan_file, ignored))
    file = source;
  std::vector<std::string> next;
  if (!source.empty() || !file.empty()) {
    next.push_back(
        suggestion("drumlin-sim explain " + (source.empty() ? file : source) + " -o run.html",
                   "shows the run as a page"));
  }
  const bool failed = result.exit_code != kExitHeld && result.exit_code != kExitInconclusive;
  if (failed && !file.empty()) {
    next.push_back(suggestion("drumlin-sim shrink " + file, "finds a smaller plan that fails"));
  } else if (failed || next.empty()) {
    constexpr std::string_view kReplay = "drumlin-sim replay ";
    const std::string run = replay.starts_with(kReplay)
                                ? "drumlin-sim run --plan " + replay.substr(kReplay.size())
                                : replay;
    next.push_back(suggestion(run + " --emit-plan run.plan", "saves the plan, to shrink it"));
  } else {
    next.push_back(suggestion("drumlin-sim play", "lets you break a cluster in a browser"));
  }
  return next;
}

// `seed`: for the report.
int run_one(const Plan& plan, uint64_t seed, const RunFlags& flags, const std::string& source,
            const std::string& replay, const Limits& limits) {
  if (!flags.emit_file.empty()) {
    std::ofstream file(flags.emit_file);
    file << plan.encode();
    if (!file.flush()) return usage_error("cannot write " + flags.emit_file);
  }
  Children children(limits);
  children.start(seed, replay, [&] {
    Report report = execute(plan, flags);
    report.seed = seed;
    return report;
  });
  const ChildResult result = children.wait();
  std::fputs(result.errors.c_str(), stderr);
  const std::string output =
      flags.prints_json ? result.line + "\n"
                        : summary_of(plan, result, next_commands(result, flags, source, replay));
  std::fputs(output.c_str(), stdout);
  return result.exit_code;
}

// A file comes before a lesson of the same name.
const Lesson* lesson_named(const std::string& name) {
  std::error_code ignored;
  const auto found = std::ranges::find(lessons(), name, &Lesson::name);
  return found == lessons().end() || std::filesystem::is_regular_file(name, ignored) ? nullptr
                                                                                     : &*found;
}

Result<std::string> text_of_plan(const std::string& name) {
  if (const Lesson* const lesson = lesson_named(name)) return std::string(lesson->plan);
  auto text = read_file(name);
  if (text.ok()) return text;
  std::vector<std::string> names;
  for (const Lesson& lesson : lessons())
    names.emplace_back(lesson.name);
  return Status(Code::kInvalidArgument,
                text.status().message() + "; name a plan's file, or a lesson: " + join(names));
}

// `without`: the rule that the command line switches off; may be empty.
Result<Plan> load_plan(const std::string& path, const std::string& without) {
  DRUMLIN_ASSIGN(const std::string text, text_of_plan(path));
  auto plan = parse_plan(text);
  if (!plan.ok()) return plan.status().with_context(path);
  if (!without.empty()) {
    DRUMLIN_TRY(check_rule(without));
    if (!plan->without.empty() && plan->without != without)
      return Status(Code::kInvalidArgument,
                    path + " switches another rule off: remove its line \"without\"");
    plan->without = without;
  }
  const uint32_t other_work = plan->transfers + plan->revisions + plan->curator_steps +
                              plan->ledger_steps + plan->model_steps + plan->serial_steps;
  // Not refused, since a shrunk plan may have such lines left.
  const bool has_schedules = plan->schedules != 0 || !plan->schedule.empty();
  if (plan->ops.empty() && has_schedules &&
      (other_work != 0 || !plan->history.empty() || plan->has_hosts()) &&
      !(plan->has_site_clients() && other_work == 0)) {
    std::fprintf(
        stderr,
        "drumlin-sim: %s has no op line, so its history, hosts and other workloads do not run\n",
        path.c_str());
  }
  return plan;
}

int run_command(const RunFlags& flags, const ScenarioFlags& scenario_flags, bool by_seed,
                const Limits& limits) {
  std::vector<uint32_t> variations;
  if (!flags.vary.empty()) {
    auto decoded = Origin::decode(flags.vary);
    if (!decoded.ok()) return usage_error(decoded.status().message());
    variations = std::move(*decoded);
  }
  const std::string vary_flag = variations.empty() ? "" : " --vary " + flags.vary;
  if (!by_seed) {
    auto plan = load_plan(flags.plan_file, scenario_flags.without);
    if (!plan.ok()) return usage_error(plan.status().message());
    for (const uint32_t number : variations)
      *plan = vary(*plan, number);
    const std::string command = variations.empty() ? "replay " : "run --plan ";
    const std::string source = shell_quoted(flags.plan_file) + scenario_flags.without_text();
    return run_one(*plan, plan->seed, flags, variations.empty() ? source : "",
                   "drumlin-sim " + command + source + vary_flag, limits);
  }
  const auto scenario = scenario_flags.resolve();
  if (!scenario.ok()) return usage_error(scenario.status().message());
  const Plan plan = Origin{flags.seed, variations}.plan(*scenario);
  const std::string source =
      "--seed " + std::to_string(flags.seed) + vary_flag + scenario_flags.text();
  return run_one(plan, variations.empty() ? flags.seed : plan.seed, flags,
                 variations.empty() ? source : "", "drumlin-sim run " + source, limits);
}

// One subcommand: its flags and its action. Returns the exit code.
class Command {
 public:
  virtual ~Command() = default;
  virtual int execute() = 0;

  CLI::App* app = nullptr;

 protected:
  void add_limits() {
    add_time(*app, "--cpu-limit", limits_.cpu_seconds, "CPU time of one run")
        ->default_str(std::to_string(limits_.cpu_seconds) + "s");
  }
  void add_json() { app->add_flag("--json", json_, "print JSON on a terminal too, not a summary"); }
  bool prints_json() const { return json_ || isatty(STDOUT_FILENO) != 1; }
  Limits limits_;
  bool json_ = false;
};

class RunCommand : public Command {
 public:
  explicit RunCommand(CLI::App& root) {
    app = root.add_subcommand("run", "one run of a seed or a plan");
    seed_ = app->add_option("--seed", flags_.seed, "draw the plan from this seed");
    plan_ = app->add_option("--plan", flags_.plan_file, "run this plan");
    seed_->excludes(plan_);
    app->add_option("--vary", flags_.vary, "apply these variations, as a swarm printed them")
        ->type_name("N,N");
    scenario_.add(*app);
    for (const char* name : {"--scenario", "--duration", "--set"})
      plan_->excludes(app->get_option(name));
    app->add_option("--trace", flags_.trace_file, "write every event to this file");
    app->add_option("--log", flags_.log_file, "write the nodes' logs to this file")
        ->excludes(app->get_option("--trace"));
    app->add_option("--emit-plan", flags_.emit_file, "write the plan to this file first");
    add_json();
    add_limits();
  }
  int execute() override {
    if (seed_->empty() && plan_->empty()) return usage_error("run wants --seed or --plan");
    flags_.prints_json = prints_json();
    return run_command(flags_, scenario_, plan_->empty(), limits_);
  }

 private:
  RunFlags flags_;
  ScenarioFlags scenario_;
  CLI::Option* seed_ = nullptr;
  CLI::Option* plan_ = nullptr;
};

class ReplayCommand : public Command {
 public:
  explicit ReplayCommand(CLI::App& root) {
    app = root.add_subcommand("replay", "run a plan again");
    app->add_option("plan", flags_.plan_file, "the plan's file, or a lesson's name")->required();
    scenario_.add_without(*app);
    add_json();
    app->add_option("--trace", flags_.trace_file, "write every event to this file");
    app->add_option("--log", flags_.log_file, "write the nodes' logs to this file")
        ->excludes(app->get_option("--trace"));
    add_limits();
  }
  int execute() override {
    flags_.prints_json = prints_json();
    return run_command(flags_, scenario_, false, limits_);
  }

 private:
  RunFlags flags_;
  ScenarioFlags scenario_;
};

class PlayCommand : public Command {
 public:
  explicit PlayCommand(CLI::App& root) {
    limits_ = options_.limits;
    app = root.add_subcommand("play", "break a cluster in a browser, with eight lessons");
    CLI::Option* plan = app->add_option("plan", name_, "a plan's file, or a lesson's name");
    CLI::Option* port =
        app->add_option("--port", options_.port, "on 127.0.0.1; 0: any that is free")
            ->default_str(std::to_string(kUsualPlayPort));
    app->add_option("--record", record_, "write the lessons to this page, which needs no server")
        ->excludes(plan, port);
    add_limits();
  }
  int execute() override {
    if (!record_.empty()) return record_lessons(record_, limits_);
    options_.limits = limits_;
    if (lesson_named(name_) != nullptr) {
      options_.lesson = name_;
    } else if (!name_.empty()) {
      const auto text = text_of_plan(name_);
      const Status valid =
          text.ok() ? parse_plan(*text).status().with_context(name_) : text.status();
      if (!valid.ok()) return usage_error(valid.message());
      options_.plan = *text;
    }
    return play(options_);
  }

 private:
  PlayOptions options_;
  std::string name_;
  std::string record_;
};

class ExplainCommand : public Command {
 public:
  explicit ExplainCommand(CLI::App& root) {
    app = root.add_subcommand("explain", "run a plan or seed, and explain the run in an HTML page");
    plan_ = app->add_option("plan", plan_file_, "the plan's file, or a lesson's name");
    add_json();
    app->add_option("--seed", seed_, "draw the plan from this seed")->excludes(plan_);
    app->add_option("-o,--out", out_, "the HTML file to write")->required();
    scenario_.add(*app);
    for (const char* name : {"--scenario", "--duration", "--set"})
      plan_->excludes(app->get_option(name));
    add_limits();
  }
  int execute() override {
    if (plan_->empty() == app->get_option("--seed")->empty())
      return usage_error("explain wants a plan or --seed");
    if (!plan_->empty()) {
      const auto plan = load_plan(plan_file_, scenario_.without);
      if (!plan.ok()) return usage_error(plan.status().message());
      return explain(*plan,
                     "drumlin-sim replay " + shell_quoted(plan_file_) + scenario_.without_text(),
                     out_, limits_, prints_json());
    }
    const auto scenario = scenario_.resolve();
    if (!scenario.ok()) return usage_error(scenario.status().message());
    return explain(Origin{seed_, {}}.plan(*scenario),
                   "drumlin-sim run --seed " + std::to_string(seed_) + scenario_.text(), out_,
                   limits_, prints_json());
  }

 private:
  CLI::Option* plan_ = nullptr;
  std::string plan_file_, out_;
  uint64_t seed_ = 0;
  ScenarioFlags scenario_;
};

class SwarmCommand : public Command {
 public:
  explicit SwarmCommand(CLI::App& root) {
    options_.jobs = static_cast<size_t>(std::max(1L, sysconf(_SC_NPROCESSORS_ONLN)));
    options_.out = "build/sim-failures";
    app = root.add_subcommand("swarm",
                              "many seeds; a pipe gets a line of JSON for each, and a summary");
    app->add_option("--seeds", seeds_, "A..B, both included");
    for_ = add_time(*app, "--for", for_s_, "run for this long (90s, 8h), from seed A (or 1)");
    app->add_option("--jobs", options_.jobs, "runs at a time")->capture_default_str();
    app->add_option("--shard", part_, "I/N: every N-th seed, beginning with the I-th");
    app->add_option("--out", options_.out, "where plans that failed go")->capture_default_str();
    app->add_option("--page", options_.page, "write an HTML report to this file");
    shrink_ = add_time(*app, "--shrink", options_.shrink_s,
                       "time to shrink failed plans at the end (with --for: a tenth of it)", 0);
    app->add_option(
           "--vary", options_.vary,
           "percent of runs that vary plans which reached rare states (default with --for: 20)")
        ->check(CLI::Range(0, 90));
    app->add_option("--counters", options_.counters,
                    "preset coverage: add the edges that the seeds took to this directory");
    app->add_option("--keep", options_.keep,
                    "preset coverage: write the best plans for rare edges to this directory");
    app->add_flag("--stop-at-failure", options_.stop_at_failure,
                  "start no run after one has failed");
    add_json();
    scenario_.add(*app);
    add_limits();
  }
  int execute() override {
    const auto scenario = scenario_.resolve();
    if (!scenario.ok()) return usage_error(scenario.status().message());
    if (seeds_.empty() && for_->empty()) return usage_error("swarm wants --seeds or --for");
    if (!seeds_.empty() && !parse_seeds(seeds_, options_.first, options_.last)) {
      return usage_error("--seeds wants A..B");
    }
    if (!for_->empty()) {
      options_.for_s = for_s_;
      if (app->get_option("--vary")->empty()) options_.vary = kUsualVariations;
      if (shrink_->empty() && !options_.stop_at_failure) options_.shrink_s = for_s_ / 10;
      if (options_.shrink_s >= for_s_) return usage_error("--shrink wants less time than --for");
    }
    if (options_.jobs < 1) return usage_error("--jobs wants 1 or more");
    if (number_of_edges() == 0 && !(options_.counters.empty() && options_.keep.empty()))
      return usage_error("--counters and --keep want a build of the preset coverage");
    if (!options_.keep.empty() && options_.vary == 0) return usage_error("--keep wants --vary");
    if (!part_.empty() && !parse_part()) return usage_error("--shard wants I/N with 1 <= I <= N");
    options_.limits = limits_;
    options_.flags = scenario_.text();
    options_.prints_json = prints_json();
    return swarm(*scenario, options_);
  }

 private:
  static constexpr uint32_t kUsualVariations = 20;

  bool parse_part() {
    const size_t slash = part_.find('/');
    return slash != std::string::npos &&
           CLI::detail::lexical_cast(part_.substr(0, slash), options_.shard) &&
           CLI::detail::lexical_cast(part_.substr(slash + 1), options_.shards) &&
           options_.shard >= 1 && options_.shard <= options_.shards;
  }
  SwarmOptions options_;
  ScenarioFlags scenario_;
  std::string seeds_;
  std::string part_;
  double for_s_ = 0;
  CLI::Option* for_ = nullptr;
  CLI::Option* shrink_ = nullptr;
};

class ReportCommand : public Command {
 public:
  explicit ReportCommand(CLI::App& root) {
    app = root.add_subcommand("report", "merge the output of swarms into one summary and report");
    app->add_option("files", files_, "output files of swarms; - is standard input")->required();
    app->add_option("--page", page_, "write an HTML report to this file");
  }
  int execute() override { return merge(files_, page_); }

 private:
  std::vector<std::string> files_;
  std::string page_;
};

class ShrinkCommand : public Command {
 public:
  explicit ShrinkCommand(CLI::App& root) {
    options_.jobs = static_cast<size_t>(std::max(1L, sysconf(_SC_NPROCESSORS_ONLN)));
    app = root.add_subcommand("shrink", "find the smallest plan that fails in the same way");
    app->add_option("plan", options_.plan, "the failing plan's file")->required();
    add_time(*app, "--for", options_.for_s, "time limit of the search")->default_str("60s");
    app->add_option("--jobs", options_.jobs, "runs at a time")->capture_default_str();
    app->add_option("-o,--out", options_.out, "file for the smaller plan (default: PLAN.small)");
    add_json();
    add_limits();
  }
  int execute() override {
    if (options_.jobs < 1) return usage_error("--jobs wants 1 or more");
    if (options_.out.empty()) options_.out = options_.plan + ".small";
    options_.limits = limits_;
    options_.prints_json = prints_json();
    return shrink(options_);
  }

 private:
  ShrinkOptions options_;
};

class DeterminismCommand : public Command {
 public:
  explicit DeterminismCommand(CLI::App& root) {
    app = root.add_subcommand("check-determinism",
                              "the same run twice; the first event that differs is named");
    app->add_option("--seed,--seeds", seeds_, "N, or A..B")->required();
    app->add_option("--other", options_.other, "compare with this build of drumlin-sim");
    scenario_.add(*app);
    add_limits();
  }
  int execute() override {
    const auto scenario = scenario_.resolve();
    if (!scenario.ok()) return usage_error(scenario.status().message());
    if (!parse_seeds(seeds_, options_.first, options_.last))
      return usage_error("--seeds wants A..B");
    options_.limits = limits_;
    return check_determinism(*scenario, options_);
  }

 private:
  DeterminismOptions options_;
  ScenarioFlags scenario_;
  std::string seeds_;
};

class CorpusCommand : public Command {
 public:
  explicit CorpusCommand(CLI::App& root) {
    options_.jobs = static_cast<size_t>(std::max(1L, sysconf(_SC_NPROCESSORS_ONLN)));
    app = root.add_subcommand("corpus", "plans that once failed");
    app->require_subcommand(1);
    CLI::App* verify = app->add_subcommand("verify", "run them all: they must hold now");
    verify->add_option("directory", options_.directory, "where the plans are")
        ->capture_default_str();
    verify->add_option("--jobs", options_.jobs, "runs at a time")->capture_default_str();
    verify->add_flag("--json", json_, "print JSON on a terminal too, not a summary");
    add_time(*verify, "--cpu-limit", options_.limits.cpu_seconds, "CPU time of one run")
        ->default_str(std::to_string(options_.limits.cpu_seconds) + "s");
  }
  int execute() override {
    if (options_.jobs < 1) return usage_error("--jobs wants 1 or more");
    options_.prints_json = prints_json();
    return verify_corpus(options_);
  }

 private:
  CorpusOptions options_;
};

class EnumerateCommand : public Command {
 public:
  explicit EnumerateCommand(CLI::App& root) {
    app = root.add_subcommand("enumerate",
                              "all schedules of small cases of transactions; a line of JSON each");
    CLI::Option* names = app->add_option("names", options_.names, "only these cases");
    app->add_flag("--quick", options_.quick, "only the smallest cases")->excludes(names);
    app->add_flag("--list", options_.list, "only describe the cases");
    app->add_option("--out", options_.out, "where plans that failed go")->capture_default_str();
    add_limits();
  }
  int execute() override {
    options_.limits = limits_;
    return enumerate_cases(options_);
  }

 private:
  EnumerateOptions options_;
};

class BenchBugsCommand : public Command {
 public:
  explicit BenchBugsCommand(CLI::App& root) {
    app =
        root.add_subcommand("bench-bugs", "plant known bugs and look for them: the tester tested");
    app->add_option("--source", source_, "Drumlin's source tree (default: above this directory)");
    app->add_option("--seeds", seeds_, "how many seeds a mutant may live");
    app->add_option("--jobs", jobs_, "runs at a time");
    app->add_option("--out", out_, "write the table to this file too");
    app->add_flag("--list", list_, "only say what there is");
    app->add_option("names", names_, "only these mutants");
  }
  int execute() override {
    std::vector<std::string> arguments;
    const auto pass = [&](const char* flag, const std::string& value) {
      if (!value.empty()) arguments.insert(arguments.end(), {flag, value});
    };
    pass("--seeds", seeds_);
    pass("--jobs", jobs_);
    pass("--out", out_);
    if (list_) arguments.emplace_back("--list");
    arguments.insert(arguments.end(), names_.begin(), names_.end());
    return bench_bugs(source_, arguments);
  }

 private:
  std::string source_, seeds_, jobs_, out_;
  bool list_ = false;
  std::vector<std::string> names_;
};

}  // namespace

int main(int argc, char** argv) {
  CLI::App app(
      "Simulated Drumlin clusters: one seed is one run, event for event.\n"
      "Exit codes: 0 held, 2 usage, 10 safety violated, 11 liveness violated, 12 crash, 13 not\n"
      "deterministic, 14 inconclusive, 15 out of memory or time.");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string("drumlin-sim ") + kVersion);
  std::string mutant;
  app.add_option("--mutant", mutant, "run with this planted bug (see tools/mutants)")
      ->type_name("LIBRARY");
  PlayCommand play_command(app);
  RunCommand run_app(app);
  ReplayCommand replay(app);
  ExplainCommand explain_command(app);
  SwarmCommand swarm_command(app);
  ReportCommand report(app);
  ShrinkCommand shrink_command(app);
  DeterminismCommand determinism(app);
  CorpusCommand corpus(app);
  EnumerateCommand enumerate_command(app);
  BenchBugsCommand bench(app);
  // CLI11 reports an unknown command only as a missing one.
  const auto named = [&](const CLI::App* command) { return command->get_name() == argv[1]; };
  if (argc > 1 && argv[1][0] != '-' && app.get_subcommands(named).empty()) {
    return usage_error(
        "unknown command \"" + std::string(argv[1]) +
        "\" (play, run, replay, explain, swarm, report, shrink, check-determinism, corpus, "
        "enumerate, bench-bugs)");
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? 0 : kExitUsage;
  }
  if (!mutant.empty()) {
    const Status planted = plant(mutant);
    if (!planted.ok()) return usage_error("--mutant: " + planted.message());
  }
  const Status fit = self_test();
  if (!fit.ok()) return usage_error(fit.message());
  for (Command* command : std::initializer_list<Command*>{
           &play_command, &run_app, &replay, &explain_command, &swarm_command, &report,
           &shrink_command, &determinism, &corpus, &enumerate_command, &bench}) {
    if (command->app->parsed()) return command->execute();
  }
  return kExitUsage;
}
