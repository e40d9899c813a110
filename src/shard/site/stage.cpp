// What a standby's shard does with items until they are published (types.h).
#include <span>
#include <utility>

#include "shard/apply.h"
#include "shard/large/apply.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/objects/apply.h"
#include "shard/packs/apply.h"
#include "shard/read.h"
#include "shard/site/items.h"
#include "shard/site/roles.h"
#include "shard/tiers/apply.h"
#include "shard/tiers/rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxDroppedRows = 500;

// A version as this site has it, staged or published.
struct LocalVersion {
  VersionItem item;
  bool owns_body = false;  // as in StagedItem
};

// A body of this site whose parts are the first ones of an item.
struct CommonParts {
  BodyId body;
  size_t count = 0;
};

// Reads the rows of a standby.
class LocalItems {
 public:
  LocalItems(const kv::View& view, const Keys& keys, const State& state)
      : view_(view),
        keys_(keys),
        staged_(keys.staged(state.site.copy.generation)),
        shares_parts_(state.level >= kSharedParts) {}

  std::string row_of(std::string_view name) const { return staged_ + std::string(name); }
  Result<std::optional<StagedItem>> staged(std::string_view name) const {
    return read_value<StagedItem>(view_, row_of(name), "staged item");
  }

  // The version of that name for which `fits(record)` is true; the staged one is preferred.
  template <typename Fits>
  Result<std::optional<LocalVersion>> find(const VersionName& name, const Fits& fits) const {
    DRUMLIN_ASSIGN(const auto row, staged(name.text()));
    if (row && row->value) {
      DRUMLIN_ASSIGN(VersionItem item, VersionItem::decode(*row->value, name.id));
      if (!item.kept.marker && fits(item.kept.object))
        return std::optional(LocalVersion{std::move(item), row->owns_body});
    }
    DRUMLIN_ASSIGN(auto found, find_version(view_, keys_, name.incarnation, name.key, name.id));
    if (!found || found->version.marker || !fits(found->version.object))
      return std::optional<LocalVersion>();
    return std::optional(LocalVersion{VersionItem::of(std::move(*found)), false});
  }

  // The version that has the item's bytes already. For a new body that is only the same write.
  Result<std::optional<LocalVersion>> with_bytes_of(const SiteItem& item, const VersionName& name,
                                                    const ObjectRecord& wanted) const {
    const uint64_t content = content_of(wanted);
    return find(name, [&](const ObjectRecord& local) {
      const uint64_t has = content_of(local);
      if (item.fresh) return has == content && local.version == wanted.version;
      return has == content || (has == item.former && local.size == wanted.size);
    });
  }

  Result<std::optional<CopiedPart>> copy_of(const SourcePart& source) const {
    return read_value<CopiedPart>(view_, keys_.copied(source.part.body, source.digest), "copy");
  }

  // A comparison does not know that one object extends another. But after appends at either site,
  // the key's present object here begins with the same parts as the item.
  Result<std::optional<CommonParts>> common_parts(const SiteItem& item, const VersionName& name,
                                                  const ObjectRecord& wanted) const {
    const std::optional<CommonParts> none;
    if (!shares_parts_ || item.extends || item.parts.empty()) return none;
    DRUMLIN_ASSIGN(
        const auto present,
        read_value<ObjectRecord>(view_, keys_.object(name.incarnation, name.key), "object record"));
    if (!present || present->body.kind == BodyKind::kInline ||
        present->attributes.seal != wanted.attributes.seal) {
      return none;
    }
    const bool sealed = !wanted.attributes.seal.empty();
    const auto ours = parts_of(view_, keys_, present->body, sealed);
    if (ours.is(Code::kCorrupt)) return none;  // after a salvage
    DRUMLIN_TRY(ours.status());
    // Only the identity of an object proves equal bytes: a user can make CRCs match.
    const auto is_common = [&](size_t count) {
      if (count == 0 || count > std::min(item.parts.size(), ours->size())) return false;
      const uint64_t own = count < ours->size() ? (*ours)[count].onto : content_of(*present);
      const bool is_whole = count == item.parts.size();
      return own != 0 && own == (is_whole ? content_of(wanted) : item.parts[count].part.onto);
    };
    for (std::optional<BodyId> next = present->body; next;) {
      DRUMLIN_ASSIGN(const ObjectParts list, list_of(view_, keys_, *next, sealed));
      if (!is_common(list.count())) {
        next = list.previous;
        continue;
      }
      // An item without further parts takes that body itself. No other version may keep it then.
      const bool undoes_appends =
          *next != present->body && present->id == name.id &&
          (next->kind == BodyKind::kLarge) == (item.parts[0].part.number == 0);
      DRUMLIN_ASSIGN(const bool equal, has_equal_parts(*ours, item.parts, list.count(), sealed));
      const bool fits = equal && (list.count() < item.parts.size() || undoes_appends);
      return fits ? std::optional(CommonParts{*next, list.count()}) : none;
    }
    return none;
  }

