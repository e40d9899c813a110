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

// Comes first: chunks_in() reads no more of a command without large bodies.
template <typename A>
void large_bodies(A& a, const std::vector<Operation>& operations, bool& any) {
  any = std::any_of(operations.begin(), operations.end(),
                    [](const Operation& op) { return !op.large.empty(); });
  a(any);
}
void fields(auto& a, Prepare& v) {
  bool any_large = false;
  large_bodies(a, v.operations, any_large);
  a(v.id, v.others, v.operations, v.waits, v.request);
  a.required(128, "staged", v.staged, kKeyPrimitives);
  a.added(2, v.numbers, kKeyPrimitives);
}
template <typename A>
void fields(A& /*a*/, Fence& /*v*/) {}

}  // namespace drumlin::shard
