// The site's record in shard 0, and the role of each shard (record.h).
#include "shard/site/roles.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "shard/apply.h"
#include "shard/consumers/apply.h"
#include "shard/feed/rows.h"
#include "shard/objects/apply.h"
#include "shard/read.h"
#include "shard/read_value.h"
#include "shard/txn/codec.h"
#include "shard/users/codec.h"
#include "shard/users/revocations.h"
#include "shard/users/table_change.h"

namespace drumlin::shard {
namespace {

template <typename T, typename... Types>
constexpr bool kIsOneOf = (std::is_same_v<T, Types> || ...);

template <typename T>
constexpr bool kChangesNoItem =
    // Each site's own upkeep.
    kIsOneOf<T, Audit, CorrectTime, RaiseLevel, BeginCount, EndCount, TrimFeed, DropIndex,
             ReleaseHeld, PutRegistry, DropBody, AbortUpload, BeginCoding, FinishCoding, MoveSlot,
             SwitchSlot, ForgetFragments, BeginMove, FinishMove, BeginLocalCopy, KeepLocalCopy,
             NoteTierError, ForgetRetired, ScanForPacks, HurryPacks, BeginPack, KeepPack> ||
    // They end transactions that were admitted.
    kIsOneOf<T, Decide, Finish, Forget, Fence> ||
    // They check the role themselves.
    kIsOneOf<T, ChangeSite, SetSite, TrimSiteFeed, BeginCopy, KeepCopy, Stage, Publish, DropStaged>;

template <typename T>
Result<T> site_row(const kv::View& view, const Keys& keys, Keys::SiteRow row) {
  DRUMLIN_ASSIGN(auto found, read_value<T>(view, keys.site(row), "row of the site"));
  return std::move(found).value_or(T());
}

struct LastContact {
  WallTime time{};
  void fields(auto& a) { a(time); }
};

Result<std::vector<std::string>> kept_cut_rows(const Context& c) {
  std::vector<std::string> out;
  const std::string rows = c.keys.site(Keys::SiteRow::kKeptCuts);
  const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next())
    out.emplace_back(cursor->key());
  DRUMLIN_TRY(cursor->status());
  return out;
}

// Kept cuts are ordered by their entry in shard 0, which each of them and each confirmation moves.
std::string row_of_kept(const Context& c, const Cut& cut) {
  std::string row = c.keys.site(Keys::SiteRow::kKeptCuts);
  Writer(row).u64_be(cut.shards.empty() ? UINT64_MAX : cut.shards.front().at.index);
  return row;
}

// Removing one at an arbitrary place thins them evenly.
Status keep_cut(Context& c, const Cut& cut) {
  DRUMLIN_ASSIGN(const auto rows, kept_cut_rows(c));
  if (rows.size() >= kMaxKeptCuts) c.rows.remove(rows[c.state.rows % rows.size()]);
  c.write(row_of_kept(c, cut), cut);
  return {};
}

Status store_moment(Context& c, const ChangeSite& change) {
  if (change.only_forward) {
    DRUMLIN_ASSIGN(const auto moment, site_row<SiteMoment>(c.rows, c.keys, Keys::SiteRow::kMoment));
    DRUMLIN_ASSIGN(const auto cut, site_row<Cut>(c.rows, c.keys, Keys::SiteRow::kCut));
    const bool older = change.cut ? !cut.shards.empty() && !change.cut->covers(cut)
                                  : change.moment && change.moment->time < moment.time;
    if (older) return {};
  }
  if (change.moment) c.write(c.keys.site(Keys::SiteRow::kMoment), *change.moment);
  if (!change.cut) return {};
  c.write(c.keys.site(Keys::SiteRow::kCut), *change.cut);
  DRUMLIN_ASSIGN(const auto rows, kept_cut_rows(c));
  const std::string last = row_of_kept(c, *change.cut);
  for (const std::string& row : rows) {
    if (row <= last) c.rows.remove(row);
  }
  return {};
}

// A standby's events lack what a backup needs, so the next one must copy everything again.
Status end_backups(Context& c) {
  std::vector<std::string> buckets;
  const auto note = [&](Reader name, const BucketRow& row) {
    if (row.capture.backed_up) buckets.emplace_back(name.rest());
    return Status();
  };
  DRUMLIN_TRY(each_row<BucketRow>(c.rows, c.keys.row(""), note));
  for (const std::string& bucket : buckets) {
    DRUMLIN_ASSIGN(auto row, c.bucket_row(bucket));
    DRUMLIN_CHECK(row.has_value());
    DRUMLIN_ASSIGN(const ConsumerList consumers, read_consumers(c.rows, c.keys, row->incarnation));
    std::vector<std::string> others;
    for (const Consumer& each : consumers.each) {
      if (!each.name.starts_with(kBackupConsumer)) others.push_back(each.name);
    }
    DRUMLIN_TRY(declare_consumers(c, *row, others));
    c.replace_bucket_row(bucket, *row);
  }
  return {};
}

// A lease from before the site became a standby may count from an instant that was taken back.
Status end_leases(Context& c) {
  std::vector<uint64_t> incarnations;
  const auto note = [&](Reader /*name*/, const BucketRow& row) {
    if (row.capture.consumed) incarnations.push_back(row.incarnation);
    return Status();
  };
  DRUMLIN_TRY(each_row<BucketRow>(c.rows, c.keys.row(""), note));
  for (const uint64_t incarnation : incarnations) {
    DRUMLIN_ASSIGN(ConsumerList list, read_consumers(c.rows, c.keys, incarnation));
    const auto is_leased = [&](const Consumer& each) {
      return each.leased_until > c.state.time.instant;
    };
    if (std::ranges::none_of(list.each, is_leased)) continue;
    for (Consumer& each : list.each)
      each.leased_until = {};
    c.write(c.keys.consumers(incarnation), list);
  }
  return {};
}

// Each election at the other site has raised its versions to the clock, also after its last cut.
Status raise_floor(Context& c, const SetSite& set) {
  ShardSite& site = c.state.site;
  const uint64_t clock = c.state.level >= kFloorByClock ? version_by_clock(c.date()) : 0;
  const bool takes_over = site.role == SiteRole::kStandby && set.role != SiteRole::kStandby;
  // The other site adds a margin now. A promotion before its first cut must get above that.
  const bool hands_over =
      site.role == SiteRole::kFrozen && set.role == SiteRole::kStandby && set.start;
  if (takes_over || hands_over) {
    // The table of users may be ahead of its shard after a restore.
    DRUMLIN_ASSIGN(const UsersMeta users, read_users_meta(c));
    const uint64_t newest = takes_over ? site.copy.progress.horizon.version() : c.version();
    const uint64_t margin = takes_over ? kSiteVersionMargin : 2 * kSiteVersionMargin;
    site.floor = std::max(site.floor, std::max({newest, users.version, clock}) + margin);
  } else if (clock != 0 && takes_writes(set.role) && site.has_changed_hands()) {
    // A former primary may have written until now: its fencing changes the record. The margin is
    // smaller, because this site's standby may be promoted without having seen it.
    site.floor = std::max(site.floor, clock + (kSiteVersionMargin / 4));
  }
  return {};
}

}  // namespace

