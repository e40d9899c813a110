#include "shard/large/parts.h"

#include <algorithm>

#include "shard/large/codec.h"
#include "shard/query.h"
#include "shard/read_value.h"
#include "shard/tiers/rows.h"

namespace drumlin::shard {

Result<ObjectParts> list_of(const kv::View& view, const Keys& keys, const BodyId& id, bool sealed) {
  if (id.kind == BodyKind::kInline) return ObjectParts();
  if (id.kind == BodyKind::kLarge) {
    DRUMLIN_ASSIGN(const auto body, describe_body(view, keys, id.index));
    if (!body) return Status(Code::kCorrupt, "an object without its large body");
    return ObjectParts{{{0, body->number, body->clear_size(sealed), body->chunk_bytes, {}}}};
  }
  DRUMLIN_ASSIGN(auto list,
                 read_value<ObjectParts>(view, keys.parts_of_object(id), "parts of an object"));
  if (!list) return Status(Code::kCorrupt, "an object without its parts");
  return std::move(*list);
}

namespace {

// The last parts of a body, in order, which have at least `bytes`. Each append costs one row, so a
// reader of the end of an object does not read the others.
Result<std::vector<ObjectPart>> last_parts(const kv::View& view, const Keys& keys, const BodyId& id,
                                           bool sealed, uint64_t bytes) {
  std::vector<ObjectPart> out;
  uint64_t found = 0;
  for (std::optional<BodyId> next = id; next && found < bytes;) {
    DRUMLIN_ASSIGN(ObjectParts list, list_of(view, keys, *next, sealed));
    for (auto part = list.parts.rbegin(); part != list.parts.rend(); ++part) {
      found += part->size;
      if (*next != id && part->number == 0) part->number = 1;  // it is no longer the only one
      out.push_back(std::move(*part));
    }
    next = list.previous;
  }
  std::ranges::reverse(out);
  return out;
}

}  // namespace

Result<std::vector<ObjectPart>> parts_of(const kv::View& view, const Keys& keys, const BodyId& id,
                                         bool sealed) {
  return last_parts(view, keys, id, sealed, UINT64_MAX);
}

Result<std::string> with_parts(const kv::View& view, const Keys& keys, std::string_view answer,
                               uint64_t first, uint64_t count) {
  DRUMLIN_ASSIGN(GetObjectReply reply, decode_get_object_reply(answer));
  if (!reply.object) return encode(reply);
  const ObjectRecord& object = *reply.object;
  const bool whole = first == 0 && count == object.size;
  DRUMLIN_ASSIGN(std::vector<ObjectPart> all,
                 last_parts(view, keys, object.body, !object.attributes.seal.empty(),
                            whole ? UINT64_MAX : object.size - first));
  if (whole) {
    reply.parts = std::move(all);
    return encode(reply);
  }
  uint64_t at = object.size;
  for (const ObjectPart& part : all)
    at -= std::min(at, part.size);
  for (ObjectPart& part : all) {
    if (at >= first + count) break;
    at += part.size;
    if (at <= first) continue;
    const uint64_t before = at - part.size;
    if (reply.parts.empty() && before > 0) reply.parts.push_back({0, 0, before, 0, {}});
    part.checksums.clear();
    reply.parts.push_back(std::move(part));
  }
  return encode(reply);
}

}  // namespace drumlin::shard