 private:
  // Equal bytes may still be split or encrypted differently.
  Result<bool> has_equal_parts(const std::vector<ObjectPart>& ours,
                               const std::vector<SourcePart>& theirs, size_t count,
                               bool sealed) const {
    for (size_t i = 0; i < count; ++i) {
      const ObjectPart& own = ours.at(i);
      const ObjectPart& other = theirs.at(i).part;
      // The only part has the number 0 until another is appended.
      if (std::max(own.number, 1U) != std::max(other.number, 1U) || own.size != other.size ||
          own.checksums != other.checksums || (sealed && own.nonce() != other.nonce())) {
        return false;
      }
      if (own.body == 0) continue;
      DRUMLIN_ASSIGN(const auto stored, describe_body(view_, keys_, own.body));
      if (!stored || digest_of(*stored) != theirs[i].digest) return false;
    }
    return true;
  }

  const kv::View& view_;
  const Keys& keys_;
  const std::string staged_;
  const bool shares_parts_;
};

// Returns how many there were.
Result<size_t> drop_copies(Context& c, const std::string& prefix, size_t max) {
  std::vector<std::pair<std::string, uint64_t>> copies;
  {
    const auto cursor = c.rows.cursor(prefix, Keys::after_prefix(prefix));
    for (; cursor->valid() && copies.size() < max; cursor->next()) {
      DRUMLIN_ASSIGN(const CopiedPart copy, decode_value<CopiedPart>(cursor->value(), "copy"));
      copies.emplace_back(cursor->key(), copy.body);
    }
    DRUMLIN_TRY(cursor->status());
  }
  for (const auto& [row, body] : copies) {
    c.rows.remove(row);
    DRUMLIN_TRY(release_large(c, body));
  }
  return copies.size();
}

Status release_staged(Context& c, std::string_view row, const StagedItem& staged) {
  DRUMLIN_ASSIGN(const auto owned, body_of_staged(row.substr(c.keys.all_staged().size()), staged));
  return owned ? release(c, {owned->body_bytes(), owned->body}) : Status();
}

bool is_well_formed(const Context& c, const SiteItem& item) {
  switch (kind_of_item(item.name)) {
    case ItemKind::kVersion:
      return !item.value || VersionItem::decode(*item.value, VersionName::parse(item.name).id).ok();
    case ItemKind::kBucketRow:
      return !item.value || decode_value<BucketItem>(*item.value, "bucket").ok();
    case ItemKind::kAcks:
      return item.value && decode_value<AcksItem>(*item.value, "acknowledgements").ok();
    case ItemKind::kEvent:
      // The flag has a feature level, and so keeps the item from replicas that do not know it.
      return item.announced && item.value && decode_value<Event>(*item.value, "event").ok();
    case ItemKind::kBucketRecord:
      return c.keys.shard() == 0 &&
             (!item.value || decode_value<BucketRecord>(*item.value, "bucket record").ok());
    case ItemKind::kRemoval:
      return !item.value || decode_value<Removal>(*item.value, "removal").ok();
    case ItemKind::kDoubt:
      return c.state.level >= kDoubts &&
             (!item.value || decode_value<Doubt>(*item.value, "doubt").ok());
    case ItemKind::kUsers:
      return c.keys.shard() == 0;
    case ItemKind::kMalformed:
      break;
  }
  return false;
}

