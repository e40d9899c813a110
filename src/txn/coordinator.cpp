#include "txn/coordinator.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace drumlin::txn {

Coordinator::Coordinator(std::vector<uint32_t> shards, uint32_t anchor, bool in_order, bool staged,
                         bool has_ranges)
    : shards_(std::move(shards)),
      anchor_(anchor),
      in_order_(in_order),
      staged_(staged),
      has_ranges_(has_ranges) {
  DRUMLIN_CHECK(!staged_ || (!in_order_ && !has_ranges_));
  DRUMLIN_CHECK(std::is_sorted(shards_.begin(), shards_.end()));
  DRUMLIN_CHECK(std::binary_search(shards_.begin(), shards_.end(), anchor_));
}

Sends Coordinator::start() {
  Sends out;
  for (const uint32_t shard : shards_) {
    out.push_back({Send::What::kPrepare, shard, false});
    open_.insert(shard);
    if (in_order_) break;
  }
  return out;
}

// The step that aborts the transaction in a participant.
Sends Coordinator::end(uint32_t shard, Vote vote) {
  if (vote == Vote::kYes) return {{Send::What::kFinish, shard, false}};
  return {{Send::What::kFence, shard, false}};
}

Sends Coordinator::voted(uint32_t shard, Vote vote) {
  if (!open_.contains(shard) || ready_.contains(shard)) return {};
  if (vote == Vote::kNo) open_.erase(shard);
  if (outcome_ != Outcome::kOpen) return vote == Vote::kNo ? Sends() : end(shard, vote);
  if (vote != Vote::kYes) {
    Sends out = vote == Vote::kNo ? end_aborted() : give_up();
    if (vote == Vote::kUnclear) out.push_back({Send::What::kFence, shard, false});
    return out;  // participants that have yet to vote are aborted when they do
  }
  ready_.insert(shard);
  if (staged_) return continue_staged();
  if (ready_.size() == shards_.size())
    return has_ranges_ ? Sends{{Send::What::kReadRanges, anchor_, false}} : ranges_read(true);
  if (!in_order_) return {};
  const uint32_t next = *std::upper_bound(shards_.begin(), shards_.end(), shard);
  open_.insert(next);
  return {{Send::What::kPrepare, next, false}};
}

// Ranges that fail are withdrawn at the anchor too. Its answer proves that the locks were held
// while they were read.
Sends Coordinator::ranges_read(bool hold) {
  DRUMLIN_CHECK(outcome_ == Outcome::kOpen && !deciding_ && ready_.size() == shards_.size());
  deciding_ = true;
  return {{Send::What::kDecide, anchor_, hold}};
}

Sends Coordinator::continue_staged() {
  if (ready_.size() == shards_.size() && withdrawal_ != Withdrawal::kSent) {
    outcome_ = Outcome::kCommitted;
    Sends out;
    for (const uint32_t shard : shards_)
      out.push_back({Send::What::kFinish, shard, true});
    return out;
  }
  // An anchor that has not prepared yet would ignore the withdrawal.
  if (withdrawal_ != Withdrawal::kWanted || !ready_.contains(anchor_)) return {};
  withdrawal_ = Withdrawal::kSent;
  return {{Send::What::kDecide, anchor_, false}};
}

Sends Coordinator::withdrawn(bool aborted) {
  if (outcome_ != Outcome::kOpen) return {};
  withdrawal_ = Withdrawal::kTooLate;
  return aborted ? end_aborted() : continue_staged();
}

Sends Coordinator::give_up() {
  if (deciding_ || outcome_ != Outcome::kOpen) return {};
  if (!staged_) return end_aborted();
  if (withdrawal_ == Withdrawal::kNone) withdrawal_ = Withdrawal::kWanted;
  return continue_staged();
}

Sends Coordinator::end_aborted() {
  DRUMLIN_CHECK(outcome_ == Outcome::kOpen && !deciding_);
  outcome_ = Outcome::kAborted;
  Sends out;
  for (const uint32_t ready : ready_)
    out.push_back({Send::What::kFinish, ready, false});
  return out;
}

Sends Coordinator::decided(bool committed) {
  if (outcome_ != Outcome::kOpen) return {};
  DRUMLIN_CHECK(deciding_);
  outcome_ = committed ? Outcome::kCommitted : Outcome::kAborted;
  if (committed) open_.erase(anchor_);
  Sends out;
  for (const uint32_t shard : open_)
    out.push_back({Send::What::kFinish, shard, committed});
  return out;
}

Sends Coordinator::fenced(uint32_t shard, bool prepared) {
  if (!open_.contains(shard)) return {};
  if (outcome_ == Outcome::kOpen) return voted(shard, prepared ? Vote::kYes : Vote::kNo);
  if (prepared) return {{Send::What::kFinish, shard, false}};
  open_.erase(shard);
  return {};
}

Sends Coordinator::finished(uint32_t shard) {
  const bool last = open_.erase(shard) > 0 && open_.empty();
  if (!last || outcome_ != Outcome::kCommitted) return {};
  Sends out;
  for (const uint32_t each : shards_) {
    if (staged_ || each == anchor_) out.push_back({Send::What::kForget, each, true});
  }
  return out;
}

}  // namespace drumlin::txn
