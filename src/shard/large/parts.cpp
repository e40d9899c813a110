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

uint64_t own_bytes(const ObjectParts& list) {
  uint64_t out = 0;
  for (const ObjectPart& part : list.parts)
    out += part.size;
  return out;
}

// REQUIRES: the list has a previous body.
ObjectParts::Shortcut longest_step(const ObjectParts& list) {
  return list.shortcut.value_or(ObjectParts::Shortcut{list.previous.value()});
}

// A body in the chain of an object's appends.
struct Link {
  BodyId body;
  uint64_t end = 0;  // the offset in the object at which its parts end
};

// The earliest body of the chain that has all bytes before `wanted_end`.
Result<Link> link_for(const kv::View& view, const Keys& keys, Link at, uint64_t wanted_end) {
  while (at.body.kind == BodyKind::kParts && at.end > wanted_end) {
    DRUMLIN_ASSIGN(const ObjectParts list, list_of(view, keys, at.body, false));
    const uint64_t begin = at.end - std::min(at.end, own_bytes(list));
    if (!list.previous || begin < wanted_end) break;
    const ObjectParts::Shortcut far = longest_step(list);
    at = begin - wanted_end >= far.bytes ? Link{far.body, begin - far.bytes}
                                         : Link{*list.previous, begin};
  }
  return at;
}

// The last parts of the body `id`, in order, which have at least `bytes`. `whole`: the body of the
// object, which may have later parts.
Result<std::vector<ObjectPart>> last_parts(const kv::View& view, const Keys& keys, const BodyId& id,
                                           const BodyId& whole, bool sealed, uint64_t bytes) {
  std::vector<ObjectPart> out;
  uint64_t found = 0;
  for (std::optional<BodyId> next = id; next && found < bytes;) {
    DRUMLIN_ASSIGN(ObjectParts list, list_of(view, keys, *next, sealed));
    for (auto part = list.parts.rbegin(); part != list.parts.rend(); ++part) {
      found += part->size;
      if (*next != whole && part->number == 0) part->number = 1;  // it is no longer the only one
      out.push_back(std::move(*part));
    }
    next = list.previous;
  }
  std::ranges::reverse(out);
  return out;
}

}  // namespace

Result<std::optional<ObjectParts::Shortcut>> shortcut_after(const kv::View& view, const Keys& keys,
                                                            const ObjectParts& former) {
  const std::optional<ObjectParts::Shortcut> none;
  if (!former.previous) return none;
  const ObjectParts::Shortcut first = longest_step(former);
  if (first.body.kind != BodyKind::kParts) return none;
  DRUMLIN_ASSIGN(const ObjectParts middle, list_of(view, keys, first.body, false));
  if (!middle.previous) return none;
  const ObjectParts::Shortcut second = longest_step(middle);
  if (first.steps != second.steps) return none;
  return std::optional(
      ObjectParts::Shortcut{second.body, 1 + first.steps + second.steps,
                            own_bytes(former) + first.bytes + own_bytes(middle) + second.bytes});
}

Result<std::vector<ObjectPart>> parts_of(const kv::View& view, const Keys& keys, const BodyId& id,
                                         bool sealed) {
  return last_parts(view, keys, id, id, sealed, UINT64_MAX);
}

Result<std::string> with_parts(const kv::View& view, const Keys& keys, std::string_view answer,
                               uint64_t first, uint64_t count) {
  DRUMLIN_ASSIGN(GetObjectReply reply, decode_get_object_reply(answer));
  if (!reply.object) return encode(reply);
  const ObjectRecord& object = *reply.object;
  const bool whole = first == 0 && count == object.size;
  DRUMLIN_ASSIGN(const Link last, link_for(view, keys, {object.body, object.size}, first + count));
  DRUMLIN_ASSIGN(std::vector<ObjectPart> all,
                 last_parts(view, keys, last.body, object.body, !object.attributes.seal.empty(),
                            whole ? UINT64_MAX : last.end - first));
  if (whole) {
    reply.parts = std::move(all);
    return encode(reply);
  }
  uint64_t at = last.end;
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
