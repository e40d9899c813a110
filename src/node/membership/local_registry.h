// LocalRegistry: this node's copy of the registry (placement/registry.h), and its way to change the
// original in shard 0.
//
// The copy is durable before any part of the node acts on it, so a start needs no shard 0. The node
// that changes the registry sends it to all others. Those that miss it get it from any peer.
#pragma once

#include <functional>
#include <map>
#include <string>
#include "node/membership/enrollment.h"
#include "node/node.h"
#include "rpc/kind.h"
#include "runtime/sync.h"
#include "shard/registry/types.h"

namespace drumlin::node {

// Request and answer have the sender's version, and that registry if the other side may lack it.
struct ExchangeRegistry {
  static constexpr rpc::Kind kKind{
      .number = 21, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = ExchangeRegistry;
  uint64_t version = 0;
  std::string registry = {};
  void fields(auto& a) {
    a(version);
    a.rest(registry);
  }
};

class LocalRegistry {
 public:
  // `parts` must outlive it. Only their configuration is used until apply().
  explicit LocalRegistry(Node::Parts& parts);

  // The content changes at any wait.
  const placement::Registry& get() const { return enrollment_.registry; }
  const Enrollment& enrollment() const { return enrollment_; }
  // The voters of each shard. The reference stays valid.
  const placement::ShardTable& table() const { return table_; }
  // Whether this node is the only voter of any shard.
  bool has_sole_copies() const;

  // Passes nodes and placements to the other parts. Does not yield.
  void apply();
  // Does the same after the address book has changed.
  void update_members();
  // Records that the members were reset after `force-new-cluster`. Yields.
  void members_were_reset();
  // Whether the enrollment has a secret or key that the configuration overrides.
  bool has_former_secrets() const;
  // Replaces those. Yields.
  void store_secrets();

  // Changes the original, and spreads the result. `edit` may be called several times, and must not
  // yield; its refusal changes nothing. The first change of a cluster creates the registry. Yields.
  // kUnavailable: it may or may not be done.
  using Edit = std::function<Status(placement::Registry&)>;
  Status change(const Edit& edit, Instant deadline);

  // For a shard 0 that is lost: changes this node's copy, gives it a version above any that the
  // lost nodes can have had, and spreads it. The restarted shard 0 stores it later. Yields.
  Status impose(const Edit& edit);

  // Whether all nodes serve that feature level; else kFailedPrecondition, or kUnavailable.
  Status check_upgraded(uint32_t needed) const;

  // Afterwards both nodes have the newer copy. Yields. kUnsupported: the peer has an older release.
  Status exchange(NodeId peer);

  // Exchanges copies, and keeps this node's address and zone up to date, until `stop`. Creates the
  // registry of five or more founders. In a fiber of its own.
  void run(Cancellation& stop);

 private:
  Status adopt(std::string_view bytes);
  void adopt(placement::Registry next);
  void store(const Enrollment& next);
  void apply_placements();
  Result<uint64_t> refresh(Instant deadline);
  Status try_change(const Edit& edit, Instant deadline);
  Status write(uint64_t expected, placement::Registry next, Instant deadline);
  void spread(placement::Registry next);
  void enroll_if_large();
  Result<uint64_t> call(NodeId peer, std::string registry);
  Result<ExchangeRegistry> answer(const ExchangeRegistry& request);
  void correct_own_record(placement::Registry& registry) const;

  Node::Parts& parts_;
  Enrollment enrollment_;
  placement::ShardTable table_;
  Mutex storing_;
  Mutex changing_;
  Rng delays_;
  std::map<NodeId, uint64_t> versions_;  // of the peers' copies, at the last exchange
};

}  // namespace drumlin::node
