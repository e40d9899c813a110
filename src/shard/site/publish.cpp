// Publish (types.h): staged items become what clients see, and what is derived from them follows.
#include <algorithm>
#include <functional>
#include <utility>

#include "base/search.h"
#include "shard/apply.h"
#include "shard/buckets/usage.h"
#include "shard/consumers/apply.h"
#include "shard/feed/apply.h"
#include "shard/feed/rows.h"
#include "shard/indexes/apply.h"
#include "shard/indexes/rows.h"
#include "shard/objects/expiry.h"
#include "shard/objects/kept_versions.h"
#include "shard/objects/object_lock.h"
#include "shard/site/items.h"
#include "shard/site/roles.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxPublishedRows = 500;
constexpr size_t kMaxDroppedEvents = 500;           // by one entry
constexpr size_t kMaxAcknowledgedEvents = 100'000;  // by one item; the next one goes on

// Whether two neighbouring items should be published by one entry. Nodes read the table of users
// without waiting for a publication, and the events of a key must be sorted together.
bool belong_together(std::string_view name, std::string_view next, size_t taken) {
  const ItemKind kind = kind_of_item(name);
  if (kind != kind_of_item(next)) return false;
  if (kind == ItemKind::kUsers) return true;
  return kind == ItemKind::kVersion && taken < 4 * kMaxPublishedRows &&
         name.substr(0, name.size() - sizeof(uint64_t)) ==
             next.substr(0, next.size() - sizeof(uint64_t));
}

Change::Aspect aspect_between(const ObjectRecord& before, const ObjectRecord& after) {
  if (before.modified != after.modified) return Change::Aspect::kAll;
  if (before.attributes.tags != after.attributes.tags) return Change::Aspect::kTags;
  if (before.attributes.lock != after.attributes.lock) return Change::Aspect::kLock;
  return before.attributes.acl != after.attributes.acl ? Change::Aspect::kAcl
                                                       : Change::Aspect::kAll;
}

// What consumers are told. nullopt: the version has only become the present one, or ceased to be.
std::optional<Change> announcement(Change change, const std::optional<FoundVersion>& old,
                                   const std::optional<VersionItem>& now, bool versioned) {
  using What = Change::What;
  const KeptVersion& subject = now ? now->kept : old->version;
  if (versioned) change.named = NamedVersion::of(subject.object, subject.marker);
  if (!now) {
    change.what = versioned ? What::kVersionDeleted : What::kObjectDeleted;
    if (!versioned) change.before = subject.object;
    return change;
  }
  if (old && old->version.object.version == subject.object.version) return std::nullopt;
  change.version = subject.object.version;
  if (subject.marker) {
    change.what = What::kMarkerAdded;
    return change;
  }
  const bool described =
      old && !old->version.marker && old->version.object.body == subject.object.body;
  change.what = described ? What::kObjectDescribed : What::kObjectWritten;
  if (described) change.aspect = aspect_between(old->version.object, subject.object);
  if (old && !old->version.marker) change.before = old->version.object;
  change.after = subject.object;
  return change;
}

// A comparison has brought all events that the primary's consumers await. Those that this site has
// are acknowledged, come again, or tell of changes that it gives up.
Status skip_own_events(Context& c) {
  std::vector<BucketRow> buckets;
  DRUMLIN_TRY(
      each_row<BucketRow>(c.rows, c.keys.row(""), [&](Reader /*name*/, const BucketRow& row) {
        if (row.capture.consumed) buckets.push_back(row);
        return Status();
      }));
  for (const BucketRow& row : buckets) {
    const std::string key = c.keys.consumers(row.incarnation);
    DRUMLIN_ASSIGN(const auto acks, c.read<StagedItem>(c.keys.staged(c.state.site.copy.generation) +
                                                           item_of_row(key),
                                                       "staged item"));
    if (!acks || !acks->announced) continue;  // a primary below kEventOrigins sends no events
    DRUMLIN_ASSIGN(ConsumerList list, read_consumers(c.rows, c.keys, row.incarnation));
    for (Consumer& each : list.each)
      advance_cursor(each, {c.index(), row.capture.count});
    c.write(key, list);
  }
  return {};
}

// Keeps the part of the primary's gap that the events which this site has dropped do not show.
void inherit_gap(uint64_t of_primary, uint64_t last_dropped, Consumer& consumer) {
  const uint64_t own = last_dropped - std::min(last_dropped, consumer.acked.serial);
  consumer.inherited_gap = of_primary - std::min(of_primary, own);
  // The receipt of a lease from this site's time as the primary must not end the gap.
  if (consumer.inherited_gap != 0) consumer.lease = 0;
}

