#include "sim/plan/script.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <span>
#include <string>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

constexpr Duration kLatestAction = std::chrono::hours(1);
constexpr Duration kLongestAction = 60s;
constexpr Duration kTimeAfterLastAction = 10s;
constexpr uint64_t kLargestAmount = 1'000'000'000;
constexpr uint32_t kMaxScriptShards = 16;

struct ActionForm {
  std::string_view word;
  std::string_view arguments;  // those in brackets may be left out
};

// In the order of Action::Verb.
constexpr auto kActionForms = std::to_array<ActionForm>({
    {"put", "NODE KEY NUMBER"},
    {"get", "NODE KEY [KEY] [KEY]"},
    {"transfer", "NODE KEY KEY NUMBER"},
    {"kill", "NODE"},
    {"power", "NODE"},
    {"start", "NODE"},
    {"pause", "NODE MS"},
    {"stall", "NODE MS"},
    {"cut", "NODE [OTHER]"},
    {"mute", "NODE OTHER"},
    {"heal", "[NODE] [OTHER]"},
    {"hold", "NODE OTHER KIND MS"},
    {"damage", "NODE"},
    {"wipe", "NODE"},
    {"replace", "NODE"},
    {"add", ""},
    {"promote", ""},
});

template <typename... Arguments>
Status refusal(fmt::format_string<Arguments...> text, Arguments&&... arguments) {
  return {Code::kInvalidArgument, fmt::format(text, std::forward<Arguments>(arguments)...)};
}

Status read_time(std::string_view word, Duration limit, Duration& out) {
  std::string_view decimals = word;
  const auto whole = parse_unsigned(take_until(decimals, '.'));
  const auto micros = parse_unsigned(fmt::format("{:0<3}", decimals));
  if (!whole || !micros || decimals.size() > 3 || std::cmp_greater(*whole, to_ms(limit)))
    return refusal("\"{}\" is no time: write milliseconds up to {}", word, to_ms(limit));
  out = std::chrono::microseconds((*whole * 1000) + *micros);
  return {};
}

Status read_node(std::string_view word, bool may_be_zero, uint32_t& out) {
  const auto number = parse_unsigned(word);
  if (!number || *number > kMaxScriptNodes || (*number == 0 && !may_be_zero))
    return refusal("\"{}\" is no node: write a number from 1 to {}", word, kMaxScriptNodes);
  out = static_cast<uint32_t>(*number);
  return {};
}

Status read_choice(std::string_view word, std::span<const std::string_view> choices, size_t& out) {
  out = static_cast<size_t>(std::ranges::find(choices, word) - choices.begin());
  if (out < choices.size()) return {};
  return refusal("\"{}\" is none of {}", word, fmt::join(choices, ", "));
}

Status read_amount(std::string_view word, int64_t& out) {
  const bool is_negative = word.starts_with('-');
  const auto size = parse_unsigned(word.substr(is_negative ? 1 : 0));
  if (!size || *size > kLargestAmount)
    return refusal("\"{0}\" is no whole number from -{1} to {1}", word, kLargestAmount);
  out = static_cast<int64_t>(*size) * (is_negative ? -1 : 1);
  return {};
}

Status read_argument(std::string_view name, std::string_view word, Action& action) {
  if (name == "NODE") return read_node(word, false, action.node);
  if (name == "OTHER") return read_node(word, action.verb == Action::Verb::kHold, action.other);
  if (name == "KEY") return read_choice(word, kScriptKeys, action.keys.emplace_back());
  if (name == "KIND") return read_choice(word, kHeldKinds, action.kind);
  if (name == "MS") return read_time(word, kLongestAction, action.length);
  return read_amount(word, action.number);
}

Status read_arguments(const ActionForm& form, std::string_view words, Action& action) {
  std::string_view names = form.arguments;
  while (!names.empty() && !words.empty()) {
    const std::string_view name = trim(take_until(names, ' '), "[]");
    DRUMLIN_TRY(read_argument(name, take_until(words, ' '), action));
  }
  if (!words.empty() || !(names.empty() || names.starts_with('[')))
    return refusal("write \"{}\"", trim(fmt::format("at MS {} {}", form.word, form.arguments)));
  if (action.node != 0 && action.node == action.other) return refusal("it names a node twice");
  const auto is_repeated = [&](size_t key) { return std::ranges::count(action.keys, key) > 1; };
  return std::ranges::any_of(action.keys, is_repeated) ? refusal("it names a key twice") : Status();
}

