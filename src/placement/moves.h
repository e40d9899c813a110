// Plans the moves of replicas. Pure: a function of the registry and of the reported sizes.
//
// In order of priority:
//   1. Each shard gets its number of copies, on active nodes: dead and draining ones are emptied.
//      Shard 0 may get more than the others: see Registry::catalogue_copies().
//      No host gets a second replica. One that has two, as its nodes were labelled later, keeps
//      them until another host can take one.
//   2. The replicas of a shard are spread over the zones.
//   3. Each node gets its share of the bytes. Shares are equal, except that none fills a disk more
//      than 5 points above the cluster's average. Only a difference counts that the fluctuation of
//      the shards' sizes cannot explain.
//   4. Each node gets the same number of replicas, unless that undoes 3.
//
// Among moves that serve about equally, those win after which fewer pairs of nodes share a shard.
// Two dead nodes then stop a shard less often, and frames to each peer are fuller.
//
// Every step of 2 to 4 lowers a cost and raises none before it, so plans end. A whole plan is made
// first, in which no replica moves twice. The steps on each node begin in their order.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>
#include "placement/registry.h"

namespace drumlin::placement {

struct NodeLoad {
  bool up = false;  // it answers
  // It is full, or has been silent for so long that moves to it are cancelled.
  bool unusable = false;
  uint64_t capacity = 0;
  uint64_t free = 0;
};
struct ShardLoad {
  bool led = false;            // without a leader a shard cannot change
  uint64_t bytes = 0;          // that each replica stores
  uint64_t striped_bytes = 0;  // of further bodies, which are coded and move with their slots
  uint64_t fluctuation = 0;    // of `bytes`: see size_history.h
};
struct Load {
  std::map<NodeId, NodeLoad> nodes;  // a missing one is not up
  std::vector<ShardLoad> shards;
  bool busy = false;  // clients keep some node at work
  // Some node runs a release whose planner would take the further voters of shard 0 away again.
  bool mixed_releases = false;
};

struct Move {
  enum class Reason : uint8_t { kCopies, kDrain, kZones, kBalance };  // the most urgent first
  uint32_t shard = 0;
  Replicas target;
  Reason reason = Reason::kBalance;
};
std::string_view name_of(Move::Reason reason);

// All moves that are still to begin, the most urgent first. Balancing moves one replica at a time,
// so a shard may have several; the target of each includes the earlier ones.
std::vector<Move> plan_moves(const Registry& registry, const Load& load);

// Sets the targets of those moves that may begin now. A node takes part in two at a time, or in
// more if they are small. Each move costs several syncs, so a busy cluster makes only one at a time
// on a node, unless copies are missing.
void begin_moves(Registry& registry, const Load& load, const std::vector<Move>& moves);

// The bytes that nodes must receive for the shard to reach `target`.
uint64_t bytes_to_copy(const ShardRecord& shard, const Replicas& target, uint64_t shard_bytes);

// Of the moves in progress and `planned`, if a node sends or receives at most `bytes_per_s`.
Backlog backlog_of(const Registry& registry, const Load& load, const std::vector<Move>& planned,
                   uint64_t bytes_per_s);

}  // namespace drumlin::placement
