// The fields of shard/registry/types.h.
#pragma once

#include "shard/codec.h"
#include "shard/registry/types.h"

namespace drumlin::shard {

template <typename A>
void fields(A& a, StoredRegistry& v) {
  a(v.version, v.bytes);
}
template <typename A>
void fields(A& a, PutRegistry& v) {
  a(v.expected, v.next);
}
template <typename A>
void fields(A& a, GetRegistry& v) {
  a(v.known);
}

}  // namespace drumlin::shard
