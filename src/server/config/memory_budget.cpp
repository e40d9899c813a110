#include "server/config/memory_budget.h"

#include <fmt/format.h>

#include <algorithm>

namespace drumlin::server {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr uint64_t kProgramBytes = 96 * kMiB;  // code, stacks, indexes, and free buffers
constexpr uint64_t kWriteBuffers = 4;          // of RocksDB
constexpr uint64_t kMinBodyBytes = 16 * kMiB;
constexpr uint64_t kMinLogCacheBytes = 16 << 10;

// Scales both settings by share/1024, if they have their defaults.
node::Limits scaled(node::Limits limits, uint64_t share) {
  const node::Limits usual;
  if (limits.body_bytes_in_flight == usual.body_bytes_in_flight) {
    limits.body_bytes_in_flight = std::max<uint64_t>(
        {usual.body_bytes_in_flight * share / 1024, kMinBodyBytes, limits.body_bytes_per_user});
  }
  if (limits.log_cache_bytes == usual.log_cache_bytes)
    limits.log_cache_bytes = std::max(usual.log_cache_bytes * share / 1024, kMinLogCacheBytes);
  return limits;
}

}  // namespace

uint64_t memory_allowed_by(const node::Config& config) {
  const node::Limits& limits = config.limits;
  // A buffer can be a quarter larger than its body.
  const uint64_t alone = kProgramBytes + config.kv_cache_bytes + config.kv_row_cache_bytes +
                         kWriteBuffers * config.kv_write_buffer_bytes +
                         limits.body_bytes_in_flight / 4 * 5 + limits.wal_queue_bytes;
  const uint64_t nodes = config.joins ? 3 : config.members.size();
  if (nodes <= 1) return alone;
  const uint64_t shards = config.shards * std::min<uint64_t>(nodes, 3) / nodes;
  // Entries of other leaders have a queue of their own. One peer may be slow.
  return alone + shards * limits.log_cache_bytes + limits.wal_queue_bytes + limits.peer_queue_bytes;
}

std::string fit_into_memory(uint64_t limit, node::Config& config) {
  const uint64_t wanted = memory_allowed_by(config);
  if (wanted <= limit) return {};
  const node::Limits given = config.limits;
  for (uint64_t share = 1024; share > 0 && memory_allowed_by(config) > limit;)
    config.limits = scaled(given, --share);
  const std::string now = fmt::format(
      "limits.body_bytes_in_flight = {}{}", config.limits.body_bytes_in_flight,
      config.joins || config.members.size() > 1
          ? fmt::format(" and limits.log_cache_bytes = {}", config.limits.log_cache_bytes)
          : "");
  const uint64_t needed = memory_allowed_by(config);
  if (needed <= limit) {
    return fmt::format(
        "this process may use {} MiB of memory (its cgroup), and the defaults need {} MiB: it runs "
        "with {}",
        limit / kMiB, wanted / kMiB, now);
  }
  return fmt::format(
      "warning: this process may use {} MiB of memory (its cgroup), but can need {} MiB with {}, "
      "and may be killed under load: give it more, or lower these and limits.wal_queue_bytes, "
      "limits.peer_queue_bytes, storage.kv_cache_bytes and storage.kv_write_buffer_bytes",
      limit / kMiB, needed / kMiB, now);
}

// Most of the memory is left to the page cache, which has the bodies.
void grow_kv_cache(uint64_t memory, node::Config& config) {
  constexpr uint64_t kPartOfMemory = 16;
  const uint64_t room = memory - std::min(memory, memory_allowed_by(config));
  config.kv_cache_bytes =
      std::clamp(memory / kPartOfMemory, config.kv_cache_bytes, config.kv_cache_bytes + room);
}

}  // namespace drumlin::server
