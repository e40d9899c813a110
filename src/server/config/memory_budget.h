// Fits the settings of a node into the memory that its container allows.
#pragma once

#include <cstdint>
#include <string>

#include "node/config/config.h"

namespace drumlin::server {

// The memory that the node can use when its buffers, queues and caches are full. An estimate,
// without the memory of connections. REQUIRES: `config` is validated.
uint64_t memory_allowed_by(const node::Config& config);

// If the estimate exceeds `limit`, lowers limits.body_bytes_in_flight and limits.log_cache_bytes in
// proportion, unless they differ from their defaults. Returns a line for the operator, which is a
// warning if it does not suffice; empty if nothing had to change.
std::string fit_into_memory(uint64_t limit, node::Config& config);

// Raises storage.kv_cache_bytes to a sixteenth of `memory`, as far as the estimate leaves room.
void grow_kv_cache(uint64_t memory, node::Config& config);

}  // namespace drumlin::server
