// RoundBackup: the backup of one bucket that only a round changes. It runs the product's commands,
// kills them at any access to the files, and runs a prune in the midst of another command.
//
// "backup": a command fails for a reason that does not pass, a listed cut cannot be read, or a
// prune removes a cut that it must keep.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "backup/files.h"
#include "sim/workload/rounds/round.h"

namespace drumlin::sim {

class RoundBackup {
 public:
  struct Cut {
    WallTime date{};
    bool continues = false;  // it has the changes since the cut before
  };

  RoundBackup(std::string bucket, uint32_t shards, Rng& rng);

  // Those that can be restored, by number.
  const std::map<uint64_t, Cut>& cuts() const { return cuts_; }

  // All yield. A run that fails may still add a cut.
  void save(RoundClient& client);
  void prune(RoundClient& client);
  // Restores the cut, or the moment `at` between it and the next, into the bucket `copy`. False:
  // all attempts were interrupted, the cut was pruned first, or the clocks have jumped.
  bool restore(RoundClient& client, const std::string& copy, uint64_t cut,
               std::optional<WallTime> at);

 private:
  class Files;
  void prune(RoundClient& client, backup::Medium& medium);
  void read_cuts(RoundClient& client);

  const std::string bucket_;
  const uint32_t shards_;
  std::string key_;  // empty: it is not encrypted
  size_t pack_bytes_ = 0;
  std::map<std::string, std::string> files_;
  std::map<uint64_t, Cut> cuts_;
  uint64_t must_keep_ = 1;  // the first cut that no prune has been allowed to remove
};

}  // namespace drumlin::sim
