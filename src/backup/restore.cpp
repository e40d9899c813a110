#include "backup/restore.h"
#include <fmt/format.h>
#include <algorithm>
#include "backup/header.h"
#include "backup/hold.h"
#include "backup/partition_writer.h"
#include "backup/range_replay.h"
#include "backup/replay.h"
#include "backup/time/dates.h"
#include "base/search.h"
#include "observe/log.h"
#include "runtime/fan_out.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/remotes/remote.h"

namespace drumlin::backup {
namespace {

// What the changes between a cut and the moment show of their bucket's settings, whose own changes
// the backup does not have.
struct SettingsSeen {
  bool versioned = false;
  bool locked = false;
  // The time of the last write, and whether its version got an id.
  std::optional<std::pair<WallTime, bool>> last_write = {};

  void add(const Version& change) {
    const shard::ObjectRecord& object = change.object;
    versioned = versioned || object.id != 0 || change.what == Version::What::kMarker;
    locked = locked || object.attributes.lock != shard::ObjectLock();
    const bool writes =
        change.what == Version::What::kObject || change.what == Version::What::kMarker;
    // An imported or restored version has an older date, and may be "null" in any bucket.
    if (!writes || object.modified != change.time) return;
    const std::pair write(change.time, object.id != 0);
    last_write = std::max(last_write.value_or(write), write);
  }
};

struct BucketPlan {
  std::string source;                      // its name in the backup
  shard::BucketRecord record;              // as it will be restored
  std::vector<std::vector<Extent>> pages;  // of each partition, up to the cut, the latest first
  bool has_scan = false;
  const SavedBucket* next = nullptr;  // with changes that may belong to the moment
  SettingsSeen seen = {};
};

// The cluster's user with the saved owner's name; otherwise root.
uint64_t owner_among(const shard::GetUsersReply& now, const shard::GetUsersReply& saved,
                     uint64_t owner) {
  if (!now.users || !saved.users) return shard::kRootUser;
  const auto was = std::ranges::find(*saved.users, owner, &shard::UserRecord::id);
  if (was == saved.users->end()) return shard::kRootUser;
  const auto is = std::ranges::find(*now.users, was->name, &shard::UserRecord::name);
  return is == now.users->end() ? shard::kRootUser : is->id;
}

shard::Versioning versioning_at_moment(const BucketPlan& plan) {
  using enum shard::Versioning;
  const shard::Versioning before = plan.record.versioning();
  if (before == kNever && !plan.seen.versioned) return kNever;
  // A "null" object may be from before versioning began, and seem later by another shard's clock.
  if (before == kNever && plan.next->record.versioning() == kEnabled) return kEnabled;
  if (plan.seen.last_write) return plan.seen.last_write->second ? kEnabled : kSuspended;
  return before == kNever ? kEnabled : before;
}

class Restorer {
 public:
  Restorer(Node& node, Medium& medium, const Cuts& cuts, const RestoreOptions& options)
      : node_(node),
        medium_(medium),
        cuts_(cuts),
        options_(options),
        moment_(options.at.value_or(WallTime())) {}

  Result<Restored> run(const std::string& backup) {
    DRUMLIN_TRY(choose_cut(backup));
    DRUMLIN_ASSIGN(const Cut target, node_.ask(TakeCut{/*only_catalogue=*/true}));
    DRUMLIN_TRY(plan_buckets(target));
    DRUMLIN_TRY(check_partitions(target));
    DRUMLIN_TRY(collect_pages());
    if (next_) DRUMLIN_TRY(plan_moment());
    // A conflicting bucket stops the restore before any user or object is written.
    for (const BucketPlan& plan : plans_) {
      if (std::ranges::count(target.buckets, plan.record.name, &shard::BucketRecord::name) == 0)
        continue;
      DRUMLIN_TRY(node_.ask(BeginBucket{plan.record, mark_of(plan)})
                      .status()
                      .with_context(display_name(plan.record.name)));
    }
    if (whole()) DRUMLIN_TRY(write_users());
    for (const BucketPlan& plan : plans_)
      DRUMLIN_TRY(write_bucket(plan).with_context(display_name(plan.record.name)));
    return out_;
  }