// Clients, faults and the end of the run are the script's own, so only settings of the nodes
// are left.
Status check_settings(const Plan& plan) {
  constexpr std::string_view kObeyed =
      " drumlin-plan # at without seed nodes shards duration_ms audit_ms balance_ms max_lag_ms"
      " cut_ms kv standby ";
  const std::string usual = Plan().encode();
  const std::string text = plan.encode();
  for (const std::string_view line : split(text, '\n')) {
    std::string_view rest = line;
    const std::string_view word = take_until(rest, ' ');
    const bool is_obeyed =
        kObeyed.contains(fmt::format(" {} ", word)) && line != "kv memory" &&
        (word != "standby" || rest.starts_with("nodes ") || rest.starts_with("audit_ms "));
    if (!line.empty() && !is_obeyed && !usual.contains(fmt::format("\n{}\n", line)))
      return refusal(R"(a plan with "at" lines cannot have "{}": remove one or the other)", line);
  }
  if (plan.shards > kMaxScriptShards)
    return refusal("a script has at most {} shards", kMaxScriptShards);
  if (std::chrono::milliseconds(plan.duration_ms) > kLatestAction)
    return refusal("the duration_ms of a script is at most {}", to_ms(kLatestAction));
  for (const Plan& site : {plan, plan.standby.empty() ? plan : plan.standby[0]}) {
    if (site.audit_ms != 0 && site.audit_ms < 1000)
      return refusal("the audit_ms of a script is 0, or 1000 or more");
  }
  if (plan.max_lag_ms != 0 && plan.max_lag_ms < 5000)
    return refusal("max_lag_ms is 0, or 5000 or more");
  return {};
}

}  // namespace

std::string_view Action::word() const {
  return kActionForms.at(static_cast<size_t>(verb)).word;
}

Result<Action> Action::parse(std::string_view line) {
  Action action;
  DRUMLIN_TRY(read_time(take_until(line, ' '), kLatestAction, action.at));
  std::string_view word = take_until(line, ' ');
  if (word == "when") {
    DRUMLIN_TRY(read_node(take_until(line, ' '), false, action.when_appends));
    if (take_until(line, ' ') != "appends") return refusal("write \"at MS when NODE appends ...\"");
    word = take_until(line, ' ');
  }
  const auto* const form = std::ranges::find(kActionForms, word, &ActionForm::word);
  if (form == kActionForms.end()) {
    return refusal("\"{}\" is no action: choose one of {}", word,
                   fmt::join(kActionForms | std::views::transform(&ActionForm::word), ", "));
  }
  action.verb = static_cast<Verb>(form - kActionForms.begin());
  DRUMLIN_TRY(read_arguments(*form, line, action));
  if (action.verb == Verb::kAdd && action.when_appends != 0)
    return refusal("\"add\" cannot wait, because later lines rely on the new node");
  return action;
}

std::vector<Action> actions_of(const Plan& plan) {
  std::vector<Action> actions;
  actions.reserve(plan.script.size());
  for (const std::string& line : plan.script)
    actions.push_back(Action::parse(line).value());
  std::ranges::stable_sort(actions, {}, &Action::at);
  return actions;
}

Duration script_length(const Plan& plan) {
  Duration length = std::chrono::milliseconds(plan.duration_ms);
  for (const Action& action : actions_of(plan))
    length = std::max(length, action.at + action.length + kTimeAfterLastAction);
  return length;
}

Status check_script(const Plan& plan) {
  if (plan.script.size() > kMaxScriptLines)
    return refusal("a script has at most {} lines", kMaxScriptLines);
  for (const std::string& line : plan.script)
    DRUMLIN_TRY(Action::parse(line).status().with_context("at " + line));
  DRUMLIN_TRY(check_settings(plan));
  const bool has_standby = !plan.standby.empty();
  uint32_t nodes = plan.nodes + (has_standby ? plan.standby[0].nodes : 0);
  for (const Action& action : actions_of(plan)) {
    using enum Action::Verb;
    const std::string which = fmt::format("\"{}\" at {} ms", action.word(), to_ms(action.at));
    const uint32_t named = std::max({action.node, action.other, action.when_appends});
    if (named > nodes)
      return refusal("{} names node {}, but there are only {} then", which, named, nodes);
    if (action.verb == kPromote && !has_standby)
      return refusal("{} needs the line \"standby nodes 1\"", which);
    if (has_standby &&
        std::ranges::contains(std::array{kAdd, kDamage, kWipe, kReplace}, action.verb))
      return refusal("{} is not possible in a script with a standby", which);
    if (action.verb == kAdd) ++nodes;
  }
  if (nodes > kMaxScriptNodes) return refusal("a script has at most {} nodes", kMaxScriptNodes);
  return {};
}

}  // namespace drumlin::sim
