#include "shard/deduplication/older_levels/outcomes_in_memory.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/codec.h"
#include "shard/codec.h"
#include "shard/state_hash.h"

namespace drumlin::shard {

void Outcomes::remember(uint64_t index, Outcome outcome) {
  by_request_[outcome.request] = index;
  by_index_[index] = std::move(outcome);
}

Status Outcomes::load(const kv::View& view, const Keys& keys) {
  by_index_.clear();
  by_request_.clear();
  const std::string prefix = keys.outcomes();
  const auto cursor = view.cursor(prefix, keys.outcome_totals());
  for (; cursor->valid(); cursor->next()) {
    Reader key(cursor->key().substr(prefix.size()));
    Reader value(cursor->value());
    const uint64_t index = key.u64_be();
    const uint8_t version = value.u8();
    Outcome outcome;
    outcome.time = WallTime(Duration(value.i64()));
    outcome.request.high = value.u64();
    outcome.request.low = value.u64();
    outcome.reply = value.bytes();
    outcome.hash = row_hash(cursor->key(), cursor->value());
    if (!key.done() || !value.done() || version != kFormatVersion) {
      return {Code::kCorrupt, "malformed outcome"};
    }
    remember(index, std::move(outcome));
  }
  return cursor->status();
}

std::optional<std::string> Outcomes::answered(RequestDigest request, WallTime log_time) const {
  if (!request) return std::nullopt;
  const auto known = by_request_.find(request);
  if (known == by_request_.end()) return std::nullopt;
  const Outcome& outcome = by_index_.at(known->second);
  if (log_time - outcome.time > kKeep) return std::nullopt;
  return outcome.reply;
}

uint64_t Outcomes::purge(WallTime log_time, const Keys& keys, kv::Batch& batch) {
  DRUMLIN_CHECK(!staged_ && staged_removals_.empty(), "purge() comes first, and once");
  uint64_t added = 0;
  for (const auto& [index, outcome] : by_index_) {
    if (log_time - outcome.time <= kKeep || staged_removals_.size() == kPurge) break;
    staged_removals_.push_back(index);
    batch.remove(keys.outcome(index));
    added -= outcome.hash;
  }
  return added;
}

uint64_t Outcomes::record(RequestDigest request, const std::string& reply, uint64_t index,
                          WallTime log_time, const Keys& keys, kv::Batch& batch) {
  if (!request) return 0;
  DRUMLIN_CHECK(!staged_, "one outcome for each entry");
  DRUMLIN_CHECK(!answered(request, log_time), "a request was executed twice");
  uint64_t added = 0;
  // One comes, so one goes at most: the table is never above its bound.
  if (by_index_.size() >= kMax && staged_removals_.empty()) {
    const auto& [oldest, outcome] = *by_index_.begin();
    staged_removals_.push_back(oldest);
    batch.remove(keys.outcome(oldest));
    added -= outcome.hash;
  }
  std::string value;
  Writer writer(value);
  writer.u8(kFormatVersion);
  writer.i64(unix_nanos(log_time));
  writer.u64(request.high);
  writer.u64(request.low);
  writer.bytes(reply);
  const std::string key = keys.outcome(index);
  const uint64_t hash = row_hash(key, value);
  batch.put(key, std::move(value));
  staged_.emplace(index, Outcome{request, log_time, reply, hash});
  return added + hash;
}

void Outcomes::commit() {
  const size_t bound = std::max(by_index_.size(), kMax);  // load() accepts more than kMax
  for (const uint64_t index : staged_removals_) {
    const auto old = by_index_.find(index);
    DRUMLIN_CHECK(old != by_index_.end(), "outcome ", index, " is removed twice");
    // The request may have been recorded again under a later index.
    const auto request = by_request_.find(old->second.request);
    if (request != by_request_.end() && request->second == index) by_request_.erase(request);
    by_index_.erase(old);
  }
  if (staged_) remember(staged_->first, std::move(staged_->second));
  DRUMLIN_CHECK_LE(by_index_.size(), bound);
  discard();
}

void Outcomes::discard() {
  staged_removals_.clear();
  staged_.reset();
}

}  // namespace drumlin::shard
