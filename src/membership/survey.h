// What each node says about its disk and about the shards that it leads. The controller plans by
// it, and operators see it. Pure.
#pragma once

#include <map>
#include <vector>

#include "placement/moves.h"
#include "placement/removal.h"
#include "replica/coding/report.h"
#include "replica/packs/report.h"
#include "rpc/kind.h"

namespace drumlin::membership {

struct NodeReport {
  struct Shard {
    uint32_t number = 0;
    Term term;
    placement::Replicas members;  // in a joint state, the old voters count as the voters
    bool settled = false;         // they are committed, and all learners are filled
    uint64_t bytes = 0;           // of its present objects
    void fields(auto& a) { a(number, term, members.voters, members.learners, settled, bytes); }
  };
  uint64_t incarnation = 0;
  uint64_t version = 0;  // of its registry
  uint64_t capacity = 0;
  uint64_t free = 0;
  bool full = false;
  uint32_t replicas = 0;   // shards of which it has anything
  placement::Nodes hears;  // the peers that it is connected to
  std::vector<Shard> led;
  bool busy = false;                  // with requests of clients
  replica::CodingReport coding = {};  // of the shards that it leads
  uint32_t unusable_drives = 0;
  uint32_t stray_shards = 0;      // as replica::ReplicaSet::shards_with_unproven_files()
  uint64_t lost_bodies = 0;       // as replica::MissingBodies::Summary::lost
  uint64_t awaited_bodies = 0;    // those that are away or overdue, and 1 for any damage
  bool looks_for_bodies = false;  // so these two numbers may be too low
  std::string boot_id = {};       // of its machine
  struct Size {
    uint64_t of_replica = 0;
    uint64_t striped = 0;
    void fields(auto& a) { a(of_replica, striped); }
  };
  std::map<uint32_t, Size> sizes = {};  // by shard; absent: each replica stores Shard::bytes
  uint64_t boot = 0;                    // 0: its release does not say this and the next two
  bool admitted = false;                // its disk has taken part
  bool just_admitted = false;           // only since its start
  std::map<uint32_t, uint64_t> fluctuations = {};  // as ShardLoad's, by shard; absent: 0
  std::string host = {};  // its node.host, which the registry may not have yet
  // Of its system drive, if `capacity` and `free` are those of its data drives. Otherwise 0.
  uint64_t system_capacity = 0;
  uint64_t system_free = 0;
  replica::PackingReport packing = {};  // of the shards that it leads
  bool copies_in_rows = false;          // its large bodies have no files of their own

  placement::ShardLoad load_of(const Shard& shard) const {
    const Size size = sizes.contains(shard.number) ? sizes.at(shard.number) : Size{shard.bytes, 0};
    const auto changes = fluctuations.find(shard.number);
    return {true, size.of_replica, size.striped,
            changes == fluctuations.end() ? 0 : changes->second};
  }

  void fields(auto& a) {
    a(incarnation, version, capacity, free, full, replicas, hears, led, busy);
    if (a.more()) a(coding);
    if (a.more()) a(unusable_drives);
    if (a.more()) a(stray_shards, lost_bodies, awaited_bodies, looks_for_bodies);
    const bool has_packing = packing != replica::PackingReport() || copies_in_rows;
    const bool has_newest = !host.empty() || system_capacity != 0 || has_packing;
    const bool has_later = !coding.refilling.empty() || !fluctuations.empty() || has_newest;
    if (a.more(!boot_id.empty() || !sizes.empty() || boot != 0 || has_later)) a(boot_id);
    if (a.more(!sizes.empty() || boot != 0 || has_later)) a(sizes);
    if (a.more(boot != 0 || has_later)) a(boot, admitted, just_admitted);
    if (a.more(has_later)) a(coding.refilling);
    if (a.more(!fluctuations.empty() || has_newest)) a(fluctuations);
    if (a.more(has_newest)) a(host, system_capacity, system_free);
    if (a.more(has_packing)) a(packing, copies_in_rows);
  }
};
struct GetReport {
  static constexpr rpc::Kind kKind{
      .number = 22, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = NodeReport;
};

// The reports of all nodes that have answered.
struct Survey {
  std::map<NodeId, NodeReport> nodes;
  bool mixed_releases = false;  // as placement::Load's

  // By shard: the node that leads it in the highest term, and what it says. Null: none does.
  std::vector<std::pair<NodeId, const NodeReport::Shard*>> leaders(size_t shards) const;
  placement::Load load(size_t shards) const;
  replica::CodingReport coding() const;
  // The number of active hosts that is certain, also while founders still record theirs. A silent
  // node without a recorded host counts only if no node names one.
  size_t certain_hosts(const placement::Registry& registry) const;
  placement::Holdings holdings(const placement::Registry& registry) const;
};

}  // namespace drumlin::membership
