// The rig of routers (src/router, src/shard, src/feed): the real routers of a few nodes over a few
// real shards, in virtual time. Each shard's log is a list. There is one bucket, whose keys are
// called a, b, c and so on. Nodes count from 1, shards from 0.
//
//   routers NODES SHARDS PARTITIONS KEYS DEADLINE DAY [namespace]
//                            must be first. The partitions lie on the last shards. DEADLINE: of
//                            the clients' requests. DAY: of lifecycle rules. Times are in ms.
//                            namespace: the bucket is one, and its lists are consistent
//
// A client of node N begins a request:
//
//   create N, drop N         creates or deletes the bucket
//   rule N 0|1               removes or sets a lifecycle rule: all keys but a expire after a day
//   write N NAMED ACCESS...  a put, a delete or a transaction; NAMED 1: under a request id
//                            ACCESS: a= puts a, a=500 with a time to live, a- deletes it, a?
//                            checks it, a<b moves b to a. A condition may follow: ! a is absent,
//                            + a is present, ~ a has not changed since the request began
//   retry N I                repeats the I-th last named write
//   lookup N I               asks for the outcome of the I-th last named write
//   get N KEY..., list N     reads
//   follow N F LIMIT WAIT    follower F reads the changes after its cursor
//   group N                  declares the consumer group
//   pull N W LIMIT LEASE     worker W of the group leases changes
//   ack N W ALL              worker W acknowledges its oldest delivery; ALL 0: only one change
//   cut N, backup N          takes a consistent cut; brings the backup up to a new cut
//
// A router's call of a shard has three stages: request, entry (for a query: the read) and reply.
// Each step takes one message through one stage, and lasts 1 ms:
//
//   run MS ORDER             time passes, with steps. ORDER 0: oldest first; else the seed of a
//                            random order, in which some steps take two messages at once
//   step M                   one step, of the M-th waiting message
//   ACTION STAGE KIND SHARD SKIP COUNT
//                            after SKIP messages of that KIND (messages.cpp, or any) and SHARD (or
//                            any) have reached STAGE, the next COUNT meet ACTION:
//                            hold: it waits for `release`. stall: so does its sender, even beyond
//                            the deadline. lose: it is lost, and the sender is told. late: it is
//                            held, but the sender is told that it is lost. refuse: it is not sent.
//                            overload: the leader has no room for it
//   release M                the M-th held message goes on
//   leader S N KEEP STALE    node N takes over shard S, and commits KEEP of the waiting entries.
//                            STALE 1: the former leader does not notice
//   restart N KEEP           node N loses its memory, and leads its shards again
//   snapshot S               shard S is loaded from its rows
//   upkeep S TRIM            shard S removes what is not needed; TRIM 1: also what followers need
//   disconnect N             node N loses its connections, until `reconnect N`
//   rare POINT COUNT         the next COUNT visits of a buggify point take the rare branch
//   heal                     all messages go on, and all faults end
#pragma once

#include "sim/rigs/rig.h"

namespace drumlin::sim {

extern const Rig kRoutersRig;

}  // namespace drumlin::sim
