// DiskExchange: passes this node's records of disks (known_disks.h) on to its peers.
//
// A new disk gets the records before it takes part: with its join, or from each peer. The exchange
// in the background is for nodes that joined under an earlier release, or during a replacement.
#pragma once

#include "membership/local_node.h"
#include "membership/peer_disks.h"

namespace drumlin::membership {

struct ExchangeDisks {
  static constexpr rpc::Kind kKind{
      .number = 95, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = KnownDisks;
  KnownDisks disks;
  void fields(auto& a) { a(disks); }
};

// What this node passes on: its records, and its own disk. Nothing until that is admitted, as it
// may have met the wrong disks.
KnownDisks disks_to_pass_on(const LocalNode& self, const PeerDisks& peer_disks);

// All calls yield.
class DiskExchange {
 public:
  struct Parts : LocalNode {
    PeerDisks& peer_disks;
  };
  explicit DiskExchange(const Parts& parts);

  // Afterwards each has the other's records durably. Returns the peer's; none if its release does
  // not pass them on.
  Result<KnownDisks> exchange(NodeId peer);
  // Exchanges with each peer after its start, and after a change of the disks, until `stop`.
  void run(Cancellation& stop);

 private:
  const Parts parts_;
};

}  // namespace drumlin::membership
