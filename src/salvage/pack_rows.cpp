#include "salvage/pack_rows.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "salvage/owners.h"
#include "shard/buckets/namespaces.h"
#include "shard/large/codec.h"
#include "shard/packs/inline_owners.h"
#include "shard/packs/limits.h"
#include "shard/packs/rows.h"

namespace drumlin::salvage {
namespace {

using PackRow = shard::Keys::PackRow;

class PackReconciler {
 public:
  PackReconciler(ShardRows& rows, const DescribeBody& describe)
      : rows_(rows), keys_(rows.keys), describe_(describe) {}

  Status run() {
    DRUMLIN_ASSIGN(const std::set<uint64_t> named, named_packs(rows_));
    DRUMLIN_ASSIGN(shard::Packing packing, shard::read_packing(rows_.view(), keys_));
    if (packing.min_body_bytes == 0) packing.min_body_bytes = rows_.state.packs.min_body_bytes;
    if (packing.min_body_bytes == 0 && !named.empty())
      packing.min_body_bytes = shard::PackLimits().min_body_bytes;
    DRUMLIN_TRY(describe_packs(named));
    DRUMLIN_TRY(collect_places());
    rows_.clear(keys_.all_packs());
    rows_.state.packs = {};
    if (packing.min_body_bytes == 0) return {};
    std::vector<shard::OwnedInline> bodies;
    DRUMLIN_TRY(shard::each_inline_body(rows_.view(), keys_, [&](const shard::OwnedInline& body) {
      bodies.push_back(body);
      return Status();
    }));
    for (const shard::OwnedInline& body : bodies) {
      if (add_member(body)) packing.min_body_bytes = std::min(packing.min_body_bytes, body.size);
    }
    DRUMLIN_TRY(add_waiting(bodies, packing.min_body_bytes));
    for (const uint64_t pack : named)
      write_pack(pack);
    rows_.put(keys_.packing(), packing);
    DRUMLIN_ASSIGN(rows_.state.packs, shard::count_packs(rows_.view(), keys_));
    return {};
  }

 private:
  struct Pack {
    shard::LargeBody body;
    std::map<uint64_t, shard::PackedBody> members = {};  // by offset
  };

  Status describe_packs(const std::set<uint64_t>& named) {
    for (const uint64_t pack : named) {
      DRUMLIN_ASSIGN(auto body, rows_.get<shard::LargeBody>(keys_.large_body(pack)));
      if (!body) body = describe_(pack, kUnknownSize, /*sealed=*/false);
      if (body && body->size > 0) packs_.emplace(pack, Pack{std::move(*body)});
    }
    return {};
  }

  // A body's bytes are in every pack that lists it. The newest is the likeliest to have its files.
  void offer_place(const shard::InlineId& id, shard::PackMember place) {
    const auto pack = packs_.find(place.pack);
    if (pack == packs_.end() || place.offset + place.size > pack->second.body.size) return;
    place.chunk_bytes = pack->second.body.chunk_bytes;
    shard::PackMember& best = places_[id];
    if (place.pack > best.pack) best = place;
  }

  Status collect_places() {
    DRUMLIN_TRY(rows_.each<shard::PackMember>(
        keys_.packs(PackRow::kMember), [&](const std::string&, Reader key, const auto& member) {
          offer_place({key.u64_be(), key.u32_be()}, member);
          return Status();
        }));
    return rows_.each<shard::PackContents>(
        keys_.packs(PackRow::kContents), [&](const std::string&, Reader key, const auto& contents) {
          const uint64_t pack = key.u64_be();
          uint64_t offset = 0;
          for (const shard::PackedBody& body : contents.bodies) {
            offer_place(body.id, {pack, 0, offset, body.size, body.crc});
            offset += body.size;
          }
          return Status();
        });
  }

  bool add_member(const shard::OwnedInline& body) {
    const auto found = places_.find(body.id);
    if (found == places_.end() || found->second.size != body.size) return false;
    const shard::PackMember& place = found->second;
    rows_.put(keys_.pack_member(body.id.index, body.id.ordinal), place);
    packs_.at(place.pack).members[place.offset] = {body.id, place.size, place.crc};
    return true;
  }

  // A KeepPack among the entries that the node has yet to apply takes only bodies that wait.
  Status add_waiting(const std::vector<shard::OwnedInline>& bodies, uint64_t min_bytes) {
    DRUMLIN_ASSIGN(auto buckets, bucket_names(rows_));
    for (const auto& [id, size, incarnation] : bodies) {
      if (size >= min_bytes && !shard::is_namespace(buckets[incarnation]) &&
          !rows_.has(keys_.pack_member(id.index, id.ordinal))) {
        rows_.put(keys_.waiting_body(id.index, id.ordinal), shard::WaitingBody{size});
      }
    }
    return {};
  }

  void write_pack(uint64_t number) {
    const auto found = packs_.find(number);
    if (found == packs_.end() || found->second.members.empty())
      return rows_.remove(keys_.large_body(number));
    const Pack& pack = found->second;
    shard::PackContents contents;
    shard::PackUse use{.bytes = pack.body.size, .members = pack.members.size()};
    uint64_t end = 0;
    for (const auto& [offset, body] : pack.members) {
      if (offset > end) contents.bodies.push_back({{}, offset - end});
      contents.bodies.push_back(body);
      end = offset + body.size;
      use.member_bytes += body.size;
    }
    if (use.bytes > end) contents.bodies.push_back({{}, use.bytes - end});
    use.note_waste(rows_.state.applied.value());
    rows_.remove(keys_.draft(number));
    rows_.put(keys_.large_body(number), pack.body);
    rows_.put(keys_.pack_contents(number), contents);
    rows_.put(keys_.pack_use(number), use);
  }

  ShardRows& rows_;
  const shard::Keys& keys_;
  const DescribeBody& describe_;
  std::map<uint64_t, Pack> packs_;  // those that can be described
  std::map<shard::InlineId, shard::PackMember> places_;
};

}  // namespace

Result<std::set<uint64_t>> named_packs(const ShardRows& rows) {
  std::set<uint64_t> out;
  for (const PackRow kind : {PackRow::kContents, PackRow::kUse}) {
    const std::string prefix = rows.keys.packs(kind);
    rows.each_raw(prefix, [&](std::string_view key, std::string_view /*value*/) {
      out.insert(Reader(key.substr(prefix.size())).u64_be());
    });
  }
  DRUMLIN_TRY(rows.each<shard::PackMember>(rows.keys.packs(PackRow::kMember),
                                           [&](const std::string&, Reader, const auto& member) {
                                             out.insert(member.pack);
                                             return Status();
                                           }));
  return out;
}

Status reconcile_packs(ShardRows& rows, const DescribeBody& describe) {
  return PackReconciler(rows, describe).run();
}

}  // namespace drumlin::salvage
