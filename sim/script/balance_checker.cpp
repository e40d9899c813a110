#include "sim/script/balance_checker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <ranges>
#include <utility>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

constexpr size_t kMaxPossibilities = 5000;
constexpr size_t kRightAnswersNamed = 3;

}  // namespace

std::string words_for(const Balances& balances, const std::vector<size_t>& keys) {
  std::vector<std::string> each;
  each.reserve(keys.size());
  for (const size_t key : keys)
    each.push_back(fmt::format("{} = {}", kScriptKeys.at(key), balances.at(key)));
  return join(each);
}

BalanceChecker::BalanceChecker() {
  Balances first{};
  first.fill(kFirstBalance);
  allow({first});
}

void BalanceChecker::allow(const std::set<Balances>& states) {
  for (const Balances& state : states)
    possibilities_.insert({state, {}, {}});
}

void BalanceChecker::begin(size_t request, const Action& action) {
  requests_.emplace(request, action);
}

BalanceChecker::Possibility BalanceChecker::after(Possibility before, size_t request,
                                                  const Action& action) const {
  Balances& state = before.state;
  if (action.verb == Action::Verb::kPut) state.at(action.keys[0]) = action.number;
  if (action.verb == Action::Verb::kTransfer) {
    state.at(action.keys[0]) -= action.number;
    state.at(action.keys[1]) += action.number;
  }
  if (unanswered_.contains(request)) {
    before.lost.insert(request);
  } else {
    before.early.emplace(request, state);
  }
  return before;
}

// Breadth first. Of two possibilities that differ only in their unanswered writes, the one that has
// used a subset of these can do all that the other can, so the other is dropped.
BalanceChecker::Possibilities BalanceChecker::continuations() {
  Possibilities found;
  std::map<Possibility, std::vector<std::set<size_t>>> used;
  std::deque<Possibility> queue(possibilities_.begin(), possibilities_.end());
  for (; !queue.empty() && !gave_up_; queue.pop_front()) {
    const Possibility& next = queue.front();
    auto& earlier = used[{next.state, next.early, {}}];
    const auto is_subset = [&](const auto& lost) { return std::ranges::includes(next.lost, lost); };
    if (std::ranges::any_of(earlier, is_subset)) continue;
    earlier.push_back(next.lost);
    found.insert(next);
    past_.insert(next.state);
    gave_up_ = found.size() > kMaxPossibilities;
    for (const auto& [request, action] : requests_) {
      if (!next.early.contains(request) && !next.lost.contains(request))
        queue.push_back(after(next, request, action));
    }
  }
  return found;
}

const std::set<Balances>& BalanceChecker::past() {
  continuations();
  return past_;
}

std::string BalanceChecker::done(size_t request, const Balances& seen) {
  const std::vector<size_t> keys = requests_.at(request).keys;
  const std::string answer = words_for(seen, keys);
  Possibilities matching;
  std::set<std::string> right_answers;
  for (Possibility possibility : continuations()) {
    const auto effect = possibility.early.extract(request);
    if (effect.empty()) continue;
    const std::string right = words_for(effect.mapped(), keys);
    right_answers.insert(right);
    if (right == answer) matching.insert(std::move(possibility));
  }
  if (matching.empty() && !gave_up_) {
    unanswered(request);
    return fmt::format("the answer is {}, but after the earlier answers it can only be {}{}",
                       answer,
                       fmt::join(right_answers | std::views::take(kRightAnswersNamed), "; or "),
                       right_answers.size() > kRightAnswersNamed ? "; or others" : "");
  }
  possibilities_ = std::move(matching);
  requests_.erase(request);
  return {};
}

// If earlier answers have shown its effect, no possibility is left. The next answer is then wrong.
void BalanceChecker::refused(size_t request) {
  const bool writes = requests_.at(request).verb != Action::Verb::kGet;
  requests_.erase(request);
  Possibilities left;
  for (Possibility possibility : possibilities_) {
    if (possibility.early.erase(request) == 0 || !writes) left.insert(std::move(possibility));
  }
  possibilities_ = std::move(left);
}

void BalanceChecker::unanswered(size_t request) {
  if (requests_.at(request).verb == Action::Verb::kGet) return refused(request);
  unanswered_.insert(request);
  Possibilities changed;
  for (Possibility possibility : possibilities_) {
    if (possibility.early.erase(request) > 0) possibility.lost.insert(request);
    changed.insert(std::move(possibility));
  }
  possibilities_ = std::move(changed);
}

}  // namespace drumlin::sim
