// Receipts: the one proof that a large body is stored. A leader proposes an entry that names a body
// only after a quorum of its own members has confirmed a complete, durable copy.
//
// The router has waited for a majority too, but of the voters that the registry names, which may be
// outdated. Followers take an entry whether they have its bodies or not (repair/missing_bodies.h).
//
// The entry of a pack deletes copies that every replica has. So all voters must confirm it.
//
// A replica that finishes a body sends its receipt to the leader unasked, so the usual write waits
// for no further round trip. The leader asks for those that have not come.
#pragma once

#include <array>
#include <map>

#include "replica/group.h"
#include "replica/transport/outbox.h"

namespace drumlin::replica {

// A digest of the whole row: after the end of a log was lost, another body can get the number.
std::string receipt_for(GroupId shard, const shard::LargeBody& body);

class Receipts {
 public:
  // Both must outlive it.
  Receipts(const Services& services, Outbox& outbox) : services_(services), outbox_(outbox) {}

  // These do not yield. REQUIRES for send(): this node has finished the body.
  void send(const Group& group, const shard::LargeBody& body);
  void take(NodeId from, std::string_view message);

  // REQUIRES: this node has finished the body. Yields. kNoSpace; kUnavailable.
  enum class Needed : uint8_t { kQuorum, kAllVoters };
  Status await(const Group& group, const shard::LargeBody& body, Needed needed, Instant deadline);

 private:
  void note(NodeId from, std::string receipt);

  const Services& services_;
  Outbox& outbox_;
  // By the bytes of a receipt. The older half is dropped when the newer is full, which at worst
  // costs a question.
  std::array<std::map<std::string, raft::Nodes>, 2> senders_;
};

}  // namespace drumlin::replica
