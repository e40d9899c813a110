// The commands of the rig `bodies`, one per line.
//
//   bodies ENGINE [KEY=N...]    must be first. ENGINE: "segment", "lz4", "zstd", "file" or "plain".
//                               KEY: segment-bytes, open-files, waste-percent, least-bytes,
//                               chunk-bytes, tidy-rows, uncached (percent), seed
//
// A BODY is SHARD.GENERATION.INDEX.N; generation 0 means a chunk. BYTES is a size, a letter (t:
// text, n: noise) and a number that selects the content: "1.1.7.0=3000t2".
//
//   write [label=TEXT] CHANGE...   writes one batch of BODY=BYTES (put) and -BODY (delete)
//   chunk BODY=BYTES            writes a chunk to the kv's log; a chunk's bytes never change
//   sync-log                    makes all chunks durable
//   get BODY [FIRST COUNT]      reads the body, or a range of it
//   flush                       makes all writes durable
//   flush-ahead                 does a part of a flush
//   tidy [N]                    runs up to N steps of garbage collection
//   compact [PERCENT]           compacts segments with more waste; without PERCENT only counts
//   repair                      restores damaged values
//   scrub                       reads everything
//   view K, cursor K            opens a snapshot reader named K
//   read K BODY, walk K N, close K   reads a body, reads N rows, closes the reader
//   restart, power              kills the process, or cuts the power; then restarts
//   upgrade                     restarts with a store in which no segment has a summary
//   crash N [power]             the same at the N-th disk call from now
//   fail read|write|sync N [TIMES]   fails TIMES such calls, from the N-th from now
//   full BYTES, room            limits the free disk space; removes the limit
//   flip N BIT                  flips a bit of the stored byte that N selects
//   refuse N                    the kv refuses the next N calls that may not block
//   meanwhile N COMMAND         runs COMMAND at the N-th disk or kv call of a job: write, chunk,
//                               flush, compact, or a read. Or runs tidy during a get
//   race CHANGE...              compacts, and writes the batch when the first value is read
#pragma once

#include <string>

#include "sim/rigs/bodies/harness.h"

namespace drumlin::sim {

// Both throw std::invalid_argument for an invalid command. run_command() may also throw
// InvariantViolation.
BodyOptions parse_bodies(const std::string& line);
void run_command(BodyHarness& harness, const std::string& line);

}  // namespace drumlin::sim
