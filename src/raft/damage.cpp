// How raft::Raft keeps the bound of a damaged replica: see damage.h.
#include "raft/raft.h"

namespace drumlin::raft {

void Raft::set_damage(Damage damage) {
  if (damage.mark == 0) return;
  // A term is durable before anything is acknowledged in it, so no lost entry is of a later one.
  if (damage.term == Term()) damage = {damage.mark, damage.kind, term_, LogIndex()};
  damage_ = damage;
  damaged_in_ = damage.index == LogIndex() ? damage.term : term_;
  report_if_healed();
}

// The later term must be durable too: a start without the damage would follow the former leader.
void Raft::report_if_healed() {
  if (damage_.mark == 0 || durable_state_.term <= damaged_in_) return;
  if (LogEnd(log_.term_at(durable_), durable_) >= damage_.bound()) output().healed = damage_.mark;
}

void Raft::mark_cleared(uint64_t mark) {
  if (damage_.mark == mark) damage_ = {};
}

void Raft::accept_loss(LogEnd newest) {
  if (damage_.mark == 0) return;
  damage_ = newest > log_end() ? Damage{damage_.mark, damage_.kind, newest.first, newest.second}
                               : Damage();
}

// A leader has every entry of its term until it restarts, also those that it sent before its own
// disk had them. So it can succeed itself with the votes of replicas that have lost some of these.
bool Raft::has_whole_last_term() const {
  return led_term_ != Term() && led_term_ == log_.last_term();
}

Votes::Vote Raft::grant_for(LogEnd candidate, bool has_whole_term) const {
  Votes::Vote out{true};
  if ((has_whole_term ? end_of_term(candidate.first) : candidate) < damage_.bound())
    out.doubt = damage_.kind;
  if (config_.witnesses) out.witnesses = config_.witnesses();
  return out;
}

}  // namespace drumlin::raft
