// Rebuilder: finds the fragments of one shard that holders and successors lack, and restores them.
// So one mechanism repairs damage, refills a drive or a node, and moves a slot.
//
// A holder's listing is compared with the rows whenever its epoch has changed, and at intervals. A
// missing fragment is copied from the slot's holder, decoded from others, or else computed from the
// other site's copy. It is checked against the row, and stored. Bodies with the fewest fragments
// come first.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "replica/coding/context.h"

namespace drumlin::replica {

class Rebuilder {
 public:
  using Epochs = std::map<NodeId, HolderEpochs>;  // of the nodes that answer

  // `context` must outlive it.
  explicit Rebuilder(CodingContext& context);

  // Compares the listings that are outdated. REQUIRES: no attempt is open. Yields.
  Status compare(const Epochs& epochs);
  void compare_soon() { compares_all_ = true; }
  // Restores the fragments of some bodies, and switches slots whose successors are complete.
  // Returns whether more can be done at once. Yields.
  Result<bool> rebuild_some();

  struct Health {
    uint64_t degraded = 0;     // bodies that lack a fragment, or have one on a node that is down
    uint64_t unreadable = 0;   // those of them with too few fragments
    uint64_t to_restore = 0;   // fragments, including those of moves
    bool compared = true;      // with the present listings of all nodes that answer
    std::set<NodeId> lacking;  // the holders and successors that are to get fragments
    std::vector<std::pair<NodeId, uint64_t>> listings;  // the epochs that all this is true of
  };
  Health health(const Epochs& epochs) const;
  // The nodes that may have lost fragments since the listings that `health` has counted.
  std::set<NodeId> changed_since(const Health& health, const Epochs& epochs) const;
  // Whether too many holders of the set are known to lack the body, or cannot be reached.
  bool is_unreadable(const shard::StripeSet& set, uint64_t body) const;
  // The bodies that too many holders are known to lack.
  std::set<uint64_t> lost_bodies() const;
  // The most fragments that a body in the queue lacks.
  size_t urgency() const { return queue_.empty() ? 0 : queue_.front().first; }

 private:
  // A holder or a successor.
  struct Target {
    uint64_t set = 0;
    uint32_t slot = 0;
    uint64_t assignment = 0;
    uint64_t node = 0;
    auto operator<=>(const Target&) const = default;
  };
  struct Comparison {
    uint64_t epoch = 0;
    Instant valid_until{};
    std::set<uint64_t> missing;  // bodies
  };
  std::vector<Target> targets() const;
  bool is_holder(const Target& target) const;
  bool is_current(const Target& target, const Epochs& epochs) const;
  bool is_due(const Target& target, const Epochs& epochs) const;
  Status count_bodies_without_set();
  void fill_queue();
  Status rebuild(uint64_t number, uint64_t& bytes);
  Status restore(const CodedBodyPtr& body, const Target& target);
  Status switch_slots();

  CodingContext& context_;
  std::map<Target, Comparison> compared_;
  std::deque<std::pair<size_t, uint64_t>> queue_;  // fragments that holders lack, and the body
  Instant retry_at_{};                             // of the bodies that were not restored
  Instant switch_at_{};
  bool compares_all_ = false;
  uint64_t bodies_without_set_ = 0;
  Instant count_again_{};  // of these
  observe::Counter& rebuilt_;
};

}  // namespace drumlin::replica