class Publisher {
 public:
  Publisher(Context& c, bool quiet) : c_(c), quiet_(quiet), names_(c.rows, c.keys) {}

  // A fail-back can bring back a bucket that this site had deleted, before its events were trimmed.
  // The new row does not count them, so trimming them later would make its count wrap around.
  // False: some are left, and the item must wait for the next entry.
  Result<bool> drop_old_events(const std::string& name, const StagedItem& staged) {
    if (c_.state.level < kEventOrigins || kind_of_item(name) != ItemKind::kBucketRow ||
        !staged.value) {
      return true;
    }
    DRUMLIN_ASSIGN(const auto item, decode_value<BucketItem>(*staged.value, "bucket"));
    DRUMLIN_ASSIGN(const auto row, c_.bucket_row(name.substr(1)));
    if (row && row->incarnation == item.incarnation) return true;
    const std::string rows = c_.keys.events(item.incarnation);
    std::vector<std::pair<std::string, std::string>> old;
    const auto cursor = c_.rows.cursor(rows, Keys::after_prefix(rows));
    for (; cursor->valid() && dropped_ < kMaxDroppedEvents; cursor->next(), ++dropped_)
      old.emplace_back(cursor->key(), cursor->value());
    DRUMLIN_TRY(cursor->status());
    const bool is_done = !cursor->valid();
    for (const auto& [key, value] : old)
      c_.rows.remove(key, value);
    return is_done;
  }

  Status publish(const std::string& name, const StagedItem& staged) {
    const ItemKind kind = kind_of_item(name);
    if (kind == ItemKind::kVersion) return publish_version(VersionName::parse(name), staged);
    if (kind == ItemKind::kBucketRow) return publish_bucket(name.substr(1), staged);
    if (is_for_consumers(kind)) {
      // A refill may have given up the history that it tells of, and no comparison removes it.
      if (staged.fill != 0 && staged.fill != c_.state.site.copy.fill) return {};
      DRUMLIN_TRY(announce());
      const uint64_t incarnation = Reader(name.substr(1)).u64_be();
      return kind == ItemKind::kAcks ? publish_acks(incarnation, staged)
                                     : publish_event(incarnation, staged);
    }
    const std::string row = c_.keys.all() + name;
    staged.value ? c_.rows.put(row, *staged.value) : c_.rows.remove(row);
    return {};
  }

  // Writes the events of the items so far, in the order in which the primary made the changes.
  Status announce() {
    if (events_.empty()) return {};
    std::ranges::stable_sort(events_, {},
                             [](const Change& each) { return std::pair(each.time, each.version); });
    c_.applied.changes = std::exchange(events_, {});
    const Status recorded = record_events(c_);
    c_.applied.changes.clear();
    return recorded;
  }

  Result<std::string> describe(const std::string& name) {
    if (kind_of_item(name) != ItemKind::kVersion) return describe_item(name, {});
    DRUMLIN_ASSIGN(const std::string bucket, names_.of(VersionName::parse(name).incarnation));
    return describe_item(name, bucket);
  }

 private:
  Status publish_version(const VersionName& version, const StagedItem& staged) {
    DRUMLIN_ASSIGN(const std::string bucket, names_.of(version.incarnation));
    const ObjectName name{bucket, version.incarnation, version.key};
    std::optional<VersionItem> now;
    if (staged.value) {
      DRUMLIN_ASSIGN(now, VersionItem::decode(*staged.value, version.id));
    }
    DRUMLIN_ASSIGN(const auto old,
                   find_version(c_.rows, c_.keys, version.incarnation, version.key, version.id));
    if (!old && !now) return {};
    if (old && now && old->version.object.body == now->kept.object.body)
      keep_terms(old->version.object, now->kept.object);
    const auto blank = [&] {
      Change out;
      out.bucket = bucket;
      out.incarnation = version.incarnation;
      out.key = version.key;
      out.version = c_.version();
      out.time = staged.time;
      return out;
    };
    DRUMLIN_ASSIGN(auto row, c_.bucket_row(bucket));
    const bool followed = row && row->records(c_.state.time.instant);
    // A comparison brings only the events that consumers await.
    if (followed && (quiet_ || (staged.announced && c_.state.site.copy.compared))) {
      row->feed.since = c_.index();  // so that older cursors get `missed`
      c_.replace_bucket_row(bucket, *row);
    } else if (followed && !staged.announced) {
      const bool versioned = row->versioning != Versioning::kNever;
      if (auto event = announcement(blank(), old, now, versioned))
        events_.push_back(std::move(*event));
    }
    Change change = blank();
    DRUMLIN_ASSIGN(change.before, read_object(c_, name));
    DRUMLIN_TRY(replace_version(c_, name, old, now ? &now->kept : nullptr, now && now->present));
    DRUMLIN_ASSIGN(change.after, read_object(c_, name));
    track_expiry(c_, name, change.before.get(), change.after.get());
    if (change.before && !change.after) c_.state.last_delete = c_.version();
    if (row) DRUMLIN_TRY(account_for(std::move(change)));
    return {};
  }

