// The queries by which a site gets a lost body from the other (types.h).
#include "shard/large/parts.h"
#include "shard/read.h"
#include "shard/site/items.h"
#include "shard/tiers/rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxLocatedItems = 512;
constexpr size_t kMaxLocatedBodies = 4096;  // the last version may exceed it

// Nothing: there is no such version, or it has no body.
Result<std::optional<ObjectRecord>> version_with_body(const Source& from, std::string_view item) {
  const std::optional<ObjectRecord> none;
  if (kind_of_item(item) != ItemKind::kVersion) return none;
  const VersionName name = VersionName::parse(item);
  DRUMLIN_ASSIGN(auto found,
                 find_version(from.view, from.keys, name.incarnation, name.key, name.id));
  if (!found) return none;
  VersionItem version = VersionItem::of(std::move(*found));
  if (!version.has_body()) return none;
  return std::optional(std::move(version.kept.object));
}

Status locate_bodies_of(const Source& from, const std::string& item, LocatedBodies& out) {
  DRUMLIN_ASSIGN(const auto object, version_with_body(from, item));
  if (!object) return {};
  BodyPlace place{item, content_of(*object), 0};
  if (object->body.kind == BodyKind::kInline) out.each.push_back({object->body, place});
  const auto parts = parts_of(from.view, from.keys, object->body, false);
  // One version without its rows must not keep the others from being repaired.
  if (parts.is(Code::kCorrupt)) return {};
  DRUMLIN_TRY(parts.status());
  for (const ObjectPart& part : *parts) {
    BodyId body{from.keys.shard(), part.body, BodyKind::kLarge, 0};
    if (part.body != 0) out.each.push_back({body, place});
    DRUMLIN_ASSIGN(const auto moved, read_relocation(from.view, from.keys, part.body));
    body.index = moved ? moved->local : 0;
    if (body.index != 0 && body.index != part.body) out.each.push_back({body, place});
    ++place.part;
  }
  return {};
}

}  // namespace

Result<std::string> answer(const Source& from, const LocateBodies& locate) {
  DRUMLIN_ASSIGN(const ItemList items, list_items(from.view, from.keys, std::nullopt, locate.after,
                                                  {}, kMaxLocatedItems));
  LocatedBodies out{{}, items.last};
  for (const auto& [name, hash] : items.hashes) {
    DRUMLIN_TRY(locate_bodies_of(from, name, out));
    if (out.each.size() < kMaxLocatedBodies) continue;
    out.last = name;
    break;
  }
  return encode_value(out);
}

Result<std::string> answer(const Source& from, const FindPart& find) {
  FoundPart out;
  DRUMLIN_ASSIGN(const auto object, version_with_body(from, find.place.name));
  if (!object || content_of(*object) != find.place.content) return encode_value(out);
  if (object->body.kind == BodyKind::kInline) {
    if (from.bodies == nullptr || !from.bodies->read) return encode_value(out);
    DRUMLIN_ASSIGN(const Blob bytes, from.bodies->read(object->body, object->size));
    out.bytes = bytes.view();
    return encode_value(out);
  }
  DRUMLIN_ASSIGN(auto parts, parts_of(from.view, from.keys, object->body, false));
  if (find.place.part >= parts.size()) return encode_value(out);
  ObjectPart& part = parts[find.place.part];
  DRUMLIN_ASSIGN(const auto body, describe_body(from.view, from.keys, part.body));
  if (body) out.large = SourcePart{std::move(part), body->size, digest_of(*body)};
  return encode_value(out);
}

}  // namespace drumlin::shard
