#include "remote/tiers/tier_mover.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/search.h"
#include "remote/tiers/listed_objects.h"
#include "remote/tiers/tier_steps.h"
#include "remote/tiers/unused_objects.h"
#include "router/site_gate.h"
#include "runtime/fan_out.h"

namespace drumlin::remote {
namespace {

constexpr Duration kTierLookEvery = 1s;
constexpr Duration kFindTiersWithoutRecordEvery = 10s;
constexpr size_t kMovedShardsAtOnce = 4;
constexpr size_t kMovesAtOnce = 4;  // in a shard
constexpr uint32_t kMovesPerPass = 16;
constexpr uint32_t kRowsPerRead = 64;
constexpr uint32_t kScrubbedPages = 15;  // of rows, in a pass. One listing can cover them
constexpr uint32_t kMaxDelayDoublings = 12;
constexpr uint32_t kFailuresOfAnOutage = 4;  // in a row. No more are tried in that pass
constexpr Duration kScrubAfterRefusal = 1min;
constexpr Duration kAskOtherSiteEvery = 10s;  // for the bodies that the tier has lost

}  // namespace

bool TierMover::is_active(const std::string& tier) const {
  return without_record_.contains(tier) ||
         std::ranges::any_of(c_.directory.remotes(), [&](const auto& each) {
           const shard::Remote& record = each.second->record;
           return record.kind == shard::Remote::Kind::kTier && record.name == tier &&
                  !record.paused;
         });
}

std::string TierMover::unknown_object_in(const std::string& tier) const {
  const auto found = unknown_objects_.find(tier);
  return found == unknown_objects_.end() ? std::string() : found->second;
}

// A fail-back can discard a tier's record. Only the other site has those bytes then.
std::set<std::string> TierMover::find_tiers_without_record() {
  std::set<std::string> out;
  if (c_.router.site().known().record.key.empty() || !c_.directory.refresh().ok()) return out;
  for (const uint32_t shard : c_.led_shards()) {
    const auto work = c_.read<shard::TierWork>(shard, shard::ReadTierWork{});
    if (!work.ok()) break;
    for (const shard::TierUsage& usage : work->usage.each) {
      if (usage.bodies > 0 && !c_.directory.find(usage.name)) out.insert(usage.name);
    }
  }
  return out;
}

void TierMover::run() {
  Instant find_again = after(c_.runtime.clock(), kFindTiersWithoutRecordEvery);
  while (c_.runtime.sleep_for(kTierLookEvery, &c_.stopping).ok()) {
    if (c_.runtime.clock().now() >= find_again) {
      without_record_ = find_tiers_without_record();
      find_again = after(c_.runtime.clock(), kFindTiersWithoutRecordEvery);
    }
    std::set<std::string> tiers = without_record_;
    for (const auto& [key, entry] : c_.directory.remotes()) {
      if (entry->record.kind == shard::Remote::Kind::kTier && !entry->record.paused)
        tiers.insert(entry->record.name);
    }
    for (const std::string& tier : tiers) {
      if (!served_.insert(tier).second) continue;
      c_.runtime.spawn("tier mover", [this, tier] {
        serve(tier);
        served_.erase(tier);
        unknown_objects_.erase(tier);
      });
    }
  }
}

void TierMover::serve(const std::string& tier) {
  const Duration idle_pause = std::clamp<Duration>(c_.settings.day / 10, 500ms, 10s);
  Backoff backoff(64 * c_.settings.first_retry, c_.settings.first_retry);
  Scrub scrubbed{static_cast<uint32_t>(
      c_.runtime.random().stream("tier scrub").below(c_.router.shards().shards()))};
  Instant ask_other_site{};
  std::pair<uint64_t, uint64_t> scrubbed_for;  // SiteRecord::fill and Remote::id
  // Each pass begins with another shard, so that failures in one do not starve the later ones.
  for (size_t first = 0; is_active(tier); ++first) {
    const std::vector<uint32_t> shards = c_.led_shards();
    Pass pass;
    // A shard that does not answer is left to the next pass.
    fan_out(c_.runtime, "tier shard", shards.size(), kMovedShardsAtOnce,
            [&](size_t i) { work_on(tier, shards[(first + i) % shards.size()], pass).ignore(); });
    // While this site was given up, an operator may have deleted its objects, or replaced the tier.
    const shard::SiteRecord& site = c_.router.site().known().record;
    const EntryPtr entry = c_.directory.find(tier);
    const std::pair now(site.fill, entry ? entry->record.id : 0);
    if (std::exchange(scrubbed_for, now) != now && site.follows())
      scrubbed = {scrubbed.first_shard};
    scrub(tier, scrubbed).ignore();
    if (!pass.with_failed_bodies.empty() && c_.runtime.clock().now() >= ask_other_site &&
        !c_.router.site().known().record.key.empty()) {
      for (const uint32_t shard : pass.with_failed_bodies)
        fetch_lost_bodies(tier, shard).ignore();
      ask_other_site = after(c_.runtime.clock(), kAskOtherSiteEvery);
    }
    Duration pause = pass.has_worked ? Duration(0) : idle_pause;
    if (pass.failure.ok() || pass.has_worked) backoff.reset();
    if (!pass.failure.ok()) {
      c_.observer.log.warn("tier", "moving will be tried again",
                           {{"tier", tier}, {"why", pass.failure.message()}});
      pause = backoff.next();
    }
    if (!c_.runtime.sleep_for(pause, &c_.stopping).ok() || c_.stopping.cancelled()) return;
  }
}

// The body goes to the back of the queue, so that it delays no other.
Status TierMover::note_failure(const std::string& tier, uint32_t shard,
                               const shard::Relocation& row, const Status& failure) {
  const bool damaged = failure.is(Code::kCorrupt);
  const Duration delay =
      c_.settings.first_retry * (1U << std::min(row.failures, kMaxDelayDoublings));
  shard::NoteTierError note{tier, failure.message(), row.body.number, delay, damaged};
  if (damaged) {
    note.error = fmt::format("{}: {}", row.owner, failure.message());
    c_.observer.log.error("tier", "a body has failed",
                          {{"tier", tier}, {"of", row.owner}, {"why", failure.message()}});
  }
  return c_.write(shard, std::move(note)).status();
}

Status TierMover::work_on(const std::string& tier, uint32_t shard, Pass& pass) {
  const auto goes_on = [&](uint32_t failures) {
    return failures < kFailuresOfAnOutage && !c_.stopping.cancelled();
  };
  if (!goes_on(std::min(pass.failed_moves, pass.failed_deletions)) ||
      c_.local.leader(shard) != c_.origin.node || c_.local.shard_level(shard) < shard::kRemotes) {
    return {};
  }
  const WallTime now = c_.now();
  const Duration in_doubt = now - c_.local.time_range(c_.runtime.clock()).earliest;
  const shard::ReadTierWork query{tier, now, c_.settings.delete_delay + in_doubt, kMovesPerPass};
  DRUMLIN_ASSIGN(const auto work, c_.read<shard::TierWork>(shard, query));
  const size_t moves = work.due.size();
  shard::ForgetRetired deleted;
  size_t succeeded = 0;
  Status failed;
  fan_out(c_.runtime, "tier move", moves + work.retired.size(), kMovesAtOnce, [&](size_t i) {
    uint32_t& failures = i < moves ? pass.failed_moves : pass.failed_deletions;
    if (!goes_on(failures)) return;
    const Result<bool> done =
        i < moves ? move_body(c_, shard, work.due[i]) : delete_retired(c_, work.retired[i - moves]);
    if (done.ok() && *done) {
      ++succeeded;
      failures = 0;
      if (i >= moves) deleted.objects.push_back(work.retired[i - moves]);
    }
    if (done.ok() || c_.stopping.cancelled()) return;
    c_.count_error(tier);
    ++failures;
    pass.failure = failed = done.status();
    if (i < moves) note_failure(tier, shard, work.due[i], done.status()).ignore();
  });
  if (!deleted.objects.empty()) DRUMLIN_TRY(c_.write(shard, std::move(deleted)).status());
  pass.has_worked = pass.has_worked || succeeded > 0;
  const shard::TierUsage* const usage = find_named(work.usage.each, tier);
  if (usage != nullptr && usage->failing > 0) pass.with_failed_bodies.push_back(shard);
  // The error of a damaged body stays for as long as there is one.
  if (usage == nullptr || usage->failing > 0 || failed.is(Code::kCorrupt)) return {};
  const bool has_ended = succeeded > 0 || (usage->waiting == 0 && work.retired.empty());
  const std::string error = failed.message();
  if (usage->error == error || (failed.ok() && !has_ended)) return {};
  return c_.write(shard, shard::NoteTierError{tier, error}).status();
}

// Fails if the tier does not answer.
Status TierMover::scrub_body(const std::string& tier, uint32_t shard,
                             const shard::Relocation& row) {
  EntryPtr entry = c_.directory.tier_of(*row.stored);
  if (!entry) entry = c_.directory.find(tier);
  if (!entry || entry->record.kind != shard::Remote::Kind::kTier || entry->record.paused) return {};
  const Status found = check_stored(c_, shard, row, *entry);
  reader_.note_outcome(*row.stored, found);
  if (found.is(Code::kCorrupt)) return note_failure(tier, shard, row, found);
  return is_refusal(found) ? Status() : found;
}

Status TierMover::fetch_lost_bodies(const std::string& tier, uint32_t shard) {
  for (shard::ReadRelocations query{0, UINT64_MAX, kRowsPerRead}; !c_.stopping.cancelled();) {
    DRUMLIN_ASSIGN(const auto rows, c_.read<shard::Relocations>(shard, query));
    for (const shard::Relocation& row : rows.each) {
      query.first = row.body.number + 1;
      if (row.failures == 0 || row.local != 0 || row.stored->tier != tier) continue;
      const Status fetched = fetch_from_other_site(c_, shard, row);
      if (fetched.is(Code::kUnavailable)) return fetched;
    }
    if (rows.each.size() < kRowsPerRead) break;
  }
  return {};
}

// Returns whether the shard has more rows.
Result<bool> TierMover::scrub_batch(const std::string& tier, uint32_t shard, Scrub& at) {
  const auto is_due = [&](const shard::Relocation& row) {
    return row.stored && row.stored->tier == tier && row.step == shard::MoveStep::kNone;
  };
  const EntryPtr entry = c_.directory.find(tier);
  const bool lists =
      entry && entry->record.kind == shard::Remote::Kind::kTier && !entry->record.paused;
  std::map<uint64_t, std::string> names;  // by body
  std::map<std::string, ExpectedObject> expected;
  shard::ReadRelocations query{at.body, UINT64_MAX, kRowsPerRead};
  bool has_more = true;
  for (uint32_t pages = 0; has_more && pages < kScrubbedPages; ++pages) {
    DRUMLIN_ASSIGN(const auto rows, c_.read<shard::Relocations>(shard, query));
    has_more = rows.each.size() == kRowsPerRead;
    for (const shard::Relocation& row : rows.each) {
      query.first = row.body.number + 1;
      if (!is_due(row)) continue;
      names[row.body.number] = row.stored->name;
      if (lists && row.failures == 0 && row.stored->id == entry->record.id)
        expected[row.stored->name] = {row.body.size, row.etag};
    }
  }
  const std::set<std::string> listed =
      lists ? find_listed(*entry->server, expected) : std::set<std::string>();
  for (const auto& [body, name] : names) {
    at.body = body;
    if (at.has_read && listed.contains(name)) continue;
    // The body may have moved on meanwhile.
    DRUMLIN_ASSIGN(const auto now,
                   c_.read<shard::Relocations>(shard, shard::ReadRelocations{body, body}));
    if (now.each.empty() || !is_due(now.each.front())) continue;
    DRUMLIN_TRY(scrub_body(tier, shard, now.each.front()));
    at.has_read = true;
  }
  at.body = query.first;
  return has_more;
}

Status TierMover::scrub(const std::string& tier, Scrub& at) {
  if (c_.runtime.clock().now() < at.due) return {};
  const uint32_t shards = c_.router.shards().shards();
  for (; at.shards_done < shards; ++at.shards_done, at.body = 0) {
    const uint32_t shard = (at.first_shard + at.shards_done) % shards;
    if (c_.local.leader(shard) != c_.origin.node || c_.local.shard_level(shard) < shard::kRemotes)
      continue;
    DRUMLIN_ASSIGN(const bool has_more, scrub_batch(tier, shard, at));
    if (has_more) return {};
  }
  if (c_.local.leader(0) != c_.origin.node) {
    unknown_objects_.erase(tier);
  } else if (auto unknown = find_unknown_object(c_, tier); unknown.ok()) {
    unknown_objects_[tier] = std::move(*unknown);
  }
  // The bodies that the tier has refused to show are not checked yet.
  const Duration rest = reader_.error_of(tier).empty()
                            ? c_.settings.day * c_.settings.check_days
                            : std::min(c_.settings.day, kScrubAfterRefusal);
  at = {at.first_shard, 0, 0, after(c_.runtime.clock(), rest)};
  return {};
}

}  // namespace drumlin::remote
