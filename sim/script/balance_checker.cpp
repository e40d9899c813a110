#include "sim/script/balance_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

constexpr size_t kMaxPossibilities = 2000;
constexpr size_t kRightAnswersNamed = 3;

}  // namespace

std::string words_for(const Balances& balances, const std::vector<size_t>& keys) {
  std::vector<std::string> each;
  each.reserve(keys.size());
  for (const size_t key : keys)
    each.push_back(fmt::format("{} = {}", kScriptKeys.at(key), balances.at(key)));
  return join(each);
}

void BalanceChecker::begin(size_t request, const Action& action) {
  requests_.emplace(request, Request{action, false, std::nullopt});
  events_.push_back({Event::Kind::kBegin, request, {}});
}

void BalanceChecker::allow(std::set<Balances> states) {
  events_.push_back({Event::Kind::kAllow, 0, std::move(states)});
}

std::optional<BalanceChecker::Possibility> BalanceChecker::after(Possibility before,
                                                                 size_t number) const {
  const auto& [action, answered, seen] = requests_.at(number);
  Balances& state = before.state;
  if (action.verb == Action::Verb::kPut) state.at(action.keys[0]) = action.number;
  if (action.verb == Action::Verb::kTransfer) {
    state.at(action.keys[0]) -= action.number;
    state.at(action.keys[1]) += action.number;
  }
  for (const size_t key : action.keys) {
    if (seen && seen->at(key) != state.at(key)) return std::nullopt;
  }
  (answered ? before.early : before.lost).insert(number);
  return before;
}

// Breadth first, with two short cuts. A read takes effect as soon as it can, since that rules
// nothing out. And of two possibilities that differ only in their unanswered writes, the one that
// has used a subset of these can do all that the other can.
BalanceChecker::Possibilities BalanceChecker::continuations(const Possibilities& from,
                                                            const std::set<size_t>& open) {
  const auto is_read = [this](size_t number) {
    return requests_.at(number).action.verb == Action::Verb::kGet;
  };
  Possibilities found;
  std::map<Possibility, std::vector<std::set<size_t>>> used;
  std::deque<Possibility> queue(from.begin(), from.end());
  for (; !queue.empty() && !gave_up_; queue.pop_front()) {
    Possibility& next = queue.front();
    for (const size_t number : open) {
      if (is_read(number)) next = after(next, number).value_or(next);
    }
    auto& earlier = used[{next.state, next.early, {}}];
    const auto is_subset = [&](const auto& lost) { return std::ranges::includes(next.lost, lost); };
    if (std::ranges::any_of(earlier, is_subset)) continue;
    earlier.push_back(next.lost);
    found.insert(next);
    gave_up_ = found.size() > kMaxPossibilities;
    for (const size_t number : open) {
      if (is_read(number) || next.early.contains(number) || next.lost.contains(number)) continue;
      if (auto further = after(next, number)) queue.push_back(std::move(*further));
    }
  }
  return found;
}

bool BalanceChecker::is_explained(std::set<Balances>& reached) {
  Possibility first;
  first.state.fill(kFirstBalance);
  Possibilities possible = {first};
  std::set<size_t> open;
  const auto go_on = [&] {
    Possibilities all = continuations(std::exchange(possible, {}), open);
    for (const Possibility& each : all)
      reached.insert(each.state);
    return all;
  };
  for (const Event& event : events_) {
    for (const Balances& state : event.states)
      possible.insert({state, {}, {}});
    const auto request = requests_.find(event.request);
    if (event.kind == Event::Kind::kBegin && request != requests_.end() &&
        (request->second.answered || request->second.action.verb != Action::Verb::kGet)) {
      open.insert(event.request);
    }
    if (event.kind != Event::Kind::kAnswer) continue;
    for (Possibility each : go_on()) {
      if (each.early.erase(event.request) > 0) possible.insert(std::move(each));
    }
    open.erase(event.request);
  }
  return !go_on().empty() || gave_up_;
}

std::set<Balances> BalanceChecker::past() {
  std::set<Balances> reached;
  is_explained(reached);
  return reached;
}

std::string BalanceChecker::done(size_t request, const Balances& seen) {
  Request& own = requests_.at(request);
  const std::vector<size_t>& keys = own.action.keys;
  own.answered = true;
  events_.push_back({Event::Kind::kAnswer, request, {}});
  const auto is_right = [&](const Balances& answer) {
    std::set<Balances> ignored;
    own.seen = answer;
    return is_explained(ignored);
  };
  if (is_right(seen)) return {};
  own.seen.reset();
  std::set<std::string> tried;
  std::vector<std::string> right_answers;
  for (const Balances& state : past()) {
    if (right_answers.size() > kRightAnswersNamed) break;
    if (tried.insert(words_for(state, keys)).second && is_right(state))
      right_answers.push_back(words_for(state, keys));
  }
  own.seen.reset();
  if (right_answers.empty()) return "an earlier answer has shown the effect of a refused write";
  if (right_answers.size() > kRightAnswersNamed) right_answers.back() = "others";
  return fmt::format("the answer is {}, but after the earlier answers it can only be {}",
                     words_for(seen, keys), join(right_answers, "; or "));
}

}  // namespace drumlin::sim
