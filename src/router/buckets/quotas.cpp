#include "router/buckets/quotas.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/tenant.h"
#include "router/buckets/usage.h"
#include "runtime/fan_out.h"
#include "shard/buckets/metadata_size.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/query.h"

namespace drumlin::router {
namespace {

using Amount = Quotas::Amount;

// Between measurements that did not admit a write: a full tenant must not keep the shards busy.
constexpr Duration kPauseWhenFull = 20ms;
constexpr size_t kObjectsAtOnce = 16;

Amount operator+(Amount a, Amount b) {
  return {a.bytes + b.bytes, a.objects + b.objects, a.metadata + b.metadata};
}

// Stops at zero.
Amount operator-(Amount a, Amount b) {
  return {a.bytes - std::min(a.bytes, b.bytes), a.objects - std::min(a.objects, b.objects),
          a.metadata - std::min(a.metadata, b.metadata)};
}

bool is_nothing(Amount amount) {
  return amount.bytes == 0 && amount.objects == 0 && amount.metadata == 0;
}

// A smaller body makes room for more metadata. The reverse is not so, because metadata may be free.
Amount growth_after(Amount adds, Amount frees) {
  return (adds - frees) - Amount{0, 0, (frees - adds).bytes};
}

uint64_t charged_bytes(Amount amount) {
  return amount.bytes + shard::charged_metadata(amount.metadata);
}

// What does not grow fits, even if it is above its limit.
bool fits(Amount before, Amount growth, Amount limit) {
  const uint64_t bytes = charged_bytes(before + growth);
  return (bytes == charged_bytes(before) || bytes <= limit.bytes) &&
         (growth.objects == 0 || before.objects + growth.objects <= limit.objects);
}

std::string name_of_bucket(const shard::BucketRecord& bucket) {
  if (!shard::is_namespace(bucket.name)) return fmt::format("bucket \"{}\"", bucket.name);
  return fmt::format("namespace \"{}\"", shard::namespace_of_bucket(bucket.name));
}

Status over_quota(const std::string& holder, Amount used, Amount growth, Amount limit) {
  const bool of_bytes = !fits(used, {growth.bytes, 0, growth.metadata}, limit);
  const auto part = [of_bytes](Amount of) { return of_bytes ? charged_bytes(of) : of.objects; };
  const bool for_metadata = of_bytes && shard::charged_metadata((used + growth).metadata) > 0;
  return {Code::kNoSpace, Reason::kOverQuota,
          fmt::format("the quota of {} is {} {}, of which {} are used, and the write needs {}{}: "
                      "delete objects, old versions or unfinished uploads, or raise the quota",
                      holder, part(limit), of_bytes ? "bytes" : "objects", part(used),
                      part(used + growth) - part(used),
                      for_metadata ? " (keys, metadata and delete markers count, too)" : "")};
}

}  // namespace

struct Quotas::Meter {
  explicit Meter(Runtime& runtime) : measured(runtime.scheduler(), runtime.clock()) {}

  // Admitted here, and perhaps not in `used`.
  Amount pending() const { return in_progress + ended; }

