// What a shard knows of its site's role. It is part of State, so every command can test it without
// reading a row. site/site.h explains the whole mechanism.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace drumlin::shard {

enum class SiteRole : uint8_t {
  kAlone = 0,    // takes writes, and has no standby
  kPrimary = 1,  // takes writes, and records them for a standby
  kFrozen = 2,   // takes no writes while the roles change
  kStandby = 3,
  kFenced = 4,  // a former primary that has heard of its successor
};
constexpr bool is_valid(SiteRole role) {
  return role <= SiteRole::kFenced;
}
constexpr bool takes_writes(SiteRole role) {
  return role == SiteRole::kAlone || role == SiteRole::kPrimary;
}
// Transactions that were prepared before a site stopped taking writes still finish.
constexpr bool keeps_feed(SiteRole role) {
  return role != SiteRole::kAlone && role != SiteRole::kStandby;
}

// One entry of one history (time/eras.h).
struct LogMark {
  uint64_t index = 0;
  uint64_t base = 0;
  bool operator==(const LogMark&) const = default;

  uint64_t version() const { return index + base; }
  void raise_to(const LogMark& other) {
    if (other.index > index) *this = other;
  }
  void fields(auto& a) { a(index, base); }
};

// The site feed of a primary's shard (feed.h).
struct SiteFeedState {
  uint64_t since = 0;    // it has the changes of all entries after this one
  uint64_t trimmed = 0;  // it has no row up to this entry
  uint64_t newest = 0;   // no later entry has changed an item
  uint64_t bytes = 0;    // of its rows
  uint64_t saved = 0;    // the standby has the bodies up to this ObjectRecord::version
  // These two only grow, so that the difference between two cuts is the work between them.
  uint64_t written = 0;   // bytes of rows and of new bodies
  uint64_t changes = 0;   // items
  bool salvaged = false;  // with losses, since the standby began its copy
  bool operator==(const SiteFeedState&) const = default;
  void fields(auto& a) { a(since, trimmed, newest, bytes, saved, written, changes, salvaged); }
};

// How far a standby's shard has copied the primary's. Both marks are of the primary's log.
struct CopyProgress {
  std::optional<std::string> scan = {};  // a comparison goes on after the item of this name
  LogMark cursor = {};                   // the feed is staged up to here; 0: not begun
  LogMark horizon = {};  // staged rows show entries up to here, so no earlier cut may be published
  bool operator==(const CopyProgress&) const = default;
  void fields(auto& a) { a(scan, cursor, horizon); }
};

struct CopyState {
  uint64_t fill = 0;  // SiteRecord::fill, for which `progress` counts
  CopyProgress progress = {};
  // In the keys of staged rows. Each publication has a new one, so that no cursor has to skip the
  // deleted rows of earlier ones.
  uint64_t generation = 0;
  uint64_t staged = 0;      // rows
  bool publishing = false;  // some of them are applied, and others not yet
  bool compared = false;    // a comparison has staged since the last publication
  // A shard that accepts a loss of entries goes back silently. These two let the driver notice.
  uint64_t steps = 0;  // Stage commands so far
  uint64_t shown = 0;  // the published rows have all changes up to this entry of the primary
  bool operator==(const CopyState&) const = default;
  void fields(auto& a) {
    a(fill, progress, generation, staged, publishing, compared, steps, shown);
  }
};

struct ShardSite {
  uint64_t revision = 0;  // these three: as in SiteRecord; 0: there never was a second site
  SiteRole role = SiteRole::kAlone;
  uint64_t epoch = 0;
  uint64_t floor = 0;  // new versions are at least this, and so above those of the other site
  SiteFeedState feed = {};
  CopyState copy = {};
  bool operator==(const ShardSite&) const = default;

  // After rows were lost, or changed without an entry. A lower revision stops the standby's driver.
  void forget_progress(uint64_t applied) {
    if (keeps_feed(role)) feed.since = feed.newest = applied;
    copy.shown = 0;  // after a promotion it is the proof that a fail-back asks for
    if (role != SiteRole::kStandby) return;
    // The horizon stays: it reveals a primary that has gone back behind the rows that are left.
    copy.progress = {"", {}, copy.progress.horizon};
    revision = 1;
  }
  // No object has a higher version, and the next entry has. `version`: that of the last entry.
  uint64_t below_next(uint64_t version) const { return floor > version ? floor - 1 : version; }
  // Whether the shard may hold what another cluster has numbered by the indexes of its log.
  bool has_changed_hands() const { return epoch > 1; }
  void fields(auto& a) { a(revision, role, epoch, floor, feed, copy); }
};

}  // namespace drumlin::shard
