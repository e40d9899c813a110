// Relocation: empties the drives that are leaving (DriveSet::is_leaving()), and removes duplicates,
// which a drive brings when it returns after its files were fetched again.
#pragma once

#include <cstdint>
#include <set>
#include <utility>

#include "drives/body_files.h"

namespace drumlin::drives {

class Relocation {
 public:
  // `files` must outlive it. `throttle` limits the rate of all moves.
  Relocation(Runtime& runtime, BodyFiles& files, uint32_t shards, BodyFiles::Throttle throttle)
      : runtime_(runtime), files_(files), shards_(shards), throttle_(std::move(throttle)) {}

  // Works until `stop`, in a fiber of its own: after each change of the drives, and when any
  // listing has found duplicates.
  void run(Cancellation& stop);
  // Whether all files are where they should be.
  bool done() const { return done_at_ == files_.drives().changes(); }

 private:
  bool pass(const Cancellation& stop);
  bool relocate(uint32_t shard, std::set<DrivePtr>& busy, const Cancellation& stop);

  Runtime& runtime_;
  BodyFiles& files_;
  const uint32_t shards_;
  const BodyFiles::Throttle throttle_;
  uint64_t done_at_ = 0;  // DriveSet::changes() when the last pass without work began
};

}  // namespace drumlin::drives
