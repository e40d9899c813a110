#include "shard/packs/inline_owners.h"

#include <algorithm>
#include <array>
#include <set>

#include "shard/buckets/namespaces.h"
#include "shard/objects/versions.h"
#include "shard/read_value.h"
#include "shard/site/items.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

// In the order of their keys.
std::array<std::string, 5> classes_of_owners(const Keys& keys) {
  return {keys.all_prepared(), keys.all_staged(), keys.all_objects(), keys.all_versions(),
          keys.all_held()};
}

Status add_inline_bodies(const Keys& keys, const kv::Cursor& row, std::vector<OwnedInline>& out) {
  const auto add = [&out](const auto& object, uint64_t incarnation) {
    if (object.body.kind == BodyKind::kInline && object.body_bytes() > 0)
      out.push_back({InlineId::of(object.body), object.body_bytes(), incarnation});
  };
  const std::string_view rest = row.key().substr(Keys::kPrefixBytes + 1);
  if (row.key().starts_with(keys.all_prepared())) {
    DRUMLIN_ASSIGN(const auto prepared, decode_value<Prepared>(row.value(), "transaction"));
    for (const PreparedWrite& write : prepared.writes)
      add(write, write.incarnation);
  } else if (row.key().starts_with(keys.all_staged())) {
    DRUMLIN_ASSIGN(const auto staged, decode_value<StagedItem>(row.value(), "staged item"));
    DRUMLIN_ASSIGN(const auto object, body_of_staged(rest, staged));
    if (object) add(*object, VersionName::parse(rest.substr(sizeof(uint64_t))).incarnation);
  } else if (row.key().starts_with(keys.all_versions())) {
    DRUMLIN_ASSIGN(const auto kept, decode_value<KeptVersion>(row.value(), "version"));
    if (!kept.marker) add(kept.object, Reader(rest).u64_be());
  } else {
    DRUMLIN_ASSIGN(const auto object, decode_value<ObjectRecord>(row.value(), "object record"));
    add(object, Reader(rest).u64_be());
  }
  return {};
}

Result<std::set<uint64_t>> incarnations_of_namespaces(const kv::View& view, const Keys& keys) {
  std::set<uint64_t> out;
  DRUMLIN_TRY(each_row<BucketRow>(view, keys.row(kNamespaceMark), [&](auto, const BucketRow& row) {
    out.insert(row.incarnation);
    return Status();
  }));
  return out;
}

}  // namespace

Status each_inline_body(const kv::View& view, const Keys& keys,
                        const std::function<Status(const OwnedInline&)>& visit) {
  std::vector<OwnedInline> bodies;
  for (const std::string& prefix : classes_of_owners(keys)) {
    const auto cursor = view.cursor(prefix, Keys::after_prefix(prefix));
    for (; cursor->valid(); cursor->next()) {
      bodies.clear();
      DRUMLIN_TRY(add_inline_bodies(keys, *cursor, bodies));
      for (const OwnedInline& body : bodies)
        DRUMLIN_TRY(visit(body));
    }
    DRUMLIN_TRY(cursor->status());
  }
  return {};
}

Result<InlinePage> read_inline_page(const kv::View& view, const Keys& keys, std::string_view after,
                                    uint32_t rows) {
  InlinePage out;
  const std::string first = keys.all() + std::string(after) + '\0';
  for (const std::string& prefix : classes_of_owners(keys)) {
    const std::string end = Keys::after_prefix(prefix);
    if (first >= end || rows == 0) continue;
    const auto cursor = view.cursor(std::max(first, prefix), end);
    for (; cursor->valid() && rows > 0; cursor->next()) {
      DRUMLIN_TRY(add_inline_bodies(keys, *cursor, out.bodies));
      if (--rows == 0) out.last = cursor->key().substr(Keys::kPrefixBytes);
    }
    DRUMLIN_TRY(cursor->status());
  }
  DRUMLIN_ASSIGN(const auto namespaces, incarnations_of_namespaces(view, keys));
  std::erase_if(out.bodies,
                [&](const OwnedInline& body) { return namespaces.contains(body.incarnation); });
  return out;
}

}  // namespace drumlin::shard
