#include "backup/prune.h"
#include <fmt/format.h>
#include <algorithm>
#include <set>
#include "backup/base_builder.h"
#include "backup/header.h"
#include "backup/hold.h"
#include "backup/time/dates.h"
#include "base/text/text.h"

namespace drumlin::backup {
namespace {

Status another_prune() {
  return {Code::kAborted,
          "another prune of this backup is running, or has just run: repeat the command later"};
}

class Pruner {
 public:
  Pruner(Runtime& runtime, OpenBackup& backup, const PruneOptions& options)
      : runtime_(runtime), backup_(backup), files_(backup.files()), options_(options) {}

  Result<Pruned> run() {
    const Status done = plan_and_delete();
    if (done.ok()) return out_;
    if (marker_) remove_own_files();
    if ((!done.is(Code::kCorrupt) && !done.is(Code::kNotFound)) || cuts_.last == 0) return done;
    // The files that seem to be missing may have been deleted by another prune, also the one that
    // this prune was writing.
    DRUMLIN_ASSIGN(const auto newest, newest_base(files_));
    return newest != cuts_.base ? another_prune() : done;
  }

 private:
  using Kind = FileName::Kind;

  Status plan_and_delete() {
    DRUMLIN_TRY(choose_first_cut());
    DRUMLIN_TRY(check_no_restore());
    DRUMLIN_ASSIGN(const auto unfinished, unfinished_prune());
    // Only a later base makes sure that an unfinished prune never takes effect.
    if (out_.first > cuts_.first || unfinished) {
      DRUMLIN_TRY(options_.dry_run ? plan_base(unfinished) : write_base(unfinished));
    } else if (cuts_.base) {
      DRUMLIN_ASSIGN(base_, read_base(files_, *cuts_.base));
    }
    DRUMLIN_ASSIGN(const auto unneeded, find_unneeded());
    if (!options_.dry_run) DRUMLIN_TRY(check_may_delete());
    for (const StoredFile& file : unneeded) {
      if (!options_.dry_run) DRUMLIN_TRY(files_.remove(file.path));
      ++out_.deleted_files;
      out_.deleted_bytes += file.size;
    }
    return {};
  }

  Status choose_first_cut() {
    DRUMLIN_ASSIGN(cuts_, read_cuts(files_));
    if (cuts_.last == 0)
      return {Code::kInvalidArgument, "the backup has no cut: its first run has not ended"};
    DRUMLIN_ASSIGN(const Manifest latest, read_cut(files_, cuts_, cuts_.last));
    out_.last = cuts_.last;
    out_.first =
        cuts_.last + 1 - std::clamp<uint64_t>(options_.keep_last, 1, cuts_.last + 1 - cuts_.first);
    if (options_.keep_within) {
      // Neither a backup that has stopped nor a clock that is ahead may shorten the period. This
      // process and the nodes may share one clock, but only they know that it has jumped.
      const WallTime end = std::min(
          {latest.date(), latest.earliest.value_or(latest.date()), runtime_.clock().wall()});
      DRUMLIN_ASSIGN(const uint64_t by_age, first_cut_for(end - *options_.keep_within, latest));
      out_.first = std::min(out_.first, by_age);
    }
    out_.removed_cuts = out_.first - cuts_.first;
    DRUMLIN_ASSIGN(const Manifest first, read_cut(files_, cuts_, out_.first));
    out_.first_time = first.date();
    return check_no_cut_is_missing(files_, out_.first);
  }

  // A cut that is dated a year ahead must not keep all later ones for that year.
  Result<uint64_t> first_cut_for(WallTime from, const Manifest& latest) {
    if (latest.date() < latest.time) {
      auto found = cut_before(files_, cuts_, from, runtime_.clock().wall(), {});
      if (!found.is(Code::kInvalidArgument)) return found;
    }
    return last_cut_until(files_, cuts_, from);
  }

