// Connection: a simulated TCP connection: both ends, and the bytes in transit.
//
// Each direction is one queue of bytes: [read | arrived, unread | in transit], and packets with
// their times of arrival. If packets cannot pass (a partition, a host without power), the direction
// is `held` until SimNetwork releases it, which simulates retransmission. An end belongs to a
// process only from open to close. After that its kernel may still deliver what was written before,
// or have forgotten the connection; then it answers any packet with a reset. A reset is never
// retransmitted.
//
// Shared by the streams of both ends and the backlog.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "base/rng.h"
#include "base/status.h"
#include "base/time.h"
#include "runtime/network.h"
#include "sim/runtime/network.h"
#include "sim/runtime/parked.h"
#include "sim/runtime/ring.h"

namespace drumlin::sim {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  static constexpr size_t kClient = 0;
  static constexpr size_t kServer = 1;

  // Not connected yet: net_stack.cpp does the handshake.
  Connection(SimNetwork& network, Process& client, uint16_t client_port, Host& server,
             uint16_t server_port);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  uint64_t id() const { return id_; }

  // -- The handshake.
  Rng& wire(size_t from) { return ways_[from].wire; }
  SimNetwork::Link& link(size_t from) { return *ways_[from].link; }
  Host& host(size_t end) { return *ends_[end].host; }
  uint16_t port(size_t end) const { return ends_[end].port; }
  bool passes(size_t from, size_t bytes = 0) const;
  // The client's end is open, and its confirmation is on the way to that listener.
  void establish(uint64_t listener);
  // The server's end waits in the backlog of a listener of `process`.
  void attach(Process& process);

  // -- Streams: `end` is the caller's.
  Result<size_t> read_some(size_t end, Process& process, std::span<char> into);
  Result<size_t> write_some(size_t end, Process& process, std::span<const std::string_view> pieces);
  void set_read_deadline(size_t end, Instant deadline);
  void set_write_deadline(size_t end, Instant deadline);
  void shutdown_write(size_t end);
  void close(size_t end);
  Endpoint peer(size_t end) const { return {ends_[1 - end].host->ip, ends_[1 - end].port}; }

  // -- The network.
  bool between(const Host& a, const Host& b) const;
  bool touches(const Host& host) const {
    return ends_[kClient].host == &host || ends_[kServer].host == &host;
  }
  bool established() const { return ends_[kClient].state != State::kOpening; }
  bool belongs_to(size_t end, const Process& process) const {
    return ends_[end].process == &process;
  }
  // The process of this end has died, or closed without reading; its kernel sends a reset.
  void abandon(size_t end);
  void host_down(const Host& host);
  void reset_both();
  // From now on nothing passes in either direction, without an error at either end. `counted`: as a
  // fault "half_open".
  void vanish(bool counted = true) {
    vanished_ = true;
    vanish_felt_ = vanish_felt_ || !counted;
  }
  // A cause for holding packets or acknowledgements has ended.
  void release();
  void drop_self() { self_.reset(); }

 private:
  enum class State : uint8_t {
    kOpening,  // the server's state until the client's confirmation arrives
    kOpen,
    kReset,
    kClosed,  // by its process
    kGone,    // unknown to its kernel
  };
  struct End {
    Host* host = nullptr;
    uint16_t port = 0;
    Process* process = nullptr;
    State state = State::kOpening;
    bool saw_end = false;  // the other end's shutdown has arrived
    bool ended = false;    // our shutdown was sent
    Instant read_deadline = kNever;
    Instant write_deadline = kNever;
    Parked* reader = nullptr;
    Parked* writer = nullptr;
  };
  enum class Kind : uint8_t { kData, kOpen, kEnd, kReset };
  struct Packet {
    Instant at{};
    uint64_t end = 0;  // offset after its last byte
    Kind kind = Kind::kData;
    bool corrupt = false;
    bool breaks = false;  // resets both ends when it arrives
  };
  // One direction; its event is the arrival of the first packet.
  struct Way final : Event {
    Way() : Event(nullptr) {}
    void fire() override { connection->arrive(from); }
    Connection* connection = nullptr;
    size_t from = 0;
    SimNetwork::Link* link = nullptr;
    Rng wire{0};    // latencies, partial writes
    Rng faults{0};  // used only while a fault is possible, so that other draws do not change
    Rng reads{0};   // partial reads
    ByteRing bytes;
    uint64_t arrived = 0;
    uint64_t acknowledged = 0;
    Ring<Packet> packets;
    Instant last_arrival{};
    bool held = false;     // until release()
    bool stalled = false;  // until the receiver reads
  };

  World& world() const { return network_.world(); }
  void send(size_t from, Kind kind);
  void arrive(size_t from);
  bool arrive_first(size_t from);
  bool arrive_data(size_t from, const Packet& packet);
  bool arrive_open(size_t from);
  void hold(size_t from);
  void forget_under_way(size_t from);
  void cut_under_way(size_t from);
  void send_reset(size_t from);
  void reset(size_t end);
  void acknowledge(size_t from);
  void wake(size_t end);
  size_t partial(Way& way, Rng& rng, size_t n) const;

  SimNetwork& network_;
  const uint64_t id_;
  End ends_[2];
  Way ways_[2];  // by the sending end
  uint64_t listener_ = 0;
  bool vanished_ = false;
  bool vanish_felt_ = false;
  // Set from the client's close until the server learns of it.
  std::shared_ptr<Connection> self_;
};

}  // namespace drumlin::sim
