// What shard 0 stores about the two sites: the record that decides the role, and the progress.
//
// The record changes by compare-and-set on its revision, and the other shards follow it (SetSite).
// They refuse commands of another revision, so a new revision also stops a deposed driver.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "shard/features.h"
#include "shard/site/cut.h"

namespace drumlin::shard {

// A change of roles that has begun. The leader of shard 0 completes it.
enum class SiteStep : uint8_t {
  kNone = 0,
  kEnrolling = 1,  // kFrozen: an empty cluster asks to become a standby
  kSwitching = 2,  // kStandby: it catches up. kFrozen: the primary waits for that
  kYielding = 3,   // kFrozen: the standby has all writes, and asks the primary to step down
  kPromoting = 4,  // kStandby
  kDetaching = 5,  // kStandby
  kFencing = 6,    // kAlone: the former primary has not heard of the promotion yet
};
constexpr bool is_valid(SiteStep step) {
  return step <= SiteStep::kFencing;
}

struct SiteRecord {
  uint64_t revision = 0;  // the version of the entry that wrote it
  SiteRole role = SiteRole::kAlone;
  SiteStep step = SiteStep::kNone;
  uint64_t epoch = 0;             // rises with each change of the primary
  std::string pair;               // names the two sites; it outlasts a detachment
  std::string key;                // signs the requests between them; empty: none are accepted
  std::vector<std::string> peer;  // URLs of the other site's API
  Duration max_lag{};             // of the standby, beyond which the primary takes no writes
  uint64_t bytes_per_s = 0;       // that the standby fetches; 0: no limit
  uint64_t fill = 0;              // rises at both sites when the standby starts its copy again
  uint64_t attempt = 0;           // names the latest switch
  uint64_t verify = 0;            // rises when an operator asks for a comparison
  std::string failure;            // why the latest step was given up
  // Names the history that this cluster continues. A standby has its primary's, and keeps it when
  // it takes over; a fork draws a new one. Only remotes with this Remote::owner are in use.
  uint64_t owner = 0;
  // Rises whenever another site may have written to the remotes what this one does not know of.
  uint64_t takeovers = 0;
  bool partner_fenced = false;  // as last heard
  uint64_t pairings = 0;        // rises when a site without a standby gets one
  // The id of the history's first primary; empty: this cluster. Every history that never forked has
  // the owner 0, so a directory from before a pairing recognises its successors only by this.
  std::string origin;
  bool operator==(const SiteRecord&) const = default;

  // A yielding site cannot know whether the primary takes writes again.
  bool follows() const { return role == SiteRole::kStandby || step == SiteStep::kYielding; }
  void fields(auto& a) {
    a(revision, role, step, epoch, pair, key, peer, max_lag, bytes_per_s, fill, attempt, verify,
      failure);
    a.added(1, owner, kFormerSites);
    a.added(2, takeovers, kFormerSites);
    a.added(3, partner_fenced, kFormerSites);
    a.added(4, pairings, kFormerSites);
    a.added(5, origin, kFormerSites);
  }
};

// A cluster that was paired with this one, or with one that this one has followed. It may return.
struct FormerSite {
  std::string pair;  // these three: as in SiteRecord
  std::string key;
  std::vector<std::string> peer;
  uint64_t epoch = 0;       // when the pair ended
  bool superseded = false;  // its standby was promoted. Else it was a standby, and was detached
  Cut kept = {};            // by that promotion
  bool fenced = false;      // as last heard
  uint64_t pairings = 0;    // as in SiteRecord, when the pair ended
  bool operator==(const FormerSite&) const = default;
  void fields(auto& a) {
    a(pair, key, peer, epoch, superseded, kept, fenced);
    a.added(1, pairings, kFormerSites);
  }
};
struct FormerSites {
  static constexpr size_t kMax = 8;
  std::vector<FormerSite> each;  // the oldest first
  bool operator==(const FormerSites&) const = default;
  void fields(auto& a) { a(each); }
};

// The objects that a site knows it cannot read.
struct Unreadable {
  static constexpr size_t kMaxNames = 10;
  uint64_t count = 0;              // a lower bound
  std::vector<std::string> names;  // of some, as "bucket/key"
  bool operator==(const Unreadable&) const = default;
  void fields(auto& a) { a(count, names); }
};

// What the other site has last said about itself. For operators.
struct OtherSiteReport {
  Unreadable unreadable;
  bool same_id = false;  // it has the id of this cluster, and so the same folder in each tier
  bool operator==(const OtherSiteReport&) const = default;
  void fields(auto& a) { a(unreadable, same_id); }
};

// The cut that the standby has published. A primary learns of it a little later.
struct SiteMoment {
  WallTime time{};       // as Cut::time; 0: there is none
  WallTime local{};      // the same or earlier, by this site's clocks
  uint64_t written = 0;  // these two: as in Cut
  uint64_t changes = 0;
  // The rest is only of a standby.
  uint64_t serial = 0;      // rises before any published row changes
  bool publishing = false;  // shards are applying the next cut
  WallTime next_local{};    // `local` of that cut
  WallTime published{};     // when the latest publication began

