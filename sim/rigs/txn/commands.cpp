#include "sim/rigs/txn/commands.h"

#include <sstream>
#include <stdexcept>

namespace drumlin::sim {
namespace {

using Kind = shard::Operation::Kind;

// "3=", "3-", "3?"
TxnHarness::Wanted wanted_of(const std::string& word) {
  size_t digits = 0;
  const auto key = static_cast<uint32_t>(std::stoul(word, &digits));
  const std::string what = word.substr(digits);
  if (what != "=" && what != "-" && what != "?") throw std::invalid_argument(word);
  return {key, what == "=" ? Kind::kPut : what == "-" ? Kind::kDelete : Kind::kCheck};
}

bool run_words(TxnHarness& harness, std::istringstream& in) {
  std::string word;
  in >> word;
  if (word == "resolve") return harness.resolve(), true;
  if (word == "cut") return harness.cut(), true;
  uint32_t n = 0;
  in >> n;
  if (word == "begin") {
    std::string how;
    in >> how;
    if (how != "at-once" && how != "in-order" && how != "staged") return false;
    std::vector<TxnHarness::Wanted> wanted;
    for (std::string each; in >> each;)
      wanted.push_back(wanted_of(each));
    in.clear();
    return harness.begin(n, how == "in-order", wanted, how == "staged");
  }
  if (word == "write") {
    uint32_t key = 0;
    in >> key;
    return harness.write(n, key);
  }
  if (word == "resolver") {
    size_t open = 0;
    in >> open;
    return harness.resolve(n, open);
  }
  if (word == "read") return harness.read(n);
  if (word == "restart") return harness.restart(n);
  if (word == "reload") return harness.reload(n);
  // There may be no message left, for example in a shrunk schedule.
  if (word == "deliver") return harness.deliver(n), true;
  if (word == "newest") return harness.deliver_newest(n), true;
  if (word == "deafen") return harness.deafen(n), true;
  if (word == "despair") return harness.despair(n), true;
  return false;
}

}  // namespace

bool run_command(TxnHarness& harness, const std::string& line) {
  std::istringstream in(line);
  return run_words(harness, in) && !in.fail();
}

}  // namespace drumlin::sim
