#include "raft/contradiction.h"

#include <algorithm>

namespace drumlin::raft {

// Terms never fall along a log.
bool contradicts(const Log& log, LogIndex committed, LogIndex index, Term term) {
  if (index > committed) return term < log.term_at(committed);
  const Term own = log.term_at(std::max(index, log.start()));
  if (own == Term()) return false;  // a damaged log may not know the term at its start
  return index < log.start() ? term > own : term != own;
}

std::optional<LogIndex> first_contradiction(const Log& log, LogIndex committed,
                                            const Message& append) {
  if (contradicts(log, committed, append.index, append.log_term)) return append.index;
  for (const Entry& entry : append.entries) {
    if (contradicts(log, committed, entry.index, entry.term)) return entry.index;
    const std::optional<Entry> own = log.cached(entry.index);
    if (own && own->term == entry.term && *own != entry) return entry.index;
  }
  return std::nullopt;
}

}  // namespace drumlin::raft
