// What the clients and the drills of RemoteWorkload share. Internal to sim/sites/remotes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/sites/client.h"
#include "xml/element.h"

namespace drumlin::sim {

inline constexpr char kMirrored[] = "/v1/s3/mirrored";
inline constexpr char kBypassHeader[] = "x-amz-bypass-governance-retention";
inline constexpr uint32_t kRemoteKeys = 5;  // in use at a time; the bucket "cold" has twice as many

// Some have several chunks, and some are too small to be moved.
std::string remote_content(uint64_t number);
// An object is one content, or several after appends.
bool is_whole(std::string_view bytes);

// A lifecycle configuration with these actions for all objects.
std::string moving_rule(std::string_view actions);
std::string legal_hold_document(bool holds);
// Of the resync of the first destination.
std::string resync_target();
std::vector<XmlElement> versions_in(const SiteClient::Answer& listing);
// Of a version of kMirrored.
std::string target_of_version(const XmlElement& version);
// Yields.
void put_until_ok(SiteClient& client, uint32_t site, const std::string& target,
                  std::string_view body);

}  // namespace drumlin::sim
