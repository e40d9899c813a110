// Event and Host: entries of the world's event heap, and the hosts that they concern.
#pragma once

#include <cstdint>
#include <string>

#include "base/time.h"
#include "runtime/timer.h"

namespace drumlin::sim {

// Error of a wall clock: it shows epoch + virtual time + error().
struct WallClock {
  Duration offset{};
  int32_t drift_ppm = 0;
  Instant set_at{};
  Duration error(Instant now) const {
    return offset + Duration((now - set_at).count() / 1'000'000 * drift_ppm);
  }
};

// The address and power state of a machine or client. Hosts live as long as the world, while
// processes start and end on them.
struct Host {
  uint32_t index = 0;  // dense, in order of creation: row and column of the link tables
  // In the trace: NodeId's value, 1000 + n for clients, 300 + n for a former address.
  uint32_t tag = 0;
  std::string ip;
  std::string name;
  bool up = false;  // has power, and answers each packet at least with a reset
  WallClock wall;
  bool clock_felt = true;  // whether the clock was read since it was last set
  // Processor time of each event, which delays the next one.
  Duration event_cost{};
  bool cost_felt = true;
  Instant refuses_until{};     // until then new connections are refused
  bool lacks_sockets = false;  // then it cannot accept them, and cannot connect either
  Instant firewalled_until{};  // until then its attempts to connect to other nodes are dropped
  bool move_felt = true;  // whether there was a connection attempt since the last change of address
  // Until then the process gets no events, because of a fault (Machine::pause) or its own blocking
  // call.
  Instant paused_until{};
  Instant pause_fault_until{};
  bool pause_felt = true;  // whether the last pause has delayed an event

  bool is_client() const { return tag >= 1000; }
};

// Something that happens at one instant. Events are members of the waiting object (on a fiber's
// stack, in a connection), so they need no allocation and disappear with their owner. When an event
// fires, the process of its host may be dead, but it still exists.
class Event : public Timer {
 public:
  explicit Event(Host* host) : host_(host) {}
  // The host whose process it concerns: the event waits while that is paused. Null: an event of the
  // world or of a kernel.
  Host* host() const { return host_; }
  virtual bool owned_by_heap() const { return false; }

 private:
  Host* host_;
};

}  // namespace drumlin::sim
