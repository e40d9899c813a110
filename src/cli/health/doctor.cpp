#include "cli/health/doctor.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/admin/cluster.h"
#include "cli/admin/remotes/remote_commands.h"
#include "cli/admin/site.h"
#include "cli/api_call.h"
#include "host/operator.h"
#include "node/health/verdicts.h"
#include "observe/escape.h"

namespace drumlin::cli {
namespace {

constexpr Duration kCanStopInterval = 500ms;
constexpr Duration kAskedNodeTimeout = 20s;  // the node that is asked may be starting

int print_failure(const Status& failed) {
  if (!failed.is(Code::kNotFound)) return print_error(failed);
  return print_error({Code::kUnsupported,
                      "this node runs an earlier release: ask one that is upgraded, or use "
                      "`drumlin admin status`"});
}

std::string verdict_text(const schema::StopVerdict& verdict) {
  const uint64_t id = verdict.node;
  if (verdict.can_stop) return fmt::format("Node {} can stop.\n", id);
  std::string out =
      fmt::format("Node {} cannot stop{}:\n", id, verdict.waiting_helps ? " now" : " unnoticed");
  for (const std::string& obstacle : verdict.obstacles)
    out += fmt::format("  {}\n", obstacle);
  return out;
}

int ask_can_stop(Runtime& runtime, const Settings& settings, const CanStopFlags& flags, bool json) {
  const std::string target =
      flags.node == 0 ? "/v1/can-stop" : fmt::format("/v1/can-stop?node={}", flags.node);
  ProgressLines progress(runtime);
  Duration pause = std::chrono::seconds(flags.delay_s);
  Instant give_up = after(runtime.clock(), pause + kAskedNodeTimeout);
  for (; runtime.sleep_for(pause).ok(); pause = kCanStopInterval) {
    const auto answer = ask_api(runtime, settings, "GET", target);
    if (!answer.ok()) {
      if (flags.wait && answer.is(Code::kUnavailable) && runtime.clock().now() < give_up) continue;
      return print_failure(answer.status());
    }
    give_up = after(runtime.clock(), kAskedNodeTimeout);
    const schema::StopVerdict verdict = AnyAnswer{json::parse(*answer)};
    const bool can_stop = verdict.can_stop;
    if (can_stop || !flags.wait || !verdict.waiting_helps) {
      fmt::print("{}", json ? *answer : verdict_text(verdict));
      return can_stop ? 0 : 1;
    }
    if (!json) progress.show(verdict_text(verdict));
  }
  return 1;
}

// Nodes that cannot be reached come before the other warnings, with their consequences.
std::string report_text(node::health::Conditions conditions) {
  using node::health::Condition;
  const node::health::Conditions consequences = node::health::take_consequences(conditions);
  const auto comes_first = [](const Condition& each) {
    return each.severity == node::health::Severity::kCritical || each.id == "node_unreachable";
  };
  const auto rest = std::stable_partition(conditions.begin(), conditions.end(), comes_first);
  std::string out = conditions_text({conditions.begin(), rest}, /*name_nodes=*/true);
  for (const Condition& each : consequences) {
    out += fmt::format("  meanwhile: {} [{}, {}]\n", each.cause, each.id,
                       node::health::nodes_text(each.nodes));
  }
  return out + conditions_text({rest, conditions.end()}, /*name_nodes=*/true);
}

}  // namespace

std::string conditions_text(const node::health::Conditions& conditions, bool name_nodes) {
  std::string out;
  for (const node::health::Condition& each : conditions) {
    std::string severity(name_of(each.severity));
    severity.front() = static_cast<char>(severity.front() - 'a' + 'A');
    out += fmt::format("{}: {} [{}{}]\n  clients notice: {}\n  next: {}\n", severity, each.cause,
                       each.id, name_nodes ? ", " + node::health::nodes_text(each.nodes) : "",
                       each.effect, each.next);
  }
  return observe::escape_controls(out);
}

std::string health_in_status(const schema::NodeStatus& status) {
  if (!status.conditions) {
    return warning_lines(status.warnings) +
           "This node runs an earlier release: its own `drumlin admin status` shows more.\n";
  }
  const node::health::Conditions conditions = node::health::from_schema(*status.conditions);
  return conditions_text(conditions, /*name_nodes=*/false) +
         (node::health::is_healthy(conditions) ? "This node sees no problem. " : "") +
         "`drumlin admin doctor` checks all nodes.\n";
}

int run_admin_doctor(const Settings& settings, const std::string& bundle, bool json) {
  return run_client([&](Runtime& runtime) {
    const auto answer =
        ask_api(runtime, settings, "GET", bundle.empty() ? "/v1/health" : "/v1/health/bundle");
    if (!answer.ok()) return print_failure(answer.status());
    schema::Health health = AnyAnswer{json::parse(*answer)};
    for (schema::CheckedNode& node : health.nodes)
      node.details.reset();
    const bool healthy = health.healthy;
    if (json) {
      fmt::print("{}", schema::text_of(health));
    } else {
      if (health.site) fmt::print("{}\n", site_in_words(*health.site));
      if (!health.remotes.empty()) fmt::print("{}\n", remotes_in_words(health.remotes));
      fmt::print("{}", report_text(node::health::from_schema(health.conditions)));
      fmt::print("{}\n",
                 healthy ? fmt::format("The cluster is healthy: {} checked.",
                                       node::health::counted(health.nodes.size(), "node", "nodes"))
                         : "The cluster is NOT healthy.");
    }
    if (!bundle.empty()) {
      Status written;
      runtime.offload([&] {
        written = host::write_private_file(host::absolute_path(bundle), *answer,
                                           host::Existing::kReplace);
      });
      if (!written.ok()) return print_error(written.with_context("--bundle"));
      fmt::print(stderr, "Wrote {}. It has no secrets, but addresses and names of objects.\n",
                 bundle);
    }
    return healthy ? 0 : 1;
  });
}

int run_admin_can_stop(const Settings& settings, const CanStopFlags& flags, bool json) {
  return run_client([&](Runtime& runtime) { return ask_can_stop(runtime, settings, flags, json); });
}

}  // namespace drumlin::cli
