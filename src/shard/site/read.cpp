// The queries that a primary answers for its standby (types.h).
#include "shard/read.h"

#include <algorithm>
#include <deque>
#include <map>

#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/read_value.h"
#include "shard/site/events.h"
#include "shard/site/feed.h"
#include "shard/site/items.h"
#include "shard/tiers/rows.h"
#include "shard/time/era_rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxItemsOfPage = 2000;
constexpr size_t kMaxComparedItems = 1024;
constexpr size_t kMaxPassedRows = 10'000;  // of one answer, that do not belong to the cut
constexpr uint64_t kMaxSitePageBytes = uint64_t{4} << 20U;
constexpr uint64_t kMaxStagedBytes = uint64_t{40} << 20U;
// A standby moves bodies to their tier only when it has the whole page, so it needs room for that.
constexpr uint64_t kMaxTieredBytesOfPage = uint64_t{16} << 20U;
constexpr size_t kBytesOfPart = 64;

// Collects the items of an answer, with their bodies.
class PageBuilder {
 public:
  PageBuilder(const Source& from, uint64_t max_bytes)
      : from_(from),
        max_bytes_(std::min(max_bytes, kMaxSitePageBytes)),
        names_(from.view, from.keys) {
    page.at = {from.state.applied.value(), from.state.era.base};
  }

  // False if the page has its answer in `state`.
  Result<bool> admit(const SiteReader& reader) {
    const ShardSite& site = from_.state.site;
    if (!keeps_feed(site.role) || site.role == SiteRole::kFenced || site.epoch != reader.epoch) {
      page.state = SitePage::State::kNotPrimary;
      return false;
    }
    if (site.feed.salvaged) {
      page.state = SitePage::State::kOtherHistory;
      return false;
    }
    return has_entry(reader.horizon);
  }
  Result<bool> has_entry(const LogMark& mark) {
    if (mark.index == 0) return true;
    DRUMLIN_ASSIGN(const auto base, base_at(mark.index));
    // In doubt the reader keeps what it has: it may have the last copies.
    if (mark.index > page.at.index || base != mark.base)
      page.state = SitePage::State::kOtherHistory;
    return page.state == SitePage::State::kOk;
  }
  Status set_through(uint64_t index) {
    DRUMLIN_ASSIGN(const auto base, base_at(index));
    page.through = {index, base.value_or(0)};
    return {};
  }

  bool exceeds_a_command() const { return bytes_ > kMaxStagedBytes; }
  bool full() const {
    return bytes_ >= max_bytes_ || page.items.size() >= kMaxItemsOfPage ||
           tiered_bytes_ >= kMaxTieredBytesOfPage;
  }

  // A body that cannot be read is left out, so that one damaged object does not hide the others.
  Status add(SiteItem item, bool with_body) {
    if (kind_of_item(item.name) == ItemKind::kVersion) {
      DRUMLIN_ASSIGN(item.bucket, names_.of(VersionName::parse(item.name).incarnation));
      const Status attached = with_body && item.value ? attach(item) : Status();
      if (!attached.is(Code::kCorrupt)) DRUMLIN_TRY(attached);
    } else if (kind_of_item(item.name) == ItemKind::kDoubt) {
      DRUMLIN_ASSIGN(item.bucket, names_.of(incarnation_of_doubt(item.name)));
    }
    bytes_ += item.name.size() + (item.value ? item.value->size() : 0) + item.bytes.size() +
              kBytesOfPart * item.parts.size();
    page.items.push_back(std::move(item));
    return {};
  }

  // Sets `page.current` before it reads the body.
  Status attach(SiteItem& item) {
    const VersionName name = VersionName::parse(item.name);
    DRUMLIN_ASSIGN(const VersionItem version, VersionItem::decode(*item.value, name.id));
    if (!version.has_body()) return {};
    const ObjectRecord& object = version.kept.object;
    DRUMLIN_ASSIGN(const auto now,
                   find_version(from_.view, from_.keys, name.incarnation, name.key, name.id));
    page.current = now && now->version.object.body == object.body;
    if (!page.current) {
      DRUMLIN_ASSIGN(const auto held,
                     from_.view.get(from_.keys.held(name.incarnation, object.body)));
      if (!held) {
        item.body = SiteItem::Body::kGone;
        return {};
      }
    }
    if (object.body.kind == BodyKind::kInline) {
      if (from_.bodies == nullptr || !from_.bodies->read) return {};
      DRUMLIN_ASSIGN(Blob bytes, from_.bodies->read(object.body, object.size));
      item.bytes = bodies_.emplace_back(std::move(bytes)).view();
    } else {
      DRUMLIN_ASSIGN(item.parts, parts_in(object, item.extends.has_value()));
      if (!object.label.tier.empty()) tiered_bytes_ += object.size;
    }
    item.body = SiteItem::Body::kAttached;
    return {};
  }

