#include "replica/coding/shard_coder.h"

#include <fmt/format.h>

#include <algorithm>

#include "replica/coding/decisions.h"
#include "replica/read_state.h"
#include "shard/read_value.h"

namespace drumlin::replica {
namespace {

constexpr Duration kAfterFailedAttempt = 3s;
constexpr Duration kHintTimeout = 2s;
constexpr Duration kHealthInterval = 1s;
constexpr Duration kHealthDelayPerFragment = std::chrono::microseconds(100);
constexpr size_t kForgottenAtOnce = 1024;

std::vector<NodeId> nodes_of(const shard::StripeSet& set) {
  std::vector<NodeId> out;
  out.reserve(set.slots.size());
  for (const shard::Slot& slot : set.slots)
    out.emplace_back(slot.holder.node);
  return out;
}

size_t planned_replicas(const CodingContext& context) {
  const auto& target = context.parts.services.cluster.placement_of(context.group.id()).target;
  return target ? target->all().size() : context.group.core().members().all().size();
}

}  // namespace

// The former leader may not have reached a node with its hints, and that node may hold no slot now.
ShardCoder::ShardCoder(const CodingContext::Parts& parts, Group& group)
    : context_(parts, group),
      converter_(context_),
      rebuilder_(context_),
      to_hint_(parts.services.cluster.coding().nodes.begin(),
               parts.services.cluster.coding().nodes.end()) {}

bool ShardCoder::step(const Rebuilder::Epochs& epochs, LogIndex aged) {
  const uint64_t policy = context_.parts.services.cluster.coding().changes;
  if (policy != reported_policy_) converter_.count_soon();
  const Result<bool> more = work(epochs, aged);
  if (more.ok()) reported_policy_ = policy;
  update_report(epochs, more.ok());
  return more.ok() && *more;
}

Result<bool> ShardCoder::work(const Rebuilder::Epochs& epochs, LogIndex aged) {
  DRUMLIN_TRY(context_.refresh());
  if (context_.stripes.attempt != 0) {
    context_.runtime().probe("coding.attempt_dropped");
    shard::FinishCoding drop;
    drop.attempt = context_.stripes.attempt;
    DRUMLIN_TRY(context_.propose(std::move(drop)).status());
  }
  note_unassigned();
  DRUMLIN_TRY(forget_retired());
  Result<bool> restoring = restore_some(epochs);
  note_unassigned();
  hint_holders();
  if (!restoring.ok()) return restoring;
  DRUMLIN_ASSIGN(const bool converting, convert_some(epochs, aged, /*only_count=*/*restoring));
  return *restoring || converting;
}

Result<bool> ShardCoder::restore_some(const Rebuilder::Epochs& epochs) {
  DRUMLIN_TRY(plan_moves());
  DRUMLIN_TRY(rebuilder_.compare(epochs));
  return rebuilder_.rebuild_some();
}

// With pins, a retired body has no reader, or has new fragments that its readers turn to. Without,
// the parts of an object are retired by one entry, and stay while any of them is read.
Status ShardCoder::forget_retired() {
  Services& services = context_.parts.services;
  const Duration timeout = context_.parts.chunks.readers().delay(context_.shard());
  retired_history_.note(context_.now(), context_.group.applied(), timeout);
  std::erase_if(readers_,
                [&](const auto& each) { return context_.now() - each.second >= timeout; });
  const auto has_retired = [](const shard::StripeSet& set) { return set.retired > 0; };
  if (context_.now() < forget_again_ || std::ranges::none_of(context_.stripes.sets, has_retired))
    return {};
  struct Row {
    uint64_t body, attempt, set, since;
  };
  std::vector<Row> rows;
  const auto note = [&, aged = retired_history_.aged()](Reader /*key*/,
                                                        const shard::RetiredBody& row) {
    if (LogIndex(row.since) <= aged)
      rows.push_back({row.body.number, row.body.coding.attempt, row.body.coding.set, row.since});
    return Status();
  };
  DRUMLIN_TRY(
      read_state(services, context_.group, [&](const kv::View& view, const shard::Keys& keys) {
        return shard::each_row<shard::RetiredBody>(view, keys.all_retired(), note);
      }));
  forget_again_ = context_.now() + timeout / 8;
  std::set<uint64_t> read;  // entries
  for (const Row& row : rows) {
    if (readers_.contains({row.body, row.attempt})) read.insert(row.since);
  }
  if (!read.empty()) context_.runtime().probe("coding.kept_for_reader");
  std::erase_if(rows, [&](const Row& row) { return read.contains(row.since); });
  for (size_t first = 0; first < rows.size(); first += kForgottenAtOnce) {
    shard::ForgetFragments forget;
    std::map<NodeId, CheckFragments> hints;
    for (size_t i = first; i < std::min(rows.size(), first + kForgottenAtOnce); ++i) {
      forget.bodies.push_back({rows[i].body, rows[i].attempt});
      const shard::StripeSet* const set = context_.stripes.find(rows[i].set);
      for (uint32_t slot = 0; set != nullptr && slot < set->slots.size(); ++slot) {
        for (const shard::Assignment& each :
             {set->slots[slot].holder, set->slots[slot].successor}) {
          if (each.node == 0) continue;
          hints[NodeId(each.node)].fragments.push_back(
              {rows[i].body, rows[i].attempt, slot, each.number});
        }
      }
    }
    const Status forgotten = context_.propose(std::move(forget)).status();
    for (auto& [node, hint] : hints) {
      hint.shard = context_.shard();
      if (!forgotten.ok() || !send_hint(node, std::move(hint))) to_hint_.insert(node);
    }
    DRUMLIN_TRY(forgotten);
  }
  return {};
}

bool ShardCoder::send_hint(NodeId node, CheckFragments hint) {
  const rpc::Nodes& nodes = context_.parts.services.nodes;
  hint.applied = context_.group.applied().value();
  return nodes.connected(node) && nodes.call(node, hint, context_.now() + kHintTimeout).ok();
}

// Nodes that have lost an assignment check all their fragments of the shard.
void ShardCoder::note_unassigned() {
  const shard::Stripes before = std::exchange(noted_, context_.stripes);
  for (const shard::StripeSet& set : before.sets) {
    const shard::StripeSet* const now = context_.stripes.find(set.id);
    for (size_t slot = 0; now != nullptr && slot < set.slots.size(); ++slot) {
      for (const shard::Assignment& each : {set.slots[slot].holder, set.slots[slot].successor}) {
        if (each.node != 0 && each != now->slots[slot].holder && each != now->slots[slot].successor)
          to_hint_.emplace(each.node);
      }
    }
  }
}

void ShardCoder::hint_holders() {
  for (const NodeId node : std::set(to_hint_)) {
    if (send_hint(node, {context_.shard(), 0, {}})) to_hint_.erase(node);
  }
}

// Only in the simulator, where few clusters are large enough to move slots. A move suspends
// conversion, so it must be rare.
bool ShardCoder::renews_slot() {
  constexpr Duration kRenewalInterval = 4s;
  if (context_.now() < renew_again_ || !context_.runtime().buggify("coding.slot_renewed"))
    return false;
  renew_again_ = context_.now() + kRenewalInterval;
  return true;
}

Status ShardCoder::plan_moves() {
  for (const shard::StripeSet& set : std::vector(context_.stripes.sets)) {
    const std::vector<NodeId> planned =
        context_.parts.services.cluster.plan_slots(context_.shard(), set.scheme, nodes_of(set));
    for (uint32_t slot = 0; slot < set.slots.size(); ++slot) {
      const auto& [holder, successor] = set.slots[slot];
      const uint64_t node = planned.empty() ? holder.node : planned[slot].value();
      const bool renews = successor.node != node && set.bodies > 1 && renews_slot();
      shard::MoveSlot move;
      move.set = set.id;
      move.slot = slot;
      move.node = successor_for(set.slots[slot], node, renews);
      if (move.node == successor.node) continue;
      if (move.node != 0) ++report_.slots[NodeId(move.node)];
      DRUMLIN_TRY(context_.propose(move).status());
    }
  }
  return {};
}

// Without a scheme, coded bodies get one whole fragment on each replica. So a return to copies
// needs no protocol of its own, and a deleted copy is never wanted again.
Converter::Goal ShardCoder::goal() const {
  const Services& services = context_.parts.services;
  if (services.cluster.coding().scheme.data != 0)
    return {services.cluster.coding().scheme, true, services.options.uncoded_bytes};
  return {{1, static_cast<uint8_t>(planned_replicas(context_) - 1)}, false};
}

// A set with the id 0 is still to be created. Errors say why none can take new bodies now.
Result<shard::StripeSet> ShardCoder::set_for(coding::Scheme scheme,
                                             const Rebuilder::Epochs& epochs) const {
  const auto found = std::ranges::find(context_.stripes.sets, scheme, &shard::StripeSet::scheme);
  shard::StripeSet set = found == context_.stripes.sets.end() ? shard::StripeSet() : *found;
  const std::vector<NodeId> planned =
      context_.parts.services.cluster.plan_slots(context_.shard(), scheme, nodes_of(set));
  // An existing set can have a plan although its hosts are too few for new bodies.
  if (planned.empty() ||
      context_.parts.services.cluster.plan_slots(context_.shard(), scheme, {}).empty()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("the cluster has too few active nodes for {}", scheme.name()));
  }
  set.scheme = scheme;
  for (size_t slot = set.slots.size(); slot < planned.size(); ++slot)
    set.slots.push_back({{planned[slot].value(), 0}, {}});
  if (set.moving() || nodes_of(set) != planned)
    return Status(Code::kUnavailable, "slots are moving");
  for (const NodeId node : planned) {
    if (!epochs.contains(node))
      return Status(Code::kUnavailable, fmt::format("node {} does not answer", node.value()));
  }
  return set;
}

