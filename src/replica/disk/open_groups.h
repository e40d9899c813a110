// Opens the groups of a node at its start from the data on disk: term and vote from the hard-state
// file, entries from the WAL (recovery.h), and the applied state from the kv.
//
// These may contradict each other only if data was lost. Lost log entries are recorded in the
// superblock before the node sends any message, and restrict the replica's vote until it has the
// entries back (raft::Damage). A replica without its state gets a snapshot from the leader.
#pragma once

#include "replica/disk/recovery.h"
#include "replica/group.h"
#include "replica/services.h"

namespace drumlin::replica {

// Whether this node may have voted or acknowledged anything in the group. If not, a damaged log has
// cost the group nothing.
bool has_taken_part(const wal::HardStateStore& hard_states, GroupId group,
                    const std::vector<NodeId>& founders, NodeId self);

// `voters`: the founders of every group. Yields. kCorrupt if hard state, log and kv contradict
// each other; kNoSpace if the disk has no room to repair a damaged log.
Result<Groups> open_groups(Services& services, Loop& loop, const Voters& voters,
                           RecoveredLogs& logs);

}  // namespace drumlin::replica
