// DiskViews: what the other nodes know about disks that an operator wants to replace.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "membership/registry_updater.h"

namespace drumlin::node {

using membership::LocalNode;

// What one node knows about the disks in question and the shards.
struct DiskView {
  struct Disk {
    uint64_t known = 0;  // incarnation of the disk that it knows; 0: none
    bool heard = false;
    std::vector<uint64_t> retired;  // before the registry named disks
    void fields(auto& a) { a(known, heard, retired); }
  };
  bool has_listened = false;
  std::map<NodeId, Disk> disks;
  std::set<uint32_t> whole;  // shards of which it has a complete replica
  std::set<uint32_t> led;
  void fields(auto& a) { a(has_listened, disks, whole, led); }
};
struct ViewDisks {
  static constexpr rpc::Kind kKind{.number = 12,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = DiskView;
  std::vector<NodeId> nodes;
  void fields(auto& a) { a.rest(nodes); }
};

// The effect of a replacement on the shards.
struct Replaced {
  size_t shards = 0;    // shards with replicas on the replaced nodes
  size_t one_copy = 0;  // how many of these have one complete copy left
  size_t no_copy = 0;
  size_t restarted = 0;   // shards without a majority that go on on the remaining nodes
  std::string loss = {};  // what is given up, in lines for people
  // As ShardRecovery::count_unreadable(). May be empty if there are none.
  std::vector<uint64_t> unreadable = {};
};

// The answers of all nodes but the named ones.
struct DiskSurvey {
  std::vector<NodeId> named;
  std::map<NodeId, DiskView> views;
  std::map<NodeId, Status> absent;

  bool is_led(uint32_t shard) const;
  placement::Nodes whole_copies(uint32_t shard) const;
  // The first three numbers of the result.
  Replaced count_copies(const placement::ShardTable& table) const;

  // kFailedPrecondition: a node has run too briefly to tell whether the disks are silent.
  Status check_listened() const;
  // kUnavailable, with `reason` for which all must answer. REQUIRES: a node is absent.
  Status refuse_absence(std::string_view reason) const;
  Status refuse_loss(const Replaced& cost) const;
};

// The refusal to replace a disk that `witness` hears. `is_new`: it has replaced another already.
Status refuse_running_disk(NodeId node, NodeId witness, bool is_new);
Status explain_failed_restarts(const Status& why);

class DiskViews {
 public:
  static constexpr Duration kTimeout = 5s;

  struct Parts : LocalNode {
    const membership::PeerDisks& peer_disks;
    const replica::ReplicaSet& replicas;
  };
  explicit DiskViews(const Parts& parts);

  // Yields. The nodes in `unasked` count as neither present nor absent.
  DiskSurvey ask(const std::vector<NodeId>& named, const placement::Nodes& unasked = {}) const;

 private:
  DiskView view(const std::vector<NodeId>& nodes) const;

  const Parts parts_;
};

}  // namespace drumlin::node
