// `drumlin admin replace` and `recover`.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "base/text/text.h"
#include "cli/admin/admin.h"
#include "cli/api_call.h"
#include "node/health/condition.h"
#include "observe/log.h"
#include "server/config/directories.h"

namespace drumlin::cli {
namespace {

constexpr Duration kLookAtCopies = 500ms;
constexpr Duration kRecoveryTime = 10min;
constexpr Duration kNewDriveTime = 1min;

// Restarting hundreds of shards takes longer than other requests.
Settings with_long_timeout(Settings settings) {
  settings.config.limits.request_timeout = kRecoveryTime;
  return settings;
}

struct Copies {
  std::string line;  // for display
  bool whole = false;
};

Copies copies_in(const schema::Copies& all) {
  const auto wanted = all.wanted;
  uint64_t shards = 0;
  uint64_t whole = 0;
  std::string others;
  for (const auto& [key, count] : all.shards) {
    shards += count;
    if (key == std::to_string(wanted)) {
      whole = count;
    } else if (key == "0") {
      others += fmt::format("; {} without a leader", count);
    } else {
      others += fmt::format("; {} with {}", count, key == "1" ? "one copy" : key + " copies");
    }
  }
  const bool complete = all.incomplete == 0;
  if (whole == shards && !complete) others = "; shard 0 waits for its further copies";
  return {fmt::format("{} of {} shards have {} good copies{}", whole, shards, wanted, others),
          whole == shards && complete};
}

int follow(Runtime& runtime, const Settings& settings) {
  std::string last;
  for (;;) {
    const auto answer = ask_node(runtime, settings, "GET", "/v1/copies");
    if (!answer.ok()) return print_error(answer.status());
    const Copies now = copies_in(*answer);
    if (now.line != last) fmt::print("{}\n", now.line);
    std::fflush(stdout);
    last = now.line;
    if (now.whole) return 0;
    if (!runtime.sleep_for(kLookAtCopies).ok()) return 1;
  }
}

void print_cost(const schema::Replacement& answer, const std::string& names, bool dry_run) {
  const uint64_t one_copy = answer.one_copy;
  fmt::print(
      "The old {} {}. It had copies of {}; of these {} one good copy left, and {} "
      "none.\n",
      answer.drives.empty() ? "disk of node " + names
                            : fmt::format("drive at {}", fmt::join(answer.drives, " and ")),
      dry_run ? "would be refused for good" : "is refused from now on",
      node::health::counted(answer.shards, "shard", "shards"),
      node::health::counted(one_copy, "has", "have"), answer.no_copy);
  if (const std::string_view loss = answer.loss; !loss.empty())
    fmt::print("{}:\n{}", dry_run ? "It would give up" : "Given up", loss);
  if (const uint64_t bodies = answer.unreadable_bodies) {
    fmt::print(
        "{} too few fragments on the drives that are in use; `drumlin admin verify` names their "
        "objects. Keep the data drives of node {}, and add them with `drumlin admin drive add "
        "--adopt`.\n",
        node::health::counted(bodies, "coded body has", "coded bodies have"), names);
  }
}

Result<uint64_t> node_at_path(const schema::Cluster& cluster, const std::string& word) {
  const std::string path = observe::json_safe(server::plain_path(word));
  std::vector<std::string> paths;
  for (const schema::ClusterNode& node : cluster.nodes) {
    if (node.drive == path) return node.id;
    if (!node.drive.empty()) paths.push_back(node.drive);
  }
  if (paths.empty()) {
    return bad_input(fmt::format(
        "\"{}\" is no node's id: only a server on several directories takes paths", word));
  }
  return bad_input(fmt::format(
      "{} stands for none of the server's drives, which are {}; `drumlin admin doctor` says more",
      path, fmt::join(paths, " ")));
}

Result<std::vector<uint64_t>> nodes_named(Runtime& runtime, const Settings& settings,
                                          const std::vector<std::string>& words) {
  std::vector<uint64_t> out;
  for (const std::string& word : words) {
    std::optional<uint64_t> id = parse_unsigned(word);
    if (!id) {
      DRUMLIN_ASSIGN(const schema::Cluster cluster,
                     ask_node(runtime, settings, "GET", "/v1/cluster"));
      DRUMLIN_ASSIGN(id, node_at_path(cluster, word));
    }
    out.push_back(*id);
  }
  return out;
}

// The launcher starts the new nodes, so the operator must hear if it cannot.
Status await_new_drives(Runtime& runtime, const Settings& settings,
                        const std::vector<uint64_t>& nodes) {
  const Instant limit = after(runtime.clock(), kNewDriveTime);
  for (;;) {
    DRUMLIN_ASSIGN(const schema::Cluster cluster,
                   ask_node(runtime, settings, "GET", "/v1/cluster"));
    const auto absent = std::ranges::find_if(cluster.nodes, [&](const schema::ClusterNode& node) {
      return !node.up && std::ranges::contains(nodes, node.id);
    });
    if (absent == cluster.nodes.end()) return {};
    if (runtime.clock().now() > limit) {
      return {Code::kUnavailable, "the old drive is retired, but no new one works yet: " +
                                      (absent->drive_problem.empty() ? "the server's log says why"
                                                                     : absent->drive_problem)};
    }
    DRUMLIN_TRY(runtime.sleep_for(kLookAtCopies));
  }
}

int replace(Runtime& runtime, const Settings& settings, const ReplaceFlags& flags) {
  const auto nodes = nodes_named(runtime, settings, flags.nodes);
  if (!nodes.ok()) {
    const int failed = print_error(nodes.status());
    return nodes.is(Code::kInvalidArgument) ? 2 : failed;
  }
  const std::string target =
      fmt::format("/v1/replace{}?nodes={}{}", flags.dry_run ? "/cost" : "", fmt::join(*nodes, ","),
                  flags.accept_loss ? "&accept-loss" : "");
  const auto answer =
      ask_node(runtime, with_long_timeout(settings), flags.dry_run ? "GET" : "POST", target);
  if (!answer.ok()) return print_error(answer.status());
  const std::string names = fmt::format("{}", fmt::join(*nodes, " and node "));
  const schema::Replacement replaced = *answer;
  print_cost(replaced, names, flags.dry_run);
  if (flags.dry_run) {
    fmt::print("Nothing was changed.\n");
    return 0;
  }
  if (!replaced.drives.empty()) {
    fmt::print(
        "This command ends when all copies are there again; Ctrl-C ends the command, not the work. "
        "Coded objects follow, as `drumlin admin coding` shows.\n");
    std::fflush(stdout);
    const Status started = await_new_drives(runtime, settings, *nodes);
    return started.ok() ? follow(runtime, settings) : print_error(started);
  }
  if (const uint64_t restarted = replaced.restarted) {
    fmt::print(
        "{} without a majority now run on the remaining nodes. If these are enough, they get all "
        "copies, and `drumlin admin drain` and `remove` then remove each lost node. Or, to keep "
        "its id:\n",
        node::health::counted(restarted, "shard", "shards"));
  }
  fmt::print(
      "Start node {} with an empty data directory, and keep its data drives. Unless cluster.nodes "
      "names both it and a node that still runs, leave that setting out, or it may found a second "
      "cluster, and add `--join ADDRESS --token TOKEN --set node.id=N`; `drumlin admin token` "
      "prints the first two. This command ends when all copies are there again; Ctrl-C ends the "
      "command, not the work.\n",
      names);
  return follow(runtime, settings);
}

int recover(Runtime& runtime, const Settings& settings, const std::vector<uint32_t>& shards,
            bool accept_loss) {
  for (const uint32_t shard : shards) {
    const auto answer =
        ask_node(runtime, with_long_timeout(settings), accept_loss ? "POST" : "GET",
                 fmt::format("/v1/shards/{}/{}", shard, accept_loss ? "accept-loss" : "loss"));
    if (!answer.ok()) return print_error(answer.status());
    const schema::AcceptedLoss accepted = *answer;
    const std::string& loss = accepted.loss;
    fmt::print("{}", loss);
    if (loss.empty()) fmt::print("shard {} goes on without what it has lost on this node\n", shard);
  }
  if (accept_loss) return 0;
  fmt::print("Nothing was changed. To proceed, repeat the command with --accept-loss.\n");
  return 2;
}

}  // namespace

int run_admin_replace(const Settings& settings, const ReplaceFlags& flags) {
  return run_client([&](Runtime& runtime) { return replace(runtime, settings, flags); });
}

int run_admin_recover(const Settings& settings, const std::vector<uint32_t>& shards,
                      bool accept_loss) {
  return run_client(
      [&](Runtime& runtime) { return recover(runtime, settings, shards, accept_loss); });
}

}  // namespace drumlin::cli
