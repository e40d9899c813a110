// The fields of protocol.h, for encode_value() and decode_value().
#pragma once

#include "backup/protocol.h"
#include "shard/consumers/types.h"
#include "shard/txn/codec.h"
#include "shard/users/codec.h"

namespace drumlin::backup {

constexpr bool is_valid(Version::What what) {
  return what <= Version::What::kRemoved;
}

template <typename A>
void fields(A& /*a*/, Nothing& /*v*/) {}

}  // namespace drumlin::backup
