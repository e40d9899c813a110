// The fields of types.h. Internal to the room.
#pragma once

#include "shard/codec.h"
#include "shard/feed/types.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {

constexpr bool is_valid(Event::What what) {
  return what >= Event::What::kWritten && what <= Event::What::kVersionDeleted;
}

void fields(auto& a, Era& v) {
  a(v.first, v.base);
}
void fields(auto& a, Eras& v) {
  a(v.each);
}
void fields(auto& a, FormerObject& v) {
  a(v.version, v.id, v.etag, v.size);
  a.added(1, v.source_id, kImports);
}
void fields(auto& a, Resent& v) {
  a(v.consumer, v.time);
}
void fields(auto& a, Event& v) {
  a(v.what, v.by, v.key, v.version, v.named, v.etag, v.size, v.time, v.transaction, v.before);
  a.added(1, v.serial, kCapture);
  a.added(2, v.image, kCapture);
  a.added(3, v.prepared, kCapture);
  a.added(4, v.open, kCapture);
  a.added(5, v.content_type, kEventDetails);
  a.added(6, v.user, kEventDetails);
  a.added(7, v.value, kKeyPrimitives);
  a.added(8, v.created, kKeyPrimitives);
  a.added(9, v.resent, kKeyPrimitives);
}
void fields(auto& a, TrimFeed& v) {
  a(v.bucket, v.incarnation, v.before, v.max_bytes);
  a.added(1, v.consumer_bytes, kCapture);
}
void fields(auto& a, ReadFeed& v) {
  a(v.bucket, v.incarnation, v.after, v.limit, v.prefix, v.tell);
}
void fields(auto& a, ReadFeedReply::Item& v) {
  a(v.index, v.event);
}
void fields(auto& a, ReadFeedReply& v) {
  a(v.code, v.detail, v.records, v.since, v.through, v.more, v.items);
  a.added(1, v.open, kCapture);
  a.added(2, v.eras.each, kVersionsAfterRestore);
}

}  // namespace drumlin::shard
