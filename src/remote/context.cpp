#include "remote/context.h"

#include <algorithm>

#include "router/site_gate.h"

namespace drumlin::remote {

store::Call Context::call(Duration wait) const {
  return {after(runtime.clock(), kLocalTime + wait), {auth::Principal::root(), "drumlin:Notify"}};
}

// Role and owner are of one record, so a fork cannot take writes before it has lost its remotes.
bool Context::may_send_to(const Entry& remote) const {
  const router::SiteGate& gate = router.site();
  const bool is_webhook = remote.version == 0;
  return gate.takes_writes() && !remote.record.paused &&
         (is_webhook || remote.record.owner == gate.known().record.owner);
}

// Work goes on after this node has handed its shard over, and may outlast the replica.
uint32_t Context::shard_level(uint32_t shard) const {
  if (local.leader(shard) == origin.node) return local.shard_level(shard);
  return local.level_of(origin.node).value_or(shard::kNewestLevel);
}

std::vector<uint32_t> Context::led_shards() const {
  std::vector<uint32_t> out;
  for (uint32_t shard = 0; shard < router.shards().shards(); ++shard) {
    if (local.leader(shard) == origin.node) out.push_back(shard);
  }
  return out;
}

void Context::count_sent(std::string_view remote, uint64_t items, uint64_t bytes) const {
  const observe::Labels labels{{"remote", std::string(remote)}};
  observer.metrics
      .counter("drumlin_remote_sent_total",
               "Messages, versions or bodies that a remote has accepted from this node", labels)
      .Increment(static_cast<double>(items));
  observer.metrics.counter("drumlin_remote_sent_bytes_total", "Bytes of those", labels)
      .Increment(static_cast<double>(bytes));
}

void Context::count_error(std::string_view remote) const {
  observer.metrics
      .counter("drumlin_remote_errors_total", "Failed attempts of this node to use a remote",
               {{"remote", std::string(remote)}})
      .Increment();
}

Result<shard::Reply> Context::write(uint32_t shard, shard::Payload command) const {
  shard::Command whole;
  whole.payload = std::move(command);
  return router.shards().write(shard, whole, deadline());
}

Status Context::pace(Entry& remote, size_t bytes) const {
  const uint64_t total = remote.record.bytes_per_s;
  if (total == 0) return {};
  const uint64_t share =
      total / router.shards().shards() * std::max<size_t>(led_shards().size(), 1);
  return remote.limiter.pass(runtime, bytes, std::max<uint64_t>(share, 1), &remote.replaced);
}

}  // namespace drumlin::remote
