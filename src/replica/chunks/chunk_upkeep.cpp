#include "replica/chunks/chunk_upkeep.h"

#include <algorithm>
#include <utility>

#include "base/concurrency/no_yield.h"
#include "base/text/text.h"
#include "replica/chunks/census.h"
#include "replica/repair/check_interval.h"

namespace drumlin::replica {
namespace {

constexpr Duration kUpkeepPause = 60s;
constexpr Duration kMovePause = 1s;
constexpr Duration kRemovalRetryDelay = 10s;  // before a failed removal is retried
// Each round of removals flushes the kv, so the rounds per `reader_patience` are limited.
constexpr int kRemovalRounds = 12;

}  // namespace

ChunkUpkeep::ChunkUpkeep(Services& services, const Groups& groups, const Space& space,
                         LeftoverRemover& leftovers, Chunks& chunks, Repair& repair, Gate& gate)
    : services_(services),
      groups_(groups),
      space_(space),
      leftovers_(leftovers),
      chunks_(chunks),
      repair_(repair),
      gate_(gate),
      wanted_(services.runtime.scheduler(), services.runtime.clock()) {
  // Other replicas ask again and again for a body that is known to be missing.
  chunks.set_events({[this](uint32_t shard, uint64_t body) {
                       if (!repair_.missing().contains(shard, body)) schedule_reconcile(shard);
                     },
                     [this](uint32_t shard, uint64_t body) { gone(shard, {body}); }});
}

void ChunkUpkeep::used(uint32_t shard, const shard::LargeBody& body, bool check) {
  chunks_.used(shard, body.number);
  // The body may have been lost with a drive since its entry arrived.
  if ((check || !chunks_.here(shard, body)) && !repair_.missing().contains(shard, body.number))
    repair_.want(shard, body);
}

void ChunkUpkeep::gone(uint32_t shard, const std::vector<uint64_t>& bodies) {
  for (const uint64_t body : bodies) {
    chunks_.forget(shard, body);
    repair_.missing().remove(shard, body);
  }
  schedule_removal({{}, shard, bodies}, chunks_.readers().delay(shard));
}

void ChunkUpkeep::remove_if_gone(uint32_t shard, uint64_t body) {
  const Result<bool> is_gone = chunks_.is_gone(shard, body);
  if (is_gone.ok() && *is_gone && !services_.protects_files) gone(shard, {body});
}

void ChunkUpkeep::schedule_removal(PendingRemoval removal, Duration delay) {
  removal.due = after(services_.runtime.clock(), delay);
  removal.waits_for_readers = delay != Duration();
  const auto place = removal.waits_for_readers ? removals_.end() : removals_.begin();
  removals_.insert(place, std::move(removal));
  wanted_.notify_one();
}

void ChunkUpkeep::coded(uint32_t shard, const std::vector<uint64_t>& bodies) {
  for (const uint64_t body : bodies) {
    chunks_.forget(shard, body);
    repair_.missing().remove(shard, body);
  }
  on_coded_(shard, bodies);
}

void ChunkUpkeep::drives_changed() {
  const NoYield no_yield;
  chunks_.drives_changed();
  for (const auto& [id, group] : groups_) {
    if (!group->life().vacant()) reconcile(static_cast<uint32_t>(id.value()));
  }
}

size_t ChunkUpkeep::bodies_in_rows() const {
  size_t out = 0;
  for (const auto& [shard, bodies] : in_rows_)
    out += bodies.size();
  return out;
}

// One body at a time, at the rate of other background copying. A body that cannot move now is found
// again by the next census.
void ChunkUpkeep::move_to_files(Cancellation& stop) {
  while (services_.runtime.sleep_for(kMovePause, &stop).ok()) {
    reconcile_postponed();
    while (!in_rows_.empty() && !stop.cancelled() && !space_.short_for_bodies()) {
      const uint32_t shard = in_rows_.begin()->first;
      const uint64_t body = in_rows_.begin()->second.back();
      const Result<uint64_t> moved = chunks_.move_to_file(shard, body);
      if (!moved.ok() && !moved.is(Code::kNotFound))
        move_again_.try_emplace(shard, after(services_.runtime.clock(), kUpkeepPause));
      std::vector<uint64_t>& left = in_rows_[shard];
      if (!left.empty() && left.back() == body) left.pop_back();
      if (left.empty()) in_rows_.erase(shard);
      services_.snapshots
          .pass(services_.runtime, moved.ok() ? *moved : 0, services_.options.snapshot_bytes_per_s,
                &stop)
          .ignore();
    }
  }
}

void ChunkUpkeep::remove_coded(const std::vector<drives::DeletionProof>& proofs, Duration delay) {
  if (proofs.empty()) return;
  PendingRemoval removal{{}, proofs.front().file().shard, {}};
  for (const drives::DeletionProof& proof : proofs) {
    removal.bodies.push_back(proof.file().body);
    removal.of_holders.emplace(proof.file().body, proof);
  }
  schedule_removal(std::move(removal), delay);
}

void ChunkUpkeep::reconcile_postponed() {
  const Instant now = services_.runtime.clock().now();
  const auto schedule_if = [this](uint32_t shard, bool due) {
    if (due) schedule_reconcile(shard);
    return due;
  };
  std::erase_if(protected_,
                [&](uint32_t shard) { return schedule_if(shard, !services_.protects_files); });
  std::erase_if(without_files_, [&](uint32_t shard) {
    return schedule_if(
        shard, chunks_.uses_files(shard) && groups_.at(GroupId(shard))->applied() != LogIndex());
  });
  std::erase_if(move_again_,
                [&](const auto& each) { return schedule_if(each.first, each.second <= now); });
}

void ChunkUpkeep::reconcile(uint32_t shard) {
  repair_.retry_given_up(shard);
  // A snapshot lacks what its sender lacks, and a damaged store may have the last copy of that.
  if (services_.former_body) repair_.look_for_absent(shard);
  schedule_reconcile(shard, /*unknown=*/true);
}

void ChunkUpkeep::schedule_reconcile(uint32_t shard, bool unknown) {
  if (!services_.kv.durable()) return;
  repair_.missing().doubt(shard, unknown);
  to_reconcile_.insert(shard);
  wanted_.notify_one();
}

void ChunkUpkeep::run(Cancellation& stop) {
  if (!services_.kv.durable()) return;  // a store in memory has no large bodies
  for (const auto& [id, group] : groups_) {
    if (group->life().vacant()) continue;
    const auto shard = static_cast<uint32_t>(id.value());
    schedule_reconcile(shard, /*unknown=*/true);
    if (services_.options.log_may_be_short) lost_ends_[shard] = LogIndex(0);
  }
  if (services_.files != nullptr)
    services_.runtime.spawn("move to files", [this, &stop] { move_to_files(stop); });
  Instant next_round{};
  while (!stop.cancelled()) {
    if (to_reconcile_.empty()) {
      const Instant soon = after(services_.runtime.clock(), kUpkeepPause);
      Instant next =
          removals_.empty() ? soon : std::min(soon, std::max(next_round, removals_.front().due));
      for (const auto& [shard, when] : census_due_)
        next = std::min(next, when);
      if (wanted_.wait(next, &stop) == Wake::kCancelled) return;
    }
    for (const auto& [shard, when] : census_due_) {
      if (when <= services_.runtime.clock().now()) to_reconcile_.insert(shard);
    }
    chunks_.forget_old();
    check_lost_ends();
    reconcile_next();
    const Instant now = services_.runtime.clock().now();
    if (removals_.empty()) continue;
    if (std::max(next_round, removals_.front().due) > now && !space_.short_for_bodies()) continue;
    remove_due(stop);
    next_round = now + services_.options.reader_patience / kRemovalRounds;
  }
}

// Handles one shard, so that other fibers run in between.
void ChunkUpkeep::reconcile_next() {
  if (to_reconcile_.empty()) return;
  const uint32_t shard = *to_reconcile_.begin();
  to_reconcile_.erase(to_reconcile_.begin());
  census_due_.erase(shard);
  Group& group = *groups_.at(GroupId(shard));
  const LogIndex applied = group.applied();
  const uint64_t doubts = repair_.missing().doubts(shard);
  const bool uses_files = chunks_.uses_files(shard) && applied != LogIndex();
  const Instant began = services_.runtime.clock().now();
  Result<Census> census = Census::take(services_, group);
  if (census.is(Code::kUnavailable)) {
    census_due_[shard] = after(services_.runtime.clock(), kMovePause);
    return;
  }
  if (!census.ok() && !can_go_on(services_, census.status())) {
    kv_is_broken(services_, census.status());
  }
  if (!census.ok()) {
    services_.observer.log.error("chunks", "cannot compare the chunks of a shard with its state",
                                 {{"shard", GroupId(shard)}, {"why", census.status().message()}});
    census_due_[shard] = after(services_.runtime.clock(), kUpkeepPause);
    return;
  }
  if (const auto end = lost_ends_.find(shard); end != lost_ends_.end()) {
    if (end->second == LogIndex(0)) end->second = census->newest;
    if (end->second <= applied) lost_ends_.erase(end);
  }
  if (!uses_files) without_files_.insert(shard);
  if (uses_files && !census->in_rows.empty()) in_rows_[shard] = std::move(census->in_rows);
  if (!census->orphans.empty() && services_.protects_files) {
    protected_.insert(shard);
  } else if (!census->orphans.empty()) {
    services_.runtime.probe("chunks.orphans_found");
    std::erase_if(census->orphans,
                  [&](uint64_t body) { return std::ranges::binary_search(census->coded, body); });
    if (!census->orphans.empty()) gone(shard, census->orphans);
    if (!census->coded.empty()) coded(shard, census->coded);
  }
  for (const shard::LargeBody& body : census->lacking)
    repair_.want(shard, body);
  repair_.missing().counted(shard, doubts);
  if (services_.files == nullptr || group.life().vacant()) return;
  // Files may be deleted from outside.
  const Instant now = services_.runtime.clock().now();
  census_due_[shard] =
      now + check_interval(services_.options.fragment_check, now - began, groups_.size());
}

// Chunks that only the lost end of the log referred to are orphans. This can be decided once the
// shard has applied as many entries as before the loss.
void ChunkUpkeep::check_lost_ends() {
  for (const auto& [shard, end] : lost_ends_) {
    if (end > LogIndex(0) && groups_.at(GroupId(shard))->applier().applied() >= end) {
      to_reconcile_.insert(shard);
    }
  }
}

// The state that says why a file is gone must outlast a crash, like the removal. A restarted leader
// could otherwise neither give a follower the chunks nor tell it to do without, and might need that
// follower to apply the entries again.
void ChunkUpkeep::make_states_durable(const std::vector<PendingRemoval>& due) {
  std::map<GroupId, LogIndex> applied;
  for (const PendingRemoval& next : due)
    applied[GroupId(next.shard)] = groups_.at(GroupId(next.shard))->applied();
  const Status flushed = services_.runtime.offload([&] { return services_.kv.flush(); });
  if (!flushed.ok()) kv_is_broken(services_, flushed);
  for (const auto& [group, index] : applied) {
    if (services_.watch != nullptr) services_.watch->state_relied_on(group, index);
  }
}

// A disk that is short of space waits for no reader.
// Chunks that are left when the node stops are found at the next start.
void ChunkUpkeep::remove_due(const Cancellation& stop) {
  const bool tight = space_.short_for_bodies();
  std::vector<PendingRemoval> due;
  while (!removals_.empty() &&
         (tight || removals_.front().due <= services_.runtime.clock().now())) {
    due.push_back(std::move(removals_.front()));
    removals_.pop_front();
  }
  // On a full disk a flush could halt the node.
  if (services_.files != nullptr && space_.level() == Space::Level::kPlenty && !stop.cancelled())
    make_states_durable(due);
  std::vector<PendingRemoval> failed;
  for (PendingRemoval& next : due) {
    if (stop.cancelled()) return;
    const Instant now = services_.runtime.clock().now();
    const bool in_use = std::any_of(next.bodies.begin(), next.bodies.end(), [&](uint64_t body) {
      return chunks_.readers().has_reader(next.shard, body);
    });
    if (in_use && !tight && next.waits_for_readers) {
      services_.runtime.probe("chunks.kept_for_reader");
      next.due = now + services_.options.reader_patience;
      removals_.push_back(std::move(next));
      continue;
    }
    if (services_.watch != nullptr && !tight && next.waits_for_readers) {
      for (const uint64_t body : next.bodies)
        services_.watch->body_unread(GroupId(next.shard), body);
    }
    for (const uint64_t body : std::exchange(next.bodies, {})) {
      if (stop.cancelled()) return;
      const auto proof = next.of_holders.find(body);
      const Status removed = chunks_.remove(
          next.shard, body,
          proof == next.of_holders.end() ? std::nullopt : std::optional(proof->second));
      if (removed.is(kCoded)) coded(next.shard, {body});
      if (!removed.ok() && !removed.is(kCoded)) next.bodies.push_back(body);
    }
    next.due = now + kRemovalRetryDelay;
    if (!next.bodies.empty()) failed.push_back(std::move(next));
  }
  // Retry in a later round: on a disk that is short of space this would otherwise be a busy loop.
  if (!failed.empty()) services_.runtime.probe("chunks.removed_later");
  removals_.insert(removals_.end(), failed.begin(), failed.end());
}

}  // namespace drumlin::replica
