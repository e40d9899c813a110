// BodyPins: the large bodies that the requests of this node read or write. The leaders of their
// shards keep them for that long (replica/pins/messages.h).
//
//   const BodyPins::Lookup lookup = pins.begin_lookup(shard);
//   ... the query or command that names the body ...
//   store::Pin pin = pins.pin(lookup, body);
//
// A pin is only in memory, so a read never writes. Any reactor may make, copy and drop it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/concurrency/guarded.h"
#include "replica/pins/messages.h"
#include "router/observer.h"
#include "runtime/runtime.h"
#include "store/objects.h"

namespace drumlin::router {

class BodyPins {
 public:
  // `runtime` and `watch` must outlive it. `watch` may be null.
  BodyPins(Runtime& runtime, NodeId self, RouterObserver* watch)
      : runtime_(runtime), self_(self), watch_(watch) {}

  // While it exists, answer() waits for the pin that it may lead to. It points to its shard.
  using Lookup = std::shared_ptr<const uint32_t>;
  // For the first reactor. Does not yield.
  Lookup begin_lookup(uint32_t shard);
  // These do not yield.
  [[nodiscard]] store::Pin pin(const Lookup& lookup, const shard::BodyId& body);
  [[nodiscard]] store::Pin pin_draft(const Lookup& lookup, uint64_t number);
  // For a query that also finds held bodies. The leader may have decided to release it already.
  [[nodiscard]] store::Pin try_to_pin(const Lookup& lookup, const shard::BodyId& body) {
    return add(lookup, body);
  }
  // A reader has found that this large body is gone.
  void note_gone(uint32_t shard, uint64_t body) const {
    if (watch_ != nullptr) watch_->read_too_late(self_, shard, body);
  }

  // For the first reactor. Yields.
  replica::NodePins answer(const replica::AskPins& request);

 private:
  struct Pinned {
    std::vector<std::weak_ptr<const replica::PinnedBody>> each;  // with some that have ended
    size_t prune_at = 0;
  };
  std::shared_ptr<const replica::PinnedBody> add(const Lookup& lookup, const shard::BodyId& body);

  Runtime& runtime_;
  const NodeId self_;
  RouterObserver* const watch_;
  // All lookups of a shard between two questions share one Lookup, so that a small GET allocates
  // nothing.
  std::map<uint32_t, Lookup> current_;
  std::vector<std::weak_ptr<const uint32_t>> earlier_;
  Guarded<Pinned> pinned_;
};

}  // namespace drumlin::router
