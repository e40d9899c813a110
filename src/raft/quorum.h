// Quorum: majorities of one set of voters. Membership combines two.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "base/strong_id.h"

namespace drumlin::raft {

using Nodes = std::set<NodeId>;

inline size_t majority_of(size_t voters) {
  return voters / 2 + 1;
}

// The highest value that a majority has reached.
template <typename T>
T majority_reached(std::vector<T> values) {
  std::sort(values.begin(), values.end(), std::greater<T>());
  return values[majority_of(values.size()) - 1];
}

enum class Tally : unsigned char { kPending, kWon, kLost };

// Counts the answers to one campaign; the first answer of a voter stands.
//
// A voter that may have forgotten entries grants what it would not have granted. Such a grant counts only if
// every voter grants: then whoever has an entry intact has agreed too, and no intact copy is passed over.
class Votes {
 public:
  enum class Vote : unsigned char { kNo, kForgetful, kYes };
  void reset() { votes_.clear(); }
  void record(NodeId voter, Vote vote) { votes_.emplace(voter, vote); }
  // Ignores the answers of other nodes.
  Tally tally(const Nodes& among) const {
    const size_t voters = among.size();
    const size_t yes = count(Vote::kYes, among);
    const size_t no = count(Vote::kNo, among);
    const size_t pending = voters - yes - no - count(Vote::kForgetful, among);
    if (yes >= majority_of(voters) || (pending == 0 && no == 0)) return Tally::kWon;
    const bool by_majority = yes + pending >= majority_of(voters);
    return by_majority || no == 0 ? Tally::kPending : Tally::kLost;
  }

 private:
  size_t count(Vote wanted, const Nodes& among) const {
    return static_cast<size_t>(std::count_if(votes_.begin(), votes_.end(), [&](const auto& vote) {
      return vote.second == wanted && among.contains(vote.first);
    }));
  }
  std::map<NodeId, Vote> votes_;
};

}  // namespace drumlin::raft
