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
void fields(auto& a, Partition& v) {
  a(v.bucket, v.incarnation, v.number);
}
void fields(auto& a, Version& v) {
  a(v.what, v.key, v.object, v.body, v.parts, v.time, v.serial, v.batch);
  a.required(128, "lost bodies", v.lost);
}
void fields(auto& a, Cut& v) {
  a(v.time, v.applied, v.settled, v.buckets, v.users);
}
void fields(auto& a, TakeCut& v) {
  a(v.only_catalogue);
}
void fields(auto& a, Enrolment& v) {
  a(v.id, v.cursors);
}
void fields(auto& a, Enrol& v) {
  a(v.bucket, v.incarnation, v.backup);
}
void fields(auto& a, Withdraw& v) {
  a(v.bucket, v.backup);
}
void fields(auto& a, Scanned& v) {
  a(v.versions, v.last_key, v.last_rank);
}
void fields(auto& a, Scan& v) {
  a(v.partition, v.after_key, v.after_rank);
  a.added(1, v.takes_lost);
}
void fields(auto& a, Logged& v) {
  a(v.changes, v.through);
}
void fields(auto& a, ReadLog& v) {
  a(v.partition, v.backup, v.id, v.after, v.until);
  a.added(1, v.takes_lost);
}
void fields(auto& a, Chunk& v) {
  a(v.bytes);
}
void fields(auto& a, ReadChunk& v) {
  a(v.partition, v.body, v.number, v.size);
}
void fields(auto& a, Confirm& v) {
  a(v.partition, v.backup, v.id, v.through, v.settled);
}
void fields(auto& a, WriteUsers& v) {
  a(v.table);
}
void fields(auto& a, BeginBucket& v) {
  a(v.bucket, v.restore);
}
void fields(auto& a, SetItem& v) {
  a(v.bucket, v.item, v.value);
}
void fields(auto& a, Draft& v) {
  a(v.body);
}
void fields(auto& a, BeginDraft& v) {
  a(v.partition);
}
void fields(auto& a, WriteChunk& v) {
  a(v.partition, v.body, v.number, v.label, v.bytes);
  a.added(1, v.chunk_bytes);
}
void fields(auto& a, FinishDraft& v) {
  a(v.partition, v.body);
}
void fields(auto& a, WriteVersions::Item& v) {
  a(v.version, v.large);
}
void fields(auto& a, WriteVersions& v) {
  a(v.partition, v.items);
}

}  // namespace drumlin::backup
