// The fields of shard/registry/types.h.
#pragma once

#include "shard/codec.h"
#include "shard/registry/types.h"

namespace drumlin::shard {

void fields(auto& a, StoredRegistry& v) {
  a(v.version, v.bytes);
}
void fields(auto& a, PutRegistry& v) {
  a(v.expected, v.next);
}
void fields(auto& a, GetRegistry& v) {
  a(v.known);
}

}  // namespace drumlin::shard
