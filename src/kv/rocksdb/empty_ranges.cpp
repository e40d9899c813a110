#include "kv/rocksdb/empty_ranges.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace drumlin::kv {
namespace {

// The end of `entries` if none has the key.
auto entry_with(auto& entries, std::string_view key) {
  const auto after = entries.upper_bound(key);
  if (after == entries.begin() || std::prev(after)->second.end <= key) return entries.end();
  return std::prev(after);
}

}  // namespace

EmptyRanges::Write::Write(EmptyRanges& ranges) : ranges_(ranges) {
  ranges.state_.with([this](State& state) {
    number_ = ++state.begun;
    // A range that is added from now on is not confirmed before this write has ended.
    has_ranges_ = !state.entries.empty();
  });
}

EmptyRanges::Write::~Write() {
  ranges_.ended_ = number_;
}

// Nobody knows on which side the tombstones are. Halving lets the range before the first of many
// appended rows stay, and the one that each further row would split again go.
void EmptyRanges::Write::put(std::string_view key) {
  if (!has_ranges_) return;
  ranges_.state_.with([key](State& state) {
    const auto found = entry_with(state.entries, key);
    if (found == state.entries.end()) return;
    auto whole = state.entries.extract(found);
    Entry& entry = whole.mapped();
    entry.tombstones /= 2;
    if (entry.tombstones < kMinTombstones) return;
    if (std::string next = std::string(key) + '\0'; next < entry.end)
      state.entries.emplace(std::move(next), entry);
    entry.end = key;
    if (whole.key() < key) state.entries.insert(std::move(whole));
    state.trim();
  });
}

std::optional<EmptyRanges::Range> EmptyRanges::around(std::string_view key,
                                                      uint64_t horizon) const {
  return state_.with([&](const State& state) -> std::optional<Range> {
    const auto found = entry_with(state.entries, key);
    if (found == state.entries.end()) return std::nullopt;
    // An older snapshot may still have the rows whose tombstones these are.
    if (!found->second.is_confirmed || horizon < found->second.since) return std::nullopt;
    return Range{found->first, found->second.end};
  });
}

void EmptyRanges::found_empty(const Range& range, uint64_t tombstones, uint64_t horizon) {
  if (range.end <= range.begin) return;
  state_.with([&](State& state) {
    state.split_at(range.begin);
    state.split_at(range.end);
    auto next = state.entries.lower_bound(range.begin);
    for (std::string_view at = range.begin; at < range.end; at = next++->second.end) {
      if (next == state.entries.end() || next->first != at) {
        const bool is_last = next == state.entries.end() || range.end < next->first;
        next = state.entries.emplace_hint(
            next, at, Entry{is_last ? range.end : next->first, false, state.begun, tombstones});
      }
      Entry& entry = next->second;
      if (entry.is_confirmed || horizon < entry.since) continue;
      entry.is_confirmed = true;
      entry.since = state.begun;
    }
    state.join(range);
    state.trim();
  });
}

size_t EmptyRanges::size() const {
  return state_.with([](const State& state) { return state.entries.size(); });
}

void EmptyRanges::State::split_at(const std::string& key) {
  const auto found = entry_with(entries, key);
  if (found == entries.end() || found->first == key) return;
  Entry upper = found->second;
  upper.tombstones /= 2;
  found->second.tombstones -= upper.tombstones;
  found->second.end = key;
  entries.emplace(key, std::move(upper));
}

// Merges the neighbours in and around the range. The later `since` is true of both.
void EmptyRanges::State::join(const Range& range) {
  auto left = entries.lower_bound(range.begin);
  if (left != entries.begin()) --left;
  for (auto right = std::next(left); right != entries.end() && right->first <= range.end;) {
    Entry& joined = left->second;
    if (joined.end != right->first || joined.is_confirmed != right->second.is_confirmed) {
      left = right++;
      continue;
    }
    joined.end = std::move(right->second.end);
    joined.since = std::max(joined.since, right->second.since);
    joined.tombstones += right->second.tombstones;
    right = entries.erase(right);
  }
}

// Drops half of the ranges at once, so that this is rare.
void EmptyRanges::State::trim() {
  if (entries.size() <= kMaxRanges) return;
  std::vector<Entries::iterator> all;
  all.reserve(entries.size());
  for (auto each = entries.begin(); each != entries.end(); ++each)
    all.push_back(each);
  std::ranges::stable_sort(all, {}, [](const auto& each) { return each->second.tombstones; });
  for (size_t i = 0; i < all.size() / 2; ++i)
    entries.erase(all[i]);
}

}  // namespace drumlin::kv