 private:
  bool whole() const { return options_.only.empty(); }
  // A namespace may have few partitions on purpose, so it must be named.
  bool gets_partitions(const std::string& source) const {
    return options_.partitions != 0 && !shard::is_internal(source) &&
           !(whole() && shard::is_namespace(source));
  }
  void report(const std::string& line) const {
    if (options_.report) options_.report(line);
  }

  // New users get ids above the version. Objects of a moment can belong to users who were created
  // after the cut, and no new user must become their owner.
  Status write_users() {
    shard::GetUsersReply users = cut_.users;
    if (next_) users.version = std::max(users.version, next_->users.version);
    return users.version == 0 ? Status() : node_.ask(WriteUsers{std::move(users)}).status();
  }

  Status choose_cut(const std::string& backup) {
    if (cuts_.last == 0)
      return {Code::kInvalidArgument, "the backup has no cut: its first run has not ended"};
    out_.cut = options_.cut;
    if (options_.at) {
      DRUMLIN_ASSIGN(out_.cut, cut_before(medium_, cuts_, *options_.at,
                                          node_.runtime().clock().wall(), options_.report));
    }
    if (out_.cut < cuts_.first || out_.cut > cuts_.last) {
      return {Code::kInvalidArgument,
              fmt::format("the backup has the cuts {} to {}{}", cuts_.first, cuts_.last,
                          out_.cut < cuts_.first ? ": earlier ones were pruned" : "")};
    }
    DRUMLIN_ASSIGN(cut_, read_cut(medium_, cuts_, out_.cut));
    out_.time = options_.at.value_or(cut_.date());
    if (out_.time > cut_.date() && out_.cut < cuts_.last) {
      DRUMLIN_ASSIGN(next_, read_manifest(medium_, out_.cut + 1));
    }
    name_ = fmt::format("{} {} {}", backup, out_.cut, unix_nanos(out_.time));
    return {};
  }

  Status plan_buckets(const Cut& target) {
    for (const auto& [source, name] : options_.only) {
      if (cut_.find(source) == nullptr)
        return {Code::kInvalidArgument, fmt::format("cut {} has no {}: choose another cut",
                                                    cut_.number, display_name(source))};
    }
    // The key comes first, because objects are checked against it. It never changes, but may have
    // been made between the cut and the moment.
    if (const SavedBucket* const keys = (next_ ? *next_ : cut_).find(kOwnKeys)) {
      plans_.push_back({keys->record.name, keys->record, {}});
      if (next_) add_pages(*keys, plans_.back());
    }
    for (const SavedBucket& saved : cut_.buckets) {
      const std::string& source = saved.record.name;
      if (source == kOwnKeys || (!whole() && !options_.only.contains(source))) continue;
      BucketPlan& plan = plans_.emplace_back(BucketPlan{source, saved.record, {}});
      if (gets_partitions(source)) plan.record.partitions = options_.partitions;
      if (whole()) continue;
      plan.record.name = options_.only.at(source);
      plan.record.owner = owner_among(target.users, cut_.users, saved.record.owner);
    }
    return {};
  }

  Status check_partitions(const Cut& target) const {
    // Earlier releases do not say how many shards they have.
    if (options_.partitions > target.shards) {
      return {Code::kInvalidArgument,
              target.shards == 0
                  ? "--partitions needs a node of this release: upgrade the cluster first"
                  : fmt::format("--partitions can be at most {}, the cluster's number of shards",
                                target.shards)};
    }
    for (const BucketPlan& plan : plans_) {
      if (!gets_partitions(plan.source)) continue;
      const shard::BucketRecord* const there = find_named(target.buckets, plan.record.name);
      if (there == nullptr || there->partitions == options_.partitions) continue;
      return {Code::kFailedPrecondition,
              fmt::format("{} exists with {} partitions: restore it under another name",
                          display_name(there->name), there->partitions)};
    }
    return {};
  }