class Stager {
 public:
  Stager(Context& c, bool verifies) : c_(c), local_(c.rows, c.keys, c.state), verifies_(verifies) {}

  // False: the shard lacks its body, and nothing has changed.
  Result<bool> stage(const SiteItem& item) {
    DRUMLIN_ASSIGN(const auto before, local_.staged(item.name));
    StagedItem next{item.value, false, item.time, verifies_,
                    item.announced && (!before || before->announced)};
    if (c_.state.level >= kEventOrigins && is_for_consumers(kind_of_item(item.name)))
      next.fill = c_.state.site.copy.fill;
    bool keeps_body = false;  // that of `before`
    if (item.value && kind_of_item(item.name) == ItemKind::kVersion) {
      const VersionName name = VersionName::parse(item.name);
      DRUMLIN_ASSIGN(VersionItem version, VersionItem::decode(*item.value, name.id));
      ObjectRecord& object = version.kept.object;
      if (!version.kept.marker) {
        DRUMLIN_ASSIGN(const auto same, local_.with_bytes_of(item, name, object));
        DRUMLIN_ASSIGN(const auto body, same ? reuse(item, *same) : new_body(item, name, object));
        if (!body) return false;
        object.body = *body;
        next.owns_body = !same || same->owns_body;
        keeps_body = same && same->owns_body;
        // A first copy may be far larger than the disks, so its bodies must not wait for its end.
        if (c_.state.level >= kStagedMoves && next.owns_body &&
            object.label != (same ? same->item.kept.object.label : TierLabel())) {
          DRUMLIN_TRY(follow_label(c_, {item.bucket, name.incarnation, name.key}, object));
        }
      }
      next.value = encode_value(version);
    }
    const std::string row = local_.row_of(item.name);
    if (before && !keeps_body) DRUMLIN_TRY(release_staged(c_, row, *before));
    DRUMLIN_ASSIGN(const bool needless, is_published(item.name, next));
    uint64_t& count = c_.state.site.copy.staged;
    if (before) count -= std::min<uint64_t>(count, 1);
    if (needless) {
      if (before) c_.rows.remove(row);
    } else {
      c_.write(row, next);
      ++count;
    }
    return true;
  }

 private:
  // Such an item would only make a second event.
  Result<bool> is_published(const std::string& name, const StagedItem& next) const {
    if (next.owns_body || is_for_consumers(kind_of_item(name))) return false;
    DRUMLIN_ASSIGN(const auto published, read_item(c_.rows, c_.keys, name));
    if (!published || !next.value) return !published && !next.value;
    DRUMLIN_ASSIGN(const uint64_t ours, hash_of_item(name, *published));
    DRUMLIN_ASSIGN(const uint64_t theirs, hash_of_item(name, *next.value));
    return ours == theirs;
  }

  // Its parts may have been copied ahead for nothing.
  Result<std::optional<BodyId>> reuse(const SiteItem& item, const LocalVersion& same) {
    for (const SourcePart& source : item.parts)
      DRUMLIN_TRY(drop_copies(c_, c_.keys.copied(source.part.body), SIZE_MAX).status());
    return std::optional(same.item.kept.object.body);
  }

  Result<std::optional<BodyId>> new_body(const SiteItem& item, const VersionName& name,
                                         const ObjectRecord& object) {
    if (object.body_bytes() == 0) return std::optional(c_.new_inline_body());
    if (item.body != SiteItem::Body::kAttached) return std::optional<BodyId>();
    if (!item.parts.empty()) return body_of_parts(item, name, object);
    if (item.bytes.size() != object.size) return std::optional<BodyId>();
    const BodyId body = c_.new_inline_body();
    store_pieces(c_, body, item.bytes, item.bucket, name.key);
    return std::optional(body);
  }