Result<bool> ShardCoder::convert_some(const Rebuilder::Epochs& epochs, LogIndex aged,
                                      bool only_count) {
  const Converter::Goal wanted = goal();
  const Result<shard::StripeSet> set = set_for(wanted.scheme, epochs);
  const bool may_convert = !only_count && set.ok() && context_.now() >= convert_again_;
  DRUMLIN_ASSIGN(const auto batch, converter_.next_batch(wanted, aged, may_convert));
  // Otherwise a node that has returned would be named until the next body is old enough.
  if (converter_.backlog().bodies == 0) last_failure_.clear();
  report_.problem = converter_.backlog().bodies > 0 && !set.ok()
                        ? std::string(set.status().message())
                        : last_failure_;
  if (report_.problem.empty() && converter_.backlog().bodies > 0 && converter_.skips_bodies())
    report_.problem =
        "a body could not be read; if that lasts, `drumlin admin verify --deep` names it";
  if (batch.empty()) return false;
  for (const NodeId node : nodes_of(*set))
    report_.slots.try_emplace(node, 1);
  const Status converted = converter_.convert(batch, *set);
  report_.problem = last_failure_ = converted.message();
  if (!converted.ok()) convert_again_ = context_.now() + kAfterFailedAttempt;
  return converted.ok();
}

