// PartitionWriter: writes saved versions into one partition of a bucket. Internal to the room.
#pragma once

#include <vector>
#include "backup/files.h"
#include "backup/node.h"

namespace drumlin::backup {

class PartitionWriter {
 public:
  // `node` and `medium` must outlive the writer.
  PartitionWriter(Node& node, Medium& medium, Partition to)
      : node_(node), medium_(medium), to_(std::move(to)) {}

  // Add the versions of a key oldest first. Small ones are buffered until flush(). Both yield.
  Status add(SavedVersion saved);
  Status flush();

 private:
  // `extended`: null, or the present object, whose parts are not written again.
  Status write_large(const SavedVersion& saved, const Version* extended);
  Result<shard::LargeBody> write_part(const SavedVersion& saved, const shard::ObjectPart& part,
                                      size_t& extent);

  Node& node_;
  Medium& medium_;
  const Partition to_;
  std::vector<SavedVersion> small_;
  uint64_t bytes_ = 0;
  Version last_large_;  // empty if another version came after it
};

}  // namespace drumlin::backup
