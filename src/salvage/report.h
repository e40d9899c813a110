// What salvage says about a shard.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/strong_id.h"

namespace drumlin::salvage {

// Keys of a bucket whose rows were unreadable on every replica. Objects among them that the log
// does not have either are gone, or are back at an earlier state. Their names are not known.
struct LostRange {
  std::string bucket;  // empty: any bucket of which even the name is lost
  std::string after;   // empty: from the first key
  std::string before;  // empty: to the last key
  // How many objects fewer the bucket has in this shard than it had, if that is known.
  std::optional<uint64_t> missing;
};

struct Losses {
  std::vector<std::string> objects;  // whose rows were found, and whose bodies were not
  std::vector<LostRange> ranges;
  uint64_t entries = 0;  // of the log, whose effects no replica has either
  std::vector<std::string> notes;
};

struct ShardReport {
  uint32_t shard = 0;
  LogIndex applied;
  bool exact = false;  // the rows are proven to be those after that entry
  // False: something is lost that a replica whose directory was not given may still have, and would
  // give up for this state. The shard is left without a state.
  bool written = false;
  uint64_t objects = 0;  // restored ones, with versions and parts
  Losses losses;

  bool complete() const { return exact && losses.objects.empty(); }
  // Lines for an operator.
  std::string describe_losses() const;
};

}  // namespace drumlin::salvage
