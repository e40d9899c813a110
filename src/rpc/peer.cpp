#include "rpc/peer.h"

#include <algorithm>
#include <deque>

#include "base/backoff.h"
#include "base/codec.h"
#include "base/concurrency/no_yield.h"
#include "rpc/session_frames.h"

namespace drumlin::rpc {
namespace {

// Fills a jumbo frame, the largest packet of usual networks.
constexpr size_t kControlPingBytes = 9216;

}  // namespace

// One call, stored on the caller's stack.
struct Peer::Call {
  explicit Call(Runtime& runtime) : done(runtime.scheduler(), runtime.clock()) {}
  WaitQueue done;
  const LaneState* lane = nullptr;
  bool sent = false;
  bool finished = false;
  bool busy = false;  // said the peer
  Status status;
  Blob payload;

  void finish(Status s, Blob p = {}) {
    status = std::move(s);
    payload = std::move(p);
    finished = true;
    done.notify_all();
  }
};

struct Peer::LaneState {
  explicit LaneState(Runtime& runtime) : work(runtime.scheduler(), runtime.clock()) {}
  std::deque<Frame> queue;
  size_t queued_bytes = 0;
  WaitQueue work;                 // notified when the queue has frames, or the connection has ended
  Stream* handshaking = nullptr;  // connected, but the handshake is not complete
  Frames* frames = nullptr;       // the established connection
  Instant heard{};                // when the last frame came over it
  Instant asked{};                // when the last ping was sent
  uint64_t ping = 0;              // call id of the last ping
  PeerIdentity who;               // identity of the connected peer
  DiskPosition stated;            // position of our disk as last sent over it
  Instant stated_at{};
  bool broken = false;
};

// The share of a call in the limits of concurrent requests.
class Peer::Permit {
 public:
  Permit(const Peer& peer, Load& load, size_t bytes) : load_(load), bytes_(bytes) {
    ++load_.calls;
    load_.bytes += bytes_;
    if (peer.has_room(load_, 0)) load_.turns.notify_one();
  }
  ~Permit() {
    --load_.calls;
    load_.bytes -= bytes_;
    load_.turns.notify_one();
  }
  Permit(const Permit&) = delete;
  Permit& operator=(const Permit&) = delete;

