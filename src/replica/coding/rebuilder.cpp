#include "replica/coding/rebuilder.h"

#include <algorithm>

#include "replica/coding/decisions.h"
#include "replica/coding/other_site_cells.h"
#include "replica/read_state.h"
#include "replica/repair/check_interval.h"
#include "shard/coding/rows.h"

namespace drumlin::replica {
namespace {

constexpr size_t kRebuiltBodies = 64;  // in one step, so that other shards get their turn
constexpr uint64_t kRebuiltBytes = 64 << 20;
constexpr Duration kRebuildRetryDelay = 5s;

// The listing may be newer than the last poll. Epochs of other runs are far apart.
bool is_at_least(uint64_t listed, uint64_t polled) {
  constexpr uint64_t kMaxEpochsAhead = 1 << 20;
  return listed - polled < kMaxEpochsAhead;
}

}  // namespace

Rebuilder::Rebuilder(CodingContext& context)
    : context_(context),
      rebuilt_(context.parts.services.observer.metrics.counter(
          "drumlin_fragments_rebuilt_total",
          "Fragments that this node has rebuilt or moved for their holders")) {}

std::vector<Rebuilder::Target> Rebuilder::targets() const {
  std::vector<Target> out;
  for (const shard::StripeSet& set : context_.stripes.sets) {
    for (uint32_t slot = 0; slot < set.slots.size(); ++slot) {
      for (const shard::Assignment& each : {set.slots[slot].holder, set.slots[slot].successor}) {
        if (each.node != 0) out.push_back({set.id, slot, each.number, each.node});
      }
    }
  }
  return out;
}

bool Rebuilder::is_holder(const Target& target) const {
  const shard::StripeSet* const set = context_.stripes.find(target.set);
  return set != nullptr && set->slots[target.slot].holder.number == target.assignment;
}

bool Rebuilder::is_current(const Target& target, const Epochs& epochs) const {
  const auto known = compared_.find(target);
  const auto epoch = epochs.find(NodeId(target.node));
  if (epoch == epochs.end()) return true;  // it cannot be asked
  return known != compared_.end() &&
         is_at_least(known->second.epoch, epoch->second.of(context_.shard()));
}

bool Rebuilder::is_due(const Target& target, const Epochs& epochs) const {
  if (!is_current(target, epochs)) return true;
  return epochs.contains(NodeId(target.node)) && compared_.at(target).valid_until <= context_.now();
}

// Only a salvage loses a set, so there are no new ones while this node leads.
Status Rebuilder::count_bodies_without_set() {
  const Instant began = context_.now();
  if (began < count_again_) return {};
  Services& services = context_.parts.services;
  DRUMLIN_ASSIGN(bodies_without_set_,
                 read_state(services, context_.group, shard::count_bodies_without_set));
  count_again_ = bodies_without_set_ == 0
                     ? kNever
                     : began + check_interval(services.options.fragment_check,
                                              context_.now() - began, services.cluster.shards());
  return {};
}

Status Rebuilder::compare(const Epochs& epochs) {
  DRUMLIN_TRY(count_bodies_without_set());
  const std::vector<Target> all = targets();
  std::erase_if(compared_,
                [&](const auto& each) { return std::ranges::count(all, each.first) == 0; });
  if (std::exchange(compares_all_, false)) {
    for (auto& [target, comparison] : compared_)
      comparison.valid_until = {};
  }
  const Instant began = context_.now();
  std::map<Target, std::pair<ListedFragments, Comparison>> listed;
  std::set<Target> successors;
  for (const Target& target : all) {
    if (!is_due(target, epochs) || !context_.leads()) continue;
    auto fragments = list_fragments(context_.parts.services.nodes, NodeId(target.node),
                                    {context_.shard(), target.slot, target.assignment, 0},
                                    context_.now() + kListingTimeout);
    if (!is_holder(target)) successors.insert(target);
    if (fragments.ok()) listed[target].first = std::move(*fragments);
  }
  if (listed.empty()) return {};
  // Retired bodies are not worth a repair, but a move must not take them from their readers.
  const auto note_missing = [&, stripes = context_.stripes](const shard::LargeBody& body,
                                                            bool retired) {
    const shard::StripeSet* const set = stripes.find(body.coding.set);
    for (auto& [target, each] : listed) {
      if (body.coding.set == target.set && (!retired || successors.contains(target)) &&
          (set == nullptr || !each.first.has(*set, body))) {
        each.second.missing.insert(each.second.missing.end(), body.number);
      }
    }
  };
  DRUMLIN_TRY(read_state(context_.parts.services, context_.group,
                         [&](const kv::View& view, const shard::Keys& keys) {
                           return shard::each_coded_body(view, keys, note_missing);
                         }));
  if (!context_.leads()) return not_leader({});
  const Services& services = context_.parts.services;
  const Duration interval = check_interval(services.options.fragment_check, context_.now() - began,
                                           services.cluster.shards());
  bool more_missing = false;
  for (auto& [target, each] : listed) {
    Comparison& known = compared_[target];
    more_missing = more_missing || !std::ranges::includes(known.missing, each.second.missing);
    known = {each.first.epoch, context_.now() + interval, std::move(each.second.missing)};
  }
  // Only new losses refill the queue, or bodies that cannot be rebuilt would always come first.
  if (more_missing) fill_queue();
  return {};
}

void Rebuilder::fill_queue() {
  std::map<uint64_t, size_t> lacks;
  for (const auto& [target, comparison] : compared_) {
    const size_t weight = is_holder(target) ? 1 : 0;
    for (const uint64_t body : comparison.missing)
      lacks[body] += weight;
  }
  queue_.clear();
  for (const auto& [body, count] : lacks)
    queue_.emplace_back(count, body);
  std::ranges::sort(queue_, std::greater());
  retry_at_ = context_.now() + kRebuildRetryDelay;
}

Status Rebuilder::restore(const CodedBodyPtr& body, const Target& target) {
  const coding::Geometry geometry = body->geometry();
  const uint32_t column = body->layout.set.column_of(body->layout.body.number, target.slot);
  const shard::Assignment to{target.node, target.assignment};
  const bool lost = std::ranges::any_of(compared_, [&](const auto& each) {
    return each.first.set == target.set && each.first.slot == target.slot &&
           is_holder(each.first) && each.second.missing.contains(body->layout.body.number);
  });
  for (uint32_t stripe = 0; stripe < geometry.stripes(); ++stripe) {
    DRUMLIN_TRY(context_.throttle(geometry.cell_bytes(stripe)));
    Result<Blob> cell =
        context_.parts.reader.read_cell(body, stripe, column, lost, context_.deadline());
    if (!cell.ok() && lost) {
      auto theirs =
          cell_from_other_site(context_.parts.services, *body, stripe, column, context_.deadline());
      if (theirs.ok()) cell = std::move(theirs);
    }
    DRUMLIN_TRY(cell.status());
    DRUMLIN_TRY(
        context_.store_cell(*body, target.slot, to, stripe, body->crc_of(stripe, column), *cell));
  }
  return context_.finish_fragment(*body, target.slot, to);
}

// Fragments that cannot be restored now stay missing.
Status Rebuilder::rebuild(uint64_t number, uint64_t& bytes) {
  DRUMLIN_ASSIGN(const CodedBodyPtr body, context_.coded_body(number));
  for (auto& [target, comparison] : compared_) {
    if (!comparison.missing.contains(number)) continue;
    if (body != nullptr && body->layout.set.id == target.set &&
        !(body->layout.retired && is_holder(target))) {
      if (!context_.parts.services.nodes.connected(NodeId(target.node))) continue;
      bytes += body->geometry().fragment_bytes();
      if (const Status restored = restore(body, target); !restored.ok()) {
        context_.parts.services.observer.log.debug("coding", "a fragment cannot be restored now",
                                                   {{"shard", context_.group.id()},
                                                    {"body", shard::body_name(number)},
                                                    {"why", restored.message()}});
        continue;
      }
      if (is_holder(target)) context_.runtime().probe("coding.fragment_rebuilt");
      rebuilt_.Increment();
    }
    comparison.missing.erase(number);
  }
  return {};
}

Status Rebuilder::switch_slots() {
  // As if the moves were large, so that garbage is collected and faults happen during them.
  const bool moves = std::ranges::any_of(context_.stripes.sets, &shard::StripeSet::moving);
  if (moves && context_.now() >= switch_at_ + 5s)
    switch_at_ =
        context_.now() + context_.runtime().buggify("coding.late_switch", Duration(0), 1s, 4s);
  if (context_.now() < switch_at_) return {};
  for (const Target& target : targets()) {
    const auto known = compared_.find(target);
    if (context_.stripes.find(target.set) == nullptr || is_holder(target)) continue;
    if (known == compared_.end() || !known->second.missing.empty()) continue;
    // The successor may have lost a drive while it was filled.
    const auto epochs =
        context_.parts.services.nodes.call(NodeId(target.node), GetEpochs{}, context_.deadline());
    if (!epochs.ok() || epochs->of(context_.shard()) != compared_.at(target).epoch) continue;
    shard::SwitchSlot next;
    next.set = target.set;
    next.slot = target.slot;
    next.assignment = target.assignment;
    DRUMLIN_TRY(context_.propose(next).status());
    context_.runtime().probe("coding.slot_moved");
  }
  return {};
}

Result<bool> Rebuilder::rebuild_some() {
  if (queue_.empty() && context_.now() >= retry_at_) fill_queue();
  uint64_t bytes = 0;
  for (size_t n = 0; n < kRebuiltBodies && bytes < kRebuiltBytes && !queue_.empty(); ++n) {
    const uint64_t body = queue_.front().second;
    queue_.pop_front();
    retry_at_ = context_.now() + kRebuildRetryDelay;
    DRUMLIN_TRY(rebuild(body, bytes));
  }
  DRUMLIN_TRY(switch_slots());
  return !queue_.empty();
}

bool Rebuilder::is_unreadable(const shard::StripeSet& set, uint64_t body) const {
  size_t lacking = 0;
  for (uint32_t slot = 0; slot < set.slots.size(); ++slot) {
    const shard::Assignment& holder = set.slots[slot].holder;
    const auto known = compared_.find({set.id, slot, holder.number, holder.node});
    const bool lacks = known != compared_.end() && known->second.missing.contains(body);
    if (lacks || !context_.parts.services.nodes.connected(NodeId(holder.node))) ++lacking;
  }
  return lacking > set.scheme.parity;
}

std::set<uint64_t> Rebuilder::lost_bodies() const {
  std::set<uint64_t> out;
  std::map<uint64_t, size_t> lacking;  // by body
  for (const auto& [target, known] : compared_) {
    if (!is_holder(target)) continue;
    const size_t parity = context_.stripes.find(target.set)->scheme.parity;
    for (const uint64_t body : known.missing) {
      if (++lacking[body] > parity) out.insert(body);
    }
  }
  return out;
}

std::set<NodeId> Rebuilder::changed_since(const Health& health, const Epochs& epochs) const {
  std::set<NodeId> out;
  for (const auto& [node, listed] : health.listings) {
    const auto polled = epochs.find(node);
    if (polled != epochs.end() && !is_at_least(listed, polled->second.of(context_.shard())))
      out.insert(node);
  }
  return out;
}

Rebuilder::Health Rebuilder::health(const Epochs& epochs) const {
  Health out;
  out.degraded = out.unreadable = bodies_without_set_;
  for (const shard::StripeSet& set : context_.stripes.sets) {
    size_t down = 0;
    std::vector<const std::set<uint64_t>*> missing;
    for (const Target& target : targets()) {
      if (target.set != set.id) continue;
      const bool answers = epochs.contains(NodeId(target.node));
      const auto known = compared_.find(target);
      out.compared = out.compared && is_current(target, epochs);
      if (known != compared_.end()) {
        out.to_restore += known->second.missing.size();
        out.listings.emplace_back(NodeId(target.node), known->second.epoch);
      }
      if (known == compared_.end() || !known->second.missing.empty())
        out.lacking.emplace(target.node);
      if (!is_holder(target)) continue;
      if (!answers) ++down;
      if (answers && known != compared_.end()) missing.push_back(&known->second.missing);
    }
    const SetHealth of_set = health_of(set, down, missing);
    out.degraded += of_set.degraded;
    out.unreadable += of_set.unreadable;
  }
  return out;
}

}  // namespace drumlin::replica
