#include "sim/rigs/shards/node.h"

#include <utility>

#include "sim/rigs/shards/cluster.h"

namespace drumlin::sim::routers {
namespace {

using replica::QueryReply;

Status no_large_bodies() {
  return {Code::kUnsupported, "the rig has no large bodies"};
}

observe::LogSink sink_of(Environment& environment) {
  if (!environment.reports()) return {};
  return [&environment](observe::Level /*level*/, std::string_view line) {
    if (environment.reports()) environment.report(line);
  };
}

}  // namespace

// Takes the router's frames apart as replica::Inbox does.
class Node::PeerChannel final : public rpc::Channel {
 public:
  PeerChannel(Node& node, NodeId peer) : node_(node), peer_(peer) {}

  bool connected(rpc::Lane /*lane*/) const override {
    return node_.cluster_.connected(node_.id_, peer_);
  }
  Result<Blob> call(rpc::Kind kind, Rope payload, Instant deadline) override {
    if (!connected(rpc::Lane::kBulk)) return Status(Code::kUnavailable, "no connection");
    if (kind.number == replica::ProposeRequest::kKind.number || kind.number == rpc::kUnlock) {
      DRUMLIN_ASSIGN(const auto request, replica::ProposeRequest::decode(payload.joined()));
      DRUMLIN_ASSIGN(std::string reply,
                     node_.send_command(peer_, request.shard, request.command.view(), deadline));
      return Blob(std::move(reply));
    }
    if (kind.number != replica::QueryRequest::kKind.number)
      return Status(Code::kUnsupported, "unknown request kind");
    DRUMLIN_ASSIGN(auto request, replica::QueryRequest::decode(payload.joined()));
    DRUMLIN_ASSIGN(const QueryReply reply, node_.send_query(peer_, std::move(request), deadline));
    return Blob(replica::encode(reply).joined());
  }