  static void add_pages(const SavedBucket& saved, BucketPlan& plan) {
    plan.pages.resize(saved.partitions.size());
    for (size_t i = 0; i < saved.partitions.size(); ++i) {
      const std::vector<Extent>& pages = saved.partitions[i].pages;
      plan.pages[i].insert(plan.pages[i].end(), pages.rbegin(), pages.rend());
    }
    plan.has_scan = saved.full;
  }

  // Goes back through the cuts to the scan of each bucket.
  Status collect_pages() {
    for (uint64_t number = cut_.number; !std::ranges::all_of(plans_, &BucketPlan::has_scan);
         --number) {
      DRUMLIN_ASSIGN(const Manifest manifest, read_cut(medium_, cuts_, number));
      for (BucketPlan& plan : plans_) {
        if (plan.has_scan) continue;
        const SavedBucket* const saved = manifest.find(plan.source);
        if (saved == nullptr || saved->record.created != plan.record.created) {
          return {Code::kCorrupt,
                  fmt::format("cut {} is of another backup than cut {}", number, cut_.number)};
        }
        add_pages(*saved, plan);
      }
    }
    return {};
  }

  Status plan_moment() {
    for (const SavedBucket& saved : next_->buckets) {
      const shard::BucketRecord& record = saved.record;
      if (whole() && !shard::is_internal(record.name) && cut_.find(record.name) == nullptr &&
          record.created <= out_.time) {
        report(fmt::format("{} is left out: the backup has it only from cut {} on",
                           display_name(record.name), next_->number));
      }
    }
    for (BucketPlan& plan : plans_) {
      if (plan.source == kOwnKeys) continue;
      const SavedBucket* const next = next_->find(plan.source);
      if (next == nullptr || next->record.created != plan.record.created) {
        report(fmt::format("{} is restored as of cut {}: it was gone before the next cut",
                           display_name(plan.source), cut_.number));
      } else if (next->full) {
        return {Code::kInvalidArgument,
                fmt::format("the backup lacks the changes of {} between the cuts {} and {}: "
                            "restore one of these",
                            display_name(plan.source), cut_.number, next_->number)};
      } else {
        plan.next = next;
      }
    }
    for (bool grown = true; std::exchange(grown, false);) {
      may_lack_changes_ = false;
      for (BucketPlan& plan : plans_) {
        if (plan.next != nullptr) DRUMLIN_TRY(extend_moment(plan, grown));
      }
    }
    if (may_lack_changes_) return wrong_clocks_around(out_.time);
    for (BucketPlan& plan : plans_) {
      if (plan.next != nullptr) configure_for_moment(plan);
    }
    return {};
  }

  void configure_for_moment(BucketPlan& plan) const {
    using enum shard::Versioning;
    shard::BucketRecord& record = plan.record;
    // Without the default retention of the next cut, which may be from after the moment.
    if (plan.seen.locked && record.setting(shard::kObjectLockItem).empty())
      record.configuration.emplace_back(shard::kObjectLockItem, "Enabled");
    const auto has = [&](std::string_view item) {
      return !record.setting(item).empty() && restores(std::string(item));
    };
    const bool needs_ids = has(shard::kObjectLockItem) || has(shard::kReplicationItem);
    const shard::Versioning state = needs_ids ? kEnabled : versioning_at_moment(plan);
    if (state == record.versioning() && state == plan.next->record.versioning()) return;
    const std::string_view name =
        state == kEnabled ? shard::kVersioningEnabled : shard::kVersioningSuspended;
    report(
        fmt::format("the versioning of {} changed between the cuts {} and {}, and is restored "
                    "as {}: check it",
                    display_name(plan.source), cut_.number, next_->number,
                    state == kNever ? "never enabled" : name));
    if (state == kNever) return;
    std::erase_if(record.configuration,
                  [](const auto& item) { return item.first == shard::kVersioningItem; });
    record.configuration.emplace_back(shard::kVersioningItem, name);
  }