  Status check_no_restore() {
    DRUMLIN_ASSIGN(const auto holds, list_files(files_, Kind::kHold));
    for (const StoredFile& hold : holds) {
      if (has_expired(hold.name, runtime_.clock().wall())) continue;
      return {Code::kAborted,
              fmt::format("a restore is reading the backup: repeat the command when it has ended. "
                          "If it was interrupted, wait an hour, or delete the backup's file {}",
                          hold.path)};
    }
    return {};
  }

  // The marker of the latest prune, if that comes after the base in use.
  Result<std::optional<FileName>> unfinished_prune() {
    DRUMLIN_ASSIGN(const auto markers, list_files(files_, Kind::kPruneMarker));
    std::optional<FileName> out;
    for (const StoredFile& marker : markers) {
      if (marker.temporary || (cuts_.base && !precedes(*cuts_.base, marker.name))) continue;
      if (!out || precedes(*out, marker.name)) out = marker.name;
    }
    return out;
  }

  FileName next_marker(const std::optional<FileName>& unfinished) {
    const uint64_t latest = unfinished.value_or(cuts_.base.value_or(FileName())).number;
    return {Kind::kPruneMarker, latest + 1, runtime_.secure_u64()};
  }

  void use_base(const BaseBuilder& builder, const FileName& marker) {
    base_ = builder.base();
    cuts_.base = FileName{Kind::kBase, marker.number, marker.run, out_.first};
    out_.written_bytes = builder.written_bytes();
  }

  Status plan_base(const std::optional<FileName>& unfinished) {
    BaseBuilder builder(files_, options_.pack_bytes, options_.versions_at_once);
    DRUMLIN_TRY(builder.plan(cuts_, out_.first));
    use_base(builder, next_marker(unfinished));
    ++out_.deleted_files;  // the marker of the real prune
    return {};
  }

  Status write_base(const std::optional<FileName>& unfinished) {
    const FileName marker = next_marker(unfinished);
    marker_ = marker;
    DRUMLIN_TRY(files_.create(marker.text(), {}));
    // An earlier prune either sees the marker and deletes nothing, or its base is found now.
    DRUMLIN_TRY(choose_first_cut());
    if (cuts_.base && precedes(marker, *cuts_.base)) return another_prune();
    BaseBuilder builder(files_, options_.pack_bytes, options_.versions_at_once);
    DRUMLIN_TRY(builder.plan(cuts_, out_.first));
    DRUMLIN_TRY(builder.write_packs(marker.run, options_.copied_bytes));
    DRUMLIN_TRY(check_no_restore());
    DRUMLIN_TRY(backup_.raise_format());
    marker_.reset();  // even a write that reports a failure may have created the base
    use_base(builder, marker);
    return backup::write_base(files_, *cuts_.base, base_);
  }

  // So that a prune that fails, perhaps on a full disk, does not leave the backup larger.
  void remove_own_files() {
    const auto packs = list_files(files_, Kind::kPack);
    if (!packs.ok()) return;
    for (const StoredFile& pack : *packs) {
      if (pack.name.run == marker_->run && !files_.remove(pack.path).ok()) return;
    }
    files_.remove(marker_->text()).ignore();  // the next prune copes with it
  }

  // A prune that comes after the base may be building on an older one, whose files must stay. Its
  // marker is deleted only after its base exists, so markers are listed first.
  Status check_may_delete() {
    DRUMLIN_ASSIGN(const auto unfinished, unfinished_prune());
    DRUMLIN_ASSIGN(const auto newest, newest_base(files_));
    if (unfinished || newest != cuts_.base) return another_prune();
    return check_no_restore();
  }

  // What is known of the runs that wrote files.
  struct Runs {
    std::set<uint64_t> closed;    // their packs are needed only if the base lists them
    std::set<uint64_t> finished;  // they write no more packs, so their markers are not needed
  };

