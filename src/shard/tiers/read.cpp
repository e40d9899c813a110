// The queries about tiers (types.h).
#include "shard/read.h"

#include <algorithm>
#include <set>

#include "shard/large/codec.h"
#include "shard/read_value.h"
#include "shard/tiers/rows.h"

namespace drumlin::shard {
namespace {

constexpr uint32_t kMaxTierRows = 64;  // of an answer; a row has 4 bytes for each chunk

}  // namespace

Result<std::string> answer(const Source& from, const ReadTierWork& read) {
  using Row = Keys::RemoteRow;
  const Keys& keys = from.keys;
  TierWork out;
  DRUMLIN_ASSIGN(out.usage, read_tier_usages(from.view, keys));
  if (read.tier.empty() || out.usage.each.empty()) return encode_value(out);
  const size_t limit = std::min(read.limit, kMaxTierRows);
  // Work that an entry has queued is due at once, even if the asker's clock is behind.
  const WallTime now = std::max(read.now, from.state.time.date);
  const auto queue = from.view.cursor(keys.of_tier(Row::kDueMove, read.tier),
                                      keys.of_tier(Row::kDueMove, read.tier, now + Duration(1)));
  for (; queue->valid() && out.due.size() < limit; queue->next()) {
    const uint64_t body = Reader(queue->key().substr(queue->key().size() - 8)).u64_be();
    DRUMLIN_ASSIGN(auto row, read_relocation(from.view, keys, body));
    if (row) out.due.push_back(std::move(*row));
  }
  DRUMLIN_TRY(queue->status());
  const auto old = from.view.cursor(keys.of_tier(Row::kRetired, read.tier),
                                    keys.of_tier(Row::kRetired, read.tier, read.now - read.delay));
  for (; old->valid() && out.retired.size() < limit; old->next()) {
    DRUMLIN_ASSIGN(out.retired.emplace_back(),
                   decode_value<RetiredObject>(old->value(), "retired object"));
  }
  DRUMLIN_TRY(old->status());
  return encode_value(out);
}

Result<std::string> answer(const Source& from, const ReadRelocations& read) {
  Relocations out;
  if (read.first > read.last) return encode_value(out);
  const auto cursor =
      from.view.cursor(from.keys.relocation(read.first), from.keys.relocation(read.last) + '\0');
  for (; cursor->valid() && out.each.size() < std::min(read.limit, kMaxTierRows); cursor->next()) {
    DRUMLIN_ASSIGN(out.each.emplace_back(),
                   decode_value<Relocation>(cursor->value(), "relocation"));
  }
  DRUMLIN_TRY(cursor->status());
  return encode_value(out);
}

Result<std::string> answer(const Source& from, const FindTierObjects& find) {
  NamedTierObjects out;
  std::set<std::string_view> open;
  for (const auto& [name, body] : find.each) {
    DRUMLIN_ASSIGN(const auto row, read_relocation(from.view, from.keys, body));
    const bool is_named = row && ((row->stored && row->stored->name == name) ||
                                  (row->attempt && row->attempt->name == name));
    is_named ? void(out.names.push_back(name)) : void(open.insert(name));
  }
  if (open.empty()) return encode_value(out);
  const auto note = [&](Reader, const RetiredObject& retired) {
    if (open.contains(retired.object.name)) out.names.push_back(retired.object.name);
    return Status();
  };
  DRUMLIN_TRY(
      each_row<RetiredObject>(from.view, from.keys.remote(Keys::RemoteRow::kRetired), note));
  return encode_value(out);
}

Result<std::string> answer(const Source& from, const IsLocal& ask) {
  const auto local = is_local(from.view, from.keys, ask.body);
  // The object was deleted since the asker has read it.
  if (local.is(Code::kCorrupt)) return encode_value(IsLocalReply{false});
  DRUMLIN_TRY(local.status());
  return encode_value(IsLocalReply{*local});
}

}  // namespace drumlin::shard
