// The fields of types.h. Internal to the room.
#pragma once

#include "shard/consumers/types.h"
#include "shard/feed/codec.h"

namespace drumlin::shard {

constexpr bool is_valid(LeaseFor purpose) {
  return purpose <= LeaseFor::kSetAside;
}

void fields(auto& a, FeedCursor& v) {
  a(v.index, v.serial);
  a.added(1, v.base, kVersionsAfterRestore);
}
void fields(auto& a, Attempts::Range& v) {
  a(v.through, v.times);
}
void fields(auto& a, Attempts& v) {
  a(v.ranges, v.leased, v.alone, v.lost_leases);
}
void fields(auto& a, Consumer& v) {
  a(v.name, v.id, v.acked, v.lease, v.leased_until, v.turn, v.failures, v.error, v.saved);
  a.added(1, v.attempts, kKeyPrimitives);
}
void fields(auto& a, ConsumerList& v) {
  a(v.each);
}
void fields(auto& a, LeaseTerms& v) {
  a(v.bucket, v.group.prefix, v.group.max_attempts, v.limit, v.purpose, v.only_partition);
}
void fields(auto& a, LeaseFeed& v) {
  a(v.incarnation, v.consumer, v.ms, v.expired_turn);
  a.added(1, v.terms, kKeyPrimitives);
}
void fields(auto& a, ExtendLease& v) {
  a(v.incarnation, v.consumer, v.id, v.lease, v.ms);
}
void fields(auto& a, ResendEvent& v) {
  a(v.bucket, v.incarnation, v.consumer, v.event);
}
void fields(auto& a, AckFeed& v) {
  a(v.bucket, v.incarnation, v.consumer, v.id, v.lease, v.through, v.hold_ms, v.error, v.saved);
  a.added(1, v.unused, kKeyPrimitives);
}
void fields(auto& a, ReadConsumers& v) {
  a(v.bucket, v.incarnation, v.epoch, v.consumer, v.limit, v.after, v.tell);
  a.added(1, v.only_leased, kKeyPrimitives);
}
void fields(auto& a, ReadConsumersReply::Progress& v) {
  a(v.consumer, v.lag, v.oldest, v.free_at, v.left_ms);
}
void fields(auto& a, ReadConsumersReply& v) {
  a(v.code, v.consumers, v.missed, v.items, v.through);
  a.added(1, v.eras.each, kVersionsAfterRestore);
  a.added(2, v.counts_attempts, kKeyPrimitives);
}

}  // namespace drumlin::shard
