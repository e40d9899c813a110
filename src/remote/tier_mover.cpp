#include "remote/tier_mover.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/search.h"
#include "remote/tier_steps.h"
#include "runtime/fan_out.h"

namespace drumlin::remote {
namespace {

constexpr Duration kTierLookEvery = 1s;
constexpr size_t kMovedShardsAtOnce = 4;
constexpr size_t kMovesAtOnce = 4;  // in a shard
constexpr uint32_t kMovesPerPass = 16;
constexpr uint32_t kScrubbedPerPass = 64;
constexpr uint32_t kMaxDelayDoublings = 12;

}  // namespace

bool TierMover::is_active(const std::string& tier) const {
  return std::ranges::any_of(c_.directory.remotes(), [&](const auto& each) {
    const shard::Remote& record = each.second->record;
    return record.kind == shard::Remote::Kind::kTier && record.name == tier && !record.paused;
  });
}

void TierMover::run() {
  while (c_.runtime.sleep_for(kTierLookEvery, &c_.stopping).ok()) {
    for (const auto& [key, entry] : c_.directory.remotes()) {
      const std::string& tier = entry->record.name;
      if (entry->record.kind != shard::Remote::Kind::kTier || entry->record.paused ||
          !served_.insert(tier).second) {
        continue;
      }
      c_.runtime.spawn("tier mover", [this, tier] {
        serve(tier);
        served_.erase(tier);
      });
    }
  }
}

void TierMover::serve(const std::string& tier) {
  const Duration idle_pause = std::clamp<Duration>(c_.settings.day / 10, 500ms, 10s);
  Backoff backoff(64 * c_.settings.first_retry, c_.settings.first_retry);
  Scrub scrubbed;
  while (is_active(tier)) {
    const std::vector<uint32_t> shards = c_.led_shards();
    Pass pass;
    // A shard that does not answer is left to the next pass.
    fan_out(c_.runtime, "tier shard", shards.size(), kMovedShardsAtOnce,
            [&](size_t i) { work_on(tier, shards[i], pass).ignore(); });
    if (pass.outage.ok()) scrub(tier, scrubbed).ignore();
    Duration pause = pass.has_worked ? Duration(0) : idle_pause;
    if (pass.outage.ok() || pass.has_worked) backoff.reset();
    if (!pass.outage.ok()) {
      c_.count_error(tier);
      c_.observer.log.warn("tier", "moving will be tried again",
                           {{"tier", tier}, {"why", pass.outage.message()}});
      pause = backoff.next();
    }
    if (!c_.runtime.sleep_for(pause, &c_.stopping).ok() || c_.stopping.cancelled()) return;
  }
}

// The body goes to the back of the queue, so that it delays no other.
Status TierMover::note_failure(const std::string& tier, uint32_t shard,
                               const shard::Relocation& row, const Status& failure) {
  c_.count_error(tier);
  c_.observer.log.error("tier", "a body has failed",
                        {{"tier", tier}, {"of", row.owner}, {"why", failure.message()}});
  const Duration delay =
      c_.settings.first_retry * (1U << std::min(row.failures, kMaxDelayDoublings));
  return c_
      .write(shard, shard::NoteTierError{{},
                                         tier,
                                         fmt::format("{}: {}", row.owner, failure.message()),
                                         row.body.number,
                                         delay})
      .status();
}

Status TierMover::work_on(const std::string& tier, uint32_t shard, Pass& pass) {
  if (c_.local.shard_level(shard) < shard::kRemotes) return {};
  DRUMLIN_ASSIGN(
      const auto work,
      c_.read<shard::TierWork>(
          shard, shard::ReadTierWork{tier, c_.now(), c_.settings.delete_delay, kMovesPerPass}));
  const size_t steps = work.due.size() + work.retired.size();
  shard::ForgetRetired deleted;
  bool has_failure = false;
  const auto step = [&](size_t i) -> Status {
    if (i >= work.due.size()) {
      const shard::RetiredObject& retired = work.retired[i - work.due.size()];
      DRUMLIN_ASSIGN(const bool done, delete_retired(c_, retired));
      if (done) deleted.objects.push_back(retired);
      return {};
    }
    const Status moved = move_body(c_, shard, work.due[i]);
    pass.has_worked = pass.has_worked || moved.ok();
    // The object was deleted during the move, or the tier has lost an upload in parts.
    if (moved.is(Code::kNotFound) && work.due[i].attempt == std::nullopt) return {};
    if (!moved.is(Code::kCorrupt) && !moved.is(Code::kTooLarge)) return moved;
    has_failure = true;
    return note_failure(tier, shard, work.due[i], moved);
  };
  fan_out(c_.runtime, "tier move", steps, kMovesAtOnce, [&](size_t i) {
    if (!pass.outage.ok() || c_.stopping.cancelled()) return;
    const Status done = step(i);
    if (!done.ok() && pass.outage.ok()) pass.outage = done;
  });
  if (!deleted.objects.empty()) {
    DRUMLIN_TRY(c_.write(shard, std::move(deleted)).status());
    pass.has_worked = true;
  }
  const shard::TierUsage* const usage = find_named(work.usage.each, tier);
  const std::string error(steps > 0 ? pass.outage.message() : "");
  // The error of a body stays for as long as a body fails.
  if (usage == nullptr || usage->error == error || c_.stopping.cancelled() ||
      (error.empty() && (has_failure || usage->failing > 0))) {
    return {};
  }
  return c_.write(shard, shard::NoteTierError{{}, tier, error}).status();
}

Status TierMover::scrub(const std::string& tier, Scrub& at) {
  if (c_.runtime.clock().now() < at.due) return {};
  for (; at.shard < c_.router.shards().shards(); ++at.shard, at.body = 0) {
    if (c_.local.leader(at.shard) != c_.origin.node ||
        c_.local.shard_level(at.shard) < shard::kRemotes) {
      continue;
    }
    DRUMLIN_ASSIGN(const auto rows,
                   c_.read<shard::Relocations>(
                       at.shard, shard::ReadRelocations{at.body, UINT64_MAX, kScrubbedPerPass}));
    for (const shard::Relocation& row : rows.each) {
      if (row.stored && row.stored->tier == tier && row.step == shard::MoveStep::kNone) {
        const Status found = check_stored(c_, row);
        if (found.is(Code::kCorrupt)) {
          c_.runtime.probe("tier.loss_found");
          DRUMLIN_TRY(note_failure(tier, at.shard, row, found));
        } else {
          DRUMLIN_TRY(found);
          // The operator has brought the object back.
          const shard::FinishMove again{{}, row.body.number, *row.stored};
          if (row.failures > 0) DRUMLIN_TRY(c_.write(at.shard, again).status());
        }
      }
      at.body = row.body.number + 1;
    }
    if (rows.each.size() == kScrubbedPerPass) return {};
  }
  at = {0, 0, after(c_.runtime.clock(), c_.settings.day)};
  return {};
}

}  // namespace drumlin::remote
