// The fields of types.h. Internal to the room.
#pragma once

#include <algorithm>

#include "shard/codec.h"
#include "shard/large/types.h"

namespace drumlin::shard {

template <typename A>
void fields(A& a, Coding& v) {
  a(v.attempt, v.set, v.crcs);
}
template <typename A>
void fields(A& a, LargeBody& v) {
  a(v.number, v.size, v.chunk_bytes, v.crcs);
  a.required(128, "erasure coding", v.coding, kErasureCoding);
  if (!v.sound()) a.fail();
}
template <typename A>
void fields(A& a, ObjectPart& v) {
  a(v.number, v.body, v.size, v.chunk_bytes, v.checksums);
  a.required(128, "sealed as", v.sealed_as, kCapture);
  a.added(1, v.onto, kSharedParts);
}
template <typename A>
void fields(A& a, ObjectParts& v) {
  a(v.parts);
  a.required(128, "appended parts", v.previous, kAppends);
  a.added(1, v.earlier, kAppends);
  a.added(2, v.shortcut, kShortcuts);
}
template <typename A>
void fields(A& a, SharedBody& v) {
  a(v.owners);
  a.added(1, v.waiting, kSharedParts);
}
template <typename A>
void fields(A& a, Draft& v) {
  a(v.node, v.boot, v.begun);
}
template <typename A>
void fields(A& a, Upload& v) {
  a(v.bucket, v.attributes, v.checksum, v.begun);
}
template <typename A>
void fields(A& a, Part& v) {
  a(v.number, v.etag, v.checksums, v.body, v.size, v.chunk_bytes, v.modified);
}
template <typename A>
void fields(A& a, BeginBody& v) {
  a(v.bucket, v.incarnation, v.epoch, v.node, v.boot);
}
template <typename A>
void fields(A& a, DropBody& v) {
  a(v.number);
}
template <typename A>
void fields(A& a, BeginUpload& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.attributes, v.checksum);
}
template <typename A>
void fields(A& a, PutPart& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.upload, v.part, v.etag, v.checksums, v.body);
}
template <typename A>
void fields(A& a, AbortUpload& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.upload);
}
template <typename A>
void fields(A& a, ChosenPart& v) {
  a(v.number, v.body);
}
template <typename A>
void fields(A& a, ListUploads& v) {
  a(v.bucket, v.incarnation, v.epoch, v.prefix, v.after, v.after_upload, v.limit);
}
template <typename A>
void fields(A& a, ListedUpload& v) {
  a(v.key, v.upload, v.begun);
  a.added(1, v.owner, kAccessLists);
  a.added(2, v.checksum, kAccessLists);
}
// If one of the uploads has a storage class, all have one behind the rest, as with ListedKey.
template <typename A>
void fields(A& a, ListUploadsReply& v) {
  constexpr uint8_t kMore = 1, kClassed = 0x80;
  const auto has_class = [](const ListedUpload& item) { return !item.storage_class.empty(); };
  uint8_t end = v.more ? kMore : 0;
  if (std::any_of(v.items.begin(), v.items.end(), has_class)) end |= kClassed;
  a(v.code, v.detail, v.items, end);
  v.more = (end & kMore) != 0;
  const bool classed = (end & kClassed) != 0;
  if (classed) {
    for (ListedUpload& item : v.items)
      a(item.storage_class);
  }
  const bool some = std::any_of(v.items.begin(), v.items.end(), has_class);
  if ((end & ~(kMore | kClassed)) != 0 || classed != some) a.fail();
}
template <typename A>
void fields(A& a, ListParts& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.upload, v.after, v.limit);
}
template <typename A>
void fields(A& a, ListPartsReply& v) {
  a(v.code, v.detail, v.upload, v.parts, v.more);
}

}  // namespace drumlin::shard
