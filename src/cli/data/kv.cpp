#include "cli/data/kv.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <utility>

#include "base/text/duration.h"
#include "base/text/uri.h"
#include "cli/api_call.h"
#include "cli/data/transaction_steps.h"
#include "cli/shell/units.h"
#include "client/documents.h"
#include "host/host.h"
#include "observe/escape.h"

namespace drumlin::cli {
namespace {

constexpr uint64_t kMaxPageKeys = 1000;
constexpr uint64_t kMaxConsistentKeys = 10'000;
constexpr Duration kLongestGetWait = 10s;  // of one request, well within the timeout of call_api()

std::string namespace_target(const KvCommand& command) {
  return "/v1/kv/" + percent_encode(command.name, false);
}

std::string target_of(const KvCommand& command) {
  std::string out = namespace_target(command);
  if (command.key) out += "/" + percent_encode(*command.key);
  return out;
}

Result<std::string> value_of(const KvCommand& command) {
  if (command.value) return *command.value;
  constexpr size_t kMaxInputBytes = size_t{32} << 20;  // the largest request that a node takes
  return command.file.empty() ? host::read_standard_input(kMaxInputBytes)
                              : host::read_file_up_to(command.file, kMaxInputBytes);
}

// Calls `each(page)` for every page of a paginated response.
template <typename Each>
Status over_pages(Runtime& runtime, const Settings& settings, const std::string& target,
                  Each&& each) {
  std::string after;
  for (bool more = true; more;) {
    DRUMLIN_ASSIGN(
        const json::object page,
        ask_json(runtime, settings, "GET", target + "&after=" + percent_encode(after, false)));
    after = each(page);
    more = page.at("truncated").as_bool();
  }
  return {};
}

// Without the parameters that differ between pages.
std::string list_target(const KvCommand& command) {
  std::string out =
      namespace_target(command) + "?prefix=" + percent_encode(command.key.value_or(""), false);
  if (!command.before.empty()) out += "&before=" + percent_encode(command.before, false);
  if (!command.delimiter.empty()) out += "&delimiter=" + percent_encode(command.delimiter, false);
  if (command.descending) out += "&order=descending";
  if (command.consistent) out += "&consistent=true";
  if (command.values) out += "&values=true";
  return out;
}

// Prints the first `max` keys and common prefixes of a page, and returns their number.
size_t print_page(const json::object& page, const KvCommand& command, uint64_t max) {
  const bool as_json = command.json || command.values || command.cursor;
  std::map<std::string, std::string> lines;
  for (const json::value& each : page.at("keys").as_array()) {
    const std::string key(each.at("key").as_string());
    lines[key] = as_json ? json::serialize(each) : key;
  }
  if (const json::value* const prefixes = page.if_contains("prefixes")) {
    for (const json::value& each : prefixes->as_array()) {
      const std::string prefix(each.as_string());
      lines[prefix] = as_json ? json::serialize(json::object{{"prefix", prefix}}) : prefix;
    }
  }
  const auto print = [as_json](const auto& line) {
    fmt::print("{}\n",
               as_json ? observe::escape_controls(line.second) : name_for_terminal(line.second));
  };
  const size_t count = std::min<uint64_t>(lines.size(), max);
  if (command.descending) {
    std::for_each_n(lines.rbegin(), count, print);
  } else {
    std::for_each_n(lines.begin(), count, print);
  }
  return count;
}

Status list_keys(Runtime& runtime, const Settings& settings, const KvCommand& command) {
  const uint64_t page_size = command.consistent ? kMaxConsistentKeys : kMaxPageKeys;
  uint64_t left = command.limit == 0 ? UINT64_MAX : command.limit;
  std::string after = command.after;
  std::optional<std::string> cursor;  // of the first page, so that no later change is missed
  while (left > 0) {
    // The room for values grows with the limit, and a consistent list has only one page.
    const uint64_t limit =
        command.consistent && command.values ? page_size : std::min(left, page_size);
    std::string target = fmt::format("{}&limit={}", list_target(command), limit);
    if (!after.empty()) target += "&after=" + percent_encode(after, false);
    if (command.cursor && !cursor) target += "&cursor=true";
    DRUMLIN_ASSIGN(const json::object page, ask_json(runtime, settings, "GET", target));
    if (command.cursor && !cursor) cursor = text_in(page, "cursor");
    left -= print_page(page, command, left);
    if (!page.at("truncated").as_bool()) break;
    if (command.consistent && left > 0) {
      return {Code::kTooLarge,
              "the list is incomplete: one moment has room for 10,000 keys, and fewer with large "
              "values. Give a longer PREFIX or a --limit, or omit --consistent"};
    }
    after = page.at("next").as_string();
  }
  if (cursor) fmt::print("{}\n", json::serialize(json::object{{"cursor", *cursor}}));
  return {};
}

// The value, once the key exists and differs from the version that the caller knows.
Result<std::string> await_value(Runtime& runtime, const Settings& settings,
                                const KvCommand& command) {
  const Clock& clock = runtime.clock();
  const Instant limit = after(clock, std::chrono::milliseconds(*command.wait_ms));
  http::Headers known;
  if (command.changed_from)
    known.append("If-None-Match", fmt::format("\"{}\"", *command.changed_from));
  const int unchanged = command.changed_from ? 304 : 404;
  for (;;) {
    const Duration wait = std::clamp<Duration>(limit - clock.now(), 0ms, kLongestGetWait);
    const auto wait_ms = std::chrono::ceil<std::chrono::milliseconds>(wait).count();
    const std::string target = fmt::format("{}?wait={}ms", target_of(command), wait_ms);
    DRUMLIN_ASSIGN(ApiAnswer got, call_api(runtime, settings, "GET", target, {}, known, unchanged));
    if (got.status != unchanged) return std::move(got.body);
    const auto error = client::parse_error_document(got.body);
    if (error && error->name != "NoSuchKey") return Status(Code::kNotFound, error->message);
    if (clock.now() < limit) continue;
    return Status(Code::kTimeout, fmt::format("the key has not {} within {}",
                                              command.changed_from ? "changed" : "appeared",
                                              format_duration_ms(*command.wait_ms)));
  }
}

Status add_to_counter(Runtime& runtime, const Settings& settings, const KvCommand& command) {
  json::object write{{"key", *command.key}, {"add", *command.value}};
  if (command.ttl_ms != 0) write["ttl"] = command.ttl_ms;
  json::object request{{"namespace", command.name}};
  request["operations"].emplace_array().push_back(std::move(write));
  DRUMLIN_ASSIGN(const std::string answer,
                 ask_api(runtime, settings, "POST", "/v1/batch", json::serialize(request)));
  const json::object result = json::parse(answer).at("results").at(0).as_object();
  if (const json::value* const error = result.if_contains("error")) {
    const std::string_view code = error->as_string();
    return {Code::kFailedPrecondition,
            fmt::format("nothing was added: {}",
                        code == "NotANumber" ? "the key's value is no decimal number" : code)};
  }
  fmt::print("{}\n", std::string_view(result.at("value").as_string()));
  return {};
}

Status delete_prefix(Runtime& runtime, const Settings& settings, const KvCommand& command) {
  const std::string target =
      namespace_target(command) + "?prefix=" + percent_encode(*command.prefix, false);
  DRUMLIN_ASSIGN(const std::string answer, ask_api(runtime, settings, "DELETE", target));
  fmt::print("{}\n", json::parse(answer).at("deleted").to_number<uint64_t>());
  return {};
}

Status list_namespaces(Runtime& runtime, const Settings& settings, const KvCommand& command) {
  if (!command.json) {
    fmt::print("{:<40} {:>12} {:>12}  {:<20} {}\n", "namespace", "keys", "size", "owner",
               "created");
  }
  const std::string target = "/v1/kv?prefix=" + percent_encode(command.name, false);
  return over_pages(runtime, settings, target, [&](const json::object& page) {
    std::string last;
    for (const json::value& each : page.at("namespaces").as_array()) {
      last = text_in(each, "name");
      if (command.json) {
        fmt::print("{}\n", json::serialize(each));
        continue;
      }
      fmt::print("{:<40} {:>12} {:>12}  {:<20} {}\n", last, count_in(each, "keys"),
                 format_bytes(count_in(each, "bytes")), text_in(each, "owner"),
                 text_in(each, "created"));
    }
    return last;
  });
}

// Sends a write, with the condition of --if-version.
Status write(Runtime& runtime, const Settings& settings, const KvCommand& command,
             std::string_view method, std::string_view body) {
  std::string target = target_of(command);
  if (command.ttl_ms != 0) target += fmt::format("?ttl={}", command.ttl_ms);
  if (!command.if_version) return ask_api(runtime, settings, method, target, body).status();
  const bool absent = *command.if_version == 0;
  const std::string version = absent ? "*" : fmt::format("\"{}\"", *command.if_version);
  return ask_api(runtime, settings, method, target, body,
                 http::Headers{{absent ? "If-None-Match" : "If-Match", version}})
      .status();
}

constexpr int kConditionFailed = 412;

// Runs a transaction, and prints its steps.
Status run_explained(Runtime& runtime, const Settings& settings, std::string_view request,
                     bool as_json) {
  DRUMLIN_ASSIGN(const ApiAnswer answer,
                 call_api(runtime, settings, "POST", "/v1/transactions", request, {},
                          /*accepted_status=*/kConditionFailed));
  json::object outcome = json::parse(answer.body).as_object();
  if (as_json || !outcome.contains("steps")) {
    fmt::print("{}", observe::escape_controls(answer.body));
  } else {
    fmt::print("{}", observe::escape_controls(describe_steps(AnyAnswer{outcome.at("steps")})));
    outcome.erase("steps");
    fmt::print("\n{}\n", observe::escape_controls(json::serialize(outcome)));
  }
  if (answer.status != kConditionFailed) return {};
  return {Code::kFailedPrecondition, text_in(outcome, "message")};
}

// Adds the fields from the command line to the user's JSON. The rest stays unchanged, so that the
// node finds its errors and can name their positions.
std::string completed(std::string typed, const KvCommand& command) {
  json::error_code error;
  const json::value request = json::parse(typed, error);
  if (error || !request.is_object()) return typed;
  const json::object& fields = request.get_object();
  std::string more;
  if (!fields.contains("namespace"))
    more += ",\"namespace\":" + json::serialize(json::string_view(command.name));
  if (command.explain && !fields.contains("explain")) more += ",\"explain\":true";
  if (fields.empty()) more.erase(0, 1);
  return typed.insert(typed.rfind('}'), more);
}

Status check_results(const json::array& results) {
  const auto failed = std::ranges::count_if(
      results, [](const json::value& each) { return each.as_object().contains("error"); });
  if (failed == 0) return {};
  return {Code::kFailedPrecondition,
          fmt::format("the conditions of {} of {} operations do not hold; the others were done",
                      failed, results.size())};
}

Status several(Runtime& runtime, const Settings& settings, const KvCommand& command) {
  DRUMLIN_ASSIGN(std::string typed, value_of(command));
  const std::string request = completed(std::move(typed), command);
  if (command.explain) return run_explained(runtime, settings, request, command.json);
  const bool is_batch = command.verb == "batch";
  DRUMLIN_ASSIGN(
      const std::string answer,
      ask_api(runtime, settings, "POST", is_batch ? "/v1/batch" : "/v1/transactions", request));
  fmt::print("{}", observe::escape_controls(answer));
  return is_batch ? check_results(json::parse(answer).at("results").as_array()) : Status();
}

Status carry_out(Runtime& runtime, const Settings& settings, const KvCommand& command) {
  if (command.verb == "list") return list_keys(runtime, settings, command);
  if (command.verb == "namespaces") return list_namespaces(runtime, settings, command);
  if (command.verb == "get") {
    DRUMLIN_ASSIGN(const std::string value,
                   command.wait_ms ? await_value(runtime, settings, command)
                                   : ask_api(runtime, settings, "GET", target_of(command)));
    std::fwrite(value.data(), 1, value.size(), stdout);
    return {};
  }
  if (command.verb == "batch" || command.verb == "txn") return several(runtime, settings, command);
  if (command.verb == "add") return add_to_counter(runtime, settings, command);
  if (command.prefix) return delete_prefix(runtime, settings, command);
  if (command.verb == "delete") return write(runtime, settings, command, "DELETE", {});
  if (command.verb == "put") {
    DRUMLIN_ASSIGN(const std::string value, value_of(command));
    return write(runtime, settings, command, "PUT", value);
  }
  std::string target = target_of(command);
  if (command.partitions != 0) target += "?partitions=" + std::to_string(command.partitions);
  return ask_api(runtime, settings, "PUT", target).status();
}

}  // namespace

int run_kv(const Settings& settings, const KvCommand& command) {
  return run_steps([&](Runtime& runtime) { return carry_out(runtime, settings, command); });
}

}  // namespace drumlin::cli
