#include "router/changes/feeds.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "base/search.h"
#include "feed/history.h"
#include "feed/merge.h"
#include "router/ask_shard.h"
#include "runtime/fan_out.h"
#include "shard/placement.h"
#include "shard/query.h"

namespace drumlin::router {
namespace {

constexpr Duration kMinBetween = 40ms;  // between reads of a partition, to spare busy writers
// A notification may be lost, or the leader may fail. Then the partition is read again: soon, if
// this node has a replica and so notices the new leader.
constexpr Duration kLookForLeader = 200ms;
constexpr Duration kAskAgain = 5s;
constexpr Duration kAskAgainRemote = 1s;  // without a replica
constexpr Duration kFeedStep = 10s;
constexpr Duration kFeedPause = 200ms;  // after a failure
constexpr Duration kUnused = 30s;       // after which a tail ends
constexpr Duration kShortWait = 50ms;   // of a reader, for a tail that has not begun
// Longer than an election or a restart. Then a reader gets an error, and can try another node.
constexpr Duration kUnreachable = 10s;
constexpr Duration kDateSlack = 1min;   // for rounding, and for the differences between clocks
constexpr Duration kRenewalPause = 2s;  // while a partition does not record in spite of renewals
constexpr size_t kPartitionsAtOnce = 16;
// A reader looks for the rest of a transaction in kMinFurther more changes of a partition, and in
// twice as many each round. After kMaxRoundsFurther rounds, or with kMaxHeld changes in memory, it
// divides the transaction.
constexpr size_t kMinFurther = 16;
constexpr int kMaxRoundsFurther = 20;
constexpr size_t kMaxHeld = 20'000;
// A tail that lacks the Prepare of a younger transaction is only behind.
constexpr Duration kRecentTransaction = 2s;
constexpr Duration kForLastEntry = 1s;  // for asking shards how far their logs reach

}  // namespace

// The latest changes of a bucket, in memory.
struct Feeds::Tail {
  Tail(const shard::BucketRecord& of, Scheduler& scheduler, Clock& clock)
      : bucket(of), windows(of.partitions), news(scheduler, clock) {}
  const shard::BucketRecord bucket;
  std::vector<uint32_t> shards;       // by partition
  std::vector<feed::Window> windows;  // by partition
  WaitQueue news;
  Instant used{};
  size_t fibers = 0;
  size_t closed = 0;  // partitions whose last change is here, as the bucket was deleted
  bool over = false;  // no longer updated

  struct Trouble {
    Instant since{};
    Status why;
  };
  std::map<uint32_t, Trouble> unanswered;  // partitions whose last reads failed

