#include "membership/older_levels/disk_exchange.h"

namespace drumlin::membership {
namespace {

constexpr Duration kDiskExchangeInterval = 200ms;
constexpr Duration kDiskExchangeTimeout = 5s;

// Changes with the disks, but not with their boots and positions.
std::vector<uint64_t> incarnations_in(const KnownDisks& known) {
  std::vector<uint64_t> out{known.present.size()};
  for (const auto& [node, seen] : known.present)
    out.push_back(seen.incarnation);
  for (const auto& [node, disks] : known.retired)
    out.push_back(disks.size());
  return out;
}

}  // namespace

KnownDisks disks_to_pass_on(const LocalNode& self, const PeerDisks& peer_disks) {
  if (!peer_disks.admitted()) return {};
  KnownDisks out = peer_disks.known();
  out.present[self.config.id] = {self.identity.incarnation, self.identity.boot, self.identity.run};
  return out;
}

DiskExchange::DiskExchange(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<ExchangeDisks>([this](const ExchangeDisks& request) -> Result<KnownDisks> {
    DRUMLIN_TRY(parts_.peer_disks.learn(request.disks));
    return disks_to_pass_on(parts_, parts_.peer_disks);
  });
}

Result<KnownDisks> DiskExchange::exchange(NodeId peer) {
  auto theirs = parts_.nodes.call(peer, ExchangeDisks{disks_to_pass_on(parts_, parts_.peer_disks)},
                                  after(parts_.runtime.clock(), kDiskExchangeTimeout));
  if (theirs.is(Code::kUnsupported)) return KnownDisks();
  if (theirs.ok()) DRUMLIN_TRY(parts_.peer_disks.learn(*theirs));
  return theirs;
}

void DiskExchange::run(Cancellation& stop) {
  std::vector<uint64_t> disks;
  std::map<NodeId, uint64_t> told;  // the run of each peer that has these disks
  while (parts_.runtime.sleep_for(kDiskExchangeInterval, &stop).ok()) {
    // Afterwards only the disks that were retired before are worth passing on.
    if (parts_.peer_disks.follows_registry() && parts_.peer_disks.known().retired.empty()) continue;
    const std::vector<uint64_t> now = incarnations_in(disks_to_pass_on(parts_, parts_.peer_disks));
    if (std::exchange(disks, now) != now) told.clear();
    for (const auto& [peer, seen] : std::map(parts_.peer_disks.seen())) {
      if (told[peer] == seen.run || !parts_.nodes.connected(peer, rpc::Lane::kBulk)) continue;
      if (!stop.cancelled() && exchange(peer).ok()) told[peer] = seen.run;
    }
  }
}

}  // namespace drumlin::membership
