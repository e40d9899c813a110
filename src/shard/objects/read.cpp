#include <algorithm>
#include <utility>

#include "shard/buckets/namespaces.h"
#include "shard/codec.h"
#include "shard/objects/listing.h"
#include "shard/objects/versions.h"
#include "shard/read_value.h"
#include "shard/tiers/rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kUsualListed = 100;  // a partition's share of a full page

// One pass over a partition's keys that fit the request.
class Lister {
 public:
  Lister(const Source& from, const ListPartition& request, ListPartitionReply& reply)
      : from_(from),
        request_(request),
        reply_(reply),
        base_(from.keys.objects(request.incarnation)),
        value_bytes_left_(from.bodies != nullptr ? request.value_bytes : 0) {}

  // Whether it went as far as the request says; else a bound of the shard came first.
  Result<bool> run(const KeyRange& range) {
    std::vector<ListedKey>& out = reply_.items;
    const std::string end = range.end.empty() ? Keys::after_prefix(base_) : base_ + range.end;
    const auto cursor = from_.view.cursor(base_ + range.first, end);
    if (request_.descending) cursor->seek_before(end);
    size_t bytes = 0;
    ObjectRecordView object;
    out.reserve(std::min<size_t>(request_.limit, kUsualListed));
    while (cursor->valid() && out.size() < request_.limit) {
      if (out.size() == kMaxListedKeys || bytes >= from_.max_listed_bytes) return false;
      const std::string_view key = cursor->key().substr(base_.size());
      if (const auto cut = group_in(request_, key)) {
        const std::string_view group = key.substr(0, *cut);
        // `after` may lie inside a group: the group itself does not come after it.
        if (request_.descending || group > request_.after) {
          bytes += bytes_of(out.emplace_back(listed_prefix(group, reply_.texts)));
        }
        const std::string row = base_ + std::string(group);
        request_.descending ? cursor->seek_before(row) : cursor->seek(Keys::after_prefix(row));
        continue;
      }
      DRUMLIN_TRY(object.read(cursor->value()));
      bytes += bytes_of(out.emplace_back(listed(key, object, reply_.texts)));
      DRUMLIN_TRY(add_restore(from_, request_, object.label, object.body, out.back()));
      DRUMLIN_TRY(add_value(object));
      if (out.size() == request_.limit) break;
      request_.descending ? cursor->seek_before(cursor->key()) : cursor->next();
    }
    DRUMLIN_TRY(cursor->status());
    return true;
  }

 private:
  Status add_value(const ObjectRecordView& object) {
    if (object.size == 0 || object.size > value_bytes_left_) return {};
    std::string& values = from_.bodies->listed;
    if (values.empty()) values.reserve(std::min(value_bytes_left_, object.size * request_.limit));
    value_bytes_left_ -= object.size;
    if (!object.value.empty()) {
      values += object.value;
    } else if (object.body.kind == BodyKind::kInline && from_.bodies->read) {
      DRUMLIN_ASSIGN(const Blob body, from_.bodies->read(object.body, object.size));
      values += body.view();
    } else {
      value_bytes_left_ = 0;
    }
    return {};
  }

  const Source& from_;
  const ListPartition& request_;
  ListPartitionReply& reply_;
  const std::string base_;
  uint64_t value_bytes_left_;
};

}  // namespace

std::optional<std::string> first_listed(const ListPartition& request) {
  const std::string& after = request.after;
  const bool skip_group = request.after_is_prefix && !after.empty();
  if (skip_group && request.prefix.starts_with(after)) return std::nullopt;
  if (after < request.prefix) return request.prefix;
  if (after.empty()) return after;
  if (!skip_group) return after + std::string(1, '\0');
  std::string next = Keys::after_prefix(after);
  // Nothing comes after a group whose name is all 0xff.
  return next.empty() ? std::nullopt : std::optional<std::string>(std::move(next));
}

std::optional<KeyRange> range_of(const ListPartition& list) {
  KeyRange out{list.prefix, Keys::after_prefix(list.prefix)};
  if (!list.descending) {
    auto first = first_listed(list);
    if (!first) return std::nullopt;
    out.first = std::move(*first);
  } else if (!list.before.empty()) {
    out.first = std::max(out.first, list.before + '\0');
  }
  const std::string& end = list.descending ? list.after : list.before;
  if (!end.empty() && (out.end.empty() || end < out.end)) out.end = end;
  return out.contains(out.first) ? std::optional(std::move(out)) : std::nullopt;
}

