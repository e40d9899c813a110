// ShardCoder: the erasure coding of one shard, while this node leads it in one term. Each step
//
//   1. drops an attempt that was left open,
//   2. forgets retired bodies that have no readers, and tells their holders,
//   3. names successors for the slots that the planner wants elsewhere,
//   4. restores missing fragments, and switches moved slots (rebuilder.h),
//   5. and, if nothing is left to restore, converts a batch of bodies (converter.h).
//
// The steps of a shard run one at a time. What another leader does meanwhile is fenced by the
// numbers of attempts and assignments.
#pragma once

#include <map>
#include <set>

#include "replica/coding/applied_history.h"
#include "replica/coding/converter.h"
#include "replica/coding/rebuilder.h"
#include "replica/coding/report.h"

namespace drumlin::replica {

class ShardCoder {
 public:
  ShardCoder(const CodingContext::Parts& parts, Group& group);

  bool leads() const { return context_.leads(); }
  // Bodies that were begun by entry `aged` may be converted. Returns whether more can be done at
  // once. Yields.
  bool step(const Rebuilder::Epochs& epochs, LogIndex aged);
  // A router has asked for the layout of the body, as it was coded in that attempt.
  void note_reader(uint64_t body, uint64_t attempt) { readers_[{body, attempt}] = context_.now(); }
  void compare_soon() { rebuilder_.compare_soon(); }
  bool is_unreadable(const shard::Layout& layout) const {
    return rebuilder_.is_unreadable(layout.set, layout.body.number);
  }
  std::set<uint64_t> lost_bodies() const {
    return health_.unreadable == 0 ? std::set<uint64_t>() : rebuilder_.lost_bodies();
  }
  size_t urgency() const { return rebuilder_.urgency(); }
  // As of the last step. The shard does not count if a holder's epoch has changed since.
  CodingReport report(const Rebuilder::Epochs& epochs) const;
  // If only these nodes answered.
  Rebuilder::Health health_with(const Rebuilder::Epochs& epochs) const {
    return rebuilder_.health(epochs);
  }

 private:
  Result<bool> work(const Rebuilder::Epochs& epochs, LogIndex aged);
  Status forget_retired();
  bool send_hint(NodeId node, CheckFragments hint);
  void note_unassigned();
  void hint_holders();
  bool renews_slot();
  Status plan_moves();
  Result<bool> restore_some(const Rebuilder::Epochs& epochs);
  Converter::Goal goal() const;
  Result<shard::StripeSet> set_for(coding::Scheme scheme, const Rebuilder::Epochs& epochs) const;
  Result<bool> convert_some(const Rebuilder::Epochs& epochs, LogIndex aged, bool only_count);
  void update_report(const Rebuilder::Epochs& epochs, bool counted);

  CodingContext context_;
  Converter converter_;
  Rebuilder rebuilder_;
  AppliedHistory retired_history_;
  std::map<std::pair<uint64_t, uint64_t>, Instant> readers_;
  Instant forget_again_{};
  Instant convert_again_{};
  Instant renew_again_{};
  std::set<NodeId> to_hint_;  // nodes that may have garbage, and were not told yet
  shard::Stripes noted_;      // as of the last note_unassigned()
  CodingReport report_;
  std::string last_failure_;      // of the last conversion
  uint64_t reported_policy_ = 0;  // CodingPolicy::changes at the last count
  Instant health_again_{};
  Rebuilder::Health health_;
};

}  // namespace drumlin::replica
