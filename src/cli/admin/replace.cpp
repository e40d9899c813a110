// `drumlin admin replace` and `recover`.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>

#include "cli/admin/admin.h"
#include "cli/api_call.h"
#include "node/health/condition.h"

namespace drumlin::cli {
namespace {

constexpr Duration kLookAtCopies = 500ms;
constexpr Duration kRecoveryTime = 10min;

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
      "The old disk of node {} {}. It had copies of {}; of these {} one good copy left, and {} "
      "none.\n",
      names, dry_run ? "would be refused for good" : "is refused from now on",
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

int replace(Runtime& runtime, const Settings& settings, const ReplaceFlags& flags) {
  const std::string target =
      fmt::format("/v1/replace{}?nodes={}{}", flags.dry_run ? "/cost" : "",
                  fmt::join(flags.nodes, ","), flags.accept_loss ? "&accept-loss" : "");
  const auto answer =
      ask_node(runtime, with_long_timeout(settings), flags.dry_run ? "GET" : "POST", target);
  if (!answer.ok()) return print_error(answer.status());
  const std::string names = fmt::format("{}", fmt::join(flags.nodes, " and node "));
  const schema::Replacement replaced = *answer;
  print_cost(replaced, names, flags.dry_run);
  if (flags.dry_run) {
    fmt::print("Nothing was changed.\n");
    return 0;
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
