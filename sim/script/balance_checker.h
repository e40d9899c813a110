// BalanceChecker: checks that the answers to a script's requests are strictly serializable. Each
// request must take effect at one moment between its start and its answer, or, if it has no answer,
// at any later moment or never.
//
// It keeps every state that the keys can have, given the answers so far. So it judges each answer at
// once, and can say which answers would have been right.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/plan/script.h"

namespace drumlin::sim {

using Balances = std::array<int64_t, kScriptKeys.size()>;

// "anna = 90, bill = 110", of these keys.
std::string words_for(const Balances& balances, const std::vector<size_t>& keys);

class BalanceChecker {
 public:
  BalanceChecker();

  // `action`: a put, get or transfer. `request`: a number that was not used before.
  void begin(size_t request, const Action& action);
  // `seen`: the values of its keys after it. Returns why that is impossible, or an empty text. A
  // wrong answer is left out of the history.
  std::string done(size_t request, const Balances& seen);
  // The store has said that the request has no effect.
  void refused(size_t request);
  void unanswered(size_t request);

  // Every state that the keys can have had.
  const std::set<Balances>& past();
  // The keys can also have these states now, as at a standby that lags.
  void allow(const std::set<Balances>& states);
  // Too many writes have no answer to try all their orders, so that nothing is checked any more.
  bool gave_up() const { return gave_up_; }

 private:
  // One way in which the requests can have taken effect.
  struct Possibility {
    Balances state{};
    std::map<size_t, Balances> early;  // open requests that have, and the state after each
    std::set<size_t> lost;             // unanswered writes that have
    auto operator<=>(const Possibility&) const = default;
  };
  using Possibilities = std::set<Possibility>;

  // Those that follow if any more requests take effect.
  Possibilities continuations();
  Possibility after(Possibility before, size_t request, const Action& action) const;

  Possibilities possibilities_;
  std::map<size_t, Action> requests_;  // open or unanswered
  std::set<size_t> unanswered_;
  std::set<Balances> past_;
  bool gave_up_ = false;
};

}  // namespace drumlin::sim
