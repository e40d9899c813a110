// `drumlin admin replace` and `recover`.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <cstdio>

#include "server/admin/admin.h"
#include "server/api_call.h"

namespace drumlin::server {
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

int replace(Runtime& runtime, const Settings& settings, const std::vector<uint64_t>& nodes,
            bool accept_loss) {
  const std::string target = fmt::format("/v1/replace?nodes={}{}", fmt::join(nodes, ","),
                                         accept_loss ? "&accept-loss" : "");
  const auto answer = ask_api(runtime, with_patience(settings), "POST", target);
  if (!answer.ok()) return print_error(answer.status());
  const json::value parsed = json::parse(*answer);
  const auto number = [&](const char* name) {
    return parsed.as_object().at(name).to_number<uint64_t>();
  };
  const std::string names = fmt::format("{}", fmt::join(nodes, " and "));
  fmt::print(
      "The old disk of node {} is refused from now on. It had copies of {}; of these {} one good "
      "copy left, and {} none.\n",
      names, plural(number("shards"), "shard", "shards"),
      number("one_copy") == 1 ? "1 has" : fmt::format("{} have", number("one_copy")),
      number("no_copy"));
  if (!loss_in(parsed).empty()) fmt::print("Given up:\n{}", loss_in(parsed));
  if (parsed.as_object().contains("restarted") && number("restarted") > 0) {
    fmt::print(
        "{} without a majority now run on the remaining nodes. If these are enough, they get all "
        "copies, and `drumlin admin drain` and `remove` then remove each lost node. Or, to keep "
        "its id:\n",
        plural(number("restarted"), "shard", "shards"));
  }
  fmt::print(
      "Start node {} with an empty data directory, and keep its data drives. This command ends "
      "when all copies are there "
      "again; Ctrl-C ends the command, not the work.\n",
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

int run_admin_replace(const Settings& settings, const std::vector<uint64_t>& nodes,
                      bool accept_loss) {
  return run_client(
      [&](Runtime& runtime) { return replace(runtime, settings, nodes, accept_loss); });
}

int run_admin_recover(const Settings& settings, const std::vector<uint32_t>& shards,
                      bool accept_loss) {
  return run_client(
      [&](Runtime& runtime) { return recover(runtime, settings, shards, accept_loss); });
}

}  // namespace drumlin::server