  Status add_uploaded(uint64_t number) {
    DRUMLIN_ASSIGN(const auto body, large_body(number));
    if (!body) return {};
    page.uploaded.push_back({{0, number, 0, body->chunk_bytes, {}}, body->size, digest_of(*body)});
    bytes_ += kBytesOfPart;
    return {};
  }

  SitePage page;

 private:
  Result<std::optional<uint64_t>> base_at(uint64_t index) const {
    DRUMLIN_ASSIGN(const Eras eras, read_eras(from_.view, from_.keys, from_.state.era, index));
    return eras.base_at(index);
  }
  Result<std::optional<LargeBody>> large_body(uint64_t number) const {
    return describe_body(from_.view, from_.keys, number);
  }
  Result<std::vector<SourcePart>> parts_in(const ObjectRecord& object, bool only_own) const {
    const bool sealed = !object.attributes.seal.empty();
    std::vector<ObjectPart> parts;
    if (only_own) {
      DRUMLIN_ASSIGN(ObjectParts list, list_of(from_.view, from_.keys, object.body, sealed));
      parts = std::move(list.parts);
    } else {
      DRUMLIN_ASSIGN(parts, parts_of(from_.view, from_.keys, object.body, sealed));
    }
    std::vector<SourcePart> out;
    for (ObjectPart& part : parts) {
      SourcePart& source = out.emplace_back(SourcePart{std::move(part)});
      if (source.part.body == 0) continue;  // an empty one
      DRUMLIN_ASSIGN(const auto body, large_body(source.part.body));
      if (!body) return Status(Code::kCorrupt, "an object without its large body");
      source.stored_bytes = body->size;
      source.digest = digest_of(*body);
    }
    return out;
  }

  const Source& from_;
  const uint64_t max_bytes_;
  BucketNames names_;
  std::deque<Blob> bodies_;  // the items point into them
  uint64_t bytes_ = 0;
  uint64_t tiered_bytes_ = 0;
};

// Calls `visit(index, row)` for the rows after an entry, until that returns false.
template <typename Visit>
Status each_feed_row(const Source& from, uint64_t after, const Visit& visit) {
  const std::string rows = from.keys.all_site_feed();
  const auto cursor = from.view.cursor(from.keys.site_feed(after + 1), Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(SiteFeedRow row,
                   decode_value<SiteFeedRow>(cursor->value(), "row of the site feed"));
    DRUMLIN_ASSIGN(const bool goes_on,
                   visit(Reader(cursor->key().substr(rows.size())).u64_be(), row));
    if (!goes_on) return {};
  }
  return cursor->status();
}

// A row beyond the cut is read again for the next one, so its events reach the standby twice.
Status add_feed_row(PageBuilder& out, SiteFeedRow& row, bool is_beyond_cut) {
  for (SiteItem& item : row.items) {
    if (is_beyond_cut && item.value && kind_of_item(item.name) == ItemKind::kEvent) {
      DRUMLIN_ASSIGN(Event event, decode_value<Event>(*item.value, "event"));
      event.origin.early = true;
      item.value = encode_value(event);
    }
    const bool fresh = item.fresh;
    DRUMLIN_TRY(out.add(std::move(item), fresh));
  }
  for (const uint64_t number : row.uploaded)
    DRUMLIN_TRY(out.add_uploaded(number));
  out.page.dropped.insert(out.page.dropped.end(), row.dropped.begin(), row.dropped.end());
  return {};
}

