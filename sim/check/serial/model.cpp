#include "sim/check/serial/model.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/text/text.h"

namespace drumlin::sim::serial {
namespace {

using Kind = Operation::Kind;

std::optional<int64_t> hundredths_of(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  const size_t point = std::min(text.find('.'), text.size());
  std::string fraction(text.substr(std::min(point + 1, text.size())));
  if (point == 0 || point > 15 || fraction.size() > 2) return std::nullopt;
  fraction.resize(2, '0');
  const auto digits = parse_unsigned(std::string(text.substr(0, point)) + fraction);
  if (!digits) return std::nullopt;
  return static_cast<int64_t>(*digits) * (negative ? -1 : 1);
}

std::string text_of_hundredths(int64_t number) {
  std::string out = fmt::format("{}{}.{:02}", number < 0 ? "-" : "", std::abs(number) / 100,
                                std::abs(number) % 100);
  out.erase(out.find_last_not_of('0') + 1);
  if (out.back() == '.') out.pop_back();
  return out;
}

// The page that a list gives. Its items have only their keys.
Page page_of(const State& state, const Selection& what) {
  std::vector<std::string_view> keys;
  for (const auto& [key, entry] : state) {
    if (entry.exists && what.covers(key)) keys.emplace_back(key);
  }
  if (what.descending) std::ranges::reverse(keys);
  const auto precedes = [&](std::string_view a, std::string_view b) {
    return a.empty() || b.empty() || (what.descending ? a > b : a < b);
  };
  Page out;
  for (std::string_view name : keys) {
    const size_t mark =
        what.delimiter.empty() ? std::string::npos : name.find(what.delimiter, what.key.size());
    const bool common = mark != std::string::npos;
    if (common) name = name.substr(0, mark + what.delimiter.size());
    if (!precedes(what.after, name) || !precedes(name, what.before)) continue;
    if (common && !out.prefixes.empty() && out.prefixes.back() == name) continue;
    out.truncated = what.limit != 0 && out.items.size() + out.prefixes.size() == what.limit;
    if (out.truncated) break;
    if (common) {
      out.prefixes.emplace_back(name);
    } else {
      out.items.push_back({std::string(name)});
    }
  }
  return out;
}

// Whether the entry can be the one shown. If so, its open numbers become those of the item.
bool unify(Entry& entry, const Item& item) {
  if (item.value && *item.value != entry.value) return false;
  if (item.version != 0 && item.version != entry.version) {
    if (entry.version != 0 || item.version <= entry.last_version) return false;
    entry.version = item.version;
  }
  if (!entry.overwritten) entry.created = entry.version;
  if (item.created != 0 && item.created != entry.created) {
    if (entry.created != 0 || item.created <= entry.created_after) return false;
    entry.created = item.created;
  }
  if (!entry.overwritten) entry.version = entry.created;
  entry.last_version = std::max({entry.last_version, entry.version, entry.created});
  return entry.version == 0 || entry.created <= entry.version;
}

bool unify(State& state, const Page& selected, const Page& shown) {
  return selected.truncated == shown.truncated && selected.prefixes == shown.prefixes &&
         std::ranges::equal(selected.items, shown.items, [&](const Item& a, const Item& b) {
           return a.key == b.key && unify(state.at(a.key), b);
         });
}

bool can_hold(State& state, const Operation& op) {
  const Page page = page_of(state, op.what);
  const bool empty = page.items.empty() && page.prefixes.empty();
  if (op.kind == Kind::kRenew && empty) return false;
  switch (op.when.kind) {
    case Condition::Kind::kNone:
      return true;
    case Condition::Kind::kAbsent:
      return empty;
    case Condition::Kind::kPresent:
      return !empty;
    case Condition::Kind::kVersion:
      return !empty && unify(state.at(op.what.key), {{}, op.when.number});
    case Condition::Kind::kCreated:
      return !empty && unify(state.at(op.what.key), {{}, 0, op.when.number});
    case Condition::Kind::kDigest:
      return unify(state, page, op.when.page);
  }
  return false;
}

// A condition that holds only for one value of an open number can also fail.
bool can_fail(const State& state, const Operation& op) {
  State bound = state;
  return !can_hold(bound, op) || bound != state;
}

bool can_read(State& state, const Operation& op) {
  if (op.kind != Kind::kRead && op.kind != Kind::kCount) return true;
  const Page page = page_of(state, op.what);
  if (op.kind == Kind::kCount) return op.count == page.items.size();
  return unify(state, page, op.page);
}

// nullopt: the key's value is no number.
std::optional<std::string> sum_of(const State& state, const Operation& add) {
  const auto found = state.find(add.what.key);
  const bool exists = found != state.end() && found->second.exists;
  const auto old = hundredths_of(exists ? found->second.value : "0");
  if (!old) return std::nullopt;
  return text_of_hundredths(*old + hundredths_of(add.value).value());
}

// The deletion of a range spares the keys that its call writes by name.
bool apply_delete(State& state, const Operation& op, const Call& call) {
  uint64_t deleted = 0;
  for (const Item& item : page_of(state, op.what).items) {
    const auto names_it = [&](const Operation& other) {
      return other.writes() && !other.what.range && other.what.key == item.key;
    };
    if (op.what.range && std::ranges::any_of(call.operations, names_it)) continue;
    Entry& entry = state.at(item.key);
    entry = {.last_version = entry.last_version};
    ++deleted;
  }
  return !op.count || *op.count == deleted;
}

bool apply_write(State& state, const Operation& op, const Call& call) {
  if (op.kind == Kind::kDelete) return apply_delete(state, op, call);
  const std::optional<std::string> value = op.kind == Kind::kAdd ? sum_of(state, op) : op.value;
  if (!value) return false;
  Entry& entry = state[op.what.key];
  if (op.kind != Kind::kRenew) entry.value = *value;
  entry.overwritten = std::exchange(entry.exists, true);
  if (!entry.overwritten) entry.created_after = entry.last_version;
  entry.version = 0;
  if (call.shares_version && entry.last_version > 0) --entry.last_version;
  return unify(entry, op.written);
}

}  // namespace

bool Call::changes_state() const {
  return (outcome == Outcome::kDone || outcome == Outcome::kUnknown) &&
         std::ranges::any_of(operations, &Operation::writes);
}

std::optional<State> step(const State& state, const Call& call) {
  State next = state;
  const auto all = [&](const auto& holds) { return std::ranges::all_of(call.operations, holds); };
  if (call.outcome != Call::Outcome::kUnknown &&
      !all([&](const Operation& op) { return can_read(next, op); })) {
    return std::nullopt;
  }
  bool legal = false;
  if (call.outcome == Call::Outcome::kRefused) {
    legal = !all([&](const Operation& op) { return !can_fail(next, op); });
  } else if (call.outcome == Call::Outcome::kNotANumber) {
    legal = !all([&](const Operation& op) { return op.kind != Kind::kAdd || sum_of(next, op); });
  } else {
    legal = all([&](const Operation& op) { return can_hold(next, op); }) &&
            all([&](const Operation& op) { return !op.writes() || apply_write(next, op, call); });
  }
  if (!legal) return std::nullopt;
  return next;
}

std::string normalized(std::string_view value) {
  const auto number = hundredths_of(value);
  return number ? text_of_hundredths(*number) : std::string(value);
}

}  // namespace drumlin::sim::serial
