#include "shard/packs/rows.h"

#include "shard/large/rows.h"
#include "shard/packs/inline_owners.h"
#include "shard/read_value.h"
#include "shard/state.h"

namespace drumlin::shard {
namespace {

// Whether the pack's body, contents, members and use agree.
Result<bool> is_sound_pack(const kv::View& view, const Keys& keys, uint64_t pack,
                           const PackUse& use) {
  DRUMLIN_ASSIGN(const auto large, read_large_body(view, keys, pack));
  DRUMLIN_ASSIGN(const auto contents,
                 read_value<PackContents>(view, keys.pack_contents(pack), "contents of a pack"));
  if (!large || !contents) return false;
  PackUse counted;
  for (const PackedBody& body : contents->bodies) {
    DRUMLIN_ASSIGN(const auto member, read_member(view, keys, body.id));
    if (member == PackMember{pack, large->chunk_bytes, counted.bytes, body.size, body.crc}) {
      ++counted.members;
      counted.member_bytes += body.size;
    }
    counted.bytes += body.size;
  }
  return counted.bytes == large->size && counted.bytes == use.bytes &&
         counted.members == use.members && counted.member_bytes == use.member_bytes;
}

// Each row is counted through its owner, so a row that is left over has none.
Result<std::string> check_owners_of_rows(const kv::View& view, const Keys& keys,
                                         const PackTotals& rows) {
  uint64_t owned = 0;
  std::string wrong;
  DRUMLIN_TRY(each_inline_body(view, keys, [&](const OwnedInline& body) -> Status {
    if (!rows.covers(body.size)) return {};
    DRUMLIN_ASSIGN(const auto waiting, read_waiting(view, keys, body.id));
    DRUMLIN_ASSIGN(const auto member, read_member(view, keys, body.id));
    if (!waiting && !member) return {};
    ++owned;
    if ((waiting && member) || (waiting ? waiting->size : member->size) != body.size)
      wrong = "the rows of packs contradict the body of entry " + std::to_string(body.id.index);
    return {};
  }));
  if (wrong.empty() && owned != rows.waiting_bodies + rows.members)
    wrong = "a waiting or packed body has no owner";
  return wrong;
}

}  // namespace

Result<Packing> read_packing(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(auto row, read_value<Packing>(view, keys.packing(), "state of packing"));
  return std::move(row).value_or(Packing());
}

Result<std::optional<WaitingBody>> read_waiting(const kv::View& view, const Keys& keys,
                                                const InlineId& id) {
  return read_value<WaitingBody>(view, keys.waiting_body(id.index, id.ordinal), "waiting body");
}

Result<std::optional<PackMember>> read_member(const kv::View& view, const Keys& keys,
                                              const InlineId& id) {
  return read_value<PackMember>(view, keys.pack_member(id.index, id.ordinal), "member of a pack");
}

Result<std::optional<std::vector<PlacedBody>>> members_of(const kv::View& view, const Keys& keys,
                                                          uint64_t pack) {
  DRUMLIN_ASSIGN(const auto contents,
                 read_value<PackContents>(view, keys.pack_contents(pack), "contents of a pack"));
  std::optional<std::vector<PlacedBody>> out;
  if (!contents) return out;
  out.emplace();
  for (const PackedBody& body : contents->bodies) {
    DRUMLIN_ASSIGN(const auto member, read_member(view, keys, body.id));
    if (member && member->pack == pack) out->push_back({body.id, *member});
  }
  return out;
}

Result<PackTotals> count_packs(const kv::View& view, const Keys& keys) {
  using Row = Keys::PackRow;
  DRUMLIN_ASSIGN(const Packing packing, read_packing(view, keys));
  PackTotals out{.min_body_bytes = packing.min_body_bytes};
  const auto counter = [](uint64_t& rows, uint64_t& bytes, auto size) {
    return [&rows, &bytes, size](Reader /*key*/, const auto& row) {
      ++rows;
      bytes += row.*size;
      return Status();
    };
  };
  DRUMLIN_TRY(
      each_row<WaitingBody>(view, keys.packs(Row::kWaiting),
                            counter(out.waiting_bodies, out.waiting_bytes, &WaitingBody::size)));
  DRUMLIN_TRY(each_row<PackMember>(view, keys.packs(Row::kMember),
                                   counter(out.members, out.member_bytes, &PackMember::size)));
  DRUMLIN_TRY(each_row<PackUse>(view, keys.packs(Row::kUse),
                                counter(out.packs, out.pack_bytes, &PackUse::bytes)));
  return out;
}

Result<std::string> check_packs(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(const PackTotals counted, count_packs(view, keys));
  // The rows of a salvage have no meta record yet.
  DRUMLIN_ASSIGN(const auto meta, view.get(keys.meta()));
  if (meta) {
    DRUMLIN_ASSIGN(const State state, decode_state(*meta));
    if (state.packs != counted) return std::string("the totals of packs are not those of the rows");
  }
  std::string wrong;
  if (counted == PackTotals()) return wrong;
  uint64_t listed = 0;
  const auto check = [&](Reader key, const PackUse& use) -> Status {
    const uint64_t pack = key.u64_be();
    DRUMLIN_ASSIGN(const bool sound, is_sound_pack(view, keys, pack, use));
    if (!sound && wrong.empty()) wrong = "the rows of pack " + body_name(pack) + " disagree";
    listed += use.members;
    return {};
  };
  DRUMLIN_TRY(each_row<PackUse>(view, keys.packs(Keys::PackRow::kUse), check));
  if (!wrong.empty()) return wrong;
  if (listed != counted.members) return std::string("a packed body is in no pack");
  return check_owners_of_rows(view, keys, counted);
}

}  // namespace drumlin::shard
