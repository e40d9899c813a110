#include "router/shard_client.h"

#include <algorithm>

#include "replica/transport/unlock.h"
#include "runtime/spans.h"

namespace drumlin::router {
namespace {

// One attempt must not use up the whole deadline: a node that is cut off does not answer, and
// another leads after an election timeout. If answers take longer at the moment, hedge_delay.h gives
// later attempts more time. A repeated attempt only costs a log entry, as the command's number is
// the same.
// An entry must fit into a frame to the followers, together with those before it.
constexpr size_t kMaxCommandBytes = rpc::kMaxFramePayloadBytes - (8 << 20);
constexpr Duration kAttemptMin = 600ms;
constexpr Duration kAttemptMax = 5s;
constexpr Duration kLargeAttemptMin = 2s;  // repeating a large write costs much more
constexpr Duration kTimeToCommit = 3s;
constexpr size_t kLargeCommandBytes = 64 << 10;
constexpr Duration kPauseMin = 10ms;
constexpr Duration kPauseMax = 80ms;  // an upper limit for the delay after an election

// Puts one attempt at a shard's leader into the simulator's trace, from which its pages show it.
class TracedCall {
 public:
  TracedCall(Runtime& runtime, const observe::Observer& observer, NodeId node, uint32_t shard,
             std::string_view what)
      : observer_(observer), target_((node.value() << 32U) | shard) {
    if (observer.sink == nullptr) return;
    began_ = static_cast<uint64_t>(runtime.clock().now().time_since_epoch().count());
    observer.trace("router.call", target_, began_, what);
  }
  void ended(Code code) const {
    if (observer_.sink != nullptr)
      observer_.trace("router.reply", target_, began_, code_name(code));
  }

 private:
  const observe::Observer& observer_;
  uint64_t target_;
  uint64_t began_ = 0;  // tells the calls to one target apart
};

// A write is kept for retries until it is answered. Its operations are large, but only refer to
// their bodies, which the encoding copies.
bool is_smaller_encoded(const shard::Command& command) {
  const auto* batch = command.payload.get_if<shard::Batch>();
  const auto* prepare = command.payload.get_if<shard::Prepare>();
  if (batch == nullptr && prepare == nullptr) return false;
  const auto& operations = batch != nullptr ? batch->operations : prepare->operations;
  size_t bodies = 0;
  for (const shard::Operation& op : operations)
    bodies += op.body.size();
  return bodies < operations.size() * sizeof(shard::Operation);
}

// The leader reports durations. The rest of the attempt is taken as half before them, half after.
void add_leader_steps(ScopedSpan& span, const shard::Reply& reply, Instant began, Instant now) {
  using std::chrono::microseconds;
  const shard::LogTimes& times = reply.log_times;
  const microseconds locks(reply.lock_wait_us);
  const Duration rest = now - began - locks - microseconds(times.applied);
  const Instant logged = began + std::max(Duration(0), rest / 2) + locks;
  if (reply.lock_wait_us != 0) span.add_child("wait for locks", logged - locks, logged);
  if (times == shard::LogTimes()) return;
  span.add_child("log sync", logged, logged + microseconds(times.synced));
  span.add_child("replication", logged, logged + microseconds(times.committed));
  span.add_child("apply", logged + microseconds(std::max(times.synced, times.committed)),
                 logged + microseconds(times.applied));
}

}  // namespace

// Numbers the writes in the session with one shard.
struct ShardClient::SequenceTicket::Numbers {
  uint64_t next = 1;
  std::set<uint64_t> outstanding;
  uint64_t low_water() const { return (outstanding.empty() ? next : *outstanding.begin()) - 1; }
};

// Decides which node to ask next, and how long to wait before.
class ShardClient::Search {
 public:
  Search(ShardClient& client, uint32_t shard) : client_(client), shard_(shard) {}

  NodeId next() {
    if (client_.runtime_.buggify("router.forget_leader")) client_.leaders_[shard_] = NodeId();
    const NodeId known = client_.leaders_[shard_];
    const NodeId local = client_.local_.leader(shard_);
    // The node that answered last may be a former leader, or a follower. If it is cut off, an
    // attempt there can take the request's whole time.
    const bool is_first = failures_ == 0 && last_hint_ == NodeId();
    const bool knows_better = is_first && local != known && is_within_reach(local);
    if (known != NodeId() && !knows_better && !(is_first && is_cut_off(known))) return known;
    if (local != NodeId() && tried_local_hint_ != local) {
      tried_local_hint_ = local;
      return local;
    }
    const std::vector<NodeId> replicas = client_.holders_of(shard_);
    while (turn_ < replicas.size() && is_cut_off(replicas[turn_]))
      ++turn_;
    return replicas[turn_++ % replicas.size()];
  }

