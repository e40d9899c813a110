#include "replica/disk/migrator.h"

#include <algorithm>
#include <utility>

namespace drumlin::replica {
namespace {

constexpr size_t kObjectsPerJob = 10'000;  // per job, so that other jobs get threads too
constexpr Duration kCountRetryDelay = 60s;
constexpr Duration kLeaderCheckInterval = 1s;  // between checks that this node still leads

}  // namespace

Migrator::Migrator(Services& services, GroupId group, raft::Raft& core, Applier& applier,
                   WaitQueue& readers, Propose propose)
    : services_(services),
      group_(group),
      core_(core),
      applier_(applier),
      readers_(readers),
      propose_(std::move(propose)) {}

bool Migrator::leads(Term term) const {
  return !stopped_ && core_.role() == raft::Role::kLeader && core_.term() == term;
}

std::string Migrator::pending() const {
  return found_work_ && leads(core_.term()) ? "count the objects of old buckets" : "";
}

bool Migrator::has_work() const {
  return applier_.level() != 0 && leads(core_.term()) &&
         (finished_in_ != core_.term() || finished_at_level_ != applier_.level());
}

void Migrator::tick() {
  if (running_ || !has_work() || services_.runtime.clock().now() < not_before_) return;
  const Term term = core_.term();
  running_ = true;
  services_.runtime.spawn("migrate", [this, term] {
    const uint32_t level = applier_.level();
    if (std::ranges::all_of(shard::counters_at(level),
                            [&](shard::Counter each) { return run(term, each); })) {
      finished_in_ = term;
      finished_at_level_ = level;
      found_work_ = false;
    }
    // A pending BeginCount may be applied later, and nothing would release its snapshot.
    begun_at_ = LogIndex();
    state_.reset();
    running_ = false;
  });
}

void Migrator::applied(LogIndex index) {
  if (index == begun_at_) state_ = services_.kv.snapshot(kv::Access::kBlocking);
}

Status Migrator::await(Term term, LogIndex index) {
  while (applier_.applied() < index) {
    if (!leads(term)) return {Code::kNotLeader, "another node leads the shard"};
    (void)readers_.wait(after(services_.runtime.clock(), kLeaderCheckInterval));
  }
  return leads(term) ? Status() : Status(Code::kNotLeader, "another node leads the shard");
}

Status Migrator::count_bucket(Term term, const std::string& bucket, shard::Counter counter) {
  const bool retained = counter == shard::Counter::kRetained;
  const bool metadata = counter == shard::Counter::kMetadata;
  DRUMLIN_ASSIGN(const raft::Proposed begun,
                 propose_(shard::BeginCount{bucket, retained, metadata}));
  begun_at_ = begun.index;
  DRUMLIN_TRY(await(term, begun.index));
  const std::unique_ptr<kv::View> state = std::exchange(state_, nullptr);
  if (state == nullptr) return {Code::kCancelled, "a snapshot took the place of the state"};
  const shard::Keys keys = applier_.keys();
  shard::Count count;
  count.counter = counter;
  while (!count.finished) {
    const size_t limit =
        services_.runtime.buggify("replica.short_counts", kObjectsPerJob, size_t{1}, size_t{9});
    Status read = services_.runtime.offload(
        [&] { return count_objects(*state, keys, bucket, limit, count); });
    DRUMLIN_TRY(read.with_context("bucket " + bucket));
    if (!leads(term)) return {Code::kNotLeader, "another node leads the shard"};
  }
  DRUMLIN_ASSIGN(const raft::Proposed ended,
                 propose_(shard::EndCount{bucket, begun.index.value(), count.sum.objects,
                                          count.sum.bytes, retained, metadata}));
  return await(term, ended.index);
}

// Returns whether all buckets are counted.
bool Migrator::run(Term term, shard::Counter counter) {
  std::string last;
  bool damaged = false;
  while (leads(term)) {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    const shard::Keys keys = applier_.keys();
    Result<std::optional<std::string>> next = services_.runtime.offload(
        [&] { return shard::next_uncounted(*view, keys, last, counter); });
    if (next.ok() && !*next) return !damaged;
    found_work_ = true;
    const Status counted = next.ok() ? count_bucket(term, **next, counter) : next.status();
    if (counted.ok()) {
      services_.runtime.probe("replica.bucket_counted");
      last = std::move(**next);
      continue;
    }
    if (counted.is(Code::kCorrupt) || counted.is(Code::kIo)) {
      services_.observer.log.error("replica", "the objects of a bucket cannot be counted",
                                   {{"shard", group_}, {"why", counted.message()}});
      not_before_ = after(services_.runtime.clock(), kCountRetryDelay);
      if (next.ok()) {
        damaged = true;
        last = std::move(**next);
        continue;
      }
    }
    break;  // the next tick retries
  }
  return false;
}

}  // namespace drumlin::replica
