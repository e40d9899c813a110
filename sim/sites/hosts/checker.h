// HostChecker: judges where the replicas and slots of site 0 lie. It takes the hosts from the
// nodes' settings and the members from the shards' leaders, so it does not trust the registry.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/sites/pair.h"

namespace drumlin::sim {

class HostChecker {
 public:
  explicit HostChecker(SitePair& pair) : pair_(pair) {}

  // The nodes that were started so far, by host.
  std::map<char, std::vector<uint32_t>> hosts() const;
  // Call it often: no change of voters may put more of them on a shared host, unless it
  // undoes a move that the registry does not know as finished.
  void look();
  // Why the cluster is not as it should be at rest. Empty: it is.
  std::string unsettled();

 private:
  struct Seen {
    uint64_t commit = 0;
    size_t sharing = SIZE_MAX;
    raft::Nodes voters;
    raft::Nodes before_move;  // the former voters, until a registry has the move as finished
  };
  char host_of(uint64_t node) const { return pair_.options().hosts.at(node - 1); }
  std::string unsettled(node::Node& node) const;
  std::string crowded_slots();

  SitePair& pair_;
  std::map<uint64_t, Seen> seen_;  // by shard
};

}  // namespace drumlin::sim
