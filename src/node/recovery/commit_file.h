// The file `commits`: an entry of each shard that this node knows to be committed.
//
// After a crash Raft cannot tell committed entries from others, and lets a new leader replace them.
// That is safe only if no other disk has gone back in time. With this file the replica notices such
// a leader (replica::LifeCycle::follows()). The file is never synced: without it the node only
// knows less.
#pragma once

#include "node/node.h"
#include "replica/group.h"

namespace drumlin::node {

// Passes the file to the replicas, before they take any message. Yields.
void load_commits(const LocalNode& self, const replica::Groups& groups);
// Keeps it up to date until the node stops, in a fiber of its own.
void record_commits(const LocalNode& self, replica::Services& services,
                    const replica::Groups& groups);

}  // namespace drumlin::node