 private:
  Load& load_;
  size_t bytes_;
};

Peer::Peer(Runtime& runtime, observe::Observer observer, const Identity& self,
           PeerAdmission& admission, NodeId node, Endpoint endpoint, PeerOptions options)
    : runtime_(runtime),
      observer_(observer),
      self_(self),
      admission_(admission),
      node_(node),
      endpoint_(std::move(endpoint)),
      options_(options),
      pauses_(runtime.random().stream("peer-busy/" + node.to_string())),
      waiting_(runtime),
      prompt_(runtime),
      unlocking_(runtime) {
  options_.requests = runtime.buggify("rpc.few_calls", options_.requests, size_t{1}, size_t{8});
  options_.queue_bytes =
      runtime.buggify("rpc.small_queue", options_.queue_bytes, size_t{1} << 12, size_t{1} << 18);
  options_.write_timeout =
      runtime.buggify("rpc.short_write_timeout", options_.write_timeout, 500ms, 2s);
  for (auto& lane : lanes_)
    lane = std::make_unique<LaneState>(runtime);
}

Peer::~Peer() = default;

void Peer::start() {
  if (std::exchange(started_, true)) return;
  for (size_t i = 0; i < kLanes; ++i) {
    runtime_.spawn("peer " + node_.to_string() + " lane " + std::to_string(i),
                   [this, i] { run_lane(static_cast<Lane>(i)); });
  }
}

void Peer::stop() {
  stopping_.cancel();
  for (auto& lane : lanes_) {
    if (lane->handshaking != nullptr) lane->handshaking->close();
    if (lane->frames != nullptr) lane->frames->close();
  }
}

bool Peer::connected(Lane lane) const {
  return is_open(*lanes_[static_cast<size_t>(lane)]);
}

bool Peer::is_open(const LaneState& state) const {
  return state.frames != nullptr && silences_ == 0;
}

bool Peer::loses_large_packets() const {
  return silences_ >= 2;
}

size_t Peer::queued_bytes() const {
  size_t bytes = 0;
  for (const auto& lane : lanes_)
    bytes += lane->queued_bytes;
  return bytes;
}

// The bulk and chunk lanes share one limit.
bool Peer::is_full(const LaneState& state) const {
  const LaneState& control = *lanes_[static_cast<size_t>(Lane::kControl)];
  const size_t bytes =
      &state == &control ? control.queued_bytes : queued_bytes() - control.queued_bytes;
  return bytes >= options_.queue_bytes;
}

bool Peer::send(Lane lane, uint8_t kind, Rope payload) {
  const NoYield no_yield;
  LaneState& state = *lanes_[static_cast<size_t>(lane)];
  if (!is_open(state) || is_full(state)) return false;
  Frame frame{FrameType::kMessage, kind, Code::kOk, 0, std::move(payload)};
  state.queued_bytes += frame.wire_bytes();
  state.queue.push_back(std::move(frame));
  state.work.notify_one();
  return true;
}

// A single call is always accepted.
bool Peer::has_room(const Load& load, size_t bytes) const {
  return load.calls == 0 ||
         (load.calls < options_.requests && load.bytes + bytes <= options_.request_bytes);
}

// Waits for a connection with room for the call. A caller that is notified, but cannot use the
// room, must pass the notification on.
Status Peer::await_turn(Load& load, const LaneState& state, size_t bytes, Instant deadline) {
  Status usable;
  for (bool first = true;; first = false) {
    if (!is_open(state)) {
      usable = {Code::kUnavailable, "node " + node_.to_string() + " is not connected"};
    } else if (is_full(state)) {
      usable = {Code::kUnavailable, "the queue to node " + node_.to_string() + " is full"};
    }
    if (!usable.ok()) break;
    if (has_room(load, bytes) && (!first || load.turns.empty())) return {};
    runtime_.probe("rpc.call_waits");
    if (load.turns.wait(deadline, &stopping_) != Wake::kNotified) {
      return {Code::kUnavailable,
              "no answers to earlier calls from node " + node_.to_string() + " in time"};
    }
  }
  load.turns.notify_one();
  return usable;
}

Peer::LaneState& Peer::lane_for(Kind kind) {
  LaneState& bulk = *lanes_[static_cast<size_t>(Lane::kBulk)];
  LaneState& chunks = *lanes_[static_cast<size_t>(Lane::kChunks)];
  if (kind.lane != Lane::kChunks) return bulk;
  if (chunks.frames != nullptr) return chunks;
  wants_chunk_lane_ = takes_chunk_lane_;
  if (wants_chunk_lane_) chunks.work.notify_one();
  return bulk;
}

Result<Blob> Peer::call(Kind kind, Rope payload, Instant deadline) {
  constexpr Duration kFirstPause = 2ms;
  constexpr Duration kLastPause = 1024ms;
  bool busy = false;
  if (!kind.patient) return call_once(kind, std::move(payload), deadline, busy);
  for (Duration longest = kFirstPause;; longest *= 2) {
    Result<Blob> reply = call_once(kind, payload, deadline, busy);
    if (!std::exchange(busy, false)) return reply;
    // Requests that were refused together must not return together.
    const Duration pause = pauses_.duration_between(longest / 4, longest);
    if (longest > kLastPause || after(runtime_.clock(), pause) >= deadline ||
        !runtime_.sleep_for(pause, &stopping_).ok()) {
      return reply;
    }
  }
}

// Sets `busy` if the request was refused only because there are too many.
Result<Blob> Peer::call_once(Kind kind, Rope payload, Instant deadline, bool& busy) {
  if (payload.size() > kMaxFramePayloadBytes) {
    return Status(Code::kInvalidArgument,
                  "a request of " + std::to_string(payload.size()) + " bytes does not fit a frame");
  }
  LaneState& state = lane_for(kind);
  Frame frame{FrameType::kRequest, kind.number, Code::kOk, 0, std::move(payload)};
  const size_t bytes = frame.wire_bytes();
  const Rank rank = rank_of(kind.number, kind.prompt);
  Load& load = rank == Rank::kPrompt ? prompt_ : rank == Rank::kUnlocking ? unlocking_ : waiting_;
  if (Status turn = await_turn(load, state, bytes, deadline); !turn.ok()) {
    busy = is_open(state) && is_full(state);
    return turn;
  }
  const Permit turn(*this, load, bytes);
  const uint64_t id = next_call_++;
  Call call(runtime_);
  call.lane = &state;
  struct Registration {
    Registration(std::map<uint64_t, Call*>& map, uint64_t key, Call* value) : calls(map), id(key) {
      calls.emplace(id, value);
    }
    ~Registration() { calls.erase(id); }
    std::map<uint64_t, Call*>& calls;
    uint64_t id;
  };
  const Registration registration(calls_, id, &call);
  frame.call = id;
  state.queued_bytes += bytes;
  state.queue.push_back(std::move(frame));
  state.work.notify_one();
  while (!call.finished) {
    if (call.done.wait(deadline, &stopping_) != Wake::kNotified) {
      // If it is still queued, write_frames() drops it.
      if (!call.sent) {
        return Status(Code::kUnavailable,
                      "no room on the connection to node " + node_.to_string() + " in time");
      }
      return Status(Code::kOutcomeUnknown, "no answer from node " + node_.to_string() + " in time");
    }
  }
  busy = call.busy;
  if (!call.status.ok()) return call.status;
  return std::move(call.payload);
}

void Peer::run_lane(Lane lane) {
  LaneState& state = *lanes_[static_cast<size_t>(lane)];
  Rng jitter = runtime_.random().stream("peer-retry/" + node_.to_string());
  Backoff backoff(options_.retry_max, options_.retry_min);
  bool was_refused = false;
  while (!stopping_.cancelled()) {
    if (lane == Lane::kChunks && !std::exchange(wants_chunk_lane_, false)) {
      (void)state.work.wait(kNever, &stopping_);
      continue;
    }
    const Instant began = runtime_.clock().now();
    const Status ended = run_connection(state, lane);
    if (stopping_.cancelled()) return;
    // Without a handshake nothing shows that small packets pass.
    if (lane == Lane::kControl && state.heard < began) silences_ = std::min(silences_, 1U);
    // Only the dialing node detects a wrong secret, so it must log the failure.
    const bool refused = lane == Lane::kControl && ended.is(Code::kRefused);
    if (!std::exchange(was_refused, refused) && refused) {
      observer_.log.warn("rpc", "the handshake with a peer has failed",
                         {{"peer", node_}, {"why", ended.message()}});
    }
    observer_.log.debug(
        "rpc", "connection ended",
        {{"peer", node_}, {"lane", static_cast<uint64_t>(lane)}, {"why", ended.to_string()}});
    if (runtime_.clock().now() - began > options_.retry_max) backoff.reset();
    const Duration pause = backoff.next();
    if (!runtime_.sleep_for(jitter.duration_between(pause / 2, pause), &stopping_).ok()) return;
  }
}

Result<Session> Peer::shake_hands(LaneState& state, Lane lane, Stream& stream) {
  struct Registration {
    Registration(Stream*& place, Stream& value) : slot(place) { slot = &value; }
    ~Registration() { slot = nullptr; }
    Stream*& slot;
  };
  const Registration registration(state.handshaking, stream);
  const Instant limit = after(runtime_.clock(), options_.handshake_timeout);
  stream.set_read_deadline(limit);
  stream.set_write_deadline(limit);
  return dial_handshake(runtime_, stream, self_, admission_, node_, static_cast<uint8_t>(lane));
}

// Logs a name that does not resolve when the problem begins and ends, not at each attempt.
Result<std::unique_ptr<Stream>> Peer::connect() {
  const Endpoint endpoint = endpoint_;  // it may be replaced during the wait
  auto stream =
      runtime_.network().connect(endpoint, after(runtime_.clock(), options_.connect_timeout));
  const bool nameless = stream.is(Code::kNotFound);
  if (std::exchange(nameless_, nameless) == nameless) return stream;
  if (nameless) {
    runtime_.probe("rpc.name_unresolved");
    observer_.log.warn(
        "rpc", "cannot reach a peer: its name does not resolve",
        {{"peer", node_}, {"address", endpoint_.to_string()}, {"why", stream.status().message()}});
  } else {
    observer_.log.warn("rpc", "the name of a peer resolves now",
                       {{"peer", node_}, {"address", endpoint_.to_string()}});
  }
  return stream;
}

Status Peer::run_connection(LaneState& state, Lane lane) {
  DRUMLIN_ASSIGN(auto stream, connect());
  if (stopping_.cancelled()) return {Code::kCancelled, "stopping"};
  DRUMLIN_ASSIGN(Session session, shake_hands(state, lane, *stream));
  if (stopping_.cancelled()) return {Code::kCancelled, "stopping"};
  if (!admission_.current(session.peer)) return {Code::kClosed, "the peer has a later run"};
  if (runtime_.buggify("rpc.lose_new_connection")) return {Code::kClosed, "buggify"};
  stream->set_read_deadline(kNever);
  stream->set_write_deadline(kNever);
  observer_.log.debug("rpc", "connected", {{"peer", node_}, {"lane", static_cast<uint64_t>(lane)}});
  observer_.trace("peer.connected", node_.value(), static_cast<uint64_t>(lane));

  // Shared, because the connection must outlive both of its fibers.
  const std::shared_ptr<Frames> frames =
      frames_for(runtime_, self_, session, std::move(stream),
                 {false, options_.patience[static_cast<size_t>(lane)], options_.buffers,
                  options_.busy_percent});
  takes_chunk_lane_ = session.takes_chunk_lane;
  state.broken = false;
  state.heard = state.stated_at = runtime_.clock().now();
  state.stated = {};
  state.who = session.peer;
  state.frames = frames.get();
  WaitGroup reader(runtime_.scheduler(), runtime_.clock());
  reader.add();
  runtime_.spawn("peer " + node_.to_string() + " replies", [this, &state, &reader, frames] {
    read_replies(state, *frames);
    state.broken = true;
    state.work.notify_all();
    reader.done();
  });
  if (lane == Lane::kControl) ask(state);  // so that the peer's clock is known from the beginning
  write_frames(state, *frames);
  frames->close();
  state.frames = nullptr;
  // The peer may be away for long, and none of this would be sent again.
  state.queue.clear();
  state.queued_bytes = 0;
  (void)reader.wait();
  if (lane != Lane::kControl) {
    fail_calls(state,
               {Code::kOutcomeUnknown, "the connection to node " + node_.to_string() + " broke"});
  } else {
    control_lost_ = runtime_.clock().now();
    close_doubted_lanes();
  }
  return {Code::kClosed, "connection lost"};
}

void Peer::write_frames(LaneState& state, Frames& frames) {
  std::vector<Frame> batch;
  while (!state.broken && !stopping_.cancelled()) {
    if (state.queue.empty()) {
      if (state.work.wait(after(runtime_.clock(), options_.ping_every), &stopping_) !=
          Wake::kTimeout) {
        continue;
      }
    }
    // The other lanes' own writers may be blocked in a write.
    if (&state == lanes_[static_cast<size_t>(Lane::kControl)].get()) close_doubted_lanes();
    // A later boot of the peer was admitted, so this connection is to an outdated process.
    if (!admission_.current(state.who)) return;
    ping(state);
    state_position(state);
    if (state.queue.empty()) continue;
    size_t bytes = 0;
    const size_t most = runtime_.buggify("rpc.small_writes", size_t{64}, size_t{1}, size_t{2});
    while (!state.queue.empty() && batch.size() < most && bytes < (1u << 20)) {
      Frame frame = std::move(state.queue.front());
      state.queue.pop_front();
      bytes += frame.wire_bytes();
      if (frame.type == FrameType::kRequest && frame.kind != kPing) {
        const auto call = calls_.find(frame.call);
        if (call == calls_.end()) continue;  // the caller has given up: do not send its request
        call->second->sent = true;
      }
      batch.push_back(std::move(frame));
    }
    const Status written = frames.write(batch, after(runtime_.clock(), options_.write_timeout));
    batch.clear();  // frees the bodies
    state.queued_bytes -= std::min(bytes, state.queued_bytes);
    if (!written.ok()) return;
  }
}

// Pings a connection on which nothing came for a while, at most once in ping_every.
void Peer::ping(LaneState& state) {
  const Instant now = runtime_.clock().now();
  if (now - std::max(state.heard, state.asked) >= options_.ping_every) ask(state);
}

void Peer::ask(LaneState& state) {
  state.asked = runtime_.clock().now();
  state.ping = next_call_++;
  Frame frame{FrameType::kRequest, kPing, Code::kOk, state.ping, {}};
  if (&state == lanes_[static_cast<size_t>(Lane::kControl)].get())
    frame.payload.own().resize(kControlPingBytes);
  state.queued_bytes += frame.wire_bytes();
  state.queue.push_back(std::move(frame));
}

// Only the last ping counts, since the times of earlier ones are no longer known.
void Peer::hear_clock(const LaneState& state, const ReceivedFrame& answer) {
  if (answer.call != state.ping) return;
  Reader in(answer.payload.view());
  const WallTime time{Duration(in.i64())};
  if (in.done()) clock_.answered(state.asked, runtime_.clock().now(), time);
}

// Updates the position of our disk that the peer knows from the handshake
// (membership/peer_disks.h).
void Peer::state_position(LaneState& state) {
  const Instant now = runtime_.clock().now();
  const bool control = &state == lanes_[static_cast<size_t>(Lane::kControl)].get();
  if (!control || now - state.stated_at < options_.position_every) return;
  state.stated_at = now;
  const DiskPosition disk = admission_.position();
  if (disk == state.stated) return;
  state.stated = disk;
  Frame frame{FrameType::kMessage, kPosition, Code::kOk, 0, {}};
  Writer out(frame.payload.own());
  out.u64(disk.lsn);
  out.u64(disk.votes);
  state.queued_bytes += frame.wire_bytes();
  state.queue.push_back(std::move(frame));
}

// If the control lane was lost and another lane is as silent, its frames do not only take long:
// the link has dropped this connection, too.
void Peer::close_doubted_lanes() {
  for (const Lane lane : {Lane::kBulk, Lane::kChunks}) {
    const LaneState& state = *lanes_[static_cast<size_t>(lane)];
    if (state.frames == nullptr || !control_lost_ || state.heard > *control_lost_) continue;
    const Duration silence = runtime_.clock().now() - state.heard;
    if (silence >= options_.patience[static_cast<size_t>(Lane::kControl)]) state.frames->close();
  }
}

void Peer::read_replies(LaneState& state, Frames& frames) {
  const bool is_control = &state == lanes_[static_cast<size_t>(Lane::kControl)].get();
  for (;;) {
    auto frame = frames.read();
    if (frame.is(Code::kTimeout)) {
      runtime_.probe("rpc.silent_connection");
      if (is_control) ++silences_;
    }
    if (!frame.ok() || !admission_.current(state.who)) return;
    state.heard = runtime_.clock().now();
    if (frame->type != FrameType::kReply) return;  // acceptors send only replies
    if (is_control) silences_ = 0;
    if (frame->kind == kPing) hear_clock(state, *frame);
    const auto call = calls_.find(frame->call);
    if (call == calls_.end()) {
      // An answer to a ping, or one that came after the call's deadline.
    } else if (frame->code == Code::kOk) {
      call->second->finish({}, std::move(frame->payload).into_blob());
    } else {
      call->second->busy =
          frame->code == Code::kUnavailable && frame->payload.view().ends_with(kBusyReply);
      call->second->finish(Status::from_wire(frame->code, frame->payload.view()));
    }
    if (frames.should_yield()) runtime_.scheduler().yield();
  }
}

void Peer::fail_calls(const LaneState& lane, const Status& sent_status) {
  for (auto& [id, call] : calls_) {
    if (call->finished || call->lane != &lane) continue;
    call->finish(call->sent
                     ? sent_status
                     : Status(Code::kUnavailable, "node " + node_.to_string() + " went away"));
  }
  waiting_.turns.notify_all();
  prompt_.turns.notify_all();
  unlocking_.turns.notify_all();
}

}  // namespace drumlin::rpc
