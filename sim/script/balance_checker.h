// BalanceChecker: checks that the answers to a script's requests are strictly serializable. Each
// request must take effect at one moment between its start and its answer, or, if it has no answer,
// at any later moment or never.
//
// It judges each answer at once, and can say which answers would have been right.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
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
  // `action`: a put, get or transfer. `request`: a number that was not used before. Without a
  // further call, the request has no answer.
  void begin(size_t request, const Action& action);
  // `seen`: the values of its keys after it. Returns why that is impossible, or an empty text. Of
  // a wrong answer it only remembers that the request has taken effect.
  std::string done(size_t request, const Balances& seen);
  // The store has said that the request has no effect.
  void refused(size_t request) { requests_.erase(request); }

  // Every state that the keys can have had.
  std::set<Balances> past();
  // The keys can also have these states now, as at a standby that lags.
  void allow(std::set<Balances> states);
  // Too many writes have no answer to try all their orders, so that nothing is checked any more.
  bool gave_up() const { return gave_up_; }

 private:
  struct Request {
    Action action;
    bool answered = false;
    std::optional<Balances> seen;  // nothing: any values would do
  };
  struct Event {
    enum class Kind : uint8_t { kBegin, kAnswer, kAllow };
    Kind kind = Kind::kBegin;
    size_t request = 0;
    std::set<Balances> states;  // of kAllow
  };
  // One way in which the requests so far can have taken effect.
  struct Possibility {
    Balances state{};
    std::set<size_t> early;  // requests that have, and whose answer is yet to come
    std::set<size_t> lost;   // writes that have, and never get an answer
    auto operator<=>(const Possibility&) const = default;
  };
  using Possibilities = std::set<Possibility>;

  // Goes through the events, and returns whether some order explains all answers. `reached` gets
  // the states on the way.
  bool is_explained(std::set<Balances>& reached);
  // These, and those that follow if any more of the `open` requests take effect.
  Possibilities continuations(const Possibilities& from, const std::set<size_t>& open);
  // Nothing if the request would then have had another answer.
  std::optional<Possibility> after(Possibility before, size_t number) const;

  std::map<size_t, Request> requests_;
  std::vector<Event> events_;
  bool gave_up_ = false;
};

}  // namespace drumlin::sim
