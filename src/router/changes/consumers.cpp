#include "router/changes/consumers.h"
#include <fmt/format.h>
#include <algorithm>
#include "router/ask_shard.h"
#include "runtime/fan_out.h"
#include "shard/placement.h"
#include "shard/replication/rules.h"

namespace drumlin::router {
namespace {

constexpr size_t kConsumedAtOnce = 16;  // partitions
// Each delivery costs two log entries. A waiting consumer that has caught up pauses for this time,
// so that under load one delivery has many changes.
constexpr Duration kRest = 200ms;
constexpr Duration kMinWait = 10ms;         // for the end of a lease, in case the clock stands
constexpr Duration kForProgress = 1s;       // after which a partition is left for the next pull
constexpr Duration kForSettingAside = 10s;  // the longest lease for that
constexpr size_t kMaxSeenLeases = 100'000;
constexpr char kLagGauge[] = "drumlin_consumer_lag_changes";
constexpr char kAgeGauge[] = "drumlin_consumer_lag_seconds";

Status no_such_consumer() {
  return {Code::kFailedPrecondition, "the bucket has no such consumer"};
}

shard::AckFeed ack_of(const shard::BucketRecord& bucket, const std::string& consumer,
                      const store::Receipt& receipt) {
  return {bucket.name,
          bucket.incarnation,
          consumer,
          receipt.id,
          receipt.lease,
          receipt.through,
          static_cast<uint32_t>(to_ms(receipt.hold)),
          receipt.error,
          0,
          receipt.unused,
          receipt.scan};
}

void add_scan(const shard::BucketRecord& bucket, const shard::Scan& scan,
              store::ConsumerState& state) {
  const std::string remote = state.name.substr(shard::kReplicationConsumer.size());
  const bool resyncs = scan.resync != bucket.setting(std::string(shard::kResyncItem) + remote);
  // The scan of a resync begins only with the next delivery.
  if (scan.after || scan.reason == 0 || resyncs) ++state.scanning;
  if (resyncs) ++state.resyncing;
  state.scan_ended = std::max(state.scan_ended, scan.ended);
  state.failed += scan.failed;
  if (state.failure.empty()) state.failure = scan.failure;
  state.copied += scan.copied;
  state.copied_bytes += scan.copied_bytes;
}

Result<store::LeaseOutcome> outcome_of(const std::vector<Result<shard::Reply>>& replies) {
  store::LeaseOutcome out;
  for (const Result<shard::Reply>& reply : replies) {
    DRUMLIN_TRY(reply.status());
    if (reply->code == Code::kNotFound) return no_such_consumer();
    if (reply->code == Code::kFailedPrecondition || reply->detail == shard::Detail::kCondition) {
      out.lost = true;
    } else if (reply->code != Code::kOk) {
      return Status(reply->code,
                    "the receipt is for changes that were never delivered, or is from before a "
                    "restore: pull again");
    }
  }
  return out;
}

}  // namespace

Consumers::Consumers(Runtime& runtime, observe::Observer observer, NodeId self, ShardClient& shards,
                     replica::LocalReplicas& local, store::Store& store, Backlogs& backlogs)
    : runtime_(runtime),
      observer_(observer),
      self_(self),
      shards_(shards),
      local_(local),
      backlogs_(backlogs),
      dead_letters_(runtime, observer, shards, store),
      turns_(runtime.random().stream("consumers")),
      news_(shards.shards()),
      heard_(runtime.scheduler(), runtime.clock()) {}

uint32_t Consumers::shard_of(const std::string& bucket, uint32_t partition) const {
  return shard::shard_of_partition(bucket, partition, shards_.shards());
}

void Consumers::on_news(uint32_t shard) {
  if (shard >= news_.size()) return;
  ++news_[shard];
  heard_.notify_all();
}

uint64_t Consumers::news_of(const shard::BucketRecord& bucket) const {
  uint64_t out = 0;
  for (uint32_t i = 0; i < bucket.partitions; ++i)
    out += news_[shard_of(bucket.name, i)];
  return out;
}

Result<shard::ReadConsumersReply> Consumers::read(const shard::ReadConsumers& query,
                                                  uint32_t partition, Instant deadline) {
  const auto bytes = ask_shard(shards_, shard_of(query.bucket, partition), query, deadline);
  auto reply = bytes.ok() ? shard::decode_read_consumers_reply(*bytes) : bytes.status();
  if (reply.is(Code::kUnsupported) || (reply.ok() && reply->code == Code::kUnsupported)) {
    return Status(
        Code::kUnavailable,
        "a partition has not reached feature level 8 yet: it does once all of its nodes are up");
  }
  DRUMLIN_TRY(reply.status());
  if (reply->code != Code::kOk) return Status(reply->code, "the bucket has changed");
  if (!query.consumer.empty() && reply->consumers.empty()) return no_such_consumer();
  return reply;
}

// Whether this node has seen the same lease for as long as it can last.
bool Consumers::lease_has_expired(const std::string& name,
                                  const shard::ReadConsumersReply::Progress& leased) {
  if (leases_.size() >= kMaxSeenLeases) leases_.clear();
  SeenLease& seen = leases_[name];
  if (seen.turn != leased.consumer.turn) {
    seen = {leased.consumer.turn,
            after(runtime_.clock(), std::chrono::milliseconds(leased.left_ms))};
  }
  return runtime_.clock().now() > seen.end;
}

// Divides `limit` among the candidates, in their order. A retry shares its pull with no other
// delivery, since a failure would not show which of them is at fault.
std::vector<Consumers::Share> Consumers::share_out(std::vector<Share> candidates, size_t limit) {
  std::vector<Share> out;
  size_t deliveries = 0;
  for (Share& share : candidates) {
    if (!share.is_for(shard::LeaseFor::kSetAside)) {
      const bool retries = share.is_for(shard::LeaseFor::kRetry);
      if (limit == 0 || (retries && deliveries > 0)) continue;
      share.limit = static_cast<uint32_t>(std::min<size_t>(share.limit, limit));
      limit = retries ? 0 : limit - share.limit;
      ++deliveries;
    }
    out.push_back(std::move(share));
  }
  for (Share& share : out) {
    if (!share.terms) continue;
    share.terms->limit = share.limit;
    share.terms->only_partition = deliveries == 1;
  }
  return out;
}

// The partitions that have changes and are not leased. Begins at a random one, so that none
// starves.
Result<Consumers::Choice> Consumers::choose(const shard::BucketRecord& bucket,
                                            const store::PullChanges& request, Instant deadline) {
  std::vector<uint32_t> partitions;
  const uint64_t first = turns_.below(bucket.partitions);
  for (uint32_t i = 0; i < bucket.partitions; ++i) {
    const auto partition = static_cast<uint32_t>((first + i) % bucket.partitions);
    if (!request.led_here || local_.leader(shard_of(bucket.name, partition)) == self_)
      partitions.push_back(partition);
  }
  shard::ReadConsumers query{bucket.name, bucket.incarnation, bucket.epoch, request.consumer};
  if (request.wait > Duration(0)) query.tell = self_.value();
  const Instant soon = std::min(deadline, after(runtime_.clock(), kForProgress));
  const auto replies =
      results_of(runtime_, "consumer progress", partitions.size(), partitions.size(),
                 [&](size_t i) { return read(query, partitions[i], soon); });
  const WallTime now = local_.cluster_time(runtime_.clock());
  std::vector<Share> out;
  Instant next_free = kNever;
  std::optional<WallTime> next_scan = WallTime::max();
  const auto group = shard::GroupSettings::parse(bucket.setting(request.consumer));
  Status failed;
  for (size_t i = 0; i < replies.size(); ++i) {
    if (replies[i].is(Code::kAborted)) return replies[i].status();
    if (!replies[i].ok()) {
      // The record declares the consumer, so a partition that lacks it is only behind.
      failed = {Code::kUnavailable, replies[i].status().message()};
      continue;
    }
    const auto& progress = replies[i]->consumers.front();
    const bool outwaited =
        progress.free_at != WallTime() &&
        lease_has_expired(fmt::format("{}/{}/{}", bucket.name, request.consumer, partitions[i]),
                          progress);
    Share share{partitions[i],
                static_cast<uint32_t>(std::min<uint64_t>(progress.lag, shard::kMaxEvents)),
                outwaited ? progress.consumer.turn : 0};
    if (replies[i]->counts_attempts && request.consumer.starts_with(shard::kGroupConsumer)) {
      share.terms = shard::LeaseTerms{bucket.name, group, 0,
                                      progress.consumer.attempts.next(group.max_attempts)};
    }
    if (request.scan_salt) {
      const uint64_t reason =
          shard::scan_reason(bucket, request.consumer, *request.scan_salt + replies[i]->site_epoch);
      const shard::Scan& scan = progress.consumer.scan;
      if (scan.is_due(reason, now) || scan.has_due_recheck(now) || scan.has_due_doubts(now))
        share.limit = std::max(share.limit, 1U);
    }
    if (share.limit > 0 || progress.consumer.lease != 0) next_scan.reset();
    if (next_scan) next_scan = std::min(*next_scan, progress.consumer.scan.next_due());
    const bool is_free = progress.free_at <= now || outwaited ||
                         (share.is_for(shard::LeaseFor::kSetAside) && progress.consumer.lease == 0);
    if (share.limit > 0 && !is_free) {
      const Duration left = std::max<Duration>(progress.free_at - now, kMinWait);
      next_free = std::min(next_free, after(runtime_.clock(), left));
    }
    if (share.limit > 0 && is_free) out.push_back(std::move(share));
  }
  if (out.empty()) DRUMLIN_TRY(failed);
  return Choice{share_out(std::move(out), request.limit), next_free, next_scan};
}

// kFailedPrecondition: another worker was faster, or the change was set aside. kAborted: the record
// is outdated.
Result<store::Delivery> Consumers::take(const shard::BucketRecord& bucket,
                                        const store::PullChanges& request, const Share& share,
                                        Instant deadline) {
  const bool sets_aside = share.is_for(shard::LeaseFor::kSetAside);
  const Duration time = sets_aside ? std::min(request.lease, kForSettingAside) : request.lease;
  const shard::LeaseFeed lease{bucket.incarnation, request.consumer,
                               static_cast<uint32_t>(to_ms(time)), share.outwaited, share.terms};
  const uint32_t shard = shard_of(bucket.name, share.partition);
  DRUMLIN_ASSIGN(const shard::Reply leased, shards_.write(shard, command_of(lease), deadline));
  if (leased.code != Code::kOk) return Status(Code::kFailedPrecondition);
  shard::ReadConsumers query{bucket.name, bucket.incarnation, bucket.epoch, request.consumer,
                             share.limit};
  query.only_leased = share.terms.has_value();
  auto reply = read(query, share.partition, deadline);
  // The record's prefix or rules select the changes to deliver, and the receipt covers all others.
  // So changes that were made under a newer record must not be returned with this one.
  const bool outdated = reply.is(Code::kAborted);
  if (outdated) {
    query.epoch = UINT64_MAX;
    query.limit = 0;
    reply = read(query, share.partition, deadline);
  }
  DRUMLIN_ASSIGN(auto page, std::move(reply));
  const shard::Consumer& consumer = page.consumers.front().consumer;
  if (consumer.lease != leased.version) return Status(Code::kFailedPrecondition);
  if (outdated) {
    // Returns the lease, which would otherwise be unused until it expires.
    shard::AckFeed nothing{bucket.name, bucket.incarnation, request.consumer,
                           consumer.id, leased.version,     {}};
    nothing.unused = share.terms && !sets_aside;
    DRUMLIN_TRY(shards_.write(shard, command_of(nothing), deadline).status());
    return Status(Code::kAborted, "the bucket has changed");
  }
  store::Delivery out{{},
                      {share.partition, consumer.id, leased.version, page.through},
                      page.missed,
                      consumer.failures,
                      consumer.attempts,
                      page.site_epoch};
  if (request.scan_salt) out.receipt.scan = consumer.scan;
  for (shard::ReadFeedReply::Item& item : page.items) {
    if (item.event.is_notice() && !consumer.name.starts_with(shard::kWebhookConsumer)) continue;
    if (item.event.resent) item.event.time = item.event.resent->time;
    out.changes.push_back(
        {item.index, std::make_shared<const shard::Event>(std::move(item.event))});
  }
  if (sets_aside) return set_aside(bucket, consumer, std::move(out), deadline);
  return out;
}

// Stores the change before it is acknowledged, so that a crash in between loses nothing. Answers as
// take() does.
Result<store::Delivery> Consumers::set_aside(const shard::BucketRecord& bucket,
                                             const shard::Consumer& consumer,
                                             store::Delivery delivery, Instant deadline) {
  const store::Receipt& receipt = delivery.receipt;
  const auto group = shard::GroupSettings::parse(bucket.setting(consumer.name));
  for (const feed::Change& change : delivery.changes) {
    if (!group.wants(*change.event)) continue;
    DRUMLIN_TRY(dead_letters_.add(bucket, delivery, consumer, *change.event, deadline));
  }
  delivery.changes.clear();
  // A worker must learn of missed changes, so it gets the receipt.
  if (delivery.missed > 0) return delivery;
  DRUMLIN_TRY(shards_
                  .write(shard_of(bucket.name, receipt.partition),
                         command_of(ack_of(bucket, consumer.name, receipt)), deadline)
                  .status());
  return Status(Code::kFailedPrecondition);
}

Result<store::Deliveries> Consumers::pull(const shard::BucketRecord& bucket,
                                          const store::PullChanges& request, Instant deadline) {
  const Instant wait_until = std::min(deadline, after(runtime_.clock(), request.wait));
  const std::string name = bucket.name + "/" + request.consumer;
  std::erase_if(resting_, [&](const auto& each) { return each.second <= runtime_.clock().now(); });
  store::Deliveries out{bucket, {}};
  for (;;) {
    if (const auto rest = resting_.find(name); rest != resting_.end()) {
      DRUMLIN_TRY(runtime_.sleep_until(std::min(wait_until, rest->second), &stopping_));
    }
    const uint64_t known = news_of(bucket);
    DRUMLIN_ASSIGN(const Choice choice, choose(bucket, request, deadline));
    const std::vector<Share>& shares = choice.shares;
    out.next_scan = choice.next_scan;
    auto taken = results_of(runtime_, "consumer lease", shares.size(), kConsumedAtOnce,
                            [&](size_t i) { return take(bucket, request, shares[i], deadline); });
    size_t changes = 0;
    Status failed;
    for (Result<store::Delivery>& each : taken) {
      if (each.ok()) {
        changes += each->changes.size();
        out.each.push_back(std::move(*each));
      } else if (each.is(Code::kAborted)) {
        failed = each.status();
      } else if (!each.is(Code::kFailedPrecondition)) {
        failed = {Code::kUnavailable, each.status().message()};
      }
    }
    // Also if other workers have leased all partitions: each new event would wake this one.
    const auto has = [&](shard::LeaseFor purpose) {
      return std::ranges::any_of(shares, [&](const Share& each) { return each.is_for(purpose); });
    };
    const bool is_behind = changes >= request.limit ||
                           std::ranges::count(shares, shard::kMaxEvents, &Share::limit) > 0;
    if (!is_behind && !has(shard::LeaseFor::kRetry))
      resting_[name] = after(runtime_.clock(), out.each.empty() ? kRest / 4 : kRest);
    if (!out.each.empty()) return out;
    DRUMLIN_TRY(failed);
    // After a lost race for its shares a worker looks at the other partitions.
    while (shares.empty() && news_of(bucket) == known) {
      // No shard announces the end of a lease or delay.
      const Wake wake = heard_.wait(std::min(wait_until, choice.next_free), &stopping_);
      if (wake == Wake::kTimeout && choice.next_free < wait_until) break;
      if (wake != Wake::kNotified) return out;
    }
    // The changes behind one that was set aside are due even for a pull that does not wait.
    const Instant end = has(shard::LeaseFor::kSetAside) ? deadline : wait_until;
    if (runtime_.clock().now() >= end) return out;
  }
}

Result<store::LeaseOutcome> Consumers::ack(const shard::BucketRecord& bucket,
                                           const store::AckChanges& request, Instant deadline) {
  if (request.incarnation != bucket.incarnation) return no_such_consumer();
  return outcome_of(
      results_of(runtime_, "consumer ack", request.receipts.size(), kConsumedAtOnce, [&](size_t i) {
        const store::Receipt& receipt = request.receipts[i];
        return shards_.write(shard_of(bucket.name, receipt.partition),
                             command_of(ack_of(bucket, request.consumer, receipt)), deadline);
      }));
}

Result<store::LeaseOutcome> Consumers::extend(const shard::BucketRecord& bucket,
                                              const store::ExtendLeases& request,
                                              Instant deadline) {
  const store::AckChanges& of = request.of;
  if (of.incarnation != bucket.incarnation) return no_such_consumer();
  return outcome_of(
      results_of(runtime_, "consumer lease", of.receipts.size(), kConsumedAtOnce, [&](size_t i) {
        const store::Receipt& receipt = of.receipts[i];
        const shard::ExtendLease longer{bucket.incarnation, of.consumer, receipt.id, receipt.lease,
                                        static_cast<uint32_t>(to_ms(request.lease))};
        return shards_.write(shard_of(bucket.name, receipt.partition), command_of(longer),
                             deadline);
      }));
}

Result<store::ConsumerListing> Consumers::list(const shard::BucketRecord& bucket,
                                               Instant deadline) {
  const auto replies =
      results_of(runtime_, "consumer progress", bucket.partitions, kConsumedAtOnce, [&](size_t i) {
        return read({bucket.name, bucket.incarnation, UINT64_MAX}, static_cast<uint32_t>(i),
                    deadline);
      });
  const WallTime now = local_.cluster_time(runtime_.clock());
  std::map<std::string, store::ConsumerState> states;
  for (const auto& reply : replies) {
    DRUMLIN_TRY(reply.status());
    for (const auto& progress : reply->consumers) {
      store::ConsumerState& state = states[progress.consumer.name];
      state.name = progress.consumer.name;
      state.lag += progress.lag;
      if (progress.oldest != WallTime()) state.age = std::max(state.age, now - progress.oldest);
      if (progress.consumer.lease != 0 && progress.free_at > now) ++state.leased;
      if (state.error.empty()) state.error = progress.consumer.error;
      if (state.name.starts_with(shard::kReplicationConsumer))
        add_scan(bucket, progress.consumer.scan, state);
    }
  }
  store::ConsumerListing out{bucket, {}};
  out.records_notices =
      std::ranges::all_of(replies, [](const auto& reply) { return reply->records_notices; });
  for (auto& [name, state] : states)
    out.each.push_back(std::move(state));
  return out;
}

void Consumers::remove_gauges() {
  observer_.metrics.remove_gauges(kLagGauge);
  observer_.metrics.remove_gauges(kAgeGauge);
  at_rest_.reset();
}

void Consumers::measure(Instant deadline) {
  const auto declared = backlogs_.declared(deadline);
  if (!declared.ok()) return remove_gauges();
  const auto behind = backlogs_.behind(**declared, Backlogs::Scope::kCluster, deadline);
  const bool rests = behind.complete && behind.consumers.empty();
  if (rests && at_rest_ == *declared) return;
  std::vector<store::ConsumerListing> listed;
  for (const shard::BucketRecord& bucket : *(*declared)->records) {
    if (!behind.may_include(bucket.name) || shard::consumers_of(bucket).empty()) continue;
    auto listing = list(bucket, deadline);
    if (listing.ok()) listed.push_back(std::move(*listing));
  }
  remove_gauges();
  const auto set = [&](const std::string& bucket, const store::ConsumerState& state) {
    const observe::Labels labels{{"bucket", bucket}, {"consumer", state.name}};
    observer_.metrics.gauge(kLagGauge, "Changes that a consumer has not acknowledged", labels)
        .Set(static_cast<double>(state.lag));
    observer_.metrics
        .gauge(kAgeGauge, "Age of the oldest change that a consumer has not acknowledged", labels)
        .Set(to_seconds(state.age));
  };
  for (const auto& [bucket, name] : (*declared)->consumers) {
    if (!behind.may_include(bucket)) set(bucket, {name});
  }
  for (const store::ConsumerListing& listing : listed) {
    for (const store::ConsumerState& each : listing.each)
      set(listing.bucket.name, each);
  }
  if (rests) at_rest_ = *declared;
}

}  // namespace drumlin::router
