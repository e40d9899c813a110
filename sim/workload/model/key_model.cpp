#include "sim/workload/model/key_model.h"

#include <algorithm>
#include <set>
#include <utility>

namespace drumlin::sim {

std::optional<KeyModel::Term> KeyModel::Index::term_of(const Value& value) const {
  if (field == "size") return Term{static_cast<int64_t>(value.bytes.size())};
  if (field == "json:/n") return value.n ? std::optional(Term{*value.n}) : std::nullopt;
  const std::optional<std::string>& text = field == "json:/s" ? value.s : value.colour;
  return text ? std::optional(Term{0, *text}) : std::nullopt;
}

bool KeyModel::Filter::admits(const Value& value) const {
  const std::optional<Term> own = index.term_of(value);
  if (!own) return false;
  if (relation == "^=") return own->text.starts_with(term.text);
  if (*own == term) return relation.ends_with('=');
  return relation.starts_with(*own < term ? '<' : '>');
}

const KeyModel::Value* KeyModel::find(const Place& place) const {
  const auto found = keys(place.store).find(place.key);
  return found == keys(place.store).end() ? nullptr : &found->second;
}

bool KeyModel::allows(const Operation& op) const {
  using Kind = Operation::Kind;
  const auto is_at = [this](const Place& place, uint64_t version) {
    const Value* const value = find(place);
    return value != nullptr && (version == 0 || value->version == version);
  };
  if ((op.kind == Kind::kCopy || op.kind == Kind::kMove) && !is_at(op.source, op.source_version))
    return false;
  if (op.absent) return op.kind != Kind::kDescribe && find(op.place) == nullptr;
  const bool must_exist = op.present || op.version != 0 || op.kind == Kind::kDescribe;
  return !must_exist || is_at(op.place, op.version);
}

KeyModel::Value KeyModel::value_after(const Operation& op) const {
  if (op.kind == Operation::Kind::kPut) return op.value;
  const Place& from = op.kind == Operation::Kind::kDescribe ? op.place : op.source;
  Value out = keys(from.store).at(from.key);
  if (op.value.colour) out.colour = op.value.colour;
  return out;
}

void KeyModel::remove(const Place& place) {
  const Value* const old = find(place);
  // With versioning, even an absent key gets a delete marker.
  if (old != nullptr || place.store == kVersioned)
    changes(place.store)[place.key].push_back(
        old != nullptr ? Change{"deleted", 0, old->version, old->created} : Change{"deleted"});
  stores_.at(place.store).erase(place.key);
}

void KeyModel::apply(std::span<const Operation> operations, std::span<const uint64_t> versions) {
  using Kind = Operation::Kind;
  std::map<Place, Value> written;
  std::set<Place> removed;
  for (size_t i = 0; i < operations.size(); ++i) {
    const Operation& op = operations[i];
    if (op.kind == Kind::kDelete) removed.insert(op.place);
    if (op.kind == Kind::kMove) removed.insert(op.source);
    if (op.kind == Kind::kDelete || op.kind == Kind::kCheck) continue;
    const Value* const old = find(op.place);
    Value& value = written.emplace(op.place, value_after(op)).first->second;
    value.version = versions[i];
    value.created = old != nullptr ? old->created : versions[i];
    const bool in_place = op.kind == Kind::kDescribe && op.place.store != kVersioned;
    changes(op.place.store)[op.place.key].push_back({in_place ? "described" : "written",
                                                     versions[i], old != nullptr ? old->version : 0,
                                                     value.created, value.bytes});
  }
  for (const Place& place : removed) {
    if (!written.contains(place)) remove(place);
  }
  for (auto& [place, value] : written)
    stores_.at(place.store)[place.key] = std::move(value);
}

std::vector<std::string> KeyModel::search(Store store, const Index& order,
                                          std::span<const Filter> filters,
                                          std::string_view prefix) const {
  std::vector<std::pair<Term, std::string>> found;
  for (const auto& entry : keys(store)) {
    const std::optional<Term> term = order.term_of(entry.second);
    const auto admits = [&](const Filter& filter) { return filter.admits(entry.second); };
    if (term && entry.first.starts_with(prefix) && std::ranges::all_of(filters, admits))
      found.emplace_back(*term, entry.first);
  }
  // Ties stay in key order.
  std::ranges::stable_sort(found, [&](const auto& a, const auto& b) {
    return order.descending ? b.first < a.first : a.first < b.first;
  });
  std::vector<std::string> out;
  out.reserve(found.size());
  for (auto& [term, key] : found)
    out.push_back(std::move(key));
  return out;
}

}  // namespace drumlin::sim