void take_values(const ListPartition& list, std::string_view body, std::vector<ListedKey>& items) {
  uint64_t left = list.value_bytes;
  for (ListedKey& item : items) {
    if (item.size > left) continue;
    if (item.size > body.size()) return;
    item.value = body.substr(0, item.size);
    body.remove_prefix(item.size);
    left -= item.size;
  }
}

std::optional<size_t> group_in(const ListPartition& request, std::string_view key) {
  if (request.delimiter.empty()) return std::nullopt;
  const size_t at = key.find(request.delimiter, request.prefix.size());
  if (at == std::string_view::npos) return std::nullopt;
  return at + request.delimiter.size();
}

Status add_restore(const Source& from, const ListPartition& request, const TierLabel& label,
                   const BodyId& body, ListedKey& item) {
  if (!request.restores || label.tier.empty() || label.restored_until <= from.state.time.date)
    return {};
  DRUMLIN_ASSIGN(const bool local, is_local(from.view, from.keys, body));
  item.restored_until = label.restored_until;
  item.restoring = !local;
  return {};
}

ListedKey listed_prefix(std::string_view prefix, Arena& texts) {
  ListedKey item;
  item.key = texts.copy(prefix);
  item.common_prefix = true;
  return item;
}

size_t bytes_of(const ListedKey& item) {
  return sizeof(ListedKey) + item.key.size() + item.etag.size() + item.source_id.size();
}

Result<Detail> refuse_read(const Source& from, const std::string& bucket, uint64_t incarnation,
                           uint64_t epoch) {
  const BucketRow* row = from.buckets.find(bucket);
  std::optional<BucketRow> found;
  if (row == nullptr) {
    DRUMLIN_ASSIGN(found, read_value<BucketRow>(from.view, from.keys.row(bucket), "bucket row"));
    if (found) from.buckets.keep(bucket, *found);
    row = found ? &*found : nullptr;
  }
  if (row == nullptr || row->incarnation != incarnation || row->epoch > epoch ||
      row->state == RowState::kTombstone) {
    return Detail::kStaleBucket;
  }
  return row->state == RowState::kClosed ? Detail::kRowClosed : Detail::kNone;
}

namespace {

void prepare_for_reply(const Source& from, std::optional<Duration> max_ahead,
                       std::optional<ObjectRecord>& object) {
  // Outside the shard an expiry is a date.
  if (object && object->expires != WallTime() && from.state.level >= kTimeBounds)
    object->expires -= std::min(from.state.time.ahead(), max_ahead.value_or(Duration::max()));
  std::string value = object ? std::exchange(object->value, {}) : std::string();
  if (from.bodies != nullptr) from.bodies->values.push_back(std::move(value));
}

// Sets `out.object` and `out.version`.
template <typename Out>
Status look_up(const Source& from, uint64_t incarnation, const std::string& key, Out& out) {
  DRUMLIN_ASSIGN(out.object, read_value<ObjectRecord>(from.view, from.keys.object(incarnation, key),
                                                      "object record"));
  out.version = out.object ? out.object->version : from.state.last_delete;
  if (!out.object) {
    // The object that is about to come has a version from before later deletes in the shard.
    const auto* const writer = from.locks.writer_of(lock_name(incarnation, key));
    if (writer != nullptr) out.version = std::min(out.version, writer->version - 1);
  }
  return {};
}

}  // namespace

Result<std::string> answer(const Source& from, const GetObjects& get) {
  GetObjectsReply reply;
  DRUMLIN_ASSIGN(reply.detail, refuse_read(from, get.bucket, get.incarnation, get.epoch));
  if (reply.detail == Detail::kStaleBucket) {
    reply.code = Code::kAborted;
    return encode(reply);
  }
  for (const std::string& key : get.keys) {
    DRUMLIN_TRY(look_up(from, get.incarnation, key, reply.items.emplace_back()));
    prepare_for_reply(from, get.max_ahead, reply.items.back().object);
  }
  return encode(reply);
}

