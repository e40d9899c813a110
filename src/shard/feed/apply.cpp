#include "shard/feed/apply.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "shard/apply.h"
#include "shard/buckets/namespaces.h"
#include "shard/feed/rows.h"
#include "shard/site/items.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxTrimmedEvents = 500;     // events
constexpr size_t kMaxContentTypeBytes = 256;  // nodes keep many events in memory

Event::What event_of(const Change& change) {
  switch (change.what) {
    case Change::What::kObjectDescribed:
    case Change::What::kVersionDescribed:
      break;
    case Change::What::kObjectDeleted:
    case Change::What::kMarkerAdded:
      return Event::What::kDeleted;
    case Change::What::kVersionDeleted:
      return Event::What::kVersionDeleted;
    case Change::What::kObjectWritten:
      return Event::What::kWritten;
    case Change::What::kBucketCreated:
    case Change::What::kBucketDeleted:
      DRUMLIN_UNREACHABLE("an event for a change of a bucket");
  }
  switch (change.aspect) {
    case Change::Aspect::kTags:
      return Event::What::kTagged;
    case Change::Aspect::kAcl:
      return Event::What::kAclSet;
    case Change::Aspect::kLock:
      return Event::What::kLockSet;
    case Change::Aspect::kAll:
      break;
  }
  return Event::What::kDescribed;
}

// What S3's event messages tell of the object.
void describe_in(Event& event, const ObjectRecord& object) {
  event.etag = object.attributes.etag;
  event.size = object.size;
  event.user = object.attributes.user;
  for (const auto& [name, value] : object.attributes.headers) {
    if (name == "Content-Type" && value.size() <= kMaxContentTypeBytes) event.content_type = value;
  }
}

void add_details(const Change& change, uint32_t level, Event& event) {
  if (change.what == Change::What::kVersionDeleted || is_namespace(change.bucket)) return;
  const auto& object = change.what == Change::What::kVersionDescribed ? change.kept : change.after;
  if (!object) return;
  describe_in(event, *object);
  event.untagged =
      level >= kNotices && event.what == Event::What::kTagged && object->attributes.tags.empty();
}

void add_key_state(const Change& change, Event& event) {
  const auto& record = change.after ? change.after : change.before;
  if (!record) return;
  event.created = created_of(*record);
  if (change.after && record->has_value()) event.value = std::string(record->value);
}

}  // namespace

void append_event(Context& c, const std::string& bucket, BucketRow& row, Event event) {
  event.serial = row.capture.consumed ? ++row.capture.count : 0;
  if (c.state.level >= kEventOrigins && c.state.site.role != SiteRole::kStandby)
    event.origin = {c.version(), c.events};
  std::string value = encode_value(event);
  row.feed.bytes += value.size();
  c.rows.insert(c.keys.event(row.incarnation, c.index(), c.events++), std::move(value));
  c.write_bucket_row(bucket, row);
  c.applied.has_events = true;
}

Status record_events(Context& c) {
  for (const Change& change : c.applied.changes) {
    if (change.key.empty()) continue;
    DRUMLIN_ASSIGN(auto row, c.bucket_row(change.bucket));
    if (!row || row->incarnation != change.incarnation || !row->records(c.state.time.instant)) {
      continue;
    }
    Event event;
    event.what = event_of(change);
    event.by = c.author;
    event.key = change.key;
    event.version = change.version;
    event.named = change.named;
    event.time = change.time.value_or(c.date());
    event.transaction = c.transaction;
    if (c.state.level >= kCapture) {
      event.prepared = c.participants;
      event.open = c.locks.oldest();
    }
    // What a version that is deleted was lies with the versions: `before` and `after` are about
    // others.
    const bool of_present = change.what != Change::What::kVersionDeleted;
    if (of_present && change.after) {
      event.etag = change.after->attributes.etag;
      event.size = change.after->size;
    }
    if (of_present && change.before) {
      const ObjectRecord& was = *change.before;
      event.before =
          FormerObject{was.version, was.id, was.attributes.etag, was.size, was.source_id};
    }
    if (c.state.level >= kEventDetails) add_details(change, c.state.level, event);
    if (c.state.level >= kKeyPrimitives && is_namespace(change.bucket))
      add_key_state(change, event);
    const auto& image = change.kept ? change.kept : change.after;
    if (row->capture.backed_up && image) {
      event.image = *image;
      event.image->value.clear();  // a backup reads it like any body
      event.extended = change.extended;
    }
    append_event(c, change.bucket, *row, std::move(event));
  }
  return {};
}

