// What status, health rules and metrics say about the sites. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/schema.h"
#include "shard/site/record.h"

namespace drumlin::site {

struct Figures {
  // "none", "primary", "standby" or "fenced". A site keeps its name until a switch is complete.
  std::string_view role = "none";
  std::string_view step;  // "enrolling", "switching", "promoting", "detaching", "fencing"; or empty
  bool paired = false;    // it is a standby, or has one
  std::optional<Duration> lag;  // of the standby; nullopt: it has no complete copy
  // As the primary has measured them; nullopt: it has not, or the standby has no cut to compare.
  std::optional<uint64_t> waiting_bytes;
  std::optional<uint64_t> waiting_changes;
  std::optional<uint64_t> feed_room;  // bytes that the fullest shard can still record
  uint64_t feed_limit = 0;
  bool overflowed = false;
  bool other_keys = false;            // known only at the standby
  bool stops_writes = false;          // the lag exceeds `max_lag`
  shard::OtherSiteReport other = {};  // while it has a partner
};
Figures figures_of(const shard::SiteView& site, WallTime now);

// Such as `2 objects ("a/b", "a/c")`.
std::string in_words(const shard::Unreadable& unreadable);

// As GET /v1/site answers.
schema::Site describe(const shard::SiteView& site, WallTime now);

}  // namespace drumlin::site
