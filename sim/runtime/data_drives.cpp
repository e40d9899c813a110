#include "sim/runtime/data_drives.h"

#include <utility>

namespace drumlin::sim {

std::string DataDrives::path_of(uint32_t bay) {
  return "/mnt/drive" + std::to_string(bay);
}

DevicePtr DataDrives::at(std::string_view path) const {
  for (uint32_t bay = 1; bay <= kBays; ++bay) {
    if (path == path_of(bay)) return in(bay);
  }
  return nullptr;
}

std::vector<DevicePtr> DataDrives::working() const {
  std::vector<DevicePtr> out;
  for (const DevicePtr& device : bays_) {
    if (device != nullptr && !device->is_mount_point && !device->broken) out.push_back(device);
  }
  return out;
}

DevicePtr DataDrives::make() {
  ++made_;
  // Unique among all machines, because an operator may move a device to another one.
  const uint64_t file_system = (rng_.stream("file systems").next() << 32) + made_;
  return std::make_shared<Device>(model_, rng_.stream(std::to_string(made_)), counters_,
                                  file_system);
}

DevicePtr DataDrives::exchange(uint32_t bay, DevicePtr next) {
  // The device may come from another machine.
  if (next != nullptr) {
    next->disk.add_call_observer([this, device = next.get()](const IoCall& call) {
      if (observer_) observer_(*device, call);
    });
  }
  DevicePtr former = std::exchange(bays_.at(bay - 1), std::move(next));
  if (former == nullptr) return nullptr;
  ++former->removals;
  former->lock.reset();
  former->disk.power_cut();
  return former;
}

void DataDrives::renew(uint32_t count) {
  for (uint32_t bay = 1; bay <= kBays; ++bay)
    exchange(bay, bay <= count ? make() : nullptr);
}

void DataDrives::power_cut() {
  for (const DevicePtr& device : bays_) {
    if (device != nullptr) device->disk.power_cut();
  }
}

}  // namespace drumlin::sim
