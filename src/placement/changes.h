// The changes of the registry that operators, joining nodes and the leaders' reports cause. Pure.
//
// Each may be repeated after an unknown outcome. A refusal names cause and remedy, and may leave
// the registry half changed: kNotFound for an unknown node or shard, kInvalidArgument for a bad
// number, and else kFailedPrecondition.
#pragma once

#include <cstdint>
#include <string>
#include "base/status.h"
#include "placement/registry.h"

namespace drumlin::placement {

// Whether the nodes and their names fit the superblock.
Status check_room(const Registry& registry);
Result<NodeRecord*> find_node(Registry& registry, NodeId node);
// The newest node with this host and peer port. 0: none.
NodeId node_at(const Registry& registry, const NodeAddress& address);

Status add_token(Registry& registry, uint64_t token, WallTime now, Duration lifetime);

struct Applicant {
  NodeAddress address;
  std::string zone;
  NodeId wanted_id;    // 0: the next one
  uint64_t token = 0;  // 0: it has proven the cluster's secret
  std::string host = {};
};
// Returns the node's id. A former node at the same address is drained, but stays a member: it
// may return elsewhere, with data that is needed. See removal.h.
Result<NodeId> join(Registry& registry, const Applicant& applicant, WallTime now);
// The joining node has answered from this disk.
void confirm_join(Registry& registry, NodeId node, uint64_t incarnation);
// Uses up the token of a node that needs no new id, because it replaces a lost disk.
Status use_token(Registry& registry, uint64_t token, NodeId node, WallTime now);

Status drain(Registry& registry, NodeId node);
Status resume(Registry& registry, NodeId node);
Status set_factor(Registry& registry, uint64_t factor);
Status move_replica(Registry& registry, uint64_t shard, NodeId from, NodeId to);

inline constexpr std::array<coding::Scheme, 3> kOfferedSchemes = {{{2, 2}, {4, 2}, {8, 3}}};
// A scheme without data cells turns erasure coding off.
Status set_coding(Registry& registry, coding::Scheme scheme);
// For the nodes on the drives of one machine: turns balancing on, and at the first start coding and
// packing, unless an operator has chosen. `may_code` and `may_pack`: all nodes are able to.
void set_machine_defaults(Registry& registry, bool may_code, bool may_pack);
// Has the bodies that exist now converted without waiting for their age.
void hurry_coding(Registry& registry);

// Whether new packs of small bodies are made.
void set_packing(Registry& registry, bool on);
// Has the bodies and the waste that exist now packed without waiting for their age.
void hurry_packing(Registry& registry);
// Has the packs rewritten that have waste now, and at least this percentage.
void rewrite_packs(Registry& registry, uint8_t waste_percent);
// Turning it on also releases the shards that move_replica() has pinned.
void set_balance(Registry& registry, bool on);

// Takes the members that a shard's leader reports. `settled`: they are committed, all learners are
// filled, and the leader knows the present target.
void observe(Registry& registry, uint32_t shard, const Replicas& members, bool settled);

}  // namespace drumlin::placement
