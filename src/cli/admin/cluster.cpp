#include "cli/admin/cluster.h"

#include <fmt/format.h>
#include <algorithm>
#include <cstdio>
#include <functional>
#include "base/text/text.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

constexpr Duration kClusterPoll = 300ms;
constexpr Duration kProgressInterval = 2s;
constexpr Duration kNodeTimeout = 60s;  // the node that is asked may restart meanwhile

std::string ids_in(const json::value& object, std::string_view name) {
  std::string out;
  for (const json::value& id : object.at(name).as_array())
    out += (out.empty() ? "" : ",") + std::to_string(id.to_number<uint64_t>());
  return out;
}

// Of the member "coding", which a cluster has once it has used erasure coding.
uint64_t coding_count_in(const json::value& cluster, std::string_view name) {
  return cluster.as_object().contains("coding") ? count_in(cluster.at("coding"), name) : 0;
}

std::string progress_of_slots(const json::value& cluster) {
  const uint64_t slots = coding_count_in(cluster, "moving_slots");
  if (slots == 0) return {};
  return fmt::format("{} slots to move, {} fragments to copy\n", slots,
                     coding_count_in(cluster, "fragments_to_restore"));
}

// Only of nodes without replicas and slots, as the moves of those have lines of their own.
std::string removal_waits(const json::value& cluster) {
  std::string out;
  for (const json::value& node : cluster.at("nodes").as_array()) {
    if (node.as_object().contains("removal_waits") &&
        count_in(node, "replicas") + optional_count(node, "slots") == 0)
      out += "Waiting: " + text_in(node, "removal_waits") + "\n";
  }
  return out;
}

void print_nodes(const json::value& cluster) {
  constexpr std::string_view kRow = "{:>4}  {:<14} {:>8} {:>7} {:>5} {:>10} {:>10}  {:<21} {}\n";
  fmt::print(kRow, "node", "state", "replicas", "leaders", "slots", "objects", "free", "peer",
             "zone");
  for (const json::value& node : cluster.at("nodes").as_array()) {
    const bool up = node.at("up").as_bool();
    fmt::print(kRow, count_in(node, "id"), text_in(node, "state") + (up ? "" : ", down"),
               count_in(node, "replicas"), count_in(node, "leaders"), optional_count(node, "slots"),
               format_bytes(count_in(node, "bytes")),
               up ? format_bytes(count_in(node, "free_bytes")) : "-", text_in(node, "peer"),
               text_in(node, "zone"));
  }
  std::map<std::string, std::vector<uint64_t>> hosts;
  for (const json::value& node : cluster.at("nodes").as_array()) {
    if (node.as_object().contains("host") && !text_in(node, "host").empty())
      hosts[text_in(node, "host")].push_back(count_in(node, "id"));
  }
  for (const auto& [host, nodes] : hosts)
    fmt::print("Nodes on host {}: {}.\n", host, fmt::join(nodes, ", "));
  if (optional_count(cluster, "catalogue_copies") > count_in(cluster, "copies")) {
    fmt::print("Copies of shard 0, the catalogue: {}.\n", count_in(cluster, "catalogue_copies"));
  }
  if (optional_flag(cluster, "fixed") &&
      cluster.at("nodes").as_array().size() > count_in(cluster, "copies"))
    fmt::print(
        "The replicas of a dead node are not rebuilt until you run `drumlin admin balance`.\n");
  fmt::print("Copies of each shard: {} (replicas: {}). Balancing is {}.\n{}\n{}{}",
             count_in(cluster, "copies"), count_in(cluster, "replicas"),
             cluster.at("balance").as_bool() ? "on" : "off", progress_of_moves(cluster),
             progress_of_slots(cluster) + removal_waits(cluster), warnings_of(cluster));
}

void print_plan(const json::value& cluster) {
  for (const json::value& move : cluster.at("planned").as_array()) {
    fmt::print("shard {}: nodes {} -> {}, {} ({})\n", count_in(move, "shard"), ids_in(move, "from"),
               ids_in(move, "to"), format_bytes(count_in(move, "bytes")), text_in(move, "reason"));
  }
  fmt::print("{}\n{}Nothing was changed.\n", progress_of_moves(cluster), warnings_of(cluster));
}

// A shard that is between two leaders is missing from the plan.
Result<bool> is_at_rest(const json::value& cluster) {
  return count_in(cluster, "moves_left") == 0 &&
         std::ranges::none_of(cluster.at("shards").as_array(), [](const json::value& shard) {
           return count_in(shard, "leader") == 0;
         });
}

Status await_cluster(Runtime& runtime, const Settings& settings, const Awaited& awaited) {
  ProgressLines progress(runtime);
  const auto step = [&](const json::value& cluster) -> Result<bool> {
    DRUMLIN_ASSIGN(const bool done, awaited(cluster));
    if (done) {
      fmt::print("{}", warnings_of(cluster));
    } else if (count_in(cluster, "moves_left") == 0) {
      progress.show(progress_of_slots(cluster) + removal_waits(cluster) + warnings_of(cluster));
    } else {
      progress.show(progress_of_moves(cluster) + "\n" + progress_of_slots(cluster) +
                    warnings_of(cluster));
    }
    return done;
  };
  return await_answer(runtime, settings, "/v1/cluster", kClusterPoll, step);
}

