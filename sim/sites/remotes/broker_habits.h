// BrokerHabits: how the simulated Kafka and NATS clusters of one run differ from those of another.
// Each cluster has two servers, and the remotes list only the first.
#pragma once

#include <cstdint>

#include "base/rng.h"

namespace drumlin::sim {

struct BrokerHabits {
  Rng rng;
  // As old brokers and Azure Event Hubs, Kafka may serve only older versions than the client has.
  uint16_t newest_produce = static_cast<uint16_t>(rng.between(3, 12));
  uint16_t newest_metadata = static_cast<uint16_t>(rng.between(4, 12));
  bool has_quota = rng.chance(1, 3);
  bool has_lame_ducks = rng.chance(1, 3);
  // The first servers die for good, at a fault after both clusters have taken a message.
  bool loses_listed = rng.chance(1, 3);
  bool has_lost_listed = false;
};

}  // namespace drumlin::sim
