#include "shard/coding/rows.h"

#include <algorithm>

#include "shard/large/codec.h"
#include "shard/read_value.h"

namespace drumlin::shard {

bool StripeSet::moving() const {
  return std::ranges::any_of(slots, [](const Slot& slot) { return slot.successor.node != 0; });
}

// Multiplying mixes the bits: the indices of bodies often differ by a constant step.
uint32_t StripeSet::slot_of(uint64_t body, uint32_t column) const {
  constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  return static_cast<uint32_t>(((body * kGoldenRatio >> 40) + column) % scheme.slots());
}

uint32_t StripeSet::column_of(uint64_t body, uint32_t slot) const {
  return (slot + scheme.slots() - slot_of(body, 0)) % scheme.slots();
}

bool StripeSet::fits(const LargeBody& body, const std::vector<uint32_t>& crcs) const {
  return body.size > 0 && crcs.size() == uint64_t{geometry_of(body).stripes()} * scheme.slots();
}

const StripeSet* Stripes::find(uint64_t set) const {
  const auto found = std::ranges::find(sets, set, &StripeSet::id);
  return found == sets.end() ? nullptr : &*found;
}

StripeSet* Stripes::find(uint64_t set) {
  const auto found = std::ranges::find(sets, set, &StripeSet::id);
  return found == sets.end() ? nullptr : &*found;
}

Result<Stripes> read_stripes(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(auto stripes, read_value<Stripes>(view, keys.stripes(), "stripe sets"));
  return std::move(stripes).value_or(Stripes());
}

Result<std::optional<Layout>> layout_of(const kv::View& view, const Keys& keys, uint64_t body) {
  DRUMLIN_ASSIGN(auto found, read_value<LargeBody>(view, keys.large_body(body), "large body"));
  const bool retired = !found;
  if (retired) {
    DRUMLIN_TRY(
        each_row<RetiredBody>(view, keys.retired(body), [&](Reader, const RetiredBody& row) {
          found = row.body;
          return Status();
        }));
  }
  if (!found || !found->coded()) return std::optional<Layout>();
  DRUMLIN_ASSIGN(const Stripes stripes, read_stripes(view, keys));
  const StripeSet* const set = stripes.find(found->coding.set);
  if (set == nullptr || !set->fits(*found, found->coding.crcs))
    return Status(Code::kCorrupt, "the stripe set of body " + body_name(body) + " is lost");
  return std::optional(Layout{std::move(*found), *set, retired});
}

Result<std::optional<LargeBody>> body_of_fragment(const kv::View& view, const Keys& keys,
                                                  const FragmentName& fragment) {
  DRUMLIN_ASSIGN(auto body,
                 read_value<LargeBody>(view, keys.large_body(fragment.body), "large body"));
  if (body && body->coding.attempt == fragment.attempt) return body;
  DRUMLIN_ASSIGN(
      auto retired,
      read_value<RetiredBody>(view, keys.retired(fragment.body, fragment.attempt), "retired body"));
  return retired ? std::optional(std::move(retired->body)) : std::nullopt;
}

Result<Verdict> judge_fragment(const kv::View& view, const Keys& keys, const Stripes& stripes,
                               LogIndex applied, const FragmentName& fragment, uint64_t node) {
  const LogIndex named_at = begun_at(std::max(fragment.attempt, fragment.assignment));
  if (applied < named_at || fragment.attempt == stripes.attempt) return Verdict::kUndecided;
  DRUMLIN_ASSIGN(const auto body, body_of_fragment(view, keys, fragment));
  if (!body) return Verdict::kGarbage;
  const StripeSet* const set = stripes.find(body->coding.set);
  // The row of the sets was lost, and the fragment may be needed to restore the body.
  if (set == nullptr || fragment.slot >= set->slots.size()) return Verdict::kNeeded;
  const Slot& slot = set->slots[fragment.slot];
  const auto is_meant = [&](const Assignment& each) {
    return each.number == fragment.assignment && (node == 0 || each.node == node);
  };
  return is_meant(slot.holder) || is_meant(slot.successor) ? Verdict::kNeeded : Verdict::kStray;
}

Status each_coded_body(const kv::View& view, const Keys& keys,
                       const std::function<void(const LargeBody&, bool retired)>& visit) {
  DRUMLIN_TRY(each_row<LargeBody>(view, keys.large_bodies(), [&](Reader, const LargeBody& body) {
    if (body.coded()) visit(body, false);
    return Status();
  }));
  return each_row<RetiredBody>(view, keys.all_retired(), [&](Reader, const RetiredBody& row) {
    visit(row.body, true);
    return Status();
  });
}

Result<Stripes> count_stripes(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(Stripes out, read_stripes(view, keys));
  for (StripeSet& set : out.sets)
    set.bodies = set.bytes = set.fragment_bytes = set.retired = 0;
  DRUMLIN_TRY(each_coded_body(view, keys, [&](const LargeBody& body, bool retired) {
    StripeSet* const set = out.find(body.coding.set);
    if (set == nullptr) return;
    if (retired) {
      ++set->retired;
    } else {
      ++set->bodies;
      set->bytes += body.size;
      set->fragment_bytes += set->geometry_of(body).fragment_bytes();
    }
  }));
  return out;
}

Result<uint64_t> count_bodies_without_set(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(const Stripes stripes, read_stripes(view, keys));
  uint64_t out = 0;
  DRUMLIN_TRY(each_coded_body(view, keys, [&](const LargeBody& body, bool retired) {
    if (!retired && stripes.find(body.coding.set) == nullptr) ++out;
  }));
  return out;
}

}  // namespace drumlin::shard