int send_request(Runtime& runtime, const Settings& settings, std::string_view method,
                 const std::string& target, bool json, const ReportAnswer& report) {
  const auto answer = ask_api(runtime, settings, method, target);
  if (!answer.ok()) return print_error(answer.status());
  if (json) {
    fmt::print("{}", *answer);
    return 0;
  }
  const Status done = report(runtime, json::parse(*answer));
  return done.ok() ? 0 : print_error(done);
}

// False: the answer names no cost.
bool print_cost(const json::value& answer) {
  const json::value* const cost = answer.as_object().if_contains("cost");
  if (cost == nullptr) return false;
  for (const json::value& sentence : cost->as_array())
    fmt::print("Cost: {}\n", std::string_view(sentence.as_string()));
  std::fflush(stdout);
  return true;
}

struct ClusterCommand {
  std::string method;
  std::string target;
  std::function<void(const json::value&)> accepted;
  Awaited awaited = nullptr;
  std::string finished = {};
  bool costly = false;
};

int run_cluster_command(const Settings& settings, const ClusterCommand& command,
                        ClusterOutput output) {
  const auto report = [&](Runtime& runtime, const json::value& answer) -> Status {
    command.accepted(answer);
    if (!command.awaited || output.no_wait) return {};
    DRUMLIN_TRY(await_cluster(runtime, settings, command.awaited));
    fmt::print("{}\n", command.finished);
    return {};
  };
  if (command.costly)
    return run_costly_request(settings, command.method, command.target, output, report);
  return run_request(settings, command.method, command.target, output.json, report);
}

std::function<void(const json::value&)> saying(std::string line) {
  return [line = std::move(line)](const json::value& /*cluster*/) { fmt::print("{}\n", line); };
}

}  // namespace

std::string warnings_of(ObjectRef answer) {
  std::string out;
  for (const json::value& warning : answer.object.at("warnings").as_array())
    out += "Warning: " + std::string(warning.as_string()) + "\n";
  return out;
}

int run_request(const Settings& settings, std::string_view method, const std::string& target,
                bool json, const ReportAnswer& report) {
  return run_client([&](Runtime& runtime) {
    return send_request(runtime, settings, method, target, json, report);
  });
}

int run_costly_request(const Settings& settings, std::string_view method, const std::string& target,
                       ClusterOutput output, const ReportAnswer& report) {
  const std::string estimate =
      target + (target.find('?') == std::string::npos ? "?" : "&") + "dry-run";
  if (output.dry_run) {
    return run_request(
        settings, method, estimate, output.json,
        [](Runtime& /*runtime*/, const json::value& answer) {
          if (!print_cost(answer))
            fmt::print("This loses no data, and the cluster survives as much as now.\n");
          fmt::print("Nothing was changed.\n");
          return Status();
        });
  }
  return run_client([&](Runtime& runtime) {
    if (!output.json) {
      // Earlier releases know no dry run. Any other error is that of the request itself.
      const auto answer = ask_api(runtime, settings, method, estimate);
      if (answer.ok()) print_cost(json::parse(*answer));
    }
    return send_request(runtime, settings, method, target, output.json, report);
  });
}

Status await_answer(Runtime& runtime, const Settings& settings, std::string_view target,
                    Duration interval, const Awaited& awaited) {
  fmt::print("Ctrl-C ends this command, not the work.\n");
  std::fflush(stdout);
  Instant give_up = after(runtime.clock(), kNodeTimeout);
  for (;;) {
    const auto answer = ask_api(runtime, settings, "GET", target);
    if (!answer.ok() && runtime.clock().now() >= give_up) return answer.status();
    if (answer.ok()) {
      DRUMLIN_ASSIGN(const bool done, awaited(json::parse(*answer)));
      if (done) return {};
      give_up = after(runtime.clock(), kNodeTimeout);
    }
    DRUMLIN_TRY(runtime.sleep_for(interval));
  }
}

void ProgressLines::show(const std::string& lines) {
  if (lines == shown_ || runtime_.clock().now() < next_) return;
  shown_ = lines;
  fmt::print("{}", lines);
  std::fflush(stdout);
  next_ = after(runtime_.clock(), kProgressInterval);
}

std::string progress_of_moves(const json::value& cluster) {
  const uint64_t seconds = count_in(cluster, "seconds_left");
  if (count_in(cluster, "moves_left") == 0) return "No shard is moving.";
  return fmt::format(
      "{} shards to move, {} to copy, about {}", count_in(cluster, "moves_left"),
      format_bytes(count_in(cluster, "bytes_left")),
      seconds < 120 ? fmt::format("{} s", seconds) : fmt::format("{} min", seconds / 60));
}

