#include "shard/site/feed.h"

#include <algorithm>
#include <map>
#include <utility>

#include "shard/apply.h"
#include "shard/backups/apply.h"
#include "shard/feed/rows.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/objects/apply.h"
#include "shard/site/events.h"
#include "shard/site/items.h"
#include "shard/site/rights.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxTrimmedSiteRows = 256;

// Turns the rows that an entry has changed into a row of the feed.
class FeedRecorder {
 public:
  explicit FeedRecorder(Context& c) : c_(c) {}

  Status record() {
    for (const auto& [key, value] : c_.rows.changes())
      DRUMLIN_TRY(add_row(key, value));
    for (const std::string& bucket : c_.applied.reshaped) {
      std::string name = item_of_row(c_.keys.row(bucket));
      DRUMLIN_ASSIGN(auto value, read_item(c_.rows, c_.keys, name));
      add_item(std::move(name), std::move(value));
    }
    for (auto& [name, version] : versions_)
      DRUMLIN_TRY(add_version(name, version));
    row_.dropped = c_.applied.gone;
    if (row_.items.empty() && row_.uploaded.empty() && row_.dropped.empty()) return {};
    row_.prepared = c_.participants;
    row_.open = c_.locks.oldest();
    std::string value = encode_value(row_);
    SiteFeedState& feed = c_.state.site.feed;
    feed.newest = c_.index();
    feed.bytes += value.size();
    feed.written += value.size() + body_bytes_;
    feed.changes += row_.items.size() - event_count_;
    c_.rows.insert(c_.keys.site_feed(c_.index()), std::move(value));
    return {};
  }

 private:
  struct VersionChange {
    std::optional<VersionItem> before;
    std::optional<VersionItem> after;
  };

  // The caller's date may be that of a transaction's commit. Acknowledgements need the later one.
  SiteItem& add_item(std::string name, std::optional<std::string> value) {
    return row_.items.emplace_back(SiteItem{.name = std::move(name),
                                            .value = std::move(value),
                                            .time = c_.state.time.date,
                                            .announced = c_.state.level >= kEventOrigins});
  }

  Status add_row(std::string_view key, const std::string* value) {
    const std::string_view name = key.substr(Keys::kPrefixBytes);
    if (key.starts_with(objects_)) return add_versions_in(key, value, /*present=*/true);
    if (key.starts_with(kept_)) return add_versions_in(key, value, /*present=*/false);
    if (value != nullptr && key.starts_with(events_))
      return add_event(Reader(name.substr(1)).u64_be(), *value);
    if (value != nullptr && key.starts_with(parts_)) {
      DRUMLIN_ASSIGN(const Part part, decode_value<Part>(*value, "part"));
      if (part.body != 0) row_.uploaded.push_back(part.body);
    } else if (value != nullptr && key.starts_with(held_)) {
      DRUMLIN_ASSIGN(const ObjectRecord held, decode_value<ObjectRecord>(*value, "held body"));
      if (held.version != kOnlyForReaders)
        row_.held.push_back({Reader(name.substr(1)).u64_be(), held.body});
    } else if (value != nullptr && kind_of_item(name) == ItemKind::kAcks) {
      return add_acks(key, *value);
    } else if (kind_of_item(name) == ItemKind::kUsers ||
               kind_of_item(name) == ItemKind::kBucketRecord ||
               kind_of_item(name) == ItemKind::kRemoval || kind_of_item(name) == ItemKind::kDoubt) {
      SiteItem& item =
          add_item(std::string(name), value == nullptr ? std::nullopt : std::optional(*value));
      if (c_.state.level >= kSiteRights && holds_rights(name)) {
        DRUMLIN_ASSIGN(const auto before, c_.rows.below().get(key));
        item.before = before.value_or("");
      }
    }
    return {};
  }

  Status add_event(uint64_t incarnation, std::string_view value) {
    DRUMLIN_ASSIGN(Event event, decode_value<Event>(value, "event"));
    DRUMLIN_ASSIGN(const bool stays_here, is_only_for_backups(incarnation));
    auto item = stays_here ? std::nullopt : event_item(incarnation, std::move(event));
    if (!item) return {};
    row_.items.push_back(std::move(*item));
    ++event_count_;
    return {};
  }

