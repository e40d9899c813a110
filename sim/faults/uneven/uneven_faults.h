// UnevenFaults: passes the faults of this folder to the classes that inject them.
#pragma once

#include <functional>
#include <map>

#include "sim/faults/uneven/addresses.h"
#include "sim/faults/uneven/recreation.h"
#include "sim/faults/uneven/stores.h"

namespace drumlin::sim {

class UnevenFaults {
 public:
  // `strike` injects the faults that these ones include.
  UnevenFaults(World& world, const Plan& plan, Cluster& cluster,
               const std::function<void(const Fault&)>& strike);

  // False if the fault is of another kind.
  bool strike(const Fault& fault);
  void end();
  // Whether no request is in progress.
  bool done() const { return recreation_.done(); }

 private:
  void fill(const Fault& fault);
  void make_room();

  World& world_;
  Cluster& cluster_;
  AddressFaults addresses_;
  StoreFaults stores_;
  Recreation recreation_;
  uint32_t full_ = 0;  // the node whose drives are full; 0: none
  std::vector<DevicePtr> full_drives_;
};

}  // namespace drumlin::sim
