#include "shard/large/body_owners.h"

#include "base/codec.h"
#include "bodies/keys/piece_key.h"
#include "shard/large/codec.h"
#include "shard/objects/versions.h"
#include "shard/packs/rows.h"
#include "shard/read_value.h"
#include "shard/site/items.h"
#include "shard/tiers/types.h"

namespace drumlin::shard {
namespace {

class Search {
 public:
  Search(const kv::View& view, const Keys& keys, const std::set<BodyName>& bodies)
      : view_(view), keys_(keys), bodies_(bodies) {}

  Result<BodyOwners> run() {
    DRUMLIN_TRY(find_packs());
    DRUMLIN_TRY(
        each_row<BucketRow>(view_, keys_.row(""), [&](Reader key, const BucketRow& row) -> Status {
          buckets_[row.incarnation] = key.rest();
          return {};
        }));
    DRUMLIN_TRY(each_row<ObjectRecord>(
        view_, keys_.all_objects(), [&](Reader key, const ObjectRecord& object) {
          const std::string bucket = bucket_of(key.u64_be());
          return add(object.body, bucket + "/" + std::string(key.rest()));
        }));
    DRUMLIN_TRY(each_row<KeptVersion>(
        view_, keys_.all_versions(), [&](Reader key, const KeptVersion& kept) -> Status {
          const std::string bucket = bucket_of(key.u64_be());
          const std::string_view name = key.raw(key.remaining() - 9);
          return kept.marker ? Status()
                             : add(kept.object.body,
                                   bucket + "/" + std::string(name) + ", an earlier version");
        }));
    DRUMLIN_TRY(
        each_row<ObjectRecord>(view_, keys_.all_held(), [&](Reader key, const ObjectRecord& held) {
          return add(held.body, bucket_of(key.u64_be()) +
                                    ", a deleted object that waits for a backup or a reader");
        }));
    DRUMLIN_TRY(each_row<StagedItem>(
        view_, keys_.all_staged(), [&](Reader row, const StagedItem& item) -> Status {
          DRUMLIN_ASSIGN(const auto owned, body_of_staged(row.rest(), item));
          return owned ? add(owned->body, "an object of the primary that is not published yet")
                       : Status();
        }));
    std::map<uint64_t, std::string> uploads;
    DRUMLIN_TRY(
        each_row<Upload>(view_, keys_.all_uploads(), [&](Reader key, const Upload&) -> Status {
          const std::string bucket = bucket_of(key.u64_be());
          const std::string_view name = key.raw(key.remaining() - 9);
          (void)key.u8();
          uploads[key.u64_be()] =
              bucket + "/" + std::string(name) + ", an upload that has not ended";
          return {};
        }));
    DRUMLIN_TRY(
        each_row<Part>(view_, keys_.all_parts(), [&](Reader key, const Part& part) -> Status {
          found({part.body, true}, uploads[key.u64_be()]);
          return {};
        }));
    DRUMLIN_TRY(each_row<Relocation>(view_, keys_.remote(Keys::RemoteRow::kRelocation),
                                     [&](Reader, const Relocation& row) {
                                       found({row.local, true}, row.owner);
                                       return Status();
                                     }));
    return std::move(owners_);
  }

 private:
  std::string bucket_of(uint64_t incarnation) const {
    const auto bucket = buckets_.find(incarnation);
    return bucket == buckets_.end() ? "(a bucket that is gone)" : bucket->second;
  }
  void found(const BodyName& body, const std::string& owner) {
    if (bodies_.contains(body) && !owners_.contains(body)) owners_.emplace(body, owner);
  }
  Status find_packs() {
    for (const BodyName& body : bodies_) {
      if (!body.large || has_packs_) continue;
      DRUMLIN_ASSIGN(const auto use, view_.get(keys_.pack_use(body.index)));
      has_packs_ = use.has_value();
    }
    return {};
  }
  Status add(const BodyId& body, const std::string& owner) {
    if (has_packs_ && body.kind == BodyKind::kInline) {
      DRUMLIN_ASSIGN(const auto member, read_member(view_, keys_, InlineId::of(body)));
      const BodyName pack{member ? member->pack : 0, true};
      if (member && bodies_.contains(pack)) owners_.emplace(pack, owner);
    }
    std::optional<BodyId> id = body;
    while (id && id->kind == BodyKind::kParts) {
      DRUMLIN_ASSIGN(const auto list, read_value<ObjectParts>(view_, keys_.parts_of_object(*id),
                                                              "parts of an object"));
      if (!list) return {};
      for (const ObjectPart& part : list->parts)
        found({part.body, true}, owner);
      id = list->previous;
      if (id && !extended_.insert(*id).second) return {};
    }
    if (!id) return {};
    const bool large = id->kind == BodyKind::kLarge;
    found({id->index, large, large ? 0 : id->ordinal}, owner);
    return {};
  }

  const kv::View& view_;
  const Keys& keys_;
  const std::set<BodyName>& bodies_;
  std::map<uint64_t, std::string> buckets_;  // by incarnation
  BodyOwners owners_;
  bool has_packs_ = false;     // among `bodies_`
  std::set<BodyId> extended_;  // versions share them, and the first one is named
};

}  // namespace

std::optional<BodyName> BodyName::of_row(std::string_view key) {
  const auto piece = bodies::PieceKey::decode(key);
  if (!piece) return std::nullopt;
  const bool large = piece->body.generation == bodies::BodyKey::kChunks;
  return BodyName{piece->body.index, large, large ? 0 : piece->body.n};
}

Result<BodyOwners> owners_of(const kv::View& view, const Keys& keys,
                             const std::set<BodyName>& bodies) {
  return Search(view, keys, bodies).run();
}

}  // namespace drumlin::shard
