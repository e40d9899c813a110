// Commands: a small language to drive a Cluster, one command a line. Transcripts are written in it
// by people, schedules by the campaign; so a schedule that fails can be pasted into a transcript.
//
//   tick N [TIMES]              campaign N: ticks until it does not follow any more
//   elect N VOTER...            lets their leases run out and N campaign until it leads, delivering
//                               nothing but what is said about votes
//   propose N DATA              propose N bytes=COUNT
//   read N ID                   asks for a read index
//   transfer N TO               the leader N hands over
//   add-learner N L             remove-learner N L
//   voters N VOTER...           the leader N changes the voters; "none" asks for an empty set
//   persist N [state|log] [COUNT]   lets writes complete, in order; all of them by default
//   fetch N [fail]              answers what it wants read back from its disk
//   apply N                     applies what is committed
//   crash N [state=K] [log=K] [part=K]   of what was under way the oldest K reach the disk, of the last
//                               append only the first `part` entries
//   lose N keep=K [torn] [known]   a node that is down has lost its entries after the K-th. torn: or so it
//                               may be; known: it knows what its last one was
//   rot N last=K [torn] [known] the same for its last K entries that are not applied
//   wipe N                      a node that is down gets an empty disk
//   accept-loss N               an operator gives up what N has lost and no running replica has
//   forget-state N              its state machine has lost its state, if the cluster can survive that
//   compact N K                 its log begins after entry K, or after the last applied one before that
//   snapshot N [fail]           the oldest snapshot that it wants to send arrives, or does not
//   stall N, unstall N          writes of its disk hang, or go on
//   restart N                   starts it, if it is down
//   slow N, fast N              stabilize leaves its disk alone, or not
//   deliver A->B [#K]           all that is under way, or the K-th of it (the first is #1)
//   drop A->B [#K]              duplicate A->B [#K]: once more, after all others
//   send A->B after=I count=K   what the leader A might send: K entries of its log after the I-th
//   cut A B, isolate N, heal    what is sent across a cut is lost
//   stabilize [N...]            completes and delivers all, among these nodes
//   status [N...]  members [N...]  log N  progress N  network
//   leader instead of N         the leader of the newest term; without a leader, node 1
//   quietly COMMAND             only if it fails is there something to read
#pragma once

#include <string>

#include "sim/rigs/raft/cluster.h"

namespace drumlin::raft::sim {

// "cluster N [KEY=VALUE...]": with founders (K: nodes 1 to K vote at first), cache-bytes,
// append-bytes, inflight-bytes, inflight-messages, uncommitted-bytes. Throws std::invalid_argument.
Cluster::Options parse_cluster(const std::string& line);

// What happened, a line each. Throws std::invalid_argument, and Violation from the watchers.
std::string run_command(Cluster& cluster, const std::string& line);

}  // namespace drumlin::raft::sim
