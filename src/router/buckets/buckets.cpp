#include "router/buckets/buckets.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/format/archive.h"
#include "router/ask_shard.h"
#include "router/buckets/usage.h"
#include "router/retry_while_full.h"
#include "runtime/fan_out.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/replication/rules.h"

namespace drumlin::router {
namespace {

using shard::BucketRecord;
using shard::BucketState;
using shard::Reply;
using store::Call;

constexpr uint32_t kCatalogue = 0;

// Enough to spread one bucket over all nodes, and no more, because a listing asks every partition.
uint32_t partitions_for(size_t nodes) {
  if (nodes <= 8) return 16;
  return nodes <= 32 ? 64 : 256;
}

// How often a driver may find that another one has changed the record meanwhile.
constexpr int kRounds = 8;
constexpr Duration kSweepTimePerBucket = 1s;

Status status_of(const Reply& reply) {
  return reply.code == Code::kOk ? Status() : Status(reply.code, reply.message);
}

Status concurrent_change(std::string_view name) {
  return {Code::kAborted,
          "bucket \"" + std::string(name) + "\" is being changed by another request"};
}

Status bucket_of_another() {
  return {Code::kFailedPrecondition, "the bucket is another's"};
}

Status deletes_pending(std::string_view name) {
  return {Code::kFailedPrecondition, Reason::kDeletesPending,
          "bucket \"" + std::string(name) +
              "\" is empty, but its replication has yet to repeat permanent deletes at a "
              "destination. Wait for that, or delete the replication configuration, which leaves "
              "those copies there"};
}

// The destinations at which permanent deletes are repeated.
std::vector<std::string> remotes_with_deletes(const BucketRecord& bucket) {
  const auto replication = shard::Replication::of(bucket);
  std::set<std::string> out;
  if (!replication.ok()) return {};
  for (const shard::ReplicationRule& rule : replication->rules) {
    if (rule.enabled && rule.deletes) out.insert(rule.remote);
  }
  return {out.begin(), out.end()};
}

Status not_empty(std::string_view name) {
  return {Code::kFailedPrecondition, "bucket \"" + std::string(name) + "\" is not empty"};
}

// The catalogue has the first step, and a sweep will complete the others. So the caller must not be
// told that nothing was done.
Status begun_change(const Status& ended) {
  const bool claims_nothing = ended.is(Code::kUnavailable) || ended.is(Code::kExhausted) ||
                              ended.is(Code::kTimeout) || ended.is(Code::kNoSpace) ||
                              ended.is(Code::kReadOnly);
  return claims_nothing ? Status(Code::kOutcomeUnknown, ended.message()) : ended;
}

// The change is another request's, so the caller's own outcome is not in doubt.
Status change_of_another(const Status& ended) {
  return ended.is(Code::kOutcomeUnknown) ? Status(Code::kUnavailable, ended.message()) : ended;
}

// A quota does not count, since a bucket gets it from a deleted one of its name.
bool has_only(const BucketRecord& bucket, const shard::Pairs& settings) {
  shard::Pairs own = bucket.configuration;
  std::erase_if(own, [](const auto& item) { return item.first == shard::kQuotaItem; });
  return own == settings;
}

Status no_such_bucket(std::string_view name) {
  return {Code::kNotFound, "no bucket \"" + std::string(name) + "\""};
}

}  // namespace

bool visible(BucketState state) {
  return state == BucketState::kActive || state == BucketState::kDeleting ||
         state == BucketState::kReopening;
}

bool is_declaration(const store::Configure& request) {
  return !request.value.empty() &&
         (shard::declares_consumers(request.item) || request.item.starts_with(shard::kIndexItem));
}

Result<Reply> Buckets::write(uint32_t shard, shard::Command& command, Instant deadline) {
  const uint64_t epoch = site_epoch();
  Result<Reply> reply = retry_while_full(runtime_, nullptr, deadline,
                                         [&] { return shards_.write(shard, command, deadline); });
  if (reply.ok() && reply->bucket) reply->bucket->site_epoch = epoch;
  return reply;
}

Result<Reply> Buckets::catalogue(shard::Command command, Instant deadline) {
  return write(kCatalogue, command, deadline);
}

// A step that any driver may repeat at any time.
Result<Reply> Buckets::take_step(const BucketRecord& bucket, uint32_t shard, shard::Command command,
                                 Instant deadline) {
  command.site_epoch = bucket.site_epoch > 1 ? bucket.site_epoch : 0;
  repeat_late(shard, command);
  Result<Reply> reply = write(shard, command, deadline);
  // The shard is below the level kStepsOfOneEpoch.
  if (reply.is(Code::kUnsupported) && std::exchange(command.site_epoch, 0) != 0)
    reply = write(shard, command, deadline);
  if (!reply.ok() || reply->code != Code::kUnavailable) return reply;
  runtime_.probe("bucket.step_of_earlier_epoch");
  // The next driver must read the record again.
  forget(bucket.name);
  all_stamp_.reset();
  return Status(Code::kUnavailable, "the sites have changed roles during a change of the bucket");
}

// Simulates a driver that was held up for seconds before this step.
void Buckets::repeat_late(uint32_t shard, const shard::Command& command) {
  const Instant now = runtime_.clock().now();
  if (late_ && late_->due <= now) {
    runtime_.spawn("late step", [this, late = std::move(*late_)] {
      const auto reply = shards_.write(late.shard, shard::decode_command(late.command).value(),
                                       after(runtime_.clock(), 1s));
      if (reply.ok() && reply->code == Code::kUnavailable)
        runtime_.probe("bucket.step_of_earlier_epoch");
    });
    late_.reset();
  }
  const Duration delay =
      late_ ? Duration(0) : runtime_.buggify("router.late_step", Duration(0), 100ms, 8s);
  if (delay > Duration(0)) late_ = Late{shard, shard::encode(command), now + delay};
}

// Runs the step on all partitions in parallel.
std::vector<Result<Reply>> Buckets::each_partition(const BucketRecord& bucket, const Step& step) {
  const uint32_t n = bucket.partitions;
  const auto replies = std::make_shared<std::vector<Result<Reply>>>(n, Status(Code::kCancelled));
  fan_out(runtime_, "bucket step", n, n, [this, replies, step, name = bucket.name](size_t i) {
    const uint32_t partition = static_cast<uint32_t>(i);
    (*replies)[i] = step(shard::shard_of_partition(name, partition, shards_.shards()));
  });
  return std::move(*replies);
}

// Returns the first failure in order of partitions.
Result<std::vector<Reply>> Buckets::on_each_partition(const BucketRecord& bucket,
                                                      const Step& step) {
  std::vector<Reply> out;
  for (Result<Reply>& reply : each_partition(bucket, step)) {
    if (!reply.ok()) return reply.status();
    out.push_back(std::move(*reply));
  }
  return out;
}

Result<BucketRecord> Buckets::record(std::string_view name, Instant deadline) {
  replica::QueryRequest request;
  request.shard = kCatalogue;
  request.query = shard::encode_query(shard::GetBucket{std::string(name)});
  const uint64_t epoch = site_epoch();
  DRUMLIN_ASSIGN(const auto answer, shards_.read(std::move(request), deadline));
  DRUMLIN_ASSIGN(auto reply, shard::decode_get_bucket_reply(answer.reply));
  if (!reply.record) return no_such_bucket(name);
  reply.record->site_epoch = epoch;
  return *reply.record;
}

void Buckets::remember(const BucketRecord& bucket) {
  const size_t most = runtime_.buggify("router.few_remembered_buckets",
                                       settings_.remembered_buckets, size_t{1}, size_t{1});
  auto record = std::make_shared<const BucketRecord>(bucket);
  known_.with([&](auto& known) {
    if (known.size() >= most) known.clear();
    known.insert_or_assign(bucket.name, std::move(record));
  });
}

void Buckets::forget(std::string_view name) {
  known_.with([name](auto& known) {
    if (const auto found = known.find(name); found != known.end()) known.erase(found);
  });
}

void Buckets::forget_all() {
  known_.with([](auto& known) { known.clear(); });
}

std::shared_ptr<const BucketRecord> Buckets::cached(std::string_view name) const {
  return known_.with([name](const auto& known) {
    const auto found = known.find(name);
    return found == known.end() ? nullptr : found->second;
  });
}

Result<BucketRecord> Buckets::lookup(std::string_view name, bool fresh, Instant deadline) {
  if (!fresh) {
    if (const auto known = cached(name)) return *known;
  }
  auto found = record(name, deadline);
  if (found.ok() && visible(found->state)) {
    remember(*found);
    return found;
  }
  if (found.ok() || found.is(Code::kNotFound)) {
    forget(name);
    return no_such_bucket(name);
  }
  return found;
}

Result<BucketRecord> Buckets::get(std::string_view name, Instant deadline) {
  return lookup(name, /*fresh=*/true, deadline);
}

// One query's worth, so that the reply fits a frame regardless of the number of buckets.
Result<shard::ListBucketsReply> Buckets::page(shard::ListBuckets query, Instant deadline) {
  query.limit = runtime_.buggify("router.short_bucket_pages", query.limit, 1U, 2U);
  replica::QueryRequest request;
  request.shard = kCatalogue;
  request.query = shard::encode_query(query);
  const uint64_t epoch = site_epoch();
  DRUMLIN_ASSIGN(const auto answer, shards_.read(std::move(request), deadline));
  DRUMLIN_ASSIGN(auto reply, shard::decode_list_buckets_reply(answer.reply));
  for (BucketRecord& bucket : reply.records)
    bucket.site_epoch = epoch;
  // Otherwise the next page might be the same again.
  if (reply.more && reply.next <= query.after) {
    return Status(Code::kCorrupt, "a page of buckets leads nowhere");
  }
  return reply;
}

Result<store::BucketListing> Buckets::list(const store::ListBuckets& request, const Call& call) {
  store::BucketListing out;
  DRUMLIN_ASSIGN(const auto owner, auth::owner_filter(call.access.who, call.access.in));
  shard::ListBuckets query{request.prefix, request.after, shard::kMaxListedBuckets, owner};
  for (;;) {
    // One more than requested shows whether there are further ones. Not for the buckets of one
    // owner, as their number among the scanned ones is unknown.
    const size_t wanted = request.limit + 1 - out.buckets.size();
    query.limit = shard::kMaxListedBuckets;
    if (!query.owner && wanted < query.limit) query.limit = static_cast<uint32_t>(wanted);
    DRUMLIN_ASSIGN(auto reply, page(query, call.deadline));
    query.after = std::move(reply.next);
    for (BucketRecord& bucket : reply.records) {
      if (shard::is_namespace(bucket.name) != request.namespaces) return out;
      if (shard::is_internal(bucket.name) || !visible(bucket.state) ||
          !call.may_use(bucket, nullptr).ok()) {
        continue;
      }
      if (out.buckets.size() == request.limit) {
        out.truncated = true;
        return out;
      }
      out.buckets.push_back(std::move(bucket));
    }
    // An owner's page may be empty, and its end may lie among the namespaces.
    const bool over = !request.namespaces && shard::is_namespace(query.after);
    if (!reply.more || over) return out;
  }
}

// A change between two pages leaves a mixed list, but its stamp is then never answered again.
Result<Buckets::Records> Buckets::all(Instant deadline) {
  const auto answer = ask_shard(shards_, kCatalogue, shard::GetRecordsStamp{}, deadline);
  std::optional<uint64_t> stamp;  // earlier releases have none
  if (!answer.is(Code::kUnsupported)) {
    DRUMLIN_TRY(answer.status());
    DRUMLIN_ASSIGN(const auto decoded, decode_value<shard::RecordsStamp>(*answer, "stamp"));
    stamp = decoded.value;
    if (stamp == all_stamp_) return all_;
  }
  std::vector<BucketRecord> records;
  for (shard::ListBuckets query;;) {
    DRUMLIN_ASSIGN(auto reply, page(query, deadline));
    std::ranges::move(reply.records, std::back_inserter(records));
    if (!reply.more) break;
    query.after = std::move(reply.next);
  }
  all_ = std::make_shared<const std::vector<BucketRecord>>(std::move(records));
  all_stamp_ = stamp;
  return all_;
}

Result<std::vector<BucketRecord>> Buckets::find(
    const std::function<bool(const BucketRecord&)>& wanted, Instant deadline) {
  DRUMLIN_ASSIGN(const Records records, all(deadline));
  std::vector<BucketRecord> out;
  for (const BucketRecord& bucket : *records) {
    if (visible(bucket.state) && wanted(bucket)) out.push_back(bucket);
  }
  return out;
}

Result<std::vector<store::NarrowBucket>> Buckets::find_narrow(Instant deadline) {
  std::vector<store::NarrowBucket> out;
  uint32_t wanted = std::min(partitions_for(shards_.nodes()), shards_.shards());
  if (settings_.bucket_partitions != 0) wanted = std::min(wanted, settings_.bucket_partitions);
  if (wanted <= partitions_for(1)) return out;
  // The creator of a namespace may have chosen few partitions, for fast ranges.
  const auto is_bucket = [](const BucketRecord& each) { return !shard::is_namespace(each.name); };
  const auto is_narrow = [wanted](const BucketRecord& each) { return each.partitions < wanted; };
  DRUMLIN_ASSIGN(auto buckets, find(is_bucket, deadline));
  if (std::ranges::none_of(buckets, is_narrow)) return out;
  DRUMLIN_ASSIGN(const auto usage, measure_usage(runtime_, shards_, std::move(buckets), deadline));
  uint64_t objects = 0;
  uint64_t bytes = 0;
  for (const store::BucketUsage& each : usage.buckets) {
    objects += each.objects;
    bytes += each.bytes;
  }
  for (const store::BucketUsage& each : usage.buckets) {
    if (is_narrow(each.bucket) && (each.objects > objects / 10 || each.bytes > bytes / 10))
      out.push_back({each.bucket.name, each.bucket.partitions, wanted});
  }
  return out;
}

Status Buckets::create(std::string_view name, const Call& call, uint32_t partitions, bool only_new,
                       const shard::Pairs& settings) {
  DRUMLIN_TRY(auth::authorize(call.access, {name}));
  const uint32_t shards = shards_.shards();
  if (partitions > shards) {
    return {Code::kInvalidArgument, "the cluster has " + std::to_string(shards) + " shards, and " +
                                        std::to_string(partitions) + " partitions need as many"};
  }
  if (partitions == 0) partitions = std::min(settings_.bucket_partitions, shards);
  if (partitions == 0) partitions = std::min(partitions_for(shards_.nodes()), shards);
  DRUMLIN_ASSIGN(const Reply reply,
                 catalogue(command_of(shard::CreateBucket{
                               std::string(name), partitions, call.access.who.user,
                               settings_.buckets_per_user, shard::is_namespace(name), settings}),
                           call.deadline));
  if (reply.code == Code::kPermissionDenied) {
    return reply.bucket ? bucket_of_another()
                        : Status(Code::kPermissionDenied, "there is no such user any more");
  }
  if (reply.code == Code::kTooLarge) {
    return {Code::kTooLarge, "the owner has as many buckets as it may have"};
  }
  if (reply.code == Code::kAborted) {
    // Another caller's change is unfinished. Complete it, so that this caller's retry succeeds.
    const bool completed = reply.bucket && roll_forward(*reply.bucket, call.deadline).ok();
    if (!completed || reply.bucket->state != BucketState::kReopening)
      return concurrent_change(name);
    // The bucket has existed throughout that change.
    return reply.bucket->owner == call.access.who.user ? Status(Code::kAlreadyExists)
                                                       : bucket_of_another();
  }
  DRUMLIN_TRY(status_of(reply));
  DRUMLIN_CHECK(reply.bucket.has_value());
  const Status finished = finish_create(*reply.bucket, call.deadline);
  // All nodes serve the level of the settings, so a partition that lacks it is about to rise.
  if (finished.is(Code::kUnsupported) && !settings.empty())
    return {Code::kOutcomeUnknown, finished.message()};
  DRUMLIN_TRY(begun_change(finished));
  const bool came_second = reply.detail == shard::Detail::kConflict;
  return came_second && (only_new || !has_only(*reply.bucket, settings))
             ? Status(Code::kAlreadyExists)
             : Status();
}

Status Buckets::finish_create(const BucketRecord& bucket, Instant deadline, bool renewed) {
  DRUMLIN_ASSIGN(const auto rows, on_each_partition(bucket, [&](uint32_t shard) {
                   return take_step(bucket, shard,
                                    command_of(shard::InstallRow{
                                        bucket.name, bucket.incarnation, bucket.epoch,
                                        shard::is_namespace(bucket.name), bucket.versioning()}),
                                    deadline);
                 }));
  for (const Reply& row : rows) {
    // The row is newer: another driver has already activated this incarnation, and perhaps deleted
    // it.
    if (row.code != Code::kOk && row.code != Code::kAborted) return status_of(row);
  }
  // Or the row is of a history that a fail-back has given up, while the other site had only begun
  // this creation. The bucket then needs an incarnation above that row's.
  bool renews = false;
  if (std::ranges::count(rows, Code::kAborted, &Reply::code) > 0) {
    const auto now = record(bucket.name, deadline);
    if (!now.is(Code::kNotFound)) DRUMLIN_TRY(now.status());
    renews =
        now.ok() && now->state == BucketState::kCreating && now->incarnation == bucket.incarnation;
  }
  const shard::ActivateBucket activate{bucket.name, bucket.incarnation, renews};
  DRUMLIN_ASSIGN(const Reply active, take_step(bucket, kCatalogue, command_of(activate), deadline));
  // Another driver may have renewed it, too.
  if (active.bucket && active.bucket->state == BucketState::kCreating &&
      active.bucket->created == bucket.created) {
    runtime_.probe("bucket.creation_renewed");
    if (renewed) return concurrent_change(bucket.name);
    return finish_create(*active.bucket, deadline, /*renewed=*/true);
  }
  // Only an active bucket can be deleted, so another driver has completed this creation.
  if (active.code == Code::kAborted) return {};
  DRUMLIN_TRY(status_of(active));
  if (active.bucket) remember(*active.bucket);
  return {};
}

// Clients empty a bucket and delete it at once, so a destination that works gets a little time.
Status Buckets::remove(std::string_view name, const Call& call) {
  constexpr Duration kPause = 500ms;
  constexpr Duration kPatience = 4s;
  const Instant end = std::min(call.deadline - 2 * kPause, after(runtime_.clock(), kPatience));
  for (;;) {
    const Status removed = try_to_remove(name, call);
    if (!removed.is(Reason::kDeletesPending) || runtime_.clock().now() >= end) return removed;
    DRUMLIN_TRY(runtime_.sleep_for(kPause));
  }
}

Status Buckets::try_to_remove(std::string_view name, const Call& call) {
  for (int round = 0; round < kRounds; ++round) {
    const auto now = record(name, call.deadline);
    if (now.is(Code::kNotFound)) return no_such_bucket(name);
    DRUMLIN_TRY(now.status());
    const Status may = policies_.may_use(*now, {}, call);
    if (!may.ok() && !visible(now->state)) return no_such_bucket(name);
    // A new policy needs the request's context. The front adds it if the cached record needs it.
    if (may.is(Code::kUnavailable)) remember(*now);
    DRUMLIN_TRY(may);
    // Compares the owner again: the bucket may be deleted and made by another user meanwhile.
    DRUMLIN_ASSIGN(const Reply begun,
                   catalogue(command_of(shard::BeginOwnedDelete{std::string(name), now->owner}),
                             call.deadline));
    if (begun.code == Code::kNotFound) return no_such_bucket(name);
    if (begun.code == Code::kPermissionDenied) continue;
    if (begun.code == Code::kAborted && begun.bucket) {
      // CREATING must first become ACTIVE; REMOVING and REOPENING are decisions that must be
      // completed.
      DRUMLIN_TRY(roll_forward(*begun.bucket, call.deadline));
      continue;
    }
    DRUMLIN_TRY(status_of(begun));
    DRUMLIN_CHECK(begun.bucket.has_value());
    return begun_change(close_and_decide(*begun.bucket, call.deadline));
  }
  return concurrent_change(name);
}

Result<BucketRecord> Buckets::configure(const store::Configure& request, const Call& call) {
  return set(request, call.deadline,
             [&](const BucketRecord& now) { return policies_.may_use(now, {}, call); });
}

Result<BucketRecord> Buckets::set(const store::Configure& request, Instant deadline,
                                  const std::function<Status(const BucketRecord&)>& may) {
  uint64_t epoch = 0;
  for (int round = 0; round < kRounds; ++round) {
    DRUMLIN_ASSIGN(const BucketRecord now, lookup(request.bucket, /*fresh=*/true, deadline));
    // Concurrent changes take turns until the deadline: each that is ahead uses up rounds.
    if (std::exchange(epoch, now.epoch) != now.epoch && runtime_.clock().now() < deadline)
      round = 0;
    if (may) DRUMLIN_TRY(may(now));
    if (now.state != BucketState::kActive) {
      DRUMLIN_TRY(roll_forward(now, deadline));
      continue;
    }
    if (now.setting(request.item) == request.value) return now;
    if (request.checked_against &&
        *request.checked_against != std::pair(now.incarnation, now.epoch))
      return concurrent_change(request.bucket);
    DRUMLIN_ASSIGN(
        const Reply begun,
        catalogue(command_of(shard::Configure{now.name, now.incarnation, now.epoch, request.item,
                                              request.value, is_declaration(request)}),
                  deadline));
    if (begun.code == Code::kAborted || begun.code == Code::kNotFound) continue;
    DRUMLIN_TRY(status_of(begun));
    DRUMLIN_CHECK(begun.bucket.has_value());
    remember(*begun.bucket);
    DRUMLIN_TRY(begun_change(finish_reopen(*begun.bucket, deadline)));
    return *begun.bucket;
  }
  return concurrent_change(request.bucket);
}

Status Buckets::complete_change(const BucketRecord& bucket, Instant deadline) {
  if (bucket.state != BucketState::kReopening) return {};
  return change_of_another(finish_reopen(bucket, deadline));
}

void Buckets::try_to_complete_change(const BucketRecord& bucket, Instant deadline) {
  constexpr Duration kMaxDelay = 1s;
  if (bucket.state != BucketState::kReopening) return;
  if (tried_epochs_.size() > settings_.remembered_buckets) tried_epochs_.clear();
  if (std::exchange(tried_epochs_[bucket.incarnation], bucket.epoch) == bucket.epoch) return;
  const Instant now = runtime_.clock().now();
  finish_reopen(bucket, now + std::min(kMaxDelay, (deadline - now) / 2)).ignore();
}

Status Buckets::complete_change_in(const BucketRecord& bucket, const std::set<uint32_t>& shards,
                                   Instant deadline) {
  if (bucket.state != BucketState::kReopening) return {};
  for (const uint32_t shard : shards) {
    const Result<Reply> row = reopen_row(bucket, shard, deadline);
    DRUMLIN_TRY(change_of_another(row.status()));
    if (row->code != Code::kAborted) DRUMLIN_TRY(status_of(*row));
  }
  return {};
}

Status Buckets::close_and_decide(const BucketRecord& bucket, Instant deadline) {
  const auto closed = each_partition(bucket, [&](uint32_t shard) {
    shard::CloseRowIfEmpty close{{bucket.name, bucket.incarnation, bucket.epoch},
                                 remotes_with_deletes(bucket)};
    Result<Reply> reply = take_step(bucket, shard, command_of(close), deadline);
    if (!reply.is(Code::kUnsupported) || close.awaited.empty()) return reply;
    close.awaited.clear();  // the shard is below the level kAwaitedDeletes
    return take_step(bucket, shard, command_of(close), deadline);
  });
  bool all_closed = true;
  bool is_empty = true;
  Status failed;
  for (const Result<Reply>& row : closed) {
    if (row.ok() && row->code == Code::kAborted) {
      return decided_elsewhere(bucket, deadline);  // and the row has changed since
    }
    const bool has_objects = row.ok() && row->code == Code::kFailedPrecondition;
    all_closed = all_closed && !has_objects;
    is_empty = is_empty && (!has_objects || row->detail == shard::Detail::kCut);
    if (failed.ok() && !has_objects) failed = row.ok() ? status_of(*row) : row.status();
  }
  // One partition with objects decides the result. Closed partitions must then be reopened without
  // waiting for an unreachable one.
  if (all_closed) DRUMLIN_TRY(failed);
  // Waiting for an unreachable partition may have used up the time.
  const Instant until = failed.ok() ? deadline : std::max(deadline, after(runtime_.clock(), 1s));
  DRUMLIN_ASSIGN(const Reply decided,
                 take_step(bucket, kCatalogue,
                           command_of(shard::DecideDelete{bucket.name, bucket.incarnation,
                                                          bucket.epoch, all_closed}),
                           until));
  if (decided.code == Code::kNotFound || decided.code == Code::kAborted) {
    return decided_elsewhere(bucket, deadline);
  }
  DRUMLIN_TRY(status_of(decided));
  DRUMLIN_CHECK(decided.bucket.has_value());
  if (decided.bucket->state == BucketState::kRemoving) {
    return finish_remove(*decided.bucket, deadline);
  }
  // The sweep completes partitions that cannot be reached now.
  finish_reopen(*decided.bucket, until).ignore();
  return is_empty && !all_closed ? deletes_pending(bucket.name) : not_empty(bucket.name);
}

// Another driver (a sweep, or a second delete) has decided about `bucket` while this one was
// closing its rows. Returns the result of that decision.
Status Buckets::decided_elsewhere(const BucketRecord& bucket, Instant deadline) {
  runtime_.probe("bucket.decided_elsewhere");
  const auto now = record(bucket.name, deadline);
  if (now.is(Code::kNotFound)) return {};
  if (!now.ok()) return now.status();
  if (now->incarnation != bucket.incarnation) return {};  // deleted, and created again since
  if (now->state == BucketState::kRemoving) return finish_remove(*now, deadline);
  if (now->epoch == bucket.epoch) return concurrent_change(bucket.name);
  if (now->state == BucketState::kReopening) DRUMLIN_TRY(finish_reopen(*now, deadline));
  return not_empty(bucket.name);
}

Status Buckets::finish_remove(const BucketRecord& bucket, Instant deadline) {
  forget(bucket.name);
  DRUMLIN_ASSIGN(const auto rows, on_each_partition(bucket, [&](uint32_t shard) {
                   return take_step(
                       bucket, shard,
                       command_of(shard::RemoveRow{bucket.name, bucket.incarnation, bucket.epoch}),
                       deadline);
                 }));
  for (const Reply& row : rows) {
    if (row.code != Code::kAborted) DRUMLIN_TRY(status_of(row));
  }
  DRUMLIN_ASSIGN(
      const Reply gone,
      take_step(bucket, kCatalogue,
                command_of(shard::FinishRemove{bucket.name, bucket.incarnation}), deadline));
  if (gone.code == Code::kNotFound || gone.code == Code::kAborted) return {};  // by another driver
  return status_of(gone);
}

Result<Reply> Buckets::reopen_row(const BucketRecord& bucket, uint32_t shard, Instant deadline) {
  shard::ReopenRow reopen{{bucket.name, bucket.incarnation, bucket.epoch, false,
                           bucket.versioning(),
                           shard::retention_in(bucket.setting(shard::kObjectLockItem)),
                           shard::feed_until(bucket.setting(shard::kFeedItem)),
                           shard::consumers_of(bucket), shard::indexes_of(bucket)}};
  return take_step(bucket, shard, command_of(std::move(reopen)), deadline);
}

Status Buckets::finish_reopen(const BucketRecord& bucket, Instant deadline) {
  DRUMLIN_ASSIGN(const auto rows, on_each_partition(bucket, [&](uint32_t shard) {
                   return reopen_row(bucket, shard, deadline);
                 }));
  for (const Reply& row : rows) {
    if (row.code != Code::kAborted) DRUMLIN_TRY(status_of(row));
  }
  DRUMLIN_ASSIGN(
      const Reply active,
      take_step(bucket, kCatalogue,
                command_of(shard::FinishReopen{bucket.name, bucket.incarnation, bucket.epoch}),
                deadline));
  if (active.code == Code::kNotFound || active.code == Code::kAborted) return {};
  if (active.bucket) remember(*active.bucket);
  return status_of(active);
}

Status Buckets::roll_forward(const BucketRecord& bucket, Instant deadline) {
  // Changes of a bucket's configuration may meet without any fault, and then help each other.
  if (bucket.state != BucketState::kReopening) runtime_.probe("bucket.rolled_forward");
  switch (bucket.state) {
    case BucketState::kCreating:
      return finish_create(bucket, deadline);
    case BucketState::kDeleting: {
      const Status ended = close_and_decide(bucket, deadline);
      // Either decision completes the change.
      return ended.is(Code::kFailedPrecondition) || ended.is(Code::kAborted) ? Status() : ended;
    }
    case BucketState::kRemoving:
      return finish_remove(bucket, deadline);
    case BucketState::kReopening:
      return finish_reopen(bucket, deadline);
    case BucketState::kActive:
      return {};
  }
  DRUMLIN_UNREACHABLE("bucket state");
}

// A change whose request is still in progress ends by itself in a moment, and is left out.
Result<std::vector<BucketRecord>> Buckets::half_done(Instant deadline) {
  constexpr Duration kUsualChange = 250ms;
  DRUMLIN_ASSIGN(const Records first, all(deadline));
  std::set<std::pair<std::string_view, uint64_t>> changing;  // names and epochs
  for (const BucketRecord& bucket : *first) {
    if (bucket.state != BucketState::kActive) changing.emplace(bucket.name, bucket.epoch);
  }
  std::vector<BucketRecord> out;
  if (changing.empty()) return out;
  DRUMLIN_TRY(runtime_.sleep_for(kUsualChange));
  DRUMLIN_ASSIGN(const Records second, all(deadline));
  for (const BucketRecord& bucket : *second) {
    if (bucket.state != BucketState::kActive && changing.contains({bucket.name, bucket.epoch}))
      out.push_back(bucket);
  }
  return out;
}

Status Buckets::sweep(Instant deadline) {
  Status first_failure;
  DRUMLIN_ASSIGN(const auto buckets, half_done(deadline));
  for (const BucketRecord& bucket : buckets) {
    observer_.log.info("bucket", "rolling a half-done change forward", {{"bucket", bucket.name}});
    // A stuck bucket must not delay the following ones.
    const Instant limit = std::min(deadline, after(runtime_.clock(), kSweepTimePerBucket));
    const Status moved = roll_forward(bucket, limit);
    if (bucket.state == BucketState::kReopening) runtime_.probe("bucket.rolled_forward");
    if (!moved.ok() && first_failure.ok()) first_failure = moved;
  }
  DRUMLIN_TRY(first_failure);
  return add_years_to_rows(std::min(deadline, after(runtime_.clock(), kSweepTimePerBucket)));
}

}  // namespace drumlin::router
