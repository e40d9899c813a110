// Publishes to a subject of NATS. A message counts once JetStream has acknowledged it, or with
// Remote::plain_nats once the server has read it.
#pragma once

#include "notify/broker.h"

namespace drumlin::notify::nats {

// As make_broker_client().
std::unique_ptr<Publisher> make_client(Runtime& runtime, const shard::Remote& remote,
                                       const DialSettings& dial);

}  // namespace drumlin::notify::nats
