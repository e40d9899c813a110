#include "replica/coding/inspection.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "replica/coding/context.h"
#include "replica/read_state.h"
#include "runtime/fan_out.h"
#include "shard/large/body_owners.h"

namespace drumlin::replica {
namespace {

constexpr size_t kNamedBodies = 100;    // of each kind
constexpr size_t kNamedObjects = 2048;  // a pack has many
constexpr int kListingTries = 5;
constexpr Duration kListingRetryPause = 100ms;

Result<std::vector<std::string>> owner_names(const kv::View& view, const shard::Keys& keys,
                                             const std::set<shard::BodyName>& bodies) {
  std::vector<std::string> out;
  if (bodies.empty()) return out;
  DRUMLIN_ASSIGN(const auto owners, shard::owners_of(view, keys, bodies));
  for (const auto& [body, owner] : owners) {
    if (out.size() < kNamedObjects) out.push_back(owner);
  }
  return out;
}

}  // namespace

Status Inspection::read_sets() {
  applied_ = group_.applied();
  DRUMLIN_ASSIGN(stripes_, read_state(services_, group_, shard::read_stripes));
  return {};
}

// A holder that does not answer gets no listing. The slots of one node are listed in turn, and a
// busy node is asked again: it refuses requests beyond its limit, which says nothing of its files.
void Inspection::list_holders() {
  Runtime& runtime = services_.runtime;
  const auto number = static_cast<uint32_t>(group_.id().value());
  // Earlier than the deadline of the node that waits for the inspection.
  const Instant deadline = after(runtime.clock(), kListingTimeout / 2);
  using Listings = decltype(listed_);
  const auto list_node = [&runtime, &nodes = services_.nodes, number, sets = stripes_.sets,
                          deadline](NodeId node) {
    Listings out;
    for (const shard::StripeSet& set : sets) {
      for (uint32_t slot = 0; slot < set.slots.size(); ++slot) {
        const shard::Assignment& holder = set.slots[slot].holder;
        for (int tries = 0;
             tries < kListingTries && NodeId(holder.node) == node && nodes.connected(node);
             ++tries) {
          auto listing = list_fragments(nodes, node, {number, slot, holder.number, 0}, deadline);
          if (listing.ok()) out[{set.id, slot}] = std::move(*listing);
          if (!listing.is(Code::kUnavailable)) break;
          runtime.sleep_for(kListingRetryPause).ignore();
        }
      }
    }
    return out;
  };
  std::vector<NodeId> holders;
  for (const shard::StripeSet& set : stripes_.sets) {
    for (const shard::Slot& slot : set.slots) {
      if (std::ranges::count(holders, NodeId(slot.holder.node)) == 0)
        holders.emplace_back(slot.holder.node);
    }
  }
  auto listings = results_of(
      runtime, "list fragments", holders.size(), holders.size(),
      [list_node, holders](size_t i) -> Result<Listings> { return list_node(holders[i]); });
  for (Result<Listings>& of_node : listings)
    listed_.merge(*of_node);
}

// A former holder may have deleted its fragments before it was asked for them.
Status Inspection::check_unmoved(const shard::Stripes& now) const {
  for (const shard::StripeSet& set : stripes_.sets) {
    const shard::StripeSet* const later = now.find(set.id);
    if (later != nullptr && !std::ranges::equal(set.slots, later->slots, {}, &shard::Slot::holder,
                                                &shard::Slot::holder))
      return {Code::kUnavailable, "its slots are moving"};
  }
  return {};
}

bool Inspection::is_listed(const shard::StripeSet& set, uint32_t slot,
                           const shard::LargeBody& body) const {
  const auto listing = listed_.find({set.id, slot});
  return listing != listed_.end() && listing->second.has(set, body);
}

shard::Verdict Inspection::verdict_of_stray(const shard::FragmentName& name,
                                            const shard::LargeBody& body) const {
  const shard::StripeSet* const set = stripes_.find(body.coding.set);
  if (set == nullptr || !is_listed(*set, name.slot, body)) return shard::Verdict::kNeeded;
  for (uint32_t slot = 0; slot < set->slots.size(); ++slot) {
    if (!is_listed(*set, slot, body)) return shard::Verdict::kStray;
  }
  return shard::Verdict::kGarbage;
}

Result<Verdicts> Inspection::release_strays(const CheckFragments& request) {
  DRUMLIN_TRY(read_sets());
  list_holders();
  const auto read = [&](const kv::View& view, const shard::Keys& keys) -> Result<Verdicts> {
    DRUMLIN_ASSIGN(const shard::Stripes now, shard::read_stripes(view, keys));
    DRUMLIN_TRY(check_unmoved(now));
    Verdicts out;
    for (const shard::FragmentName& name : request.fragments) {
      DRUMLIN_ASSIGN(shard::Verdict verdict,
                     shard::judge_fragment(view, keys, now, applied_, name, request.node));
      if (verdict == shard::Verdict::kStray) {
        DRUMLIN_ASSIGN(const auto body, shard::body_of_fragment(view, keys, name));
        verdict = body ? verdict_of_stray(name, *body) : shard::Verdict::kUndecided;
      }
      out.each.push_back(static_cast<uint8_t>(verdict));
    }
    return out;
  };
  return read_state(services_, group_, read);
}

Result<InspectedShard> Inspection::inspect(const InspectShard& request) {
  DRUMLIN_TRY(read_sets());
  const auto has_slot = [&](const shard::StripeSet& set) {
    return std::ranges::any_of(
        set.slots, [&](const shard::Slot& slot) { return slot.holder.node == request.node; });
  };
  if (!request.has_replica && std::ranges::none_of(stripes_.sets, has_slot))
    return InspectedShard();
  // Before the listings, because a stray is deleted only after its holder has the fragment.
  std::set<std::tuple<uint64_t, uint64_t, uint32_t>> strays;
  if (!stripes_.sets.empty()) {
    const StrayFragments all =
        find_strays(services_.runtime, services_.nodes, all_nodes(services_), {request.shard, 0},
                    after(services_.runtime.clock(), 10s));
    for (const auto& [node, name] : all.found)
      strays.emplace(name.body, name.attempt, name.slot);
  }
  list_holders();

  InspectedShard out;
  std::set<shard::BodyName> unreadable;
  std::set<shard::BodyName> incomplete;
  const auto count = [&](const shard::LargeBody& body, bool retired) {
    const uint64_t attempt = body.coding.attempt;
    const bool is_newer = shard::begun_at(attempt) > applied_ || attempt == stripes_.attempt;
    if (retired || is_newer) return;
    const shard::StripeSet* const set = stripes_.find(body.coding.set);
    uint32_t placed = 0;
    uint32_t elsewhere = 0;
    bool lacks_here = false;
    for (uint32_t slot = 0; set != nullptr && slot < set->slots.size(); ++slot) {
      if (is_listed(*set, slot, body)) {
        ++placed;
        continue;
      }
      if (strays.contains({body.number, attempt, slot})) ++elsewhere;
      lacks_here = lacks_here || set->slots[slot].holder.node == request.node;
    }
    if (set == nullptr || placed + elsewhere < set->scheme.data) {
      if (++out.unreadable <= kNamedBodies) unreadable.insert({body.number, true});
    } else if (lacks_here) {
      if (++out.incomplete <= kNamedBodies) incomplete.insert({body.number, true});
    } else if (placed < set->slots.size()) {
      ++out.degraded;
    }
  };
  const auto read = [&](const kv::View& view, const shard::Keys& keys) -> Status {
    DRUMLIN_ASSIGN(const shard::Stripes now, shard::read_stripes(view, keys));
    DRUMLIN_TRY(check_unmoved(now));
    DRUMLIN_TRY(shard::each_coded_body(view, keys, count));
    DRUMLIN_ASSIGN(out.unreadable_objects, owner_names(view, keys, unreadable));
    DRUMLIN_ASSIGN(out.incomplete_objects, owner_names(view, keys, incomplete));
    return {};
  };
  DRUMLIN_TRY(read_state(services_, group_, read));
  return out;
}

}  // namespace drumlin::replica
