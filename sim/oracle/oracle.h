// Oracle: knows where every intact copy and fragment lies, also on drives that are unmounted or
// broken, and on nodes that are off. Faults ask it before they destroy anything, and it never lets
// them take what a body or a committed entry needs. So each loss is caused by Drumlin:
//
//   recoverable  a node deletes a file, or an entry switches to other files, and a body can then
//                not be recovered any more
//
// The other half of the promise, that all can be read once the drives and nodes are back, is
// checked by the workloads when the operator has finished (advised_operator.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/oracle/shard_files.h"

namespace drumlin::sim {

class Oracle {
 public:
  // Audits all bodies each second until the world ends.
  Oracle(World& world, const Plan& plan, Cluster& cluster);

  // -- Where the data is.

  // A data drive that is in no bay. `bay`: where it belongs; 0: its node has given it up.
  struct Shelved {
    DevicePtr device;
    uint32_t node = 0;
    uint32_t bay = 0;
  };
  std::vector<Shelved>& shelf() { return shelf_; }
  std::vector<Storage> storages() const;
  // Nothing: the shard's rows are not known.
  std::optional<ShardFiles> files_of(uint32_t shard) const;
  // Some engines keep copies in the key-value store, and so does a replica that does not know yet
  // that all nodes support files. A look is expensive, and sees only nodes that run.
  void look_for_rows(uint32_t node, uint32_t shard);
  bool is_in_rows(uint32_t node, const drives::FileId& id) const;
  // Names a body that would be lost without these files, or "" if no body would be.
  std::string body_lost_without(const FileFilter& gone);

  // -- What faults may destroy.

  // Whether no body needs these files, now or after the entries that are under way. REQUIRES: they
  // have been out of reach for so long that no node still acts on an earlier look at them.
  bool may_destroy(const FileFilter& gone);
  // Whether one file of a node may be damaged without notice. A node may have just seen it, so its
  // shard must be at rest, and the other files must be enough where they belong.
  bool may_damage(uint32_t node, const drives::FileId& id) const;
  // Whether other nodes have all committed entries of the node's shards.
  bool others_have_the_logs(uint32_t node) const;

  // -- What has happened.

  void set_system_drive_lost(uint32_t node, bool lost);
  bool is_system_drive_lost(uint32_t node) const { return lost_system_drives_.contains(node); }
  // The operator is about to remove the drive, so faults must not rely on it.
  void set_leaving(const Device& device, bool leaving);
  // A fault has damaged or deleted the file, and no node was told.
  void damaged(uint32_t node, const drives::FileId& id);
  // Does that.
  void delete_file(const PlacedFile& file);
  // When that last happened to each file that has not been restored since.
  using Damage = std::map<std::pair<uint32_t, drives::FileId>, Instant>;
  const Damage& damage() const { return damage_; }
  // The operator knows that the body is lost.
  void accept_loss(uint32_t shard, uint64_t body) { accepted_.emplace(shard, body); }
  // From now on a body may exist only at the other site, which the oracle does not see.
  void stop_judging() { judges_ = false; }

  // -- The rule.

  // `id` is about to be deleted from the disk.
  void before_removal(uint32_t node, const SimDisk& disk, const drives::FileId& id);
  void audit();

 private:
  void watch();
  void look_for_all_rows();
  bool can_see_rows(uint32_t node) const;
  bool may_be_in_unseen_rows(uint32_t shard, const shard::LargeBody& body,
                             const FileFilter& gone) const;
  bool has_whole_rows(uint32_t node, uint32_t shard) const;
  std::string body_that_needs(const FileFilter& gone) const;
  bool is_in_place(const ShardBodies& bodies, const PlacedFile& file) const;
  bool is_at_rest(const ShardBodies& bodies) const;

  World& world_;
  Cluster& cluster_;
  const bool keeps_rows_;  // nodes may keep copies in rows for the whole run
  // Until an audit has seen a node at the newest level, it may have earlier copies in rows.
  std::set<uint32_t> seen_with_files_;
  std::vector<Shelved> shelf_;
  std::set<uint32_t> lost_system_drives_;
  std::vector<const Device*> leaving_;
  std::map<std::pair<uint32_t, uint32_t>, std::set<uint64_t>> in_rows_;  // by node and shard
  Damage damage_;
  std::set<std::pair<uint32_t, uint64_t>> accepted_;  // shard, body
  bool judges_ = true;
};

}  // namespace drumlin::sim