  // A change that is dated well after the cut that has it was made while the clocks were ahead. It
  // is known to be later than the moment only if it follows a change that is.
  Status extend_moment(BucketPlan& plan, bool& grown) {
    const WallTime latest_true = next_->date() + 2 * kToleratedDisorder;
    for (const SavedPartition& partition : plan.next->partitions) {
      bool is_past = false;
      for (const Extent& extent : partition.pages) {
        DRUMLIN_ASSIGN(const Page page, read_page(medium_, extent));
        for (const SavedVersion& change : page.versions) {
          if (moment_.extend(plan.source, change.version)) grown = true;
          if (moment_.includes(plan.source, change.version)) {
            plan.seen.add(change.version);
          } else if (!std::exchange(is_past, true) && change.version.time > latest_true) {
            may_lack_changes_ = true;
          }
        }
      }
    }
    return {};
  }

  Status each_range(const BucketPlan& plan, size_t partition, const RangeReplay::Visit& visit) {
    std::vector<Extent> pages(plan.pages[partition].rbegin(), plan.pages[partition].rend());
    const size_t of_cut = pages.size();
    if (plan.next != nullptr)
      std::ranges::copy(plan.next->partitions.at(partition).pages, std::back_inserter(pages));
    const auto read = [&](size_t i) -> Result<Page> {
      DRUMLIN_ASSIGN(Page page, read_page(medium_, pages[i]));
      std::erase_if(page.versions, [&](const SavedVersion& change) {
        return i >= of_cut && !moment_.includes(plan.source, change.version);
      });
      return page;
    };
    return RangeReplay{pages.size(), read, options_.versions_at_once}.run(
        [&](std::vector<SavedVersion> versions) {
          leave_out_lost(plan, versions);
          return visit(std::move(versions));
        });
  }

  // A delete marker takes the place of a key's latest version, or clients would get an older one.
  void leave_out_lost(const BucketPlan& plan, std::vector<SavedVersion>& versions) {
    std::vector<SavedVersion> out;
    for (size_t i = 0; i < versions.size(); ++i) {
      const Version& version = versions[i].version;
      if (version.lost.empty()) {
        out.push_back(std::move(versions[i]));
        continue;
      }
      const bool latest = i + 1 == versions.size() || versions[i + 1].version.key != version.key;
      const bool marks = latest && !out.empty() && out.back().version.key == version.key;
      ++out_.lost;
      report(fmt::format("not restored: {}{}", describe_lost(plan.source, version),
                         marks ? "; a delete marker takes its place" : ""));
      if (!marks) continue;
      Version marker{Version::What::kMarker, version.key, version.object};
      marker.object.attributes = {};
      marker.object.body = {};
      marker.object.size = 0;
      marker.object.expires = {};
      // A destination of replication may have the last good copy, which this must not delete.
      for (shard::CopyReceipt& receipt : marker.object.receipts)
        receipt.skipped = true;
      out.push_back({std::move(marker), {}});
    }
    versions = std::move(out);
  }

  Status write_range(const BucketPlan& plan, const shard::BucketRecord& to,
                     std::vector<SavedVersion> versions) {
    std::map<uint32_t, PartitionWriter> writers;  // the bucket may have other partitions now
    for (size_t i = 0; i < versions.size(); ++i) {
      const std::string& key = versions[i].version.key;
      shard::ObjectRecord& object = versions[i].version.object;
      // An older version is the present object for a moment, and must not expire then.
      const bool latest = i + 1 == versions.size() || versions[i + 1].version.key != key;
      const bool expires = latest && object.expires != WallTime();
      object.attributes.ttl_ms =
          expires
              ? static_cast<uint64_t>(std::max<int64_t>(1, to_ms(object.expires - object.modified)))
              : 0;
      if (!whole()) {
        object.attributes.owner.reset();
        object.attributes.acl.clear();
      }
      if (!shard::is_internal(plan.source)) {
        ++out_.versions;
        out_.bytes += object.size;
        if (options_.copied_bytes != nullptr) *options_.copied_bytes = out_.bytes;
      }
      const uint32_t number = shard::partition_of(key, to.partitions);
      auto& writer =
          writers.try_emplace(number, node_, medium_, Partition{to.name, to.incarnation, number})
              .first->second;
      DRUMLIN_TRY(writer.add(std::move(versions[i])));
    }
    for (auto& [number, writer] : writers)
      DRUMLIN_TRY(writer.flush());
    return {};
  }

