#include "cli/admin/cluster.h"

#include <fmt/format.h>
#include <algorithm>
#include <cstdio>
#include <functional>
#include <set>
#include "base/text/text.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

constexpr Duration kClusterPoll = 300ms;
constexpr Duration kProgressInterval = 2s;
constexpr Duration kNodeTimeout = 60s;  // the node that is asked may restart meanwhile

std::string comma_separated(const schema::NodeIds& ids) {
  std::string out;
  for (const NodeId id : ids)
    out += (out.empty() ? "" : ",") + id.to_string();
  return out;
}

std::string progress_of_shards(const schema::Cluster& cluster) {
  return progress_of_moves({cluster.moves_left, cluster.bytes_left, cluster.seconds_left});
}

std::string progress_of_slots(const schema::Cluster& cluster) {
  if (!cluster.coding || cluster.coding->moving_slots == 0) return {};
  return fmt::format("{} slots to move, {} fragments to copy\n", cluster.coding->moving_slots,
                     cluster.coding->fragments_to_restore);
}

// Only of nodes without replicas and slots, as the moves of those have lines of their own.
std::string removal_waits(const schema::Cluster& cluster) {
  std::string out;
  for (const schema::ClusterNode& node : cluster.nodes) {
    if (!node.removal_waits.empty() && node.replicas + node.slots == 0)
      out += "Waiting: " + node.removal_waits + "\n";
  }
  return out;
}

void print_nodes(const schema::Cluster& cluster) {
  constexpr std::string_view kRow = "{:>4}  {:<14} {:>8} {:>7} {:>5} {:>10} {:>10}{}  {:<21} {}\n";
  const auto any = [&](const auto& has) { return std::ranges::any_of(cluster.nodes, has); };
  const bool has_system = any([](const auto& node) { return node.system_free_bytes.has_value(); });
  const bool has_drives = any([](const auto& node) { return !node.drive.empty(); });
  const auto system_column = [&](const std::string& text) {
    return has_system ? fmt::format(" {:>11}", text) : "";
  };
  const auto bytes = [](std::optional<uint64_t> n) { return n ? format_bytes(*n) : "-"; };
  fmt::print(kRow, "node", "state", "replicas", "leaders", "slots", "objects", "free",
             system_column("system free"), "peer", has_drives ? "drive" : "zone");
  for (const schema::ClusterNode& node : cluster.nodes) {
    fmt::print(kRow, node.id, node.state + (node.up ? "" : ", down"), node.replicas, node.leaders,
               node.slots, format_bytes(node.bytes), bytes(node.free_bytes),
               system_column(bytes(node.system_free_bytes)), node.peer,
               has_drives ? node.drive : node.zone);
  }
  if (has_system) fmt::print("Metadata and small objects can use only the system drives.\n");
  for (const schema::ClusterNode& node : cluster.nodes) {
    if (!node.drive_problem.empty()) fmt::print("Node {}: {}.\n", node.id, node.drive_problem);
  }
  std::map<std::string, std::vector<uint64_t>> hosts;
  for (const schema::ClusterNode& node : cluster.nodes) {
    if (!node.host.empty()) hosts[node.host].push_back(node.id);
  }
  for (const auto& [host, nodes] : hosts)
    fmt::print("Nodes on host {}: {}.\n", host, fmt::join(nodes, ", "));
  if (cluster.catalogue_copies > cluster.copies) {
    fmt::print("Copies of shard 0, the catalogue: {}.\n", cluster.catalogue_copies);
  }
  if (cluster.fixed && cluster.nodes.size() > cluster.copies)
    fmt::print(
        "The replicas of a dead node are not rebuilt until you run `drumlin admin balance`.\n");
  fmt::print("Copies of each shard: {} (replicas: {}). Balancing is {}.\n{}\n{}{}", cluster.copies,
             cluster.replicas, cluster.balance ? "on" : "off", progress_of_shards(cluster),
             progress_of_slots(cluster) + removal_waits(cluster), warning_lines(cluster.warnings));
}

void print_plan(const schema::Cluster& cluster) {
  for (const schema::Move& move : cluster.planned) {
    fmt::print("shard {}: nodes {} -> {}, {} ({})\n", move.shard, comma_separated(move.from),
               comma_separated(move.to), format_bytes(move.bytes), move.reason);
  }
  fmt::print("{}\n{}Nothing was changed.\n", progress_of_shards(cluster),
             warning_lines(cluster.warnings));
}

// A shard that is between two leaders is missing from the plan.
Result<bool> is_at_rest(const schema::Cluster& cluster) {
  return cluster.moves_left == 0 &&
         std::ranges::none_of(cluster.shards,
                              [](const schema::ClusterShard& shard) { return shard.leader == 0; });
}

