// Bucket replication (shard/replication/types.h): looks at the keys that the changes name, and then
// at the next keys of a scan, if one is due.
#include <algorithm>
#include <map>

#include "remote/delivery_loop.h"
#include "remote/key_copier.h"
#include "runtime/fan_out.h"

namespace drumlin::remote {
namespace {

constexpr size_t kKeysAtOnce = 8;  // of a partition
constexpr uint32_t kScanPage = 200;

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

Progress follow_changes(Work& work, KeyCopier& copier) {
  const std::vector<feed::Change>& changes = work.delivery.changes;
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
    task.from_rank = std::min(task.from_rank, event.named ? event.named->id : 0);
    if (event.what == shard::Event::What::kTagged || event.what == shard::Event::What::kLockSet)
      task.changed.push_back(event.named ? event.named->id : 0);
    if (event.what == shard::Event::What::kLockSet) task.relocked.push_back(task.changed.back());
    task.through_rank = std::max(task.through_rank, event.version);
  }
  Progress out = look_at(work, copier, tasks);
  out.done = out.done < tasks.size() ? first_changes[out.done] : changes.size();
  return out;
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
      tasks.push_back({key, care});
    const Progress looked = look_at(work, copier, tasks);
    if (looked.done > 0) scan.after = page.keys[looked.done - 1];
    DRUMLIN_TRY(looked.failure);
    if (!page.keys.empty()) continue;
    scan.after.reset();
    scan.ended = work.c.now();
    scan.resync = resync;
    scan.takeovers = work.takeovers;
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
  // Each goes first in every other round, so that neither starves.
  const bool scans_first = scan.after && work.delivery.receipt.lease % 2 == 0;
  Progress out;
  if (scans_first) out.failure = go_on_scanning(work, copier, scan);
  if (out.failure.ok()) out = follow_changes(work, copier);
  if (out.failure.ok()) out.failure = go_on_scanning(work, copier, scan);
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