  // Takes the result of an attempt. True: wait a little before the next one.
  bool failed(NodeId asked, const Status& why) {
    const NodeId hint = replica::leader_in(why);
    if (hint != NodeId() && hint != asked && hint != last_hint_) {
      client_.leaders_[shard_] = hint;
      last_hint_ = hint;
      return false;
    }
    client_.leaders_[shard_] = NodeId();
    tried_local_hint_ = asked;
    last_hint_ = NodeId();
    ++failures_;
    return true;
  }

  Duration attempt_time(const HedgeDelay& hedge_delay) const {
    return client_.runtime_.buggify("router.short_attempt", hedge_delay.attempt(failures_), 1ms,
                                    100ms);
  }

  Duration pause() {
    const Duration most = std::min(kPauseMax, kPauseMin * (1 << std::min<size_t>(failures_, 5)));
    return client_.jitter_.duration_between(most / 2, most);
  }

 private:
  bool is_within_reach(NodeId node) const { return client_.nodes_.connected(node); }
  // Its pings have failed, but a request would still be sent, and wait for its timeout.
  bool is_cut_off(NodeId node) const {
    return !is_within_reach(node) && client_.nodes_.connected(node, rpc::Lane::kBulk);
  }

  ShardClient& client_;
  uint32_t shard_;
  size_t turn_ = 0;
  size_t failures_ = 0;
  NodeId tried_local_hint_;
  NodeId last_hint_;
};

ShardClient::ShardClient(Runtime& runtime, observe::Observer observer, Origin origin,
                         const std::vector<std::vector<NodeId>>& replicas_of,
                         replica::LocalReplicas& local, const rpc::Nodes& nodes)
    : runtime_(runtime),
      observer_(observer),
      origin_(origin),
      replicas_of_(replicas_of),
      local_(local),
      nodes_(nodes),
      leaders_(replicas_of.size()),
      jitter_(runtime.random().stream("router")),
      retries_(observer.metrics.counter("drumlin_router_retries_total",
                                        "Attempts beyond the first of reads and writes")) {
  // Two runs begin at least a million apart, and all numbers stay exact in JSON.
  const uint64_t first = 1 + ((origin.run & UINT32_MAX) << 20U);
  for (size_t i = 0; i < replicas_of.size(); ++i)
    numbers_.push_back(
        std::make_shared<SequenceTicket::Numbers>(SequenceTicket::Numbers{first, {}}));
}

std::vector<NodeId> ShardClient::holders_of(uint32_t shard) const {
  return local_.with_holders(replicas_of_[shard], shard);
}

HedgeDelay& ShardClient::hedge_delay_of(NodeId node, bool write) {
  return hedge_delays_.try_emplace({node, write}, kAttemptMin, kAttemptMax).first->second;
}

// Null: a command of this size need not wait. Many small ones cost little more than a few.
std::shared_ptr<WriteWindow> ShardClient::window_of(NodeId node, size_t window_bytes) {
  const size_t large =
      runtime_.buggify("router.small_window", kLargeCommandBytes, size_t{200}, size_t{4000});
  if (window_bytes < large) return nullptr;
  std::shared_ptr<WriteWindow>& window = windows_[node];
  if (window == nullptr) {
    WriteWindow::Limits limits;
    if (large < kLargeCommandBytes) limits.min_bytes = large;
    window = std::make_shared<WriteWindow>(runtime_, limits);
  }
  return window;
}

// The retry loop for all requests. Once the outcome is unknown, it stays so until an attempt is
// answered. `window_bytes`: what each attempt takes of the WriteWindow.
template <typename T, typename Attempt>
Result<T> ShardClient::search(uint32_t shard, Instant deadline, bool write, size_t window_bytes,
                              CallSite site, Attempt&& attempt) {
  ScopedSpan span(runtime_, "route");
  span.set("drumlin.shard", shard);
  runtime_.may_wait(site);
  Search search(*this, shard);
  bool uncertain = false;
  Status last(Code::kUnavailable, "no leader was found in time");
  while (!stopping_.cancelled() && runtime_.clock().now() < deadline) {
    const NodeId node = search.next();
    HedgeDelay& hedge_delay = hedge_delay_of(node, write);
    // A write that may have been applied has had its turn, and must not be left in doubt.
    const auto window = uncertain ? nullptr : window_of(node, window_bytes);
    std::optional<WriteWindow::Permit> permit;
    if (window != nullptr) {
      // A write that is sent at the last moment would end with an unknown outcome.
      const Duration reserve = std::min(kTimeToCommit, (deadline - runtime_.clock().now()) / 3);
      if (!permit.emplace(*window, window_bytes).wait(deadline - reserve, stopping_)) {
        if (stopping_.cancelled()) break;
        runtime_.probe("router.window_full");
        return Status(Code::kExhausted, "too many large writes are under way");
      }
    }
    const Instant began = runtime_.clock().now();
    // Our own replica reports by itself when it is no longer the leader.
    Instant limit = deadline;
    if (node != origin_.node) {
      Duration patience = search.attempt_time(hedge_delay);
      if (window_bytes >= kLargeCommandBytes) patience = std::max(patience, kLargeAttemptMin);
      // Pings notice a node that is cut off long before the connection for requests breaks.
      if (!nodes_.connected(node)) patience = std::min(patience, kAttemptMin);
      limit = std::min(deadline, after(runtime_.clock(), patience));
    }
    Result<T> answer = attempt(node, limit);
    if (answer.ok()) hedge_delay.answered(runtime_.clock().now() - began);
    if (permit && (answer.ok() || runtime_.clock().now() >= limit)) permit->ended(answer.ok());
    permit.reset();
    // Simulates a lost answer: a repeated attempt must do no harm.
    if (answer.ok() && runtime_.buggify("router.lose_answer")) {
      answer = Status(write ? Code::kOutcomeUnknown : Code::kTimeout, "buggify");
    }
    if (answer.ok()) {
      leaders_[shard] = node;
      runtime_.may_wait(site);
      return answer;
    }
    last = answer.status();
    switch (last.code()) {
      case Code::kNotLeader:
      case Code::kUnavailable:
      case Code::kTimeout:
      case Code::kClosed:
      case Code::kCancelled:
        break;
      case Code::kOutcomeUnknown:
        uncertain = true;
        runtime_.probe("router.asked_again_after_unknown");
        break;
      case Code::kExhausted:
        if (!uncertain) return last;
        break;
      default:
        if (!uncertain || !write) return last;
        return Status(Code::kOutcomeUnknown, last.message());
    }
    // As if the time were up: the caller must hear what may still happen.
    if (runtime_.buggify("router.gives_up")) break;
    retries_.Increment();
    if (search.failed(node, last)) {
      const Instant until = std::min(deadline, after(runtime_.clock(), search.pause()));
      if (!runtime_.sleep_until(until, &stopping_).ok()) break;
    }
  }
  if (write && uncertain) return Status(Code::kOutcomeUnknown, last.message());
  return Status(Code::kUnavailable, why_unavailable(shard, last));
}

// Names first what the operator can do: start the missing nodes.
std::string ShardClient::why_unavailable(uint32_t shard, const Status& last) const {
  std::set<NodeId> missing;
  for (const NodeId node : replicas_of_[shard]) {
    if (!nodes_.connected(node, rpc::Lane::kBulk)) missing.insert(node);
  }
  if (2 * missing.size() >= replicas_of_[shard].size()) {
    std::string nodes;
    for (const NodeId node : missing)
      nodes += (nodes.empty() ? "" : ", ") + node.to_string();
    return "no majority of shard " + std::to_string(shard) + ": node" +
           (missing.size() == 1 ? " " : "s ") + nodes + " cannot be reached";
  }
  return "shard " + std::to_string(shard) + ": " +
         (last.is(Code::kNotLeader) ? std::string("it has no leader") : last.message());
}

ShardClient::SequenceTicket::SequenceTicket(std::shared_ptr<Numbers> numbers, uint32_t shard)
    : numbers_(std::move(numbers)), shard_(shard), number_(numbers_->next++) {
  numbers_->outstanding.insert(number_);
}

ShardClient::SequenceTicket::~SequenceTicket() {
  if (numbers_ != nullptr) numbers_->outstanding.erase(number_);
}

Result<shard::Reply> ShardClient::write(uint32_t shard, shard::Command& command, Instant deadline,
                                        CallSite site) {
  const SequenceTicket ticket = take_ticket(shard);
  command.session = {origin_.node.value(), origin_.boot, ticket.number(),
                     ticket.numbers_->low_water()};
  return awaited(send(
      shard, [&] { return shard::encode_around_body(command); }, deadline, site));
}

Result<shard::Reply> ShardClient::write(const SequenceTicket& ticket, shard::Command&& command,
                                        Instant deadline, CallSite site) {
  return awaited(
      write_as(ticket.shard(),
               {origin_.node.value(), origin_.boot, ticket.number(), ticket.numbers_->low_water()},
               std::move(command), deadline, site));
}

// Only what we no longer wait for lies below our own low water.
Result<shard::Reply> ShardClient::awaited(Result<shard::Reply> reply) {
  if (reply.ok() && reply->code == Code::kOutcomeUnknown &&
      reply->detail == shard::Detail::kSession) {
    runtime_.probe("never.awaited_write_forgotten");
  }
  return reply;
}

Result<shard::Reply> ShardClient::write_as(uint32_t shard, const shard::Session& session,
                                           shard::Command&& command, Instant deadline,
                                           CallSite site) {
  command.session = session;
  if (!is_smaller_encoded(command))
    return send(
        shard, [&] { return shard::encode_around_body(command); }, deadline, site);
  const std::string encoded = shard::encode(std::exchange(command, {}));
  return send(
      shard, [&] { return Buffer(std::string(encoded)); }, deadline, site);
}

Result<shard::Reply> ShardClient::send(uint32_t shard, const std::function<Buffer()>& encode,
                                       Instant deadline, CallSite site) {
  std::optional<Buffer> first = encode();
  // A transaction must not wait behind the writes that wait for its locks.
  const size_t bytes = shard::is_kind<shard::Prepare>(first->view()) ? 0 : first->size();
  const auto attempt = [&](NodeId node, Instant limit) -> Result<shard::Reply> {
    Buffer command = first ? std::exchange(first, std::nullopt).value() : encode();
    ScopedSpan span(runtime_, shard::kind_name(command.view()));
    span.set("drumlin.node", node.value());
    const Instant began = span.recorded() ? runtime_.clock().now() : Instant();
    const TracedCall traced(runtime_, observer_, node, shard, shard::kind_name(command.view()));
    const auto answer = propose_at(node, shard, std::move(command), limit);
    span.set_result(answer.status());
    if (!answer.ok()) traced.ended(answer.code());
    // The answer was too large for a frame, but the write was carried out.
    if (answer.is(Code::kTooLarge)) return Status(Code::kOutcomeUnknown, answer.status().message());
    if (!answer.ok()) return answer.status();
    auto reply = shard::decode_reply(*answer);
    if (!reply.ok()) return Status(Code::kOutcomeUnknown, reply.status().message());
    traced.ended(reply->code);
    if (span.recorded()) add_leader_steps(span, *reply, began, runtime_.clock().now());
    // This attempt was refused, but an earlier one may still arrive when the session has room
    // again.
    if (reply->code == Code::kExhausted && reply->detail == shard::Detail::kSession) {
      return Status(Code::kExhausted, reply->message);
    }
    return reply;
  };
  Result<shard::Reply> reply =
      search<shard::Reply>(shard, deadline, /*write=*/true, bytes, site, attempt);
  if (reply.ok() && reply->site_revision != 0)
    site_revision_.with([&](uint64_t& known) { known = std::max(known, reply->site_revision); });
  // The session has this reply for all attempts, so an earlier one cannot be applied any more.
  if (reply.ok() && reply->code == Code::kReadOnly)
    return Status(Code::kReadOnly, "this site takes no writes");
  return reply;
}

Result<replica::QueryReply> ShardClient::read(replica::QueryRequest request, Instant deadline,
                                              CallSite site) {
  return search<replica::QueryReply>(
      request.shard, deadline, /*write=*/false, 0, site, [&](NodeId node, Instant limit) {
        ScopedSpan span(runtime_, "read");
        span.set("drumlin.node", node.value());
        const TracedCall traced(runtime_, observer_, node, request.shard, "read");
        auto reply = query_at(node, request, limit);
        traced.ended(reply.code());
        span.set_result(reply.status());
        if (reply.ok() && reply->of_standby) standby_answers_.with([](uint64_t& n) { ++n; });
        return reply;
      });
}

Result<std::string> ShardClient::propose_at(NodeId node, uint32_t shard, Buffer command,
                                            Instant deadline) {
  // Before that, another disk may have used the same node and boot counter. Shards would then take
  // our commands for repetitions, and answer them without executing them.
  if (!local_.admitted()) return Status(Code::kUnavailable, "this node does not take part yet");
  if (command.size() > kMaxCommandBytes) {
    return Status(Code::kInvalidArgument, "the request writes too much to one shard: send several");
  }
  if (node == origin_.node) return local_.propose(shard, std::move(command), deadline);
  if (replica::leads_to_unlock(command.view())) {
    replica::UnlockRequest unlock{
        {shard, std::string(command.view()), deadline - runtime_.clock().now()}};
    Result<std::string> reply = nodes_.call(node, std::move(unlock), deadline);
    if (!reply.is(Code::kUnsupported)) return reply;  // earlier releases do not know that request
  }
  return nodes_.call(
      node, replica::ProposeRequest{shard, std::move(command), deadline - runtime_.clock().now()},
      deadline);
}

Result<replica::QueryReply> ShardClient::query_at(NodeId node, const replica::QueryRequest& request,
                                                  Instant deadline) {
  if (node == origin_.node) return local_.query(request, deadline);
  replica::QueryRequest timed = request;
  timed.timeout = deadline - runtime_.clock().now();
  timed.term = local_.term(request.shard);
  timed.disk = local_.disk();
  return nodes_.call(node, std::move(timed), deadline);
}

bool ShardClient::reaches(NodeId node, uint64_t boot) const {
  return node == origin_.node ? boot == origin_.boot : nodes_.connected(node);
}

}  // namespace drumlin::router
