// The fields of types.h. Internal to the room.
#pragma once

#include "shard/backups/types.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {

template <typename A>
void fields(A& a, ReleaseHeld& v) {
  a(v.incarnation, v.bodies);
}
template <typename A>
void fields(A& a, GetPosition& v) {
  a(v.pause_ms);
}
template <typename A>
void fields(A& a, LogPosition& v) {
  a(v.applied, v.settled, v.prepared, v.decided);
}

}  // namespace drumlin::shard
