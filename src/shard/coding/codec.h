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
template <typename A>
void fields(A& a, Assignment& v) {
  a(v.node, v.number);
}
template <typename A>
void fields(A& a, Slot& v) {
  a(v.holder, v.successor);
}
template <typename A>
void fields(A& a, StripeSet& v) {
  scheme_fields(a, v.scheme);
  a(v.id, v.slots, v.bodies, v.bytes, v.fragment_bytes, v.retired);
  if (!v.scheme.sound() || v.slots.size() != v.scheme.slots()) a.fail();
}
template <typename A>
void fields(A& a, Stripes& v) {
  a(v.sets, v.attempt, v.attempt_set);
}
template <typename A>
void fields(A& a, RetiredBody& v) {
  a(v.body, v.since);
}
template <typename A>
void fields(A& a, FragmentName& v) {
  a(v.body, v.attempt, v.slot, v.assignment);
}
template <typename A>
void fields(A& a, BeginCoding& v) {
  scheme_fields(a, v.scheme);
  a(v.set, v.nodes);
}
template <typename A>
void fields(A& a, FinishCoding::Body& v) {
  a(v.number, v.crcs);
}
template <typename A>
void fields(A& a, FinishCoding& v) {
  a(v.attempt, v.bodies);
}
template <typename A>
void fields(A& a, MoveSlot& v) {
  a(v.set, v.slot, v.node);
}
template <typename A>
void fields(A& a, SwitchSlot& v) {
  a(v.set, v.slot, v.assignment);
}
template <typename A>
void fields(A& a, ForgetFragments::Body& v) {
  a(v.number, v.attempt);
}
template <typename A>
void fields(A& a, ForgetFragments& v) {
  a(v.bodies);
}

}  // namespace drumlin::shard
