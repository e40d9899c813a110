// Damage: entries that a replica's disk has lost, and that it may have acknowledged. Pure.
//
// Invariant: a replica votes by a log end that is at least whatever it has acknowledged.
//
// Its log no longer shows that end, so it keeps a bound: the last entry that it had, or, if that is
// unknown, the end of the term that it was in. A candidate that reaches the bound gets an ordinary
// vote. One that reaches only the remaining log gets a doubtful one (votes.h).
//
// The replica follows no leader of that term, which could still count on what it acknowledged. It
// drops the bound once its durable log has reached it. Any entry of a later leader does, so voters
// that can commit can also elect. (Alagappan et al., FAST'18, describe the problem.)
#pragma once

#include <cstdint>
#include <utility>

#include "base/strong_id.h"

namespace drumlin::raft {

// The last entry of a log. The greater end is that of the newer log.
using LogEnd = std::pair<Term, LogIndex>;

// No entry of the term lies beyond it.
inline LogEnd end_of_term(Term term) {
  return {term, LogIndex(UINT64_MAX)};
}

// The numbers are on the wire.
enum class LossKind : uint8_t {
  kPossible = 0,  // a torn tail, which is harmless unless the disk reported a sync too early
  kCertain = 1,   // entries that were durable are gone
  kAccepted = 2,  // the same, by an operator's command that has weighed the cost
};

struct Damage {
  uint64_t mark = 0;  // names this loss; 0: nothing was lost
  LossKind kind = LossKind::kPossible;
  Term term;       // of the bound. 0: the loss is new, and Raft takes its present term
  LogIndex index;  // of the bound. 0: unknown
  bool operator==(const Damage&) const = default;

  bool certain() const { return kind != LossKind::kPossible; }
  LogEnd bound() const {
    return mark != 0 && index == LogIndex() ? end_of_term(term) : LogEnd(term, index);
  }
};

}  // namespace drumlin::raft
