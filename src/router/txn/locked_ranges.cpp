#include "router/txn/locked_ranges.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace drumlin::router {
namespace {

using RangeKind = store::RangeOperation::Kind;
using WrittenKeys = std::set<std::pair<std::string, std::string>>;  // bucket and key

// The most bytes of ranges that a named transaction stores for retries.
constexpr size_t kMaxKeptRangeBytes = 64 << 10;

size_t limit_of(const store::RangeOperation& range) {
  if (range.kind == RangeKind::kRead) return range.list.limit;
  if (range.kind == RangeKind::kDelete) return store::kMaxRangeKeys;
  return std::max<size_t>(1, store::items_of_digest(range.digest).value_or(1));
}

bool holds(const store::RangeOperation& range, const store::Listing& page) {
  if (range.kind == RangeKind::kAbsent) return page.items.empty();
  if (range.kind == RangeKind::kPresent) return !page.items.empty();
  return range.kind != RangeKind::kDigest || store::digest_of(page) == range.digest;
}

Status deletes_too_many() {
  return {Code::kTooLarge,
          "nothing was done: a transaction deletes at most 10000 keys by ranges; narrow them, or "
          "use DELETE /v1/kv/NAMESPACE?prefix=P, which takes several steps"};
}

// Returns the number of keys that are deleted, and adds them to `written`.
Result<uint64_t> check_deletion(BucketAccess& access, const std::string& bucket,
                                const store::Listing& page, const store::Call& call,
                                WrittenKeys& written) {
  DRUMLIN_ASSIGN(const auto record,
                 access.lookup_for(bucket, {}, listing_call(call), /*fresh=*/false));
  const store::Call deleting = deleting_call(call);
  uint64_t deleted = 0;
  for (const shard::ListedKey& item : page.items) {
    if (!written.emplace(bucket, item.key).second) continue;
    DRUMLIN_TRY(access.may_use_now(record, item.key, deleting));
    ++deleted;
  }
  return deleted;
}

}  // namespace

store::Call listing_call(const store::Call& call) {
  return {call.deadline, {call.access.who, "kv:ListKeys", {}, call.access.in}};
}

store::Call deleting_call(const store::Call& call) {
  return {call.deadline, {call.access.who, "kv:DeleteValue", {}, call.access.in}};
}

shard::Operation lock_of(const store::RangeOperation& range, const shard::BucketRecord& bucket) {
  shard::Operation out;
  out.bucket = bucket.name;
  out.incarnation = bucket.incarnation;
  out.epoch = bucket.epoch;
  out.range = shard::range_of(store::query_of(range.list));
  if (out.range && range.kind == RangeKind::kDelete) out.kind = shard::Operation::Kind::kDelete;
  // An empty range cannot be locked, so lock only the key "", which no client can write.
  if (!out.range) out.range = {"", std::string(1, '\0')};
  return out;
}

Result<std::vector<store::RangeResult>> read_locked_ranges(
    store::Store& store, BucketAccess& access, const store::Transact& request,
    const std::vector<store::Operation>& operations, const store::Call& call) {
  using State = store::RangeResult::State;
  WrittenKeys written;
  for (const store::Operation& op : operations) {
    if (op.kind != store::Operation::Kind::kCheck) written.emplace(op.bucket, op.key);
  }
  std::vector<store::RangeResult> out;
  size_t to_delete = 0;
  for (const store::RangeOperation& range : request.ranges) {
    store::ListObjects list = range.list;
    list.locked = true;
    list.limit = limit_of(range);
    DRUMLIN_ASSIGN(store::Listing page, store.ask(std::move(list), listing_call(call)));
    store::RangeResult& result = out.emplace_back();
    result.state = holds(range, page) ? State::kHolds : State::kFails;
    if (range.kind == RangeKind::kDelete) {
      to_delete += page.items.size();
      if (page.truncated || to_delete > store::kMaxRangeKeys) return deletes_too_many();
      DRUMLIN_ASSIGN(result.deleted,
                     check_deletion(access, range.list.bucket, page, call, written));
    }
    if (range.kind == RangeKind::kRead) result.page = std::move(page);
  }
  if (request.name && store::encode(out).size() > kMaxKeptRangeBytes) {
    return Status(Code::kTooLarge,
                  "nothing was done: with x-drumlin-request-id and writes a request reads at most "
                  "64 KiB of ranges, which are kept for retries; list first, and send the digest "
                  "as a condition");
  }
  return out;
}

}  // namespace drumlin::router
