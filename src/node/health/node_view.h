// NodeView: what a node tells another that examines the cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/format/archive.h"
#include "node/health/condition.h"
#include "raft/membership.h"
#include "rpc/kind.h"

namespace drumlin::node::health {

struct LedShard {
  uint32_t number = 0;
  Term term;
  raft::Membership members;
  raft::Nodes complete;      // as ReplicaSet::complete_replicas()
  bool all_or_none = false;  // an earlier release does not say which replicas are complete

  void fields(auto& a) {
    a(number, term);
    a.encoded(members);
    a(complete);
  }
};

// Of one replica, as replica::Repair::unusable_bodies().
struct UnusableBodies {
  static constexpr size_t kMaxListed = 256;
  uint64_t count = 0;
  std::vector<uint64_t> first = {};  // in ascending order
  void fields(auto& a) { a(count, first); }
};

struct NodeView {
  // An earlier release has no conditions. The rest is derived from what it does report.
  bool earlier_release = false;
  std::string version;
  Conditions conditions;
  bool fetches_bodies = false;    // as in Facts, or it awaits a repair
  bool refuses_entries = false;   // its disk is full
  bool short_for_bodies = false;  // as in Facts
  bool stopping = false;
  std::vector<LedShard> led;
  // The led shards whose fragments are counted, and their coded bodies that can be read now, but
  // not without the node that was asked about.
  uint64_t coding_shards = 0;
  uint64_t unreadable_without = 0;
  std::string details;  // as details_json(), if they were asked for
  // The shards that it has a replica of. The registry of the node that asks may not know them yet.
  std::vector<uint32_t> held = {};
  enum class Tls : uint8_t { kUnknown, kOff, kOn };
  Tls client_tls = Tls::kUnknown;
  Tls peer_tls = Tls::kUnknown;
  bool lists_unusable = false;  // only for a question about a stop, and not in earlier releases
  std::map<uint32_t, UnusableBodies> unusable = {};  // by shard
  // Of replica::FaultyFiles. kLost: no replica has given the values that it lacks.
  enum class Files : uint8_t { kSound, kLost, kUnusable };
  Files files = Files::kSound;
};
constexpr bool is_valid(NodeView::Files files) {
  return files <= NodeView::Files::kUnusable;
}
constexpr bool is_valid(NodeView::Tls tls) {
  return tls <= NodeView::Tls::kOn;
}
void fields(Encoder& a, NodeView& view);
void fields(Decoder& a, NodeView& view);

struct GetView {
  static constexpr rpc::Kind kKind{
      .number = 56, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = NodeView;
  NodeId without;        // see NodeView::unreadable_without
  bool details = false;  // see NodeView::details
  void fields(auto& a) { a(without, details); }
};

// Of the nodes that have answered.
using NodeViews = std::map<NodeId, NodeView>;

}  // namespace drumlin::node::health
