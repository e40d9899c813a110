// LocalRegistry: this node's copy of the registry (placement/registry.h). registry_updater.h
// changes the original in shard 0, and exchanges copies.
//
// Invariants:
//   - The copy is durable before any part of the node acts on it, so a start needs no shard 0.
//   - Its version only grows, and its number of shards never changes.
#pragma once

#include <functional>
#include <string_view>

#include "membership/enrollment.h"
#include "runtime/runtime.h"
#include "runtime/sync.h"

namespace drumlin::membership {

class LocalRegistry {
 public:
  struct Events {
    std::function<void(const Enrollment&)> store;  // durable on return; yields
    // get() has a newer registry, which may lack this node. May yield; no other is adopted
    // meanwhile, so it must not call adopt() or store_secrets().
    std::function<void()> adopted;
  };
  // `config` must outlive it.
  LocalRegistry(Runtime& runtime, const Config& config, Events events);

  // The content changes at any wait.
  const placement::Registry& get() const { return enrollment_.registry; }
  const Enrollment& enrollment() const { return enrollment_; }
  // The voters of each shard. The reference stays valid. It stops following get() once this node
  // is removed.
  const placement::ShardTable& table() const { return table_; }
  // The record of this node, if it names this disk; else null.
  const placement::NodeRecord* record_of_disk(uint64_t incarnation) const;
  // Whether this node is the only voter of any shard.
  bool has_sole_copies() const;
  // Whether the enrollment has a secret or key that the configuration overrides.
  bool has_former_secrets() const;

  // The others yield.

  // Does nothing unless it is newer than the copy.
  void adopt(placement::Registry next);
  // The same for the bytes from a peer or shard 0, which may be empty. kCorrupt, kUnsupported,
  // kRefused.
  Status adopt(std::string_view bytes);
  // Records that the members were reset after `force-new-cluster`.
  // REQUIRES: the node has not started, so nothing else stores.
  void members_were_reset();
  // Brings Enrollment::settings_id up to date. REQUIRES: the same.
  void store_settings_id();
  // Replaces the former secrets.
  void store_secrets();

 private:
  void store(const Enrollment& next);

  Runtime& runtime_;
  const Config& config_;
  const Events events_;
  Enrollment enrollment_;
  placement::ShardTable table_;
  Mutex storing_;
};

}  // namespace drumlin::membership