  // This site's own index builder may have found them.
  static void keep_terms(const ObjectRecord& old, ObjectRecord& now) {
    Pairs& terms = now.attributes.terms;
    for (const auto& term : old.attributes.terms) {
      if (std::ranges::count(terms, term.first, &Pairs::value_type::first) == 0)
        terms.push_back(term);
    }
  }

  // Usage and indexes follow the present object, which may change more often than there are events.
  Status account_for(Change change) {
    c_.applied.changes.push_back(std::move(change));
    Status done = count_changes(c_);
    if (done.ok()) done = index_changes(c_);
    c_.applied.changes.clear();
    return done;
  }

  Status publish_bucket(const std::string& bucket, const StagedItem& staged) {
    DRUMLIN_ASSIGN(auto row, c_.bucket_row(bucket));
    std::optional<BucketItem> item;
    if (staged.value) {
      DRUMLIN_ASSIGN(item, decode_value<BucketItem>(*staged.value, "bucket"));
    }
    if (row && (!item || item->incarnation != row->incarnation)) {
      row->state = RowState::kTombstone;
      DRUMLIN_TRY(declare_consumers(c_, *row, {}));
      DRUMLIN_TRY(declare_indexes(c_, *row, {}));
      c_.rows.remove(c_.keys.dependencies(row->incarnation));
    }
    if (item) {
      if (!row || row->incarnation != item->incarnation) {
        row = BucketRow{item->incarnation};
        row->usage.since = row->retained.since = row->metadata.since = c_.index();
      }
      if (!row->records(c_.state.time.instant)) row->feed.since = c_.index();
      row->epoch = item->epoch;
      row->state = item->state;
      row->versioning = item->versioning;
      row->retention = retention_at_level(item->retention, c_.state.level);
      row->feed.until = item->feed_until;
      row->rank_offset = item->rank_offset;
      DRUMLIN_TRY(declare_consumers(c_, *row, item->consumers));
      DRUMLIN_TRY(publish_indexes(*row, *item));
    }
    if (row) c_.replace_bucket_row(bucket, *row);
    return {};
  }

  // One that the primary has deleted and declared again lacks what was written in between.
  Status publish_indexes(BucketRow& row, const BucketItem& item) {
    DRUMLIN_ASSIGN(const IndexList before, read_indexes(c_.rows, c_.keys, row.incarnation));
    std::vector<IndexSpec> specs;
    for (const Index& index : before.each) {
      if (contains(item.indexes, std::pair(index.spec, index.first_id())))
        specs.push_back(index.spec);
    }
    DRUMLIN_TRY(declare_indexes(c_, row, specs));
    if (item.indexes.empty()) return {};
    specs.clear();
    for (const auto& [spec, origin] : item.indexes)
      specs.push_back(spec);
    DRUMLIN_TRY(declare_indexes(c_, row, specs));
    DRUMLIN_ASSIGN(IndexList list, read_indexes(c_.rows, c_.keys, row.incarnation));
    for (size_t i = 0; i < list.each.size(); ++i)
      list.each[i].origin = item.indexes[i].second;
    c_.write(c_.keys.indexes(row.incarnation), list);
    return {};
  }

  Status publish_event(uint64_t incarnation, const StagedItem& staged) {
    DRUMLIN_ASSIGN(const std::string bucket, names_.of(incarnation));
    DRUMLIN_ASSIGN(auto row, c_.bucket_row(bucket));
    if (!row || !row->records(c_.state.time.instant)) return {};
    DRUMLIN_ASSIGN(Event event, decode_value<Event>(staged.value.value_or(""), "event"));
    append_event(c_, bucket, *row, std::move(event));
    return {};
  }