Status record_notice(Context& c, const ObjectName& name, const KeptVersion& version,
                     Event::What what, NoticeDetails details) {
  // A standby moves its bodies by itself, and gets the notices of its primary.
  if (c.state.level < kNotices || !takes_writes(c.state.site.role)) return {};
  DRUMLIN_ASSIGN(auto row, c.bucket_row(name.bucket));
  if (!row || row->incarnation != name.incarnation || !row->capture.consumed) return {};
  DRUMLIN_ASSIGN(const ConsumerList consumers, read_consumers(c.rows, c.keys, name.incarnation));
  const auto is_webhook = [](const Consumer& it) { return it.name.starts_with(kWebhookConsumer); };
  if (std::ranges::none_of(consumers.each, is_webhook)) return {};
  Event event;
  event.what = what;
  event.by = c.author;
  event.key = name.key;
  event.version = version.object.version;
  if (row->versioning != Versioning::kNever)
    event.named = NamedVersion::of(version.object, version.marker);
  event.time = c.date();
  event.open = c.locks.oldest();
  event.notice = std::move(details);
  describe_in(event, version.object);
  append_event(c, name.bucket, *row, std::move(event));
  return {};
}

Result<Reply> apply(Context& c, const TrimFeed& trim) {
  DRUMLIN_ASSIGN(auto row, c.bucket_row(trim.bucket));
  const bool current = row && row->incarnation == trim.incarnation;
  // A fail-back may have brought the bucket back since the leader found its events without one.
  if (!current && c.state.level >= kEventOrigins) {
    DRUMLIN_ASSIGN(const std::string name, BucketNames(c.rows, c.keys).of(trim.incarnation));
    if (!name.empty()) return reply_of(Code::kOk, Detail::kNone, c.index());
  }
  DRUMLIN_ASSIGN(ConsumerList consumers, read_consumers(c.rows, c.keys, trim.incarnation));
  const uint64_t dropped_before = consumers.dropped;
  const std::string rows = c.keys.events(trim.incarnation);
  const uint64_t since = current ? row->feed.since : 0;
  std::vector<std::pair<std::string, std::string>> old;
  Reply reply;
  const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(const Event event, decode_value<Event>(cursor->value(), "event"));
    if (current && !is_trimmed(event, *row, consumers, trim)) break;
    if (old.size() == kMaxTrimmedEvents) {
      reply.detail = Detail::kCut;
      break;
    }
    if (current) {
      row->feed.bytes -= cursor->value().size();
      const uint64_t index = Reader(cursor->key().substr(rows.size())).u64_be();
      // An event of before a pause in recording must not hide that pause. Level 7 did so, and all
      // replicas of a shard must agree.
      if (index > row->feed.since || c.state.level < kCapture) row->feed.since = index;
      const auto needs_it = [&](const Consumer& each) { return each.needs(event); };
      if (c.state.level >= kGapsAtBothSites && std::ranges::any_of(consumers.each, needs_it))
        consumers.dropped = event.serial;
    }
    old.emplace_back(cursor->key(), cursor->value());
  }
  DRUMLIN_TRY(cursor->status());
  // The leader repeats the command while it gets kCut, so that must mean progress.
  DRUMLIN_CHECK(reply.detail != Detail::kCut || !old.empty());
  DRUMLIN_CHECK(!current || c.state.level < kCapture || row->feed.since >= since);
  for (const auto& [key, value] : old)
    c.rows.remove(key, value);
  if (current && !old.empty()) c.write_bucket_row(trim.bucket, *row);
  if (consumers.dropped != dropped_before) c.write(c.keys.consumers(trim.incarnation), consumers);
  reply.version = c.index();
  return reply;
}

}  // namespace drumlin::shard
