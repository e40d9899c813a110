// Identity of this node, from its configuration and its disk. A start checks that the two agree
// before it reads anything else, and records itself on the disk.
#pragma once

#include <memory>
#include <string>

#include "membership/enrollment.h"
#include "node/config/config.h"
#include "observe/observer.h"
#include "runtime/runtime.h"
#include "wal/superblock.h"

namespace drumlin::node {

// State of the disk before this start.
struct InitialDisk {
  bool fresh = false;     // never formatted
  wal::Superblock block;  // from earlier starts, or the content for the first one
};

// membership::enrolled_config() from the disk; `given` itself if that has no enrollment. Then applies keep_owner_key().
// Yields. Errors also as wal::SuperblockStore::read().
Result<Config> config_from_disk(Runtime& runtime, const Config& given);

// The ids that a founder with an empty disk, or at another step of a change of the secret, may
// derive for this cluster. `given`: the configuration without what the disk adds.
std::vector<rpc::ClusterId> other_cluster_ids(const Config& given, const Config& config);

// Reads the superblock, if there is one, and compares it with the configuration. Yields.
// kFailedPrecondition, with a message for the operator: the directory belongs to another cluster or
// node; cluster.shards, the set of nodes or the engine has changed; or a peer has found the disk
// outdated. kCorrupt: the superblock cannot be read.
Result<InitialDisk> inspect_disk(Runtime& runtime, const Config& config);

// While a cluster has only its founders, their settings must still describe it. `config`: `given`
// with what the disk adds. Yields. kFailedPrecondition, as above.
Status check_founders_settings(Runtime& runtime, const Config& given, const Config& config,
                               const wal::Superblock& block);

// Records this start: formats a fresh disk, raises the boot counter, stores the run. `store`: null
// if the disk is fresh. Call it after the log has been read: until then the superblock says during
// which boot of the machine the log was written. Yields.
Status enter_disk(Runtime& runtime, observe::Observer observer, const Config& config,
                  const InitialDisk& found, std::unique_ptr<wal::SuperblockStore>& store);

}  // namespace drumlin::node
