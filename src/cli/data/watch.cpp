#include "cli/data/watch.h"

#include <fmt/format.h>

#include <cstdio>
#include <string_view>

#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"
#include "host/host.h"
#include "observe/escape.h"

namespace drumlin::cli {
namespace {

constexpr Duration kRetryDelay = 1s;

std::string format_change(const schema::Change& change) {
  std::string out = fmt::format("{}  {:<15} {}", rfc3339(change.time), change.change,
                                quote_for_terminal(change.key));
  if (change.size) out += "  " + format_bytes(*change.size);
  if (!change.by.empty()) out += "  by " + change.by;
  if (change.means != "request") out += fmt::format("  ({})", change.means);
  if (change.value) out += "  = " + quote_for_terminal(*change.value);
  if (!change.value_base64.empty()) out += "  = base64:" + change.value_base64;
  if (change.superseded) out += "  (a later change has replaced the value)";
  return out;
}

// Prints the changes in a response, and returns the next cursor.
std::string print(std::string_view answer, bool as_json) {
  std::string next;
  while (!answer.empty()) {
    const auto [line, rest] = cut(answer, '\n');
    answer = rest;
    const json::object said = json::parse(line).as_object();
    const json::value* const cursor = said.if_contains("next");
    if (cursor != nullptr) next = cursor->as_string();
    if (said.contains("missed")) {
      std::fprintf(stderr,
                   "drumlin: the changes since that cursor are not kept any more: look at the "
                   "objects themselves. From now on nothing is missed\n");
    }
    if (as_json) {
      fmt::print("{}\n", observe::escape_controls(line));
    } else if (cursor == nullptr) {
      fmt::print("{}\n", format_change(AnyAnswer{said}));
    }
  }
  return next;
}

Status follow(Runtime& runtime, const Settings& settings, const WatchCommand& command) {
  const auto [name, prefix] = cut(command.what, '/');
  const std::string target =
      fmt::format("/v1/changes?{}={}&prefix={}&wait=10{}",
                  command.of_namespace ? "namespace" : "bucket", percent_encode(name, false),
                  percent_encode(prefix, false), command.values ? "&values=true" : "");
  std::string cursor = command.after;
  bool answered = false;
  for (;;) {
    const std::string after = cursor.empty() ? "" : "&after=" + cursor;
    const auto answer = ask_api(runtime, settings, "GET", target + after);
    if (answer.ok()) {
      cursor = print(*answer, command.json);
      DRUMLIN_TRY(flush_output());
      answered = true;
      continue;
    }
    // The node restarts, or another one becomes leader. Nothing is missed: the cursor stays valid.
    const bool passes = answer.is(Code::kUnavailable) || answer.is(Code::kTimeout) ||
                        answer.is(Code::kOutcomeUnknown) || answer.is(Code::kClosed);
    if (!answered || !passes) return answer.status();
    std::fprintf(stderr, "drumlin: %s. Trying again\n", answer.status().message().c_str());
    (void)runtime.sleep_for(kRetryDelay);
  }
}

}  // namespace

int run_watch(const Settings& settings, const WatchCommand& command) {
  return run_client(
      [&](Runtime& runtime) { return print_error(follow(runtime, settings, command)); });
}

}  // namespace drumlin::cli
