// The conditions of remotes. `drumlin admin remote list` has the figures.
#include <fmt/format.h>

#include "base/text/duration.h"
#include "node/health/rules.h"

namespace drumlin::node::health {
namespace {

constexpr Duration kUnusualBacklog = 5min;

bool is_tier(const store::RemoteState& state) {
  return state.remote.kind == shard::Remote::Kind::kTier;
}

bool has_lost_bodies(const store::RemoteState& state) {
  return is_tier(state) && state.failed > 0;
}

const char* effect_of_waiting(const store::RemoteState& state) {
  if (is_tier(state)) return "bodies are not moved, and keep their room on the local disks";
  return state.remote.is_broker()
             ? "events wait, and the oldest are dropped beyond changes.consumer_bytes"
             : "versions are not copied, and lifecycle rules leave them alone";
}

void tier_body_failed(const Facts& facts, Findings& out) {
  for (const store::RemoteState& state : facts.remotes) {
    if (!has_lost_bodies(state)) continue;
    out.push_back({fmt::format("a body of the tier {} is missing or damaged ({})",
                               state.remote.name, observe::json_safe(state.error)),
                   "reads of its object get 500, unless the cluster still has a copy",
                   state.remedy});
  }
}

void remote_failing(const Facts& facts, Findings& out) {
  for (const store::RemoteState& state : facts.remotes) {
    // A paused tier is still read.
    const bool is_unused = state.remote.paused && state.usage.bodies == 0;
    if (state.error.empty() || has_lost_bodies(state) || is_unused) continue;
    out.push_back({fmt::format("the remote {} fails ({})", state.remote.name,
                               observe::json_safe(state.error)),
                   std::string(effect_of_waiting(state)) +
                       (state.usage.bodies > 0 ? "; reads of moved objects may get 503" : ""),
                   state.remedy});
  }
}

void remote_lagging(const Facts& facts, Findings& out) {
  for (const store::RemoteState& state : facts.remotes) {
    if (state.age <= kUnusualBacklog || !state.error.empty() || state.remote.paused) continue;
    out.push_back({fmt::format("the remote {} is more than {} behind", state.remote.name,
                               format_duration_ms(to_ms(kUnusualBacklog))),
                   "it lacks the latest changes",
                   "`drumlin admin remote list` shows whether the backlog shrinks; if not, raise "
                   "the remote's --bytes-per-s, or the speed of its server"});
  }
}

void remote_paused(const Facts& facts, Findings& out) {
  for (const store::RemoteState& state : facts.remotes) {
    if (!state.remote.paused) continue;
    out.push_back(
        {fmt::format("the remote {} is paused", state.remote.name), effect_of_waiting(state),
         fmt::format("run `drumlin admin remote resume {}` when this cluster is to use it",
                     state.remote.name)});
  }
}

constexpr Rule kRemoteRules[] = {
    {"tier_body_failed", Severity::kCritical, tier_body_failed},
    {"remote_failing", Severity::kWarning, remote_failing},
    {"remote_lagging", Severity::kWarning, remote_lagging},
    {"remote_paused", Severity::kNotice, remote_paused},
};

}  // namespace

std::span<const Rule> remote_rules() {
  return kRemoteRules;
}

}  // namespace drumlin::node::health