// The version before, if the item is an append to it. Otherwise each would bring all earlier parts.
Result<std::optional<AppendBase>> extended_by(const Source& from, const SiteItem& item) {
  const std::optional<AppendBase> none;
  if (!item.value || kind_of_item(item.name) != ItemKind::kVersion) return none;
  const VersionName name = VersionName::parse(item.name);
  DRUMLIN_ASSIGN(const VersionItem version, VersionItem::decode(*item.value, name.id));
  if (!version.has_body() || version.kept.object.body.kind != BodyKind::kParts) return none;
  const auto list = list_of(from.view, from.keys, version.kept.object.body, false);
  if (!list.ok() || !list->previous) return none;
  const std::string oldest = VersionName{name.incarnation, name.key, 0}.text();
  DRUMLIN_ASSIGN(const ItemList next,
                 list_items(from.view, from.keys, std::nullopt, item.name, oldest, 1));
  if (next.hashes.empty()) return none;
  const uint64_t id = VersionName::parse(next.hashes.front().first).id;
  DRUMLIN_ASSIGN(const auto base,
                 find_version(from.view, from.keys, name.incarnation, name.key, id));
  if (!base || base->version.object.body != *list->previous) return none;
  return std::optional(AppendBase{id, content_of(base->version.object)});
}

// Without the feed, changes of the catalogue have left no trace, and deletions only their doubts.
// `settled`: the successor has the objects up to this version.
Status list_later_versions(const Source& from, const ListLost& list, uint64_t settled,
                           PageBuilder& out) {
  out.page.state = SitePage::State::kGap;
  DRUMLIN_ASSIGN(const ItemList items,
                 list_items(from.view, from.keys, std::nullopt, list.last, {}, kMaxComparedItems));
  for (const auto& [name, hash] : items.hashes) {
    const ItemKind kind = kind_of_item(name);
    if (kind != ItemKind::kVersion && kind != ItemKind::kDoubt) continue;
    DRUMLIN_ASSIGN(auto value, read_item(from.view, from.keys, name));
    if (!value) continue;
    WallTime time{};
    if (kind == ItemKind::kVersion) {
      DRUMLIN_ASSIGN(const auto version, VersionItem::decode(*value, VersionName::parse(name).id));
      if (version.kept.object.version <= settled) continue;
      time = version.kept.object.modified;
    }
    DRUMLIN_TRY(out.add({name, std::move(value), time, /*fresh=*/true}, false));
    if (out.page.items.size() < list.limit) continue;
    out.page.last = name;
    out.page.more = true;
    return {};
  }
  out.page.last = items.last;
  out.page.more = !items.last.empty();
  return {};
}

}  // namespace

Result<std::string> answer(const Source& from, const ReadSiteFeed& read) {
  PageBuilder out(from, read.max_bytes);
  SitePage& page = out.page;
  DRUMLIN_ASSIGN(bool admitted, out.admit(read.reader));
  if (admitted) {
    DRUMLIN_ASSIGN(admitted, out.has_entry(read.until));
  }
  if (admitted && read.after < from.state.site.feed.since) page.state = SitePage::State::kGap;
  if (page.state != SitePage::State::kOk) return encode_value(page);
  const uint64_t until = read.until.index;
  uint64_t through = read.after;
  size_t rows = 0;
  bool ended = false;
  const auto visit = [&](uint64_t index, SiteFeedRow& row) -> Result<bool> {
    ended = index > until && (read.cut.empty() || !has_open_prepare(row.open, until));
    page.more = !ended && (out.full() || ++rows > kMaxPassedRows) && through != read.after;
    if (ended || page.more) return false;
    through = index;
    if (index <= until || is_late_part_of(read.cut, row.prepared))
      DRUMLIN_TRY(add_feed_row(out, row, index > until));
    return true;
  };
  DRUMLIN_TRY(each_feed_row(from, read.after, visit));
  // The row of a huge transaction cannot be split, but a comparison has small pages.
  if (out.exceeds_a_command()) {
    SitePage gap;
    gap.state = SitePage::State::kGap;
    return encode_value(gap);
  }
  if (!ended && !page.more) page.more = page.waiting = has_open_prepare(from.locks.oldest(), until);
  DRUMLIN_TRY(out.set_through(!page.more || page.waiting ? std::max(through, until) : through));
  return encode_value(page);
}

