// DiskOwners: verifies that each row in a node's kv and each file on its disk has an owner
// ("owners"). For a node at rest: until then it may still be removing some.
//
//   rows        of the present generation of a shard that the node holds, with an owner there
//               (shard/invariants/row_owners.h); or chunks, which the checker "chunks" judges
//   wal/        see Cluster::unknown_log_files()
//   kv/         RocksDB's kinds of files
//   segments/   known to the engine, which frees them only when that pays
//   bodies/     the file of a row; or of one that was removed since the start, for the same reason
//   the others  the superblock and the two files of hard states
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "kv/api/kv.h"
#include "node/node.h"
#include "sim/runtime/disk.h"

namespace drumlin::sim {

class DiskOwners {
 public:
  // Wraps the RocksDB of a new start of the node, to see which rows of bodies it removes. Must
  // outlive the result.
  std::unique_ptr<kv::Kv> watch(std::unique_ptr<kv::Kv> store);

  // The node may go on listing this file, which a fault has removed, until it frees its space.
  void taken_away(const std::string& path) { taken_away_.insert(path); }

  // The first row or file without an owner; empty if there is none, or if rows are damaged. Blocks
  // for the disk. `recorded`: see shard::check_row_owners().
  std::string find_unowned(node::Node::Parts& parts, const SimDisk& disk,
                           const std::optional<std::set<uint64_t>>& recorded) const;

 private:
  Result<std::string> unowned_body_file(const kv::View& view, const SimDisk& disk) const;

  std::set<std::string> removed_;  // keys of pieces
  std::set<std::string> taken_away_;
};

}  // namespace drumlin::sim