  Result<std::optional<BodyId>> body_of_parts(const SiteItem& item, const VersionName& name,
                                              const ObjectRecord& object) {
    std::optional<LocalVersion> base;
    if (item.extends) {
      const auto fits = [&](const ObjectRecord& local) {
        return content_of(local) == item.extends->content && local.body.kind != BodyKind::kInline;
      };
      DRUMLIN_ASSIGN(base, local_.find({name.incarnation, name.key, item.extends->id}, fits));
      if (!base) return std::optional<BodyId>();
    }
    std::vector<ObjectPart> parts;
    std::set<std::string> taken;
    uint64_t size = base ? base->item.kept.object.size : 0;
    DRUMLIN_ASSIGN(const auto common, local_.common_parts(item, name, object));
    size_t skipped = 0;
    for (const SourcePart& source : item.parts) {
      size += source.part.size;
      if (common && skipped++ < common->count) continue;
      ObjectPart& part = parts.emplace_back(source.part);
      if (part.body == 0) continue;
      DRUMLIN_ASSIGN(const auto copy, local_.copy_of(source));
      if (!copy || !taken.insert(c_.keys.copied(part.body, source.digest)).second)
        return std::optional<BodyId>();
      part.sealed_as = object.attributes.seal.empty() ? 0 : part.nonce();
      part.body = copy->body;
    }
    if (size != object.size) return std::optional<BodyId>();
    for (const std::string& row : taken)
      c_.rows.remove(row);
    std::optional<BodyId> extended;
    if (base) extended = base->item.kept.object.body;
    if (common) {
      probe(c_.probes, "site.parts_in_common");
      extended = common->body;
      // They may have been copied ahead for nothing.
      for (size_t i = 0; i < common->count; ++i)
        DRUMLIN_TRY(drop_copies(c_, c_.keys.copied(item.parts[i].part.body), SIZE_MAX).status());
    }
    if (!extended && parts.size() == 1 && parts[0].number == 0 && parts[0].sealed_as == 0)
      return std::optional(BodyId{c_.keys.shard(), parts[0].body, BodyKind::kLarge, 0});
    ObjectParts list;
    if (extended) {
      DRUMLIN_ASSIGN(list, list_after(c_, *extended));
    }
    // As in Append: the former version waits to move its parts again.
    if (base && !common && !base->item.kept.object.label.tier.empty()) {
      DRUMLIN_TRY(
          follow_label(c_, {item.bucket, name.incarnation, name.key}, base->item.kept.object));
    }
    if (common && parts.empty()) return extended;
    list.parts = std::move(parts);
    const BodyId body = c_.new_list_of_parts();
    c_.write(c_.keys.parts_of_object(body), list);
    return std::optional(body);
  }

  Context& c_;
  const LocalItems local_;
  const bool verifies_;
};

}  // namespace

Result<std::string> answer(const Source& from, const ListItems& list) {
  constexpr uint32_t kMaxListedItems = 1024;
  DRUMLIN_ASSIGN(const ItemList items,
                 list_items(from.view, from.keys, from.state.site.copy.generation, list.after, {},
                            std::min(list.limit, kMaxListedItems)));
  return encode_value(items);
}

Result<std::string> answer(const Source& from, const FindCopies& find) {
  const LocalItems local(from.view, from.keys, from.state);
  MissingCopies out;
  const auto add = [&](std::span<const SourcePart> parts) -> Status {
    for (const SourcePart& source : parts) {
      DRUMLIN_ASSIGN(const auto copy, local.copy_of(source));
      if (!copy && source.part.body != 0) out.bodies.push_back(source.part.body);
    }
    return {};
  };
  DRUMLIN_TRY(add(find.uploaded));
  for (const SiteItem& item : find.items) {
    if (!item.value || kind_of_item(item.name) != ItemKind::kVersion) continue;
    const VersionName name = VersionName::parse(item.name);
    DRUMLIN_ASSIGN(const VersionItem version, VersionItem::decode(*item.value, name.id));
    DRUMLIN_ASSIGN(const auto same, local.with_bytes_of(item, name, version.kept.object));
    if (same) continue;
    DRUMLIN_ASSIGN(const auto common, local.common_parts(item, name, version.kept.object));
    DRUMLIN_TRY(add(std::span(item.parts).subspan(common ? common->count : 0)));
  }
  return encode_value(out);
}

