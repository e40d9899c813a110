// The registry: the nodes of a cluster, and where each shard should be. Pure.
//
// It is one row of shard 0, changed by compare-and-set, and every node keeps a copy. It holds
// intentions and hints: only a shard's log says who its members are. So an outdated copy costs
// time, but never a wrong answer. It also says which disk each node has: see disks.h.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "base/status.h"
#include "base/strong_id.h"
#include "base/time.h"
#include "coding/scheme.h"
#include "placement/planner.h"

namespace drumlin::placement {

using Nodes = std::set<NodeId>;

struct NodeAddress {
  std::string host;
  uint16_t peer_port = 0;
  uint16_t s3_port = 0;
  uint16_t api_port = 0;
  bool operator==(const NodeAddress&) const = default;
};

struct NodeRecord {
  enum class State : uint8_t {
    kJoining,   // it has its id, but has not answered yet
    kActive,    // only these get replicas
    kDraining,  // an operator empties it
    kDead,      // silent for so long that it is emptied; active again when it answers
  };
  State state = State::kActive;
  NodeAddress address;
  std::string zone;
  // Of its disk; 0: it has none. Unless Registry::names_disks, that of the disk with which it
  // joined, and 0 for founders.
  uint64_t incarnation = 0;
  std::string host = {};  // node.host: the machine that it shares. Empty: it has its own
  static constexpr uint8_t kAllSlots = 16;
  // The share of shards, in sixteenths, for whose slots this node is the last choice (slots.h).
  uint8_t declined_slots = 0;
  DiskId disk = {};
  uint32_t boot_range = 0;  // of its present or next disk: see disks.h
  bool operator==(const NodeRecord&) const = default;
};
std::string_view name_of(NodeRecord::State state);

struct Replicas {
  Nodes voters;
  Nodes learners;  // copies that would make the number of voters even
  Nodes all() const;
  bool operator==(const Replicas&) const = default;
};

struct ShardRecord {
  Replicas target;      // the shard's leader changes the members to these
  Nodes voters;         // as the leader last reported them
  Nodes holders;        // all nodes that may have a replica, and the target's
  bool moving = false;  // the leader has not reported the target yet
  bool pinned = false;  // an operator chose the target, so balancing leaves it alone
  bool operator==(const ShardRecord&) const = default;

  void retarget(Replicas next);
};

struct Token {
  WallTime expires;
  NodeId used_by;  // that node may repeat its join until it has answered; 0: unused
  bool operator==(const Token&) const = default;
};

// The moves that are in progress or planned.
struct Backlog {
  uint32_t moves = 0;
  uint64_t bytes = 0;
  uint64_t seconds = 0;  // expected
  bool operator==(const Backlog&) const = default;
};

// The operator's choice for large bodies.
struct CodingChoice {
  uint64_t changes = 0;   // of these fields; 0: the cluster has never used erasure coding
  coding::Scheme scheme;  // without data cells: off
  uint64_t hurried = 0;   // how often a conversion without waiting was asked for
  bool operator==(const CodingChoice&) const = default;
};

// The operator's choice for small bodies, as in replica::PackingPolicy.
struct PackingChoice {
  uint64_t changes = 0;  // of these fields; 0: the operator has never chosen
  bool on = false;
  uint64_t hurries = 0;
  uint64_t rewrites = 0;
  uint8_t waste_percent = 0;
  bool operator==(const PackingChoice&) const = default;
};

struct Registry {
  static constexpr size_t kMaxNodes = 128;
  static constexpr size_t kCatalogueVoters = 5;
  // Added to the version when shard 0 is lost: no lost copy is that far ahead.
  static constexpr uint64_t kVersionLeap = uint64_t{1} << 32;
  enum class Balance : uint8_t {
    kUntilFirstChange,  // off until a join, a drain or a new number of copies
    kOn,
    kOff,
    // Until an operator's first change, not even the replicas of a dead node move. That is how
    // earlier releases treated a cluster without a registry, so its upgrade moves nothing.
    kFixed,
  };

  uint64_t version = 0;  // 0: the founders' own view, which was never stored
  std::array<unsigned char, 16> cluster_id{};
  std::map<NodeId, NodeRecord> nodes;
  NodeId last_id;       // ids are never reused: a lower one that is not in `nodes` was removed
  uint32_t factor = 3;  // the number of copies, once there are enough hosts
  Balance balance = Balance::kUntilFirstChange;
  std::vector<ShardRecord> shards;
  std::map<uint64_t, Token> tokens;  // by their public half
  Backlog backlog;                   // for operators
  CodingChoice coding;
  bool names_disks = false;  // false only until all nodes serve the feature level for that
  PackingChoice packing = {};
  bool operator==(const Registry&) const = default;

  // The registry of a new cluster, at version 0.
  static Registry of_founders(std::map<NodeId, NodeRecord> founders, const ShardTable& table);

  Nodes active() const;
  bool has_hosts() const;
  // Whether only nodes that serve the feature level of hosts can decode it.
  bool needs_level_of_hosts() const;
  // How many of `others` run on the host of `node`. All must be in `nodes`.
  template <typename Range>
  size_t on_host_of(NodeId node, const Range& others) const {
    const std::string& host = nodes.at(node).host;
    return static_cast<size_t>(std::ranges::count_if(others, [&](NodeId other) {
      return other == node || (!host.empty() && nodes.at(other).host == host);
    }));
  }
  // The first of these nodes on each of their hosts.
  Nodes one_per_host(const Nodes& among) const;
  size_t active_hosts() const { return one_per_host(active()).size(); }
  // For messages about what these count.
  const char* hosts_word() const { return has_hosts() ? "hosts" : "nodes"; }
  bool is_joining(NodeId node) const {
    return nodes.contains(node) && nodes.at(node).state == NodeRecord::State::kJoining;
  }
  // Whether no replica moves by itself. Those that share a host always do.
  bool is_fixed() const { return balance == Balance::kFixed && !has_hosts(); }
  // At an operator's change.
  void allow_moves() {
    if (balance == Balance::kFixed) balance = Balance::kUntilFirstChange;
  }
  bool was_removed(NodeId node) const { return node <= last_id && !nodes.contains(node); }
  // The number of copies that each shard should have now. It does not fall when nodes die.
  size_t copies() const;
  // The number that shard 0 should get, as every request needs it: five where there are five active
  // hosts, unless the operator wants one copy, or the loss of one zone would then stop it.
  size_t catalogue_copies() const;
  // As copies(), but for shard 0 at least those of its target.
  size_t copies_of(uint32_t shard) const;
  size_t shards_held_by(NodeId node) const;
  ShardTable voters() const;

  std::string encode() const;
  // kCorrupt, kUnsupported.
  static Result<Registry> decode(std::string_view bytes);
};

}  // namespace drumlin::placement
