#include "sim/oracle/packs/lost_pack_rows.h"

#include <fmt/format.h>

#include <array>
#include <map>
#include <string_view>
#include <utility>

#include "salvage/reconcile.h"
#include "shard/features.h"
#include "shard/large/rows.h"
#include "shard/packs/rows.h"

namespace drumlin::sim {
namespace {

salvage::ShardRows copy_for_salvage(const kv::View& rows, uint32_t shard) {
  salvage::ShardRows out(shard);
  const std::string prefix = shard::Keys(shard, 1).all();
  for (const auto row = rows.cursor(prefix, prefix + '\xff'); row->valid(); row->next())
    out.set(out.keys.all() + std::string(row->key().substr(prefix.size())),
            std::string(row->value()));
  out.remove(out.keys.meta());
  return out;
}

std::map<std::string, std::string> member_rows(const salvage::ShardRows& rows) {
  std::map<std::string, std::string> out;
  rows.each_raw(rows.keys.packs(shard::Keys::PackRow::kMember),
                [&](const std::string& key, std::string_view value) { out.emplace(key, value); });
  return out;
}

std::string salvage_without(const salvage::ShardRows& whole, const std::string& lost) {
  salvage::Merged merged(whole.keys.shard());
  merged.rows = whole.copy();
  merged.rows.clear(lost);
  // As the trailers of the files would.
  const auto describe = [&](uint64_t number, uint64_t /*size*/, bool /*sealed*/) {
    return shard::read_large_body(whole.view(), whole.keys, number).value();
  };
  salvage::Losses losses;
  if (const Status done = salvage::reconcile(merged, describe, losses); !done.ok())
    return done.to_string();
  if (member_rows(merged.rows) != member_rows(whole)) return "packed bodies lose their places";
  return shard::check_packs(merged.rows.view(), whole.keys).value();
}

}  // namespace

std::string salvage_without_pack_rows(const kv::View& rows, uint32_t shard, uint64_t applied) {
  using Row = shard::Keys::PackRow;
  salvage::ShardRows whole = copy_for_salvage(rows, shard);
  whole.state.applied = LogIndex(applied);
  whole.state.level = shard::kNewestLevel;
  const shard::Keys& keys = whole.keys;
  whole.state.packs = shard::count_packs(whole.view(), keys).value();
  const std::array<std::pair<std::string_view, std::string>, 5> kinds = {
      {{"packing", keys.packing()},
       {"members", keys.packs(Row::kMember)},
       {"contents", keys.packs(Row::kContents)},
       {"uses", keys.packs(Row::kUse)},
       {"large bodies", keys.large_bodies()}}};
  for (const auto& [name, prefix] : kinds) {
    if (const std::string wrong = salvage_without(whole, prefix); !wrong.empty())
      return fmt::format("shard {} is salvaged without its rows of {}: {}", shard, name, wrong);
  }
  return {};
}

}  // namespace drumlin::sim
