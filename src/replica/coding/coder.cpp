#include "replica/coding/coder.h"

#include <algorithm>

#include "replica/coding/inspection.h"
#include "replica/read_state.h"

namespace drumlin::replica {
namespace {

constexpr Duration kCoderTick = 500ms;
constexpr Duration kPollTimeout = 3s;
constexpr Duration kRefreshTimeout = 500ms;  // a report must be ready in time
constexpr size_t kCodingWorkers = 4;

// A leader's state is complete once it has applied an entry of its own term.
bool leads_with_state(Group& group) {
  const raft::Raft& core = group.core();
  return core.role() == raft::Role::kLeader && group.applier().applied_term() == core.term();
}

}  // namespace

template <typename... Request>
void Coder::serve(auto& part) {
  const auto answer = [this, &part]<typename R>(const R& request) -> rpc::Reply<R> {
    if (!requests_.admitted())
      return Status(Code::kUnavailable, "this node does not take part yet");
    if (stop_.cancelled()) return Status(Code::kUnavailable, "this node stops");
    return part.on(request);
  };
  (nodes_.serve<Request>(answer), ...);
}

Coder::Coder(Services& services, const Groups& groups, const Requests& requests, Space& space,
             Chunks& chunks, Collector& collector, Cancellation& stop)
    : services_(services),
      groups_(groups),
      requests_(requests),
      space_(space),
      chunks_(chunks),
      stop_(stop),
      nodes_(services.nodes),
      reader_(services.runtime, services.observer.metrics, nodes_),
      collector_(collector),
      holder_(services, space, collector_),
      ticked_(services.runtime.scheduler(), services.runtime.clock()) {
  serve<JudgeFragments, GetLayout, ReleaseStrays, InspectShard>(*this);
  serve<StoreCell, FinishFragment, ReadCell, ListFragments, CheckFragments, FindStrays, GetEpochs>(
      holder_);
}

void Coder::start() {
  hurried_ = services_.cluster.coding().hurried;
  Runtime& runtime = services_.runtime;
  runtime.spawn("coder ticks", [this] {
    while (services_.runtime.sleep_for(kCoderTick, &stop_).ok())
      tick();
  });
  for (size_t i = 0; i < kCodingWorkers; ++i)
    runtime.spawn("coder", [this] { work(); });
}

// Followers keep the history too, so that a new leader need not wait for bodies to age again.
void Coder::tick() {
  const Instant now = services_.runtime.clock().now();
  const bool hurries = std::exchange(hurried_, services_.cluster.coding().hurried) !=
                           services_.cluster.coding().hurried ||
                       space_.short_for_bodies();
  for (const auto& [id, group] : groups_) {
    Shard& shard = shards_[id];
    shard.history.note(now, group->applied(), services_.options.coding_age);
    if (hurries) shard.history.hurry(group->applied());
    if (shard.coder != nullptr && !shard.coder->leads()) shard.coder.reset();
    const bool ready =
        leads_with_state(*group) && group->applier().level() >= shard::kErasureCoding;
    if (shard.coder == nullptr && ready && services_.cluster.coding().changes != 0) {
      shard.coder = std::make_shared<ShardCoder>(
          CodingContext::Parts{services_, chunks_, reader_, stop_}, *group);
      shard.due = now + kCoderTick;  // after the first poll
    }
  }
  if (std::ranges::none_of(shards_,
                           [](const auto& each) { return each.second.coder != nullptr; })) {
    epochs_.clear();
    return;
  }
  poll_holders();
  ticked_.notify_all();
}

void Coder::poll_holders() {
  const std::set<NodeId>& nodes = services_.cluster.coding().nodes;
  std::erase_if(epochs_, [&](const auto& each) {
    return !nodes.contains(each.first) || !nodes_.connected(each.first);
  });
  for (const NodeId node : nodes) {
    if (!nodes_.connected(node) || !polling_.insert(node).second) continue;
    services_.runtime.spawn("poll holder", [this, node] {
      auto epochs = nodes_.call(node, GetEpochs{}, after(services_.runtime.clock(), kPollTimeout));
      polling_.erase(node);
      epochs_.erase(node);
      if (epochs.ok()) epochs_.emplace(node, std::move(*epochs));
    });
  }
}

void Coder::refresh_epochs() {
  std::vector<NodeId> nodes;
  nodes.reserve(epochs_.size());
  for (const auto& [node, epochs] : epochs_)
    nodes.push_back(node);
  for (auto& [node, epochs] :
       nodes_.call_all(nodes, GetEpochs{}, after(services_.runtime.clock(), kRefreshTimeout))) {
    if (epochs.ok() && epochs_.contains(node)) epochs_[node] = std::move(*epochs);
  }
}

Coder::Shard* Coder::next_due() {
  const Instant now = services_.runtime.clock().now();
  Shard* best = nullptr;
  for (auto& [id, shard] : shards_) {
    if (shard.coder == nullptr || shard.busy || shard.due > now) continue;
    // A shard that has waited long goes first, since its step may find that it is more urgent.
    const auto rank = [now](const Shard& each) {
      constexpr Duration kMaxWait = 10s;
      return std::tuple(now - each.due > kMaxWait, each.coder->urgency(), now - each.due);
    };
    if (best == nullptr || rank(shard) > rank(*best)) best = &shard;
  }
  return best;
}

void Coder::work() {
  while (!stop_.cancelled()) {
    Shard* const shard = next_due();
    if (shard == nullptr) {
      (void)ticked_.wait(kNever, &stop_);
      continue;
    }
    shard->busy = true;
    const std::shared_ptr<ShardCoder> coder = shard->coder;
    const bool more = coder->step(epochs_, shard->history.aged());
    shard->busy = false;
    shard->due = services_.runtime.clock().now() + (more ? Duration(0) : kCoderTick / 2);
  }
}

std::set<uint64_t> Coder::lost_bodies(uint32_t shard) const {
  const auto found = shards_.find(GroupId(shard));
  if (found == shards_.end() || found->second.coder == nullptr) return {};
  return found->second.coder->lost_bodies();
}

CodingReport Coder::report() const {
  CodingReport out;
  for (const auto& [id, shard] : shards_) {
    if (shard.coder != nullptr && shard.coder->leads()) out.add(shard.coder->report(epochs_));
  }
  if (const size_t strays = collector_.stray_slots(); strays > 0)
    out.slots[nodes_.self()] += strays;
  return out;
}

CodingReport Coder::without(NodeId node) const {
  Rebuilder::Epochs now = epochs_;
  std::erase_if(now, [this](const auto& each) { return !nodes_.connected(each.first); });
  Rebuilder::Epochs then = now;
  then.erase(node);
  CodingReport out;
  for (const auto& [id, shard] : shards_) {
    if (shard.coder == nullptr || !shard.coder->leads()) continue;
    const Rebuilder::Health left = shard.coder->health_with(then);
    if (left.compared) out.shards += shard.coder->report(now).shards;
    // Bodies whose holders have too few fragments may still be readable with strays.
    const uint64_t unreadable_now =
        shard.with_strays.empty() ? shard.coder->health_with(now).unreadable : 0;
    out.unreadable_bodies += left.unreadable - std::min(left.unreadable, unreadable_now);
  }
  return out;
}

Result<InspectedShard> Coder::inspect(uint32_t shard) {
  return ask_inspection({shard, nodes_.self().value(), groups_.at(GroupId(shard))->life().held()});
}

std::vector<drives::Testimony> Coder::ask_holders(uint32_t shard, uint64_t body) {
  using drives::Testimony;
  const Result<Group*> group = replica_of(shard);
  if (!group.ok() || services_.protects_files) return {};
  const uint64_t discarded = (*group)->life().states_discarded();
  // An older state, as during a refill, has no layout either, although the body still exists.
  const Result<bool> needs_no_copy = chunks_.is_gone(shard, body);
  if (!needs_no_copy.ok() || !*needs_no_copy) return {};
  const auto found = read_state(services_, **group, [&](const auto& view, const auto& keys) {
    return shard::layout_of(view, keys, body);
  });
  if (!found.ok() || discarded != (*group)->life().states_discarded()) return {};
  if (!*found || (*found)->retired) return {Testimony::kUnneeded};
  const shard::Layout& layout = **found;
  const uint32_t last_stripe = layout.set.geometry_of(layout.body).stripes() - 1;
  const auto ask = [this, shard, body, last_stripe, attempt = layout.body.coding.attempt,
                    slots = layout.set.slots](size_t slot) {
    const shard::Assignment& holder = slots[slot].holder;
    const FragmentId id{shard, {body, attempt, static_cast<uint32_t>(slot), holder.number}};
    if (!nodes_.connected(NodeId(holder.node))) return Status(Code::kUnavailable);
    return nodes_
        .call(NodeId(holder.node), ReadCell{id, last_stripe, 0, 1},
              after(services_.runtime.clock(), kPollTimeout))
        .status();
  };
  const size_t slots = layout.set.slots.size();
  std::vector<Testimony> out;
  for (const Status& read : results_of(services_.runtime, "ask holder", slots, slots, ask))
    out.push_back(read.ok() ? Testimony::kStored : Testimony::kUnknown);
  return out;
}

Result<bool> Coder::fragments_suffice(uint32_t shard) {
  DRUMLIN_ASSIGN(const InspectedShard found,
                 ask_inspection({shard, nodes_.self().value(), /*has_replica=*/true}));
  return found.unreadable == 0;
}

Result<InspectedShard> Coder::ask_inspection(const InspectShard& request) {
  return ask_leader(services_.runtime, nodes_, possible_leaders(services_, request.shard), request);
}

Result<Group*> Coder::replica_of(uint32_t shard) const {
  const auto group = groups_.find(GroupId(shard));
  if (group == groups_.end() || !group->second->life().held() || !group->second->life().sound())
    return Status(Code::kUnavailable, "this node has no sound replica of the shard");
  return group->second.get();
}

Result<Group*> Coder::leader_of(uint32_t shard) const {
  Result<Group*> group = replica_of(shard);
  if (!group.ok() || !leads_with_state(**group)) return not_leader({});
  return group;
}

Result<Verdicts> Coder::on(const ReleaseStrays& request) {
  DRUMLIN_ASSIGN(Group* const group, leader_of(request.shard));
  if (services_.protects_files) return Status(Code::kUnavailable, "the state may lack rows");
  DRUMLIN_ASSIGN(Verdicts out, Inspection(services_, *group).release_strays(request));
  DRUMLIN_TRY(leader_of(request.shard).status());
  if (std::ranges::count(out.each, static_cast<uint8_t>(shard::Verdict::kNeeded)) > 0)
    shards_[group->id()].with_strays.emplace(request.node);
  return out;
}

Result<InspectedShard> Coder::on(const InspectShard& request) {
  DRUMLIN_ASSIGN(Group* const group, leader_of(request.shard));
  DRUMLIN_ASSIGN(InspectedShard out, Inspection(services_, *group).inspect(request));
  DRUMLIN_TRY(leader_of(request.shard).status());
  const auto& coder = shards_[group->id()].coder;
  if (coder != nullptr && out.unreadable + out.incomplete + out.degraded > 0) coder->compare_soon();
  return out;
}

Result<Verdicts> Coder::on(const JudgeFragments& request) {
  DRUMLIN_ASSIGN(Group* const group, replica_of(request.shard));
  if (services_.protects_files) return Status(Code::kUnavailable, "the state may lack rows");
  const LogIndex applied =
      group->applied() < LogIndex(request.applied) ? LogIndex() : group->applied();
  const auto read = [&](const kv::View& view, const shard::Keys& keys) -> Result<Verdicts> {
    DRUMLIN_ASSIGN(const shard::Stripes stripes, shard::read_stripes(view, keys));
    Verdicts out;
    for (const shard::FragmentName& fragment : request.fragments) {
      DRUMLIN_ASSIGN(const shard::Verdict verdict,
                     shard::judge_fragment(view, keys, stripes, applied, fragment, request.node));
      out.each.push_back(static_cast<uint8_t>(verdict));
    }
    return out;
  };
  return read_state(services_, *group, read);
}

Result<GotLayout> Coder::on(const GetLayout& request) {
  DRUMLIN_ASSIGN(Group* const group, replica_of(request.shard));
  DRUMLIN_ASSIGN(auto found,
                 read_state(services_, *group, [&](const kv::View& view, const shard::Keys& keys) {
                   return shard::layout_of(view, keys, request.body);
                 }));
  if (!found) return Status(Code::kNotFound, "the body has no fragments");
  const auto& coder = shards_[group->id()].coder;
  if (coder != nullptr) coder->note_reader(request.body, found->body.coding.attempt);
  // Later parts of the object may be whole copies.
  chunks_.readers().note_read(request.shard, request.body, services_.runtime.clock().now());
  const auto valid_ms = static_cast<uint64_t>(to_ms(services_.options.reader_patience / 4));
  const bool doubtful = coder != nullptr && coder->is_unreadable(*found);
  const auto is_down = [this](NodeId node) {
    return services_.cluster.coding().nodes.contains(node) && !nodes_.connected(node);
  };
  const bool current = leads_with_state(*group) && !found->retired &&
                       std::ranges::none_of(shards_[group->id()].with_strays, is_down);
  return GotLayout{std::move(*found), valid_ms, all_nodes(services_), current, doubtful};
}

}  // namespace drumlin::replica