  Status publish_acks(uint64_t incarnation, const StagedItem& staged) {
    DRUMLIN_ASSIGN(const AcksItem acks,
                   decode_value<AcksItem>(staged.value.value_or(""), "acknowledgements"));
    DRUMLIN_ASSIGN(ConsumerList list, read_consumers(c_.rows, c_.keys, incarnation));
    if (list.each.empty()) return {};
    const bool has_origins =
        c_.state.level >= kEventOrigins && acks.origins.size() == acks.each.size();
    for (size_t i = 0; i < acks.each.size(); ++i) {
      Consumer* const consumer = find_named(list.each, acks.each[i].first);
      if (consumer == nullptr) continue;
      const auto is_acknowledged = [&](const Event& event) {
        return has_origins && event.origin.version != 0 ? event.origin.version < acks.origins[i]
                                                        : event.time < acks.each[i].second;
      };
      DRUMLIN_TRY(acknowledge(incarnation, is_acknowledged, *consumer));
      if (c_.state.level >= kGapsAtBothSites)
        inherit_gap(i < acks.gaps.size() ? acks.gaps[i] : 0, list.dropped, *consumer);
      consumer->scan.rechecks.clear();
      for (const auto& [name, recheck] : acks.rechecks) {
        if (has_origins && name == consumer->name) consumer->scan.rechecks.push_back(recheck);
      }
    }
    c_.write(c_.keys.consumers(incarnation), list);
    return {};
  }

  Status acknowledge(uint64_t incarnation, const std::function<bool(const Event&)>& is_acknowledged,
                     Consumer& consumer) const {
    const FeedCursor& acked = consumer.acked;
    const std::string rows = c_.keys.events(incarnation);
    const auto cursor =
        c_.rows.cursor(c_.keys.event(incarnation, acked.index, 0), Keys::after_prefix(rows));
    for (size_t n = 0; cursor->valid() && n < kMaxAcknowledgedEvents; cursor->next(), ++n) {
      DRUMLIN_ASSIGN(const Event event, decode_value<Event>(cursor->value(), "event"));
      if (event.serial <= acked.serial) continue;
      if (!is_acknowledged(event)) break;
      advance_cursor(consumer, {Reader(cursor->key().substr(rows.size())).u64_be(), event.serial});
    }
    return cursor->status();
  }

  Context& c_;
  const bool quiet_;
  BucketNames names_;  // first used after the rows of buckets are published
  std::vector<Change> events_;
  size_t dropped_ = 0;  // old events
};

}  // namespace

Result<std::vector<std::pair<std::string, StagedItem>>> read_staged(const Context& c,
                                                                    const std::string& after,
                                                                    size_t count) {
  std::vector<std::pair<std::string, StagedItem>> out;
  const std::string rows = c.keys.staged(c.state.site.copy.generation);
  const auto cursor = c.rows.cursor(rows + after, Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next()) {
    const std::string_view name = cursor->key().substr(rows.size());
    if (out.size() >= count && !belong_together(out.back().first, name, out.size())) break;
    DRUMLIN_ASSIGN(StagedItem staged, decode_value<StagedItem>(cursor->value(), "staged item"));
    out.emplace_back(name, std::move(staged));
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

Result<Reply> apply(Context& c, const Publish& publish) {
  if (!is_standby_at(c, publish.revision)) return refused(Detail::kNone);
  CopyState& copy = c.state.site.copy;
  DRUMLIN_ASSIGN(
      const auto rows,
      read_staged(c, publish.after, std::clamp<size_t>(publish.rows, 1, kMaxPublishedRows)));
  if (!copy.publishing && (publish.quiet || copy.compared)) DRUMLIN_TRY(skip_own_events(c));
  Publisher publisher(c, publish.quiet);
  Published out;
  if (!rows.empty()) out.last = publish.after;  // in case the first row has to wait
  size_t published = 0;
  for (const auto& [name, staged] : rows) {
    DRUMLIN_ASSIGN(const bool is_ready, publisher.drop_old_events(name, staged));
    if (!is_ready) break;
    ++published;
    DRUMLIN_TRY(publisher.publish(name, staged));
    c.rows.remove(c.keys.staged(copy.generation) + name);
    out.last = name;
    // The feed that would have explained a difference may have been dropped.
    if (!staged.differs || copy.compared || ++out.differences > 1) continue;
    DRUMLIN_ASSIGN(out.example, publisher.describe(name));
  }
  DRUMLIN_TRY(publisher.announce());
  // The count decides, because `after` may have skipped rows. Only a salvage makes it too high.
  const bool none_left = rows.empty() && publish.after.empty();
  copy.staged -= none_left ? copy.staged : std::min<uint64_t>(copy.staged, published);
  copy.publishing = copy.staged > 0;
  if (!copy.publishing) {
    ++copy.generation;
    copy.compared = false;
    if (!copy.progress.scan) copy.shown = copy.progress.cursor.index;
  }
  Reply reply = reply_of(Code::kOk, copy.publishing ? Detail::kCut : Detail::kNone, c.index());
  reply.message = encode_value(out);
  return reply;
}

}  // namespace drumlin::shard
