#include "shard/objects/versions.h"

#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

constexpr char kWhat[] = "version of an object";

Result<std::optional<FoundVersion>> kept_at(const kv::View& view, const Keys& keys,
                                            uint64_t incarnation, const std::string& key,
                                            uint64_t rank) {
  DRUMLIN_ASSIGN(auto kept,
                 read_value<KeptVersion>(view, keys.version(incarnation, key, rank), kWhat));
  if (!kept) return std::optional<FoundVersion>();
  return std::optional(FoundVersion{std::move(*kept), rank});
}

}  // namespace

Result<std::optional<FoundVersion>> find_version(const kv::View& view, const Keys& keys,
                                                 uint64_t incarnation, const std::string& key,
                                                 uint64_t id) {
  DRUMLIN_ASSIGN(auto present,
                 read_value<ObjectRecord>(view, keys.object(incarnation, key), "object record"));
  if (present && present->id == id) {
    return std::optional(FoundVersion{{std::move(*present), false}, std::nullopt});
  }
  if (id != 0) return kept_at(view, keys, incarnation, key, id);
  DRUMLIN_ASSIGN(const auto rank, view.get(keys.null_version(incarnation, key)));
  if (!rank) return std::optional<FoundVersion>();
  return kept_at(view, keys, incarnation, key, Reader(*rank).u64());
}

Result<std::optional<uint64_t>> find_source_id(const kv::View& view, const Keys& keys,
                                               uint64_t incarnation, const std::string& key,
                                               std::string_view source_id) {
  DRUMLIN_ASSIGN(const auto id, view.get(keys.source_id(incarnation, key, source_id)));
  if (!id) return std::optional<uint64_t>();
  return std::optional(Reader(*id).u64());
}

Result<std::optional<FoundVersion>> latest_kept(const kv::View& view, const Keys& keys,
                                                uint64_t incarnation, const std::string& key) {
  const std::string rows = keys.versions_of(incarnation, key);
  const auto cursor = view.cursor(rows, Keys::after_prefix(rows));
  DRUMLIN_TRY(cursor->status());
  if (!cursor->valid()) return std::optional<FoundVersion>();
  DRUMLIN_ASSIGN(KeptVersion kept, decode_value<KeptVersion>(cursor->value(), kWhat));
  const uint64_t rank = ~Reader(cursor->key().substr(rows.size())).u64_be();
  return std::optional(FoundVersion{std::move(kept), rank});
}

Result<std::string> check_versions(const kv::View& view, const Keys& keys) {
  std::string wrong;
  std::string last;  // the row of the key before
  const auto check = [&](Reader row, const KeptVersion& kept) -> Status {
    const uint64_t incarnation = row.u64_be();
    const std::string key(row.raw(row.remaining() - 9));
    row.u8();
    const uint64_t rank = ~row.u64_be();
    const std::string object = keys.object(incarnation, key);
    DRUMLIN_ASSIGN(const auto present, read_value<ObjectRecord>(view, object, "object record"));
    const bool latest = object != last;
    last = object;
    const auto say = [&](const char* what) {
      if (wrong.empty()) wrong = what + key + ", version " + std::to_string(rank);
    };
    if (latest && !present && !kept.marker) say("no object is present, and one is kept: ");
    if (present && present->id == kept.object.id) say("two versions have one id: ");
    if (kept.object.id != 0) return {};
    DRUMLIN_ASSIGN(const auto null, view.get(keys.null_version(incarnation, key)));
    if (!null || Reader(*null).u64() != rank) say("a null version that is not found: ");
    return {};
  };
  DRUMLIN_TRY(each_row<KeptVersion>(view, keys.all_versions(), check));
  return wrong;
}

}  // namespace drumlin::shard