int run_admin_cluster(const Settings& settings, bool json) {
  return run_cluster_command(settings, {"GET", "/v1/cluster", print_nodes}, {json});
}

int run_admin_token(const Settings& settings, uint64_t lifetime_s, bool json) {
  const auto print = [](const json::value& answer) {
    Endpoint member = Endpoint::parse(text_in(answer, "join")).value();
    if (node::is_wildcard(member.host)) member.host = "THIS_HOST";
    if (node::is_loopback(member.host))
      fmt::print("This node listens on loopback: set node.listen before other machines join.\n");
    fmt::print(
        "One node can join with this token, within {} s. Give a service the two values below as "
        "cluster.join and cluster.token. Start any other node with its --config FILE, or with "
        "--data DIR --listen ADDRESS, and:\n  drumlin server --join {} --token {}\n",
        count_in(answer, "lifetime_s"), member.to_string(), text_in(answer, "token"));
  };
  return run_cluster_command(
      settings, {"POST", fmt::format("/v1/cluster/tokens?lifetime={}", lifetime_s), print}, {json});
}

int run_admin_drain(const Settings& settings, uint64_t node, ClusterOutput output) {
  const Awaited is_empty = [node](const json::value& cluster) -> Result<bool> {
    for (const json::value& each : cluster.at("nodes").as_array()) {
      if (count_in(each, "id") != node) continue;
      if (text_in(each, "state") != "draining")
        return Status(Code::kAborted, fmt::format("node {} was resumed meanwhile", node));
      // The slots of a shard are unknown until its leader has counted them.
      return count_in(each, "replicas") == 0 && optional_count(each, "slots") == 0 &&
             coding_count_in(cluster, "uncounted_shards") == 0 &&
             !each.as_object().contains("removal_waits");
    }
    return true;
  };
  return run_cluster_command(
      settings,
      {"POST", fmt::format("/v1/cluster/nodes/{}/drain", node),
       saying(
           fmt::format("Node {0} is being emptied; `drumlin admin resume {0}` undoes that.", node)),
       is_empty, fmt::format("Node {0} is empty. Next: drumlin admin remove {0}", node),
       /*costly=*/true},
      output);
}

int run_admin_resume(const Settings& settings, uint64_t node, bool json) {
  return run_cluster_command(settings,
                             {"POST", fmt::format("/v1/cluster/nodes/{}/resume", node),
                              saying(fmt::format("Node {} is not being drained.", node))},
                             {json});
}

int run_admin_remove(const Settings& settings, uint64_t node, bool json) {
  return run_cluster_command(
      settings,
      {"DELETE", fmt::format("/v1/cluster/nodes/{}", node),
       saying(fmt::format("Node {} is removed, and stops. Wipe its disk, which still has keys.",
                          node))},
      {json});
}

int run_admin_replicas(const Settings& settings, uint64_t count, ClusterOutput output) {
  const auto print = [count](const json::value& cluster) {
    fmt::print("Copies of each shard from now on: {}.\n", count_in(cluster, "copies"));
    if (count == 1) fmt::print("With one copy, the loss of any disk loses data.\n");
  };
  return run_cluster_command(settings,
                             {"POST", fmt::format("/v1/cluster/replicas?count={}", count), print,
                              is_at_rest, "No shard is moving any more.", /*costly=*/true},
                             output);
}

int run_admin_move(const Settings& settings, uint64_t shard, uint64_t from, uint64_t to,
                   ClusterOutput output) {
  const Awaited has_moved = [shard, to](const json::value& cluster) -> Result<bool> {
    const bool moving = std::ranges::any_of(
        cluster.at("moving").as_array(),
        [&](const json::value& move) { return count_in(move, "shard") == shard; });
    const auto& holders = cluster.at("shards").at(shard).at("holders").as_array();
    if (moving || std::ranges::count(holders, json::value(to)) > 0) return !moving;
    return Status(Code::kAborted,
                  fmt::format("the move was cancelled: node {} is down, full or drained", to));
  };
  return run_cluster_command(
      settings,
      {"POST", fmt::format("/v1/cluster/moves?shard={}&from={}&to={}", shard, from, to),
       saying(fmt::format("Shard {} moves from node {} to node {}.", shard, from, to)), has_moved,
       "It has moved, and stays there until the next `drumlin admin balance`."},
      output);
}

int run_admin_balance(const Settings& settings, const std::string& mode, ClusterOutput output) {
  ClusterCommand command{"POST", "/v1/cluster/balance", saying("Balancing is on."), is_at_rest,
                         "No shard is moving any more."};
  if (mode != "on") {
    command = {"POST", command.target + "?" + mode,
               mode == "off" ? saying("Balancing is off. Drains and repairs go on.") : print_plan};
  }
  return run_cluster_command(settings, command, output);
}

}  // namespace drumlin::cli
