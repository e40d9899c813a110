#include "raft/votes.h"

namespace drumlin::raft {

Nodes Votes::doubtful() const {
  Nodes out;
  for (const auto& [node, vote] : votes_) {
    if (vote.granted && vote.doubt) out.insert(node);
  }
  return out;
}

Nodes Votes::electorate(const Membership& members) const {
  Nodes out = members.voters;
  out.insert(members.outgoing.begin(), members.outgoing.end());
  if (doubtful().empty()) return out;
  for (const auto& [node, vote] : votes_)
    out.insert(vote.witnesses.begin(), vote.witnesses.end());
  return out;
}

Votes::Counts Votes::count(const Nodes& among) const {
  Counts out;
  for (const NodeId node : among)
    ++(retired_.contains(node) ? out.retired : out.pending);
  for (const auto& [node, vote] : votes_) {
    if (!among.contains(node) || retired_.contains(node)) continue;
    --out.pending;
    if (!vote.granted) continue;
    ++out.granted;
    if (!vote.doubt) ++out.undoubted;
    if (vote.doubt == LossKind::kCertain) ++out.certain_losses;
    if (vote.doubt == LossKind::kAccepted) ++out.accepted_losses;
  }
  return out;
}

// A damaged voter still knows its term and vote, so its grant keeps a second leader out. Of two
// voters, each has every committed entry, so one grant without doubt is enough.
Tally Votes::ordinary_tally(const Nodes& half) const {
  const Counts counts = count(half);
  const size_t majority = majority_of(half.size());
  const auto wins_with = [&](size_t more) {
    return counts.granted + more >= majority && half.size() - counts.undoubted - more < majority;
  };
  if (wins_with(0)) return Tally::kWon;
  return wins_with(counts.pending) ? Tally::kPending : Tally::kLost;
}

// An operator who has accepted one loss has relied on the other replicas, so it adds to theirs.
bool Votes::needs_operator(const Nodes& half) const {
  const Counts counts = count(half);
  const size_t majority = majority_of(half.size());
  if (counts.retired > 0 && half.size() - counts.retired < majority) return true;
  return counts.certain_losses > 0 &&
         counts.certain_losses + counts.accepted_losses + counts.retired >= majority;
}

Tally Votes::tally(const Membership& members) const {
  const Tally first = ordinary_tally(members.voters);
  const Tally second = members.joint() ? ordinary_tally(members.outgoing) : first;
  if (first == Tally::kWon && second == Tally::kWon) return Tally::kWon;
  if (first != Tally::kLost && second != Tally::kLost) return Tally::kPending;

  if (needs_operator(members.voters) || needs_operator(members.outgoing)) return Tally::kLost;
  const Nodes witnesses = electorate(members);
  const Counts counts = count(witnesses);
  const size_t needed = witnesses.size() - counts.retired;
  if (counts.granted == needed) return Tally::kWonInFull;
  return counts.granted + counts.pending == needed ? Tally::kPending : Tally::kLost;
}

}  // namespace drumlin::raft