Result<std::string> answer(const Source& from, const GetOutcome& get) {
  GetOutcomeReply out;
  const Claim name{lock_name(get.request), false, false};
  const WallTime now = from.state.time.instant;
  DRUMLIN_ASSIGN(auto known, find_outcome(from.view, from.keys, get.request, now));
  if (!known) known = from.outcomes.answered(get.request, now);
  if (known) {
    out.state = GetOutcomeReply::State::kAnswered;
    out.reply = *known;
  } else if (from.locks.refuse(name)) {
    out.state = GetOutcomeReply::State::kUnderWay;
  }
  return encode(out);
}

namespace {

void show(KeptVersion version, GetObjectReply& reply) {
  reply.named = NamedVersion::of(version.object, version.marker);
  if (version.marker) {
    reply.marked = version.object.modified;
  } else {
    reply.object = std::move(version.object);
  }
}

Status find_object(const Source& from, const GetObject& get, GetObjectReply& reply) {
  DRUMLIN_ASSIGN(reply.detail, refuse_read(from, get.bucket, get.incarnation, get.epoch));
  if (reply.detail == Detail::kStaleBucket) {
    reply.code = Code::kAborted;
    return {};
  }
  if (!get.source_id.empty()) {
    DRUMLIN_ASSIGN(const auto id,
                   find_source_id(from.view, from.keys, get.incarnation, get.key, get.source_id));
    if (id) reply.named = NamedVersion{*id, false, get.source_id};
    return {};
  }
  if (get.held) {
    DRUMLIN_ASSIGN(reply.object,
                   read_value<ObjectRecord>(from.view, from.keys.held(get.incarnation, *get.held),
                                            "held body"));
    if (reply.object && reply.object->version != kOnlyForReaders) return {};
    reply.object.reset();
  }
  if (get.id) {
    DRUMLIN_ASSIGN(auto found,
                   find_version(from.view, from.keys, get.incarnation, get.key, *get.id));
    reply.version = found ? found->version.object.version : from.state.last_delete;
    if (found) show(std::move(found->version), reply);
    return {};
  }
  DRUMLIN_TRY(look_up(from, get.incarnation, get.key, reply));
  const BucketRow* const row = from.buckets.find(get.bucket);
  if (row == nullptr || row->versioning == Versioning::kNever) return {};
  if (reply.object) {
    reply.named = NamedVersion::of(*reply.object, false);
  } else if (!get.key.contains('\0')) {  // with one, it would match the rows of another key
    DRUMLIN_ASSIGN(auto marker, latest_kept(from.view, from.keys, get.incarnation, get.key));
    if (marker) show(std::move(marker->version), reply);
  }
  return {};
}

}  // namespace

Result<std::string> answer(const Source& from, const GetObject& get) {
  GetObjectReply reply;
  DRUMLIN_TRY(find_object(from, get, reply));
  prepare_for_reply(from, get.max_ahead, reply.object);
  return encode(reply);
}

Result<std::string> answer(const Source& from, const ListPartition& list) {
  ListPartitionReply reply;
  DRUMLIN_ASSIGN(reply.detail, refuse_read(from, list.bucket, list.incarnation, list.epoch));
  if (reply.detail == Detail::kStaleBucket) {
    reply.code = Code::kAborted;
    return encode(reply);
  }
  if (is_namespace(list.bucket))
    reply.state = {from.state.applied.value(), from.state.era.base, from.state.last_delete};
  const Claim asked{lock_name(list.incarnation, list.prefix), false, true};
  const auto unfinished = from.locks.first_writer(asked);
  reply.seen = unfinished ? *unfinished - 1 : from.state.applied.value();
  DRUMLIN_ASSIGN(auto needs,
                 read_value<Dependencies>(from.view, from.keys.dependencies(list.incarnation),
                                          "dependencies of a bucket"));
  if (needs) reply.needs = std::move(needs->each);
  if (!list.search.empty()) {
    DRUMLIN_TRY(search(from, list, reply));
    return encode(reply);
  }
  if (list.versions) {
    DRUMLIN_ASSIGN(const bool all, list_versions(from, list, reply));
    if (!all) reply.detail = Detail::kCut;
    return encode(reply);
  }
  const auto range = range_of(list);
  if (!range || list.limit == 0) return encode(reply);
  DRUMLIN_ASSIGN(const bool whole, Lister(from, list, reply).run(*range));
  // No detail is lost: a closed row has no objects.
  if (!whole) reply.detail = Detail::kCut;
  return encode(reply);
}

}  // namespace drumlin::shard
