// Decides from what is on its drives whether a server may start, and whether it is new. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/config_file.h"
#include "server/launcher/drive_probe.h"

namespace drumlin::server {

struct StartPlan {
  MachineRecord record;
  // Only while no drive has data: the node of each directory. All must have their label before any
  // node starts, so that an interrupted first start can be told from a lost drive.
  std::vector<NodeId> first_nodes = {};
};

// `probes`: one for each of `given.directories`; nothing while a drive has not answered. Returns
// nothing if it must wait for more answers. While `is_patient`, it waits for all.
Result<std::optional<StartPlan>> plan_start(const Settings& given,
                                            const std::vector<std::optional<DriveProbe>>& probes,
                                            bool is_patient);

}  // namespace drumlin::server