bool role_admits(const ShardSite& site, uint32_t level, const Payload& payload) {
  if (takes_writes(site.role)) return true;
  // A Prepare that only checks may be the last vote of a transaction that writes in other shards.
  // It would then commit after the cut that a switch takes for the last one.
  if (site.role == SiteRole::kFrozen && level >= kTimeBounds && holds_alternative<Prepare>(payload))
    return false;
  return payload.visit([&]<typename T>(const T& command) {
    if constexpr (requires { command.operations; }) {
      return std::ranges::all_of(command.operations, [](const Operation& op) {
        return op.kind == Operation::Kind::kCheck;
      });
    } else if constexpr (std::is_same_v<T, BuildIndex>) {
      // It could pass a key whose older value is about to be published.
      return !site.copy.publishing;
    } else {
      return kChangesNoItem<T> ||
             (site.role == SiteRole::kFenced && level >= kSiteRights && is_revocation(command));
    }
  });
}

bool is_step_of_earlier_epoch(const ShardSite& site, uint32_t level, const Command& command) {
  if (level < kStepsOfOneEpoch || !site.has_changed_hands() || command.site_epoch >= site.epoch)
    return false;
  return command.payload.visit([]<typename T>(const T& /*payload*/) {
    return std::is_base_of_v<InstallRow, T> ||
           kIsOneOf<T, ActivateBucket, DecideDelete, FinishRemove, FinishReopen>;
  });
}