Result<Reply> apply(Context& c, const BeginCopy& begin) {
  if (!is_standby_at(c, begin.revision)) return refused(Detail::kNone);
  return reply_of(Code::kOk, Detail::kNone, begin_draft(c, begin.node, begin.boot));
}

Result<Reply> apply(Context& c, const KeepCopy& keep) {
  if (!is_standby_at(c, keep.revision)) return refused(Detail::kNone);
  if (keep.large.size == 0) return reply_of(Code::kInvalidArgument, Detail::kNone, 0);
  DRUMLIN_ASSIGN(const bool taken, take_draft(c, keep.large));
  if (!taken) return reply_of(Code::kNotFound, Detail::kNoBody, 0);
  DRUMLIN_TRY(drop_copies(c, c.keys.copied(keep.source), SIZE_MAX).status());
  c.write(c.keys.copied(keep.source, digest_of(keep.large)),
          CopiedPart{keep.large.number, keep.large.size});
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const Stage& stage) {
  CopyState& copy = c.state.site.copy;
  if (!is_standby_at(c, stage.revision) || stage.step != copy.steps) return refused(Detail::kNone);
  const auto sound = [&](const SiteItem& item) { return is_well_formed(c, item); };
  if (!std::ranges::all_of(stage.items, sound))
    return reply_of(Code::kInvalidArgument, Detail::kNone, 0);
  ++copy.steps;
  copy.compared = copy.compared || stage.progress.scan.has_value();
  CopyProgress& progress = copy.progress;
  progress.horizon = stage.progress.horizon;
  Stager stager(c, stage.verifies);
  for (size_t i = 0; i < stage.items.size(); ++i) {
    DRUMLIN_ASSIGN(const bool staged, stager.stage(stage.items[i]));
    if (!staged) return reply_of(Code::kOk, Detail::kNoBody, i);
  }
  for (const uint64_t source : stage.dropped)
    DRUMLIN_TRY(drop_copies(c, c.keys.copied(source), SIZE_MAX).status());
  // The feed that would have said which of the older copies are useless is gone.
  if (progress.scan && !stage.progress.scan)
    DRUMLIN_TRY(drop_copies(c, c.keys.all_copied(), SIZE_MAX).status());
  progress = stage.progress;
  if (copy.staged == 0 && !progress.scan) {
    copy.shown = progress.cursor.index;
    copy.compared = false;
  }
  return reply_of(Code::kOk, Detail::kNone, stage.items.size());
}

Result<Reply> apply(Context& c, const DropStaged& drop) {
  const ShardSite& site = c.state.site;
  if (site.revision != drop.revision ||
      !(site.role == SiteRole::kStandby || takes_writes(site.role)))
    return refused(Detail::kNone);
  CopyState& copy = c.state.site.copy;
  // The cursor would claim what is being dropped.
  copy.progress.scan = "";
  copy.progress.cursor = {};
  DRUMLIN_ASSIGN(const auto rows, read_staged(c, {}, kMaxDroppedRows));
  for (const auto& [name, staged] : rows) {
    const std::string row = c.keys.staged(copy.generation) + name;
    DRUMLIN_TRY(release_staged(c, row, staged));
    c.rows.remove(row);
  }
  copy.staged -= std::min<uint64_t>(copy.staged, rows.size());
  DRUMLIN_ASSIGN(const size_t copies, drop_copies(c, c.keys.all_copied(), kMaxDroppedRows));
  if (!rows.empty() || copies > 0) return reply_of(Code::kOk, Detail::kCut, c.index());
  copy.staged = 0;
  copy.publishing = false;
  ++copy.generation;
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

}  // namespace drumlin::shard