  bool restores(const std::string& item) const {
    if (item == shard::kFeedItem || item == kRestoreItem ||
        item.starts_with(shard::kBackupConsumer))
      return false;
    const bool names_others = item == shard::kPolicyItem || item == shard::kAclItem ||
                              item == "logging" || shard::declares_consumers(item);
    return whole() || !names_others;
  }

  // So that a restore that is repeated still says what it lacks.
  Status count_lost(const BucketPlan& plan) {
    for (size_t i = 0; cut_.lost + (next_ ? next_->lost : 0) > 0 && i < plan.pages.size(); ++i) {
      DRUMLIN_TRY(each_range(plan, i, [](const auto& /*versions*/) { return Status(); }));
    }
    return {};
  }

  // The configuration comes last, so that lifecycle rules, default retentions and notifications do
  // not act on the restore.
  Status write_bucket(const BucketPlan& plan) {
    DRUMLIN_ASSIGN(const shard::BucketRecord to,
                   node_.ask(BeginBucket{plan.record, mark_of(plan)}));
    if (to.setting(kRestoreItem).ends_with(kRestored)) {
      report(display_name(to.name) + " was restored before, and is left as it is");
      return count_lost(plan);
    }
    const auto write = [&](std::vector<SavedVersion> versions) {
      return write_range(plan, to, std::move(versions));
    };
    Status failed;
    fan_out(node_.runtime(), "restore", plan.pages.size(), options_.parallel, [&](size_t i) {
      const Status done = failed.ok() ? each_range(plan, i, write) : Status();
      if (failed.ok()) failed = done;
    });
    if (failed.ok() && plan.source == shard::kRemotesBucket)
      report("the remotes are restored, and paused: `drumlin admin remote list` shows them");
    if (!failed.ok() || shard::is_internal(plan.source)) return failed;
    for (const auto& [item, value] : plan.record.configuration) {
      if (restores(item)) DRUMLIN_TRY(node_.ask(SetItem{to.name, item, value}).status());
    }
    ++out_.buckets;
    return node_.ask(SetItem{to.name, std::string(kRestoreItem), mark_of(plan).append(kRestored)})
        .status();
  }

  // For kRestoreItem.
  std::string mark_of(const BucketPlan& plan) const { return plan.source + " " + name_; }

  Node& node_;
  Medium& medium_;
  const Cuts& cuts_;
  const RestoreOptions& options_;
  std::string name_;  // of the backup and the moment
  Manifest cut_;
  std::optional<Manifest> next_;
  PointInTime moment_;
  bool may_lack_changes_ = false;  // see extend_moment()
  std::vector<BucketPlan> plans_;
  Restored out_;
};

Result<Restored> restore_beside_prunes(Node& node, Medium& files, const std::string& backup,
                                       RestoreOptions options) {
  DRUMLIN_ASSIGN(Cuts cuts, read_cuts(files));
  if (options.cut == 0) options.cut = cuts.last;
  for (;;) {
    auto restored = Restorer(node, files, cuts, options).run(backup);
    if (!restored.is(Code::kCorrupt)) return restored;
    DRUMLIN_ASSIGN(const Cuts now, read_cuts(files));
    if (now.base == cuts.base) return restored;
    if (options.report) options.report("the backup was pruned meanwhile; the restore continues");
    cuts = now;
  }
}

}  // namespace

Result<Restored> restore(Node& node, Medium& medium, const RestoreOptions& options) {
  DRUMLIN_ASSIGN(const OpenBackup backup, OpenBackup::open(node.runtime(), medium, options.key));
  HoldingMedium files(node.runtime(), backup.files(), options.report);
  auto restored = restore_beside_prunes(node, files, backup.name(), options);
  files.release();
  return restored;
}

}  // namespace drumlin::backup
