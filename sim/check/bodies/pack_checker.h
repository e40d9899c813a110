// PackChecker: packing deletes good copies, so each KeepPack is compared with the simulated disks
// when its first replica applies it. Violations of "packs":
//
//   - a voter has no intact and durable file of the pack. A majority suffices only for new packs,
//     and in plans that fill disks;
//   - the leader has taken the receipts of other nodes for those of its present voters;
//   - a member's bytes in that file are not those that its entry has brought;
//   - the rows contradict each other or the objects (shard::check_packs());
//   - the replica applies the entry before its log is synced, under any storage.sync.
//
// When all faults have ended, too few bodies for a pack may wait, all others that are new must be
// packed, and no pack may have a third of waste. Files that a fault may have taken
// (Cluster::may_have_lost()) are excused.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "shard/keys.h"
#include "shard/packs/totals.h"
#include "sim/check/applied_commands.h"
#include "sim/check/stored_bodies.h"

namespace drumlin::sim {

class PackChecker {
 public:
  // Does nothing unless the plan packs. The arguments must outlive the checker, and the checker the
  // last process.
  PackChecker(const Plan& plan, Cluster& cluster, AppliedCommands& commands);

 private:
  void applied(const AppliedCommands::Entry& entry);
  size_t fewest_voters(GroupId group) const;
  void note_written(const AppliedCommands::Entry& entry);
  std::optional<std::string> copy_on(uint32_t node, const drives::FileId& id,
                                     const shard::LargeBody& pack);
  bool is_excused(uint32_t node, const drives::FileId& id) const;
  void check_voters(const ConfirmedBody& confirmed);
  // Returns the pack's bytes, if any node has them.
  std::optional<std::string> check_copies(GroupId group, const shard::KeepPack& keep);
  void check_members(GroupId group, uint64_t pack, const std::optional<std::string>& bytes);
  void check_synced(const ReplicaEvent& event);
  std::string forgotten_body(const kv::View& rows, const shard::Keys& keys,
                             const shard::PackTotals& totals) const;
  std::string unfinished(uint32_t shard, Cluster::Nodes set);
  void fail(GroupId group, const std::string& what);

  const Plan& plan_;
  Cluster& cluster_;
  bool drill_has_filled_ = false;  // the system drives
  // By shard and entry: the hashes of the bodies that it carries.
  std::map<std::pair<GroupId, uint64_t>, std::vector<uint64_t>> written_;
  std::map<std::pair<GroupId, uint64_t>, size_t> voters_at_draft_;  // by shard and pack
  std::map<GroupId, uint64_t> first_scan_;  // the entry from which the shard notes new bodies
  std::set<std::pair<GroupId, LogIndex>> to_be_synced_;  // whose first replica is being checked
};

}  // namespace drumlin::sim
