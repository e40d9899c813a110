#include "sim/rigs/shards/cluster.h"

#include <utility>

#include "shard/upkeep.h"

namespace drumlin::sim::routers {
namespace {

// Steps take time, so that a router that polls without a pause still reaches its deadline.
constexpr Duration kStepTime = 1ms;
constexpr Duration kExpiryTick = 200ms;
constexpr Duration kOwnProposalTimeout = 5s;
constexpr uint64_t kBootAfterImage = 1'000'000;

}  // namespace

Cluster::Cluster(Environment& environment, const Layout& layout, ShardLog::Listener listener,
                 std::span<const ShardLog::Image> images)
    : environment_(environment),
      layout_(layout),
      listener_(std::move(listener)),
      messages_(environment),
      next_expiry_tick_(layout.shards) {
  std::vector<NodeId> all;
  for (uint64_t n = 1; n <= layout.nodes; ++n)
    all.emplace_back(n);
  table_.replicas.assign(layout.shards, all);
  const auto applied = [this](const AppliedEntry& entry) {
    listener_(entry);
    node(log(entry.shard).leader()).entry_applied(entry);
  };
  for (uint32_t shard = 0; shard < layout.shards; ++shard)
    logs_.push_back(std::make_unique<ShardLog>(environment, shard, all[shard % all.size()], applied,
                                               images.empty() ? nullptr : &images[shard]));
  // The shards of an image remember the sessions of earlier boots.
  const uint64_t boot = images.empty() ? 1 : kBootAfterImage;
  for (const NodeId id : all)
    nodes_.push_back(std::make_unique<Node>(*this, id, boot));
  for (const auto& each : logs_)
    each->apply_ready();
}

Cluster::~Cluster() {
  stop();
  nodes_.clear();
}

// Fibers that return by themselves are much cheaper than those that an exception unwinds.
void Cluster::stop() {
  environment_.end();
  for (const auto& each : nodes_)
    each->router().stop();
  environment_.scheduler().run_ready();
}

void Cluster::run(Duration length, uint64_t order, const std::function<bool()>& done) {
  const Instant until = environment_.now() + length;
  Rng rng(order);
  environment_.scheduler().run_ready();
  while (environment_.now() < until && !environment_.violation() && !(done && done())) {
    expire_objects();
    // Then fibers find the effects of both messages when they wake.
    if (order != 0 && messages_.waiting() > 1 && rng.chance(1, 3))
      deliver(messages_.take(rng.below(messages_.waiting())));
    if (messages_.waiting() > 0) {
      step(order == 0 ? 0 : rng.below(messages_.waiting()));
    } else {
      environment_.fire_next(until);
    }
  }
}

void Cluster::step(size_t position) {
  if (messages_.waiting() == 0) return;
  deliver(messages_.take(position % messages_.waiting()));
  environment_.scheduler().run_ready();
  for (const Instant end = environment_.now() + kStepTime; environment_.fire_next(end);) {
  }
}

void Cluster::deliver(const Message& message) {
  Call& call = *message.call;
  if (message.stage == Stage::kEntry) {
    message.entry->ready = true;
    if (call.what == Call::What::kQuery) message.entry->changed.notify_all();
    log(call.shard).apply_ready();
  } else if (!connected(call.from, call.to)) {
    call.break_off();
  } else if (message.stage == Stage::kRequest) {
    node(call.to).serve(message.call);
  } else {
    call.finish(std::move(*call.reply));
  }
}

// As replica::Group::expire_objects(). The routers' timers make run() call it often enough.
void Cluster::expire_objects() {
  for (uint32_t shard = 0; shard < layout_.shards; ++shard) {
    if (log(shard).state().next_expiry() > environment_.wall()) continue;
    if (environment_.now() < next_expiry_tick_[shard]) continue;
    next_expiry_tick_[shard] = environment_.now() + kExpiryTick;
    propose_own(shard, shard::ExpireObjects());
  }
}

void Cluster::propose_own(uint32_t shard, shard::Payload payload) {
  const NodeId leader = log(shard).leader();
  const auto call =
      std::make_shared<Call>(environment_, Call::What::kCommand, leader, leader, shard);
  call->command = shard::encode(shard::command_of(std::move(payload)));
  call->timeout = kOwnProposalTimeout;
  messages_.add({call});
}

void Cluster::change_leader(uint32_t shard, NodeId to, size_t kept, bool stale) {
  ShardLog& changed = log(shard);
  const NodeId former = changed.leader();
  node(former).depose(shard,
                      stale && former != to ? std::optional(changed.freeze()) : std::nullopt);
  if (node(to).is_stale(shard)) node(to).depose(shard, std::nullopt);
  changed.elect(to, kept);
}

void Cluster::restart(NodeId id, size_t kept) {
  std::unique_ptr<Node>& restarted = nodes_[id.value() - 1];
  const uint64_t boot = restarted->boot() + 1;
  restarted.reset();
  restarted = std::make_unique<Node>(*this, id, boot);
  for (const auto& each : logs_) {
    if (each->leader() != id) continue;
    each->reload();
    each->elect(id, kept);
  }
}

void Cluster::reload(uint32_t shard) {
  log(shard).reload();
  node(log(shard).leader()).reloaded(shard);
}

void Cluster::upkeep(uint32_t shard, const shard::FeedLimits& limits) {
  const shard::Shard& state = log(shard).state();
  auto removals =
      shard::upkeep_of(log(shard).rows(), state.keys(), state.site(), limits, state.time().date);
  for (shard::Payload& removal : removals.value())
    propose_own(shard, std::move(removal));
}

void Cluster::heal() {
  disconnected_.clear();
  messages_.heal();
  environment_.end_rare_branches();
  for (const auto& each : nodes_) {
    for (uint32_t shard = 0; shard < layout_.shards; ++shard) {
      if (each->is_stale(shard)) each->depose(shard, std::nullopt);
    }
  }
}

}  // namespace drumlin::sim::routers