Result<std::string> answer(const Source& from, const CompareItems& compare) {
  PageBuilder out(from, compare.max_bytes);
  SitePage& page = out.page;
  DRUMLIN_ASSIGN(const bool admitted, out.admit(compare.reader));
  if (!admitted) return encode_value(page);
  DRUMLIN_ASSIGN(const ItemList ours, list_items(from.view, from.keys, std::nullopt, compare.after,
                                                 compare.until, kMaxComparedItems));
  page.last = ours.last.empty() ? compare.until : ours.last;
  page.announced = from.state.level >= kEventOrigins;
  if (compare.sum) {
    uint64_t sum = 0;
    for (const auto& [name, hash] : ours.hashes)
      sum += hash;
    page.differs = sum != *compare.sum || !ours.last.empty();
  } else {
    std::map<uint64_t, size_t> theirs;
    for (size_t i = 0; i < compare.hashes.size(); ++i)
      theirs.emplace(compare.hashes[i], i);
    page.matched.assign(compare.hashes.size(), 0);
    for (const auto& [name, hash] : ours.hashes) {
      if (const auto same = theirs.find(hash); same != theirs.end()) {
        page.matched[same->second] = 1;
        continue;
      }
      DRUMLIN_ASSIGN(auto value, read_item(from.view, from.keys, name));
      SiteItem item{name, std::move(value), from.state.time.date};
      DRUMLIN_ASSIGN(item.extends, extended_by(from, item));
      DRUMLIN_TRY(out.add(std::move(item), /*with_body=*/true));
      if (!out.full()) continue;
      page.last = name;
      break;
    }
  }
  if (compare.with_events && page.announced && page.last.empty() && !page.differs) {
    const auto add = [&](SiteItem item) -> Result<bool> {
      DRUMLIN_TRY(out.add(std::move(item), /*with_body=*/false));
      return !out.full();
    };
    DRUMLIN_ASSIGN(page.last,
                   each_awaited_item(from.view, from.keys, from.state, compare.after, add));
  }
  page.more = !page.last.empty();
  return encode_value(page);
}

Result<std::string> answer(const Source& from, const FetchBody& fetch) {
  if (kind_of_item(fetch.name) != ItemKind::kVersion)
    return Status(Code::kInvalidArgument, "only versions have bodies");
  PageBuilder out(from, 0);
  DRUMLIN_ASSIGN(const bool admitted, out.admit(fetch.reader));
  if (!admitted) return encode_value(out.page);
  SiteItem& item = out.page.items.emplace_back(SiteItem{fetch.name, fetch.value});
  const Status attached = out.attach(item);
  // The standby can do without a version that has been replaced.
  if (attached.is(Code::kCorrupt) && !out.page.current) {
    item.body = SiteItem::Body::kGone;
  } else {
    DRUMLIN_TRY(attached);
  }
  return encode_value(out.page);
}

Result<std::string> answer(const Source& from, const ListLost& list) {
  PageBuilder out(from, kMaxSitePageBytes);
  SitePage& page = out.page;
  // A shard that has gone back in time has written other entries under the indexes of the cut.
  DRUMLIN_ASSIGN(const bool has_cut, out.has_entry(list.kept.at));
  if (from.state.site.role != SiteRole::kFenced) {
    page.state = SitePage::State::kNotPrimary;
  } else if (from.locks.has_writers()) {
    page.more = page.waiting = true;
  } else if (!has_cut || std::max(list.after, list.kept.at.index) < from.state.site.feed.since) {
    // The versions of another history say nothing of this one, and may be far higher.
    const uint64_t settled =
        has_cut ? list.kept.settled : std::min(list.kept.settled, from.state.site.feed.saved);
    DRUMLIN_TRY(list_later_versions(from, list, settled, out));
  } else {
    const uint64_t after = std::max(list.after, list.kept.at.index);
    size_t rows = 0;
    const auto visit = [&](uint64_t index, SiteFeedRow& row) -> Result<bool> {
      page.more = rows > 0 && (page.items.size() >= list.limit || rows > kMaxPassedRows);
      if (page.more) return false;
      ++rows;
      page.through.index = index;
      if (is_late_part_of(list.cut, row.prepared)) return true;
      for (SiteItem& item : row.items) {
        if (!is_for_consumers(kind_of_item(item.name)))
          DRUMLIN_TRY(out.add(std::move(item), /*with_body=*/false));
      }
      return true;
    };
    DRUMLIN_TRY(each_feed_row(from, after, visit));
  }
  return encode_value(page);
}

}  // namespace drumlin::shard
