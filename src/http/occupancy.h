// Occupancy: admission control for the connections of a port. The servers of a port on all reactors
// share one.
//
// A connection has an ordinary slot, or else a spare one. Without `Capacity::kind_of`, spare
// slots only serve to report that the port is full. With it, the kind of request decides:
//
//   probe      is served in any slot
//   watcher    moves to a slot for watchers while it runs, and so frees an ordinary one
//   ordinary   needs an ordinary slot
//
// Free slots of any kind then count as spare ones. When there are no more, the connection that has
// been in a spare slot for longest is evicted, so a new connection always gets to send its request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/concurrency/guarded.h"
#include "http/message.h"
#include "runtime/runtime.h"

namespace drumlin::http {

enum class RequestKind : unsigned char { kOrdinary, kWatcher, kProbe };

class Occupancy {
 public:
  struct Capacity {
    size_t ordinary = 0;
    size_t spare = 0;
    size_t watchers = 0;
    std::function<RequestKind(const RequestHead&)> kind_of = {};
    // Connections beyond `own_files` each take one of `shared_files`, the file descriptors that are
    // free for any port of the process. Null: no limit.
    size_t own_files = 0;
    std::shared_ptr<Guarded<size_t>> shared_files = {};
  };
  // kProbe is a spare slot whose connection is never evicted.
  enum class Slot : unsigned char { kNone, kOrdinary, kWatcher, kSpare, kProbe };

  // A connection and its slot. Only its own reactor uses it.
  struct Occupant {
    Runtime& runtime;
    std::unique_ptr<Stream> stream;
    Slot slot = Slot::kNone;
    uint64_t since = 0;  // kSpare: its key in State::spare_by_age
  };
  using OccupantPtr = std::shared_ptr<Occupant>;

  explicit Occupancy(Capacity capacity);

  // None of these yields.

  // Finds a slot for a new connection. Returns false if the connection must be closed.
  bool enter(const OccupantPtr& occupant);
  // Returns false if no such slot is free, or the connection is being evicted.
  bool move(const OccupantPtr& occupant, Slot to);
  void leave(const OccupantPtr& occupant);

  bool classifies_requests() const { return capacity_.kind_of != nullptr; }
  RequestKind kind_of(const RequestHead& head) const;
  // Whether to wait before the next connection is accepted, because too many have a file descriptor
  // but no slot: they are being closed, or on their way to a reactor. `open`: all connections of
  // the port, if the caller knows their number.
  bool should_pause_accepting(std::optional<size_t> open = std::nullopt) const;

 private:
  struct Counts {
    size_t ordinary = 0;
    size_t watchers = 0;
    size_t spare = 0;
    size_t* of(Slot slot);
  };
  struct Closable {
    Runtime* runtime;
    std::weak_ptr<Occupant> occupant;
  };
  struct State {
    Counts counts;
    size_t borrowed_files = 0;
    size_t closing = 0;  // evicted connections that have not left yet
    uint64_t next_age = 1;
    std::map<uint64_t, Closable> spare_by_age;
  };
  bool try_move(State& state, const OccupantPtr& occupant, Slot to) const;
  bool reserve(State& state, const Counts& counts) const;

  const Capacity capacity_;
  Guarded<State> state_;
};

}  // namespace drumlin::http
