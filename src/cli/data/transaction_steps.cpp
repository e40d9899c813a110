#include "cli/data/transaction_steps.h"

#include <fmt/format.h>

#include <cstdint>
#include <string_view>

#include "cli/answer.h"

namespace drumlin::cli {
namespace {

struct Words {
  std::string_view step;
  std::string_view answer;
  std::string_view text;
};

// The explanation of each reply. An empty reply matches all others.
constexpr Words kWords[] = {
    {"write", "yes", "writes everything: all keys are here, so nobody has to promise"},
    {"prepare", "yes", "promises to commit if told so: keys locked, new values kept"},
    {"prepare", "already", "knows an answer under this name, which counts"},
    {"decide", "yes", "DECIDES: committed, from this entry on. Its own keys are written"},
    {"decide", "already", "knows an answer under this name, which counts"},
    {"finish", "yes", "does as it has promised: values written, keys unlocked"},
    {"fence", "yes", "will ignore the unanswered prepare, should it still arrive"},
    {"fence", "already", "had promised before, and is now released"},
    {"forget", "yes", "drops the decision: nobody will ask for it any more"},
    {"", "locked", "refuses: another transaction has locked a key"},
    {"", "condition", "refuses: a condition does not hold"},
    {"", "given up", "too late: others took the coordinator for dead, and gave up"},
    {"", "refused", "refuses, for a reason outside of the transaction"},
    {"", "none", "has not answered in time"},
};

std::string words_for(const json::object& step) {
  const std::string what = text_in(step, "step");
  const std::string answer = text_in(step, "answer");
  if (answer == "yes" && !optional_flag(step, "commit")) {
    if (what == "finish") return "is released from its promise: values dropped, keys unlocked";
    if (what == "decide") return "DECIDES: aborted. A name keeps the refusal as its answer";
  }
  for (const Words& each : kWords) {
    if ((each.step.empty() || each.step == what) && each.answer == answer)
      return std::string(each.text);
  }
  return answer;  // unknown: from a later release
}

// The introduction before the first step of an attempt.
std::string heading(const json::object& step) {
  const auto attempt = count_in(step, "attempt");
  const json::value* const id = step.if_contains("transaction");
  std::string out;
  if (attempt > 1) out += fmt::format("\nAttempt {}. ", attempt);
  if (id != nullptr) {  // "22-1.7.55": see txn/id.h
    const std::string_view name = id->as_string();
    const size_t node = name.find('-') + 1;
    out += fmt::format("Node {} coordinates transaction {}. ",
                       name.substr(node, name.find('.') - node), name);
    out += optional_flag(step, "staged")
               ? "It is committed once all shards have prepared.\n"
               : fmt::format("Shard {} will decide.\n", name.substr(0, node - 1));
  }
  if (optional_flag(step, "in_order")) {
    out += "It asks one shard after the other, so that they may let it wait for locked keys.\n";
  }
  return out;
}

}  // namespace

std::string describe_steps(const json::array& steps) {
  std::string out;
  uint64_t attempt = 0;
  for (const json::value& each : steps) {
    const json::object& step = each.as_object();
    // The last steps of an attempt may come while the next one is under way.
    if (count_in(step, "attempt") > attempt) {
      attempt = count_in(step, "attempt");
      out += heading(step);
      out += fmt::format("{:>9} {:>9}  {:<8} {:>5} {:>7}  {}\n", "sent", "answered", "step",
                         "shard", "entry", "what the shard does");
    }
    const json::value* const entry = step.if_contains("entry");
    const json::value* const in_line = step.if_contains("in_line_ms");
    out += fmt::format(
        "{:>6.1f} ms {:>6.1f} ms  {:<8} {:>5} {:>7}  {}{}\n",
        step.at("sent_ms").to_number<double>(), step.at("answered_ms").to_number<double>(),
        text_in(step, "step"), count_in(step, "shard"),
        entry == nullptr ? "-" : std::to_string(entry->to_number<uint64_t>()),
        in_line == nullptr ? ""
                           : fmt::format("{:.1f} ms in line, then ", in_line->to_number<double>()),
        words_for(step));
  }
  return out;
}

}  // namespace drumlin::cli
