// The parts of run.h that describe a run to scripts.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "sim/rocksdb/rocksdb.h"
#include "sim/run/run.h"
#include "sim/run/version.h"
#include "tls/version.h"

namespace drumlin::sim {
namespace {

std::string_view name_of(RunOutcome outcome) {
  switch (outcome) {
    case RunOutcome::kPass:
      return "pass";
    case RunOutcome::kFail:
      return "fail";
    case RunOutcome::kInconclusive:
      return "inconclusive";
  }
  DRUMLIN_UNREACHABLE("outcome");
}

}  // namespace

Report no_report(uint64_t seed, RunOutcome outcome, std::string failure_class, std::string detail) {
  Report out;
  out.seed = seed;
  out.outcome = outcome;
  out.failure_class = std::move(failure_class);
  out.detail = std::move(detail);
  return out;
}

Report report_of(World& world, const Verdict& verdict, const OpCounts& ops) {
  Report out;
  out.seed = world.seed();
  out.outcome = verdict.violated() ? RunOutcome::kFail : RunOutcome::kPass;
  out.trace_hash = world.trace().hash();
  out.events = world.events();
  out.ops = ops;
  out.faults = world.counters().all();
  out.probes = world.chaos().probes();
  out.evaluations = verdict.evaluations();
  out.simulated_s = to_seconds(world.now().time_since_epoch()) - 1;  // the world begins at 1 s
  if (!verdict.violated()) return out;
  static constexpr std::array<std::string_view, 4> kNames = {"none", "safety", "liveness", "crash"};
  out.failure_class =
      fmt::format("{}/{}", kNames[static_cast<size_t>(verdict.kind())], verdict.checker());
  out.detail = verdict.what();
  return out;
}

std::string Report::to_json(double wall_s, const std::string& replay) const {
  namespace json = boost::json;
  json::object out;
  out["seed"] = seed;
  out["outcome"] = name_of(outcome);
  out["class"] = failure_class;
  if (!detail.empty()) out["detail"] = detail;
  out["trace_hash"] = fmt::format("{:016x}", trace_hash);
  out["events"] = events;
  out["ops"] = ops.begun;
  out["ops_answered"] = ops.answered;
  out["ops_succeeded"] = ops.succeeded;
  out["ops_unknown"] = ops.unknown;
  json::object families;
  for (const auto& [name, count] : faults) {
    families[name] = json::object{{"injected", count.injected}, {"effective", count.effective}};
  }
  out["faults"] = std::move(families);
  json::object checks;
  for (const auto& [name, count] : evaluations)
    checks[name] = count;
  out["checks"] = std::move(checks);
  json::object reached;
  for (const auto& [name, count] : probes)
    reached[name] = count;
  out["probes"] = std::move(reached);
  if (!schedule.empty()) {
    out["rig"] = rig;
    out["schedule"] = json::array(schedule.begin(), schedule.end());
  }
  out["simulated_s"] = simulated_s;
  out["wall_s"] = wall_s;
  out["replay"] = replay;
  out["version"] = kVersion;
  out["rocksdb"] = rocksdb_version();
  out["openssl"] = tls::openssl_version();
  out["compiler"] = __VERSION__;
  return json::serialize(out);
}

void Report::require_evidence(const Plan& plan) {
  outcome = RunOutcome::kInconclusive;
  if (ops.begun == 0 || (plan.ops.empty() && !plan.has_site_clients())) {
    failure_class = "no operations";
    return;
  }
  for (const std::string checker :
       {"election", "vote", "completeness", "commit", "durability", "gate", "apply", "recovery",
        "floor", "linearizable", "digest", "progress"}) {
    if (evaluations.contains(checker)) continue;
    if (plan.founders() == 1 && checker == "gate") continue;  // no peers
    // Those two judge the S3 clients.
    if (plan.ops.empty() && (checker == "floor" || checker == "linearizable")) continue;
    // No progress is required.
    if (plan.budget == 0 && checker == "progress") continue;
    failure_class = "unchecked";
    detail = fmt::format("checker \"{}\" never ran", checker);
    return;
  }
  // Many requests are answered as they must be, but do not succeed: those for missing objects, and
  // those of strangers.
  if (ops.answered * 5 < ops.begun || ops.succeeded * 20 < ops.begun) {
    failure_class = "too few operations";
    detail =
        fmt::format("{} of {} were answered, {} succeeded", ops.answered, ops.begun, ops.succeeded);
    return;
  }
  const auto was_felt = [](const auto& family) { return family.second.effective > 0; };
  if (!plan.faults.empty() && std::ranges::none_of(faults, was_felt)) {
    failure_class = "no fault was felt";
    return;
  }
  outcome = RunOutcome::kPass;
}

void Report::call_not_survivable(const std::string& why) {
  detail = outcome == RunOutcome::kFail
               ? fmt::format("{}; this led to {}: {}", why, failure_class, detail)
               : why;
  outcome = RunOutcome::kInconclusive;
  failure_class = "more than can be survived";
}

int Report::exit_code() const {
  if (outcome == RunOutcome::kPass) return kExitHeld;
  if (outcome == RunOutcome::kInconclusive) return kExitInconclusive;
  if (failure_class.starts_with("safety")) return kExitSafety;
  if (failure_class.starts_with("liveness")) return kExitLiveness;
  if (failure_class.starts_with("resources")) return kExitResources;
  return kExitCrash;
}

}  // namespace drumlin::sim
