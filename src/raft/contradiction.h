// Detects that a leader's log contradicts what a replica knows to be committed. Pure.
//
// Raft rules this out as long as no disk forgets what it has synced. After a disk was restored from
// a snapshot, a majority may elect a leader without acknowledged entries. A replica that still has
// them must not follow it, or it would destroy their last copy.
#pragma once

#include <optional>

#include "raft/log.h"
#include "raft/types.h"

namespace drumlin::raft {

// Whether no log can have both an entry of `term` at `index`, and `log` up to `committed`.
// REQUIRES: log.start() <= committed <= log.last_index().
bool contradicts(const Log& log, LogIndex committed, LogIndex index, Term term);

// The first index at which an append of the present leader does so. Two leaders may have had the
// same term, so the data of cached entries is compared too. The same requirement.
std::optional<LogIndex> first_contradiction(const Log& log, LogIndex committed,
                                            const Message& append);

}  // namespace drumlin::raft
