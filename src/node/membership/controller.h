// Controller: on the leader of shard 0, brings the registry up to date and begins moves.
//
// Each round surveys the nodes, records what the shards' leaders report, and sets the targets that
// placement/moves.h plans. The leaders do the moves themselves (replica/members), so moves finish
// without a controller, and a new controller needs nothing from the old one.
#pragma once

#include <map>
#include <vector>
#include "node/membership/reports.h"
#include "node/node.h"

namespace drumlin::node {

class Controller {
 public:
  // `parts` must outlive it.
  explicit Controller(Node::Parts& parts) : parts_(parts) {}

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

 private:
  void round();
  void note_signs_of_life(const Survey& survey);
  Duration silence_of(NodeId node) const;
  void update_nodes(placement::Registry& registry, const Survey& survey) const;
  placement::Load load_of(const placement::Registry& registry, const Survey& survey);

  Node::Parts& parts_;
  // Both are of this node's present time as leader.
  std::map<NodeId, Instant> heard_;
  std::map<uint32_t, uint64_t> sizes_;  // of shards, as last reported
};

// The rate at which moves are expected to proceed.
uint64_t expected_bytes_per_s(const Config& config);

}  // namespace drumlin::node
