// RestoreDrafts: pins the drafts of restores. Each step of a restore is a request of its own, so no
// request can hold the pin, and the restoring program may end without a word.
//
// A restore uses the drafts of all parts of an object at its end. So all drafts stay while requests
// for any of them come. None of the calls yields.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "router/objects/body_pins.h"

namespace drumlin::router {

class RestoreDrafts {
 public:
  // The references must outlive it. `patience`: how long a silent restore is waited for.
  RestoreDrafts(const Clock& clock, BodyPins& pins, Duration patience)
      : clock_(clock), pins_(pins), patience_(patience) {}

  // A request begins or writes the draft.
  void keep(const BodyPins::Lookup& lookup, uint64_t number);
  void end(uint32_t shard, uint64_t number) { drafts_.erase({shard, number}); }
  void end_abandoned();

 private:
  struct Draft {
    store::Pin pin;
    Instant written{};
  };
  const Clock& clock_;
  BodyPins& pins_;
  const Duration patience_;
  std::map<std::pair<uint32_t, uint64_t>, Draft> drafts_;
  Instant last_request_{};
};

}  // namespace drumlin::router