  Amount used;
  Instant valid_until{};  // of `used`
  uint64_t begun = 0;     // measurements
  uint64_t known = 0;     // the number of the one that `used` is from
  bool measuring = false;
  Instant pause_until{};
  Amount in_progress;
  Amount ended;  // since that measurement began
  WaitQueue measured;
};

// The writes of one request that one quota covers.
struct Quotas::Demand {
  std::string holder;  // for messages
  Amount limit;
  Amount adds;
  std::vector<const Write*> writes;
};

Quotas::Reservation::~Reservation() {
  for (const auto& [meter, amount] : held_) {
    meter->in_progress = meter->in_progress - amount;
    meter->ended = meter->ended + amount;
  }
}

Quotas::Quotas(Runtime& runtime, observe::Observer observer, ShardClient& shards, Buckets& buckets,
               Users& users)
    : runtime_(runtime),
      shards_(shards),
      buckets_(buckets),
      users_(users),
      refusals_(observer.metrics.counter("drumlin_quota_refusals_total",
                                         "Writes that this node has refused because of a quota")),
      measurements_(observer.metrics.counter("drumlin_quota_measurements_total",
                                             "Measurements of the usage under a quota")) {}

Quotas::Write Quotas::deletion(const shard::BucketRecord& bucket, const std::string& key) {
  if (bucket.versioning() == shard::Versioning::kNever) return {&bucket, {}, key};
  return {&bucket, {0, 0, shard::metadata_size(key)}, key, Replaces::kVisibility};
}

Result<bool> Quotas::cover(const shard::BucketRecord& bucket, Instant deadline) {
  if (!bucket.setting(shard::kQuotaItem).empty()) return true;
  if (bucket.owner == shard::kRootUser) return false;
  DRUMLIN_ASSIGN(const store::UserTablePtr table, users_.latest(deadline));
  return table->limits_storage();
}

Result<std::map<Quotas::Scope, Quotas::Demand>> Quotas::demands_of(std::span<const Write> writes,
                                                                   Instant deadline) {
  std::map<Scope, Demand> out;
  store::UserTablePtr table;
  for (const Write& write : writes) {
    const auto add = [&](Scope scope, const shard::Quota& quota, const auto& name) {
      if (!quota.limits_storage()) return;
      Demand& demand = out[scope];
      if (demand.writes.empty()) demand = {name(), {quota.bytes, quota.objects}, {}, {}};
      demand.adds = demand.adds + write.adds;
      if (quota.bytes == shard::Quota::kNone) demand.adds.metadata = 0;
      demand.writes.push_back(&write);
    };
    const shard::BucketRecord& bucket = *write.bucket;
    add({Kind::kBucket, bucket.incarnation}, shard::quota_of(bucket),
        [&] { return name_of_bucket(bucket); });
    if (bucket.owner == shard::kRootUser) continue;
    if (table == nullptr) {
      DRUMLIN_ASSIGN(table, users_.latest(deadline));
    }
    if (const shard::UserRecord* const user = table->user(bucket.owner))
      add({Kind::kUser, user->id}, user->quota, [&] { return "user \"" + user->name + "\""; });
    if (const shard::TenantRecord* const tenant = table->tenant_of(bucket.owner)) {
      add({Kind::kTenant, tenant->number}, tenant->quota,
          [&] { return "tenant \"" + tenant->name + "\""; });
    }
  }
  return out;
}

std::shared_ptr<Quotas::Meter> Quotas::meter_of(Scope scope) {
  if (const auto found = meters_.find(scope); found != meters_.end()) return found->second;
  const Instant now = runtime_.clock().now();
  std::erase_if(meters_, [now](const auto& each) {
    return each.second.use_count() == 1 && each.second->valid_until < now;
  });
  return meters_.emplace(scope, std::make_shared<Meter>(runtime_)).first->second;
}

// Scopes are taken in order, so two requests never wait for each other's reservations.
Result<Quotas::Reservation> Quotas::reserve(std::span<const Write> writes, bool atomic,
                                            Instant deadline) {
  DRUMLIN_ASSIGN(const auto demands, demands_of(writes, deadline));
  Reservation out;
  for (const auto& [scope, demand] : demands) {
    if (is_nothing(demand.adds)) continue;
    const std::shared_ptr<Meter> meter = meter_of(scope);
    DRUMLIN_ASSIGN(const Amount growth, admit(scope, demand, *meter, atomic, deadline));
    meter->in_progress = meter->in_progress + growth;
    out.held_.emplace_back(meter, growth);
  }
  return out;
}

// Returns the growth to reserve. Does not yield after its decision.
Result<Amount> Quotas::admit(Scope scope, const Demand& demand, Meter& meter, bool atomic,
                             Instant deadline) {
  const uint64_t nodes = shards_.nodes();
  const auto share = [&](uint64_t limit) { return limit / 100 * kSlackPercent / nodes; };
  const Amount unmeasured = meter.pending() + demand.adds;
  // The nodes divide what is left of the free metadata, too.
  const uint64_t free_metadata = (Amount{0, 0, shard::kFreeMetadataBytes} - meter.used).metadata;
  const uint64_t charged = (unmeasured - Amount{0, 0, free_metadata / nodes}).metadata;
  const bool within_allowance =
      unmeasured.bytes + charged <= share(demand.limit.bytes) &&
      (demand.adds.objects == 0 || unmeasured.objects <= share(demand.limit.objects));
  if (runtime_.clock().now() < meter.valid_until && within_allowance &&
      fits(meter.used + meter.pending(), demand.adds, demand.limit)) {
    runtime_.probe("quota.within_allowance");
    return demand.adds;
  }
  Amount growth = demand.adds;
  // Deletes, and changes of attributes that do not grow, must work while another shard is away.
  bool is_net = growth.bytes == 0 && growth.objects == 0;
  if (is_net) {
    DRUMLIN_ASSIGN(growth, net_growth(demand, atomic, deadline));
    if (is_nothing(growth)) return growth;
  }
  for (;;) {
    DRUMLIN_TRY(await_measurement(scope, demand, meter, deadline));
    if (fits(meter.used + meter.pending(), growth, demand.limit)) return growth;
    if (!std::exchange(is_net, true)) {
      DRUMLIN_ASSIGN(growth, net_growth(demand, atomic, deadline));
      if (fits(meter.used + meter.pending(), growth, demand.limit)) {
        runtime_.probe("quota.fits_by_replacing");
        return growth;
      }
    }
    meter.pause_until = after(runtime_.clock(), kPauseWhenFull);
    // Pending writes may fail, or be in `used` already, so they are no reason to refuse.
    if (fits(meter.used, growth, demand.limit)) continue;
    runtime_.probe("quota.refused");
    refusals_.Increment();
    return over_quota(demand.holder, meter.used, growth, demand.limit);
  }
}

Result<Amount> Quotas::net_growth(const Demand& demand, bool atomic, Instant deadline) {
  std::vector<const Write*> replacing;
  std::set<std::pair<uint64_t, std::string_view>> seen;
  for (const Write* const write : demand.writes) {
    const bool stays = write->replaces == Replaces::kObject &&
                       write->bucket->versioning() != shard::Versioning::kNever;
    if (write->key.empty() || stays) continue;
    if (seen.emplace(write->bucket->incarnation, write->key).second) replacing.push_back(write);
  }
  const auto frees = results_of(runtime_, "replaced objects", replacing.size(), kObjectsAtOnce,
                                [&](size_t i) { return freed_by(*replacing[i], deadline); });
  Amount freed;
  for (size_t i = 0; i < replacing.size(); ++i) {
    DRUMLIN_TRY(frees[i].status());
    const Amount own = replacing[i]->adds;
    freed = freed + (atomic ? *frees[i] : own - growth_after(own, *frees[i]));
  }
  return growth_after(demand.adds, freed);
}

Result<Amount> Quotas::freed_by(const Write& write, Instant deadline) {
  const shard::BucketRecord& bucket = *write.bucket;
  replica::QueryRequest query;
  query.shard = shard::shard_of(bucket.name, write.key, bucket.partitions, shards_.shards());
  query.query = shard::encode_query(
      shard::GetObject{bucket.name, bucket.incarnation, bucket.epoch, write.key, write.version});
  DRUMLIN_ASSIGN(const replica::QueryReply answer, shards_.read(std::move(query), deadline));
  DRUMLIN_ASSIGN(const auto reply, shard::decode_get_object_reply(answer.reply));
  if (!reply.object) {
    // The partition will refuse to change the attributes of nothing.
    const bool creates =
        write.replaces == Replaces::kObject || write.replaces == Replaces::kVisibility;
    return creates ? Amount() : write.adds;
  }
  const shard::ObjectAttributes& attributes = reply.object->attributes;
  switch (write.replaces) {
    case Replaces::kObject:
      return Amount{reply.object->size, 1, shard::metadata_size(write.key, attributes)};
    case Replaces::kAttributes:
      return Amount{0, 0, shard::metadata_size(write.key, attributes)};
    case Replaces::kTags:
      return Amount{0, 0, shard::metadata_size(attributes.tags)};
    case Replaces::kAcl:
      return Amount{0, 0, attributes.acl.size()};
    case Replaces::kVisibility:
      return write.adds;
  }
  DRUMLIN_UNREACHABLE();
}

// Waits for a measurement that begins after this call. Concurrent callers share one.
Status Quotas::await_measurement(Scope scope, const Demand& demand, Meter& meter,
                                 Instant deadline) {
  const uint64_t needed = meter.begun + 1;
  while (meter.known < needed) {
    const Instant now = runtime_.clock().now();
    if (now >= deadline)
      return {Code::kUnavailable, "the usage of " + demand.holder + " was not measured in time"};
    if (meter.measuring || now < meter.pause_until) {
      (void)meter.measured.wait(meter.measuring ? deadline : std::min(deadline, meter.pause_until));
      continue;
    }
    meter.measuring = true;
    const uint64_t number = ++meter.begun;
    const Amount included = meter.ended;
    const Result<Amount> used = measure(scope, demand, deadline);
    meter.measuring = false;
    meter.measured.notify_all();
    if (!used.ok()) {
      return {Code::kUnavailable, fmt::format("the usage of {} cannot be measured: {}",
                                              demand.holder, used.status().message())};
    }
    meter.used = *used;
    meter.ended = meter.ended - included;
    meter.known = number;
    meter.valid_until = now + kMaxAge;
  }
  return {};
}

Result<Amount> Quotas::measure(Scope scope, const Demand& demand, Instant deadline) {
  measurements_.Increment();
  std::vector<shard::BucketRecord> buckets{*demand.writes.front()->bucket};
  if (scope.first != Kind::kBucket) {
    const auto covered = [scope](const shard::BucketRecord& bucket) {
      return (scope.first == Kind::kUser ? bucket.owner : tenant_of_user(bucket.owner)) ==
             scope.second;
    };
    DRUMLIN_ASSIGN(buckets, buckets_.find(covered, deadline));
  }
  DRUMLIN_ASSIGN(const auto usage, measure_usage(runtime_, shards_, std::move(buckets), deadline));
  Amount sum;
  for (const store::BucketUsage& each : usage.buckets)
    sum = sum + Amount{each.bytes + each.retained_bytes, each.objects + each.retained_objects,
                       each.metadata_bytes};
  return sum;
}

}  // namespace drumlin::router
