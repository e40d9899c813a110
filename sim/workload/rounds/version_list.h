// What the rounds on buckets share: their setup, and ListObjectVersions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/workload/rounds/round.h"

namespace drumlin::sim {

inline constexpr std::string_view kSourceDateHeader = "x-amz-drumlin-source-modified";

// `bucket` is "/NAME". Each yields, and returns whether the change was made.
bool set_versioning(RoundClient& client, const std::string& bucket, bool enabled);
// `rule`: the XML of a default retention, or empty.
bool enable_object_lock(RoundClient& client, const std::string& bucket, std::string_view rule);

// "KEY ID", with " marker" for a delete marker.
std::string version_line(std::string_view key, std::string_view id, bool marker);

struct VersionList {
  std::vector<std::string> versions;  // as version_line(), in the order of the list
  std::vector<std::string> prefixes;
};
// Follows all pages of `max_keys` items. Yields.
std::optional<VersionList> list_all_versions(RoundClient& client, const std::string& bucket,
                                             uint64_t max_keys, bool with_delimiter);

}  // namespace drumlin::sim
