// The fields of protocol.h, for encode_value() and decode_value().
#pragma once

#include "backup/protocol.h"
#include "shard/consumers/codec.h"
#include "shard/txn/codec.h"
#include "shard/users/codec.h"

namespace drumlin::backup {

constexpr bool is_valid(Version::What what) {
  return what <= Version::What::kRemoved;
}

template <typename A>
void fields(A& /*a*/, Nothing& /*v*/) {}
template <typename A>
void fields(A& a, Partition& v) {
  a(v.bucket, v.incarnation, v.number);
}
template <typename A>
void fields(A& a, Version& v) {
  a(v.what, v.key, v.object, v.body, v.parts, v.time, v.serial, v.batch);
  a.required(128, "lost bodies", v.lost);
}
template <typename A>
void fields(A& a, Cut& v) {
  a(v.time, v.applied, v.settled, v.buckets, v.users);
}
template <typename A>
void fields(A& a, TakeCut& v) {
  a(v.only_catalogue);
}
template <typename A>
void fields(A& a, Enrolment& v) {
  a(v.id, v.cursors);
}
template <typename A>
void fields(A& a, Enrol& v) {
  a(v.bucket, v.incarnation, v.backup);
}
template <typename A>
void fields(A& a, Withdraw& v) {
  a(v.bucket, v.backup);
}
template <typename A>
void fields(A& a, Scanned& v) {
  a(v.versions, v.last_key, v.last_rank);
}
template <typename A>
void fields(A& a, Scan& v) {
  a(v.partition, v.after_key, v.after_rank);
  a.added(1, v.takes_lost);
}
template <typename A>
void fields(A& a, Logged& v) {
  a(v.changes, v.through);
}
template <typename A>
void fields(A& a, ReadLog& v) {
  a(v.partition, v.backup, v.id, v.after, v.until);
  a.added(1, v.takes_lost);
}
template <typename A>
void fields(A& a, Chunk& v) {
  a(v.bytes);
}
template <typename A>
void fields(A& a, ReadChunk& v) {
  a(v.partition, v.body, v.number, v.size);
}
template <typename A>
void fields(A& a, Confirm& v) {
  a(v.partition, v.backup, v.id, v.through, v.settled);
}
template <typename A>
void fields(A& a, WriteUsers& v) {
  a(v.table);
}
template <typename A>
void fields(A& a, BeginBucket& v) {
  a(v.bucket, v.restore);
}
template <typename A>
void fields(A& a, SetItem& v) {
  a(v.bucket, v.item, v.value);
}
template <typename A>
void fields(A& a, Draft& v) {
  a(v.body);
}
template <typename A>
void fields(A& a, BeginDraft& v) {
  a(v.partition);
}
template <typename A>
void fields(A& a, WriteChunk& v) {
  a(v.partition, v.body, v.number, v.label, v.bytes);
  a.added(1, v.chunk_bytes);
}
template <typename A>
void fields(A& a, FinishDraft& v) {
  a(v.partition, v.body);
}
template <typename A>
void fields(A& a, WriteVersions::Item& v) {
  a(v.version, v.large);
}
template <typename A>
void fields(A& a, WriteVersions& v) {
  a(v.partition, v.items);
}

}  // namespace drumlin::backup
