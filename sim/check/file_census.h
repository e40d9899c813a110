// FileCensus: when all faults have ended, the simulated disks must come to hold exactly the body
// files that the committed rows ask for. Evaluates "files". It requires that
//
//   - each node uses all its working drives, and has emptied those that should have no files;
//   - every fragment exists once, intact, and with no more bytes than its share and a trailer;
//   - all but small bodies have the cluster's scheme, and no slot is moving or on an inactive node;
//   - no garbage and no partial file remains, after the time that the product may take for that;
//   - the nodes then report no backlog and no lost redundancy.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "sim/check/stored_bodies.h"

namespace drumlin::sim {

class FileCensus {
 public:
  // Adds a condition to Cluster::unconverged() if the plan has drives or coding. The arguments must
  // outlive the census, and the census the last such call.
  FileCensus(World& world, const Plan& plan, Cluster& cluster);

 private:
  // Each of these says what is wrong; empty: nothing.
  std::string count(Cluster::Nodes set);
  std::string unused_drive(uint32_t node) const;
  std::string wrong_file(uint32_t node, const std::map<uint32_t, ShardBodies>& shards,
                         Cluster::Nodes set);
  std::string old_partial(uint32_t node, const StoredFile& file);
  std::string missing_fragment(const ShardBodies& bodies, const shard::LargeBody& body,
                               Cluster::Nodes set) const;
  std::string unfinished(const ShardBodies& bodies, Cluster::Nodes set) const;
  std::string false_alarm(uint32_t node) const;
  bool can_finish(Cluster::Nodes set) const;
  bool may_hide_damage(uint32_t node) const;

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  // The boot in which each partial file was first seen, and when. Not by path, because a node may
  // begin a file of the same name after its next start.
  std::map<std::shared_ptr<Inode>, std::pair<uint64_t, Instant>> partials_;
};

}  // namespace drumlin::sim
