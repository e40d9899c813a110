// The fields of types.h. Internal to the room.
#pragma once

#include <algorithm>

#include "shard/codec.h"
#include "shard/large/codec.h"
#include "shard/txn/types.h"

namespace drumlin::shard {

constexpr bool is_valid(Operation::Kind kind) {
  return kind <= Operation::Kind::kDescribe;
}

}  // namespace drumlin::shard

namespace drumlin::txn {

void fields(auto& a, TransactionId& v) {
  a(v.anchor, v.node, v.boot, v.number);
}

}  // namespace drumlin::txn

namespace drumlin::shard {

void fields(auto& a, LargePiece& v) {
  a(v.number, v.checksums, v.body);
  a.added(1, v.sealed_as, kCapture);
}
void fields(auto& a, RestoredVersion& v) {
  a(v.rank, v.null);
  a.added(1, v.source_id, kImports);
  a.added(2, v.source_date, kImports);
}
void fields(auto& a, Addition& v) {
  a(v.amount, v.known_version, v.known);
}
void fields(auto& a, Operation& v) {
  a(v.kind, v.bucket, v.incarnation, v.epoch, v.key, v.when, v.attributes, v.body, v.large,
    v.modified);
  a.added(1, v.restored, kCapture);
  a.required(128, "add", v.add, kKeyPrimitives);
  a.required(129, "range", v.range, kKeyPrimitives);
}
void fields(auto& a, OperationResult& v) {
  a(v.code, v.detail, v.version);
  a.added(1, v.named, kConfiguration);
  a.added(2, v.sum, kKeyPrimitives);
}
void fields(auto& a, NamedAnswer& v) {
  a(v.results);
  a.added(1, v.note);
  a.added(2, v.ranges);
}
// Comes first: chunks_in() reads no more of a command without large bodies.
template <typename A>
void large_bodies(A& a, const std::vector<Operation>& operations, bool& any) {
  any = std::any_of(operations.begin(), operations.end(),
                    [](const Operation& op) { return !op.large.empty(); });
  a(any);
}
void fields(auto& a, Batch& v) {
  bool any_large = false;
  large_bodies(a, v.operations, any_large);
  a(v.operations, v.together, v.request);
}
void fields(auto& a, Prepare& v) {
  bool any_large = false;
  large_bodies(a, v.operations, any_large);
  a(v.id, v.others, v.operations, v.waits, v.request);
  a.required(128, "staged", v.staged, kKeyPrimitives);
  a.added(2, v.numbers, kKeyPrimitives);
}
void fields(auto& a, PreparedAt& v) {
  a(v.shard, v.index);
}
void fields(auto& a, Decide& v) {
  a(v.id, v.commit, v.request, v.answer, v.prepared);
  a.required(128, "withdraws", v.withdraws, kKeyPrimitives);
  a.added(1, v.date, kCommitTimes);
}
void fields(auto& a, Finish& v) {
  a(v.id, v.commit, v.prepared);
  a.added(1, v.date, kCommitTimes);
}
void fields(auto& a, Forget& v) {
  a(v.ids);
}
template <typename A>
void fields(A& /*a*/, Fence& /*v*/) {}
void fields(auto& a, Claim& v) {
  a(v.name, v.exclusive, v.all);
  a.added(1, v.end, kKeyPrimitives);
}
void fields(auto& a, PreparedWrite& v) {
  a(v.kind, v.bucket, v.incarnation, v.key, v.attributes, v.size, v.body, v.modified);
  a.added(1, v.versioning, kConfiguration);
  a.added(2, v.value, kKeyPrimitives);
  a.added(3, v.range, kKeyPrimitives);
}
void fields(auto& a, Prepared& v) {
  a(v.id, v.index, v.others, v.claims, v.writes);
  a.added(1, v.author, kChangeFeeds);
  a.added(2, v.base, kVersionsAfterRestore);
  a.added(3, v.staged, kKeyPrimitives);
  a.added(4, v.numbers, kKeyPrimitives);
  a.added(5, v.date, kCommitTimes);
}
void fields(auto& a, Decided& v) {
  a(v.id, v.others, v.prepared);
  a.added(1, v.date, kCommitTimes);
}
void fields(auto& a, Dependencies& v) {
  a(v.each);
}

}  // namespace drumlin::shard
