#include "remote/rechecks.h"

#include <algorithm>

#include "base/search.h"

namespace drumlin::remote {
namespace {

// Returns whether all have fitted.
bool add_sent(std::vector<shard::Event>& to, const std::vector<shard::Event>& sent) {
  size_t bytes = 0;
  for (const shard::Event& each : to)
    bytes += shard::encode_event(each).size();
  for (const shard::Event& each : sent) {
    if (contains(to, each)) continue;  // during an outage each attempt is for the same keys
    bytes += shard::encode_event(each).size();
    if (bytes > kMaxSentBytes) return false;
    to.push_back(each);
  }
  return true;
}

}  // namespace

void add_recheck(std::vector<shard::Recheck>& rechecks, const shard::Recheck& wanted,
                 Duration slack) {
  if (rechecks.empty() || (rechecks.back().due < wanted.due && rechecks.size() < kMaxRechecks))
    rechecks.push_back({wanted.due + slack});
  shard::Recheck& newest = rechecks.back();
  newest.due = std::max(newest.due, wanted.due);
  if (!wanted.sent.empty() && add_sent(newest.sent, wanted.sent)) return;
  if (!newest.has_range() || wanted.after.serial < newest.after.serial) newest.after = wanted.after;
  newest.last = std::max(newest.last, wanted.last);
  newest.all_keys = newest.all_keys || wanted.all_keys;
}

}  // namespace drumlin::remote