  Result<bool> is_only_for_backups(uint64_t incarnation) const {
    const auto change = std::ranges::find(c_.applied.changes, incarnation, &Change::incarnation);
    if (change == c_.applied.changes.end()) return false;
    DRUMLIN_ASSIGN(const auto row, c_.bucket_row(change->bucket));
    if (!row || !row->capture.backed_up || row->feed.records(c_.state.time.instant)) return false;
    DRUMLIN_ASSIGN(const ConsumerList all, read_consumers(c_.rows, c_.keys, incarnation));
    return std::ranges::all_of(
        all.each, [](const Consumer& each) { return each.name.starts_with(kBackupConsumer); });
  }

  // A row can hold one version before the entry, and another after it.
  Status add_versions_in(std::string_view row, const std::string* value, bool present) {
    Reader in(row.substr(objects_.size()));
    const uint64_t incarnation = in.u64_be();
    std::string_view key = in.rest();
    if (!present) key.remove_suffix(1 + sizeof(uint64_t));
    const auto note = [&](std::string_view bytes, auto side) -> Status {
      VersionItem item{{}, present};
      DRUMLIN_TRY(present ? decode_into(bytes, "object record", item.kept.object)
                          : decode_into(bytes, "version of an object", item.kept));
      const VersionName name{incarnation, std::string(key), item.kept.object.id};
      versions_[name.text()].*side = std::move(item);
      return {};
    };
    DRUMLIN_ASSIGN(const auto before, c_.rows.below().get(row));
    if (before) DRUMLIN_TRY(note(*before, &VersionChange::before));
    return value == nullptr ? Status() : note(*value, &VersionChange::after);
  }

  Status add_version(const std::string& name, const VersionChange& change) {
    const auto& [before, after] = change;
    if (!after) {
      add_item(name, std::nullopt);
      return {};
    }
    const ObjectRecord& object = after->kept.object;
    const bool same_body = before && before->kept.object.body == object.body;
    // Only the terms of an index have changed, which the standby finds by itself.
    if (same_body && before->present == after->present &&
        before->kept.object.version == object.version &&
        before->kept.object.label == object.label &&
        before->kept.object.receipts == object.receipts) {
      return {};
    }
    SiteItem& item = add_item(name, encode_value(*after));
    item.fresh = !same_body;
    if (same_body) item.former = content_of(before->kept.object);
    if (!item.fresh) return {};
    DRUMLIN_ASSIGN(const ObjectRecord* const base, base_of(name, object));
    if (base != nullptr) item.extends = {base->id, content_of(*base)};
    body_bytes_ += object.body_bytes() - (base == nullptr ? 0 : base->size);
    return {};
  }

  // The version that an append has extended: the former present object, whose row has changed too.
  Result<const ObjectRecord*> base_of(const std::string& name, const ObjectRecord& object) const {
    if (object.body.kind != BodyKind::kParts) return nullptr;
    DRUMLIN_ASSIGN(const ObjectParts list, list_of(c_.rows, c_.keys, object.body, false));
    if (!list.previous) return nullptr;
    const std::string of_key = name.substr(0, name.size() - sizeof(uint64_t));
    for (auto each = versions_.lower_bound(of_key);
         each != versions_.end() && each->first.starts_with(of_key); ++each) {
      const auto& before = each->second.before;
      if (before && before->kept.object.body == *list.previous) return &before->kept.object;
    }
    return nullptr;
  }

  Status add_acks(std::string_view row, std::string_view value) {
    const uint64_t incarnation = Reader(row.substr(Keys::kPrefixBytes + 1)).u64_be();
    DRUMLIN_ASSIGN(const ConsumerList now, decode_value<ConsumerList>(value, "consumers"));
    DRUMLIN_ASSIGN(const ConsumerList before,
                   read_consumers(c_.rows.below(), c_.keys, incarnation));
    const auto is_same = [](const Consumer& one, const Consumer& other) {
      return one.acked == other.acked && one.inherited_gap == other.inherited_gap &&
             std::ranges::equal(one.scan.rechecks, other.scan.rechecks, {}, &Recheck::sent,
                                &Recheck::sent);
    };
    // A running comparison may not have sent the dropped events yet. A site that takes no writes
    // must not add to its last cut.
    const bool has_new_gap = now.dropped != before.dropped && takes_writes(c_.state.site.role);
    if (!has_new_gap && std::ranges::equal(now.each, before.each, is_same)) return {};
    DRUMLIN_ASSIGN(auto item, acks_item(c_.rows, c_.keys, c_.state, incarnation, now));
    if (item) row_.items.push_back(std::move(*item));
    return {};
  }

