#include "replica/packs/inline_reader.h"

#include <utility>

namespace drumlin::replica {

InlineReader::InlineReader(const bodies::BodyStore& store, const kv::View& view,
                           const shard::Shard& shard, PackedReads& packed)
    : store_(store), view_(view), shard_(shard), packed_(packed) {
  packed.wanted.clear();
  packed.met_lost_body = false;
}

Result<Blob> InlineReader::read_packed(const shard::PlacedBody& body, uint64_t first,
                                       uint64_t count) {
  const auto fetched = packed_.fetched.find(body.place);
  if (fetched == packed_.fetched.end()) {
    packed_.wanted.push_back(body);
    return Blob();
  }
  const Result<Blob>& bytes = fetched->second;
  if (bytes.is(Code::kCorrupt)) packed_.met_lost_body = true;
  DRUMLIN_TRY(bytes.status());
  return bytes->share(bytes->view().substr(first, count));
}

Result<Blob> InlineReader::read(const shard::BodyId& id, uint64_t size, uint64_t first,
                                uint64_t count) {
  const shard::Keys& keys = shard_.keys();
  if (shard_.packs().covers(size)) {
    const shard::InlineId name = shard::InlineId::of(id);
    DRUMLIN_ASSIGN(const auto member, shard::read_member(view_, keys, name));
    if (member && member->size == size) return read_packed({name, *member}, first, count);
  }
  auto body = store_.read({id.shard, keys.generation(), id.index, id.ordinal}, first, count, view_);
  if (body.is(Code::kNotFound)) {
    packed_.met_absent_body = true;
    return Status(Code::kCorrupt, "a body is missing: " + body.status().message());
  }
  if (body.ok() && body->size() != count)
    return Status(Code::kCorrupt, "a body is shorter than its record says");
  return body;
}

Result<Blob> InlineReader::read_whole(const shard::BodyId& id, uint64_t size) {
  DRUMLIN_ASSIGN(Blob body, read(id, size, 0, size));
  return body.empty() ? Blob(std::string(size, '\0')) : std::move(body);
}

Result<Blob> InlineReader::read_several(std::string_view reply,
                                        const std::vector<std::string>& values,
                                        uint64_t max_bytes) {
  DRUMLIN_ASSIGN(const auto found, shard::decode_get_objects_reply(reply));
  std::string bodies;
  for (size_t i = 0; i < found.items.size(); ++i) {
    const auto& object = found.items[i].object;
    if (!object || object->body.kind != shard::BodyKind::kInline || object->size == 0) continue;
    if (bodies.size() + object->size > max_bytes) break;
    bodies += values[i];
    if (!values[i].empty()) continue;
    DRUMLIN_ASSIGN(const Blob body, read_whole(object->body, object->size));
    bodies += body.view();
  }
  return Blob(std::move(bodies));
}

}  // namespace drumlin::replica
