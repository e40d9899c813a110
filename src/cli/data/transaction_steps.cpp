#include "cli/data/transaction_steps.h"

#include <fmt/format.h>

#include <cstdint>
#include <string_view>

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

std::string_view words_for(const schema::TransactionStep& step) {
  if (step.answer == "yes" && !step.commit.value_or(false)) {
    if (step.step == "finish") return "is released from its promise: values dropped, keys unlocked";
    if (step.step == "decide") return "DECIDES: aborted. A name keeps the refusal as its answer";
  }
  for (const Words& each : kWords) {
    if ((each.step.empty() || each.step == step.step) && each.answer == step.answer)
      return each.text;
  }
  return step.answer;  // unknown: from a later release
}

// The introduction before the first step of an attempt.
std::string heading(const schema::TransactionStep& step) {
  std::string out;
  if (step.attempt > 1) out += fmt::format("\nAttempt {}. ", step.attempt);
  if (const std::string_view name = step.transaction; !name.empty()) {  // "22-1.7.55": see txn/id.h
    const size_t node = name.find('-') + 1;
    out += fmt::format("Node {} coordinates transaction {}. ",
                       name.substr(node, name.find('.') - node), name);
    out += step.staged.value_or(false)
               ? "It is committed once all shards have prepared.\n"
               : fmt::format("Shard {} will decide.\n", name.substr(0, node - 1));
  }
  if (step.in_order.value_or(false))
    out += "It asks one shard after the other, so that they may let it wait for locked keys.\n";
  return out;
}

}  // namespace

std::string describe_steps(const std::vector<schema::TransactionStep>& steps) {
  std::string out;
  size_t attempt = 0;
  for (const schema::TransactionStep& step : steps) {
    // The last steps of an attempt may come while the next one is under way.
    if (step.attempt > attempt) {
      attempt = step.attempt;
      out += heading(step);
      out += fmt::format("{:>9} {:>9}  {:<8} {:>5} {:>7}  {}\n", "sent", "answered", "step",
                         "shard", "entry", "what the shard does");
    }
    out += fmt::format(
        "{:>6.1f} ms {:>6.1f} ms  {:<8} {:>5} {:>7}  {}{}\n", step.sent_ms, step.answered_ms,
        step.step, step.shard, step.entry == 0 ? "-" : std::to_string(step.entry),
        step.in_line_ms ? fmt::format("{:.1f} ms in line, then ", *step.in_line_ms) : "",
        words_for(step));
  }
  return out;
}

}  // namespace drumlin::cli
