#include "sim/workload/serial/round.h"

#include <algorithm>
#include <string_view>

namespace drumlin::sim::serial {
namespace {

using Kind = Operation::Kind;
using When = Condition::Kind;
using Form = Request::Form;

constexpr size_t kMaxCalls = 70;
constexpr size_t kMaxUnknownCalls = 3;
// "a0" is the first key after all that begin with "a/".
constexpr std::array<std::string_view, 6> kTextKeys = {"a", "a/1", "a/2", "a0", "b/1", "b/2"};
constexpr std::array<std::string_view, 2> kCounterKeys = {"a/n", "n"};
constexpr std::array<std::string_view, 7> kPrefixes = {"", "", "a", "a/", "a/", "b/", "b/"};
// The first four are inside no common prefix, so they also suit lists with a delimiter.
constexpr std::array<std::string_view, 7> kBounds = {"a", "a0", "b", "n", "a/1", "a/2", "b/1"};
constexpr std::array<std::string_view, 6> kAmounts = {"1", "1", "7", "-3", "0.25", "-1.5"};

// Mostly the latest, so that most conditions hold.
template <typename T>
const T& draw_recent(Rng& rng, const std::vector<T>& all) {
  return rng.chance(3, 4) ? all.back()
                          : all[all.size() - 1 - rng.below(std::min<size_t>(all.size(), 4))];
}

// Whether the request names this key in a write.
bool writes_to(const Request& request, const Selection& what) {
  return std::ranges::any_of(request.operations, [&](const Operation& op) {
    return op.writes() && !op.what.range && !what.range && op.what.key == what.key;
  });
}

}  // namespace

bool Round::full() const {
  return history_.size() >= kMaxCalls || unknown_ >= kMaxUnknownCalls;
}

void Round::note(const std::string& key, const Item& item) {
  const auto add = [](std::vector<uint64_t>& numbers, uint64_t number) {
    if (number != 0 && (numbers.empty() || numbers.back() < number)) numbers.push_back(number);
  };
  add(versions_[key], item.version);
  add(created_[key], item.created);
}

void Round::record(Call call) {
  if (call.outcome == Call::Outcome::kUnknown) ++unknown_;
  for (const Operation& op : call.operations) {
    note(op.what.key, op.written);
    for (const Item& item : op.page.items)
      note(item.key, item);
  }
  history_.push_back(std::move(call));
}

const std::string& Round::draw_root(Rng& rng) const {
  return roots_[rng.chance(1, 6) ? 1 : 0];
}

Selection Round::draw_key(Rng& rng, bool counter) const {
  const std::string& root = draw_root(rng);
  return {root + std::string(counter ? rng.pick(kCounterKeys) : rng.pick(kTextKeys))};
}

Selection Round::draw_prefix(Rng& rng) const {
  const std::string& root = draw_root(rng);
  return {root + std::string(rng.pick(kPrefixes)), /*range=*/true};
}

Selection Round::draw_range(Rng& rng) const {
  Selection out = draw_prefix(rng);
  if (rng.chance(1, 3)) return out;
  const std::string& root = roots_[out.key.starts_with(roots_[0]) ? 0 : 1];
  out.descending = rng.chance(1, 2);
  if (rng.chance(1, 4)) out.delimiter = "/";
  if (rng.chance(1, 2)) out.limit = rng.between(1, 3);
  for (std::string* bound : {&out.after, &out.before}) {
    if (rng.chance(1, 4))
      *bound =
          root + std::string(kBounds.at(rng.below(out.delimiter.empty() ? kBounds.size() : 4)));
  }
  // The next page after a common prefix.
  if (!out.delimiter.empty() && rng.chance(1, 4)) out.after = root + "a/";
  return out;
}

Condition Round::draw_condition(Rng& rng, const std::string& key) {
  const uint64_t roll = rng.below(10);
  const std::vector<uint64_t>& versions = versions_[key];
  const std::vector<uint64_t>& created = created_[key];
  if (roll < 3 && !created.empty()) return {When::kCreated, draw_recent(rng, created)};
  if (roll < 7 && !versions.empty())
    return {roll == 3 ? When::kCreated : When::kVersion, draw_recent(rng, versions)};
  return {rng.chance(1, 2) ? When::kAbsent : When::kPresent};
}

Operation Round::draw_write(Rng& rng, Form form) {
  const uint64_t roll = rng.below(12);
  if (roll == 0 && form != Form::kBatch) return {Kind::kDelete, draw_prefix(rng)};
  Operation out{Kind::kPut, draw_key(rng, /*counter=*/rng.chance(1, 8))};
  if (roll < 3) {
    out.kind = Kind::kDelete;
  } else if (roll < 5 && form == Form::kPlain) {
    out.kind = Kind::kRenew;
  } else if (roll < 7 && form != Form::kPlain) {
    out = {Kind::kAdd, draw_key(rng, /*counter=*/!rng.chance(1, 12))};
    out.value = rng.pick(kAmounts);
  } else if (out.what.key.ends_with('n')) {
    out.value = std::to_string(1000 * ++values_);
  } else {
    // Values of up to 2 KiB are stored in their record, and longer ones apart from it.
    const uint64_t bytes = rng.chance(3, 4) ? 0 : rng.between(1900, 2400);
    out.value = value_name(++values_, bytes);
  }
  if (rng.chance(1, 4)) out.when = draw_condition(rng, out.what.key);
  return out;
}

Request Round::draw_list(Rng& rng) const {
  Request out{Form::kPlain, {{Kind::kRead, draw_range(rng)}}};
  Operation& list = out.operations.front();
  if (list.what.limit == 0 && list.what.delimiter.empty() && !list.what.descending &&
      rng.chance(1, 6)) {
    list.kind = Kind::kCount;
  } else {
    out.values = rng.chance(2, 3);
  }
  return out;
}

// Only additions repeat a key, because their order does not matter.
Request Round::draw_batch(Rng& rng) {
  Request out{Form::kBatch};
  for (uint64_t n = rng.between(1, 3); n > 0; --n) {
    const Operation op = draw_write(rng, Form::kBatch);
    if (writes_to(out, op.what)) continue;
    out.operations.push_back(op);
    if (op.kind == Kind::kAdd && op.when.kind == When::kNone && rng.chance(1, 3))
      out.operations.push_back(op);
  }
  if (rng.chance(1, 2)) out.operations.push_back({Kind::kRead, draw_key(rng, rng.chance(1, 3))});
  return out;
}

void Round::add_check(Rng& rng, Request& transaction) {
  Operation check{Kind::kCheck};
  const uint64_t roll = rng.below(5);
  if (roll < 2 && !digests_.empty()) {
    const Reply::Digest& digest = draw_recent(rng, digests_);
    check.what = digest.what;
    check.when = {When::kDigest, 0, digest.page};
    transaction.digests[transaction.operations.size()] = digest.text;
  } else if (roll < 4) {
    check.what = draw_range(rng);
    check.when = {rng.chance(1, 3) ? When::kAbsent : When::kPresent};
  } else {
    check.what = draw_key(rng, rng.chance(1, 4));
    check.when = draw_condition(rng, check.what.key);
  }
  transaction.operations.push_back(std::move(check));
}

Request Round::draw_transaction(Rng& rng, bool writes) {
  Request out{Form::kTransaction};
  for (uint64_t n = writes ? rng.below(5) / 2 : rng.between(1, 3); n > 0; --n) {
    out.operations.push_back(
        {Kind::kRead, rng.chance(2, 3) ? draw_range(rng) : draw_key(rng, rng.chance(1, 3))});
  }
  for (uint64_t n = writes ? rng.below(5) / 2 : rng.below(4) / 3; n > 0; --n)
    add_check(rng, out);
  for (uint64_t n = writes ? rng.between(1, 3) : 0; n > 0; --n) {
    Operation op = draw_write(rng, Form::kTransaction);
    if (!writes_to(out, op.what)) out.operations.push_back(std::move(op));
  }
  return out;
}

// Inserts a key into a range if that is empty. Two of these commit only if there are phantoms.
Request Round::draw_claim(Rng& rng) {
  const Selection range{roots_[0] + "b/", /*range=*/true};
  if (rng.chance(1, 3)) return {Form::kPlain, {{Kind::kDelete, range}}};
  const Selection key{range.key + std::to_string(rng.between(1, 2))};
  return {
      Form::kTransaction,
      {{Kind::kCheck, range, {When::kAbsent}}, {Kind::kPut, key, {}, value_name(++values_, 0)}}};
}

Request Round::draw_plain(Rng& rng) {
  Request out{Form::kPlain, {{Kind::kRead, {roots_[0], /*range=*/true}}}};
  if (rng.chance(1, 3)) {
    out.values = rng.chance(1, 2);
    return out;
  }
  const Selection key{roots_[0] + std::string(rng.pick(kTextKeys))};
  if (rng.chance(1, 5)) return {Form::kPlain, {{Kind::kDelete, key}}};
  return {Form::kPlain, {{Kind::kPut, key, {}, value_name(++values_, 0)}}};
}

Request Round::draw(Rng& rng) {
  if (plain_) return draw_plain(rng);
  const uint64_t roll = rng.below(100);
  if (roll < 26) return {Form::kPlain, {draw_write(rng, Form::kPlain)}};
  if (roll < 32) return {Form::kPlain, {{Kind::kRead, draw_key(rng, rng.chance(1, 3))}}};
  if (roll < 52) return draw_list(rng);
  if (roll < 60) return draw_batch(rng);
  if (roll < 68) return draw_claim(rng);
  return draw_transaction(rng, /*writes=*/roll < 93);
}

}  // namespace drumlin::sim::serial
