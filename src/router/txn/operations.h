// The operations of a batch or transaction (store/transactions.h), by shard. Internal to this
// folder.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "router/txn/requests.h"

namespace drumlin::router {

// The operations of one shard, with the place of each in the request.
struct Part {
  std::vector<shard::Operation> operations;
  std::vector<size_t> places;
  shard::Author author = {};
  size_t bytes = 0;  // approximate size of the operations
  // A version has the index of its entry as its id, so an entry can add only one to a key. Where a
  // batch writes a key again, the next entry begins.
  std::vector<size_t> entry_ends = {};                         // except the last
  std::set<std::pair<std::string, std::string>> written = {};  // in the last entry

  // Call it before `op` is added.
  void note_version(const store::Operation& op) {
    if (op.kind == store::Operation::Kind::kCheck) return;
    if (written.emplace(op.bucket, op.key).second) return;
    entry_ends.push_back(operations.size());
    written = {{op.bucket, op.key}};
  }
};

struct TransactionRequests::Parts {
  std::map<uint32_t, Part> by_shard;
  std::map<std::string, shard::BucketRecord> records;  // of the operations' buckets, by name
  size_t indexed_bytes = 0;
  Quotas::Reservation room;
  // Only for kRepeatableBatch: why nothing may be written. A retry still gets its stored replies.
  Status refusal;
};

// Whether the shard has refused the operation because the bucket's record is outdated.
inline bool stale(const shard::OperationResult& result) {
  return result.code == Code::kAborted && result.detail != shard::Detail::kNone;
}

inline bool has_source(const store::Operation& op) {
  return op.from.has_value() || op.kind == store::Operation::Kind::kDescribe;
}

inline bool has_several_buckets(const std::vector<store::Operation>& all) {
  return std::ranges::any_of(
      all, [&](const store::Operation& op) { return op.bucket != all.front().bucket; });
}

void put_results(const shard::Reply& reply, const std::vector<size_t>& places,
                 store::Transacted& out);

}  // namespace drumlin::router
