// The commands of packs (types.h).
#include "shard/packs/apply.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "shard/apply.h"
#include "shard/buckets/namespaces.h"
#include "shard/large/apply.h"
#include "shard/objects/apply.h"
#include "shard/packs/inline_owners.h"
#include "shard/packs/rows.h"

namespace drumlin::shard {
namespace {

// A salvage replays entries over rows whose counts are lost.
void lower_count(uint64_t& count, uint64_t by) {
  count -= std::min(count, by);
}

void count_waiting(Context& c, uint64_t size) {
  ++c.state.packs.waiting_bodies;
  c.state.packs.waiting_bytes += size;
}

void remove_waiting(Context& c, const InlineId& id, uint64_t size) {
  c.rows.remove(c.keys.waiting_body(id.index, id.ordinal));
  lower_count(c.state.packs.waiting_bodies, 1);
  lower_count(c.state.packs.waiting_bytes, size);
}

void drop_pieces(Context& c, const InlineId& id, uint64_t size) {
  c.applied.bodies.push_back({false, id.in_shard(c.keys.shard()), {}, size, {}});
}

Status remove_member(Context& c, const InlineId& id, const PackMember& member) {
  c.rows.remove(c.keys.pack_member(id.index, id.ordinal));
  lower_count(c.state.packs.members, 1);
  lower_count(c.state.packs.member_bytes, member.size);
  const std::string row = c.keys.pack_use(member.pack);
  DRUMLIN_ASSIGN(auto use, c.read<PackUse>(row, "use of a pack"));
  if (!use) return {};
  lower_count(use->members, 1);
  lower_count(use->member_bytes, member.size);
  use->note_waste(c.index());
  c.write(row, *use);
  return {};
}

// Whether the bodies, end to end, have the size and the checksum of the chunks.
bool has_these_bodies(const LargeBody& large, const std::vector<PackedBody>& bodies) {
  uint32_t of_chunks = 0;
  for (uint32_t n = 0; n < large.crcs.size(); ++n)
    of_chunks = crc32c_reseeded(large.crcs[n], 0, of_chunks, large.size_of_chunk(n));
  uint32_t of_bodies = 0;
  uint64_t left = large.size;
  for (const PackedBody& body : bodies) {
    if (body.size == 0 || body.size > left) return false;
    of_bodies = crc32c_reseeded(body.crc, 0, of_bodies, body.size);
    left -= body.size;
  }
  return left == 0 && of_bodies == of_chunks;
}

// Takes the body from its pieces or from a source. False: it has been deleted or packed meanwhile.
Result<bool> take_for_pack(Context& c, const PackedBody& body, const KeepPack& keep) {
  DRUMLIN_ASSIGN(const auto waiting, read_waiting(c.rows, c.keys, body.id));
  DRUMLIN_ASSIGN(const auto member, read_member(c.rows, c.keys, body.id));
  const bool waits = waiting && waiting->size == body.size;
  const bool is_in_source = member && member->size == body.size && member->crc == body.crc &&
                            member->pack != keep.large.number &&
                            std::ranges::contains(keep.sources, member->pack);
  if (!waits && !is_in_source) return false;
  if (member) DRUMLIN_TRY(remove_member(c, body.id, *member));
  if (waits) {
    remove_waiting(c, body.id, body.size);
    drop_pieces(c, body.id, body.size);
  }
  return true;
}

Status add_pack(Context& c, const KeepPack& keep) {
  const LargeBody& large = keep.large;
  PackUse use{.bytes = large.size};
  uint64_t end = 0;
  for (const PackedBody& body : keep.bodies) {
    const PackMember member{large.number, large.chunk_bytes, end, body.size, body.crc};
    end += body.size;
    DRUMLIN_ASSIGN(const bool taken, take_for_pack(c, body, keep));
    if (!taken) {
      probe(c.probes, "packs.body_gone_while_packed");
      continue;
    }
    c.write(c.keys.pack_member(body.id.index, body.id.ordinal), member);
    ++use.members;
    use.member_bytes += body.size;
  }
  use.note_waste(c.index());
  c.write(c.keys.pack_contents(large.number), PackContents{keep.bodies});
  c.write(c.keys.pack_use(large.number), use);
  PackTotals& totals = c.state.packs;
  ++totals.packs;
  totals.pack_bytes += use.bytes;
  totals.members += use.members;
  totals.member_bytes += use.member_bytes;
  return {};
}

Status release_pack_if_unused(Context& c, uint64_t pack) {
  DRUMLIN_ASSIGN(const auto use, c.read<PackUse>(c.keys.pack_use(pack), "use of a pack"));
  DRUMLIN_ASSIGN(const auto members, members_of(c.rows, c.keys, pack));
  if (!use || !members) return {};
  if (!members->empty()) {
    probe(c.probes, "packs.source_stays");
    return {};
  }
  c.rows.remove(c.keys.pack_contents(pack));
  c.rows.remove(c.keys.pack_use(pack));
  lower_count(c.state.packs.packs, 1);
  lower_count(c.state.packs.pack_bytes, use->bytes);
  return release_chunks(c, pack);
}

Status note_older_body(Context& c, const OwnedInline& body) {
  if (!c.state.packs.covers(body.size)) return {};
  DRUMLIN_ASSIGN(const auto waiting, read_waiting(c.rows, c.keys, body.id));
  DRUMLIN_ASSIGN(const auto member, read_member(c.rows, c.keys, body.id));
  if (waiting || member) return {};
  probe(c.probes, "packs.older_body_noted");
  c.write(c.keys.waiting_body(body.id.index, body.id.ordinal), WaitingBody{body.size});
  count_waiting(c, body.size);
  return {};
}

}  // namespace

// Values of namespaces are not packed, because their readers expect the latency of the kv.
void store_pieces(Context& c, const BodyId& body, std::string_view bytes, const std::string& bucket,
                  const std::string& key) {
  c.applied.bodies.push_back({true, body, bytes, bytes.size(), bucket + "/" + key});
  if (!c.state.packs.covers(bytes.size()) || is_namespace(bucket)) return;
  c.rows.insert(c.keys.waiting_body(body.index, body.ordinal),
                encode_value(WaitingBody{bytes.size()}));
  count_waiting(c, bytes.size());
}

Status release_inline(Context& c, const BodyId& body, uint64_t size) {
  if (size == 0) return {};
  const InlineId id = InlineId::of(body);
  if (c.state.packs.covers(size)) {
    DRUMLIN_ASSIGN(const auto member, read_member(c.rows, c.keys, id));
    if (member) return remove_member(c, id, *member);
    DRUMLIN_ASSIGN(const auto waiting, read_waiting(c.rows, c.keys, id));
    if (waiting) remove_waiting(c, id, size);
  }
  drop_pieces(c, id, size);
  return {};
}

Result<Reply> apply(Context& c, const ScanForPacks& scan) {
  constexpr uint32_t kMaxScannedRows = 4096;
  if (scan.min_body_bytes == 0 || scan.rows == 0)
    return reply_of(Code::kInvalidArgument, Detail::kNone, 0);
  DRUMLIN_ASSIGN(Packing packing, read_packing(c.rows, c.keys));
  if (packing.min_body_bytes == 0) packing.min_body_bytes = scan.min_body_bytes;
  if (c.state.packs.min_body_bytes == 0) c.state.packs.min_body_bytes = packing.min_body_bytes;
  if (!packing.scanned) {
    DRUMLIN_ASSIGN(InlinePage page, read_inline_page(c.rows, c.keys, packing.scanned_to,
                                                     std::min(scan.rows, kMaxScannedRows)));
    for (const OwnedInline& body : page.bodies)
      DRUMLIN_TRY(note_older_body(c, body));
    packing.scanned = page.last.empty();
    packing.scanned_to = std::move(page.last);
  }
  c.write(c.keys.packing(), packing);
  return reply_of(Code::kOk, packing.scanned ? Detail::kNone : Detail::kCut, c.index());
}

Result<Reply> apply(Context& c, const HurryPacks& hurry) {
  DRUMLIN_ASSIGN(Packing packing, read_packing(c.rows, c.keys));
  if (packing.min_body_bytes == 0) return refused(Detail::kNone);
  if (std::exchange(packing.hurries, hurry.hurries) != hurry.hurries)
    packing.hurried_at = c.index();
  if (std::exchange(packing.rewrites, hurry.rewrites) != hurry.rewrites) {
    packing.rewritten_at = c.index();
    packing.waste_percent = hurry.waste_percent;
  }
  c.write(c.keys.packing(), packing);
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const BeginPack& begin) {
  return reply_of(Code::kOk, Detail::kNone, begin_draft(c, begin.node, begin.boot));
}

Result<Reply> apply(Context& c, const KeepPack& keep) {
  if (c.state.packs.min_body_bytes == 0) return refused(Detail::kNone);
  if (!has_these_bodies(keep.large, keep.bodies))
    return reply_of(Code::kInvalidArgument, Detail::kNone, 0);
  DRUMLIN_ASSIGN(const bool taken, take_draft(c, keep.large));
  if (!taken) return refused(Detail::kNoBody);
  if (keep.large.size > 0) DRUMLIN_TRY(add_pack(c, keep));
  for (const uint64_t source : keep.sources) {
    if (source != keep.large.number) DRUMLIN_TRY(release_pack_if_unused(c, source));
  }
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

}  // namespace drumlin::shard
