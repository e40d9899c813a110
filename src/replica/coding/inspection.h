// Inspection: what the holders of a shard's fragments have right now, for its leader's answers to
// ReleaseStrays and InspectShard (messages.h).
//
// It lists their files anew and remembers nothing, so an answer is never older than its question.
// All calls yield. kUnavailable: a slot has moved meanwhile.
#pragma once

#include <map>
#include <utility>

#include "replica/coding/messages.h"
#include "replica/group.h"

namespace drumlin::replica {

class Inspection {
 public:
  // All arguments must outlive it. Each inspection answers one request.
  Inspection(Services& services, Group& group) : services_(services), group_(group) {}

  Result<Verdicts> release_strays(const CheckFragments& request);
  Result<InspectedShard> inspect(const InspectShard& request);

 private:
  Status read_sets();
  void list_holders();
  Status check_unmoved(const shard::Stripes& now) const;
  bool is_listed(const shard::StripeSet& set, uint32_t slot, const shard::LargeBody& body) const;
  shard::Verdict verdict_of_stray(const shard::FragmentName& name,
                                  const shard::LargeBody& body) const;

  Services& services_;
  Group& group_;
  LogIndex applied_;  // before the listings, like the sets
  shard::Stripes stripes_;
  std::map<std::pair<uint64_t, uint32_t>, ListedFragments> listed_;  // by set and slot
};

}  // namespace drumlin::replica
