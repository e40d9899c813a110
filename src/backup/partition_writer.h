// PartitionWriter: writes saved versions into one partition of a bucket. Internal to the room.
#pragma once

#include <optional>
#include <vector>
#include "backup/files.h"
#include "backup/node.h"

namespace drumlin::backup {

class PartitionWriter {
 public:
  // `node` and `medium` must outlive the writer.
  PartitionWriter(Node& node, Medium& medium, Partition to)
      : node_(node), medium_(medium), to_(std::move(to)) {}

  // Add versions as Replay::take() has them. Small ones are buffered until flush(). Both yield.
  Status add(SavedVersion saved);
  Status flush();

 private:
  // The beginning of a version that the present object has already.
  struct Written {
    std::optional<uint64_t> rank;  // of that object; nothing: there is no such beginning
    size_t parts = 0;
    size_t extents = 0;
  };
  Status write_large(const SavedVersion& saved, const Written& written);
  Result<shard::LargeBody> write_part(const SavedVersion& saved, const shard::ObjectPart& part,
                                      size_t& extent);

  Node& node_;
  Medium& medium_;
  const Partition to_;
  std::vector<SavedVersion> small_;
  uint64_t bytes_ = 0;
  SavedVersion last_large_;  // with all its parts
};

}  // namespace drumlin::backup
