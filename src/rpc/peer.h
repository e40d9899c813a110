// Peer: the connections from this node to one other node.
//
// A node dials every other node once per lane. On these connections it sends messages and requests,
// and receives only replies; the other node's messages and requests arrive through Server. Lanes
// are separate connections, so that a heartbeat never waits behind an 8 MiB append, nor an append
// behind chunks. The chunk lane is dialled at the first call for it. While it is not connected, and
// towards older nodes, those calls take the bulk lane.
//
// The pings of the control lane are large. A link that loses large packets, as with a wrong MTU,
// therefore stops the heartbeats too, and the node counts as cut off instead of failing every write.
//
// Messages are dropped when the connection is down or the queue is full, as Raft expects of a
// network. Calls have a deadline, and report whether the outcome is known.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "observe/observer.h"
#include "rpc/channel.h"
#include "rpc/frame.h"
#include "rpc/handshake.h"
#include "rpc/identity.h"
#include "rpc/peer_clock.h"
#include "runtime/runtime.h"

namespace drumlin::rpc {

struct PeerOptions {
  Duration connect_timeout = 1s;
  Duration handshake_timeout = 5s;  // includes two syncs at first contact
  Duration retry_min = 50ms;
  Duration retry_max = 1s;
  Duration write_timeout = 10s;  // a peer that accepts no bytes for this long is disconnected
  // A connection without incoming frames for this long gets a ping. If no answer comes within the
  // patience of its lane, it is closed: the other side, or a device in between, may have dropped it
  // silently. The patience of the bulk lane allows for frames that are sent before the ping. If the
  // control lane was lost and is connected again, a bulk lane that has been silent since then has
  // only the control lane's patience.
  Duration ping_every = 1s;
  std::array<Duration, kLanes> patience = {4s, 20s, 20s};  // by Lane
  // Interval at which the peer gets the position of our disk, if it has changed.
  Duration position_every = 2s;
  // For the control lane, and again for the others. Beyond it messages are dropped and calls
  // refused.
  size_t queue_bytes = 64u << 20;
  // Limits of concurrent calls: number, and bytes of their frames; further calls wait. At most what
  // the other side's Server accepts (ServerOptions), so that no bodies are sent only to be refused.
  // Each Rank (kind.h) has these limits for itself.
  size_t requests = 512;
  size_t request_bytes = 256u << 20;
  BufferPool buffers = {};    // for replies
  uint32_t busy_percent = 0;  // see FramesOptions
};

class Peer final : public Channel {
 public:
  Peer(Runtime& runtime, observe::Observer observer, const Identity& self, PeerAdmission& admission,
       NodeId node, Endpoint endpoint, PeerOptions options);
  ~Peer() override;

  // Starts the dialling fibers. stop() ends them, a connection attempt at the latest at its
  // timeout; both are idempotent and do not yield.
  void start();
  void stop();

  // For later connections.
  void set_endpoint(Endpoint endpoint) { endpoint_ = std::move(endpoint); }

  NodeId node() const { return node_; }
  // After the control lane has fallen silent, no lane counts as connected until a ping is answered.
  bool connected(Lane lane) const override;
  // Handshakes succeed again and again, but no ping is answered.
  bool loses_large_packets() const override;
  size_t calls_in_progress() const { return waiting_.calls + prompt_.calls + unlocking_.calls; }
  size_t queued_bytes() const;  // on all lanes
  // The peer's clock, known from its answers to our pings.
  const PeerClock& clock() const { return clock_; }
  // Queues a message; false if dropped. Does not yield.
  bool send(Lane lane, uint8_t kind, Rope payload);
  Result<Blob> call(Kind kind, Rope payload, Instant deadline) override;

 private:
  // Calls in progress that share the limits.
  struct Load {
    explicit Load(Runtime& runtime) : turns(runtime.scheduler(), runtime.clock()) {}
    size_t calls = 0;
    size_t bytes = 0;
    WaitQueue turns;
  };
  struct Call;
  struct LaneState;
  class Permit;
  bool is_open(const LaneState& state) const;
  void run_lane(Lane lane);
  Status run_connection(LaneState& state, Lane lane);
  Result<std::unique_ptr<Stream>> connect();
  Result<Session> shake_hands(LaneState& state, Lane lane, Stream& stream);
  void write_frames(LaneState& state, Frames& frames);
  void ping(LaneState& state);
  void close_doubted_lanes();
  LaneState& lane_for(Kind kind);
  void ask(LaneState& state);
  void hear_clock(const LaneState& state, const ReceivedFrame& answer);
  void state_position(LaneState& state);
  void read_replies(LaneState& state, Frames& frames);
  Result<Blob> call_once(Kind kind, Rope payload, Instant deadline, bool& busy);
  bool is_full(const LaneState& state) const;
  bool has_room(const Load& load, size_t bytes) const;
  Status await_turn(Load& load, const LaneState& state, size_t bytes, Instant deadline);
  void fail_calls(const LaneState& lane, const Status& sent_status);

  Runtime& runtime_;
  observe::Observer observer_;
  const Identity& self_;
  PeerAdmission& admission_;
  NodeId node_;
  Endpoint endpoint_;
  PeerOptions options_;
  Rng pauses_;
  std::array<std::unique_ptr<LaneState>, kLanes> lanes_;
  std::optional<Instant> control_lost_;  // when the control lane last lost its connection
  uint32_t silences_ = 0;  // control connections in a row that timed out, since the last answer
  PeerClock clock_;
  std::map<uint64_t, Call*> calls_;
  uint64_t next_call_ = 1;
  Load waiting_;
  Load prompt_;
  Load unlocking_;
  Cancellation stopping_;
  bool started_ = false;
  bool takes_chunk_lane_ = false;  // said the peer in its last handshake
  bool wants_chunk_lane_ = false;
  bool nameless_ = false;  // at the last attempt to connect, the peer's name did not resolve
};

}  // namespace drumlin::rpc