  Context& c_;
  const std::string objects_ = c_.keys.all_objects();
  const std::string kept_ = c_.keys.all_versions();
  const std::string parts_ = c_.keys.all_parts();
  const std::string held_ = c_.keys.all_held();
  const std::string events_ = c_.keys.all_events();
  std::map<std::string, VersionChange> versions_;  // by name
  SiteFeedRow row_;
  uint64_t body_bytes_ = 0;
  size_t event_count_ = 0;
};

// `wanted`: the rows of held bodies, with their buckets' incarnations. Those of recent writes are
// neighbours, and one cursor reads them several times faster than a lookup for each.
Status release_for_site(Context& c, const std::map<std::string, uint64_t>& wanted) {
  constexpr size_t kMaxSkippedRows = 16;
  std::vector<std::pair<std::string, std::string>> found;
  std::unique_ptr<kv::Cursor> cursor;
  for (const auto& [row, incarnation] : wanted) {
    for (size_t i = 0; cursor && cursor->valid() && cursor->key() < row && i < kMaxSkippedRows; ++i)
      cursor->next();
    if (!cursor || (cursor->valid() && cursor->key() < row))
      cursor = c.rows.cursor(row, wanted.rbegin()->first + '\0');
    DRUMLIN_TRY(cursor->status());
    if (cursor->valid() && cursor->key() == row) found.emplace_back(row, cursor->value());
  }
  cursor.reset();
  std::map<uint64_t, ConsumerList> consumers;
  for (const auto& [row, value] : found) {
    const auto [of_bucket, first] = consumers.try_emplace(wanted.at(row));
    if (first) {
      DRUMLIN_ASSIGN(of_bucket->second, read_consumers(c.rows, c.keys, of_bucket->first));
    }
    DRUMLIN_ASSIGN(const ObjectRecord object, decode_value<ObjectRecord>(value, "held body"));
    if (backup_needs(of_bucket->second, object)) continue;
    c.rows.remove(row, value);
    DRUMLIN_TRY(release_after_readers(c, of_bucket->first, object));
  }
  return {};
}

}  // namespace

Status record_for_site(Context& c) {
  return keeps_feed(c.state.site.role) ? FeedRecorder(c).record() : Status();
}

std::optional<TrimSiteFeed> site_feed_to_trim(const ShardSite& site, uint64_t max_bytes) {
  if (!keeps_feed(site.role)) max_bytes = 0;
  if (site.feed.bytes <= max_bytes) return std::nullopt;
  // With `through`, a command that arrives late removes nothing of a feed that has begun since.
  if (max_bytes == 0) return TrimSiteFeed{site.feed.newest};
  return TrimSiteFeed{0, 0, max_bytes};
}

Result<Reply> apply(Context& c, const TrimSiteFeed& trim) {
  SiteFeedState& feed = c.state.site.feed;
  feed.saved = std::max(feed.saved, trim.saved);
  std::vector<std::pair<std::string, std::string>> old;
  Detail more = Detail::kNone;
  const std::string rows = c.keys.all_site_feed();
  {
    const auto cursor = c.rows.cursor(c.keys.site_feed(feed.trimmed + 1), Keys::after_prefix(rows));
    for (; cursor->valid(); cursor->next()) {
      const uint64_t index = Reader(cursor->key().substr(rows.size())).u64_be();
      if (index > trim.through && feed.bytes <= trim.max_bytes) break;
      if (old.size() == kMaxTrimmedSiteRows) {
        more = Detail::kCut;
        break;
      }
      feed.trimmed = index;
      feed.since = std::max(feed.since, index);
      feed.bytes -= std::min<uint64_t>(feed.bytes, cursor->value().size());
      old.emplace_back(cursor->key(), cursor->value());
    }
    DRUMLIN_TRY(cursor->status());
    if (!cursor->valid()) feed.bytes = 0;  // a salvage may have lost rows
  }
  std::map<std::string, uint64_t> bodies;
  for (const auto& [key, value] : old) {
    DRUMLIN_ASSIGN(const SiteFeedRow row, decode_value<SiteFeedRow>(value, "row of the site feed"));
    for (const SiteFeedRow::Held& held : row.held)
      bodies.emplace(c.keys.held(held.incarnation, held.body), held.incarnation);
    c.rows.remove(key, value);
  }
  DRUMLIN_TRY(release_for_site(c, bodies));
  return reply_of(Code::kOk, more, c.index());
}

}  // namespace drumlin::shard
