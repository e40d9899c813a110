// RotationRecord: what a data directory must remember of a change of secrets, in its file
// `rotation`. Most directories have none. It holds no secret key.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"
#include "node/config/config.h"
#include "runtime/runtime.h"

namespace drumlin::node {

struct RotationRecord {
  // The cluster's id under cluster.new_secret. It tells a start with that secret from a mistake.
  rpc::ClusterId next_cluster_id{};
  // Keeps root's owner ID if the setting is dropped together with the old key.
  std::string first_access_key;
  // Those that this directory had before a change. Other disks of the cluster may still have them.
  std::vector<rpc::ClusterId> former_cluster_ids;
};

// Empty if there is no file. Yields.
Result<RotationRecord> read_rotation_record(Runtime& runtime);
// The ids that disks of this cluster may have from before or after a change of the secret. Yields.
Result<std::vector<rpc::ClusterId>> cluster_ids_of_disks(Runtime& runtime, const Config& config);
// For a data directory that was used before: takes auth.first_access_key from the record if it is
// not set. kFailedPrecondition: a change of root's key would change its owner ID. Yields.
Status keep_owner_key(Runtime& runtime, Config& config);
// Durable on return. Does nothing if the configuration has nothing to record. Yields.
Status record_rotation(Runtime& runtime, const Config& config);

}  // namespace drumlin::node
