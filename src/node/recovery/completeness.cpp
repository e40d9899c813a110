#include "node/recovery/completeness.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin::node {
namespace {

constexpr Duration kCompletenessPollInterval = 200ms;
constexpr Duration kAskInterval = 2s;
constexpr Duration kMaxReleaseWait = 5s;

constexpr const char* kSalvageRemedy = "stop all nodes and run `drumlin admin salvage`";

}  // namespace

Completeness::Completeness(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<GetShardsWithoutState>(
      [this](const GetShardsWithoutState&) { return shards_without_state(); });
}

void Completeness::run(Cancellation& stop) {
  Runtime& runtime = parts_.runtime;
  Instant ask = runtime.clock().now();
  while (parts_.storage.kv->durable()) {
    if (!runtime.sleep_for(kCompletenessPollInterval, &stop).ok()) return;
    why_protected_ = why_incomplete();
    if (why_protected_.empty()) break;
    if (runtime.clock().now() < ask) continue;
    ask_other_nodes();
    ask = after(runtime.clock(), kAskInterval);
  }
  unsound_shards_ = 0;
  release();
}

void Completeness::await_release(Cancellation& stop) const {
  const Instant limit = after(parts_.runtime.clock(), kMaxReleaseWait);
  while (!why_protected_.empty() && parts_.runtime.clock().now() < limit) {
    if (!parts_.runtime.sleep_for(kCompletenessPollInterval, &stop).ok()) return;
  }
}

std::string Completeness::why_incomplete() {
  replica::ReplicaSet& replicas = parts_.replicas;
  size_t lost = 0;
  size_t behind = 0;
  for (const replica::ShardStatus& shard : replicas.status()) {
    if (!shard.sound) {
      ++lost;
      continue;
    }
    const LogIndex end = log_ends_.try_emplace(shard.shard, shard.last).first->second;
    if (shard.applied < std::min(end, shard.last)) ++behind;
  }
  if (lost > 0) return fmt::format("{} shards lack their state or entries here", lost);
  if (const size_t bodies = replicas.missing_bodies().lost) {
    return fmt::format(
        "no node has all chunks of {} large bodies: {}, or delete the objects that "
        "`drumlin admin verify` names",
        bodies, kSalvageRemedy);
  }
  const bool suspect = parts_.storage.quarantine->stores() != nullptr;
  if (!suspect && replicas.space().short_for_bodies()) return {};
  if (behind > 0) return fmt::format("{} shards have not applied their logs yet", behind);
  if (!replicas.missing_bodies().settled()) {
    return "bodies are being checked and fetched";
  }
  // After a salvage with losses the files stay in any case, and release() says so.
  if (suspect && parts_.storage.quarantine->losses_file().empty() &&
      replicas.repair().may_have_absent()) {
    return "small bodies are being checked and fetched; if that lasts, `drumlin admin verify` "
           "names the objects to upload again or delete";
  }
  return {};
}

void Completeness::release() {
  if (parts_.storage.quarantine != nullptr && !parts_.storage.quarantine->losses_file().empty()) {
    why_protected_ = fmt::format(
        "salvage could not restore what {} lists; to give that up, stop the node and run `drumlin "
        "admin salvage --discard`",
        parts_.storage.quarantine->losses_file());
    return;
  }
  if (parts_.storage.quarantine != nullptr && parts_.storage.quarantine->stores() != nullptr) {
    why_protected_ = "the damaged store is being deleted";
    parts_.services.former_body = nullptr;
    Status done;
    parts_.runtime.offload([&] {
      done =
          parts_.storage.kv->flush();  // the data that replaces the damaged store must be durable
      if (done.ok()) done = parts_.storage.quarantine->discard();
    });
    if (!done.ok()) replica::kv_is_broken(parts_.services, done);
    parts_.runtime.probe("node.quarantine_discarded");
    parts_.observer.log.info("node",
                             "this node is complete again, and has deleted its damaged store");
  }
  why_protected_.clear();
  parts_.services.protects_files = false;
  if (parts_.storage.values != nullptr) parts_.storage.values->protect_old_files(false);
}

ShardNumbers Completeness::shards_without_state() const {
  ShardNumbers out;
  for (const replica::ShardStatus& shard : parts_.replicas.status()) {
    if (parts_.replicas.group(shard.shard)->core().state_lost()) out.shards.push_back(shard.shard);
  }
  return out;
}

// A node that does not answer may have a state. Only voters count, since no other replica can lead.
void Completeness::ask_other_nodes() {
  std::map<uint32_t, size_t> without;  // of each shard, the number of voters without a state
  const auto count = [&](NodeId node, const ShardNumbers& answer) {
    const auto& voters = parts_.registry.table().replicas;
    for (const uint32_t shard : answer.shards) {
      if (shard < voters.size())
        without[shard] += std::ranges::contains(voters[shard], node) ? 1U : 0U;
    }
  };
  count(parts_.config.id, shards_without_state());
  for (const NodeId peer : parts_.nodes.peers()) {
    if (without.empty() || parts_.failed.cancelled()) break;
    const auto answer =
        parts_.nodes.call(peer, GetShardsWithoutState{}, after(parts_.runtime.clock(), 1s));
    if (answer.ok()) count(peer, *answer);
  }
  const auto unsound = static_cast<size_t>(std::ranges::count_if(without, [&](const auto& each) {
    const auto& [shard, replicas] = each;
    return parts_.replicas.holds(shard) &&
           replicas == parts_.registry.table().replicas[shard].size();
  }));
  if (std::exchange(unsound_shards_, unsound) == unsound || unsound == 0) return;
  parts_.runtime.probe("node.no_sound_state");
  parts_.observer.log.error("node", without_sound_state());
}

std::string Completeness::without_sound_state() const {
  if (unsound_shards_ == 0) return {};
  return fmt::format("no node has a sound state of {} of {} shards. Nothing was deleted: {}",
                     unsound_shards_, parts_.config.shards, kSalvageRemedy);
}

}  // namespace drumlin::node
