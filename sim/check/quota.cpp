// History: how many buckets an owner has.
#include <fmt/format.h>

#include <algorithm>

#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/recovery/own_key.h"
#include "sim/check/history.h"

namespace drumlin::sim {

void History::refused_bucket(const Start& start, std::string_view bucket) {
  refused_buckets_.push_back({std::string(bucket), window(start, shard::kCatalogueShard)});
}

// Counts the creations and removals of records, independent of the shard's own count.
void History::note_owner(LogIndex index, const shard::Command& command, const shard::Reply& reply) {
  if (const auto* raise = get_if<shard::RaiseLevel>(&command.payload))
    counts_internal_ = counts_internal_ && raise->level < shard::kUncountedInternals;
  if (const auto* finish = get_if<shard::FinishRemove>(&command.payload)) {
    const auto gone = owners_.find(finish->name);
    if (reply.code != Code::kOk || gone == owners_.end()) return;
    --owned_[gone->second];
    owners_.erase(gone);
    return;
  }
  const auto* create = get_if<shard::CreateBucket>(&command.payload);
  if (create == nullptr) return;
  const auto is_uncounted = [&](const auto& each) {
    return !counts_internal_ && shard::is_internal(each.first) && each.second == create->owner;
  };
  const uint64_t has =
      owned_[create->owner] - static_cast<uint64_t>(std::ranges::count_if(owners_, is_uncounted));
  const bool is_unlimited = !counts_internal_ && shard::is_internal(create->name);
  const bool born =
      reply.code == Code::kOk && reply.bucket && reply.bucket->incarnation == index.value();
  const bool full = reply.code == Code::kTooLarge;
  if (!born && !full) return;
  // Nodes create this bucket again if a salvage has lost its record. It is counted already.
  if (born && create->name == shard::kOwnKeyBucket && owners_.contains(create->name)) return;
  verdict_.evaluated("quota");
  if (born != (is_unlimited || has < buckets_per_user_)) {
    verdict_.safety("quota", fmt::format("index {} of the catalogue: {} was {} an owner of {} "
                                         "buckets, who may have {}",
                                         index.value(), create->name, born ? "made for" : "refused",
                                         has, buckets_per_user_));
  }
  if (full) full_[create->name].push_back(index);
  if (!born) return;
  owners_[create->name] = create->owner;
  ++owned_[create->owner];
}

void History::check_refused_bucket(const RefusedBucket& refused) {
  verdict_.evaluated("quota");
  const auto known = full_.find(refused.bucket);
  const auto within = [&](LogIndex index) {
    return index > refused.window.low && index <= refused.window.high;
  };
  if (known != full_.end() && std::any_of(known->second.begin(), known->second.end(), within)) {
    return;
  }
  verdict_.safety(
      "quota",
      fmt::format("{} was refused as one too many, and the log has no such refusal in "
                  "({}, {}]",
                  refused.bucket, refused.window.low.value(), refused.window.high.value()));
}

}  // namespace drumlin::sim
