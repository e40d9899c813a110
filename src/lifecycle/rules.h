// Lifecycle rules of buckets: which objects, versions and uploads are to be deleted or moved, and
// when. https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lifecycle-mgmt.html
//
// As in S3, days are counted from the object's date and rounded up to the next midnight UTC. The
// caller gives the length of a day, so that tests can use short ones. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/time.h"

namespace drumlin::lifecycle {

using Tags = std::vector<std::pair<std::string, std::string>>;

struct Filter {
  std::string prefix;
  Tags tags;                            // all must match
  std::optional<uint64_t> larger_than;  // both in bytes
  std::optional<uint64_t> smaller_than;

  bool fits(std::string_view key) const { return key.starts_with(prefix); }
  bool fits(std::string_view key, uint64_t size) const;
  bool fits(const Tags& of_object) const;
};

// A move to a tier.
struct Transition {
  std::string tier;
  uint32_t days = 0;             // 0 without a date: at once
  std::optional<WallTime> date;  // only for the current version
  bool noncurrent = false;       // counted from when the version became noncurrent
  uint32_t keeps = 0;            // number of newest noncurrent versions that stay
};

struct Rule {
  std::string id;
  bool enabled = false;
  Filter filter;
  // Expiration of the current version. At most one of the two is set.
  std::optional<uint32_t> days;
  std::optional<WallTime> date;
  bool expired_delete_markers = false;  // markers without any other version
  // Counted from when a version became noncurrent. The newest `keeps` of them are retained.
  std::optional<uint32_t> noncurrent_days;
  uint32_t keeps = 0;
  std::optional<uint32_t> upload_days;  // for incomplete multipart uploads
  std::vector<Transition> transitions;
};
using Rules = std::vector<Rule>;

// The form in BucketRecord::configuration: the rules and their original document.
std::string encode(const Rules& rules, std::string_view document);
struct StoredRules {
  Rules rules;
  std::string_view document;  // points into the decoded bytes
};
// kCorrupt; kUnsupported if a later release wrote it.
Result<StoredRules> decode(std::string_view bytes);

// Stands for all times that WallTime cannot hold, from the year 2262 on.
inline constexpr WallTime kNeverDue = WallTime::max();

// The midnight UTC at which an action is due, `days` after `since`; or kNeverDue.
WallTime due(WallTime since, uint32_t days, Duration day);

// When the current version expires, and by which rule. `tags` is null if they are unknown. Rules
// that filter by tags are then skipped, as are rules that are never due.
struct Expiry {
  WallTime at{};
  std::string rule;
  bool operator==(const Expiry&) const = default;
};
std::optional<Expiry> expiry(const Rules& rules, std::string_view key, uint64_t size,
                             WallTime modified, const Tags* tags, Duration day);

// As at Amazon, smaller objects are moved only by a rule that has a minimum of its own.
inline constexpr uint64_t kMinTransitionBytes = 128 << 10;

struct Version {
  std::string_view key;
  uint64_t size = 0;
  WallTime since{};    // its date, or when it became noncurrent
  uint32_t place = 0;  // 0: it is the current version; 1: the newest noncurrent one
};
// The tier of the transition that became due last. Empty: none is due. If `tags` is null, rules
// count as if their tags matched.
std::string_view due_tier(const Rules& rules, const Version& version, const Tags* tags,
                          WallTime now, Duration day);

}  // namespace drumlin::lifecycle
