// The fields of shard/coding/types.h.
#pragma once

#include "shard/coding/rows.h"
#include "shard/coding/types.h"
#include "shard/large/codec.h"

namespace drumlin::shard {

template <typename A>
void scheme_fields(A& a, coding::Scheme& v) {
  a(v.data, v.parity);
}
void fields(auto& a, Assignment& v) {
  a(v.node, v.number);
}
void fields(auto& a, Slot& v) {
  a(v.holder, v.successor);
}
void fields(auto& a, StripeSet& v) {
  scheme_fields(a, v.scheme);
  a(v.id, v.slots, v.bodies, v.bytes, v.fragment_bytes, v.retired);
  if (!v.scheme.sound() || v.slots.size() != v.scheme.slots()) a.fail();
}
void fields(auto& a, Stripes& v) {
  a(v.sets, v.attempt, v.attempt_set);
}
void fields(auto& a, RetiredBody& v) {
  a(v.body, v.since);
}
void fields(auto& a, FragmentName& v) {
  a(v.body, v.attempt, v.slot, v.assignment);
}
void fields(auto& a, BeginCoding& v) {
  scheme_fields(a, v.scheme);
  a(v.set, v.nodes);
}
void fields(auto& a, FinishCoding::Body& v) {
  a(v.number, v.crcs);
}
void fields(auto& a, FinishCoding& v) {
  a(v.attempt, v.bodies);
}
void fields(auto& a, MoveSlot& v) {
  a(v.set, v.slot, v.node);
}
void fields(auto& a, SwitchSlot& v) {
  a(v.set, v.slot, v.assignment);
}
void fields(auto& a, ForgetFragments::Body& v) {
  a(v.number, v.attempt);
}
void fields(auto& a, ForgetFragments& v) {
  a(v.bodies);
}

}  // namespace drumlin::shard
