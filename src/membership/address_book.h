// AddressBook: lets nodes find each other whose addresses have changed.
//
// A node corrects its address in the registry, but that needs shard 0, which may be down because of
// the change. So until its record is correct, a node announces its address: to the peers that it
// reaches, and to the node at `cluster.join`, whichever that is. Each answers with its own address
// and the announcements that it has got. A node that lacks peers asks at `cluster.join` too.
//
// Both ways need the cluster's secret, and an announcement counts only for the disk and the start
// that made it. It only says where to dial: the handshake still decides who is admitted.
#pragma once

#include <map>
#include <vector>

#include "membership/local_node.h"
#include "membership/local_registry.h"
#include "membership/peer_disks.h"

namespace drumlin::membership {

struct Announcement {
  uint64_t incarnation = 0;
  uint64_t boot = 0;
  placement::NodeAddress address;
  bool operator==(const Announcement&) const = default;
  void fields(auto& a) {
    a(incarnation, boot, address.host, address.peer_port, address.s3_port, address.api_port);
  }
};
// The announcements that the sender knows, with its own. The answer has those of the receiver.
struct Addresses {
  static constexpr rpc::Kind kKind{.number = 54,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = Addresses;
  rpc::ClusterId cluster{};
  std::vector<std::pair<NodeId, Announcement>> nodes;
  void fields(auto& a) {
    a(cluster);
    a.rest(nodes);
  }
};

class AddressBook {
 public:
  struct Parts : LocalNode {
    const LocalRegistry& registry;
    const PeerDisks& peer_disks;
    rpc::Encrypt encrypt;
    std::function<void()> changed;  // correct() gives other results now
  };
  explicit AddressBook(const Parts& parts);

  // Runs until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // Neither yields.
  // Takes another node's announcements, and returns those known here.
  Result<Addresses> answer(const Addresses& request);
  // Puts the announced addresses into these records.
  void correct(std::map<NodeId, placement::NodeRecord>& nodes) const;

 private:
  bool has_moved() const;
  bool is_current(NodeId node, const Announcement& announcement) const;
  Addresses known() const;
  Status take(const Addresses& addresses);
  bool seeks_peers() const;
  Status announce_at_join();
  void announce();

  const Parts parts_;
  std::map<NodeId, Announcement> announced_;  // by other nodes
  Code last_failure_ = Code::kOk;
};

}  // namespace drumlin::membership
