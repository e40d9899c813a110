// The result of salvage for one shard.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/strong_id.h"

namespace drumlin::salvage {

// A key range of a bucket whose rows were unreadable on every replica. Objects in it that are not
// in the log either are lost, or have reverted to an earlier state. Their names are not known.
struct LostRange {
  std::string bucket;  // empty: buckets whose names are lost too
  std::string after;   // empty: from the first key
  std::string before;  // empty: to the last key
  // The number of objects that the bucket has lost in this shard, if known.
  std::optional<uint64_t> missing;
};

// Keys of a bucket whose earlier versions and delete markers were unreadable on every replica.
// These may be lost, have an earlier lock, or be back although they were deleted.
struct LostVersions {
  std::string bucket;
  std::string first;  // empty: from the first key
  std::string last;   // empty: to the last key
};

struct Losses {
  std::vector<std::string> objects;  // their rows were found, but not their bodies
  std::vector<LostRange> ranges;
  std::vector<LostVersions> versions;
  uint64_t entries = 0;  // lost log entries whose effects no replica has
  std::vector<std::string> notes;
};

struct ShardReport {
  uint32_t shard = 0;
  LogIndex applied;
  bool exact = false;  // the rows are proven to be those after that entry
  // False: the shard is left without a state, because a replica whose directory was not given may
  // still have the lost data, and would discard it in favour of this state.
  bool written = false;
  uint64_t objects = 0;  // restored ones, with versions and parts
  Losses losses;

  bool complete() const { return exact && losses.objects.empty(); }
  // Lines for an operator.
  std::string describe_losses() const;
};

}  // namespace drumlin::salvage
