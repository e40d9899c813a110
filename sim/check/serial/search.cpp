#include "sim/check/serial/search.h"

#include <algorithm>
#include <bit>
#include <deque>
#include <map>
#include <queue>
#include <utility>

#include "base/hash/digest.h"

namespace drumlin::sim::serial {
namespace {

constexpr size_t kMaxUnknown = 64;  // bits of Configuration::used
// An order with one more call of unknown outcome is extended after orders that are this much
// shorter, because most dead ends come from the order of the last few answered calls.
constexpr int64_t kUnknownPenalty = 2;

// The end of an order.
struct Configuration {
  State state = {};
  std::string placed = {};  // for each answered call, '1' if it is in the order
  uint64_t used = 0;        // bit set of the calls of unknown outcome that are in the order
  const Configuration* parent = nullptr;
  size_t call = 0;  // the last one; not valid without a parent
};

uint64_t hash_of(const Configuration& at) {
  std::string text = at.placed;
  for (const auto& [key, entry] : at.state) {
    text.append(key).append(1, '\0').append(entry.value).append(1, '\0');
    const uint64_t flags = (entry.exists ? 1U : 0U) | (entry.overwritten ? 2U : 0U);
    for (const uint64_t number :
         {flags, entry.version, entry.created, entry.last_version, entry.created_after}) {
      text.append(std::to_string(number)).append(1, ' ');
    }
  }
  return xxh3(text);
}

class Search {
 public:
  explicit Search(std::span<const Call> calls) : calls_(calls) {
    for (size_t i = 0; i < calls.size(); ++i) {
      if (calls[i].outcome != Call::Outcome::kUnknown) {
        answered_.push_back(i);
      } else if (calls[i].changes_state()) {
        unknown_.push_back(i);
      }
    }
    std::ranges::stable_sort(answered_, {}, [&](size_t i) { return calls[i].ended; });
  }

  Ruling run(uint64_t limit) {
    if (unknown_.size() > kMaxUnknown) return {Ruling::Kind::kGaveUp};
    add({{}, std::string(answered_.size(), '0')});
    const Configuration* furthest = &all_.front();
    while (!open_.empty()) {
      if (steps_ > limit) return {Ruling::Kind::kGaveUp, steps_};
      const Configuration& at = all_[open_.top().second];
      open_.pop();
      if (due(at) == std::string::npos) return {Ruling::Kind::kLegal, steps_};
      if (due(at) > due(*furthest)) furthest = &at;
      extend(at);
    }
    Ruling out{Ruling::Kind::kIllegal, steps_, answered_[due(*furthest)]};
    for (; furthest->parent != nullptr; furthest = furthest->parent)
      out.order.push_back(furthest->call);
    std::ranges::reverse(out.order);
    return out;
  }

 private:
  // The first answer that the order lacks. Only calls that began before it can come next.
  static size_t due(const Configuration& at) { return at.placed.find('0'); }

  std::optional<State> try_call(const Configuration& at, size_t call) {
    if (calls_[call].begun > calls_[answered_[due(at)]].ended) return std::nullopt;
    ++steps_;
    return step(at.state, calls_[call]);
  }

  void extend(const Configuration& at) {
    std::vector<Configuration> longer;
    for (size_t i = due(at); i < answered_.size(); ++i) {
      auto state = at.placed[i] == '0' ? try_call(at, answered_[i]) : std::nullopt;
      if (!state) continue;
      Configuration next{std::move(*state), at.placed, at.used, &at, answered_[i]};
      next.placed[i] = '1';
      // No order gains by delaying a read that fits now.
      if (!calls_[next.call].changes_state() && next.state == at.state) return add(std::move(next));
      longer.push_back(std::move(next));
    }
    for (size_t i = 0; i < unknown_.size(); ++i) {
      const uint64_t bit = uint64_t{1} << i;
      auto state = (at.used & bit) == 0 ? try_call(at, unknown_[i]) : std::nullopt;
      if (state) longer.push_back({std::move(*state), at.placed, at.used | bit, &at, unknown_[i]});
    }
    // Of equal priorities the last is extended first, which should be the earliest answer.
    for (; !longer.empty(); longer.pop_back())
      add(std::move(longer.back()));
  }

  // Calls of unknown outcome are optional, so reaching a state with fewer of them is as good.
  void add(Configuration next) {
    std::vector<uint64_t>& seen = seen_[hash_of(next)];
    if (std::ranges::any_of(seen, [&](uint64_t used) { return (used & ~next.used) == 0; })) return;
    seen.push_back(next.used);
    open_.emplace(std::ranges::count(next.placed, '1') - kUnknownPenalty * std::popcount(next.used),
                  all_.size());
    all_.push_back(std::move(next));
  }

  const std::span<const Call> calls_;
  std::vector<size_t> answered_;  // in the order of their answers
  std::vector<size_t> unknown_;
  std::deque<Configuration> all_;
  std::priority_queue<std::pair<int64_t, size_t>> open_;  // priority, and index in `all_`
  std::map<uint64_t, std::vector<uint64_t>> seen_;        // values of `used`, by hash_of()
  uint64_t steps_ = 0;
};

}  // namespace

Ruling search(std::span<const Call> calls, uint64_t limit) {
  return Search(calls).run(limit);
}

}  // namespace drumlin::sim::serial