Result<Reply> apply(Context& c, const SetSite& set) {
  ShardSite& site = c.state.site;
  if (set.revision < site.revision) return refused(Detail::kNone);
  if (set.revision == site.revision) return reply_of(Code::kOk, Detail::kNone, c.index());
  DRUMLIN_TRY(raise_floor(c, set));
  if (keeps_feed(set.role) && !keeps_feed(site.role)) {
    site.feed.since = site.feed.newest = c.index();
    site.feed.saved = site.below_next(c.version());
  }
  if (set.role == SiteRole::kStandby && site.role != SiteRole::kStandby)
    DRUMLIN_TRY(end_backups(c));
  if (site.role == SiteRole::kStandby && set.role != site.role && c.state.level >= kTimeBounds)
    DRUMLIN_TRY(end_leases(c));
  const bool refills = std::exchange(site.copy.fill, set.fill) != set.fill;
  if (refills) site.feed.salvaged = false;
  if (refills && set.role == SiteRole::kStandby) {
    // Without a horizon, the first page would be accepted from a primary that has gone back.
    site.copy.progress = set.start && site.role == SiteRole::kFrozen
                             ? CopyProgress{std::nullopt, *set.start, *set.start}
                             : CopyProgress{"", {}, set.start.value_or(LogMark())};
    site.copy.shown = site.copy.progress.cursor.index;
  }
  site.revision = set.revision;
  site.role = set.role;
  site.epoch = set.epoch;
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Status follow_site_record(Context& c) {
  DRUMLIN_ASSIGN(const auto record, site_row<SiteRecord>(c.rows, c.keys, Keys::SiteRow::kRecord));
  DRUMLIN_ASSIGN(const auto cut, site_row<Cut>(c.rows, c.keys, Keys::SiteRow::kCut));
  return apply(c, SetSite::of(record, cut, c.keys.shard())).status();
}

Result<Reply> apply(Context& c, const ChangeSite& change) {
  if (c.keys.shard() != 0) return reply_of(Code::kInvalidArgument, Detail::kNone, 0);
  DRUMLIN_ASSIGN(auto record, site_row<SiteRecord>(c.rows, c.keys, Keys::SiteRow::kRecord));
  if (record.revision != change.revision) return refused(Detail::kNone);
  DRUMLIN_TRY(store_moment(c, change));
  if (change.keep) DRUMLIN_TRY(keep_cut(c, *change.keep));
  if (change.report) c.write(c.keys.site(Keys::SiteRow::kReport), *change.report);
  if (change.formers) c.write(c.keys.site(Keys::SiteRow::kFormers), *change.formers);
  if (change.other) c.write(c.keys.site(Keys::SiteRow::kOther), *change.other);
  if (change.contact) c.write(c.keys.site(Keys::SiteRow::kContact), LastContact{c.date()});
  if (change.record) {
    record = *change.record;
    record.revision = std::max(c.version(), change.revision + 1);
    c.write(c.keys.site(Keys::SiteRow::kRecord), record);
    DRUMLIN_TRY(follow_site_record(c));
  }
  return reply_of(Code::kOk, Detail::kNone, record.revision);
}

Result<std::string> answer(const Source& from, const GetSite& get) {
  using Row = Keys::SiteRow;
  SiteView out;
  out.level = from.state.level;
  DRUMLIN_ASSIGN(out.record, site_row<SiteRecord>(from.view, from.keys, Row::kRecord));
  DRUMLIN_ASSIGN(out.moment, site_row<SiteMoment>(from.view, from.keys, Row::kMoment));
  DRUMLIN_ASSIGN(out.report, site_row<SiteReport>(from.view, from.keys, Row::kReport));
  DRUMLIN_ASSIGN(const auto contact, site_row<LastContact>(from.view, from.keys, Row::kContact));
  out.contact = contact.time;
  DRUMLIN_ASSIGN(out.other, site_row<OtherSiteReport>(from.view, from.keys, Row::kOther));
  if (out.record.follows()) {
    DRUMLIN_ASSIGN(const auto users,
                   read_value<UsersMeta>(from.view, from.keys.users_meta(), "table of users"));
    out.users_version = users.value_or(UsersMeta()).version;
  }
  if (get.with_cut) {
    DRUMLIN_ASSIGN(out.formers, site_row<FormerSites>(from.view, from.keys, Row::kFormers));
    DRUMLIN_ASSIGN(out.cut, site_row<Cut>(from.view, from.keys, Row::kCut));
  }
  if (!get.covering) return encode_value(out);
  const std::string rows = from.keys.site(Row::kKeptCuts);
  const auto cursor = from.view.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid() && !out.kept; cursor->next()) {
    DRUMLIN_ASSIGN(Cut cut, decode_value<Cut>(cursor->value(), "cut"));
    if (cut.covers(*get.covering) && (out.cut.shards.empty() || cut.covers(out.cut)))
      out.kept = std::move(cut);
  }
  DRUMLIN_TRY(cursor->status());
  return encode_value(out);
}

Result<std::string> answer(const Source& from, const GetShardSite& /*get*/) {
  return encode_value(ShardSiteView{from.state.site, from.locks.has_writers()});
}

}  // namespace drumlin::shard
