// `drumlin admin replace` and `recover`.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <cstdio>

#include "cli/admin/admin.h"
#include "cli/api_call.h"

namespace drumlin::cli {
namespace {

namespace json = boost::json;

constexpr Duration kLookAtCopies = 500ms;
constexpr Duration kRecoveryTime = 10min;

// Restarting hundreds of shards takes longer than other requests.
Settings with_patience(Settings settings) {
  settings.config.limits.request_timeout = kRecoveryTime;
  return settings;
}

// An older node does not say it.
std::string loss_in(const json::value& answer) {
  const json::value* const loss = answer.as_object().if_contains("loss");
  return loss == nullptr ? "" : std::string(loss->as_string());
}

std::string plural(uint64_t count, const char* one, const char* many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

struct Copies {
  std::string line;  // for display
  bool whole = false;
};

Copies copies_in(const std::string& answer) {
  const json::value parsed = json::parse(answer);
  const json::object& all = parsed.as_object();
  const auto wanted = all.at("wanted").to_number<uint64_t>();
  uint64_t shards = 0;
  uint64_t whole = 0;
  std::string others;
  for (const auto& [key, value] : all.at("shards").as_object()) {
    const auto count = value.to_number<uint64_t>();
    shards += count;
    if (key == std::to_string(wanted)) {
      whole = count;
    } else if (key == "0") {
      others += fmt::format("; {} without a leader", count);
    } else {
      others += fmt::format("; {} with {}", count,
                            key == "1" ? "one copy" : std::string(key) + " copies");
    }
  }
  const json::value* const incomplete = all.if_contains("incomplete");
  const bool complete = incomplete == nullptr || incomplete->to_number<uint64_t>() == 0;
  if (whole == shards && !complete) others = "; shard 0 waits for its further copies";
  return {fmt::format("{} of {} shards have {} good copies{}", whole, shards, wanted, others),
          whole == shards && complete};
}

int follow(Runtime& runtime, const Settings& settings) {
  std::string last;
  for (;;) {
    const auto answer = ask_api(runtime, settings, "GET", "/v1/copies");
    if (!answer.ok()) return print_error(answer.status());
    const Copies now = copies_in(*answer);
    if (now.line != last) fmt::print("{}\n", now.line);
    std::fflush(stdout);
    last = now.line;
    if (now.whole) return 0;
    if (!runtime.sleep_for(kLookAtCopies).ok()) return 1;
  }
}

// 0 if an older node does not say it.
uint64_t number_in(const json::value& answer, const char* name) {
  const json::value* const number = answer.as_object().if_contains(name);
  return number == nullptr ? 0 : number->to_number<uint64_t>();
}

void print_cost(const json::value& answer, const std::string& names, bool dry_run) {
  const uint64_t one_copy = number_in(answer, "one_copy");
  fmt::print(
      "The old disk of node {} {}. It had copies of {}; of these {} one good copy left, and {} "
      "none.\n",
      names, dry_run ? "would be refused for good" : "is refused from now on",
      plural(number_in(answer, "shards"), "shard", "shards"), plural(one_copy, "has", "have"),
      number_in(answer, "no_copy"));
  if (!loss_in(answer).empty())
    fmt::print("{}:\n{}", dry_run ? "It would give up" : "Given up", loss_in(answer));
  if (const uint64_t bodies = number_in(answer, "unreadable_bodies")) {
    fmt::print(
        "{} too few fragments on the drives that are in use; `drumlin admin verify` names their "
        "objects. Keep the data drives of node {}, and add them with `drumlin admin drive add "
        "--adopt`.\n",
        plural(bodies, "coded body has", "coded bodies have"), names);
  }
}

int replace(Runtime& runtime, const Settings& settings, const ReplaceFlags& flags) {
  const std::string target =
      fmt::format("/v1/replace{}?nodes={}{}", flags.dry_run ? "/cost" : "",
                  fmt::join(flags.nodes, ","), flags.accept_loss ? "&accept-loss" : "");
  const auto answer =
      ask_api(runtime, with_patience(settings), flags.dry_run ? "GET" : "POST", target);
  if (!answer.ok()) return print_error(answer.status());
  const json::value parsed = json::parse(*answer);
  const std::string names = fmt::format("{}", fmt::join(flags.nodes, " and "));
  print_cost(parsed, names, flags.dry_run);
  if (flags.dry_run) {
    fmt::print("Nothing was changed.\n");
    return 0;
  }
  if (const uint64_t restarted = number_in(parsed, "restarted")) {
    fmt::print(
        "{} without a majority now run on the remaining nodes. If these are enough, they get all "
        "copies, and `drumlin admin drain` and `remove` then remove each lost node. Or, to keep "
        "its id:\n",
        plural(restarted, "shard", "shards"));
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
        ask_api(runtime, with_patience(settings), accept_loss ? "POST" : "GET",
                fmt::format("/v1/shards/{}/{}", shard, accept_loss ? "accept-loss" : "loss"));
    if (!answer.ok()) return print_error(answer.status());
    const std::string loss = loss_in(json::parse(*answer));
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
