// Bucket replication (shard/replication/types.h): looks at the keys that the changes name, and then
// at the next keys of a recheck (rechecks.h), of the doubts and of a scan, if these are due.
#include <algorithm>
#include <map>
#include <utility>

#include "remote/delivery_loop.h"
#include "remote/key_copier.h"
#include "remote/rechecks.h"
#include "runtime/fan_out.h"

namespace drumlin::remote {
namespace {

using What = shard::Event::What;

constexpr size_t kKeysAtOnce = 8;  // of a partition
constexpr uint32_t kScanPage = 200;

// 15 minutes, unless a test has shortened the day.
Duration recheck_delay(const Work& work) {
  return std::max<Duration>(work.c.settings.day / 96, 15s);
}

// By which a check may be later than it must be, so that one round serves many.
Duration recheck_slack(const Work& work) {
  return recheck_delay(work) / 3;
}

// Looks at the keys in their order, and returns how many of the first are done.
Progress look_at(Work& work, KeyCopier& copier, const std::vector<KeyCopier::Task>& tasks) {
  Progress out{tasks.size()};
  fan_out(work.c.runtime, "replication", tasks.size(), kKeysAtOnce, [&](size_t i) {
    const bool begins = i < out.done && work.has_time();
    const Status done = begins ? copier.run(tasks[i]) : Status();
    if (!begins || !done.ok()) out.done = std::min(out.done, i);
    if (!done.ok() && out.failure.ok()) out.failure = done;
  });
  return out;
}

void add_change(KeyCopier::Task& task, const shard::Event& event) {
  const uint64_t id = event.named ? event.named->id : 0;
  task.from_rank = std::min(task.from_rank, id);
  // Only a new version's id tells the newest rank, because in a restored bucket ranks can be above
  // versions (BucketRow::rank_offset).
  const bool is_newest = id != 0 && (event.what == What::kWritten || event.what == What::kDeleted);
  task.through_rank = std::max({task.through_rank, event.version, is_newest ? id : UINT64_MAX});
  // A former primary may have erased the copy. If its feed has overflowed, it cannot tell a change
  // of tags from a write.
  if (event.what == What::kTagged || event.what == What::kLockSet || event.resent)
    task.changed.push_back(id);
  if (event.what == What::kLockSet) task.relocked.push_back(id);
}

bool is_repeated_delete(const Work& work, const shard::Replication& rules,
                        const shard::Event& event) {
  return event.what == What::kVersionDeleted && event.by.means == shard::Author::Means::kRequest &&
         std::ranges::any_of(rules.rules, [&](const shard::ReplicationRule& rule) {
           return rule.enabled && rule.deletes && rule.remote == work.to->record.name &&
                  event.key.starts_with(rule.prefix);
         });
}

// A change that is resent is one that a former primary has given up (site/lost.h).
Progress follow_changes(Work& work, KeyCopier& copier, const std::vector<feed::Change>& changes,
                        bool rechecks) {
  std::vector<KeyCopier::Task> tasks;
  std::vector<size_t> first_changes;
  std::map<std::string_view, size_t> task_of_key;
  for (size_t i = 0; i < changes.size(); ++i) {
    const shard::Event& event = *changes[i].event;
    const auto [at, is_new] = task_of_key.try_emplace(event.key, tasks.size());
    if (is_new) {
      tasks.push_back({event.key, KeyCopier::Care::kNew, UINT64_MAX, 0});
      first_changes.push_back(i);
    }
    KeyCopier::Task& task = tasks[at->second];
    add_change(task, event);
    if (!rechecks && !event.resent) continue;
    task.rechecks = true;
    task.doubted.push_back(changes[i].event);
    task.erased = task.erased || is_repeated_delete(work, copier.rules(), event);
  }
  Progress out = look_at(work, copier, tasks);
  out.done = out.done < tasks.size() ? first_changes[out.done] : changes.size();
  return out;
}

shard::FeedCursor cursor_before(const feed::Change& change) {
  return {change.index, change.event->serial - 1};
}

bool has_rechecks(const Work& work) {
  return work.c.shard_level(work.shard()) >= shard::kRechecks;
}

// Covers the unanswered requests. Without any, it covers whatever an interrupted delivery may have
// sent, which began at the same event.
void plan_recheck(Work& work, shard::Scan& scan, bool all_keys) {
  const std::vector<shard::Event> sent = std::exchange(work.unanswered, {});
  if (!has_rechecks(work)) return;
  const store::Delivery& delivery = work.delivery;
  const shard::FeedCursor& through = delivery.receipt.through;
  add_recheck(scan.rechecks,
              {work.c.now() + recheck_delay(work), sent,
               delivery.changes.empty() ? through : cursor_before(delivery.changes.front()),
               through.serial + (2 * uint64_t{shard::kMaxEvents}), all_keys || delivery.missed > 0},
              recheck_slack(work));
}

// Works on the oldest recheck. REQUIRES: it is due.
Status go_on_rechecking(Work& work, KeyCopier& copier, shard::Scan& scan) {
  shard::Recheck& recheck = scan.rechecks.front();
  std::vector<feed::Change> sent;
  for (const shard::Event& each : recheck.sent)
    sent.push_back({0, std::make_shared<const shard::Event>(each)});
  const Progress checked = follow_changes(work, copier, sent, /*rechecks=*/true);
  recheck.sent.erase(recheck.sent.begin(),
                     recheck.sent.begin() + static_cast<std::ptrdiff_t>(checked.done));
  if (!recheck.sent.empty()) return checked.failure;
  while (recheck.has_range()) {
    if (!work.has_time()) return {};
    const shard::ReadConsumers query{work.bucket->name, work.bucket->incarnation, UINT64_MAX,
                                     work.consumer,     shard::kMaxEvents,        recheck.after};
    DRUMLIN_ASSIGN(
        const std::string bytes,
        router::ask_shard(work.c.router.shards(), copier.shard(), query, work.c.deadline()));
    DRUMLIN_ASSIGN(auto page, shard::decode_read_consumers_reply(bytes));
    if (page.code != Code::kOk) return {Code::kUnavailable, "the bucket has changed"};
    if (page.through.serial <= recheck.after.serial) break;
    recheck.all_keys = recheck.all_keys || page.missed > 0;
    std::erase_if(page.items, [](const auto& item) { return item.event.is_notice(); });
    std::vector<feed::Change> changes;
    for (shard::ReadFeedReply::Item& item : page.items)
      changes.push_back({item.index, std::make_shared<const shard::Event>(std::move(item.event))});
    const Progress looked = follow_changes(work, copier, changes, /*rechecks=*/true);
    const bool is_whole = looked.done == changes.size();
    recheck.after = is_whole ? page.through : cursor_before(changes[looked.done]);
    DRUMLIN_TRY(looked.failure);
  }
  if (recheck.all_keys) {
    if (scan.after) return {};  // it has passed some keys already
    scan.is_recheck = true;
    scan.again = work.c.now();
  }
  work.c.runtime.probe("replication.rechecked");
  scan.rechecks.erase(scan.rechecks.begin());
  return {};
}

// While the requests of some delivery are unknown, any deleted version may be among them. The slack
// allows for the difference between this clock and the dates of the log.
void note_if_unsure(const Work& work, shard::Scan& scan) {
  if (scan.is_recheck || std::ranges::any_of(scan.rechecks, &shard::Recheck::has_range))
    scan.unsure_until = std::max(scan.unsure_until, work.c.now() + recheck_slack(work));
}

Result<shard::Doubts> oldest_doubts(const Work& work, uint32_t limit) {
  return work.c.read<shard::Doubts>(
      work.shard(), shard::ReadDoubts{work.bucket->incarnation, work.to->record.name, limit});
}

// A round follows each new doubt, because it comes with an event or from a round.
void plan_doubts(const Work& work, shard::Scan& scan) {
  if (scan.doubts_due != WallTime() || work.c.shard_level(work.shard()) < shard::kDoubts) return;
  const auto oldest = oldest_doubts(work, 1);
  if (oldest.ok() && oldest->each.empty()) return;
  const WallTime since = oldest.ok() ? oldest->each.front().change.time : work.c.now();
  scan.doubts_due = since + recheck_delay(work) + recheck_slack(work);
}

// Forgets the doubts whose requests have arrived or expired, after a check if they need one.
Status go_on_with_doubts(Work& work, KeyCopier& copier, shard::Scan& scan) {
  while (scan.has_due_doubts(work.c.now()) && work.has_time()) {
    const uint32_t limit = work.c.runtime.buggify("remote.few_doubts", kScanPage, 1U, 3U);
    DRUMLIN_ASSIGN(shard::Doubts page, oldest_doubts(work, limit));
    std::erase_if(page.each, [&](const shard::Doubt& each) {
      return each.change.time + recheck_delay(work) > work.c.now();
    });
    const bool is_last = page.each.size() < limit;
    std::vector<shard::Doubt> done;
    std::vector<shard::Doubt> to_check;
    std::vector<feed::Change> changes;
    for (shard::Doubt& each : page.each) {
      const bool checks = each.must_check || each.change.time <= scan.unsure_until;
      if (checks) changes.push_back({0, std::make_shared<const shard::Event>(each.change)});
      (checks ? to_check : done).push_back(std::move(each));
    }
    const Progress checked = follow_changes(work, copier, changes, /*rechecks=*/true);
    if (checked.done > 0) work.c.runtime.probe("replication.doubt_checked");
    std::move(to_check.begin(), to_check.begin() + static_cast<std::ptrdiff_t>(checked.done),
              std::back_inserter(done));
    if (!done.empty()) DRUMLIN_TRY(work.change_doubts({}, std::move(done)));
    DRUMLIN_TRY(checked.failure);
    if (is_last && checked.done == changes.size()) scan.doubts_due = {};
  }
  return {};
}

void begin_scan_if_due(const Work& work, shard::Scan& scan) {
  const uint64_t salt = Work::scan_salt(*work.to, work.takeovers) + work.delivery.site_epoch;
  const uint64_t reason = shard::scan_reason(*work.bucket, work.consumer, salt);
  const WallTime now = work.c.now();
  // Finish a running scan first: if each gap restarted the scan, it might never end.
  if (work.delivery.missed > 0) {
    work.c.runtime.probe("replication.gap");
    work.c.observer.log.info("replication", "changes were dropped, so all keys are looked at",
                             {{"bucket", work.bucket->name}, {"remote", work.to->record.name}});
    scan.again = now;
  }
  if (reason == scan.reason && (scan.after || !scan.is_due(reason, now))) return;
  scan.reason = reason;
  scan.after = "";
  scan.again = {};
  scan.failed = 0;
  scan.failure.clear();
}

Status go_on_scanning(Work& work, KeyCopier& copier, shard::Scan& scan) {
  const std::string& remote = work.to->record.name;
  const std::string_view resync = work.bucket->setting(std::string(shard::kResyncItem) + remote);
  using Care = KeyCopier::Care;
  const Care care = resync != scan.resync              ? Care::kAll
                    : work.takeovers != scan.takeovers ? Care::kTop
                                                       : Care::kFailed;
  while (scan.after && work.has_time()) {
    const uint32_t limit = work.c.runtime.buggify("remote.short_scan_pages", kScanPage, 1U, 3U);
    DRUMLIN_ASSIGN(
        const auto page,
        work.c.read<shard::ScannedKeys>(
            copier.shard(), shard::ScanKeys{work.bucket->incarnation, remote, *scan.after, limit}));
    std::vector<KeyCopier::Task> tasks;
    for (const std::string& key : page.keys)
      tasks.push_back({.key = key, .care = care, .rechecks = scan.is_recheck});
    const Progress looked = look_at(work, copier, tasks);
    if (looked.done > 0) scan.after = page.keys[looked.done - 1];
    DRUMLIN_TRY(looked.failure);
    if (!page.keys.empty()) continue;
    scan.after.reset();
    scan.ended = work.c.now();
    scan.resync = resync;
    scan.takeovers = work.takeovers;
    scan.is_recheck = false;
  }
  return {};
}

}  // namespace

Progress replicate(Work& work) {
  const shard::Remote& remote = work.to->record;
  shard::Scan scan = work.delivery.receipt.scan.value();
  begin_scan_if_due(work, scan);
  const auto rules = shard::Replication::of(*work.bucket);
  if (!rules.ok()) return {0, rules.status(), scan};
  if (std::ranges::any_of(rules->rules, [&](const shard::ReplicationRule& rule) {
        return rule.remote == remote.name && rule.target != remote.id;
      })) {
    const Status outdated(Code::kFailedPrecondition,
                          "the bucket's rules are for an earlier remote of this name: put the "
                          "replication configuration again");
    return {0, outdated, scan};
  }
  KeyCopier copier(work, *rules, scan);
  if (std::exchange(scan.interrupted, false)) plan_recheck(work, scan, scan.after.has_value());
  // The requests of the former primary may be late too, and their keys are not known here.
  // It may have sent some until it was fenced, which counts as a takeover.
  const uint64_t site_epoch = work.delivery.site_epoch + work.takeovers;
  if (has_rechecks(work) && std::exchange(scan.site_epoch, site_epoch) != site_epoch) {
    plan_recheck(work, scan, /*all_keys=*/true);
    scan.doubts_due = scan.rechecks.back().due;
  }
  note_if_unsure(work, scan);
  const auto scan_and_recheck = [&]() -> Status {
    Status done =
        scan.has_due_recheck(work.c.now()) ? go_on_rechecking(work, copier, scan) : Status();
    if (done.ok()) done = go_on_with_doubts(work, copier, scan);
    if (done.ok()) done = go_on_scanning(work, copier, scan);
    if (!work.unanswered.empty()) plan_recheck(work, scan, /*all_keys=*/true);
    return done;
  };
  // Each goes first in every other round, so that neither starves.
  Progress out;
  if (work.delivery.receipt.lease % 2 == 0) out.failure = scan_and_recheck();
  if (out.failure.ok())
    out = follow_changes(work, copier, work.delivery.changes, /*rechecks=*/false);
  if (!work.unanswered.empty()) plan_recheck(work, scan, /*all_keys=*/false);
  if (out.failure.ok()) out.failure = scan_and_recheck();
  plan_doubts(work, scan);
  if (scan.failed > 0 && scan.again == WallTime())
    scan.again = work.c.now() + std::max<Duration>(work.c.settings.day / 24, 1s);
  if (!out.failure.ok()) {
    work.c.observer.log.warn(
        "replication", "copying will be tried again",
        {{"bucket", work.bucket->name}, {"remote", remote.name}, {"why", out.failure.message()}});
  }
  out.scan = std::move(scan);
  return out;
}

}  // namespace drumlin::remote
