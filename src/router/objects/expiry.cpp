#include "router/objects/expiry.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "router/ask_shard.h"
#include "shard/codec.h"
#include "shard/objects/object_lock.h"
#include "shard/placement.h"
#include "shard/replication/rules.h"

namespace drumlin::router {
namespace {

constexpr Duration kUsualInterval = 1h;  // between two walks; more often if days are short
constexpr Duration kShortestInterval = 500ms;
constexpr Duration kBetweenPages = 20ms;
constexpr Duration kPerCountedVersion = 1us;
constexpr Duration kForOneStep = 10s;
constexpr size_t kDeletesAtOnce = 100;
constexpr uint32_t kPage = 1000;
constexpr size_t kMaxRemembered = 10'000;

}  // namespace

// The state of a walk over one partition.
struct Expiry::Walk {
  const shard::BucketRecord& bucket;
  const uint32_t shard;
  const uint32_t level;  // of the shard at the start, since the walk may outlast this replica
  const lifecycle::Rules& rules;
  const WallTime now;
  WallTime modified{};                 // of the last visited version
  uint32_t old = 0;                    // noncurrent versions of its key so far
  shard::ObjectAttributes attributes;  // of this version, after tags_of()
  std::vector<shard::Operation> deletes;
  uint64_t latest_rank = 0;         // of the latest version of this key
  bool has_older = false;           // the page has an older version of this key
  bool is_inline = false;           // this version's body, after tags_of()
  std::optional<bool> counts = {};  // whether the shard has kCountedVersions, once that is needed
  Cancellation* stop = nullptr;
};

Expiry::Expiry(Runtime& runtime, observe::Observer observer, NodeId self, ShardClient& shards,
               replica::LocalReplicas& local, Buckets& buckets, Duration day)
    : runtime_(runtime),
      observer_(observer),
      self_(self),
      shards_(shards),
      local_(local),
      buckets_(buckets),
      day_(day),
      removed_(observer.metrics.counter(
          "drumlin_lifecycle_removed_total",
          "Objects, versions and uploads that lifecycle rules had this node remove")) {}

const lifecycle::Rules& Expiry::rules_of(const shard::BucketRecord& bucket) {
  const auto known = read_.find(bucket.incarnation);
  if (known != read_.end() && known->second.epoch == bucket.epoch) return known->second.rules;
  if (read_.size() >= kMaxRemembered) read_.clear();
  Read& now = read_[bucket.incarnation];
  now.epoch = bucket.epoch;
  now.rules.clear();
  const std::string_view kept = bucket.setting(shard::kLifecycleItem);
  auto read = kept.empty() ? Result<lifecycle::StoredRules>(lifecycle::StoredRules())
                           : lifecycle::decode(kept);
  // Rules that this release cannot read delete nothing.
  if (read.ok()) now.rules = std::move(read->rules);
  return now.rules;
}

std::optional<lifecycle::Expiry> Expiry::of(const shard::BucketRecord& bucket, std::string_view key,
                                            const shard::ObjectRecord& object) {
  if (bucket.setting(shard::kLifecycleItem).empty()) return std::nullopt;
  return lifecycle::expiry(rules_of(bucket), key, object.size, object.modified,
                           &object.attributes.tags, day_);
}

// The object's date is the log's time; the cluster's current time is close enough.
std::optional<lifecycle::Expiry> Expiry::of_new(const shard::BucketRecord& bucket,
                                                std::string_view key, uint64_t size,
                                                const shard::ObjectAttributes& attributes,
                                                std::optional<WallTime> modified) {
  if (bucket.setting(shard::kLifecycleItem).empty()) return std::nullopt;
  shard::ObjectRecord object;
  object.attributes.tags = attributes.tags;
  object.size = size;
  object.modified = modified.value_or(local_.cluster_time(runtime_.clock()));
  return of(bucket, key, object);
}

std::optional<lifecycle::Expiry> Expiry::of_upload(const shard::BucketRecord& bucket,
                                                   std::string_view key, WallTime begun) {
  std::optional<lifecycle::Expiry> first;
  if (bucket.setting(shard::kLifecycleItem).empty()) return first;
  for (const lifecycle::Rule& rule : rules_of(bucket)) {
    if (!rule.enabled || !rule.upload_days || !rule.filter.fits(key)) continue;
    const WallTime at = lifecycle::due(begun, *rule.upload_days, day_);
    if (at < (first ? first->at : lifecycle::kNeverDue)) first = {at, rule.id};
  }
  return first;
}

void Expiry::run(Cancellation& stop) {
  const Duration interval = std::clamp<Duration>(day_ / 10, kShortestInterval, kUsualInterval);
  while (runtime_.sleep_for(interval, &stop).ok()) {
    const Status done = walk_all(stop);
    if (done.ok() || stop.cancelled()) continue;
    observer_.log.warn("lifecycle", "some rules are left to the next round",
                       {{"why", done.to_string()}});
  }
}

Status Expiry::walk_all(Cancellation& stop) {
  const auto has_rules = [](const shard::BucketRecord& bucket) {
    return bucket.state == shard::BucketState::kActive &&
           !bucket.setting(shard::kLifecycleItem).empty();
  };
  DRUMLIN_ASSIGN(const auto buckets,
                 buckets_.find(has_rules, after(runtime_.clock(), kForOneStep)));
  Status first_failure;
  for (const shard::BucketRecord& bucket : buckets) {
    for (uint32_t i = 0; i < bucket.partitions; ++i) {
      const uint32_t shard = shard::shard_of_partition(bucket.name, i, shards_.shards());
      if (local_.leader(shard) != self_ || !shard::takes_writes(local_.site(shard).role)) continue;
      // If the bucket changes meanwhile, the rest is left to the next round.
      const Status done = walk(bucket, shard, stop);
      if (stop.cancelled()) return done;
      if (first_failure.ok() && !done.ok() && !done.is(Code::kAborted))
        first_failure = done.with_context(fmt::format("bucket {}, shard {}", bucket.name, shard));
    }
  }
  return first_failure;
}

Status Expiry::walk(const shard::BucketRecord& bucket, uint32_t shard, Cancellation& stop) {
  const lifecycle::Rules rules = rules_of(bucket);
  Walk walk{.bucket = bucket,
            .shard = shard,
            .level = local_.shard_level(shard),
            .rules = rules,
            .now = local_.time_range(runtime_.clock()).earliest,
            .modified = {},
            .old = 0,
            .attributes = {},
            .deletes = {},
            .stop = &stop};
  shard::ListPartition list;
  list.bucket = bucket.name;
  list.incarnation = bucket.incarnation;
  list.epoch = bucket.epoch;
  list.limit = kPage;
  if (bucket.versioning() != shard::Versioning::kNever) list.versions.emplace();
  for (bool more = true; more;) {
    replica::QueryRequest query;
    query.shard = shard;
    query.query = shard::encode_query(list);
    DRUMLIN_ASSIGN(const auto answer,
                   shards_.read(std::move(query), after(runtime_.clock(), kForOneStep)));
    DRUMLIN_ASSIGN(const auto page, shard::decode_list_partition_reply(answer.reply));
    if (page.code != Code::kOk) return Status(page.code, "the bucket has changed");
    for (auto item = page.items.begin(); item != page.items.end(); ++item) {
      walk.has_older = item + 1 != page.items.end() && item[1].key == item->key;
      DRUMLIN_TRY(visit(walk, *item));
    }
    DRUMLIN_TRY(flush(walk));
    more = page.detail == shard::Detail::kCut || page.items.size() == kPage;
    if (more) {
      const shard::ListedKey& last = page.items.back();
      list.after = last.key;
      if (last.of) list.versions = shard::ListPartition::Versions{last.of->rank, {}};
    }
    DRUMLIN_TRY(runtime_.sleep_for(kBetweenPages, &stop));
  }
  return end_uploads(walk, stop);
}

Status Expiry::visit(Walk& walk, const shard::ListedKey& item) {
  const bool latest = !item.of || item.of->latest;
  if (latest) {
    walk.old = 0;
    walk.latest_rank = item.of ? item.of->rank : 0;
  }
  // Versions are listed newest first, so the previous item has replaced this one.
  // After a rename, its date can be the earlier one.
  const WallTime replaced =
      std::max({std::exchange(walk.modified, item.modified), item.replaced, item.modified});
  if (!latest) return visit_noncurrent(walk, item, replaced);
  if (item.of && item.of->marker) return visit_marker(walk, item);
  DRUMLIN_ASSIGN(const bool due, is_due(walk, item));
  return due ? remove(walk, item, std::nullopt, false) : move_if_due(walk, item, item.modified);
}

// A delete marker without older versions is removed, at once or when an object would expire.
Status Expiry::visit_marker(Walk& walk, const shard::ListedKey& item) {
  // The shard would refuse the delete, but only after it has been logged, in every walk.
  if (walk.has_older) return {};
  for (const lifecycle::Rule& rule : walk.rules) {
    if (!rule.enabled || !rule.filter.fits(item.key) || !rule.filter.tags.empty()) continue;
    const bool due = rule.expired_delete_markers ||
                     (rule.days && lifecycle::due(item.modified, *rule.days, day_) <= walk.now) ||
                     (rule.date && *rule.date <= walk.now);
    if (due) return remove(walk, item, item.of->id, true);
  }
  return {};
}

Status Expiry::visit_noncurrent(Walk& walk, const shard::ListedKey& item, WallTime replaced) {
  ++walk.old;
  const bool may_be_locked =
      !item.of->marker && !walk.bucket.setting(shard::kObjectLockItem).empty();
  for (const lifecycle::Rule& rule : walk.rules) {
    if (!rule.enabled || !rule.noncurrent_days || walk.old <= rule.keeps) continue;
    if (!rule.filter.fits(item.key) || (!item.of->marker && !rule.filter.fits(item.key, item.size)))
      continue;
    if (lifecycle::due(replaced, *rule.noncurrent_days, day_) > walk.now) continue;
    if (!rule.filter.tags.empty() || may_be_locked) {
      DRUMLIN_ASSIGN(const lifecycle::Tags* const tags, tags_of(walk, item));
      if (tags == nullptr || !rule.filter.fits(*tags)) continue;
      // A refused delete would be logged in every walk, for as long as the lock lasts.
      if (!shard::may_delete(walk.attributes.lock, walk.now, /*bypasses=*/false)) break;
    }
    return remove(walk, item, item.of->id, false, rule.keeps);
  }
  return item.of->marker ? Status() : move_if_due(walk, item, replaced);
}

Status Expiry::move_if_due(Walk& walk, const shard::ListedKey& item, WallTime since) {
  const lifecycle::Version version{item.key, item.size, since, walk.old};
  const auto tier_by = [&](const lifecycle::Tags* tags) {
    const std::string_view tier = lifecycle::due_tier(walk.rules, version, tags, walk.now, day_);
    return item.in_tier && tier == item.storage_class ? std::string_view() : tier;
  };
  const bool may_be_due =
      !lifecycle::due_tier(walk.rules, version, nullptr, walk.now, day_).empty();
  const bool asks_for_tags = std::ranges::any_of(walk.rules, [](const lifecycle::Rule& rule) {
    return !rule.transitions.empty() && !rule.filter.tags.empty();
  });
  if (!may_be_due || (!asks_for_tags && tier_by(nullptr).empty()) || walk.level < shard::kRemotes) {
    return {};
  }
  DRUMLIN_ASSIGN(const lifecycle::Tags* const tags, tags_of(walk, item));
  if (tags == nullptr || walk.is_inline || tier_by(tags).empty()) return {};
  DRUMLIN_ASSIGN(const bool waits, awaits_replication(walk, item));
  if (waits) return {};
  const shard::BucketRecord& bucket = walk.bucket;
  shard::SetLabel set{bucket.name,
                      bucket.incarnation,
                      bucket.epoch,
                      std::string(item.key),
                      item.of ? item.of->id : 0,
                      item.version,
                      std::string(tier_by(tags))};
  if (walk.old > 0) {
    // Each transition that may be the due one must still apply.
    uint32_t keeps = 0;
    for (const lifecycle::Rule& rule : walk.rules) {
      for (const lifecycle::Transition& each : rule.transitions)
        if (each.keeps < walk.old) keeps = std::max(keeps, each.keeps);
    }
    DRUMLIN_ASSIGN(set.place, place_behind(walk, keeps));
  }
  return write(walk, command_of(set)).status();
}

Result<bool> Expiry::awaits_replication(const Walk& walk, const shard::ListedKey& item) {
  DRUMLIN_ASSIGN(const auto rules, shard::Replication::of(walk.bucket));
  if (rules.rules.empty() || !item.of) return false;
  const shard::ReadVersions read{walk.bucket.incarnation, std::string(item.key), item.of->rank, 1};
  DRUMLIN_ASSIGN(const auto bytes,
                 ask_shard(shards_, walk.shard, read, after(runtime_.clock(), kForOneStep)));
  DRUMLIN_ASSIGN(const auto found, decode_value<shard::KeyVersions>(bytes, "versions"));
  if (found.versions.empty()) return false;
  const shard::VersionRecord& version = found.versions.front();
  if (rules.state_of(item.key, version.object, version.marker) <= shard::CopyStatus::kCompleted)
    return false;
  runtime_.probe("replication.lifecycle_waits");
  return true;
}

Result<bool> Expiry::is_due(Walk& walk, const shard::ListedKey& item) {
  const auto due = [&](const lifecycle::Tags* tags) {
    const auto at = lifecycle::expiry(walk.rules, item.key, item.size, item.modified, tags, day_);
    return at && at->at <= walk.now;
  };
  if (due(nullptr)) return true;
  const bool asks = std::any_of(walk.rules.begin(), walk.rules.end(), [&](const auto& rule) {
    return rule.enabled && !rule.filter.tags.empty() && rule.filter.fits(item.key, item.size);
  });
  if (!asks) return false;
  DRUMLIN_ASSIGN(const lifecycle::Tags* const tags, tags_of(walk, item));
  return tags != nullptr && due(tags);
}

// Null: the version has been deleted or replaced.
Result<const lifecycle::Tags*> Expiry::tags_of(Walk& walk, const shard::ListedKey& item) {
  replica::QueryRequest query;
  query.shard = walk.shard;
  const auto id = item.of ? std::optional(item.of->id) : std::nullopt;
  query.query = shard::encode_query(shard::GetObject{walk.bucket.name, walk.bucket.incarnation,
                                                     walk.bucket.epoch, std::string(item.key), id});
  DRUMLIN_ASSIGN(const auto answer,
                 shards_.read(std::move(query), after(runtime_.clock(), kForOneStep)));
  DRUMLIN_ASSIGN(const auto found, shard::object_in_reply(answer.reply));
  if (!found || found->version != item.version) return nullptr;
  walk.attributes = found->attributes;
  walk.is_inline = found->body.kind == shard::BodyKind::kInline;
  return &walk.attributes.tags;
}

// DeleteIf::place for a rule that keeps so many versions: clients may have deleted newer ones since
// the page was listed. 0: the shard cannot count them.
Result<uint32_t> Expiry::place_behind(Walk& walk, uint32_t keeps) {
  if (walk.level >= shard::kCountedVersions) walk.counts = true;
  // A new leader may not have applied its whole log at the start of the walk.
  if (!walk.counts.has_value()) {
    DRUMLIN_ASSIGN(walk.counts, has_reached_level(shards_, walk.shard, shard::kCountedVersions,
                                                  after(runtime_.clock(), kForOneStep)));
  }
  if (!*walk.counts) return 0U;
  // The shard applies no other write while it counts.
  if (keeps >= kPage) DRUMLIN_TRY(runtime_.sleep_for(keeps * kPerCountedVersion, walk.stop));
  return keeps + 1;
}

Status Expiry::remove(Walk& walk, const shard::ListedKey& item, std::optional<uint64_t> id,
                      bool lonely, uint32_t keeps) {
  DRUMLIN_ASSIGN(const bool waits, awaits_replication(walk, item));
  if (waits) return {};
  const shard::BucketRecord& bucket = walk.bucket;
  shard::Precondition as_seen;
  as_seen.versions = {item.version};
  if (!id) {
    shard::Operation& op = walk.deletes.emplace_back();
    op.kind = shard::Operation::Kind::kDelete;
    op.bucket = bucket.name;
    op.incarnation = bucket.incarnation;
    op.epoch = bucket.epoch;
    op.key = item.key;
    op.when = std::move(as_seen);
    return walk.deletes.size() < kDeletesAtOnce ? Status() : flush(walk);
  }
  shard::DeleteIf del{
      {bucket.name, bucket.incarnation, bucket.epoch, std::string(item.key)}, {}, {}, id};
  del.when = std::move(as_seen);
  del.only_marker = lonely;
  if (keeps > 0) {
    DRUMLIN_ASSIGN(del.place, place_behind(walk, keeps));
  }
  // A client may have made this version the current one again since it was listed.
  if (!lonely && walk.level >= shard::kSafeExpiry) del.behind = walk.latest_rank;
  DRUMLIN_ASSIGN(const shard::Reply reply, write(walk, command_of(std::move(del))));
  if (reply.code == Code::kOk) removed_.Increment();
  if (reply.code == Code::kAborted) return {Code::kAborted, "the bucket has changed"};
  return {};
}

Result<shard::Reply> Expiry::write(const Walk& walk, shard::Command command) {
  if (shard::may_record(walk.bucket)) {
    command.author.means = shard::Author::Means::kRule;
  }
  return shards_.write(walk.shard, command, after(runtime_.clock(), kForOneStep));
}

Status Expiry::flush(Walk& walk) {
  if (walk.deletes.empty()) return {};
  shard::Batch batch{std::exchange(walk.deletes, {}), false, {}};
  DRUMLIN_ASSIGN(const shard::Reply reply, write(walk, command_of(std::move(batch))));
  for (const shard::OperationResult& each : reply.results) {
    if (each.code == Code::kOk) removed_.Increment();
  }
  return {};
}

Status Expiry::end_uploads(Walk& walk, Cancellation& stop) {
  const shard::BucketRecord& bucket = walk.bucket;
  const bool any = std::any_of(walk.rules.begin(), walk.rules.end(), [](const auto& rule) {
    return rule.enabled && rule.upload_days.has_value();
  });
  if (!any) return {};
  shard::ListUploads list{.bucket = bucket.name,
                          .incarnation = bucket.incarnation,
                          .epoch = bucket.epoch,
                          .prefix = {},
                          .after = {},
                          .after_upload = 0,
                          .limit = kPage};
  for (bool more = true; more;) {
    replica::QueryRequest query;
    query.shard = walk.shard;
    query.query = shard::encode_query(list);
    DRUMLIN_ASSIGN(const auto answer,
                   shards_.read(std::move(query), after(runtime_.clock(), kForOneStep)));
    DRUMLIN_ASSIGN(const auto page, shard::decode_list_uploads_reply(answer.reply));
    if (page.code != Code::kOk) return Status(page.code, "the bucket has changed");
    for (const shard::ListedUpload& upload : page.items) {
      const bool due = std::any_of(walk.rules.begin(), walk.rules.end(), [&](const auto& rule) {
        return rule.enabled && rule.upload_days && rule.filter.fits(upload.key) &&
               lifecycle::due(upload.begun, *rule.upload_days, day_) <= walk.now;
      });
      if (!due) continue;
      DRUMLIN_ASSIGN(
          const shard::Reply reply,
          shards_.write(walk.shard,
                        command_of(shard::AbortUpload{bucket.name, bucket.incarnation, bucket.epoch,
                                                      upload.key, upload.upload}),
                        after(runtime_.clock(), kForOneStep)));
      if (reply.code == Code::kOk) removed_.Increment();
      if (reply.code == Code::kAborted) return {Code::kAborted, "the bucket has changed"};
    }
    more = page.more && !page.items.empty();
    if (more) {
      list.after = page.items.back().key;
      list.after_upload = page.items.back().upload;
    }
    DRUMLIN_TRY(runtime_.sleep_for(kBetweenPages, &stop));
  }
  return {};
}

}  // namespace drumlin::router
