#include "sim/sites/remotes/tier_rows.h"

#include <fmt/format.h>

#include <optional>

#include "shard/codec.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/objects/versions.h"
#include "shard/read_value.h"
#include "shard/tiers/rows.h"

namespace drumlin::sim {

void each_relocation(const kv::View& view, const shard::Keys& keys,
                     const std::function<void(const shard::Relocation&)>& visit) {
  const auto look = [&](Reader /*key*/, const shard::Relocation& row) {
    visit(row);
    return Status();
  };
  shard::each_row<shard::Relocation>(view, keys.remote(shard::Keys::RemoteRow::kRelocation), look)
      .ignore();
}

std::string part_left_behind(const kv::View& view, const shard::Keys& keys) {
  std::string out;
  const auto look = [&](Reader /*key*/, const shard::ObjectRecord& version) -> Status {
    if (version.label.tier.empty()) return {};
    for (std::optional<shard::BodyId> next = version.body; next;) {
      DRUMLIN_ASSIGN(const auto shared, view.get(keys.shared(*next)));
      if (shared) break;
      DRUMLIN_ASSIGN(const auto list, shard::list_of(view, keys, *next, /*sealed=*/false));
      for (const shard::ObjectPart& part : list.parts) {
        if (part.body == 0 || part.size == 0) continue;
        DRUMLIN_ASSIGN(const auto row, shard::read_relocation(view, keys, part.body));
        if (row && row->wanted.tier == version.label.tier) continue;
        out = fmt::format("version {} belongs in {}, but {} of its {} bytes are not to be moved",
                          version.version, version.label.tier, part.size, version.size);
      }
      next = list.previous;
    }
    return {};
  };
  shard::each_row<shard::ObjectRecord>(view, keys.all_objects(), look).ignore();
  shard::each_row<shard::KeptVersion>(view, keys.all_versions(),
                                      [&](Reader key, const shard::KeptVersion& kept) {
                                        return kept.marker ? Status() : look(key, kept.object);
                                      })
      .ignore();
  return out;
}

}  // namespace drumlin::sim
