#include "remote/delivery_loop.h"

#include <algorithm>

#include "router/site_gate.h"
#include "shard/placement.h"

namespace drumlin::remote {
namespace {

constexpr Duration kDiscoverEvery = 1s;
constexpr Duration kPullWait = 1s;
constexpr Duration kRoundTime = 3s;
// A last message ends within it, also at a feature level that cannot extend leases.
constexpr Duration kLease = kPullWait + kRoundTime + notify::kPublishTime + 1s;
constexpr Duration kAmpleLease = kLease / 3;
constexpr Duration kExtendEvery = kLease / 4;
constexpr Duration kIdleAfter = 2s;
constexpr uint32_t kMaxDoublings = 6;

// A pull begins small and grows while deliveries succeed, so a receiver that hangs holds few
// changes of each bucket.
constexpr size_t kSmallestPull = 64;
constexpr size_t kLargestPull = 8192;
constexpr size_t kMaxChangesInFlight = 32'768;  // to one receiver

bool has_scans(const router::Backlogs::Name& route) {
  return route.second.starts_with(shard::kReplicationConsumer);
}

store::AckChanges ack_of(const Work& work, store::Receipt receipt) {
  return {work.bucket->name, work.consumer, work.bucket->incarnation, {std::move(receipt)}};
}

void keep_lease(Work& work, Cancellation& ended) {
  Context& c = work.c;
  while (c.runtime.sleep_for(kExtendEvery, &ended).ok()) {
    const Instant end = after(c.runtime.clock(), kLease);
    const auto kept = c.ask(store::ExtendLeases{ack_of(work, work.delivery.receipt), kLease});
    if (kept.ok()) work.lease_end = kept->lost ? Instant() : end;
  }
}

store::Receipt receipt_of(const Work& work, const Progress& progress) {
  const store::Delivery& delivery = work.delivery;
  store::Receipt out = delivery.receipt;
  out.scan = progress.scan;
  if (progress.done < delivery.changes.size()) {
    const feed::Change& next = delivery.changes[progress.done];
    out.through = {next.index, next.event->serial - 1};
  }
  if (progress.failure.ok() || work.to->replaced.cancelled()) return out;
  const uint32_t failures = progress.done > 0 ? 0 : delivery.failures;
  out.error = progress.failure.message().empty() ? progress.failure.to_string()
                                                 : std::string(progress.failure.message());
  out.hold = work.c.settings.first_retry * (1U << std::min(failures, kMaxDoublings));
  if (work.to->version != 0) work.c.count_error(work.to->record.name);
  return out;
}

}  // namespace

Status Work::check_lease() const {
  if (!c.may_send_to(*to))
    return {Code::kUnavailable, "this site takes no writes, or does not own the remote"};
  if (!to->replaced.cancelled() && after(c.runtime.clock(), kAmpleLease) < lease_end) return {};
  return {Code::kUnavailable, "the node has lost its lease of the partition"};
}

bool Work::has_time() const {
  return c.runtime.clock().now() < round_end && check_lease().ok();
}

uint32_t Work::shard() const {
  return shard::shard_of_partition(bucket->name, delivery.receipt.partition,
                                   c.router.shards().shards());
}

Status Work::change_doubts(std::vector<shard::Doubt> added,
                           std::vector<shard::Doubt> forgotten) const {
  if (c.shard_level(shard()) < shard::kDoubts) return {};
  const auto reply = c.write(shard(), shard::ChangeDoubts{bucket->incarnation, to->record.name,
                                                          std::move(added), std::move(forgotten)});
  if (reply.ok() && reply->code == Code::kOk) return {};
  // Any other code could be taken for a refusal of the destination.
  return {Code::kUnavailable, "the keys that are to be checked later could not be stored"};
}

void DeliveryLoop::run() {
  while (c_.runtime.sleep_for(kDiscoverEvery, &c_.stopping).ok()) {
    // Deliveries rest where no acknowledgement can be stored.
    if (c_.directory.has_receivers() && c_.router.site().takes_writes()) {
      const shard::SiteRecord& site = c_.router.site().known().record;
      note_epoch(site.epoch + site.takeovers);
      discover().ignore();
    } else {
      declared_.reset();
      resting_.clear();
    }
  }
}

void DeliveryLoop::note_epoch(uint64_t site_epoch) {
  if (site_epoch <= site_epoch_) return;
  site_epoch_ = site_epoch;
  resting_.clear();
  former_leases_end_ = after(c_.runtime.clock(), kLease);
}

bool DeliveryLoop::may_have_a_scan(const Route& route, uint64_t leadership) const {
  if (!has_scans(route)) return false;
  const auto found = resting_.find(route);
  const shard::BucketRecord* const bucket = declared_->find(route.first);
  if (found == resting_.end() || bucket == nullptr) return true;
  const Rest& rest = found->second;
  return rest.to->replaced.cancelled() || rest.incarnation != bucket->incarnation ||
         rest.epoch != bucket->epoch || rest.leadership != leadership || rest.next_scan <= c_.now();
}

Status DeliveryLoop::discover() {
  router::Backlogs& backlogs = c_.router.backlogs();
  DRUMLIN_ASSIGN(auto declared, backlogs.declared(c_.deadline()));
  if (std::exchange(declared_, declared) != declared) {
    std::erase_if(resting_,
                  [&](const auto& each) { return !declared->consumers.contains(each.first); });
  }
  const uint64_t leadership = backlogs.leadership();
  if (c_.runtime.buggify("remote.no_waiting_routes")) max_waiting_ = 0;
  bool has_others = false;
  for (const Route& route : declared_->consumers) {
    if (served_.size() < max_waiting_ || may_have_a_scan(route, leadership)) {
      start(route);
    } else {
      has_others = true;
    }
  }
  if (!has_others) return {};
  const auto behind = backlogs.behind(*declared_, router::Backlogs::Scope::kLedHere, c_.deadline());
  for (const Route& route : behind.consumers)
    start(route);
  return {};
}

void DeliveryLoop::start(const Route& route) {
  const EntryPtr to = c_.directory.receiver_of(route.second);
  if (!to || !c_.may_send_to(*to) || !served_.insert(route).second) return;
  resting_.erase(route);
  c_.runtime.spawn("deliveries", [this, route, to] {
    serve(route, to);
    served_.erase(route);
  });
}

// Returns after any failure of the store: run() starts it again.
void DeliveryLoop::serve(const Route& route, const EntryPtr& to) {
  const auto& [bucket, consumer] = route;
  Instant worked = c_.runtime.clock().now();
  const auto limit = std::make_shared<size_t>(kSmallestPull);
  while (!to->replaced.cancelled() && declared_ && declared_->consumers.contains(route)) {
    if (to->changes_in_flight >= kMaxChangesInFlight) {
      c_.runtime.sleep_for(kPullWait / 10, &to->replaced).ignore();
      continue;
    }
    store::PullChanges pull{bucket, consumer, *limit, kLease, kPullWait, true};
    const uint64_t takeovers = c_.router.site().known().record.takeovers;
    if (to->server) pull.scan_salt = Work::scan_salt(*to, takeovers);
    const Instant lease_end = after(c_.runtime.clock(), kLease);
    const uint64_t site_epoch = site_epoch_;
    const uint64_t leadership = has_scans(route) ? c_.router.backlogs().leadership() : 0;
    auto pulled = c_.router.ask(std::move(pull), c_.call(kPullWait));
    if (!pulled.ok()) return;
    if (!pulled->each.empty()) worked = c_.runtime.clock().now();
    if (c_.runtime.clock().now() - worked > kIdleAfter && served_.size() > max_waiting_) {
      if (!has_scans(route)) return;
      if (pulled->next_scan && site_epoch == site_epoch_) {
        c_.runtime.probe("replication.rests");
        const shard::BucketRecord& seen = pulled->bucket;
        resting_[route] = {to, seen.incarnation, seen.epoch, leadership, *pulled->next_scan};
        return;
      }
    }
    const auto record = std::make_shared<const shard::BucketRecord>(std::move(pulled->bucket));
    for (store::Delivery& delivery : pulled->each) {
      const size_t count = delivery.changes.size();
      to->changes_in_flight += count;
      const auto work =
          std::make_shared<Work>(Work{c_, record, consumer, to, std::move(delivery), takeovers,
                                      after(c_.runtime.clock(), kRoundTime), lease_end});
      c_.runtime.spawn("delivery", [this, work, count, limit] {
        const Progress progress = deliver(work);
        work->to->changes_in_flight -= count;
        *limit =
            progress.failure.ok() ? std::min(*limit + progress.done, kLargestPull) : kSmallestPull;
      });
    }
  }
}

Progress DeliveryLoop::deliver(const std::shared_ptr<Work>& work) {
  const auto ended = std::make_shared<Cancellation>();
  c_.runtime.spawn("delivery lease", [work, ended] { keep_lease(*work, *ended); });
  // Leases do not pass between sites, and a late copy of the former primary would end up on top.
  if (work->to->server && work->delivery.site_epoch != 0) {
    note_epoch(work->delivery.site_epoch + work->takeovers);
    c_.runtime.sleep_until(former_leases_end_, &work->to->replaced).ignore();
  }
  Progress progress = work->to->server ? replicate(*work) : send_events(*work);
  ended->cancel();
  // If this fails, the changes are delivered again when the lease has expired.
  c_.ask(ack_of(*work, receipt_of(*work, progress))).status().ignore();
  return progress;
}

}  // namespace drumlin::remote
