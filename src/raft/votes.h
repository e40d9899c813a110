// Votes: the answers to one campaign, and who wins by them. Pure.
//
// A grant is doubtful if the voter has lost entries that the candidate may lack (damage.h).
//
// An ordinary election is won if, in each half of the members, a majority grants, and every
// majority includes a grant without doubt. The winner then has all committed entries.
//
// After a power cut, too many voters may have doubts. A full election is won if every witness
// grants: the voters, and all nodes that a grant names because they may have become voters in lost
// entries. The winner then has the newest log that is left, and all committed entries unless a
// possible or accepted loss has taken some. Certain losses of a majority need an operator.
//
// A voter whose disk is retired cannot answer. A full election passes over it as over an accepted
// loss, provided that the other voters are a majority.
#pragma once

#include <map>
#include <optional>

#include "raft/damage.h"
#include "raft/membership.h"

namespace drumlin::raft {

enum class Tally : uint8_t { kPending, kWon, kWonInFull, kLost };

class Votes {
 public:
  struct Vote {
    bool granted = false;
    std::optional<LossKind> doubt = {};
    Nodes witnesses = {};
  };

  // The first answer of a node stands.
  void record(NodeId node, Vote vote) { votes_.emplace(node, std::move(vote)); }
  void record_retired(NodeId node) { retired_.insert(node); }
  Tally tally(const Membership& members) const;
  // The nodes whose answers can matter: the voters, and after a doubtful grant all witnesses.
  Nodes electorate(const Membership& members) const;
  Nodes doubtful() const;

 private:
  struct Counts {
    size_t pending = 0;
    size_t retired = 0;
    size_t granted = 0;
    size_t undoubted = 0;
    size_t certain_losses = 0;
    size_t accepted_losses = 0;
  };
  Counts count(const Nodes& among) const;
  Tally ordinary_tally(const Nodes& half) const;
  bool needs_operator(const Nodes& half) const;

  std::map<NodeId, Vote> votes_;
  Nodes retired_;
};

}  // namespace drumlin::raft