 private:
  Node& node_;
  const NodeId peer_;
};

Node::Replica::Replica(Runtime& runtime, observe::Histogram& waited, const ShardLog& log)
    : lock_waits(runtime, waited, [&log]() -> const shard::Locks& { return log.state().locks(); }),
      pause(runtime) {}

Node::Node(Cluster& cluster, NodeId id, uint64_t boot)
    : cluster_(cluster),
      id_(id),
      boot_(boot),
      runtime_(cluster.environment(), boot << 8 | id.value()),
      log_(cluster.environment(), id, observe::Level::kDebug, sink_of(cluster.environment())) {
  const Layout& layout = cluster.layout();
  for (uint32_t shard = 0; shard < layout.shards; ++shard)
    replicas_.emplace_back(runtime_, lock_wait_times_, cluster.log(shard));
  rpc::Nodes::Channels peers;
  for (uint64_t n = 1; n <= layout.nodes; ++n) {
    if (NodeId(n) == id) continue;
    peers_.push_back(std::make_unique<PeerChannel>(*this, NodeId(n)));
    peers.emplace(NodeId(n), peers_.back().get());
  }
  nodes_.set_peers(std::move(peers));
  router::Settings settings;
  settings.lifecycle_day = layout.day;
  settings.bucket_partitions = layout.partitions;
  router_ = std::make_unique<router::Router>(runtime_, observe::Observer{log_, cluster.metrics()},
                                             router::Origin{id, boot}, cluster.table(), *this,
                                             nodes_, settings);
  router_->start();
}

Node::~Node() {
  runtime_.scheduler().kill(runtime_.domain());
  for (const CallPtr& call : serving_)
    call->break_off();
}

// -- The router's calls.

bool Node::leads(uint32_t shard) const {
  return cluster_.log(shard).leader() == id_;
}

NodeId Node::leader(uint32_t shard) const {
  return is_stale(shard) ? id_ : cluster_.log(shard).leader();
}

uint32_t Node::shard_level(uint32_t shard) const {
  return cluster_.log(shard).state().level();
}

Result<std::string> Node::propose(uint32_t shard, Buffer command, Instant deadline) {
  return send_command(id_, shard, command.view(), deadline);
}

Result<QueryReply> Node::query(const replica::QueryRequest& request, Instant deadline) {
  return send_query(id_, request, deadline);
}

Result<std::string> Node::send_command(NodeId to, uint32_t shard, std::string_view command,
                                       Instant deadline) {
  const auto call =
      std::make_shared<Call>(cluster_.environment(), Call::What::kCommand, id_, to, shard);
  call->command = command;
  DRUMLIN_ASSIGN(QueryReply reply, send(call, deadline));
  return std::move(reply.reply);
}

Result<QueryReply> Node::send_query(NodeId to, replica::QueryRequest request, Instant deadline) {
  const auto call =
      std::make_shared<Call>(cluster_.environment(), Call::What::kQuery, id_, to, request.shard);
  call->query = std::move(request);
  return send(call, deadline);
}

Result<QueryReply> Node::send(const CallPtr& call, Instant deadline) {
  call->timeout = deadline - runtime_.clock().now();
  cluster_.messages().add({call, Stage::kRequest});
  while (!call->answer) {
    const Wake wake = call->answered.wait(call->stalled ? kNever : deadline);
    if (wake == Wake::kTimeout && !call->stalled)
      call->finish(Status(Code::kOutcomeUnknown, "no answer in time"));
  }
  return std::move(*call->answer);
}

std::vector<std::pair<uint32_t, shard::Locks::Open>> Node::open_transactions() const {
  std::vector<std::pair<uint32_t, shard::Locks::Open>> out;
  for (uint32_t shard = 0; shard < replicas_.size(); ++shard) {
    if (leader(shard) != id_) continue;
    const auto& stale = replicas_[shard].stale;
    const shard::Shard& state = stale ? *stale->state : cluster_.log(shard).state();
    for (shard::Locks::Open& open : state.locks().open())
      out.emplace_back(shard, std::move(open));
  }
  return out;
}

std::vector<std::pair<uint32_t, replica::LockWaitQueue::Wait>> Node::lock_waits() const {
  std::vector<std::pair<uint32_t, replica::LockWaitQueue::Wait>> out;
  for (uint32_t shard = 0; shard < replicas_.size(); ++shard) {
    for (replica::LockWaitQueue::Wait& wait : replicas_[shard].lock_waits.waits())
      out.emplace_back(shard, std::move(wait));
  }
  return out;
}

Status Node::finish_body(uint32_t /*shard*/, const shard::LargeBody& /*body*/,
                         Instant /*deadline*/) {
  return no_large_bodies();
}

Result<Blob> Node::read_cached(Runtime& /*runtime*/, const bodies::BodyKey& /*body*/,
                               uint64_t /*first*/, uint64_t /*count*/) {
  return no_large_bodies();
}

// -- The leader of a shard.

void Node::serve(const CallPtr& call) {
  if (call->what == Call::What::kNews) {
    router_->on_news(call->shard);
    return;
  }
  serving_.push_back(call);
  runtime_.spawn("serve", [this, call] {
    const Instant deadline = after(runtime_.clock(), call->timeout);
    call->reply = call->what == Call::What::kCommand ? serve_command(call, deadline)
                                                     : serve_query(call, deadline);
    std::erase(serving_, call);
    cluster_.messages().add({call, Stage::kReply});
  });
}

Status Node::not_leader(uint32_t shard) const {
  return replica::not_leader(is_stale(shard) ? NodeId() : cluster_.log(shard).leader());
}

// As replica::Group::propose().
Result<QueryReply> Node::serve_command(const CallPtr& call, Instant deadline) {
  if (!leads(call->shard)) return not_leader(call->shard);
  Replica& own = replicas_[call->shard];
  std::optional<replica::LockWaitQueue::Ticket> ticket;
  if (!own.lock_waits.free()) {
    auto [claims, waits] = shard::claims_of_command(call->command);
    if (!waits) claims.clear();
    if (own.lock_waits.blocks(claims)) ticket.emplace(own.lock_waits, std::move(claims));
  }
  for (;;) {
    if (ticket) DRUMLIN_TRY(ticket->wait(deadline));
    own.pause.wait(shard::is_kind<shard::Finish>(call->command), deadline);
    QueryReply out;
    DRUMLIN_ASSIGN(out.reply, append(call, deadline));
    if (!shard::was_locked(out.reply)) return out;
    if (!ticket) ticket.emplace(own.lock_waits, shard::claims_of_command(call->command).claims);
  }
}

Result<std::string> Node::append(const CallPtr& call, Instant deadline) {
  if (!leads(call->shard)) return not_leader(call->shard);
  const EntryPtr entry = cluster_.log(call->shard).append(call->command);
  cluster_.messages().add({call, Stage::kEntry, entry});
  while (!entry->reply) {
    if (entry->changed.wait(deadline) != Wake::kNotified)
      return Status(Code::kOutcomeUnknown, "the command was not applied in time");
  }
  return std::move(*entry->reply);
}

// As replica::Group::query().
Result<QueryReply> Node::serve_query(const CallPtr& call, Instant deadline) {
  if (leader(call->shard) != id_) return not_leader(call->shard);
  Replica& own = replicas_[call->shard];
  const ShardLog& log = cluster_.log(call->shard);
  const std::string& query = call->query.query;
  if (const auto pause = shard::pause_in(query)) own.pause.set(*pause);
  if (const auto node = shard::node_to_tell(query)) {
    own.to_tell.insert(NodeId(*node));
    if (!own.stale) return log.query(call->query);
    QueryReply out;
    DRUMLIN_ASSIGN(out.reply, own.stale->state->query(*own.stale->rows, query));
    return out;
  }
  if (own.stale) return not_leader(call->shard);
  DRUMLIN_TRY(own.lock_waits.await_writers(query, deadline));
  // A real read may have to wait for the disk here, while later entries are applied.
  const auto read = std::make_shared<Entry>(cluster_.environment());
  if (cluster_.messages().intercept({call, Stage::kEntry, read})) {
    while (!read->ready) {
      if (read->changed.wait(deadline) != Wake::kNotified)
        return Status(Code::kTimeout, "the shard was busy until after the deadline");
    }
  }
  return log.query(call->query);
}

void Node::entry_applied(const AppliedEntry& entry) {
  if (entry.unlocked) replicas_[entry.shard].lock_waits.unlocked();
  if (cluster_.log(entry.shard).state().last_event().value() == entry.index)
    tell_of_events(entry.shard);
}

void Node::depose(uint32_t shard, std::optional<ShardLog::Frozen> stale) {
  Replica& own = replicas_[shard];
  own.stale = std::move(stale);
  own.lock_waits.interrupt();
  if (!own.stale) tell_of_events(shard);
}

void Node::tell_of_events(uint32_t shard) {
  for (const NodeId node : std::exchange(replicas_[shard].to_tell, {})) {
    cluster_.messages().add(
        {std::make_shared<Call>(cluster_.environment(), Call::What::kNews, id_, node, shard)});
  }
}

}  // namespace drumlin::sim::routers
