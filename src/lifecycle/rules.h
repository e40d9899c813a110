// Lifecycle rules of buckets: which objects, versions and uploads are to be deleted, and when.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lifecycle-mgmt.html
//
// As at Amazon, a time is counted from the object's own date and rounded up to the next midnight UTC.
// How long a day is, is the caller's: tests have short ones. Pure.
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
  Tags tags;                            // all of them
  std::optional<uint64_t> larger_than;  // bytes, as the next one
  std::optional<uint64_t> smaller_than;

  bool fits(std::string_view key) const { return key.starts_with(prefix); }
  bool fits(std::string_view key, uint64_t size) const;
  bool fits(const Tags& of_object) const;
};

struct Rule {
  std::string id;
  bool enabled = false;
  Filter filter;
  // Of the present object, one of the two.
  std::optional<uint32_t> days;
  std::optional<WallTime> date;
  bool lonely_markers = false;  // delete markers without any other version
  // Of versions that are no longer present, since when they are not; but for the latest `keeps` of them.
  std::optional<uint32_t> noncurrent_days;
  uint32_t keeps = 0;
  std::optional<uint32_t> upload_days;  // of uploads that have not ended
};
using Rules = std::vector<Rule>;

// As BucketRecord::configuration keeps them, together with the document that they came in.
std::string encode(const Rules& rules, std::string_view document);
struct Kept {
  Rules rules;
  std::string_view document;  // of the bytes that were decoded
};
// kCorrupt; kUnsupported: of a later release.
Result<Kept> decode(std::string_view bytes);

// Stands for all times that WallTime cannot hold, from the year 2262 on.
inline constexpr WallTime kNeverDue = WallTime::max();

// The midnight UTC at which an action is due, `days` after `since`; or kNeverDue.
WallTime due(WallTime since, uint32_t days, Duration day);

// When the present object is to be deleted, by the first rule to do so. `tags`: nothing if they are
// not known; then rules that ask for them are passed over, as are rules that are never due.
struct Expiry {
  WallTime at{};
  std::string rule;
  bool operator==(const Expiry&) const = default;
};
std::optional<Expiry> expiry(const Rules& rules, std::string_view key, uint64_t size,
                             WallTime modified, const Tags* tags, Duration day);

}  // namespace drumlin::lifecycle
