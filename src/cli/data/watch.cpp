#include "cli/data/watch.h"

#include <fmt/format.h>

#include <cstdio>
#include <string_view>

#include "base/text/uri.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"
#include "host/host.h"
#include "observe/escape.h"

namespace drumlin::cli {
namespace {

constexpr Duration kRetryDelay = 1s;

std::string format_change(const json::object& change) {
  std::string out =
      fmt::format("{}  {:<15} {}", optional_text(change, "time"), optional_text(change, "change"),
                  quote_for_terminal(optional_text(change, "key")));
  if (const json::value* const size = change.if_contains("size")) {
    out += "  " + format_bytes(size->to_number<uint64_t>());
  }
  const std::string_view by = optional_text(change, "by");
  if (!by.empty()) out += fmt::format("  by {}", by);
  const std::string_view means = optional_text(change, "means");
  if (!means.empty() && means != "request") out += fmt::format("  ({})", means);
  if (change.contains("value")) out += "  = " + quote_for_terminal(optional_text(change, "value"));
  if (change.contains("value_base64"))
    out += fmt::format("  = base64:{}", optional_text(change, "value_base64"));
  if (change.contains("superseded")) out += "  (a later change has replaced the value)";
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
      fmt::print("{}\n", format_change(said));
    }
  }
  std::fflush(stdout);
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
