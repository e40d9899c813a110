// The parts of run.h that describe a run to scripts.
#include <fmt/format.h>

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

int Report::exit_code() const {
  if (outcome == RunOutcome::kPass) return kExitHeld;
  if (outcome == RunOutcome::kInconclusive) return kExitInconclusive;
  if (failure_class.starts_with("safety")) return kExitSafety;
  if (failure_class.starts_with("liveness")) return kExitLiveness;
  if (failure_class.starts_with("resources")) return kExitResources;
  return kExitCrash;
}

}  // namespace drumlin::sim
