// Publishes to a topic of Kafka, with acks=all. A message's key chooses the partition.
#pragma once

#include "notify/broker.h"

namespace drumlin::notify::kafka {

// As make_broker_client().
std::unique_ptr<Publisher> make_producer(Runtime& runtime, const shard::Remote& remote,
                                         const DialSettings& dial);

}  // namespace drumlin::notify::kafka