  Status classify_backup_run(const FileName& marker, Runs& runs) {
    if (marker.number > cuts_.last) return {};  // it may still add its cut
    if (marker.number > base_.manifest.number) {
      DRUMLIN_ASSIGN(const Manifest cut, read_manifest(files_, marker.number));
      if (cut.runs().contains(marker.run)) {
        runs.finished.insert(marker.run);
        return {};
      }
    }
    runs.closed.insert(marker.run);
    return {};
  }

  // In the order of deletion. Markers come last, because they prove whose the packs are.
  Result<std::vector<StoredFile>> find_unneeded() {
    Runs runs{{base_.runs.begin(), base_.runs.end()}, {base_.runs.begin(), base_.runs.end()}};
    std::vector<StoredFile> out;
    DRUMLIN_ASSIGN(const auto bases, list_files(files_, Kind::kBase));
    for (const StoredFile& base : bases) {
      if (!cuts_.base || !precedes(base.name, *cuts_.base)) continue;
      runs.finished.insert(base.name.run);
      runs.closed.insert(base.name.run);
      out.push_back(base);
    }
    DRUMLIN_ASSIGN(auto markers, list_files(files_, Kind::kRunMarker));
    for (const StoredFile& marker : markers)
      DRUMLIN_TRY(classify_backup_run(marker.name, runs));
    DRUMLIN_ASSIGN(const auto prunes, list_files(files_, Kind::kPruneMarker));
    for (const StoredFile& marker : prunes) {
      if (!cuts_.base || precedes(*cuts_.base, marker.name)) continue;
      runs.closed.insert(marker.name.run);
      markers.push_back(marker);
    }
    const std::set<PackId> needed(base_.packs.begin(), base_.packs.end());
    const auto take = [&](Kind kind, const auto& is_unneeded) -> Status {
      DRUMLIN_ASSIGN(const auto listed, list_files(files_, kind));
      std::ranges::copy_if(listed, std::back_inserter(out), is_unneeded);
      return {};
    };
    DRUMLIN_TRY(take(Kind::kPack, [&](const StoredFile& pack) {
      return runs.closed.contains(pack.name.run) &&
             (pack.temporary || !needed.contains(pack_id_of(pack.name)));
    }));
    DRUMLIN_TRY(take(Kind::kCut, [&](const StoredFile& cut) {
      return cut.name.number < base_.manifest.number;
    }));
    DRUMLIN_TRY(take(Kind::kHold, [&](const StoredFile& hold) {
      return has_expired(hold.name, runtime_.clock().wall());
    }));
    std::ranges::copy_if(markers, std::back_inserter(out), [&](const StoredFile& marker) {
      return runs.finished.contains(marker.name.run);
    });
    return out;
  }

  Runtime& runtime_;
  OpenBackup& backup_;
  Medium& files_;
  const PruneOptions& options_;
  Cuts cuts_;
  Base base_;                       // that of cuts_.base; without one it is empty, with number 0
  std::optional<FileName> marker_;  // of this prune, while its base certainly does not exist
  Pruned out_;
};

}  // namespace

Result<Pruned> prune(Runtime& runtime, Medium& medium, const PruneOptions& options) {
  DRUMLIN_ASSIGN(OpenBackup backup, OpenBackup::open(runtime, medium, options.key));
  return Pruner(runtime, backup, options).run();
}

Result<Duration> parse_period(std::string_view text) {
  constexpr uint64_t kDay = 86'400;
  constexpr std::pair<char, uint64_t> kUnits[] = {{'s', 1}, {'m', 60}, {'h', 3600}, {'d', kDay}};
  for (const auto& [unit, seconds] : kUnits) {
    if (!text.ends_with(unit)) continue;
    const uint64_t count = parse_unsigned(text.substr(0, text.size() - 1)).value_or(0);
    if (count > 0 && count <= 36'500 * kDay / seconds)
      return Duration(std::chrono::seconds(static_cast<int64_t>(count * seconds)));
  }
  return Status(Code::kInvalidArgument,
                "give a number of seconds, minutes, hours or days, from 1s to 36500d, such as 90s, "
                "15m, 36h or 30d");
}

}  // namespace drumlin::backup
