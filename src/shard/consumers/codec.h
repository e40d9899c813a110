// The fields of types.h. Internal to the room.
#pragma once

#include "shard/consumers/types.h"
#include "shard/feed/codec.h"

namespace drumlin::shard {

constexpr bool is_valid(LeaseFor purpose) {
  return purpose <= LeaseFor::kSetAside;
}

template <typename A>
void fields(A& a, FeedCursor& v) {
  a(v.index, v.serial);
  a.added(1, v.base, kVersionsAfterRestore);
}
template <typename A>
void fields(A& a, Attempts::Range& v) {
  a(v.through, v.times);
}
template <typename A>
void fields(A& a, Attempts& v) {
  a(v.ranges, v.leased, v.alone, v.lost_leases);
}
template <typename A>
void fields(A& a, Consumer& v) {
  a(v.name, v.id, v.acked, v.lease, v.leased_until, v.turn, v.failures, v.error, v.saved);
  a.added(1, v.attempts, kKeyPrimitives);
}
template <typename A>
void fields(A& a, ConsumerList& v) {
  a(v.each);
}
template <typename A>
void fields(A& a, LeaseTerms& v) {
  a(v.bucket, v.group.prefix, v.group.max_attempts, v.limit, v.purpose, v.only_partition);
}
template <typename A>
void fields(A& a, LeaseFeed& v) {
  a(v.incarnation, v.consumer, v.ms, v.expired_turn);
  a.added(1, v.terms, kKeyPrimitives);
}
template <typename A>
void fields(A& a, ExtendLease& v) {
  a(v.incarnation, v.consumer, v.id, v.lease, v.ms);
}
template <typename A>
void fields(A& a, ResendEvent& v) {
  a(v.bucket, v.incarnation, v.consumer, v.event);
}
template <typename A>
void fields(A& a, AckFeed& v) {
  a(v.bucket, v.incarnation, v.consumer, v.id, v.lease, v.through, v.hold_ms, v.error, v.saved);
  a.added(1, v.unused, kKeyPrimitives);
}
template <typename A>
void fields(A& a, ReadConsumers& v) {
  a(v.bucket, v.incarnation, v.epoch, v.consumer, v.limit, v.after, v.tell);
  a.added(1, v.only_leased, kKeyPrimitives);
}
template <typename A>
void fields(A& a, ReadConsumersReply::Progress& v) {
  a(v.consumer, v.lag, v.oldest, v.free_at, v.left_ms);
}
template <typename A>
void fields(A& a, ReadConsumersReply& v) {
  a(v.code, v.consumers, v.missed, v.items, v.through);
  a.added(1, v.eras.each, kVersionsAfterRestore);
  a.added(2, v.counts_attempts, kKeyPrimitives);
}

}  // namespace drumlin::shard