  bool exists() const { return time != WallTime(); }
  void fields(auto& a) {
    a(time, local, written, changes, serial, publishing, next_local, published);
  }
};

// What a primary has measured of the feeds of all its shards.
struct FeedReport {
  WallTime time{};       // 0: nothing is measured
  uint64_t written = 0;  // these two: as in Cut
  uint64_t changes = 0;
  uint64_t fullest = 0;  // bytes of one shard's feed
  uint64_t limit = 0;    // of that
  bool overflowed = false;
  std::string ring = {};  // the fingerprint of its encryption keys
  void fields(auto& a) { a(time, written, changes, fullest, limit, overflowed, ring); }
};

struct Verification {
  uint64_t number = 0;  // SiteRecord::verify
  WallTime ended{};     // 0: it runs
  uint64_t items = 0;
  uint64_t differences = 0;
  std::vector<std::string> examples;
  Unreadable unreadable = {};  // at the standby, when it ended
  void fields(auto& a) {
    a(number, ended, items, differences, examples);
    a.added(1, unreadable, kFormerSites);
  }
};

// For operators. No data depend on it.
struct SiteReport {
  FeedReport feed;         // at a standby: as of the last contact
  uint32_t comparing = 0;  // shards
  uint64_t received = 0;   // bytes since the cluster began to follow
  std::string problem;     // what has stopped the last attempt; empty: nothing
  Verification verification;
  bool other_history = false;  // the problem is SitePage::State::kOtherHistory
  bool other_keys = false;     // the primary has another key ring
  void fields(auto& a) {
    a(feed, comparing, received, problem, verification, other_history, other_keys);
  }
};

// Stores what is set. kAborted: the record has another revision. Reply::version is the revision
// after the command.
struct ChangeSite {
  static constexpr CommandTraits kTraits{"ChangeSite",    kSites,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t revision = 0;
  std::optional<SiteRecord> record = {};  // gets a new revision
  std::optional<SiteMoment> moment = {};
  // That of `moment`, or the one that is being published. At a fenced site: what its successor has
  // kept. Earlier cuts that were kept are removed; without shards, all are.
  std::optional<Cut> cut = {};
  bool only_forward = false;     // ignores `moment` and `cut` if the stored ones are later
  std::optional<Cut> keep = {};  // for a standby that catches up in steps
  std::optional<SiteReport> report = {};
  bool contact = false;  // the other site has just been heard
  std::optional<FormerSites> formers = {};
  std::optional<OtherSiteReport> other = {};
  void fields(auto& a) {
    a(revision, record, moment, cut, only_forward, keep, report, contact);
    a.added(1, formers, kFormerSites);
    a.added(2, other, kFormerSites);
  }
};
inline constexpr size_t kMaxKeptCuts = 1000;

// Passes the record to a shard. kAborted: the shard has a later revision.
struct SetSite {
  static constexpr CommandTraits kTraits{"SetSite",       kSites,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t revision = 0;
  SiteRole role = SiteRole::kAlone;
  uint64_t epoch = 0;
  uint64_t fill = 0;
  // A frozen shard that becomes a standby equals the other site's at this entry.
  std::optional<LogMark> start = {};

  // `cut`: as stored with the record.
  static SetSite of(const SiteRecord& record, const Cut& cut, uint32_t shard) {
    SetSite out{record.revision, record.role, record.epoch, record.fill};
    if (record.role == SiteRole::kStandby && shard < cut.shards.size())
      out.start = cut.shards[shard].at;
    return out;
  }
  void fields(auto& a) { a(revision, role, epoch, fill, start); }
};

// Query of shard 0.
struct GetSite {
  bool with_cut = false;  // and with the former sites
  // Asks for the oldest kept cut that has these entries.
  std::optional<std::vector<PreparedAt>> covering = {};
  void fields(auto& a) { a(with_cut, covering); }
};
struct SiteView {
  SiteRecord record;
  SiteMoment moment;
  SiteReport report;
  WallTime contact{};  // 0: never
  uint32_t level = 0;  // of shard 0
  Cut cut;
  std::optional<Cut> kept;
  FormerSites formers = {};
  OtherSiteReport other = {};
  uint64_t users_version = 0;  // of a standby's table of users; 0: not known
  void fields(auto& a) {
    a(record, moment, report, contact, level, cut, kept);
    a.added(1, formers);
    a.added(2, other);
    a.added(3, users_version);
  }
};

// Query of any shard.
struct GetShardSite {
  void fields(auto& /*a*/) {}
};
struct ShardSiteView {
  ShardSite site;
  bool has_writers = false;  // a prepared transaction may still change keys
  void fields(auto& a) { a(site, has_writers); }
};

}  // namespace drumlin::shard
