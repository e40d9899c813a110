#include "sim/check/body_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "bodies/keys/piece_key.h"
#include "shard/large/body_owners.h"
#include "shard/read_value.h"

namespace drumlin::sim {
namespace {

// As repair finds it, from the key of a damaged piece.
shard::BodyName name_by_first_piece(const shard::BodyId& body) {
  const bodies::PieceKey piece{{body.shard, 1, body.index, body.ordinal}, 0};
  return shard::BodyName::of_row(piece.encode()).value();
}

void check_body_names_in(const kv::View& rows, const shard::Keys& keys, Verdict& verdict) {
  std::map<shard::BodyId, std::vector<std::string>> keys_by_body;
  std::set<shard::BodyName> names;
  const auto note = [&](Reader row, const shard::ObjectRecord& object) {
    if (object.body.kind != shard::BodyKind::kInline || object.body_bytes() == 0) return Status();
    (void)row.u64_be();  // the bucket's incarnation
    keys_by_body[object.body].emplace_back(row.rest());
    names.insert(name_by_first_piece(object.body));
    return Status();
  };
  DRUMLIN_CHECK_OK(shard::each_row<shard::ObjectRecord>(rows, keys.all_objects(), note));
  const shard::BodyOwners owners = shard::owners_of(rows, keys, names).value();
  for (const auto& [body, own_keys] : keys_by_body) {
    verdict.evaluated("body_names");
    const auto found = owners.find(name_by_first_piece(body));
    const std::string named = found == owners.end() ? "no object" : found->second;
    const auto is_named = [&](const std::string& key) { return named.ends_with("/" + key); };
    if (std::ranges::any_of(own_keys, is_named)) continue;
    return verdict.safety(
        "body_names",
        fmt::format("for damage to the key {}, verify would name {}", own_keys.front(), named));
  }
}

}  // namespace

void check_body_names(Cluster& cluster) {
  for (uint32_t shard = 0; shard < cluster.shards(); ++shard) {
    const shard::Keys keys(shard, 1);
    const std::string prefix = keys.all();
    if (const auto rows = cluster.newest_rows(GroupId(shard), prefix))
      check_body_names_in(*rows, keys, cluster.verdict());
  }
}

}  // namespace drumlin::sim
