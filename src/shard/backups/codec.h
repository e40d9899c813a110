// The fields of types.h. Internal to the room.
#pragma once

#include "shard/backups/types.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {

void fields(auto& a, ReleaseHeld& v) {
  a(v.incarnation, v.bodies);
}
void fields(auto& a, GetPosition& v) {
  a(v.pause_ms);
}
void fields(auto& a, LogPosition& v) {
  a(v.applied, v.settled, v.prepared, v.decided);
}

}  // namespace drumlin::shard
