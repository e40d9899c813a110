#include "router/router.h"

#include "base/handler_of.h"
#include "placement/planner.h"
#include "router/parts.h"
#include "router/site_use.h"
#include "router/txn/open_transactions.h"

namespace drumlin::router {
namespace {

constexpr Duration kSweepEvery = 5s;
constexpr Duration kMaintenanceEvery = 5s;

}  // namespace

Router::Parts::Parts(store::Store& store, Runtime& node_runtime, observe::Observer node_observer,
                     Origin self, const placement::ShardTable& table,
                     replica::LocalReplicas& replicas, rpc::Nodes& nodes, const Settings& settings)
    : runtime(node_runtime),
      observer(node_observer),
      origin(self),
      local(replicas),
      levels(local, nodes),
      shards(runtime, observer, origin, table.replicas, local, nodes),
      cuts(runtime, observer.metrics, nodes, local, shards.shards(), settings.watch),
      site(runtime, shards, local,
           [this] {
             buckets.forget_all();
             indexes.forget_built();
             encryptor.forget_own_key();
           }),
      transactions(runtime, observer, origin, shards, local, levels),
      chunks(runtime, observer.metrics, table.replicas, local, nodes),
      bodies(runtime, shards, chunks, remote_requests, levels),
      pins(runtime, origin.node, settings.watch),
      backup_reads(runtime.clock(), settings.reader_patience),
      restore_drafts(runtime.clock(), pins, settings.draft_patience),
      buckets(runtime, observer, shards, settings, &site.known()),
      users(runtime, observer, shards, settings.users, settings.watch),
      quotas(runtime, observer, shards, buckets, users),
      encryptor(runtime, store, settings.ring, settings.key_server, settings.encrypts, levels),
      expiry(runtime, observer, origin.node, shards, local, buckets, settings.lifecycle_day),
      feeds(runtime, origin.node, shards, local, buckets, settings.feed_age),
      backlogs(runtime, origin.node, shards, local, buckets),
      consumers(runtime, observer, origin.node, shards, local, store, backlogs),
      indexes(runtime, observer, shards),
      body_bytes(settings.body_bytes, settings.body_bytes_per_user),
      access(runtime, shards, buckets, quotas),
      object_requests(access, shards, bodies, pins, encryptor, expiry, remote_requests),
      large_requests(runtime, origin, access, shards, chunks, bodies, pins, local, encryptor,
                     expiry, settings.chunk_bytes, stopping),
      list_requests(runtime, store, access, shards, expiry, levels),
      bucket_requests(runtime, access, shards, buckets, levels),
      transaction_requests(runtime, store, access, shards, nodes, buckets, transactions,
                           large_requests, encryptor, levels),
      change_requests(access, buckets, levels, feeds, consumers, indexes),
      backup_requests{runtime,   origin, shards, chunks, bodies, buckets,      consumers,
                      encryptor, levels, store,  cuts,   pins,   backup_reads, restore_drafts},
      frontend_requests(runtime, local, levels, buckets, users, body_bytes),
      key_uses(runtime, local, shards, stopping) {
  nodes.serve<GetOpenTransactions>(
      [this](const GetOpenTransactions&) { return transactions.open(); });
  nodes.serve<replica::AskPins>([this](const replica::AskPins& request) {
    backup_reads.end_abandoned();
    restore_drafts.end_abandoned();
    return pins.answer(request);
  });
  nodes.serve<GetPeers>([&nodes](const GetPeers&) { return PeerList{nodes.peers()}; });
}

template <typename Request>
Result<typename Request::Answer> Router::Parts::on(Request& request, const store::Call& call) {
  auto& handler = handler_of<Request, const store::Call>(
      object_requests, large_requests, list_requests, bucket_requests, transaction_requests,
      change_requests, backup_requests, frontend_requests, key_uses, remote_requests);
  const SiteUse use = site_use_of(request);
  // Deliveries rest where no acknowledgement can be stored.
  if constexpr (std::is_same_v<Request, store::FindConsumed>) {
    if (!shard::takes_writes(site.known().record.role)) return store::BucketListing();
  }
  // A read of a standby fails if its caller's rights are not those of the data's moment.
  if constexpr (std::is_same_v<Request, store::GetUsers>) request.now |= site.follows();
  if (use == SiteUse::kAny) return handler.on(request, call);
  SiteGate::Passage passage(site, use, call);
  const auto attempt = [&] {
    if constexpr (kMayOnlyRead<Request>) {
      if (passage.may_repeat()) {
        Request copy = attempt_of(request);
        return handler.on(copy, call);
      }
    }
    return handler.on(request, call);
  };
  for (;;) {
    DRUMLIN_TRY(passage.begin());
    Result<typename Request::Answer> answer = attempt();
    const Status verdict = passage.end(answer.status());
    if (verdict.ok()) return answer;
    // The caller will not learn of the draft, and so cannot end it.
    if constexpr (std::is_same_v<Request, store::BeginBody>) {
      if (answer.ok()) large_requests.end_body(answer->draft);
    }
    if (!verdict.is(Code::kWouldBlock)) return verdict;
  }
}

Router::Router(Runtime& runtime, observe::Observer observer, Origin origin,
               const placement::ShardTable& table, replica::LocalReplicas& local, rpc::Nodes& nodes,
               const Settings& settings)
    : parts_(std::make_unique<Parts>(*this, runtime, observer, origin, table, local, nodes,
                                     settings)) {}

Router::~Router() = default;

Result<store::Answer> Router::answer_to(store::Request request, const store::Call& call) {
  return store::answer_with(*parts_, request, call);
}

void Router::tell(const store::Notice& notice) {
  if (const auto* memory = get_if<store::ReturnMemory>(&notice)) {
    parts_->body_bytes.give_back(memory->user, memory->bytes);
  } else if (const auto* used = get_if<store::KeyUsed>(&notice)) {
    parts_->key_uses.note(*used);
  } else {
    parts_->large_requests.end_body(get<store::EndBody>(notice).draft);
  }
}

void Router::start() {
  parts_->runtime.spawn("site role", [this] { parts_->site.run(parts_->stopping); });
  parts_->runtime.spawn("bucket sweep", [this] { sweep_loop(); });
  parts_->runtime.spawn("lifecycle", [this] { parts_->expiry.run(parts_->stopping); });
  parts_->runtime.spawn("consumers and indexes", [this] { maintenance_loop(); });
  parts_->transactions.start();
}

void Router::stop() {
  parts_->stopping.cancel();
  parts_->feeds.stop();
  parts_->consumers.stop();
  parts_->indexes.stop();
  parts_->transactions.stop();
  parts_->shards.stop();
  parts_->chunks.stop();
}

ShardClient& Router::shards() {
  return parts_->shards;
}

Buckets& Router::buckets() {
  return parts_->buckets;
}

Backlogs& Router::backlogs() {
  return parts_->backlogs;
}

replica::PackTransport& Router::packs() {
  return parts_->packs;
}

ChunkClient& Router::chunks() {
  return parts_->chunks;
}

BodyPins& Router::pins() {
  return parts_->pins;
}

BodyReader& Router::bodies() {
  return parts_->bodies;
}

Status Router::require_level(uint32_t level) const {
  return parts_->levels.require(level);
}

void Router::attach(RemoteService& remotes) {
  parts_->remote_requests.attach(remotes);
}

ShortCuts& Router::cuts() {
  return parts_->cuts;
}

std::string Router::own_key_in_memory() const {
  return parts_->encryptor.own_key_in_memory();
}

SiteGate& Router::site() {
  return parts_->site;
}

void Router::sweep_loop() {
  Parts& p = *parts_;
  const auto pause = [&] {
    return p.runtime.buggify("router.early_sweep", kSweepEvery, 10ms, 500ms);
  };
  while (p.runtime.sleep_for(pause(), &p.stopping).ok()) {
    if (p.local.leader(0) != p.origin.node || !shard::takes_writes(p.local.site(0).role)) continue;
    const Status swept = p.buckets.sweep(after(p.runtime.clock(), kSweepEvery));
    if (!swept.ok()) {
      p.observer.log.debug("bucket", "sweep will be tried again", {{"why", swept.to_string()}});
    }
  }
}

void Router::maintenance_loop() {
  Parts& p = *parts_;
  while (p.runtime.sleep_for(kMaintenanceEvery, &p.stopping).ok()) {
    const Instant deadline = after(p.runtime.clock(), kMaintenanceEvery);
    const bool follows = p.site.known().record.follows();
    p.change_requests.maintain(p.local.leader(0) == p.origin.node, deadline);
    if (follows || p.site.known().record.follows()) p.indexes.forget_built();
  }
}

void Router::on_news(uint32_t shard) {
  parts_->feeds.on_news(shard);
  parts_->consumers.on_news(shard);
}

size_t Router::body_bytes_in_use() const {
  return parts_->body_bytes.in_use();
}

size_t Router::open_drafts() const {
  return parts_->large_requests.open_drafts();
}

uint64_t Router::chunk_bytes_behind() const {
  return parts_->chunks.bytes_behind();
}

}  // namespace drumlin::router