Status await_cluster(Runtime& runtime, const Settings& settings, const Awaited& awaited) {
  ProgressLines progress(runtime);
  const auto step = [&](const AnyAnswer& answer) -> Result<bool> {
    DRUMLIN_ASSIGN(const bool done, awaited(answer));
    const schema::Cluster cluster = answer;
    if (done) {
      fmt::print("{}", warning_lines(cluster.warnings));
    } else if (cluster.moves_left == 0) {
      progress.show(progress_of_slots(cluster) + removal_waits(cluster) +
                    warning_lines(cluster.warnings));
    } else {
      progress.show(progress_of_shards(cluster) + "\n" + progress_of_slots(cluster) +
                    warning_lines(cluster.warnings));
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
  const Status done = report(runtime, {json::parse(*answer)});
  return done.ok() ? 0 : print_error(done);
}

// False: the answer names no cost.
bool print_cost(const json::value& answer, std::set<std::string>& printed) {
  const json::value* const cost = answer.as_object().if_contains("cost");
  if (cost == nullptr) return false;
  for (const json::value& sentence : cost->as_array()) {
    const auto [text, is_new] = printed.emplace(sentence.as_string());
    if (is_new) fmt::print("Cost: {}\n", *text);
  }
  std::fflush(stdout);
  return true;
}

struct ClusterCommand {
  std::string method;
  std::string target;
  std::function<void(const AnyAnswer&)> accepted;
  Awaited awaited = nullptr;
  std::string finished = {};
  bool costly = false;
};

int run_cluster_command(const Settings& settings, const ClusterCommand& command,
                        ClusterOutput output) {
  const auto report = [&](Runtime& runtime, const AnyAnswer& answer) -> Status {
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

std::function<void(const AnyAnswer&)> saying(std::string line) {
  return [line = std::move(line)](const AnyAnswer& /*cluster*/) { fmt::print("{}\n", line); };
}

}  // namespace

std::string warning_lines(const schema::Strings& warnings) {
  std::string out;
  for (const std::string& warning : warnings)
    out += "Warning: " + warning + "\n";
  return out;
}

int run_request(const Settings& settings, std::string_view method, const std::string& target,
                bool json, const ReportAnswer& report) {
  return run_client([&](Runtime& runtime) {
    return send_request(runtime, settings, method, target, json, report);
  });
}

int run_costly_request(const Settings& settings, std::string_view method, const std::string& target,
                       ClusterOutput output, const ReportAnswer& report, const Caveat& caveat) {
  const std::string estimate =
      target + (target.find('?') == std::string::npos ? "?" : "&") + "dry-run";
  std::set<std::string> printed;
  if (output.dry_run) {
    return run_request(settings, method, estimate, output.json,
                       [&](Runtime& /*runtime*/, const AnyAnswer& answer) {
                         std::string verdict = caveat ? caveat(answer) : "";
                         if (verdict.empty())
                           verdict = "This loses no data, and the cluster survives as much as now.";
                         if (!print_cost(answer.value, printed)) fmt::print("{}\n", verdict);
                         fmt::print("Nothing was changed.\n");
                         return Status();
                       });
  }
  return run_client([&](Runtime& runtime) {
    if (!output.json) {
      // Earlier releases know no dry run. Any other error is that of the request itself.
      const auto answer = ask_api(runtime, settings, method, estimate);
      if (answer.ok()) print_cost(json::parse(*answer), printed);
    }
    // The cost may have risen since the estimate.
    return send_request(runtime, settings, method, target, output.json,
                        [&](Runtime& same, const AnyAnswer& answer) {
                          print_cost(answer.value, printed);
                          return report(same, answer);
                        });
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
      DRUMLIN_ASSIGN(const bool done, awaited({json::parse(*answer)}));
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

std::string progress_of_moves(const schema::MoveBacklog& left) {
  const uint64_t seconds = left.seconds_left;
  if (left.moves_left == 0) return "No shard is moving.";
  return fmt::format(
      "{} shards to move, {} to copy, about {}", left.moves_left, format_bytes(left.bytes_left),
      seconds < 120 ? fmt::format("{} s", seconds) : fmt::format("{} min", seconds / 60));
}

int run_admin_cluster(const Settings& settings, bool json) {
  return run_cluster_command(settings, {"GET", "/v1/cluster", print_nodes}, {json});
}

int run_admin_token(const Settings& settings, uint64_t lifetime_s, bool json) {
  const auto print = [](const schema::JoinToken& answer) {
    Endpoint member = Endpoint::parse(answer.join).value();
    if (node::is_wildcard(member.host)) member.host = "THIS_HOST";
    if (node::is_loopback(member.host))
      fmt::print("This node listens on loopback: set node.listen before other machines join.\n");
    fmt::print(
        "One node can join with this token, within {} s. Give a service the two values below as "
        "cluster.join and cluster.token. Start any other node with its --config FILE, or with "
        "--data DIR --listen ADDRESS, and:\n  drumlin server --join {} --token {}\n",
        answer.lifetime_s, member.to_string(), answer.token);
  };
  return run_cluster_command(
      settings, {"POST", fmt::format("/v1/cluster/tokens?lifetime={}", lifetime_s), print}, {json});
}

int run_admin_drain(const Settings& settings, uint64_t node, ClusterOutput output) {
  const Awaited is_empty = [node](const schema::Cluster& cluster) -> Result<bool> {
    for (const schema::ClusterNode& each : cluster.nodes) {
      if (each.id != node) continue;
      if (each.state != "draining")
        return Status(Code::kAborted, fmt::format("node {} was resumed meanwhile", node));
      // The slots of a shard are unknown until its leader has counted them.
      return each.replicas == 0 && each.slots == 0 &&
             (!cluster.coding || cluster.coding->uncounted_shards == 0U) &&
             each.removal_waits.empty();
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
  const auto print = [count](const schema::Cluster& cluster) {
    fmt::print("Copies of each shard from now on: {}.\n", cluster.copies);
    if (count == 1) fmt::print("With one copy, the loss of any disk loses data.\n");
  };
  return run_cluster_command(settings,
                             {"POST", fmt::format("/v1/cluster/replicas?count={}", count), print,
                              is_at_rest, "No shard is moving any more.", /*costly=*/true},
                             output);
}

int run_admin_move(const Settings& settings, uint64_t shard, uint64_t from, uint64_t to,
                   ClusterOutput output) {
  const Awaited has_moved = [shard, to](const schema::Cluster& cluster) -> Result<bool> {
    const bool moving = std::ranges::count(cluster.moving, shard, &schema::Move::shard) > 0;
    if (moving || cluster.shards.at(shard).holders.contains(NodeId(to))) return !moving;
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
