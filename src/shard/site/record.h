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

  // A yielding site cannot know whether the primary takes writes again.
  bool follows() const { return role == SiteRole::kStandby || step == SiteStep::kYielding; }
  void fields(auto& a) {
    a(revision, role, step, epoch, pair, key, peer, max_lag, bytes_per_s, fill, attempt, verify,
      failure);
  }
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
  void fields(auto& a) { a(number, ended, items, differences, examples); }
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
  static constexpr bool kGrows = false;
  static constexpr Locking kLocks = Locking::kNone;
  static constexpr uint32_t kLevel = kSites;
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
  void fields(auto& a) { a(revision, record, moment, cut, only_forward, keep, report, contact); }
};
inline constexpr size_t kMaxKeptCuts = 1000;

// Passes the record to a shard. kAborted: the shard has a later revision.
struct SetSite {
  static constexpr bool kGrows = false;
  static constexpr Locking kLocks = Locking::kNone;
  static constexpr uint32_t kLevel = kSites;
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
  bool with_cut = false;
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
  void fields(auto& a) { a(record, moment, report, contact, level, cut, kept); }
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
