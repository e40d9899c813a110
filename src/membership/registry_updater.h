// RegistryUpdater: changes the registry in shard 0, and keeps the copies of all nodes up to date.
//
// A change names the version that it has read, and shard 0 refuses it if another came first. The
// node that made it sends the result to all others. Those that miss it get it from any peer.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "membership/local_node.h"
#include "membership/local_registry.h"
#include "membership/peer_disks.h"
#include "membership/survey.h"
#include "replica/replica_set.h"

namespace drumlin::router {
class ShardClient;
}

namespace drumlin::membership {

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

// All calls yield, unless they are const.
class RegistryUpdater {
 public:
  struct Parts : LocalNode {
    LocalRegistry& copy;
    router::ShardClient& shards;
    const replica::ReplicaSet& replicas;
    const PeerDisks& peer_disks;
    bool durable;  // the kv is not in memory
  };
  explicit RegistryUpdater(const Parts& parts);

  // As LocalRegistry's.
  const placement::Registry& get() const { return parts_.copy.get(); }
  const Enrollment& enrollment() const { return parts_.copy.enrollment(); }
  const placement::ShardTable& table() const { return parts_.copy.table(); }

  // Changes the original, and spreads the result. `edit` may be called several times, and must not
  // yield, nor change the version or the number of shards; its refusal changes nothing. Below the
  // feature level of name_disks(), the first change of a cluster creates the registry.
  // kUnavailable: it may or may not be done.
  using Edit = std::function<Status(placement::Registry&)>;
  Status change(const Edit& edit, Instant deadline);

  // Adopts the original. Returns its version, which is below that of the copy after a salvage or a
  // new cluster.
  Result<uint64_t> refresh(Instant deadline);

  // Whether all nodes are connected, and serve the feature level for the next call.
  bool may_name_disks() const;
  // The step of first_disks.h, which also creates the registry if there is none. kAborted,
  // kUnavailable and others: try again later.
  Status name_disks(const Survey& survey, Instant deadline);

  // For a shard 0 that is lost: changes this node's copy, gives it a version above any that the
  // lost nodes can have had, and spreads it. The restarted shard 0 stores it later.
  Status impose(const Edit& edit);

  // Whether all nodes serve that feature level; else kFailedPrecondition, or kUnavailable.
  Status check_upgraded(uint32_t needed) const;
  // The same for a registry that names hosts.
  Status check_hosts() const;

  // Afterwards both nodes have the newer copy. kUnsupported: the peer has an older release.
  Status exchange(NodeId peer);

  // Exchanges copies, and keeps this node's record up to date, until `stop`. In a fiber of its own.
  void run(Cancellation& stop);

 private:
  Status try_change(const Edit& edit, Instant deadline);
  Status write(uint64_t expected, placement::Registry next, Instant deadline);
  void spread(placement::Registry next);
  void draw_cluster_id(placement::Registry& first);
  void enroll_if_needed();
  Result<uint64_t> call(NodeId peer, std::string registry);
  Result<ExchangeRegistry> answer(const ExchangeRegistry& request);
  void correct_own_record(placement::Registry& registry) const;

  const Parts parts_;
  Mutex changing_;
  Rng delays_;
  std::map<NodeId, uint64_t> versions_;  // of the peers' copies, at the last exchange
};

}  // namespace drumlin::membership
