// Describes an illegal history. "k=v@7/3" is key k with value v and version 7, created at 3.
// "[4..9]" are the positions of a request and its answer among all requests and answers.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/check/serial/search.h"

namespace drumlin::sim::serial {
namespace {

constexpr size_t kEarlierWrites = 2;  // shown before those that overlap the wrong call
constexpr size_t kMaxShownCalls = 12;

std::string describe(const Item& item) {
  std::string out = item.key;
  if (item.value) out += "=" + *item.value;
  if (item.version != 0) out += fmt::format("@{}", item.version);
  if (item.created != 0) out += fmt::format("/{}", item.created);
  return out;
}

std::string describe(const Page& page) {
  std::vector<std::string> parts;
  for (const Item& item : page.items)
    parts.push_back(describe(item));
  for (const std::string& prefix : page.prefixes)
    parts.push_back(prefix + "*");
  if (page.truncated) parts.emplace_back("...");
  return fmt::format("{{{}}}", fmt::join(parts, " "));
}

std::string describe(const Selection& what) {
  if (!what.range) return what.key;
  std::string out = what.key + "*";
  if (what.descending) out += " descending";
  if (!what.after.empty()) out += " after " + what.after;
  if (!what.before.empty()) out += " before " + what.before;
  if (!what.delimiter.empty()) out += " delimiter " + what.delimiter;
  if (what.limit != 0) out += fmt::format(" limit {}", what.limit);
  return out;
}

std::string describe(const Operation& op, bool answered) {
  constexpr std::array kVerbs = {"read", "count", "check", "put", "delete", "add to", "renew"};
  constexpr std::array kConditions = {"", "absent", "present", "version", "created", "still"};
  std::string out =
      fmt::format("{} {}", kVerbs.at(static_cast<size_t>(op.kind)), describe(op.what));
  if (!op.value.empty()) out += " " + op.value;
  if (op.when.kind != Condition::Kind::kNone)
    out += fmt::format(" if {}", kConditions.at(static_cast<size_t>(op.when.kind)));
  if (op.when.number != 0) out += fmt::format(" {}", op.when.number);
  if (op.when.kind == Condition::Kind::kDigest) out += " " + describe(op.when.page);
  if (answered && op.kind == Operation::Kind::kRead) out += " -> " + describe(op.page);
  if (op.written != Item()) out += " -> " + describe(op.written);
  if (op.count) out += fmt::format(" -> {} keys", *op.count);
  return out;
}

std::string describe(const Call& call) {
  constexpr std::array kOutcomes = {"", ": refused", ": not a number", ": no answer"};
  const bool answered = call.outcome != Call::Outcome::kUnknown;
  std::vector<std::string> parts;
  for (const Operation& op : call.operations)
    parts.push_back(describe(op, answered));
  return fmt::format("[{}..{}] client {} at {:.6f} s: {}{}", call.begun,
                     answered ? std::to_string(call.ended) : "", call.client,
                     to_seconds(call.at.time_since_epoch()), fmt::join(parts, ", "),
                     kOutcomes.at(static_cast<size_t>(call.outcome)));
}

bool uses(const Call& call, const Selection& what) {
  return std::ranges::any_of(call.operations,
                             [&](const Operation& op) { return op.what.overlaps(what); });
}

bool share_keys(const Call& a, const Call& b) {
  return std::ranges::any_of(a.operations, [&](const Operation& op) { return uses(b, op.what); });
}

// The position in the order from which calls are shown.
size_t first_shown(std::span<const Call> calls, const Ruling& ruling) {
  const Call& wrong = calls[ruling.wrong];
  size_t out = 0;
  while (out < ruling.order.size() && calls[ruling.order[out]].ended < wrong.begun)
    ++out;
  for (size_t writes = 0; out > 0 && writes < kEarlierWrites;) {
    const Call& call = calls[ruling.order[--out]];
    if (call.changes_state() && share_keys(call, wrong)) ++writes;
  }
  return out;
}

}  // namespace

std::string explain(std::span<const Call> calls, const Ruling& ruling) {
  const Call& wrong = calls[ruling.wrong];
  const auto earlier = std::span(ruling.order).first(first_shown(calls, ruling));
  State state;
  for (const size_t i : earlier)
    state = step(state, calls[i]).value();
  Page keys;
  for (const auto& [key, entry] : state) {
    if (entry.exists && uses(wrong, {key}))
      keys.items.push_back({key, entry.version, entry.created, entry.value});
  }
  std::vector<const Call*> around;
  for (size_t i = 0; i < calls.size(); ++i) {
    if (i != ruling.wrong && calls[i].begun < wrong.ended && share_keys(calls[i], wrong) &&
        std::ranges::count(earlier, i) == 0) {
      around.push_back(&calls[i]);
    }
  }
  std::ranges::stable_sort(around, {}, &Call::begun);
  if (around.size() > kMaxShownCalls)
    std::erase_if(around, [](const Call* call) { return !call->changes_state(); });
  std::string out = fmt::format("no serial order explains this answer: {} | earlier state: {}",
                                describe(wrong), describe(keys));
  for (const Call* call : around)
    out += " | " + describe(*call);
  return out;
}

}  // namespace drumlin::sim::serial
