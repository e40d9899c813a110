// The rig of transactions (src/txn, src/shard): a few shards, each of which applies the messages
// that reach it, and coordinators on two nodes. Messages stay queued until the schedule delivers
// them.
//
//   transactions SHARDS KEYS   must be first: keys 1 to KEYS, spread over the shards
//   begin N HOW OP ...         begins a transaction on node N; HOW: staged, at-once, in-order
//                              OP: 3= writes key 3, 3- deletes it, 3? checks that it is unchanged
//   write N K                  a client of node N writes key K outside a transaction
//   read K                     a client reads key K
//   cut                        a backup asks the next shard for its position; two rounds are a cut
//   deliver M                  delivers the M-th queued message and its reply
//   newest M                   the same, counted from the end of the queue
//   deafen M                   delivers the M-th message but loses the reply; it is sent again
//   despair M                  the sender of the M-th message times out; it may still arrive
//   restart N                  restarts node N, which loses its coordinators
//   resolve                    each shard starts to resolve its open transactions
//   resolver S T               shard S starts to resolve its T-th open transaction
//   reload S                   reloads shard S from its rows, as at a start
#pragma once

#include "sim/rigs/rig.h"

namespace drumlin::sim {

extern const Rig kTransactionsRig;

}  // namespace drumlin::sim
