// Creates a new cluster from one surviving disk, after the disks of a majority are lost for good.
// Unlike node/recovery/replacement.h it asks no other node. Offline: the node must be stopped.
//
// The surviving disk becomes the authority: writes that it lacks are lost, even if the others had
// acknowledged them. The configuration describes the new cluster: this node alone, or with others
// that start with empty data directories and are filled. The other disks of the old cluster are
// refused. The survivor of a cluster that has grown or shrunk starts alone.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/config/config.h"
#include "observe/observer.h"
#include "runtime/runtime.h"

namespace drumlin::node {

// The state of a surviving disk.
struct Survivor {
  NodeId node;
  size_t shards = 0;
  std::vector<uint32_t> damaged;  // shards in which this disk itself has lost data
  // Shards that this disk has not completely restored since it replaced a lost one.
  std::vector<uint32_t> unfilled;
  bool has_used_coding = false;   // one node cannot restore coded bodies
  bool has_used_packing = false;  // so small bodies may be coded too
  // What its key-value store has, without the entries that are only in the log.
  std::map<std::string, uint64_t> objects;  // by bucket
  uint64_t unreadable_bodies = 0;           // coded ones with too few fragments on this node
  uint64_t lacking_bodies = 0;              // other large ones, of which it has no copy
  std::vector<std::string> missing_drives;  // which may have these copies
  // The log may have lost its end: storage.sync was not "always", and the node did not shut down
  // cleanly.
  bool end_may_be_lost = false;
  bool rebuilding = false;     // it has quarantined a store, and is not known to be complete
  std::vector<NodeId> others;  // other nodes of the old cluster that this one has met
};

// Changes nothing. Yields. kNotFound: the data directory has no node. kFailedPrecondition, with the
// reason: this disk cannot become the cluster that `config` describes.
Result<Survivor> examine_survivor(Runtime& runtime, const Config& config);

// Creates the new cluster with one durable write. Yields. Errors as examine_survivor().
Status found_new_cluster(Runtime& runtime, observe::Observer observer, const Config& config);

}  // namespace drumlin::node
