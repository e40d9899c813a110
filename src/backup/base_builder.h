// BaseBuilder: merges the cuts up to one into a base. Internal to the room.
#pragma once

#include <map>
#include <set>
#include "backup/files.h"
#include "backup/range_replay.h"

namespace drumlin::backup {

// All calls yield. kCorrupt: a file that the base needs is damaged or missing.
class BaseBuilder {
 public:
  // `files` must outlive the builder.
  BaseBuilder(Medium& files, size_t pack_bytes, size_t versions_at_once)
      : files_(files), pack_bytes_(pack_bytes), versions_at_once_(versions_at_once) {}

  // Decides which packs stay and which are copied, for a base at the cut `number`. Only reads.
  Status plan(const Cuts& cuts, uint64_t number);
  // Writes the packs of the base, as `run`. `copied_bytes` may be null. REQUIRES: plan() was OK.
  Status write_packs(uint64_t run, uint64_t* copied_bytes);

  // After plan() it has its packs and runs, except the new ones. After write_packs() it is whole.
  const Base& base() const { return base_; }
  // The bytes in new packs: an estimate after plan().
  uint64_t written_bytes() const { return written_bytes_; }

 private:
  Status collect_pages(const Cuts& cuts, std::set<uint64_t>& runs);
  Status each_range(const std::vector<Extent>& pages, const RangeReplay::Visit& visit);
  Status choose_packs(const std::map<PackId, uint64_t>& needed_bytes, std::set<uint64_t> runs);
  Status copy_bodies(std::vector<SavedVersion>& versions, PackWriter& packs);
  Status write_range(std::vector<SavedVersion> versions, PackWriter& packs, SavedPartition& to);

  Medium& files_;
  const size_t pack_bytes_;
  const size_t versions_at_once_;
  Base base_;  // until write_packs(), its partitions list the old pages from their last scan on
  std::set<PackId> copied_;
  uint64_t written_bytes_ = 0;
};

}  // namespace drumlin::backup
