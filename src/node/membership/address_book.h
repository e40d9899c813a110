// AddressBook: lets nodes find each other whose addresses have changed.
//
// A node corrects its address in the registry, but that needs shard 0, which may be down because of
// the change. So until its record is correct, a node announces its address: to the peers that it
// reaches, and to the node at `cluster.join`, whichever that is. Each answers with its own address
// and the announcements that it has got.
//
// Both ways need the cluster's secret, and an announcement counts only for the disk and the start
// that made it. It only says where to dial: the handshake still decides who is admitted.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "node/config.h"
#include "node/node.h"
#include "placement/registry.h"
#include "runtime/sync.h"

namespace drumlin::node {

class AddressBook {
 public:
  // `parts` must outlive it.
  explicit AddressBook(Node::Parts& parts) : parts_(parts) {}

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // Neither yields.
  // Takes another node's announcements, and returns those known here.
  Result<std::string> answer(std::string_view request);
  // Puts the announced addresses into these records.
  void correct(std::map<NodeId, placement::NodeRecord>& nodes) const;

 private:
  struct Announcement {
    uint64_t incarnation = 0;
    uint64_t boot = 0;
    placement::NodeAddress address;
    bool operator==(const Announcement&) const = default;
  };
  bool has_moved() const;
  bool is_current(NodeId node, const Announcement& announcement) const;
  std::string encode() const;
  Status take(std::string_view bytes);
  void announce();

  Node::Parts& parts_;
  std::map<NodeId, Announcement> announced_;  // by other nodes
  Code last_failure_ = Code::kOk;
};

}  // namespace drumlin::node