void ShardCoder::update_report(const Rebuilder::Epochs& epochs, bool counted) {
  // The count holds the reactor for a time that grows with the missing fragments.
  if (health_.to_restore == 0 || context_.now() >= health_again_ || rebuilder_.urgency() == 0 ||
      !rebuilder_.changed_since(health_, epochs).empty()) {
    health_ = rebuilder_.health(epochs);
    health_again_ = context_.now() + kHealthInterval +
                    kHealthDelayPerFragment * static_cast<int64_t>(health_.to_restore);
  }
  CodingReport next;
  next.shards = counted && health_.compared ? 1 : 0;
  next.problem = report_.problem;
  for (const shard::StripeSet& set : context_.stripes.sets) {
    next.coded_bodies += set.bodies;
    next.coded_bytes += set.bytes;
    next.fragment_bytes += set.fragment_bytes * set.scheme.slots();
    next.retired_bodies += set.retired;
    for (const shard::Slot& slot : set.slots) {
      ++next.slots[NodeId(slot.holder.node)];
      if (slot.successor.node == 0) continue;
      ++next.slots[NodeId(slot.successor.node)];
      ++next.moving_slots;
    }
  }
  next.backlog_bodies = converter_.backlog().bodies;
  next.backlog_bytes = converter_.backlog().bytes;
  next.copied_bytes = converter_.backlog().copied_bytes;
  next.degraded_bodies = health_.degraded;
  next.unreadable_bodies = health_.unreadable;
  next.fragments_to_restore = health_.to_restore;
  report_ = std::move(next);
}

CodingReport ShardCoder::report(const Rebuilder::Epochs& epochs) const {
  CodingReport out = report_;
  out.refilling = rebuilder_.changed_since(health_, epochs);
  if (!out.refilling.empty()) out.shards = 0;
  out.refilling.insert(health_.lacking.begin(), health_.lacking.end());
  if (reported_policy_ != context_.parts.services.cluster.coding().changes) out.shards = 0;
  // Sets with one data slot stand for whole copies. After a rise of the replicas, their bodies
  // have too few until they are converted.
  uint64_t with_too_few = 0;
  for (const shard::StripeSet& set : context_.stripes.sets) {
    if (set.scheme.data == 1 && set.slots.size() < planned_replicas(context_))
      with_too_few += set.bodies;
  }
  out.degraded_bodies = std::max(out.degraded_bodies, with_too_few);
  out.backlog_bodies = std::max(out.backlog_bodies, with_too_few);
  return out;
}

}  // namespace drumlin::replica
