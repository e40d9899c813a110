#include "sim/faults/uneven/uneven_faults.h"

#include <utility>

#include "sim/faults/uneven/full_drives.h"

namespace drumlin::sim {

UnevenFaults::UnevenFaults(World& world, const Plan& plan, Cluster& cluster,
                           const std::function<void(const Fault&)>& strike)
    : world_(world),
      cluster_(cluster),
      addresses_(world, plan, cluster,
                 [strike](uint32_t node) {
                   strike({0, FaultKind::kJoin, node});
                 }),
      stores_(world, plan, cluster),
      recreation_(world, cluster, strike) {}

bool UnevenFaults::strike(const Fault& fault) {
  switch (fault.kind) {
    case FaultKind::kReaddress:
      addresses_.readdress(fault);
      return true;
    case FaultKind::kDisplace:
      addresses_.displace(fault);
      return true;
    case FaultKind::kStoreStall:
      stores_.stall(fault);
      return true;
    case FaultKind::kStoreError:
      stores_.arm_error(fault);
      return true;
    case FaultKind::kDrivesFull:
      fill(fault);
      return true;
    case FaultKind::kRecreate:
      recreation_.begin(fault);
      return true;
    default:
      return false;
  }
}

void UnevenFaults::end() {
  addresses_.end();
  stores_.end();
  recreation_.end();
  make_room();
}

void UnevenFaults::fill(const Fault& fault) {
  world_.counters().injected("drives_full");
  Machine& machine = cluster_.machine(fault.a);
  if (full_ != 0 || machine.drives().working().empty()) return;
  world_.counters().effective("drives_full");
  full_ = fault.a;
  const uint64_t left = world_.stream("drives full").log_uniform(1, 64 << 10);
  full_drives_ = machine.drives().working();
  fill_drives(machine, cluster_.config(full_).reserve_bytes + left);
  const Instant until = world_.now() + std::chrono::milliseconds(fault.b);
  // A node believes for three seconds that a body which did not fit still would not.
  machine.drives().trouble_until(until + 4s);
  world_.at(until, [this] { make_room(); });
}

void UnevenFaults::make_room() {
  if (full_ != 0) free_drives(cluster_.machine(std::exchange(full_, 0)));
  // Another fault may have taken some out of their bays meanwhile.
  for (const DevicePtr& device : std::exchange(full_drives_, {}))
    device->disk.limit_free(SimDisk::kNoLimit);
}

}  // namespace drumlin::sim