  bool deleted() const { return closed == windows.size(); }
  // kUnavailable: "nothing new" may be wrong, as a partition has not answered for long.
  Status check_reachable(Instant now) const {
    for (const auto& [partition, trouble] : unanswered) {
      if (now - trouble.since < kUnreachable) continue;
      return {Code::kUnavailable,
              "this node cannot learn of new changes, try another: " + trouble.why.message()};
    }
    return {};
  }
};

// One request for changes.
struct Feeds::Reading {
  const shard::BucketRecord& bucket;
  const store::ReadChanges& request;
  const TailPtr tail;
  const Instant deadline;
  store::Changes out;
  std::vector<feed::PartitionChanges> fetched;  // by partition
  bool asked = false;                           // partitions were read, as the tail did not suffice
};

Feeds::Feeds(Runtime& runtime, NodeId self, ShardClient& shards, replica::LocalReplicas& local,
             Buckets& buckets, Duration age)
    : runtime_(runtime),
      self_(self),
      shards_(shards),
      local_(local),
      buckets_(buckets),
      age_(age),
      news_(shards.shards()),
      heard_(runtime.scheduler(), runtime.clock()),
      renewal_(runtime.scheduler(), runtime.clock()) {}

Result<shard::ReadFeedReply> Feeds::ask(uint32_t shard, const shard::ReadFeed& question,
                                        Instant deadline) {
  DRUMLIN_ASSIGN(const auto answer, ask_shard(shards_, shard, question, deadline));
  return shard::decode_read_feed_reply(answer);
}

// A new shard reaches its feature level a moment after it has a leader.
bool Feeds::will_reach(uint32_t shard, uint32_t level) const {
  return std::ranges::all_of(shards_.replicas_of(shard), [&](NodeId node) {
    return local_.level_of(node).value_or(level) >= level;
  });
}

// The client may take its cursor to any node, and an earlier release refuses one with marks.
void Feeds::set_marks(feed::Position& position,
                      std::span<const feed::PartitionChanges> fetched) const {
  feed::set_marks(position, fetched);
  if (contains(position.marks, 0U) && has_old_node()) position.marks.clear();
}

bool Feeds::has_old_node() const {
  for (uint32_t shard = 0; shard < shards_.shards(); ++shard) {
    if (!will_reach(shard, shard::kVersionsAfterRestore)) return true;
  }
  return false;
}

// The current position of each partition.
Result<std::vector<shard::ReadFeedReply>> Feeds::ask_all(const shard::BucketRecord& bucket,
                                                         Instant deadline) {
  struct Shared {
    shard::BucketRecord bucket;
    std::vector<Result<shard::ReadFeedReply>> replies;
  };
  const auto shared = std::make_shared<Shared>();
  shared->bucket = bucket;
  shared->replies.assign(bucket.partitions, Status(Code::kCancelled));
  fan_out(runtime_, "feed positions", bucket.partitions, kPartitionsAtOnce,
          [this, shared, deadline](size_t i) {
            const shard::BucketRecord& of = shared->bucket;
            const uint32_t shard =
                shard::shard_of_partition(of.name, static_cast<uint32_t>(i), shards_.shards());
            shared->replies[i] = ask(shard, {of.name, of.incarnation, 0, 0, {}, 0}, deadline);
          });
  std::vector<shard::ReadFeedReply> out;
  for (Result<shard::ReadFeedReply>& reply : shared->replies) {
    const auto partition = static_cast<uint32_t>(out.size());
    if (reply.ok() && reply->code == Code::kUnsupported &&
        will_reach(shard::shard_of_partition(bucket.name, partition, shards_.shards()),
                   shard::kChangeFeeds)) {
      return Status(Code::kUnavailable,
                    "a shard cannot record changes yet: it can once all of its nodes are up");
    }
    if (reply.is(Code::kUnsupported) || (reply.ok() && reply->code == Code::kUnsupported)) {
      return Status(Code::kUnsupported, "not all nodes run a release that can follow changes");
    }
    DRUMLIN_TRY(reply.status());
    if (reply->code != Code::kOk) return Status(reply->code, "the bucket has changed");
    out.push_back(std::move(*reply));
  }
  return out;
}

// The bucket's record, once its partitions record changes for long enough.
Result<shard::BucketRecord> Feeds::recorded(const shard::BucketRecord& bucket, Instant deadline) {
  const auto left = [this](const shard::BucketRecord& record) {
    const WallTime until = shard::feed_until(record.setting(shard::kFeedItem));
    return until - local_.cluster_time(runtime_.clock());
  };
  const auto lasts = [&](const shard::BucketRecord& record) { return left(record) >= age_; };
  // No renewal reaches this far, so the date has been set back. The partitions count elapsed time,
  // and would stop long before the date.
  if (left(bucket) > age_ + age_ / 2 + kDateSlack) renew_again(bucket, age_ / 4, deadline);
  if (lasts(bucket)) return bucket;
  if (!renewal_.lock(deadline).ok())
    return Status(Code::kUnavailable, "another request still begins the recording of changes");
  const Mutex::Guard guard(renewal_, Mutex::Adopt());
  // Another node may renew it at the same time. One change is enough, and each makes all cached
  // records stale.
  shard::BucketRecord now;
  const auto needs_renewal = [&](const shard::BucketRecord& record) -> Status {
    if (record.incarnation != bucket.incarnation) return {Code::kAborted, "the bucket has changed"};
    now = record;
    if (lasts(now)) return Status(Code::kAlreadyExists);
    return ask_all(now, deadline).status();  // all partitions must be able to record
  };
  const WallTime until = local_.cluster_time(runtime_.clock()) + age_ + age_ / 4;
  auto renewed =
      buckets_.set({bucket.name, std::string(shard::kFeedItem), shard::feed_setting(until)},
                   deadline, needs_renewal);
  if (renewed.is(Code::kAlreadyExists)) return now;
  return renewed;
}

// Has the partitions count anew from the present date, although the record seems to last. Does
// nothing if this node has tried it within `pause`. If it fails, a later reader tries again.
void Feeds::renew_again(const shard::BucketRecord& bucket, Duration pause, Instant deadline) {
  const Instant now = runtime_.clock().now();
  const auto last = renewed_again_.find(bucket.incarnation);
  if (last != renewed_again_.end() && now - last->second < pause) return;
  std::erase_if(renewed_again_, [&](const auto& each) { return now - each.second > age_; });
  renewed_again_[bucket.incarnation] = now;
  // Only a new value reaches the partitions. A lower one could end the feed, if this node's date is
  // the wrong one.
  const WallTime until = std::max(shard::feed_until(bucket.setting(shard::kFeedItem)) + 1s,
                                  local_.cluster_time(runtime_.clock()) + age_ + age_ / 4);
  const auto is_same = [&](const shard::BucketRecord& record) {
    return record.incarnation == bucket.incarnation ? Status() : Status(Code::kAborted);
  };
  const store::Configure item{bucket.name, std::string(shard::kFeedItem),
                              shard::feed_setting(until)};
  buckets_.set(item, deadline, is_same).status().ignore();
}

Result<store::Changes> Feeds::begin_now(const shard::BucketRecord& bucket, Instant deadline) {
  DRUMLIN_ASSIGN(auto replies, ask_all(bucket, deadline));
  if (!std::ranges::all_of(replies, &shard::ReadFeedReply::records)) {
    DRUMLIN_TRY(buckets_.complete_change(bucket, deadline));
    DRUMLIN_ASSIGN(replies, ask_all(bucket, deadline));
  }
  if (!std::ranges::all_of(replies, &shard::ReadFeedReply::records)) {
    renew_again(bucket, kRenewalPause, deadline);
    DRUMLIN_ASSIGN(replies, ask_all(bucket, deadline));
  }
  store::Changes out;
  out.owner = bucket.owner;
  out.position.incarnation = bucket.incarnation;
  std::vector<feed::PartitionChanges> fetched;
  for (shard::ReadFeedReply& reply : replies) {
    if (!reply.records)
      return Status(Code::kUnavailable, "a partition does not record changes yet");
    out.position.delivered.push_back(reply.through);
    fetched.push_back(feed::changes_in(std::move(reply)));
  }
  set_marks(out.position, fetched);
  return out;
}

Result<store::Changes> Feeds::read(const shard::BucketRecord& record,
                                   const store::ReadChanges& request, Instant deadline) {
  DRUMLIN_ASSIGN(const shard::BucketRecord bucket, recorded(record, deadline));
  return read_recorded(bucket, request, deadline);
}

Result<store::Changes> Feeds::read_recorded(const shard::BucketRecord& bucket,
                                            const store::ReadChanges& request, Instant deadline) {
  if (!request.after) return begin_now(bucket, deadline);
  const bool fits = request.after->incarnation == bucket.incarnation &&
                    request.after->delivered.size() == bucket.partitions;
  if (!fits) {
    DRUMLIN_ASSIGN(store::Changes out, begin_now(bucket, deadline));
    out.gap = true;
    return out;
  }
  const Instant wait_until = std::min(deadline, after(runtime_.clock(), request.wait));
  Reading reading{.bucket = bucket,
                  .request = request,
                  .tail = tail_of(bucket),
                  .deadline = deadline,
                  .out = {},
                  .fetched = {},
                  .asked = false};
  reading.out.position = *request.after;
  reading.out.owner = bucket.owner;
  for (;;) {
    reading.tail->used = runtime_.clock().now();
    const feed::Position before = reading.out.position;
    DRUMLIN_TRY(next_changes(reading));
    if (reading.out.gap) {
      DRUMLIN_ASSIGN(store::Changes out, begin_now(bucket, deadline));
      out.gap = true;
      return out;
    }
    if (!reading.out.changes.empty()) return std::move(reading.out);
    const feed::Position& position = reading.out.position;
    if (position.delivered != before.delivered &&
        std::ranges::any_of(reading.fetched, &feed::PartitionChanges::more)) {
      // What was read had been delivered ahead of its turn, or has another prefix. Only the first
      // is bounded, so a reader that does not wait gets an empty page after the second.
      if (position.ahead.size() < before.ahead.size() || runtime_.clock().now() < wait_until)
        continue;
      return std::move(reading.out);
    }
    if (reading.tail->deleted()) return Status(Code::kNotFound, "the bucket was deleted");
    if (runtime_.clock().now() >= wait_until || reading.tail->over) {
      DRUMLIN_TRY(reading.tail->check_reachable(runtime_.clock().now()));
      return std::move(reading.out);
    }
    // While partitions were asked, the tail may have learned of changes.
    const Instant soon = after(runtime_.clock(), kShortWait);
    const Wake woken = reading.tail->news.wait(
        reading.asked ? std::min(soon, wait_until) : wait_until, &stopping_);
    if (woken == Wake::kCancelled) return Status(Code::kUnavailable, "the node stops");
  }
}

// Fills `out` with the changes that can be delivered now, or reports a gap.
Status Feeds::next_changes(Reading& reading) {
  reading.fetched.assign(reading.bucket.partitions, {});
  reading.asked = false;
  std::vector<uint32_t> wanted(reading.bucket.partitions);
  std::iota(wanted.begin(), wanted.end(), 0);
  size_t limit = reading.request.limit;
  for (int round = 0; !wanted.empty(); ++round) {
    DRUMLIN_TRY(collect(reading, wanted, limit));
    if (round == 0 && !feed::matches_history(reading.out.position, reading.fetched))
      reading.out.gap = true;
    if (reading.out.gap) break;
    find_lost_prepares(reading);
    size_t held = 0;
    for (const feed::PartitionChanges& fetched : reading.fetched)
      held += fetched.changes.size();
    const bool divide = round >= kMaxRoundsFurther || held >= kMaxHeld;
    feed::Merged merged =
        feed::merge(reading.fetched, reading.tail->shards, reading.request.limit, divide,
                    reading.out.position, reading.request.max_object_bytes);
    set_marks(reading.out.position, reading.fetched);
    reading.out.changes = std::move(merged.changes);
    wanted.clear();
    for (const uint32_t i : merged.awaited) {
      runtime_.probe("feed.transaction_awaited");
      if (!reading.fetched[i].more) {
        // The leader sends no news if the transaction ends there without an event.
        on_news(reading.tail->shards[i]);
      } else if (reading.out.changes.empty()) {
        wanted.push_back(i);
      }
    }
    limit = std::clamp<size_t>(2 * limit, kMinFurther, shard::kMaxEvents);
  }
  return {};
}

// A shard that has continued without some entries may never reach the index of a Prepare among
// them, and the transaction's changes in other partitions would wait for it. A Prepare is applied
// before any participant finishes, so a linearizable read that follows those changes must cover it.
void Feeds::find_lost_prepares(Reading& reading) {
  const auto unseen =
      feed::unseen_prepares(reading.fetched, reading.tail->shards,
                            local_.cluster_time(runtime_.clock()), kRecentTransaction);
  const Instant soon = std::min(reading.deadline, after(runtime_.clock(), kForLastEntry));
  for (const auto& [partition, indexes] : unseen) {
    if (reading.tail->unanswered.contains(partition)) continue;
    const auto reply = ask(reading.tail->shards[partition],
                           {reading.bucket.name, reading.bucket.incarnation, 0, 0, {}, 0}, soon);
    reading.asked = true;
    if (reply.ok() && reply->code == Code::kOk)
      reading.fetched[partition].lost.insert(indexes.upper_bound(reply->through), indexes.end());
  }
}

// Adds about `max` changes of these partitions to `fetched`, or reports a gap.
Status Feeds::collect(Reading& reading, const std::vector<uint32_t>& partitions, size_t max) {
  const feed::Position& position = reading.out.position;
  std::vector<uint64_t> known = position.delivered;
  std::vector<uint32_t> behind;
  for (const uint32_t i : partitions) {
    known[i] = std::max(known[i], reading.fetched[i].through);
    const feed::Window& window = reading.tail->windows[i];
    // Beyond its end the window cannot distinguish a new era from a lost one.
    const uint64_t last = position.last(i);
    const bool doubtful =
        last > window.through() &&
        feed::mark_of(window.eras().base_at(last).value_or(0)) != position.mark(i);
    if (doubtful) on_news(reading.tail->shards[i]);
    if (window.covers(known[i]) && !doubtful) {
      reading.fetched[i].append(window.after(known[i], reading.request.prefix, max));
    } else {
      behind.push_back(i);
    }
  }
  if (behind.empty()) return {};
  runtime_.probe("feed.read_from_partitions");
  reading.asked = true;
  struct Shared {
    std::vector<std::pair<uint32_t, shard::ReadFeed>> questions;  // with the shard
    std::vector<Result<shard::ReadFeedReply>> replies;
  };
  const auto shared = std::make_shared<Shared>();
  const shard::BucketRecord& bucket = reading.bucket;
  // Requests more than `max` in total, since changes are unevenly spread.
  const auto limit = static_cast<uint32_t>(1 + 2 * max / behind.size());
  for (const uint32_t i : behind) {
    shared->questions.emplace_back(reading.tail->shards[i],
                                   shard::ReadFeed{bucket.name, bucket.incarnation, known[i], limit,
                                                   reading.request.prefix, 0});
  }
  shared->replies.assign(behind.size(), Status(Code::kCancelled));
  const Instant deadline = reading.deadline;
  fan_out(runtime_, "feed", behind.size(), kPartitionsAtOnce, [this, shared, deadline](size_t i) {
    const auto& [shard, question] = shared->questions[i];
    shared->replies[i] = ask(shard, question, deadline);
  });
  for (size_t i = 0; i < behind.size(); ++i) {
    Result<shard::ReadFeedReply>& reply = shared->replies[i];
    DRUMLIN_TRY(reply.status());
    if (reply->code != Code::kOk) return {reply->code, "the bucket has changed"};
    if (reply->since > known[behind[i]] || !reply->records) reading.out.gap = true;
    reading.fetched[behind[i]].append(feed::changes_in(std::move(*reply)));
  }
  return {};
}

Feeds::TailPtr Feeds::tail_of(const shard::BucketRecord& bucket) {
  TailPtr& known = tails_[bucket.incarnation];
  if (known != nullptr && !known->over) return known;
  known = std::make_shared<Tail>(bucket, runtime_.scheduler(), runtime_.clock());
  known->used = runtime_.clock().now();
  for (uint32_t i = 0; i < bucket.partitions; ++i) {
    known->shards.push_back(shard::shard_of_partition(bucket.name, i, shards_.shards()));
    ++known->fibers;
    runtime_.spawn("feed tail", [this, tail = known, i] {
      follow(tail, i);
      if (--tail->fibers > 0) return;
      const auto mine = tails_.find(tail->bucket.incarnation);
      if (mine != tails_.end() && mine->second == tail) tails_.erase(mine);
    });
  }
  return known;
}

void Feeds::on_news(uint32_t shard) {
  if (shard >= news_.size()) return;
  ++news_[shard];
  heard_.notify_all();
}

// Returns when the shard may have events that were not read.
void Feeds::await_news(uint32_t shard) {
  const uint64_t known = news_[shard];
  const NodeId leader = local_.leader(shard);
  const Duration interval = local_.holds(shard) ? kAskAgain : kAskAgainRemote;
  const Instant end = after(runtime_.clock(), interval);
  while (news_[shard] == known && local_.leader(shard) == leader) {
    const Instant now = runtime_.clock().now();
    if (now >= end) return;
    if (heard_.wait(std::min(end, now + kLookForLeader), &stopping_) == Wake::kCancelled) return;
  }
}

void Feeds::follow(const TailPtr& tail, uint32_t partition) {
  const shard::BucketRecord& bucket = tail->bucket;
  feed::Window& window = tail->windows[partition];
  const uint32_t shard = tail->shards[partition];
  const auto unused = [&] { return runtime_.clock().now() - tail->used > kUnused; };
  while (!tail->over && !unused() && !stopping_.cancelled()) {
    const uint64_t known = news_[shard];
    const Instant asked = runtime_.clock().now();
    const uint32_t limit = window.begun() ? shard::kMaxEvents : 0;
    auto reply =
        ask(shard, {bucket.name, bucket.incarnation, window.through(), limit, {}, self_.value()},
            after(runtime_.clock(), kFeedStep));
    if (!reply.ok()) {
      tail->unanswered.try_emplace(partition, Tail::Trouble{asked, reply.status()});
      (void)runtime_.sleep_for(kFeedPause, &stopping_);
      continue;
    }
    tail->unanswered.erase(partition);
    if (reply->code != Code::kOk) break;  // the bucket was deleted, and created again
    const bool last = reply->detail == shard::Detail::kRowClosed && !reply->more;
    const bool more = reply->more;
    // Readers that have missed changes learn of the gap from the partition.
    if (!window.begun() || reply->since > window.through() || !reply->records ||
        reply->eras.base_at(window.through()) != window.eras().base_at(window.through())) {
      window.begin(reply->through, reply->open, std::move(reply->eras));
    } else {
      window.add(std::move(*reply));
    }
    if (last) ++tail->closed;
    tail->news.notify_all();
    if (last) {
      while (!unused() && runtime_.sleep_for(1s, &stopping_).ok())
        ;
      break;
    }
    if (more) continue;
    if (news_[shard] == known) await_news(shard);
    // Events that arrive during this pause are read together.
    if (runtime_.clock().now() < asked + kMinBetween) {
      (void)runtime_.sleep_until(asked + kMinBetween, &stopping_);
    }
  }
  tail->over = true;
  tail->news.notify_all();
}

std::optional<shard::BucketRecord> Feeds::followed(uint64_t incarnation) const {
  const auto tail = tails_.find(incarnation);
  if (tail == tails_.end()) return std::nullopt;
  return tail->second->bucket;
}

}  // namespace drumlin::router
