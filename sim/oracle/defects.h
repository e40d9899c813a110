// Defects: what is really wrong with the cluster, read from the simulated machines and disks, and
// for how long each defect has lasted. ClaimChecker compares the nodes' claims with this list.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/oracle/oracle.h"
#include "sim/oracle/quiet_time.h"

namespace drumlin::sim {

struct Defect {
  enum class Kind : uint8_t {
    kNodeDown,       // a member does not run; `number`: how often it has started
    kFirewalled,     // the node cannot connect to the others
    kCatalogueDown,  // no majority of shard 0 runs
    kDriveAway,      // `number`: the id of a drive in the node's table
    kLogBehind,      // the node's replica of the shard `file.shard` lacks a committed entry
    kFileMissing,    // the node should have `file`, and no working drive of it has
    kDamageKnown,    // a voter has found its copy `file` damaged; `number`: as for kNodeDown
  };
  Kind kind = Kind::kNodeDown;
  uint32_t node = 0;
  uint64_t number = 0;
  drives::FileId file = {};
  auto operator<=>(const Defect&) const = default;

  std::string to_string() const;
};

// Whether the node runs, and reads files from this drive.
bool is_in_use(Cluster& cluster, uint32_t node, const SimDisk& disk);

class Defects {
 public:
  struct Age {
    Instant since{};
    Duration quiet_since{};
    LogIndex committed;          // of the defect's shard, at that time
    bool had_no_source = false;  // a missing copy: at some time no running node had it
  };

  Defects(World& world, Cluster& cluster, Oracle& oracle, const QuietTime& quiet)
      : world_(world), cluster_(cluster), oracle_(oracle), quiet_(quiet) {}

  // Looks at the cluster. A defect that two successive looks find is taken to have lasted.
  void look();
  const std::map<Defect, Age>& all() const { return found_; }
  // When a node last began or ceased to use a drive, in quiet time.
  Duration drives_changed() const { return drives_changed_; }

 private:
  void note(const Defect& defect);
  void look_at_node(uint32_t node);
  void look_at_logs(uint32_t shard);
  void look_at_files(uint32_t shard);
  void look_at_known_damage(const ShardBodies& bodies);

  World& world_;
  Cluster& cluster_;
  Oracle& oracle_;
  const QuietTime& quiet_;
  std::vector<const SimDisk*> in_use_;                       // at the present look
  std::vector<std::pair<uint32_t, uint64_t>> in_use_by_id_;  // node and drive; to compare looks
  Duration drives_changed_{};
  std::map<Defect, Age> found_;
  std::map<Defect, Age> before_;  // by the previous look
  // The copies that a learner has lacked while no running node had them. It may vote later.
  std::set<Defect> without_source_;
};

}  // namespace drumlin::sim
