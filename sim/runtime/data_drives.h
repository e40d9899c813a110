// DataDrives: the data drives of a machine. Each bay is a mount point, and shows one device.
// A device is a SimDisk of its own, and keeps its content while it is in no bay.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "sim/runtime/disk.h"

namespace drumlin::sim {

struct Device {
  Device(const DiskModel& model, Rng rng, FaultCounters& counters, uint64_t file_system)
      : disk(model, rng, counters), number(file_system) {}

  SimDisk disk;
  const uint64_t number;
  bool is_mount_point = false;  // the empty directory that an unmounted drive leaves
  bool broken = false;          // all calls fail
  bool destroyed = false;       // it is broken or gone, and no repair brings its content back
  uint64_t removals = 0;        // whatever was opened before the last one fails
  Instant stalled_until{};      // no job ends before
  // If not 0, the device is slow and cold: each job takes so long, and no page of it is cached.
  Duration job_time{};
  // The device is locked while this exists, and the process of that boot runs.
  std::weak_ptr<const void> lock;
  uint64_t locked_in_boot = 0;
};
using DevicePtr = std::shared_ptr<Device>;

class DataDrives {
 public:
  static constexpr uint32_t kBays = 12;  // numbered from 1; those after 4 are for adopted drives
  static std::string path_of(uint32_t bay);

  // `counters` must outlive it.
  DataDrives(const DiskModel& model, Rng rng, FaultCounters& counters)
      : model_(model), rng_(rng), counters_(counters) {}

  // Null: the directory does not exist.
  DevicePtr in(uint32_t bay) const { return bays_.at(bay - 1); }
  DevicePtr at(std::string_view path) const;
  // The drives that are mounted and not broken.
  std::vector<DevicePtr> working() const;

  // An empty device that is in no bay yet.
  DevicePtr make();
  // Returns the former device, which loses unsynced writes as in a power cut. Both may be null.
  DevicePtr exchange(uint32_t bay, DevicePtr next);
  // The first `count` bays get empty devices, and the others none.
  void renew(uint32_t count);
  void power_cut();

  // `observer` sees each call to a device before its effect.
  using Observer = std::function<void(const Device&, const IoCall&)>;
  void set_observer(Observer observer) { observer_ = std::move(observer); }

  // Records that a fault may delay the node's work with body files until then.
  void trouble_until(Instant until) { troubled_until_ = std::max(troubled_until_, until); }
  bool troubled(Instant now) const { return now < troubled_until_; }
  bool ever_troubled() const { return troubled_until_ != Instant(); }

 private:
  const DiskModel model_;
  const Rng rng_;
  FaultCounters& counters_;
  std::array<DevicePtr, kBays> bays_;
  Observer observer_;
  uint64_t made_ = 0;
  Instant troubled_until_{};
};

}  // namespace drumlin::sim
