// The rig `log`: src/wal alone on a simulated machine: the write-ahead log, votes and the
// superblock. After each start and each result, the contracts in their headers must hold. At the
// end, on a working disk, all must make progress, and old files must be reclaimed.
// wal::explain() must show what the files hold (inspection.h).
//
// Commands. NAME=NUMBER is optional. A user command starts the process if it is not running. Votes
// and the superblock exist only if the schedule uses them.
//
//   log seed=N ...        must be first: the seed for what commands leave open, and settings
//   configure ...         settings for the next start: segment, batch, queue, grow, spares, gather,
//                         interval, idle (in us), sync (0 always, 1 interval, 2 never),
//                         blind (1: without a hole visitor)
// Users:
//   append G [back=K] [ahead=K] [records=N] [bytes=N] [peer]
//                         appends to group G, overwriting its last K entries or leaving a gap
//   note G                appends a record without an index
//   wait                  waits until all appended records are durable
//   read G [from=K] [records=N] [bytes=N]
//   cut G [keep=K]        releases all but the last K entries of group G; G may be "all"
//   reclaim [all]         removes obsolete files; all: spare files too
//   vote G [now]          votes in the group's term, or begins a new term if it has voted;
//                         now: votes in the new term too
//   change [bytes=N] [all]   modifies the superblock; all: replaces it
//   close [power]         closes cleanly; power: then cuts the power
//   run N                 N us pass
// Machine and disk:
//   kill, power           kills the process; cuts the power
//   crash N [power]       the same at the N-th disk call from now
//   fail N read|write|sync [times=N]   fails such calls, from the N-th from now
//   full N, room          limits the free disk space to N bytes; removes the limit
//   stall N               no disk call completes for N us
//   flip last=K at=N bit=N   flips a bit in byte N of the batch of the K-th last record
//   lose N                deletes the N-th log file, if it is still needed
//   start-old N           starts with the superblock of N boots ago
//   flip-vote N, flip-superblock N   flips bit N of their files
//   image, rollback       copies the disk; restores that copy
#pragma once

#include "sim/rigs/rig.h"

namespace drumlin::sim {

extern const Rig kLogRig;

}  // namespace drumlin::sim
